package txn

import (
	"fmt"
	"maps"
	"sort"

	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/histories/catchup"
)

// A ledger has the calls of one bank up to its first final transfer, which has had no time to spread.
type ledger struct {
	transfers []histories.Span            // acknowledged ones
	unsure    bool                        // a transfer has an unknown outcome
	closed    bool                        // a final transfer has begun
	reads     map[string][]histories.Span // successful ones, by node
	nodes     []string                    // keys of reads
}

func ledgersOf(h histories.History) []ledger {
	all := make([]ledger, len(h.Keys())+1)
	for s := range h.Spans() {
		l := &all[h.KeyID(s.Begin)+1]
		switch f, node := h.F(s.Begin), h.Node(s.Begin); {
		case l.closed:
		case f == "transfer" && h.Final(s.Begin):
			l.closed = true
		case f == "transfer" && s.Outcome == histories.OK:
			l.transfers = append(l.transfers, s)
		case f == "transfer" && s.Outcome == histories.Info:
			l.unsure = true
		case f == "read" && s.Outcome == histories.OK:
			if l.reads == nil {
				l.reads = map[string][]histories.Span{}
			}
			if l.reads[node] == nil {
				l.nodes = append(l.nodes, node)
			}
			l.reads[node] = append(l.reads[node], s)
		}
	}
	return all
}

// stalled returns a Finding if transfers no longer reach some node.
func (b *banks) stalled() spread.Finding {
	const advice = ". A bank that stops committing or replicating keeps its total too. If this one only lags, let it recover for longer before the last reads"
	t := spread.TimelineOf(b.h)
	for _, l := range ledgersOf(b.h) {
		for _, node := range l.nodes {
			if why := b.frozen(t, l, node); why != "" {
				return t.Standstill(why + advice)
			}
		}
		if why := b.diverged(t, l); why != "" {
			return t.Standstill(why + advice)
		}
	}
	return spread.Finding{}
}

// frozen returns a sentence if the last reads of a node stayed the same during many transfers, or if
// its accounts have become empty. Otherwise it returns "".
func (b *banks) frozen(t spread.Timeline, l ledger, node string) string {
	reads := l.reads[node]
	n := len(reads) - 1
	last, balances := reads[n], b.balancesOf(reads[n])
	for n > 0 && maps.Equal(b.balancesOf(reads[n-1]), balances) {
		n--
	}
	first := reads[n]
	// With few accounts, transfers may lead back to 0 by chance.
	emptied := len(balances) == 0 && n > 0 && len(b.balancesOf(reads[n-1])) > 3
	if emptied && b.h.Final(last.Begin) && len(l.transfers) >= spread.Enough {
		return fmt.Sprintf("the final read%s (op %d) shows none of %d transfers, although op %d had shown some", spread.At(node), last.End, len(l.transfers), reads[n-1].End)
	}
	if !t.Settled(last.Begin) && !t.Lasts(first.End, last.Begin) {
		return ""
	}
	missed, moved := 0, map[string]int64{}
	for _, s := range l.transfers[sort.Search(len(l.transfers), func(i int) bool { return l.transfers[i].Begin > first.End }):] {
		value := b.h.Value(s.Begin)
		if amount, ok := jsontext.Integer(jsontext.Field(value, "amount")); ok && s.End < last.Begin {
			moved[string(jsontext.Field(value, "from"))] -= amount
			moved[string(jsontext.Field(value, "to"))] += amount
			missed++
		}
	}
	cancel := differences(moved, nil) == 0
	if missed < spread.Enough || cancel {
		return ""
	}
	return fmt.Sprintf("all reads%s from op %d to op %d returned the same balances, although %d transfers were acknowledged in between", spread.At(node), first.End, last.End, missed)
}

// diverged returns a sentence if the final reads of two nodes differ, and else "".
func (b *banks) diverged(t spread.Timeline, l ledger) string {
	var finals []histories.Span
	for _, node := range l.nodes {
		read := l.reads[node][len(l.reads[node])-1]
		afterTransfers := len(l.transfers) > 0 && l.transfers[len(l.transfers)-1].End < read.Begin
		hadTime := t.Settled(read.Begin) || t.Healed() && catchup.IsOverdue(b.h, read.Begin)
		if !hadTime || !afterTransfers {
			continue
		}
		for _, other := range finals {
			// A transfer of unknown outcome may change its two accounts between the reads. Reads are overdue only if nothing changes any more.
			tolerated := 0
			if l.unsure && !(catchup.IsOverdue(b.h, other.Begin) && catchup.IsOverdue(b.h, read.Begin)) {
				tolerated = 2
			}
			if n := differences(b.balancesOf(other), b.balancesOf(read)); n > tolerated {
				return fmt.Sprintf("the final reads%s (op %d) and%s (op %d) returned different balances for %s",
					spread.At(b.h.Node(other.Begin)), other.End, spread.At(node), read.End, plural.Count(n, "account"))
			}
		}
		finals = append(finals, read)
	}
	return ""
}

// balancesOf returns the balances other than 0 of a read that has been judged, and so is well formed.
func (b *banks) balancesOf(read histories.Span) map[string]int64 {
	b.parse(read.End)
	balances := map[string]int64{}
	for _, v := range b.balances {
		if v.amount != 0 {
			balances[string(v.account)] = v.amount
		}
	}
	return balances
}

// differences returns the number of accounts whose amounts differ. A missing account has 0.
func differences(a, b map[string]int64) (n int) {
	accounts := maps.Clone(a)
	maps.Copy(accounts, b)
	for account := range accounts {
		if a[account] != b[account] {
			n++
		}
	}
	return n
}
