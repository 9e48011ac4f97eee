package layout

import (
	"bytes"
	"cmp"
	"io"
)

// LabelWidth is the width of the label of a result's row, such as "checked", with the space after it.
const LabelWidth = 8

// A Screen is a writer that folds each line to the width of a terminal. It holds back a line until
// its line break. Package report also lays out a result for a Screen in another way than for a pipe.
type Screen struct {
	Out   io.Writer
	Width int // in columns

	partial []byte // the line that has no line break yet
	err     error
}

// Err returns the error of the first write that has failed, or nil.
func (s *Screen) Err() error { return s.err }

func (s *Screen) Write(b []byte) (int, error) {
	s.partial = append(s.partial, b...)
	end := bytes.LastIndexByte(s.partial, '\n') + 1
	if end == 0 {
		return len(b), nil
	}
	var folded bytes.Buffer
	for line := range bytes.Lines(s.partial[:end]) {
		folded.WriteString(Fold(string(line[:len(line)-1]), s.Width) + "\n")
	}
	s.partial = s.partial[end:]
	if _, err := folded.WriteTo(s.Out); err != nil {
		s.err = cmp.Or(s.err, err)
		return 0, err
	}
	return len(b), nil
}
