package jsontext

import (
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// Unquote decodes the JSON string quoted, which must be valid. The result may share memory
// with quoted. As in encoding/json, bytes that are not UTF-8 become U+FFFD.
func Unquote(quoted []byte) []byte {
	inner := quoted[1 : len(quoted)-1]
	plain := true
	for _, c := range inner {
		plain = plain && c != '\\' && c < utf8.RuneSelf
	}
	if plain {
		return inner
	}
	s := make([]byte, 0, len(inner))
	for len(inner) > 0 {
		r, size := utf8.DecodeRune(inner)
		if r == '\\' {
			r, size = unescape(inner)
		}
		s, inner = utf8.AppendRune(s, r), inner[size:]
	}
	return s
}

// appendCanonicalString appends the valid string quoted to dst. It escapes only characters
// that JSON does not allow unescaped, and surrogates without a partner.
func appendCanonicalString(dst, quoted []byte) []byte {
	for i := 0; i < len(quoted); {
		if quoted[i] != '\\' {
			dst = append(dst, quoted[i])
			i++
			continue
		}
		r, size := unescape(quoted[i:])
		if i += size; r < ' ' || r == '"' || r == '\\' || utf16.IsSurrogate(r) {
			dst = appendEscape(dst, r)
		} else {
			dst = utf8.AppendRune(dst, r)
		}
	}
	return dst
}

// unescape returns the character and the length of the valid escape sequence with which b
// begins. A pair of surrogates counts as one sequence.
func unescape(b []byte) (r rune, size int) {
	if k := strings.IndexByte(`"\/bfnrt`, b[1]); k >= 0 {
		return rune("\"\\/\b\f\n\r\t"[k]), 2
	}
	r = hex4(b[2:])
	if len(b) >= 12 && b[6] == '\\' && b[7] == 'u' {
		if pair := utf16.DecodeRune(r, hex4(b[8:])); pair != utf8.RuneError {
			return pair, 12
		}
	}
	return r, 6
}

func hex4(b []byte) rune {
	r, _ := strconv.ParseUint(string(b[:4]), 16, 16)
	return rune(r)
}
