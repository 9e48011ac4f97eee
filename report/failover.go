package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/internal/checker/downtime"
	"github.com/torture-harness/torture/internal/checker/failover"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// promotionsShown is the number of promotions that a failoverBlock lists.
const promotionsShown = 4

// lostLabel is the label of the row with the lost writes.
const lostLabel = "lost"

// A failoverBlock tells a drill, or the changes of a database's primary, in times of day.
type failoverBlock struct {
	Day  string      // with the time zone
	Rows [][2]string // each has a label or "", and a clause; nil: the run has no such block
}

func failoverOf(in Input) (b failoverBlock) {
	s, found := failover.SummaryIn(in.Result.Stats)
	if !found {
		return b
	}
	b.Day = "times in UTC, from " + s.Start.UTC().Format(time.DateOnly)
	var began time.Time // of the first fault
	for _, f := range timeline.Of(in.History).Faults {
		began = cmp.Or(began, s.At(in.History.Time(f.Inject)))
		if in.Manifest.Drill != nil {
			b.add("fault", commandTimes(in, s, f))
		}
	}
	label := "primary"
	if s.ByWrites {
		label = "writes at"
	}
	b.add(label, primaryLines(s)...)
	b.add("outage", longestOutages(in, s)...)
	b.add(lostLabel, lossLine(s.Loss))
	b.add("replicas", replicaLines(s, began)...)
	return b
}

func (b *failoverBlock) add(label string, clauses ...string) {
	for _, clause := range clauses {
		b.Rows, label = append(b.Rows, [2]string{label, plain(clause)}), ""
	}
}

// timeOfDay returns t in UTC, with milliseconds.
func timeOfDay(t time.Time) string { return t.UTC().Format("15:04:05.000") }

// commandTimes returns when the commands of a drill began.
func commandTimes(in Input, s failover.Summary, f timeline.Fault) string {
	times := "--fault at " + timeOfDay(s.At(in.History.Time(f.Inject)))
	if in.Manifest.Drill.Heal != "" && f.Cure >= 0 {
		times += ", --heal at " + timeOfDay(s.At(in.History.Time(f.Cure)))
	}
	return times
}

// primaryLines returns the primaries that have changed, and those that have not, as the shards of a cluster have both.
func primaryLines(s failover.Summary) (lines []string) {
	without := func(all, some []string) []string {
		return slices.DeleteFunc(slices.Clone(all), func(server string) bool { return slices.Contains(some, server) })
	}
	list := func(servers []string) string { return cmp.Or(strings.Join(servers, ", "), "none") }
	former, fresh := without(s.Before, s.After), without(s.After, s.Before)
	if len(former)+len(fresh) > 0 {
		lines = append(lines, list(former)+" before, "+list(fresh)+" after")
	}
	if stayed := without(s.Before, former); len(stayed) > 0 {
		lines = append(lines, list(stayed)+" before and after")
	}
	for i, p := range s.Promotions {
		if i == promotionsShown {
			return append(lines, "and "+plural(len(s.Promotions)-i, "later promotion"))
		}
		lines = append(lines, p.Server+" had been promoted by "+timeOfDay(p.Seen))
	}
	return lines
}

// longestOutages returns a line about the longest outage of writes, one about that of reads, and one about a doubtful outage.
func longestOutages(in Input, s failover.Summary) (lines []string) {
	all, _ := downtime.OutagesIn(in.Result.Stats)
	all = slices.SortedStableFunc(slices.Values(all), func(a, b downtime.Outage) int { return cmp.Compare(b.Duration, a.Duration) })
	line := func(o downtime.Outage) string {
		return fmt.Sprintf("%s for %s, from %s to %s", o.Subject(), o.Length(), timeOfDay(s.At(o.From)), timeOfDay(s.At(o.To())))
	}
	for _, requests := range []string{"writes", "reads"} {
		if i := slices.IndexFunc(all, func(o downtime.Outage) bool { return o.Requests == requests }); i >= 0 {
			lines = append(lines, line(all[i]))
		}
	}
	if doubt, found := downtime.DoubtIn(in.Result); found {
		lines = append(lines, "possibly "+line(doubt))
	}
	if lines == nil {
		return []string{fmt.Sprintf("none of %v or more", downtime.Shortest)}
	}
	return lines
}

func lossLine(l *failover.Loss) string {
	switch {
	case l == nil:
		return "not counted"
	case l.Writes == 0:
		return "none found"
	}
	return fmt.Sprintf("%s, acknowledged within %s, from %s to %s", plural(l.Writes, "write"), downtime.Brief(l.To.Sub(l.From)), timeOfDay(l.From), timeOfDay(l.To))
}

// replicaLines returns the state of each replica. began is the start of the first fault.
func replicaLines(s failover.Summary, began time.Time) (lines []string) {
	var keptUp []string
	for _, c := range s.Replicas {
		switch {
		case c.CaughtUp.IsZero():
			lines = append(lines, c.State)
		case c.CaughtUp.Before(began):
			keptUp = append(keptUp, c.Server)
		default:
			lines = append(lines, c.Server+" had caught up by "+timeOfDay(c.CaughtUp))
		}
	}
	if keptUp != nil {
		return append(lines, strings.Join(keptUp, ", ")+" kept up")
	}
	if lines == nil {
		return []string{"none compared"}
	}
	return lines
}

// servicesOrAddresses returns the service of each node. A node that ran before the run has no service to speak of, so it gets its address.
func servicesOrAddresses(in Input) []string {
	names := slices.Clone(in.Manifest.Services)
	addresses := failover.Addresses(in.History)
	for i := range names {
		names[i] = cmp.Or(addresses[fmt.Sprint("n", i+1)], names[i])
	}
	return names
}

// failover writes the failoverBlock, if the run has one.
func (t text) failover() {
	b := failoverOf(t.in)
	var lines []string
	for _, row := range b.Rows {
		lines = append(lines, fmt.Sprintf("%-9s %s", row[0], row[1]))
	}
	if lines != nil {
		t.list("failover ("+b.Day+")", lines)
		fmt.Fprintln(t)
	}
}
