package jsonl

import (
	"io"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/internal/scan"
)

// Write writes h as JSON Lines, one op on each line. The format is that of
// histories.AppendJSON.
func Write(w io.Writer, h histories.History) error {
	return scan.WriteLines(w, h.Len(), func(dst []byte, i int) []byte { return histories.AppendJSON(dst, h.Marked(i)) })
}

// WriteArray writes h as one JSON array for elle-cli, one op on each line. The format is
// that of histories.AppendForJepsen.
func WriteArray(w io.Writer, h histories.History) error {
	if _, err := io.WriteString(w, "[\n"); err != nil {
		return err
	}
	err := scan.WriteLines(w, h.Len(), func(dst []byte, i int) []byte {
		if dst = histories.AppendForJepsen(dst, h.Marked(i)); i < h.Len()-1 {
			dst = append(dst, ',')
		}
		return dst
	})
	if err == nil {
		_, err = io.WriteString(w, "]\n")
	}
	return err
}
