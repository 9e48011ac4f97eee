package compose

import (
	"fmt"
	"net"
	"os"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"
)

func TestEncodings(t *testing.T) {
	const archive = `services:
  a:
    extends: {file: base.yaml, service: base}
    env_file: a.env
    command:
      - |
        ü
        $WORD
-- .env --
WORD=ö
-- a.env --
A=ä
-- base.yaml --
services:
  base: {image: i, user: é}
`
	crlf := strings.NewReplacer("\n", "\r\n").Replace
	utf16 := func(order unicode.Endianness) func(string) string {
		return func(s string) string {
			s, _ = unicode.UTF16(order, unicode.UseBOM).NewEncoder().String(crlf(s))
			return s
		}
	}
	for name, encode := range map[string]func(string) string{
		"crlf": crlf, "bom": func(s string) string { return "\ufeff" + s },
		"utf-16le": utf16(unicode.LittleEndian), "utf-16be": utf16(unicode.BigEndian),
	} {
		t.Run(name, func(t *testing.T) {
			enter(t, archive, encode)
			expect(t, `"command":["ü\nö\n"],"env":["A=ä"],"user":"é"`)
			enter(t, "services:\n  a:\n    image: i\n    pid: host\n", encode)
			expect(t, "compose.yaml:4: pid is not supported")
		})
	}
	enter(t, "services:\n\ta: {image: i}\n", nil)
	expect(t, "compose.yaml:2: YAML takes no tab")
	enter(t, archive, strings.NewReplacer("ü", "\xfc").Replace)
	expect(t, "compose.yaml:7: the encoding is unknown")
}

func expect(t *testing.T, want string) {
	t.Helper()
	if got := read(t); !strings.Contains(got, want) {
		t.Errorf("got\n%.1000s\nwant a part %s", got, want)
	}
}

func TestBindMounts(t *testing.T) {
	link := func(to string) func() error { return func() error { return os.Symlink(to, "src/link") } }
	for _, c := range []struct {
		name    string
		prepare func() error
		want    string
	}{
		{"executable", func() error { return os.Chmod("src/file", 0o755) }, `"/app/file","mode":493`},
		{"binary", func() error { return os.WriteFile("src/file", []byte("\xff\r\n"), 0) }, `{"base64":"/w0K"}`},
		{"link", link("file"), `"/app/link","mode":420,"content":"text\n"`},
		{"link outside", link("../compose.yaml"), "leaves the mount"},
		{"cyclic link", link("."), "is cyclic"},
		{"large", func() error { return os.Truncate("src/file", bytesMax+1) }, "compose.yaml:1: DIR/src cannot be copied: the limit"},
		{"many", func() (err error) {
			for i := 0; i < filesMax && err == nil; i++ {
				err = os.WriteFile(fmt.Sprint("src/", i), nil, 0o644)
			}
			return err
		}, "the limit"},
		{"socket", func() error {
			l, err := net.ListenUnix("unix", &net.UnixAddr{Name: "src/socket"})
			if err != nil {
				return err
			}
			l.SetUnlinkOnClose(false)
			return l.Close()
		}, "neither a file nor a directory"},
	} {
		t.Run(c.name, func(t *testing.T) {
			enter(t, "services: {a: {image: i, volumes: [./src:/app, ./data:/data]}}\n-- src/file --\ntext\n", nil)
			must(t, c.prepare())
			expect(t, c.want)
			if _, err := os.Stat("data"); err == nil {
				t.Error("Read has created the missing directory on the host")
			}
		})
	}
}
