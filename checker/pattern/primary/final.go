package primary

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// finals returns the numbers of the nodes that recorded their log at the end of the
// history.
func (p *check) finals() (which []int) {
	for n, log := range p.copies {
		if log.final != nil {
			which = append(which, n)
		}
	}
	return which
}

// withoutFinalLog returns the names of the nodes that are up but did not record their log
// at the end, although others did. Nodes that never had a log do not count.
func (p *check) withoutFinalLog() (names []string) {
	for n, log := range p.copies {
		if log.final == nil && !log.down && len(p.finals()) > 0 && !(log.otherRole && log.longest == 0) {
			names = append(names, p.nodes.Names[n])
		}
	}
	return names
}

// undecided returns why lost writes cannot be judged: a node that is up did not record
// its log at the end. It returns "" if there is no such node. It also does so if the
// history has no final phase, in which clients ask all nodes for their state. If a fault
// had not ended before that phase, it returns "" too, and only adds the reason to
// Result.Unchecked.
func (p *check) undecided() string {
	missing := p.withoutFinalLog()
	if len(missing) == 0 || p.end.From == p.h.Len() {
		return ""
	}
	open := fmt.Sprintf("final log of %s: not recorded, although the node was up", strings.Join(missing, " and "))
	if n, _ := p.Stats["lost-undecided"].(int); n > 0 {
		open += fmt.Sprintf(". It may have %d acknowledged writes that the others lack", n)
	}
	if p.end.Judged {
		return open
	}
	p.Skipped(open)
	return ""
}

// lost reports acknowledged writes that are in none of the logs that nodes recorded at
// the end. A write is undecided instead if a node that had it is up but did not record
// its log. That applies only if the history has a final phase, in which clients ask all
// nodes for their state.
func (p *check) lost() {
	finals := p.finals()
	if len(finals) == 0 {
		p.Skipped("loss of acknowledged writes: no node reported its log at the end of the run")
		return
	}
	p.Looked("loss of acknowledged writes")
	kept := map[int32]bool{}
	from, first := uint64(1), p.h.Len() // the first position that all final logs have, and the first record of one
	for _, n := range finals {
		f := p.copies[n].final
		if f.hash != nil {
			p.Skipped("loss of acknowledged writes: a final log was recorded as a hash only")
			return
		}
		from, first = max(from, f.from), min(first, f.by)
		for _, op := range f.ops {
			kept[op] = true
		}
	}
	phase := p.end.From < p.h.Len()
	lost, open := 0, 0
	var cutOff losses
calls:
	for c := range p.h.Spans() {
		end := c.End
		if c.Outcome != histories.OK || p.h.F(end) == "read" {
			continue
		}
		name := p.h.Ext(end, "op")
		if jsontext.Null(name) {
			continue
		}
		op := p.ops.Of(name)
		next := p.positions.Get(uint64(op)) // 1 + its position
		if kept[op] || end > first || from > 1 && next <= from {
			continue
		}
		for _, log := range p.copies {
			if phase && log.final == nil && !log.down && log.held.Get(uint64(op)) > 0 {
				open++
				continue calls
			}
		}
		fate, ops, failover := p.fate(op)
		ops = append([]int{end}, ops...)
		if failover {
			cutOff.add(p, end, op)
			p.With(fact.AtEnd.Holds()).With(fact.InNoLog.Holds()).
				Addf("lost-at-failover", ops, "op %d: the acknowledged write %s is in no final log, because a later primary did not have it. %s", end, p.ops.Name(op), fate)
			continue
		}
		lost++
		p.With(fact.AtEnd.Holds()).With(fact.InNoLog.Holds()).
			Addf("lost-acknowledged-write", ops, "op %d: the acknowledged write %s is in no final log. %s", end, p.ops.Name(op), fate)
	}
	if p.o.MayLose {
		p.Stats["lost-at-failover"] = cutOff
	}
	p.Stats["lost"], p.Stats["lost-undecided"] = lost, open
}

// converged reports nodes whose final log differs from the last primary's, or from the longest if
// the primary recorded none. If a node kept an entry that the primary lacks, that is the anomaly
// no-truncate.
func (p *check) converged() {
	finals := p.finals()
	if len(finals) < 2 {
		p.Skipped("convergence of the logs: fewer than two nodes reported their log at the end of the run")
		return
	}
	if !p.end.Judged && p.end.From < p.h.Len() {
		p.Skipped("convergence of the logs: a fault was not healed before the final operations")
		return
	}
	p.Looked("convergence of the logs")
	reference := slices.MaxFunc(finals, func(a, b int) int {
		return cmp.Compare(len(p.copies[a].final.ops), len(p.copies[b].final.ops))
	})
	survived := p.primary != number.NotNode && p.copies[p.primary].final != nil
	if survived {
		reference = int(p.primary)
	}
	want := p.copies[reference].final
	has := map[int32]bool{}
	for _, op := range want.ops {
		has[op] = true
	}
	for _, n := range finals {
		got := p.copies[n].final
		if n == reference || got.hash != nil && want.hash != nil && bytes.Equal(got.hash, want.hash) {
			continue
		}
		if (got.hash == nil) != (want.hash == nil) {
			p.Skipped("convergence of the logs: some were recorded as a hash only")
			continue
		}
		who, other, ops := p.nodes.Names[n], p.nodes.Names[reference], []int{got.by, want.by}
		if got.hash != nil {
			p.With(fact.AtEnd.Holds()).
				Addf("no-convergence", ops, "%s and %s ended with different logs, of hash %s (op %d) and %s (op %d)", who, other, got.hash, got.by, want.hash, want.by)
			continue
		}
		a, b := entriesFrom(got, max(got.from, want.from)), entriesFrom(want, max(got.from, want.from))
		i := number.Diverge(a, b)
		if i == len(a) && i == len(b) {
			continue
		}
		p.With(fact.IDs.Are(p.nameAt(a, i), p.nameAt(b, i))).With(fact.AtEnd.Holds()).
			Addf("no-convergence", ops, "%s and %s ended with different logs. At position %d they have %s (op %d) and %s (op %d)", who, other,
				uint64(i)+max(got.from, want.from), cmp.Or(p.nameAt(a, i), "nothing"), got.by, cmp.Or(p.nameAt(b, i), "nothing"), want.by)
		for _, op := range a {
			if survived && want.from == 1 && !has[op] {
				p.With(fact.IDs.Are(p.ops.Name(op))).With(fact.AtEnd.Holds()).
					Addf("no-truncate", ops, "%s kept entry %s in its final log (op %d). The log of the primary, %s, does not have it (op %d)", who, p.ops.Name(op), got.by, other, want.by)
				break
			}
		}
	}
}

// entriesFrom returns the entries of the log f from log position idx on.
func entriesFrom(f *finalLog, idx uint64) []int32 {
	return f.ops[min(uint64(len(f.ops)), idx-f.from):]
}

// nameAt returns the name of the write with index i in a list of log entries. If the list
// is shorter, it returns "".
func (p *check) nameAt(log []int32, i int) string {
	if i < len(log) {
		return p.ops.Name(log[i])
	}
	return ""
}
