package nemesis

import (
	"math/bits"
	"slices"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
)

// service compares the outcomes of requests with those in the old cluster, to decide whether an upgrade may go on. A
// number of successes would not do: reads may succeed while all writes fail, and so may repeats of old requests. It is immutable.
type service struct {
	kinds  []requestCount
	served bool // the outcomes have sufficed at some time since the last call of anew
}

// A requestCount has the outcomes of one kind of request. Transactions that only read are a kind of their own.
type requestCount struct {
	f        string
	readOnly bool
	baseline outcomes // before the first step
	recent   outcomes // since the last call of anew
	latest   uint32   // a bit for each of the last recent outcomes, which is set for a success
}

type outcomes struct{ successes, all int }

const (
	// A kind of request is usual if it had more than 1/usualShare of the successes before the first step.
	usualShare = 20
	// recentMin is the number of successes that each usual kind needs after a step.
	recentMin = 3
	// latestMax is the number of bits in requestCount.latest.
	latestMax = 32
)

// with returns s after the completion ev. minOps is the number of successes that all kinds need together.
func (s service) with(ev gen.Op, inBaseline bool, minOps int) service {
	readOnly, success := gen.ReadOnly(ev), 0
	if ev.Type == histories.OK {
		success = 1
	}
	i := slices.IndexFunc(s.kinds, func(c requestCount) bool { return c.f == ev.F && c.readOnly == readOnly })
	if s.kinds = slices.Clone(s.kinds); i < 0 {
		i, s.kinds = len(s.kinds), append(s.kinds, requestCount{f: ev.F, readOnly: readOnly})
	}
	c := &s.kinds[i]
	c.recent, c.latest = outcomes{c.recent.successes + success, c.recent.all + 1}, c.latest<<1|uint32(success)
	if inBaseline {
		c.baseline = outcomes{c.baseline.successes + success, c.baseline.all + 1}
	}
	s.served = s.served || s.suffices(minOps)
	return s
}

// anew returns s without its recent outcomes.
func (s service) anew() service {
	kinds := slices.Clone(s.kinds)
	for i := range kinds {
		kinds[i].recent, kinds[i].latest = outcomes{}, 0
	}
	return service{kinds: kinds}
}

// suffices reports whether minOps requests have succeeded recently, and no usual kind fails.
func (s service) suffices(minOps int) bool {
	baseline, recent := 0, 0
	for _, c := range s.kinds {
		baseline, recent = baseline+c.baseline.successes, recent+c.recent.successes
	}
	return recent >= minOps && !slices.ContainsFunc(s.kinds, func(c requestCount) bool { return c.baseline.successes*usualShare > baseline && c.fails() })
}

// fails reports whether the kind has too few recent successes, or succeeds less than half as often as in the baseline.
func (c requestCount) fails() bool {
	return c.recent.successes < recentMin || 2*bits.OnesCount32(c.latest)*c.baseline.all < c.baseline.successes*min(c.recent.all, latestMax)
}
