package reduce

import (
	"fmt"
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/nemesis"
)

// A Schedule has the faults of a run, and the duration of its load.
type Schedule struct {
	Ops    []histories.Op // injections and cures, by time
	Limit  time.Duration
	Quiet  time.Duration // the last part of Limit, in which clients pause
	Reigns []store.Reign // the leaders that the faults have met
}

// Faults returns the faults that s injects.
func (s Schedule) Faults() (faults []nemesis.Fault) {
	for _, op := range s.Ops {
		if f, err := nemesis.Decode(op); err == nil && op.F == histories.Inject {
			faults = append(faults, f)
		}
	}
	return faults
}

// indices returns the selection of the faults of s that have these IDs.
func (s Schedule) indices(ids []string) (parts selection) {
	for i, f := range s.Faults() {
		if slices.Contains(ids, f.ID) {
			parts = append(parts, i)
		}
	}
	return parts
}

// String returns a phrase such as "2 faults in 12s".
func (s Schedule) String() string {
	return fmt.Sprintf("%s in %v", plural.Count(len(s.Faults()), "fault"), s.Limit.Round(100*time.Millisecond))
}

// A period is the time from a fault's injection to its first cure.
type period struct{ from, to time.Duration }

// periods returns the period of each fault of s. A fault without a cure lasts until the end of the load.
func (s Schedule) periods() (all []period) {
	open := map[string]int{}
	for _, op := range s.Ops {
		id, at := faultID(op), op.Time.Duration()
		if op.F == histories.Inject {
			open[id], all = len(all), append(all, period{at, max(at, s.Limit)})
		} else if i, first := open[id]; first {
			all[i].to = at
			delete(open, id)
		}
	}
	return all
}

func faultID(op histories.Op) string {
	f, _ := histories.Decode[nemesis.Fault](op)
	return f.ID
}

// only returns s with the faults whose indices in s.Faults are in keep. Each fault keeps only its first cure.
func (s Schedule) only(keep []int) Schedule {
	ops, open, i := s.Ops, map[string]bool{}, 0
	s.Ops = nil
	for _, op := range ops {
		id := faultID(op)
		if op.F == histories.Inject {
			open[id], i = slices.Contains(keep, i), i+1
		}
		if open[id] {
			s.Ops, open[id] = append(s.Ops, op), op.F == histories.Inject
		}
	}
	return s
}

// margin is the time for which the load outlasts the last cure and the anomaly. It is also the longest
// time without a fault in a brief schedule.
const margin = 3 * time.Second

// calmLoad is the load of a brief schedule without faults. It is about that of one with a single fault, so that a pass
// says that the fault is needed, and not the load.
const calmLoad = 10 * time.Second

// until returns s with a load that ends soon after the time t and after the last cure.
func (s Schedule) until(t time.Duration) Schedule {
	for _, p := range s.periods() {
		t = max(t, p.to)
	}
	cut := max(0, s.Limit-t-margin)
	s.Limit, s.Quiet = s.Limit-cut, max(0, s.Quiet-cut)
	return s
}

// brief returns s with at most a margin of load before, between and after its faults. The faults keep their durations
// and their overlaps. A schedule without faults keeps up to calmLoad.
func (s Schedule) brief() Schedule {
	if len(s.Ops) == 0 {
		return s.until(calmLoad - margin)
	}
	var cuts []period
	var busy time.Duration // the end of the faults so far
	for _, p := range append(s.periods(), period{s.Limit, s.Limit}) {
		if p.from > busy+margin {
			cuts = append(cuts, period{busy + margin, p.from})
		}
		busy = max(busy, p.to)
	}
	moved := func(t time.Duration) time.Duration {
		earlier := t
		for _, cut := range cuts {
			earlier -= max(0, min(t, cut.to)-cut.from)
		}
		return earlier
	}
	short := Schedule{Limit: moved(s.Limit), Quiet: moved(s.Limit) - moved(s.Limit-s.Quiet)}
	for _, op := range s.Ops {
		op.Time = histories.Time(moved(op.Time.Duration()))
		short.Ops = append(short.Ops, op)
	}
	for _, r := range s.Reigns {
		r.From = histories.Time(moved(r.From.Duration()))
		short.Reigns = append(short.Reigns, r)
	}
	return short
}
