package scan

import (
	"bytes"
	"fmt"
	"io"
	"runtime"
	"runtime/debug"
	"slices"
	"sync"
)

// Buffer is the approximate size of the blocks in which a text is read. Tests reduce it.
var Buffer = 256 << 10

// A Parser parses the ops in a block of text, before the reader of the text gets there. It
// assumes that the block begins between two ops. If that is wrong, its result is dropped.
type Parser interface {
	// Parse parses the ops at the beginning of text, and returns the number of bytes that
	// they cover. It stops before anything that is not a complete and valid op. It runs
	// concurrently with other Parsers.
	Parse(text []byte) int
	// Commit passes on the ops that Parse found. first is the number of the text's first
	// line. If Commit fails, line is that of the op that caused the error.
	Commit(first int) (line int, err error)
}

// A block is a part of a text. It ends with a line break, unless a line is very long.
type block struct {
	text []byte
	err  error // what ended the text after this block, or nil

	parser   Parser
	done     chan struct{} // receives when the parser has finished
	parsed   int           // number of bytes that the parser covered
	lines    int           // number of line breaks in them
	panicked any
}

func (b *block) parse() {
	defer func() {
		if p := recover(); p != nil {
			b.panicked = fmt.Sprintf("%v\n%s", p, debug.Stack())
		}
		b.done <- struct{}{}
	}()
	b.parsed = b.parser.Parse(b.text)
	b.lines = bytes.Count(b.text[:b.parsed], []byte("\n"))
}

const (
	threadsMax    = 8 // more threads would wait for the one that reads and commits
	blocksAThread = 4
	shortText     = 8 << 10 // size of the first read, so that a short text takes little memory
)

// blocks reads a text in blocks, and has workers parse the blocks that lie ahead. Only the
// caller's goroutine reads, so no Read is under way after the caller has stopped.
type blocks struct {
	r         io.Reader
	newParser func() Parser // nil: nothing is parsed ahead
	carry     []byte        // text that was read after the end of the last block
	ended     bool          // the last block was read
	current   *block        // what next returned last
	ahead     []*block
	jobs      chan *block
	workers   sync.WaitGroup
}

// next returns the next block, which is valid until the next call. The first block is not
// parsed, so that a short text needs no goroutines. next must not be called after a block
// with an error.
func (s *blocks) next() *block {
	if s.current == nil || s.newParser == nil {
		s.current = s.read(s.current)
		return s.current
	}
	if s.jobs == nil {
		threads := min(runtime.GOMAXPROCS(0), threadsMax)
		s.jobs = make(chan *block, threads*blocksAThread)
		for range threads - 1 {
			s.workers.Go(func() {
				for b := range s.jobs {
					b.parse()
				}
			})
		}
	}
	for spare := s.current; !s.ended && len(s.ahead) < cap(s.jobs); spare = nil {
		b := s.read(spare)
		if b.parser == nil {
			b.parser, b.done = s.newParser(), make(chan struct{}, 1)
		}
		s.ahead = append(s.ahead, b)
		s.jobs <- b
	}
	s.current = s.ahead[0]
	s.ahead = slices.Delete(s.ahead, 0, 1)
	s.await(s.current)
	return s.current
}

// await returns when b is parsed. Until then it parses blocks itself.
func (s *blocks) await(b *block) {
	for len(b.done) == 0 && len(s.jobs) > 0 {
		select {
		case other := <-s.jobs:
			other.parse()
		default:
		}
	}
	if <-b.done; b.panicked != nil {
		panic(b.panicked)
	}
}

// stop ends the workers.
func (s *blocks) stop() {
	if s.jobs != nil {
		close(s.jobs)
		for range s.jobs { // the blocks that no worker has begun
		}
		s.workers.Wait()
	}
}

// read reads the next block into b, or into a new block if b is nil.
func (s *blocks) read(b *block) *block {
	const longest = 8 // a block grows to this multiple of Buffer to reach the end of a line
	if b == nil {
		b = new(block)
	}
	b.text = append(b.text[:0], s.carry...)
	end := 0
	for n := 0; n < longest && end == 0 && b.err == nil; n++ {
		full := len(b.text) + Buffer
		for len(b.text) < full && b.err == nil {
			if len(b.text) == cap(b.text) {
				room := full - len(b.text) + Buffer/16 // the carry varies
				if s.current == nil && len(b.text) == 0 {
					room = min(room, shortText)
				}
				b.text = slices.Grow(b.text, room)
			}
			var got int
			got, b.err = s.r.Read(b.text[len(b.text):min(full, cap(b.text))])
			b.text = b.text[:len(b.text)+got]
		}
		end = blockEnd(b.text)
	}
	if s.ended = b.err != nil; s.ended || end == 0 {
		end = len(b.text)
	}
	s.carry, b.text = append(s.carry[:0], b.text[end:]...), b.text[:end]
	return b
}

// blockEnd returns the beginning of one of the last lines of text, or 0 if text has one line.
// It prefers a line that begins with a brace, because ops may take several lines.
func blockEnd(text []byte) int {
	const lines = 64
	last := bytes.LastIndexByte(text, '\n') + 1
	for at, n := last, 0; at > 0 && n < lines; at, n = bytes.LastIndexByte(text[:at-1], '\n')+1, n+1 {
		if at < len(text) && text[at] == '{' {
			return at
		}
	}
	return last
}
