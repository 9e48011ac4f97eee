package report

import (
	"bytes"
	"fmt"
	"html/template"
	"io"
	"net/url"
	"path/filepath"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
)

// invisible reports whether r is a control character besides a tab or a line break, or one that
// formats text, such as a change of its direction.
func invisible(r rune) bool {
	return unicode.IsControl(r) && r != '\t' && r != '\n' || r > unicode.MaxASCII && unicode.In(r, unicode.Cf, unicode.Zl, unicode.Zp)
}

// writePage writes the page that t makes of data, with its invisible characters escaped. They come
// from names in a history, and could hide or reorder the text around them.
func writePage(w io.Writer, t *template.Template, data any) error {
	var raw, safe bytes.Buffer
	if err := t.Execute(&raw, data); err != nil {
		return err
	}
	rest := raw.Bytes()
	for at := bytes.IndexFunc(rest, invisible); at >= 0; at = bytes.IndexFunc(rest, invisible) {
		r, size := utf8.DecodeRune(rest[at:])
		safe.Write(rest[:at])
		fmt.Fprintf(&safe, `\u%04x`, r) // also valid within the page's JSON
		rest = rest[at+size:]
	}
	safe.Write(rest)
	_, err := safe.WriteTo(w)
	return err
}

// whyOf returns the sentence of an anomaly in h. It keeps the line breaks that the checker wrote,
// and escapes those within the names of the anomaly's ops.
func whyOf(h histories.History, a checker.Anomaly) string {
	why := a.Why
	for _, i := range a.Ops {
		if i < 0 || i >= h.Len() || !strings.Contains(why, "\n") {
			continue
		}
		for _, name := range []string{h.Process(i).String(), h.F(i), h.Node(i), h.Error(i)} {
			if strings.Contains(name, "\n") {
				why = strings.ReplaceAll(why, name, plain(name))
			}
		}
	}
	return why
}

// href returns the path of a file as the address of a link.
func href(path string) string { return (&url.URL{Path: filepath.ToSlash(path)}).String() }
