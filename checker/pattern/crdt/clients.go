package crdt

import (
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// judgeClients reports the anomalies that show in the operations alone. For these,
// answers need not say which updates a read includes.
func (x *object) judgeClients(f *checker.Findings) {
	x.judge(f, x)
	var first *read
	for _, r := range x.reads {
		switch {
		case !r.final || x.updatedLate:
		case first == nil:
			first = r
		case !first.sameResult(r):
			f.With(fact.AtEnd.Holds()).Addf("divergence", []int{first.end, r.end}, "%s and %s differ at the end: op %d read %.80s, and op %d read %.80s",
				first.node, r.node, first.end, first.raw, r.end, r.raw)
		}
	}
}

// sameResult reports whether two reads returned the same value.
func (r *read) sameResult(s *read) bool { return r.total == s.total && slices.Equal(r.ids, s.ids) }

// A life is the time of a node between two of its crashes.
type life struct {
	node    string
	crashes int // number of crashes before, or -1 for operations during which the node crashed
}

// byLife groups answers by the lives of their nodes, which the function of returns. Answers
// during which the node crashed are left out.
func byLife[A any](answers []A, of func(A) life) (lives [][]A) {
	index := map[life]int{}
	for _, a := range answers {
		l := of(a)
		if l.crashes < 0 {
			continue
		}
		i, known := index[l]
		if !known {
			i = len(lives)
			index[l] = i
			lives = append(lives, nil)
		}
		lives[i] = append(lives[i], a)
	}
	return lives
}

// readsByLife groups the reads by node and by crashes: a group has the reads at one node
// between two of its crashes. Reads during which the node crashed are left out.
func (x *object) readsByLife() [][]*read {
	return byLife(x.reads, func(r *read) life { return life{r.node, r.life} })
}

// Span returns the indices of the read's invocation and completion.
func (r *read) Span() (begin, end int) { return r.begin, r.end }
