package checker

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"

	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/explain"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// pileOpsMax limits the ops of the unlisted anomalies that a pile keeps, and with that its memory.
const pileOpsMax = 4 << 20

// A pile has the anomalies of one kind that one checker has found. It lists those whose last op comes
// first. It keeps the others for permits and excuses: first as drafts, then only their ops and keys.
// Beyond its limits it only counts them.
//
// It keeps 10,000 drafts. A later anomaly that has facts is only counted.
type pile struct {
	room   int       // number of anomalies to list
	listed []Anomaly // sorted by compareEnds
	closed bool      // no rule will ask about the unlisted anomalies, so they are only counted

	unlisted int // number of all other anomalies, whether kept or only counted
	drafts   []draft
	packed   []int32  // for each further anomaly: the number of its ops, and these
	keys     []string // of the packed anomalies
	ops      int      // in drafts and packed
}

// A draft is an anomaly whose sentence and facts may not be encoded yet.
type draft struct {
	Anomaly
	format string // of Why; "" if Why is set
	args   []any
	stated []statedFact
}

// statedFact is a fact that is not encoded yet.
type statedFact struct {
	name  string
	value any
}

// anomaly returns the anomaly with its sentence and facts.
func (d draft) anomaly() Anomaly {
	if d.format != "" {
		d.Why = display.Object(d.Key) + fmt.Sprintf(d.format, d.args...)
	}
	facts := fact.Builder{Map: maps.Clone(d.Facts)}
	for _, s := range d.stated {
		facts.Add(s.name, s.value)
	}
	d.Facts = facts.Map
	return d.Anomaly
}

// add adds an anomaly. It formats the sentence only if the pile may list the anomaly.
func (p *pile) add(d draft) {
	if p.mayList(d.Ops) {
		p.listed = append(p.listed, d.anomaly())
		if slices.SortStableFunc(p.listed, compareEnds); len(p.listed) <= p.room {
			return
		}
		d, p.listed = draft{Anomaly: p.listed[p.room]}, p.listed[:p.room]
	}
	p.unlisted++
	switch p.ops += 1 + len(d.Ops); {
	case p.closed || p.ops > pileOpsMax:
	case len(p.drafts) < explain.Most:
		d.stated = slices.Clone(d.stated)
		p.drafts = append(p.drafts, d)
	case len(d.Facts)+len(d.stated) == 0: // a rule could misjudge an anomaly that has lost its facts
		p.keys, p.packed = append(p.keys, d.Key), append(p.packed, int32(len(d.Ops)))
		for _, op := range d.Ops {
			p.packed = append(p.packed, int32(op))
		}
	}
}

// mayList reports whether an anomaly with these ops may be among the listed ones.
func (p *pile) mayList(ops []int) bool {
	if len(p.listed) < p.room || p.room == 0 {
		return p.room > 0
	}
	last := p.listed[p.room-1].Ops
	return cmp.Or(cmp.Compare(latest(ops), latest(last)), compareOps(ops, last)) <= 0
}

// counted returns the number of anomalies of which the pile has kept nothing.
func (p *pile) counted() int { return p.unlisted - len(p.drafts) - len(p.keys) }

// kept returns the unlisted anomalies that were not merely counted. They get the kind and part of s.
func (p *pile) kept(s source) iter.Seq[Anomaly] {
	return func(yield func(Anomaly) bool) {
		for _, d := range p.drafts {
			if d.Part = s.part; !yield(d.anomaly()) {
				return
			}
		}
		rest := p.packed
		for _, key := range p.keys {
			a := Anomaly{Kind: s.kind, Part: s.part, Key: key, Ops: make([]int, rest[0]), Why: "these ops show one of too many anomalies to describe each"}
			for i := range a.Ops {
				a.Ops[i] = int(rest[1+i])
			}
			if rest = rest[1+len(a.Ops):]; !yield(a) {
				return
			}
		}
	}
}

// joined returns a pile with the unlisted anomalies of both p and other, whose source is s.
func (p *pile) joined(other *pile, s source) *pile {
	both := &pile{unlisted: p.counted() + other.counted()}
	for _, one := range []*pile{p, other} {
		for a := range one.kept(s) {
			both.add(draft{Anomaly: a})
		}
	}
	return both
}

// A source is a kind of anomaly, and the part of a Result that reports it.
type source struct{ part, kind string }

// piles returns the unlisted anomalies of r. A checker that fills in Truncated by itself has only counted them.
func (r *Result) piles() map[source]*pile {
	piles := map[source]*pile{}
	maps.Copy(piles, r.unlisted)
	for _, a := range r.Anomalies {
		if s := (source{a.Part, a.Kind}); piles[s] == nil && r.Truncated[a.Kind] > 0 && len(r.Parts) == 0 {
			piles[s] = &pile{unlisted: r.Truncated[a.Kind]}
		}
	}
	return piles
}
