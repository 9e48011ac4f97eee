package jsontext

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"unicode/utf8"
)

// AppendMembers appends ext as members of a JSON object, sorted by name, without braces.
func AppendMembers(dst []byte, ext map[string]json.RawMessage) []byte {
	var few [8]string // avoids an allocation for up to 8 names
	names := slices.AppendSeq(few[:0], maps.Keys(ext))
	slices.Sort(names)
	for i, name := range names {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = append(AppendString(dst, name), ':')
		if v := ext[name]; len(v) > 0 {
			dst = AppendRaw(dst, v)
		} else {
			dst = append(dst, "null"...)
		}
	}
	return dst
}

// AppendRaw appends the JSON value raw on a single line. It replaces line breaks by
// blanks, since valid JSON has them only as white space.
func AppendRaw(dst, raw []byte) []byte {
	if bytes.IndexByte(raw, '\n') < 0 {
		return append(dst, raw...)
	}
	for _, c := range raw {
		if c == '\n' {
			c = ' '
		}
		dst = append(dst, c)
	}
	return dst
}

// AppendString appends s as a JSON string. Bytes that are not UTF-8 become U+FFFD.
func AppendString[S string | []byte](dst []byte, s S) []byte {
	dst = append(dst, '"')
	from := 0
	for i := 0; i < len(s); {
		c := s[i]
		if c >= 0x20 && c != '"' && c != '\\' && c < utf8.RuneSelf {
			i++
			continue
		}
		if c >= utf8.RuneSelf {
			r, size := utf8.DecodeRuneInString(string(s[i:min(i+utf8.UTFMax, len(s))]))
			if r == utf8.RuneError && size == 1 {
				dst = append(append(dst, s[from:i]...), "\ufffd"...)
				from = i + 1
			}
			i += size
			continue
		}
		dst = appendEscape(append(dst, s[from:i]...), rune(c))
		i++
		from = i
	}
	return append(append(dst, s[from:]...), '"')
}

// appendEscape appends the escape sequence for r, which must be less than 0x10000.
func appendEscape(dst []byte, r rune) []byte {
	switch r {
	case '"', '\\':
		return append(dst, '\\', byte(r))
	case '\n':
		return append(dst, `\n`...)
	case '\r':
		return append(dst, `\r`...)
	case '\t':
		return append(dst, `\t`...)
	}
	return fmt.Appendf(dst, `\u%04x`, r)
}
