package chain

import (
	"slices"
	"strings"
)

// adds reports whether op i adds an entry to the log of its node, and whether the node is the tail
// of that epoch or of the current one.
func (p plainChain) adds(i int) (adds, tail bool) {
	op := p.ops[i]
	chain, by := p.chain(*orZero(op.Epoch))
	if op.f != "append" || by < 0 {
		return false, false
	}
	l := p.log(op.who, i)
	_, had := l.entries[*op.Seq]
	now := p.chainBefore(i)
	return !had && *op.Seq > l.unrecorded, len(chain) > 0 && chain[len(chain)-1] == op.who || len(now) > 0 && now[len(now)-1] == op.who && p.comparable(op.who, i)
}

// A plainCommit is an entry that has reached a tail.
type plainCommit struct {
	plainChainOp
	record int // index of the append record
	by     int // index of the op that committed it
}

// committed returns the entries that have reached a tail before op i.
func (p plainChain) committed(i int) []plainCommit {
	all := p.commits
	for len(all) > 0 && all[len(all)-1].by >= i {
		all = all[:len(all)-1]
	}
	return all
}

// reachTails returns the entries that have reached a tail: those that it appended, and those that
// it had when it became the tail.
func (p plainChain) reachTails() (all []plainCommit) {
	for k, op := range p.ops {
		if adds, tail := p.adds(k); adds && tail {
			all = append(all, plainCommit{op, k, k})
		}
		_, first := p.chain(*orZero(op.Epoch))
		if op.f != "chain" || first != k || len(op.Chain) == 0 {
			continue
		}
		if !p.comparable(op.Chain[len(op.Chain)-1], k) {
			continue
		}
		l := p.log(op.Chain[len(op.Chain)-1], k)
		for seq := l.last; seq > 0; seq-- {
			e, had := l.entries[seq]
			if !had || slices.ContainsFunc(all, func(c plainCommit) bool { return *c.Seq == seq }) {
				break
			}
			all = append(all, plainCommit{e, l.records[seq], k})
		}
	}
	return all
}

// again sets the anomalies of append record i, if its position or its update was in the log
// before. The argument l is the log of the node before the record.
func (p plainChain) again(found map[string]bool, l plainChainLog, i int) {
	op := p.ops[i]
	chain, _ := p.chain(*op.Epoch)
	since, had := l.records[*op.Seq]
	if !had && *op.Seq <= l.copied {
		since, had = l.copy, true
	}
	if had {
		crashed := slices.ContainsFunc(p.ops[since:i], func(o plainChainOp) bool { return o.who == op.who && (o.f == "crash" || o.f == "restart") })
		found["durability-lost"] = found["durability-lost"] || crashed
		found["overwrite"] = found["overwrite"] || !crashed && since == l.copy
	}
	committed := p.committed(i)
	at := slices.IndexFunc(committed, func(o plainCommit) bool { return *o.Seq == *op.Seq })
	taken := at >= 0 && committed[at].Op != op.Op && *committed[at].Epoch <= *op.Epoch
	if own, has := l.entries[*op.Seq]; taken || has && own.Op != op.Op && chain[0] == op.who {
		found["id-reused"] = true
	}
}

// twice reports whether a commit shows that an update took effect twice.
func (p plainChain) twice(all []plainCommit, k int) bool {
	c := all[k]
	first := slices.IndexFunc(all, func(o plainCommit) bool { return o.Op == c.Op })
	if *all[first].Seq != *c.Seq {
		return true
	}
	own := 1 << 30 // index of the first record of the update in the tail's log
	l := p.log(c.who, c.by)
	for seq, e := range l.entries {
		if e.Op == c.Op {
			own = min(own, l.records[seq])
		}
	}
	if own < 1<<30 && *p.ops[own].Seq != *c.Seq {
		return true
	}
	request := p.requestOf(c.Op, c.by+1)
	if first < k || request == "" {
		return false
	}
	repetitions := map[string]bool{}
	for j, o := range all[:k+1] {
		if slices.IndexFunc(all, func(c plainCommit) bool { return c.Op == o.Op }) == j && p.requestOf(o.Op, o.by+1) == request {
			repetitions[o.Op] = true
		}
	}
	times := p.requested(request, c.by)
	return 0 < times && times < len(repetitions)
}

// requestOf returns the request of the update that records before op i show first, or "".
func (p plainChain) requestOf(update string, i int) string {
	for _, op := range p.ops[:i] {
		if _, by := p.chain(*orZero(op.Epoch)); op.f == "append" && by >= 0 && op.Op == update && op.request != "" {
			return op.request
		}
	}
	return ""
}

// requested returns how many clients had invoked the request before op i.
func (p plainChain) requested(request string, i int) (times int) {
	for _, op := range p.ops[:i] {
		if op.invoked && op.request == request {
			times++
		}
	}
	return times
}

// names sets the anomalies of names that stand for two requests, and of epochs that go back.
func (p plainChain) names(found map[string]bool) {
	epochs := []string{"chain", "append", "snapshot"}
	for i, op := range p.ops {
		_, by := p.chain(*orZero(op.Epoch))
		for _, before := range p.ops[:i] {
			_, known := p.chain(*orZero(before.Epoch))
			if by < 0 || known < 0 {
				continue
			}
			if slices.Contains(epochs, op.f) && slices.Contains(epochs, before.f) && before.who == op.who && *before.Epoch > *op.Epoch {
				found["epoch-regressed"] = true
			}
			if op.f == "told" && before.f == "told" && op.Op != "" && before.Op == op.Op {
				found["id-reused"] = true
			}
		}
		if by < 0 || op.Op == "" {
			continue
		}
		first := p.requestOf(op.Op, i)
		if op.f == "append" && op.request != "" && first != "" && first != op.request {
			found["id-reused"] = true
		}
		if op.f == "told" && *op.Inv < i && first != "" && p.requested(first, i) > 0 && p.ops[*op.Inv].request != first {
			found["id-reused"] = true
		}
	}
}

// values sets the anomaly of reads that return another value than the log gives. All updates of
// the random runs write the same register.
func (p plainChain) values(found map[string]bool) {
	if !slices.ContainsFunc(p.ops, func(op plainChainOp) bool { return op.f == "append" && op.request != "" }) {
		return
	}
	committed := p.committed(len(p.ops))
	for _, op := range p.ops {
		if _, by := p.chain(*orZero(op.Epoch)); by < 0 || op.f != "told" || op.Op != "" {
			continue
		}
		value, known := "null", true
		for seq := 1; seq <= *op.Seq && known; seq++ {
			at := slices.IndexFunc(committed, func(c plainCommit) bool { return *c.Seq == seq })
			request := ""
			if at >= 0 {
				request = p.requestOf(committed[at].Op, len(p.ops))
			}
			known, value = request != "", strings.TrimPrefix(request, "write ")
		}
		if known && "read "+value != op.request {
			found["wrong-value"] = true
		}
	}
}
