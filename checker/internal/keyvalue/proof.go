package keyvalue

import (
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// proof is the explanation of an anomaly while it is written. Its methods return words, and note
// the operations that these name. Those make up the anomaly's Ops and its excerpt.
type proof struct {
	*table
	why    string
	steps  []string
	facts  fact.Builder
	arrows []arrow
	key    string // name of the key that the anomaly is about, if it involves several
	hops   []fact.Hop
	// casAsWrite means that the proof does not rest on the atomicity of a cas.
	casAsWrite bool

	named []int   // indices in the history
	used  []int32 // operations of the table
}

// arrow is an edge of the drawing.
type arrow struct {
	from, to int32
	label    string
}

// sayf sets the headline.
func (p *proof) sayf(format string, args ...any) { p.why = fmt.Sprintf(format, args...) }

// stepf adds a sentence, unless the proof has it.
func (p *proof) stepf(format string, args ...any) {
	if sentence := fmt.Sprintf(format, args...); !slices.Contains(p.steps, sentence) {
		p.steps = append(p.steps, sentence)
	}
}

// draw adds an edge to the drawing, unless the drawing has it.
func (p *proof) draw(from, to int32, label string) {
	if a := (arrow{from, to, label}); !slices.Contains(p.arrows, a) {
		p.arrows = append(p.arrows, a)
	}
}

// about sets the anomaly's key to that of an operation. A proof on a single key need not call it.
func (p *proof) about(i int32) { p.key = display.Name(p.keys[p.ops[i].key]) }

// needs adds operations to the excerpt that no sentence names.
func (p *proof) needs(ops ...int32) { p.used = append(p.used, ops...) }

// op returns the name of an operation: "op 7".
func (p *proof) op(i int32) string {
	p.needs(i)
	return p.call(p.ops[i].end)
}

// call returns the name of the op with an index in the history.
func (p *proof) call(index int32) string {
	p.named = append(p.named, int(index))
	return fmt.Sprintf("op %d", index)
}

// did returns what an operation did: "read y = 1 (op 7)".
func (p *proof) did(i int32) string {
	note := ""
	switch o := &p.ops[i]; {
	case o.cas && o.unsure:
		note = ", a cas of unknown outcome"
	case o.cas:
		note = ", a cas"
	case o.unsure:
		note = ", outcome unknown"
	}
	if node := p.h.Node(int(p.ops[i].begin)); node != "" {
		note = " at " + node + note
	}
	return fmt.Sprintf("%s %s (%s%s)", p.verb(i), p.assignment(i), p.op(i), note)
}

// event returns an operation with its session: "process 1 read y = 1 (op 7)".
func (p *proof) event(i int32) string { return p.who(i) + " " + p.did(i) }

// hop adds the sentence for one step from cause to effect. The operation to has read the write
// from, or follows from in their session.
func (p *proof) hop(from, to int32) { p.stepf("%s", p.hopSentence(from, to)) }

// hopSentence returns the sentence of hop, and notes the hop for the facts and the drawing.
func (p *proof) hopSentence(from, to int32) string {
	hop := fact.Hop{From: int(p.ops[from].end), To: int(p.ops[to].end), Read: p.ops[to].source == from && !p.sessionBefore(from, to)}
	if !slices.Contains(p.hops, hop) {
		p.hops = append(p.hops, hop)
	}
	if hop.Read {
		p.draw(from, to, "read by")
		return fmt.Sprintf("%s, which %s wrote in %s", p.event(to), p.who(from), p.op(from))
	}
	p.draw(from, to, "session")
	return fmt.Sprintf("%s, and later %s", p.event(from), p.did(to))
}

// chain adds the hops of a path from cause to effect. Successive steps within a session become
// one hop.
func (p *proof) chain(path []int32) {
	for from := 0; from+1 < len(path); {
		to := from + 1
		for to+1 < len(path) && p.sessionBefore(path[from], path[to]) && p.sessionBefore(path[to], path[to+1]) {
			to++
		}
		p.hop(path[from], path[to])
		from = to
	}
}

// anomaly returns the finished explanation.
func (p *proof) anomaly(kind string) checker.Anomaly {
	elsewhere := func(i int32) bool { return p.ops[i].key != p.ops[p.used[0]].key }
	if len(p.used) > 0 && !slices.ContainsFunc(p.used, elsewhere) {
		p.about(p.used[0])
	}
	if len(p.hops) > 0 {
		p.facts.Add(fact.Hops.Is(p.hops))
	}
	slices.Sort(p.named)
	return checker.Anomaly{
		Kind: kind, Key: p.key, Why: display.Object(p.key) + p.why, Steps: p.steps, Facts: p.facts.Map,
		Ops: slices.Compact(slices.Clone(p.named)), Excerpt: p.excerpt(),
	}
}

// drawing returns the arrows in the language of Graphviz.
func (p *proof) drawing(kind string) []byte {
	var d display.Drawing
	drawn := map[int32]bool{}
	for _, a := range p.arrows {
		for _, i := range [...]int32{a.from, a.to} {
			if !drawn[i] {
				drawn[i] = true
				d.Box(int(i), fmt.Sprintf("op %d, %s\n%s %s", p.ops[i].end, p.who(i), p.verb(i), p.assignment(i)))
			}
		}
		d.Arrow(int(a.from), int(a.to), a.label)
	}
	return d.File(kind)
}

func (t *table) who(i int32) string { return t.sessions[t.ops[i].session] }

func (t *table) verb(i int32) string {
	if t.ops[i].write {
		return "wrote"
	}
	return "read"
}

// valueName returns the value of an operation.
func (t *table) valueName(i int32) string {
	return display.Clip(t.texts[t.values[t.ops[i].value].text])
}

// keyName returns the name of an operation's key. A number alone would read like a value.
func (t *table) keyName(i int32) string {
	switch key := t.keys[t.ops[i].key]; {
	case key == "":
		return "the register"
	case key[0] == '"' && len(key) > 2:
		return display.Clip(display.Name(key))
	default:
		return "key " + display.Clip(key)
	}
}

// assignment returns the key and the value of an operation: "y = 1", or "1" if it has no key.
func (t *table) assignment(i int32) string {
	if t.keys[t.ops[i].key] == "" {
		return t.valueName(i)
	}
	return t.keyName(i) + " = " + t.valueName(i)
}
