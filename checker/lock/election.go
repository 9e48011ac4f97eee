package lock

import (
	"context"
	"fmt"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

func declareElection() checker.Declaration {
	return checker.Declaration{
		Name:    "leader-election",
		Doc:     `a term has one leader: records leader {"term":3,"node":"n1"}, and successful operations with the field term`,
		Kinds:   kinds.Names("leader-election"),
		Looks:   "the leaders of each term, and the order of each node's terms",
		Records: true,
		Fields:  []string{"term"},
		New:     checker.Plain(Election),
	}
}

// Election returns a checker of leader elections. It reports
//
//	two-leaders-in-term   two records name different leaders for one term
//	term-went-back        a node names a smaller term than before, even after a restart
//	deposed-leader-acked  an operation succeeded in a smaller term than one that ended before it began
//
// Leaders of different terms may overlap. Each key has its own election, unless a leader is
// named without a key. The rules use only the order of each node's own records.
func Election() checker.Checker {
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		e := &election{Findings: checker.Find(declareElection()), h: h, shared: -1, groups: make([]group, len(h.Keys())+1),
			leaders: map[grantID]claim{}, announced: map[ownerID]grant{}, floors: map[histories.Process]grant{}}
		for i := 0; i < h.Len() && e.shared < 0; i++ {
			if e.names(i) && h.KeyID(i) < 0 {
				e.shared = i
			}
		}
		for i := range h.Len() {
			if i%4096 == 0 && ctx.Err() != nil {
				return e.Unknown(ctx.Err())
			}
			if err := e.step(i); err != nil {
				return e.Unknown(fmt.Errorf("op %d (%s by %v): %w", i, h.F(i), h.Process(i), err))
			}
		}
		e.conclude()
		return e.Result()
	})
}

// election is the state of one check of leader elections.
type election struct {
	*checker.Findings
	h histories.History

	shared    int                         // an op that names a leader without a key, or -1
	groups    []group                     // by KeyID + 1
	leaders   map[grantID]claim           // the first leader of each term
	announced map[ownerID]grant           // the greatest term that each node has named
	floors    map[histories.Process]grant // the greatest acknowledged term when the open call began

	claims, acks int
	leaderless   histories.Time
}

// claim says that a node is a leader.
type claim struct {
	node string
	op   int
}

// group is the state of one election.
type group struct {
	lowest, highest int64 // of the terms with a leader
	terms           int   // number of terms with a leader
	leader          string
	vacant          bool           // the leader of the highest term has crashed or resigned
	since           histories.Time // of vacant
	acked           grant
}

// names reports whether op i names a leader: it is a node's record, or an answer to a client.
func (e *election) names(i int) bool {
	p := e.h.Process(i)
	return e.h.F(i) == "leader" && !p.Nemesis() && (!p.Client() || e.h.Type(i) == histories.OK)
}

func (e *election) step(i int) error {
	h, key := e.h, -1
	if e.shared < 0 {
		key = h.KeyID(i)
	}
	g, p := &e.groups[key+1], h.Process(i)
	switch {
	case e.names(i):
		return e.claim(g, key, i)
	case p.Client():
		if h.Type(i) == histories.Invoke || h.Pair(i) < 0 {
			e.floors[p] = g.acked
		}
		if h.Type(i) == histories.OK {
			return e.ack(g, key, i)
		}
	case h.F(i) == histories.CrashRecord || h.F(i) == histories.RoleRecord && display.Name(string(jsontext.Field(h.Value(i), "role"))) != "leader":
		if !g.vacant && g.leader == p.String() {
			g.vacant, g.since = true, h.Time(i)
		}
	}
	return nil
}

// claim judges op i, which names a leader. Without the member node, a node names itself. With
// the node null, the op knows no leader of its term.
func (e *election) claim(g *group, key, i int) error {
	p, value := e.h.Process(i), e.h.Value(i)
	term, ok := jsontext.Integer(jsontext.Field(value, "term"))
	named := jsontext.Field(value, "node")
	if !ok || named == nil && p.Client() {
		return fmt.Errorf(`the value is %.80s: want one such as {"term":3,"node":"n1"}`, jsontext.Text(value))
	}
	e.claims++
	if !p.Client() { // a client may ask a node that lags
		id := ownerID{p, key}
		before := e.announced[id]
		if before.ok && term < before.token {
			e.reportf("term-went-back", key, before.op, i, "%v announced term %d in op %d, after term %d in op %d", p, term, i, before.token, before.op)
		}
		before.raise(term, i)
		e.announced[id] = before
	}
	node := p.String()
	if string(named) == "null" {
		return nil
	} else if named != nil {
		node = display.Name(string(named))
	}
	if first, known := e.leaders[grantID{key, term}]; known {
		if first.node != node {
			e.With(fact.Nodes.Are(first.node, node))
			e.reportf("two-leaders-in-term", key, first.op, i, "term %d has two leaders: %s in op %d, and %s in op %d", term, first.node, first.op, node, i)
		}
		return nil
	}
	e.leaders[grantID{key, term}] = claim{node, i}
	if g.terms == 0 || term < g.lowest {
		g.lowest = term
	}
	if g.terms == 0 || term > g.highest {
		e.endVacancy(g, i)
		g.highest, g.leader = term, node
	}
	g.terms++
	return nil
}

// ack judges the successful operation that op i completes, if it has a term: as a field of the
// op, or as a member of its value.
func (e *election) ack(g *group, key, i int) error {
	raw := []byte(e.h.Ext(i, "term"))
	if jsontext.Null(raw) {
		raw = jsontext.Field(e.h.Value(i), "term")
	}
	if jsontext.Null(raw) {
		return nil
	}
	term, ok := jsontext.Integer(raw)
	if !ok {
		return fmt.Errorf("the term is %.80s: want a whole number", raw)
	}
	if floor := e.floors[e.h.Process(i)]; floor.ok && term < floor.token {
		e.reportf("deposed-leader-acked", key, floor.op, i, "the leader of term %d acknowledged op %d, which began after op %d had succeeded in term %d", term, i, floor.op, floor.token)
	}
	e.acks++
	g.acked.raise(term, i)
	return nil
}

// reportf adds an anomaly that the ops first and second prove.
func (e *election) reportf(kind string, key, first, second int, format string, args ...any) {
	ops := []int{first, second}
	if e.h.KeyID(first) != e.h.KeyID(second) && e.shared != first && e.shared != second {
		ops = append(ops, e.shared) // it shows that the keys share an election
	}
	e.Key = ""
	if key >= 0 {
		e.Key = display.Name(string(e.h.Keys()[key]))
	}
	e.Addf(kind, ops, format, args...)
}

// endVacancy measures the time up to op i in which a group had no leader.
func (e *election) endVacancy(g *group, i int) {
	if g.vacant {
		e.leaderless += max(e.h.Time(i)-g.since, 0)
	}
	g.vacant = false
}

// conclude sets the Stats, and says what the verdict covers.
func (e *election) conclude() {
	var without uint64
	for k := range e.groups {
		if g := &e.groups[k]; g.terms > 0 {
			without += uint64(g.highest-g.lowest) - uint64(g.terms-1)
			e.endVacancy(g, e.h.Len()-1)
		}
	}
	e.Stats["terms"], e.Stats["terms-without-leader"], e.Stats["leaderless"] = len(e.leaders), without, duration(e.leaderless)
	e.Stats["acknowledged"] = e.acks
	if e.acks > 1 {
		e.Looked("the terms of successful operations")
	} else {
		e.Skipped("acknowledgements by deposed leaders: fewer than two operations have a term")
	}
	if e.claims < 2 && e.acks < 2 {
		e.Vacuous("fewer than two ops name a leader, and fewer than two operations have a term")
	}
}
