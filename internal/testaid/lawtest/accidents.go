package lawtest

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"

	"github.com/torture-harness/torture/histories"
)

// An Accident is a change of a history that must not change its verdict.
type Accident struct {
	Name    string
	History histories.History
}

// Accidents returns h with other names of its nodes, and with other orders of its overlapping final operations.
// The nodes n1, n2 and n3 exchange their names, so the set of nodes stays the same.
func Accidents(h histories.History, r *rand.Rand) []Accident {
	all := []Accident{
		{"with the names of n1 and n3 exchanged", renamed(h, "321")},
		{"with the names of the nodes rotated", renamed(h, "231")},
	}
	for _, order := range []struct {
		name    string
		permute func([]histories.Op)
	}{
		{"reversed", slices.Reverse[[]histories.Op]},
		{"shuffled", func(ops []histories.Op) { r.Shuffle(len(ops), func(i, j int) { ops[i], ops[j] = ops[j], ops[i] }) }},
	} {
		if other, overlap := reordered(h, order.permute); overlap {
			all = append(all, Accident{"with overlapping final operations " + order.name, other})
		}
	}
	return all
}

var nodeName = regexp.MustCompile(`\bn[123]\b`)

// NamesNode reports whether a text has one of the names that Accidents changes.
func NamesNode(text []byte) bool { return nodeName.Match(text) }

// renamed returns h with other names for n1, n2 and n3, wherever they occur. digits has the new last characters.
func renamed(h histories.History, digits string) histories.History {
	ops := make([]histories.Op, h.Len())
	for i, op := range h.All() {
		line := nodeName.ReplaceAllFunc(histories.AppendJSON(nil, op), func(name []byte) []byte { return []byte{'n', digits[name[1]-'1']} })
		if err := json.Unmarshal(line, &ops[i]); err != nil {
			panic(fmt.Sprintf("%s: %v", line, err))
		}
	}
	return rebuilt(h, ops)
}

// reordered returns h with each series of final invocations permuted, and each series of their completions. So an
// operation still precedes exactly those that it preceded in h. overlap reports whether there is such a series.
func reordered(h histories.History, permute func([]histories.Op)) (_ histories.History, overlap bool) {
	ops := make([]histories.Op, h.Len())
	for i, op := range h.All() {
		ops[i] = op
	}
	movable := func(i int) bool { return h.Process(i).Client() && h.Final(i) && h.Pair(i) >= 0 && h.Pair(i) < h.Len() }
	for from, to := 0, 1; from < len(ops); from, to = to, to+1 {
		for to < len(ops) && movable(from) && movable(to) && (h.Type(from) == histories.Invoke) == (h.Type(to) == histories.Invoke) {
			to++
		}
		permute(ops[from:to])
		overlap = overlap || to-from > 1
	}
	return rebuilt(h, ops), overlap
}

// rebuilt returns the history of ops, with the times and the completeness of h.
func rebuilt(h histories.History, ops []histories.Op) histories.History {
	b := histories.Builder{Compact: true}
	for i, op := range ops {
		op.Index, op.Time = i, h.Time(i)
		if err := b.Add(op); err != nil {
			panic(err)
		}
	}
	return b.History().WithCompleteness(h.Completeness())
}
