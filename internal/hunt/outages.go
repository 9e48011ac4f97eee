package hunt

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/checker/downtime"
)

// noFault stands for the kind of fault of the outages that began without one.
const noFault = "none"

// An OutageTally describes the outages that began under one kind of fault, or after it. Each fault counts once,
// with its longest outage of reads or of writes. Faults without an outage do not count.
type OutageTally struct {
	Median    time.Duration `json:"median"`     // their median length
	Worst     time.Duration `json:"worst"`      // the greatest length
	WorstSeed uint64        `json:"worst-seed"` // the seed of that outage
	// Lengths has the number of outages of each length, rounded to three digits, so that tallies can be added.
	Lengths map[time.Duration]int `json:"lengths"`
}

// outagesOf returns the longest outage of each fault in r, by the kind of the fault.
func outagesOf(r checker.Result) (byKind map[string][]time.Duration) {
	all, _ := downtime.OutagesIn(r.Stats)
	position := map[string]int{} // of each fault among those of its kind
	for _, o := range all {
		if byKind == nil {
			byKind = map[string][]time.Duration{}
		}
		if o.Fault == "" {
			o.Kind = noFault
		}
		if i, seen := position[o.Fault]; seen {
			byKind[o.Kind][i] = max(byKind[o.Kind][i], o.Duration)
		} else {
			position[o.Fault], byKind[o.Kind] = len(byKind[o.Kind]), append(byKind[o.Kind], o.Duration)
		}
	}
	return byKind
}

// countOutages adds the outages of a seed to t.
func (t *Tally) countOutages(s Seed) {
	for kind, lengths := range s.Outages { // the order makes no difference
		one := OutageTally{Worst: slices.Max(lengths), WorstSeed: s.Seed, Lengths: map[time.Duration]int{}}
		for _, d := range lengths {
			unit := 10 * time.Millisecond
			for d >= 1000*unit {
				unit *= 10
			}
			one.Lengths[d.Round(unit)]++
		}
		t.addOutages(kind, one)
	}
}

// addOutages adds the outages of further seeds to t. It does not change or keep the map of more.
func (t *Tally) addOutages(kind string, more OutageTally) {
	if t.Outages == nil {
		t.Outages = map[string]OutageTally{}
	}
	sum := t.Outages[kind]
	if sum.Lengths == nil {
		sum.Lengths = map[time.Duration]int{}
	}
	for d, n := range more.Lengths { // the order makes no difference
		sum.Lengths[d] += n
	}
	if more.Worst > sum.Worst || more.Worst == sum.Worst && more.WorstSeed < sum.WorstSeed {
		sum.Worst, sum.WorstSeed = more.Worst, more.WorstSeed
	}
	left := (sum.count() + 1) / 2
	for _, d := range slices.Sorted(maps.Keys(sum.Lengths)) {
		if left > 0 {
			sum.Median, left = min(d, sum.Worst), left-sum.Lengths[d]
		}
	}
	t.Outages[kind] = sum
}

func (o OutageTally) count() (n int) {
	for _, outages := range o.Lengths { // the order makes no difference
		n += outages
	}
	return n
}

// writeOutages writes a line for each kind of fault with outages.
func (t *Tally) writeOutages(b *strings.Builder) {
	if len(t.Outages) > 0 {
		b.WriteString("\noutages, by the fault at their start:")
	}
	for _, kind := range slices.Sorted(maps.Keys(t.Outages)) {
		o := t.Outages[kind]
		fmt.Fprintf(b, "\n  %s: median %s, worst %s in seed %d (%s)", kind, downtime.Brief(o.Median), downtime.Brief(o.Worst), o.WorstSeed, plural.Count(o.count(), "outage"))
	}
}
