package nemesis

import (
	"slices"

	gen "github.com/torture-harness/torture/generators"
)

// service counts the successes of each kind of request, to decide whether an upgrade may go on. A total would
// not do, since reads may succeed while all writes fail. It is immutable.
type service []requestCount

// A requestCount has the successes of one kind of request. Transactions that only read are a kind of their own.
type requestCount struct {
	f        string
	readOnly bool
	baseline int // before the first step
	recent   int // since the last call of anew
}

const (
	// A kind of request is usual if it had more than 1/usualShare of the successes before the first step.
	usualShare = 20
	// recentMin is the number of successes that each usual kind needs after a step.
	recentMin = 3
)

// with returns s after the successful completion ev.
func (s service) with(ev gen.Op, inBaseline bool) service {
	readOnly := gen.ReadOnly(ev)
	i := slices.IndexFunc(s, func(c requestCount) bool { return c.f == ev.F && c.readOnly == readOnly })
	if s = slices.Clone(s); i < 0 {
		i, s = len(s), append(s, requestCount{f: ev.F, readOnly: readOnly})
	}
	if s[i].recent++; inBaseline {
		s[i].baseline++
	}
	return s
}

// anew returns s without its recent successes.
func (s service) anew() service {
	s = slices.Clone(s)
	for i := range s {
		s[i].recent = 0
	}
	return s
}

// suffices reports whether minOps requests have succeeded recently, among them some of each usual kind.
func (s service) suffices(minOps int) bool {
	baseline, recent := 0, 0
	for _, c := range s {
		baseline, recent = baseline+c.baseline, recent+c.recent
	}
	return recent >= minOps && !slices.ContainsFunc(s, func(c requestCount) bool { return c.baseline*usualShare > baseline && c.recent < recentMin })
}
