package primary

import (
	"slices"

	"github.com/torture-harness/torture/checker/internal/records"
)

// role is what a node announced itself to be.
type role struct {
	by      int // the record
	primary bool
	term    uint64
}

// roleAt returns the role that the node had announced before op i. The zero role stands
// for none.
func (log *replicaLog) roleAt(i int) role {
	n, _ := slices.BinarySearchFunc(log.roles, i, func(r role, i int) int { return r.by - i })
	if n == 0 {
		return role{}
	}
	return log.roles[n-1]
}

// leads reports whether the node was the primary at any time from op begin to op end.
func (log *replicaLog) leads(begin, end int) bool {
	if log.roleAt(begin).primary {
		return true
	}
	from, _ := slices.BinarySearchFunc(log.roles, begin, func(r role, i int) int { return r.by - i })
	return slices.ContainsFunc(log.roles[from:], func(r role) bool { return r.primary && r.by < end })
}

// becomesPrimary notes that node n leads in a term from record i on. It counts as the
// latest primary unless a later term was announced before.
func (p *check) becomesPrimary(i int, n int32, log *replicaLog, term uint64) {
	if log.primary = true; term >= records.Before(p.announced, i) {
		p.primary = n
	}
	p.announced = records.Further(p.announced, i, term)
	p.leads(i, n, term)
	if log.ledSince < 0 {
		log.ledSince = i
		p.primaries++
	}
}

// wroteAsPrimary reports whether node n was the primary when it wrote an entry of the
// given term. A write that a crash left unsynced is recorded once it is durable, which may
// be after the next start. The node may have another role then. So the record's term
// counts until the node reports which part of its log is on disk.
func (p *check) wroteAsPrimary(term uint64, n int32, log *replicaLog) bool {
	if log.primary || !log.unsynced {
		return log.primary
	}
	leader, known := p.ids.leaders[term]
	return term == 0 || known && leader.node == n
}

// backToTerm reports node n if record i announces an earlier term than one in which the
// node has recorded a part of its log. A node keeps its term on disk, since it could
// follow, or be, a replaced primary otherwise.
func (p *check) backToTerm(i int, n int32, log *replicaLog) {
	log.current = p.term(i)
	if 0 < log.current && log.current < log.term {
		p.Addf("durability-lost", []int{log.termBy, i}, "op %d: %s went back to term %d. It had been in term %d in op %d", i, p.nodes.Names[n], log.current, log.term, log.termBy)
	}
}

// actsInTerm notes that the node recorded a part of its log in record i. The term that it
// had announced in the same life is on its disk then.
func (log *replicaLog) actsInTerm(i int) {
	if log.current > log.term {
		log.term, log.termBy = log.current, i
	}
}
