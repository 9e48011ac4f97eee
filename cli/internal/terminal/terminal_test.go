package terminal

import (
	"bytes"
	"testing"
)

// Control characters are escaped, however the text is split into writes.
func TestNew(t *testing.T) {
	for in, want := range map[string]string{
		"plain\ttext\n":              "plain\ttext\n",
		"ü ∀ 😀\n":                    "ü ∀ 😀\n",
		"a\x1b]0;title\ab":           `a\u001b]0;title\u0007b`,
		"a\r\x1b[Kb":                 `a\u000d\u001b[Kb`,
		"\x1b[1;31mred\x1b[":         `\u001b[1;31mred`, // no terminal; what is cut off at the end is nothing
		"\u009b2J\u202e\x7f":         `\u009b2J\u202e\u007f`,
		"bad \xff\xc3(":              `bad \xff\xc3(`,
		"a\n::error::b\n \t::stop::": "a\n:\\u003aerror::b\n \t:\\u003astop::",
		"ü ##[error] [::1]\n:\n:":    "ü ##\\u005berror] [::1]\n:\n:",
		"\U000e0001":                 `\udb40\udc01`,
	} {
		for size := 1; size <= len(in); size++ {
			var out bytes.Buffer
			s := New(&out)
			for rest := []byte(in); len(rest) > 0; rest = rest[min(size, len(rest)):] {
				piece := rest[:min(size, len(rest))]
				if n, err := s.Write(piece); n != len(piece) || err != nil {
					t.Errorf("%q: wrote %d of %d bytes, %v", piece, n, len(piece), err)
				}
			}
			if out.String() != want {
				t.Errorf("%q in pieces of %d: got %q, want %q", in, size, out.String(), want)
			}
		}
	}
}
