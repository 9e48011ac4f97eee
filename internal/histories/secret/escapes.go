package secret

import (
	"encoding/base64"
	"fmt"
	"html"
	"regexp"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf16"
)

// escapes return the forms in which programs print a text.
var escapes = []func(string) string{
	func(s string) string { return s },
	func(s string) string { return strings.TrimSuffix(strconv.Quote(s)[1:], `"`) },
	strings.NewReplacer(`'`, `'\''`).Replace,
	html.EscapeString,
	func(s string) string { return strings.ReplaceAll(html.EscapeString(s), "+", "&#43;") },

	func(s string) string { return base64.RawStdEncoding.EncodeToString([]byte(s)) },

	// JSON, as Go, Python and PHP write it.
	strings.NewReplacer(`\`, `\\`, `"`, `\"`, "<", `\u003c`, ">", `\u003e`, "&", `\u0026`).Replace,
	asciiJSON,
	func(s string) string { return strings.ReplaceAll(asciiJSON(s), "/", `\/`) },

	// Python's repr of a string and of bytes. It escapes a single quote only if the text has both kinds of quotes.
	strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace,
	pythonBytes,
	func(s string) string { return strings.ReplaceAll(pythonBytes(s), `'`, `\'`) },

	// URLs, as Go, Python, JavaScript and curl write them.
	func(s string) string { return strings.ReplaceAll(percentEncoding(" ", "%%%02X")(s), " ", "+") },
	percentEncoding("/", "%%%02X"),
	percentEncoding("!'()*", "%%%02X"),
	percentEncoding("", "%%%02X"),
	percentEncoding("", "%%%02x"),
}

func asciiJSON(s string) string {
	var b strings.Builder
	for _, unit := range utf16.Encode([]rune(s)) {
		switch {
		case unit == '"' || unit == '\\':
			b.WriteString(`\` + string(rune(unit)))
		case unit < ' ' || unit > unicode.MaxASCII:
			fmt.Fprintf(&b, `\u%04x`, unit)
		default:
			b.WriteByte(byte(unit))
		}
	}
	return b.String()
}

func pythonBytes(s string) string {
	var b strings.Builder
	for _, c := range []byte(s) {
		switch {
		case c == '\\':
			b.WriteString(`\\`)
		case c == '\t':
			b.WriteString(`\t`)
		case c < ' ' || c >= unicode.MaxASCII:
			fmt.Fprintf(&b, `\x%02x`, c)
		default:
			b.WriteByte(c)
		}
	}
	return b.String()
}

// unreserved are the characters that no part of a URL needs to escape.
const unreserved = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~"

var percentEscape = regexp.MustCompile(`%[[:xdigit:]]{2}`)

// percentDecoded returns a part of a URL without its escapes. Unlike package net/url, it keeps a % that begins none.
func percentDecoded(s string) string {
	return percentEscape.ReplaceAllStringFunc(s, func(escape string) string {
		c, _ := strconv.ParseUint(escape[1:], 16, 8) // it has two digits
		return string([]byte{byte(c)})
	})
}

// percentEncoding returns an encoder that writes each byte by format, except unreserved ones and those in kept.
func percentEncoding(kept, format string) func(string) string {
	return func(s string) string {
		var b strings.Builder
		for _, c := range []byte(s) {
			if strings.IndexByte(unreserved+kept, c) >= 0 {
				b.WriteByte(c)
			} else {
				fmt.Fprintf(&b, format, c)
			}
		}
		return b.String()
	}
}
