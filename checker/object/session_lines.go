package object

import (
	"slices"
	"sort"
)

// line is the progress of one session on one key, either by its writes or by its reads.
// It has only the answers with a newer version than all answers before.
type line struct {
	answers []int32 // indices in sessions.answers, ascending
	newest  int64   // version of the last answer
	block   *block
}

// last returns the newest answer of the line, as an index in sessions.answers.
func (l *line) last() int32 { return l.answers[len(l.answers)-1] }

// lines has the progress of all sessions on one key, either by writes or by reads. It is sorted by
// the newest version of each session. It consists of blocks, so that an old version is as cheap to
// insert as a new one.
type lines struct {
	blocks   []*block // none is empty
	record   line     // the progress of all sessions together
	followed bool     // a write has followed one of the answers in its session, so a clock may include that
}

// block is a part of lines.
type block struct{ lines []*line }

const blockMax = 128 // lines in a block

func (b *block) newest() int64 { return b.lines[len(b.lines)-1].newest }

// extend adds answer i to l, the progress of one session, if its version is newer than
// those there. An empty l is inserted into the lines.
func (all *lines) extend(l *line, i int32, version int64) {
	if len(l.answers) > 0 && version <= l.newest {
		return
	}
	if l.block != nil {
		all.remove(l)
	}
	l.answers, l.newest = append(l.answers, i), version
	if len(all.record.answers) == 0 || version > all.record.newest {
		all.record.answers, all.record.newest = append(all.record.answers, i), version
	}
	at := sort.Search(len(all.blocks)-1, func(k int) bool { return all.blocks[k].newest() > version })
	if len(all.blocks) == 0 {
		all.blocks = append(all.blocks, &block{})
	}
	b := all.blocks[at]
	place := len(b.lines)
	for place > 0 && b.lines[place-1].newest > version {
		place--
	}
	b.lines, l.block = slices.Insert(b.lines, place, l), b
	if len(b.lines) > blockMax {
		upper := &block{lines: slices.Clone(b.lines[blockMax/2:])}
		b.lines, all.blocks = b.lines[:blockMax/2], slices.Insert(all.blocks, at+1, upper)
		for _, moved := range upper.lines {
			moved.block = upper
		}
	}
}

func (all *lines) remove(l *line) {
	b := l.block
	at := slices.Index(b.lines, l)
	if b.lines = slices.Delete(b.lines, at, at+1); len(b.lines) == 0 {
		at = slices.Index(all.blocks, b)
		all.blocks = slices.Delete(all.blocks, at, at+1)
	}
}

// backward calls yield with the lines, those with the newest versions first.
func (all *lines) backward(yield func(*line) bool) {
	for _, b := range slices.Backward(all.blocks) {
		for _, l := range slices.Backward(b.lines) {
			if !yield(l) {
				return
			}
		}
	}
}
