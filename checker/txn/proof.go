package txn

import (
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/graph"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// proof is the explanation of an anomaly while it is written. Its methods return words, and
// note the micro-operations that these refer to. Those make up the excerpt.
type proof struct {
	*check
	why   string
	steps []string
	facts fact.Builder
	cycle []graph.Edge
	ops   []int // named in the sentences
	write int32 // the write that the latest sentence about a dependency rests on

	used  []int32       // micro-operations
	texts map[text]bool // elements of lists that are named, whether or not they were appended
}

// text is an element of a list.
type text struct {
	key  int32
	json string
}

func (p *proof) sayf(format string, args ...any) { p.why = fmt.Sprintf(format, args...) }

// step adds a sentence, unless the proof has it.
func (p *proof) step(sentence string) {
	if !slices.Contains(p.steps, sentence) {
		p.steps = append(p.steps, sentence)
	}
}

// needs notes micro-operations. It ignores negative numbers.
func (p *proof) needs(mops ...int32) {
	for _, m := range mops {
		if m >= 0 {
			p.used = append(p.used, m)
		}
	}
}

// op returns the name of a micro-operation's transaction.
func (p *proof) op(m int32) string {
	p.needs(m)
	return p.txn(p.mops[m].txn)
}

// txn returns the name of a transaction: its completion, or its invocation if it has none.
func (p *proof) txn(t int32) string {
	op := int(p.txns[t].End)
	if !slices.Contains(p.ops, op) {
		p.ops = append(p.ops, op)
	}
	return fmt.Sprintf("op %d", op)
}

// value returns what a micro-operation wrote or read. Of a long list it has only the end.
func (p *proof) value(m int32) string {
	p.needs(m)
	parsed := p.parsed(m)
	if !p.lists || p.mops[m].is(isWrite) {
		return display.Clip(string(valueOf(&parsed)))
	}
	var elements []string
	eachElement(parsed.Value, func(text []byte, _ int) { elements = append(elements, string(text)) })
	return bracket(elements)
}

// appended returns the value of a write or an append, for a fact.
func (p *proof) appended(m int32) fact.Text {
	parsed := p.parsed(m)
	return fact.Text(valueOf(&parsed))
}

// list returns the elements of some appends.
func (p *proof) list(appends []int32) string {
	var elements []string
	for _, m := range appends {
		elements = append(elements, p.value(m))
	}
	return bracket(elements)
}

func bracket(elements []string) string {
	const shown = 6
	if n := len(elements); n > shown {
		elements = append([]string{"…"}, elements[n-shown:]...)
	}
	for i, e := range elements {
		elements[i] = display.Clip(e)
	}
	return "[" + strings.Join(elements, " ") + "]"
}

// element returns the element at index i of a list read.
func (p *proof) element(read int32, i int) (element string) {
	p.needs(read)
	added, _ := p.afterInitial(p.mops[read].key, p.parsed(read).Value)
	eachElement(added, func(text []byte, _ int) {
		if i--; i == -1 {
			element = string(text)
		}
	})
	if p.texts == nil {
		p.texts = map[text]bool{}
	}
	p.texts[text{p.mops[read].key, element}] = true
	return display.Clip(element)
}

// key returns the name of a micro-operation's key. A number alone would read like a value.
func (p *proof) key(m int32) string {
	key := p.keys[p.mops[m].key]
	if key[0] == '"' && len(key) > 2 {
		return display.Clip(display.Name(key))
	}
	return "key " + display.Clip(key)
}

func (p *proof) wrote() string {
	if p.lists {
		return "appended"
	}
	return "wrote"
}

// witness returns a read which shows that one append precedes another: it has both, or only
// the earlier.
func (p *proof) witness(earlier, later int32) int32 {
	pos := p.mops[later].pos
	if pos == unobserved {
		pos = p.mops[earlier].pos
	}
	best := p.mops[earlier].link
	found := false
	for _, m := range p.onKey(p.mops[earlier].key) {
		if r := &p.mops[m]; r.is(isOrdered) && r.pos >= pos && (!found || p.compareReads(m, best) < 0) {
			best, found = m, true
		}
	}
	return best
}

// anomaly returns the finished explanation.
func (p *proof) anomaly(kind string) checker.Anomaly {
	a := checker.Anomaly{Kind: kind, Why: p.why, Steps: p.steps, Facts: p.facts.Map, Ops: slices.Sorted(slices.Values(p.ops))}
	key := p.mops[p.used[0]].key
	if !slices.ContainsFunc(p.used, func(m int32) bool { return p.mops[m].key != key }) {
		a.Key, a.Why = display.Name(p.keys[key]), display.Object(p.keys[key])+a.Why
	}
	a.Excerpt = p.excerpt()
	return a
}

var labelNames = [...]string{"", "ww", "wr", "rw", "process", "realtime"}

// drawing returns the cycle in the language of Graphviz.
func (p *proof) drawing(kind string) []byte {
	var d display.Drawing
	for _, e := range p.cycle {
		from, to := int(p.txns[e.From].End), int(p.txns[e.To].End)
		d.Box(from, fmt.Sprintf("op %d\n%.200s", from, p.h.Value(from)))
		d.Arrow(from, to, labelNames[e.Label])
	}
	return d.File(kind)
}
