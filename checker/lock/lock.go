// Package lock has the checkers of locks, semaphores, fencing tokens and leader elections.
package lock

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/option"
	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/checker/reason"
	"github.com/torture-harness/torture/internal/checker/refusal"
)

// Declarations returns the declarations of this package's checkers.
func Declarations() []checker.Declaration {
	return []checker.Declaration{declareLock(), declareElection()}
}

func declareLock() checker.Declaration {
	return checker.Declaration{
		Name:  "lock",
		Doc:   "a lock that its holder releases: acquire, release; one lock for each key",
		Kinds: kinds.Names("lock"),
		New: checker.BindChecked(func(o Options) (checker.Checker, error) {
			return New(o), o.validate()
		}),
		Options: map[string]string{
			"permits":          "number of holds that may overlap (default 1)",
			"reentrant":        "a holder may acquire the lock again, and then releases it as often",
			"fenced":           `acquire returns a fencing token, and write carries it: 7 or {"token":7}`,
			"lease":            "a hold may expire at any time, so overlaps are only measured",
			"lease-time":       `a hold may expire, but not within this time after the invocation of its acquire, such as "2s"`,
			"release-on-crash": "an operation of unknown outcome ends all holds of its process",
		},
		Example: "--option fenced=true --option lease=true",
	}
}

// Options are the options of the checker lock.
type Options struct {
	// Permits is the number of holds that may overlap; 0 means 1. If it is greater than 1, the
	// lock is a semaphore: each acquire takes a permit, unless Reentrant is set.
	Permits int `json:"permits"`
	// Reentrant lets a holder acquire again. Its hold ends with the last release.
	Reentrant bool `json:"reentrant"`
	// Fenced demands a token of each successful acquire and write.
	Fenced bool `json:"fenced"`
	// Lease lets a hold expire at any time. Overlapping holds are then only measured.
	Lease bool `json:"lease"`
	// ReleaseOnCrash ends all holds of a process at the invocation of an operation of unknown
	// outcome. Otherwise a process that crashed holds its locks forever.
	ReleaseOnCrash bool `json:"release-on-crash"`
	// LeaseTime lets a hold expire, but not within this time after the invocation of its acquire.
	// It overrides Lease, and needs a history with times. 0: Lease decides.
	LeaseTime time.Duration `json:"lease-time,omitempty"`
}

// UnmarshalJSON refuses 0 permits, which would otherwise stand for 1. It accepts the lease time as
// a number of nanoseconds, or as text such as "2s".
func (o *Options) UnmarshalJSON(b []byte) error {
	type plain Options
	return cmp.Or(option.Decode(b, (*plain)(o)), option.NotZero(b, "permits", "lease-time"))
}

func (o Options) validate() error {
	switch {
	case o.Permits < 0:
		return fmt.Errorf("permits is %d: want at least 1", o.Permits)
	case o.LeaseTime < 0:
		return fmt.Errorf("lease-time is %v: want more than 0", o.LeaseTime)
	case o.LeaseTime > 0 && o.Reentrant:
		return errors.New("lease-time does not apply to a reentrant lock, whose acquires may renew the lease: use lease=true")
	}
	return nil
}

// New returns a checker of locks, one for each key.
//
// A process certainly holds a lock from the completion of a successful acquire to the
// invocation of its next release that does not fail. At no time may there be more certain holds
// than permits. docs/reference/checkers.md#locks describes who holds a lock.
//
// The check takes linear time. If locks do not expire, a history is linearizable exactly if it has no
// mutual-exclusion, double-acquire or release-not-held.
func New(o Options) checker.Checker {
	o.Permits = cmp.Or(o.Permits, 1)
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		s := &sweep{Findings: checker.Find(declareLock()), Options: o, h: h, locks: make([]lock, len(h.Keys())+1),
			owners: map[ownerID]*owner{}, holding: map[histories.Process]map[*owner]bool{}, released: map[int]int{},
			granted: map[grantID]int{}, floors: map[histories.Process]tokens{}}
		if err := o.validate(); err != nil {
			return s.Unknown(err)
		}
		if o.LeaseTime > 0 && h.Len() > 0 && h.Time(h.Len()-1) == 0 {
			return s.Unknown(errors.New("the history has no times, which lease-time needs: use lease=true"))
		}
		if o.Fenced {
			s.ranks = rankingOf(h)
		}
		for i := range h.Len() {
			if i%4096 == 0 && ctx.Err() != nil {
				return s.Unknown(ctx.Err())
			}
			if !h.Process(i).Client() {
				continue
			}
			if err := s.step(i); err != nil {
				return s.Unknown(err)
			}
		}
		s.conclude()
		return s.Result()
	})
}

// sweep is the state of one check, which visits the ops in their order.
type sweep struct {
	*checker.Findings
	Options
	h histories.History

	locks    []lock // by KeyID + 1
	owners   map[ownerID]*owner
	holding  map[histories.Process]map[*owner]bool // the owners with certain holds, if ReleaseOnCrash is set
	released map[int]int                           // the release that ended each acquire, if Fenced is set
	ranks    ranking                               // if Fenced is set
	granted  map[grantID]int                       // the latest acquire that returned each token
	floors   map[histories.Process]tokens          // the greatest tokens when the open call began

	acquires, releases, accepted, overlaps int
	overlap, worstOverlap                  histories.Time
}

// step judges op i of a client. An op without an invocation both begins and ends a call.
func (s *sweep) step(i int) error {
	h := s.h
	l, typ, pair := &s.locks[h.KeyID(i)+1], h.Type(i), h.Pair(i)
	if typ == histories.Invoke || pair < 0 {
		end, outcome := max(i, pair), histories.Info
		if h.Type(end) != histories.Invoke {
			outcome = h.Type(end)
		}
		s.begin(l, i, end, outcome)
	}
	if typ != histories.OK {
		return nil
	}
	if h.F(i) == "acquire" {
		return s.acquire(l, i)
	}
	if s.Fenced && h.F(i) != "release" {
		return s.access(l, i)
	}
	return nil
}

// begin handles the beginning of a call at op i. Its last op is end.
func (s *sweep) begin(l *lock, i, end int, outcome histories.Type) {
	switch f := s.h.F(i); {
	case outcome == histories.Fail:
		return
	case f == "release":
		s.release(l, i, end, outcome)
	case f == "acquire" && outcome == histories.Info:
		s.owner(l, i).possible++
	}
	if s.Fenced {
		s.floors[s.h.Process(i)] = l.greatest
	}
	if s.ReleaseOnCrash && outcome == histories.Info {
		s.crash(i)
	}
}

// reportf adds an anomaly of the lock of op i.
func (s *sweep) reportf(kind string, i int, ops []int, format string, args ...any) {
	s.Key = display.Name(string(s.h.Key(i)))
	s.Addf(kind, ops, format, args...)
}

// conclude sets the Stats, and says what the verdict covers.
func (s *sweep) conclude() {
	contended := false
	for k := range s.locks {
		l := &s.locks[k]
		contended = contended || l.acquires > s.Permits
		if len(l.holds) > s.Permits {
			s.endOverlap(l, s.h.Len()-1)
		}
	}
	s.Stats["acquires"], s.Stats["releases"] = s.acquires, s.releases
	if s.releases > 0 {
		s.Looked("whether each release agrees with its client's acquires")
	}
	switch {
	case s.LeaseTime > 0:
		s.Looked(fmt.Sprintf("mutual exclusion for the first %v of each lease", s.LeaseTime))
		s.Skipped("how late leases expire")
	case s.Lease:
		s.Stats["overlaps"], s.Stats["overlap-time"], s.Stats["worst-overlap"] = s.overlaps, duration(s.overlap), duration(s.worstOverlap)
		s.Skipped("mutual exclusion, since a lease may expire")
	default:
		s.Looked("mutual exclusion")
	}
	if s.Fenced {
		s.Stats["accepted"] = s.accepted
		s.Looked("the order of fencing tokens")
		if s.accepted > 0 {
			s.Looked("the tokens that the resource accepted")
		} else if s.LeaseTime == 0 { // the workload with timed leases has no resource
			s.Skipped("the tokens that the resource accepted: no write succeeded")
		}
	}
	s.Undecided(reason.Independent(s.Stats, refusal.Lock(s.h, s.LeaseTime, s.Reentrant)))
	spread.StuckLock(s.h).Report(s)
	if !contended {
		s.Vacuous(spread.Uncontended)
	}
}

func duration(t histories.Time) string { return histories.Duration(t).String() }
