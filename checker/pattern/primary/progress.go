package primary

import (
	"slices"
	"time"

	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/progress"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/histories/recordreader"
)

// checkProgress judges replication and failover while other nodes may be out of service.
func (p *check) checkProgress() {
	names := slices.Clone(p.nodes.Names)
	if p.o.Monitor != "" && !slices.Contains(names, p.o.Monitor) {
		names = append(names, p.o.Monitor) // it has no records unless it crashes
	}
	t := progress.Of(p.Findings, "progress of replication during faults", p.h, names, p.o.Progress)
	if t == nil {
		return
	}
	var members []int
	for n, log := range p.copies {
		if len(log.roles) > 0 && !log.otherRole && names[n] != p.o.Monitor {
			members = append(members, n)
		}
	}
	p.checkShipping(t, slices.Clone(members))
	if p.o.Monitor != "" {
		p.checkFailover(t, members, slices.Index(names, p.o.Monitor))
	}
}

// checkShipping reports each member whose log stood still for too long, although it was in
// contact with a primary that had a further entry.
func (p *check) checkShipping(t *progress.Timeline, members []int) {
	var appends []int
	applies := make([][]int, len(p.copies))
	for i := range p.h.Len() {
		switch n := p.nodes.Of(p.h.Process(i)); {
		case n == number.NotNode:
		case p.h.F(i) == "append" && p.copies[n].roleAt(i).primary:
			appends = append(appends, i)
		case p.h.F(i) == "apply":
			applies[n] = append(applies[n], i)
		}
	}
	for _, i := range appends {
		v := recordreader.Again[appendRecord](p.reader, i)
		primary, write, idx := p.nodes.Of(p.h.Process(i)), p.ops.Of([]byte(v.Op)), v.Idx
		deposed := p.copies[primary].deposed(i, p.h.Len()-1)
		members = slices.DeleteFunc(members, func(n int) bool { // a member is reported once
			from, until := i, deposed
			if held := p.copies[n].held.Get(uint64(write)); held > 0 {
				until = min(until, held-1)
			} else if p.copies[n].longest >= uint64(idx) {
				return false // its log has gone past the entry, which other rules judge
			}
			if k, _ := slices.BinarySearch(applies[n], until); k > 0 {
				from = max(from, applies[n][k-1])
			}
			waited := t.Together(from, until, int(primary), n)
			if waited > p.o.Progress {
				p.With(fact.Nodes.Are(p.nodes.Names[n])).
					Addf("stalled", []int{i}, "%s applied no entry during %v of contact with the primary %s, although it lacked entry %s of op %d",
						p.nodes.Names[n], waited.Round(time.Millisecond), p.nodes.Names[primary], p.ops.Name(write), i)
			}
			return waited > p.o.Progress
		})
	}
}

// deposed returns the record that ends the term in which the node is the primary at op i. It
// returns last if there is none.
func (log *replicaLog) deposed(i, last int) int {
	term := log.roleAt(i).term
	for _, r := range log.roles {
		if r.by > i && (!r.primary || r.term != term) {
			return r.by
		}
	}
	return last
}

// checkFailover reports periods in which the monitor was in contact with a majority of the
// members for too long, and none of these was the primary.
func (p *check) checkFailover(t *progress.Timeline, members []int, monitor int) {
	for _, g := range t.Groups(monitor) {
		present := slices.DeleteFunc(slices.Clone(members), func(n int) bool { return !slices.Contains(g.Nodes, n) })
		led := slices.ContainsFunc(present, func(n int) bool { return p.copies[n].leads(g.From, g.To) })
		if led || 2*len(present) <= len(members) {
			continue
		}
		if waited := t.Together(g.From, g.To, g.Nodes...); waited > p.o.Progress {
			p.With(fact.Nodes.Are(p.o.Monitor)).
				Addf("stalled", []int{g.From, g.To}, "%s promoted no member from op %d to op %d, although it was in contact with a majority for %v, and not with a primary",
					p.o.Monitor, g.From, g.To, waited.Round(time.Millisecond))
		}
	}
}
