package object

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/initial"
	"github.com/torture-harness/torture/checker/internal/option"
	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

// StalenessOptions limits how old the values may be that reads return. A zero field is
// no limit.
type StalenessOptions struct {
	// K is the number of newest values from which a read may choose. 1 means the newest
	// value only.
	K int `json:"k,omitempty"`
	// MaxDelta is the time for which reads may miss a newer value after it became known.
	MaxDelta time.Duration `json:"max-delta,omitempty"`
}

// UnmarshalJSON accepts max-delta as a number of nanoseconds or as text such as "5s". A
// max-delta of 0 allows no stale read, which is the same as a K of 1.
func (o *StalenessOptions) UnmarshalJSON(b []byte) error {
	type plain StalenessOptions
	if err := option.Decode(b, (*plain)(o)); err != nil {
		return err
	}
	if option.Zero(b, "max-delta") {
		o.K = 1
	}
	return option.NotZero(b, "k")
}

// Staleness returns a checker that measures how old the values are that reads of
// registers return. There is one register for each key, with the operations read,
// write(v) and cas([old, new]). A value is known from the end of its write, or from the
// end of the first read that returned it. The checker measures for each read
//
//	k      1 if it returned the newest value that was known when it began, 2 if the one
//	       before that, and so on
//	delta  how long a newer value had been known when the read began
//
// k is that of k-atomicity (Aiyer, Alvisi and Bazzi, "On the availability of non-strict
// quorum systems", DISC 2005). delta is that of Δ-atomicity (Golab, Li and Shah,
// "Analyzing consistency properties for fun and profit", PODC 2011).
//
// Both are exact if answers name the version of the value, in the field version or idx.
// Otherwise all values written to a key must differ, and the order of concurrent writes
// is unknown. The checker then computes a lower and an upper bound of k and delta. The
// lower bound counts only writes that are certainly newer. The upper bound assumes one
// order of the writes: that of their zones, as Gibbons and Korach define them ("Testing
// Shared Memories", SIAM Journal on Computing 1997). If only the upper bound exceeds a
// limit, the verdict is Unknown.
//
// If limits are set, a write with an older version than one known before it began is
// reported too, as version-order.
//
// Result.Stats has these numbers:
//
//	reads, stale-reads       number of reads, and of those with k > 1
//	k, delta-ms              quantiles 0.5, 0.9, 0.99, 0.999 and 1 of the lower bounds
//	k-most, delta-ms-most    the same quantiles of the upper bounds
//	per-node                 the numbers above, except upper bounds, for each node
//	per-phase                the same for reads that began during faults (faulty), and for
//	                         the others (healthy)
//	visible                  for each of 0s, 1ms, 10ms, 100ms, 1s and 10s: the share of
//	                         reads whose delta was at most that long
func Staleness(o StalenessOptions) checker.Checker {
	return stalenessFrom(stalenessFlags{StalenessOptions: o})
}

// stalenessFlags are the options of the checker staleness, as --option names them.
type stalenessFlags struct {
	StalenessOptions
	initial.Option
}

func (o *stalenessFlags) UnmarshalJSON(b []byte) error {
	return cmp.Or(o.StalenessOptions.UnmarshalJSON(b), json.Unmarshal(b, &o.Option))
}

func stalenessFrom(o stalenessFlags) checker.Checker {
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		s := staleness{Findings: checker.Find(declareStaleness()), h: h, o: o.StalenessOptions, init: o.Init}
		if o.K < 0 || o.MaxDelta < 0 {
			return s.Unknown(fmt.Errorf("k %d, max-delta %v: want no negative bound", o.K, o.MaxDelta))
		}
		if err := s.read(); err != nil {
			return s.Unknown(err)
		}
		for _, r := range s.registers {
			if err := ctx.Err(); err != nil {
				return s.Unknown(err)
			}
			s.judge(r)
		}
		spread.Registers(h).From(o.Init).Stalled(h).Report(s)
		s.Vacuous(spread.Reads("read").Unserved(h))
		s.summarize()
		return s.Result()
	})
}

func declareStaleness() checker.Declaration {
	return checker.Declaration{
		Name:   "staleness",
		Doc:    "reads of registers are not too far behind writes, by number of values or by time",
		Kinds:  kinds.Names("staleness"),
		Looks:  "how far reads are behind writes",
		Fields: []string{"version", "idx"},
		New:    checker.Bind(stalenessFrom),
		Options: map[string]string{
			"init":      "the initial value, or an object with one for each key (default null)",
			"k":         "a read must return one of the k newest values; 1: the newest",
			"max-delta": "how long reads may miss a write that is already known, such as 500ms; 0 is the same as k=1",
		},
		Example: "--option k=2 --option max-delta=500ms",
	}
}

type staleness struct {
	*checker.Findings
	h         histories.History
	o         StalenessOptions
	init      initial.Values
	doubt     string      // why the first read that was not measured has no staleness
	registers []*register // registers in the order of their first calls
	measured  []distance  // all reads that could be measured
	unsure    int         // first read for which only the upper bound exceeds a limit; 0: there is none
	twice     int         // number of reads of a value that was written more than once
	unwritten int         // number of reads of a value that was never written
}

// distance is the staleness of a read: a lower and an upper bound.
type distance struct {
	begin       int // index of the read's invocation
	least, most lag
}

// lag is the staleness of one read, on the assumption that the writes took effect in a
// certain order.
type lag struct {
	k      int // 1 if the read returned the newest value, 2 if it returned the one before that, and so on
	since  int // first op that showed a newer value than the read returned, or -1 if there is none
	newest int // op that showed the newest value, or -1 if the read returned that value
}

// delta returns how long a newer value had been known when a read began. l is the
// staleness of the read, and i is the index of its invocation.
func (s *staleness) delta(l lag, i int) time.Duration {
	if l.since < 0 {
		return 0
	}
	return max(0, (s.h.Time(i) - s.h.Time(l.since)).Duration())
}

// judge measures the reads of r and reports those that exceed a limit.
func (s *staleness) judge(r *register) {
	s.Key = strings.Trim(r.key, `"`)
	s.dropAmbiguous(r)
	if r.versioned && s.o != (StalenessOptions{}) {
		s.checkOrder(r)
	}
	most := r.inOrder()
	least := most
	if !r.versioned {
		least = r.atLeast()
	}
	for i, read := range r.reads {
		d := distance{read.begin, least[i], most[i]}
		s.measured = append(s.measured, d)
		what := r.values[read.value]
		long, longest := s.delta(d.least, d.begin), s.delta(d.most, d.begin)
		limit := s.o.MaxDelta
		if s.o.K > 0 && d.least.k > s.o.K {
			s.Addf("k-stale", []int{d.least.newest, read.end}, "op %d read %s, %d values behind the newest one known when it began (op %d), where the rule requires %d at most",
				read.end, what.text, d.least.k-1, d.least.newest, s.o.K-1)
		}
		if limit > 0 && long > limit {
			s.Addf("delta-stale", []int{d.least.since, read.end}, "op %d read %s, although a newer value had been known for %v (since op %d), where the rule requires %v at most",
				read.end, what.text, long, d.least.since, limit)
		}
		if s.unsure == 0 && (s.o.K > 0 && d.least.k <= s.o.K && d.most.k > s.o.K || limit > 0 && long <= limit && longest > limit) {
			s.unsure = read.end
		}
	}
}

// checkOrder reports the writes of r with an older version than one known before they began.
func (s *staleness) checkOrder(r *register) {
	by := histories.Never // the first op that showed a later version
	for _, i := range slices.Backward(r.order()) {
		v := r.values[i]
		if v.begin > by {
			s.Addf("version-order", []int{by, v.begin}, "op %d wrote version %d, although op %d had shown a later version before op %[1]d began", v.begin, v.version, by)
		}
		by = min(by, v.known)
	}
}
