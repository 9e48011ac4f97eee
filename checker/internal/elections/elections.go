// Package elections reads the votes that nodes record. Randomized elections have no time limit: votes
// can split, and candidates with old logs can stand, several times in a row. So checkers of progress
// count their limits from the last election that no candidate won.
package elections

import (
	"slices"
	"sort"
	"time"

	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// An election has the votes of one term.
type election struct {
	at     histories.Time      // of the first vote
	first  string              // the node that cast it
	voters map[string][]string // by candidate
	won    bool
}

// List has the elections of a history, in the order of their first votes.
type List []*election

// Of returns the elections in h. One is won if a node led in its term, or if a candidate had the votes
// of more than half of a cluster with this number of nodes. It picks the fields itself, because it serves
// any protocol: a vote without a term is no error here.
func Of(h histories.History, nodes int) (all List) {
	terms := map[string]*election{}
	for i := range h.Len() {
		f := h.F(i)
		if f != "vote" && f != "leader" || h.Process(i).Client() {
			continue
		}
		term, node := string(jsontext.Field(h.Value(i), "term")), h.Process(i).String()
		if term == "" { // a vote on something else, such as a commit
			continue
		}
		e := terms[term]
		if e == nil {
			e = &election{at: h.Clock(i), first: node, voters: map[string][]string{}}
			terms[term], all = e, append(all, e)
		}
		candidate := display.Name(string(jsontext.Field(h.Value(i), "for")))
		if !slices.Contains(e.voters[candidate], node) {
			e.voters[candidate] = append(e.voters[candidate], node)
		}
		e.won = e.won || f == "leader" || 2*len(e.voters[candidate]) > nodes
	}
	return all
}

// lostPerNode bounds the elections in a row that chance explains. At worst, only one of n nodes has a
// log that can win, and its timeout is the first in one of n elections. Then 7n elections are all
// lost with a probability below e⁻⁷, or 0.1 %.
const lostPerNode = 7

// LastLost returns the time of the last election in the series that a group of nodes lost from the
// time since on, or since if there is none. The series ends with an election that is won, with a pause
// longer than limit, or when it is too long for chance.
func (l List) LastLost(group []string, since histories.Time, limit time.Duration) histories.Time {
	left := lostPerNode * len(group)
	for _, e := range l[sort.Search(len(l), func(i int) bool { return l[i].at >= since }):] {
		own := slices.Contains(group, e.first)
		if left == 0 || e.at > since.Add(limit) || own && e.won {
			break
		}
		if own {
			since, left = e.at, left-1
		}
	}
	return since
}
