package retry

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
)

// spread judges whether callers draw their delays at random, so that many calls that fail
// together do not return together.
type spread struct {
	o       Options
	retries []planned
}

// planned is a retry that a caller has planned.
type planned struct {
	op     int            // end of the failed attempt
	failed histories.Time // its time, on a clock that all callers share
	n      int            // number of the retry, from 0
	wait   time.Duration
	window window
}

const (
	// uneven is the limit of the Kolmogorov–Smirnov distance, times the root of the number
	// of samples. Uniform samples exceed it once in a million histories, by the inequality
	// of Dvoretzky, Kiefer and Wolfowitz (Massart 1990), however many there are.
	uneven = 2.694
	// sameMin is the number of equal delays that chance does not explain. In a window of
	// at least finest, even two of them are rare.
	sameMin = 3
	finest  = time.Millisecond
	// Retries belong to a herd if at least herdMin attempts failed within together. Of
	// as many uniform samples, less than one group in ten million has half of the expected
	// standard deviation.
	herdMin  = 30
	together = 10 * time.Millisecond
)

func newSpread(o Options) spread { return spread{o: o} }

// add adds a planned retry. Delays that the dependency has requested are left out: it may
// choose them in any way.
func (s *spread) add(failed histories.Time, n int, end event, w window) {
	if s.o.Base > 0 && end.after == 0 && !w.capped {
		s.retries = append(s.retries, planned{end.op, failed, n, end.wait, w})
	}
}

// judge reports delays that are not random, or not uniform, and herds.
func (s *spread) judge(f *checker.Findings) {
	if len(s.retries) == 0 {
		return
	}
	f.Looked("jitter of the delays between retries")
	slices.SortStableFunc(s.retries, func(a, b planned) int {
		return cmp.Or(cmp.Compare(a.n, b.n), cmp.Compare(a.failed, b.failed))
	})
	if !s.equal(f) {
		s.uniform(f)
	}
	s.herds(f)
}

// equal reports whether callers waited equally long too often, and adds the anomaly.
func (s *spread) equal(f *checker.Findings) bool {
	type delay struct {
		n    int
		wait time.Duration
	}
	ops, all, same := map[delay][]int{}, 0, 0
	var most delay
	for _, p := range s.retries {
		if p.window.high-p.window.low < finest {
			continue
		}
		d := delay{p.n, p.wait}
		all++
		if len(ops[d]) > 0 {
			same++
		}
		if ops[d] = append(ops[d], p.op); len(ops[d]) > len(ops[most]) {
			most = d
		}
	}
	if same < sameMin || 100*same <= all {
		return false
	}
	first, last := ops[most][0], ops[most][len(ops[most])-1]
	f.Addf("no-jitter", []int{first, last}, "%d of %d delays are equal to another one, for example the %v before retry %d that the callers planned in op %d and in op %d: jitter should make them differ",
		same, all, most.wait, most.n+1, first, last)
	return true
}

// uniform compares the delays with the uniform distribution, by the test of Kolmogorov and
// Smirnov.
func (s *spread) uniform(f *checker.Findings) {
	var xs []float64 // positions in their windows, from 0 to 1
	first, last := math.MaxInt, 0
	for _, p := range s.retries {
		if wide := p.window.high - p.window.low; wide > 0 && p.window.has(p.wait) {
			xs = append(xs, float64(p.wait-p.window.low)/float64(wide))
			first, last = min(first, p.op), max(last, p.op)
		}
	}
	slices.Sort(xs)
	n, distance, at := float64(len(xs)), 0., 0.
	for i, x := range xs {
		if d := max(float64(i+1)/n-x, x-float64(i)/n); d > distance {
			distance, at = d, x
		}
	}
	if distance*math.Sqrt(n) > uneven {
		below, _ := slices.BinarySearch(xs, math.Nextafter(at, 2))
		f.Addf("uneven-jitter", []int{first, last}, "the delays planned from op %d to op %d are not uniformly distributed: %d of %d are in the lower %.0f %% of the allowed range",
			first, last, below, len(xs), 100*at)
	}
}

// herds reports groups of attempts that failed together and are retried together.
func (s *spread) herds(f *checker.Findings) {
	for i := 0; i < len(s.retries); {
		first, end := s.retries[i], i+1
		for end < len(s.retries) && s.retries[end].n == first.n && time.Duration(s.retries[end].failed-first.failed) <= together {
			end++
		}
		if group := s.retries[i:end]; len(group) >= herdMin {
			if got, want := deviation(group), s.expected(first.n); want > 0 && got < want/2 {
				f.Addf("thundering-herd", []int{first.op, group[len(group)-1].op}, "%d attempts failed within %v, from op %d to op %d, and are all retried about %v later: the standard deviation of these times is %v, where jitter gives %v",
					len(group), together, first.op, group[len(group)-1].op, first.wait, got.Round(time.Microsecond), want.Round(time.Microsecond))
			}
		}
		i = end
	}
}

// expected returns the standard deviation that jitter gives to the times of retry n, or 0 if
// that is not known. Without jitter, it is that of full jitter.
func (s *spread) expected(n int) time.Duration {
	wide := s.o.backoff(n)
	switch s.o.Kind {
	case "decorrelated":
		return 0
	case "equal":
		wide /= 2
	case "", "additive":
		wide = s.o.Jitter
	}
	return time.Duration(float64(wide) / math.Sqrt(12))
}

// deviation returns the standard deviation of the times for which retries are planned.
func deviation(group []planned) time.Duration {
	sum, squares, n := 0., 0., float64(len(group))
	for _, p := range group {
		x := float64(p.failed-group[0].failed) + float64(p.wait-group[0].wait)
		sum, squares = sum+x, squares+x*x
	}
	return time.Duration(math.Sqrt(max(0, (squares-sum*sum/n)/(n-1))))
}
