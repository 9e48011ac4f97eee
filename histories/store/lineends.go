package store

import (
	"bufio"
	"bytes"
)

// withLineFeeds returns in, unless its first line ends in a carriage return alone. Then it returns
// the text with a line feed in the place of each such character.
func withLineFeeds(in *bufio.Reader) *bufio.Reader {
	head, _ := in.Peek(in.Buffered())
	if bytes.IndexByte(head, '\n') < 0 {
		head, _ = in.Peek(in.Size())
	}
	line, _, _ := bytes.Cut(head, []byte("\n"))
	if bytes.IndexByte(bytes.TrimRight(line, "\r"), '\r') < 0 {
		return in
	}
	return bufio.NewReaderSize(lineFeeder{in}, textBuffer)
}

// lineFeeder replaces each carriage return that no line feed follows.
type lineFeeder struct{ in *bufio.Reader }

func (f lineFeeder) Read(b []byte) (int, error) {
	n, err := f.in.Read(b)
	for i, c := range b[:n] {
		if c != '\r' {
			continue
		}
		next := b[i+1 : n]
		if len(next) == 0 && err == nil {
			next, err = f.in.Peek(1)
		}
		if len(next) == 0 || next[0] != '\n' {
			b[i] = '\n'
		}
	}
	return n, err
}
