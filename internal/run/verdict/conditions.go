package verdict

// This file has the conditions of the rules that need more than a line.

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/checker/overload"
	"github.com/torture-harness/torture/internal/checker/recovery"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/internal/histories/loadend"
	"github.com/torture-harness/torture/internal/histories/timeline"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// ofWorkload reports whether the checker of the workload's guarantees has found a.
func (e *evidence) ofWorkload(a anomaly) bool {
	return !e.WithHealth || strings.HasPrefix(a.Part+"/", e.r.Parts[0].Checker+"/")
}

// permitted reports whether a permit covers a. If a permit requires a kind of fault, it covers only
// anomalies that end after the first such fault.
func (e *evidence) permitted(a anomaly, _ bool) bool {
	return len(a.Ops) > 0 && e.ofWorkload(a) && slices.ContainsFunc(e.Permits, func(p targets.Permit) bool {
		if named := p.Anomaly == a.Kind; !named || len(p.Under) == 0 {
			return named
		}
		var under []string
		for _, k := range p.Under {
			under = append(under, string(k))
		}
		return slices.Max(a.Ops) >= e.timeline().First(under...)
	})
}

func (e *evidence) incomplete() bool { return e.h.Completeness().Incomplete() }

// waited returns the time that nodes had for the final operations.
func (e *evidence) waited() time.Duration {
	t := e.timeline()
	return max(0, t.Time(e.h.Len())-max(t.Time(checker.EndingOf(e.h).From), recovery.End(e.h))).Duration()
}

// endedFor returns the kind of the anomaly for which a hunt has ended the run's load, or "".
func (e *evidence) endedFor() string {
	if !e.RealTime && !e.File {
		return ""
	}
	end, _ := loadend.Of(e.h)
	return end.Anomaly
}

// lacksTime reports whether a says that too little happened under load, so that a longer load might have prevented it.
func (e *evidence) lacksTime(a anomaly, _ bool) bool {
	family, _, _ := strings.Cut(a.Kind, ":")
	return a.Part == "stats" && !kinds.TraitsOf(family).AfterLoad
}

// overloaded reports whether overload explains a. After an overload, a node gets its time to recover once
// more, and must then fail for as long.
func (e *evidence) overloaded(a anomaly, _ bool) bool {
	ops := a.Ops
	if ofOneNode(a) {
		first, last := slices.Min(a.Ops), slices.Max(a.Ops)
		for first < last && e.h.Time(first+1).Add(e.Outlast) <= e.h.Time(last) {
			first++
		}
		ops = []int{first, last}
	}
	return overload.Explains(e.h, e.timeline(), a.Kind, ops) && !e.failedPromptly(a)
}

// ofOneNode reports whether a says that a single node has not recovered.
func ofOneNode(a anomaly) bool {
	return kinds.TraitsOf(a.Kind).Measure == kinds.Downtime && len(a.Ops) > 0 && !fact.WholeSystem.In(a.Facts)
}

// sawLeader reports whether some node has passed the probe for the leader.
func (e *evidence) sawLeader() bool {
	for i := range e.h.Len() {
		if e.h.F(i) == histories.SeenRoleRecord && !e.h.Process(i).Client() { // a node's first record says that it leads
			return true
		}
	}
	return false
}

// waitedForLeader reports whether a says that no fault of some kind was injected, and the aim needs a leader.
func (e *evidence) waitedForLeader(a anomaly, _ bool) bool {
	injected, counted := fact.Injected.In(a.Facts)
	names := strings.FieldsFunc(e.Manifest.Aim, func(r rune) bool { return strings.ContainsRune(" ;=!,|", r) })
	return counted && injected == 0 && (slices.Contains(names, "leader") || slices.Contains(names, "primaries"))
}

// obstacles returns the kinds of the faults that stood in the way of the injections or heals that a is about.
func (e *evidence) obstacles(a anomaly) (kinds []string) {
	for _, attempt := range overload.Attempts(e.h, e.timeline(), a.Kind) {
		kinds = append(kinds, attempt.Obstacles...)
	}
	return slices.Compact(slices.Sorted(slices.Values(kinds)))
}

// failedHeals returns a clause for each unverified heal that a is about. It has the first failed check of each
// node, or else the error.
func (e *evidence) failedHeals(a anomaly) (clauses []string) {
	if family, _, _ := strings.Cut(a.Kind, ":"); kinds.TraitsOf(family).Overload != kinds.AtHeals {
		return nil
	}
	for _, heal := range overload.Attempts(e.h, e.timeline(), a.Kind) {
		var nodes, seen []string
		for _, c := range heal.Checks {
			if !c.OK && !slices.Contains(nodes, c.Node) {
				nodes, seen = append(nodes, c.Node), append(seen, fmt.Sprintf("%s: %.200s", c.Node, c.Got))
			}
		}
		if len(seen) == 0 {
			seen = []string{fmt.Sprintf("%.200s", heal.Error)}
		}
		clauses = append(clauses, strings.Join(strings.Fields("after "+heal.Fault+", "+strings.Join(seen, "; ")), " "))
	}
	return clauses
}

// unhealed returns why checkers have skipped the final state although the history has a final phase, or "".
func (e *evidence) unhealed() string {
	failed := e.timeline().Faults.Where(func(f timeline.Fault) bool { return f.Over >= 0 && !f.CuredWell })
	if end := checker.EndingOf(e.h); len(failed) == 0 || end.Judged || end.From == e.h.Len() {
		return ""
	}
	last := failed[len(failed)-1]
	clauses := e.failedHeals(anomaly{Kind: "fault-not-cured:" + last.Kind})
	return fmt.Sprintf("the final phase, since the healing of %s was not verified (%s)", last.ID, clauses[len(clauses)-1])
}

// muteService returns the service of the node that a blames for not recovering, or "". It does so only if that
// service answered no operation of the whole run, while another service did.
func (e *evidence) muteService(a anomaly) string {
	if !ofOneNode(a) {
		return ""
	}
	serviceOf, answered := map[string]string{}, map[string]bool{}
	for i, n := range e.Nodes {
		serviceOf[n] = e.Manifest.Services[i]
	}
	for i := range e.h.Len() {
		if e.h.Process(i).Client() && (e.h.Type(i) == histories.OK || e.h.Error(i) == string(system.NotLeader)) {
			answered[serviceOf[e.h.Node(i)]] = true
		}
	}
	if service := serviceOf[e.h.Node(slices.Max(a.Ops))]; len(answered) > 0 && !answered[service] {
		return service
	}
	return ""
}

// missedByOverdueRead reports whether a calls data lost because it had not arrived when torture stopped waiting.
// No wait proves that it never arrives.
func (e *evidence) missedByOverdueRead(a anomaly, _ bool) bool {
	if !kinds.TraitsOf(a.Kind).Awaited || len(a.Ops) == 0 {
		return false
	}
	read := e.h.Pair(slices.Max(a.Ops))
	return read >= 0 && catchup.IsOverdue(e.h, read)
}

// dequeuedByCanary returns a lost element among the ops of a that a canary has dequeued afterwards.
// It returns "" if there is none. Some brokers release a stuck element only when they get new ones.
func (e *evidence) dequeuedByCanary(a anomaly) string {
	if a.Kind != "lost" || len(a.Ops) == 0 {
		return ""
	}
	type element struct{ queue, value string }
	lost := map[element]bool{}
	for _, i := range a.Ops {
		if e.h.F(i) == "enqueue" && e.h.Pair(i) >= 0 {
			invoked := e.h.At(min(i, e.h.Pair(i)))
			lost[element{string(invoked.Key), jsontext.Text(invoked.Value)}] = true
		}
	}
	for i := slices.Max(a.Ops); i < e.h.Len(); i++ {
		var r recovery.Request
		op := e.h.At(i)
		if !recovery.IsCanary(op) || json.Unmarshal(op.Value, &r) != nil || r.Dequeued == nil {
			continue
		}
		if value := jsontext.Text(r.Dequeued); lost[element{string(op.Key), value}] {
			return value
		}
	}
	return ""
}

// finalReadsUntil returns the time from the first final operation to op i.
func (e *evidence) finalReadsUntil(i int) time.Duration {
	return (e.h.Time(i) - e.timeline().Time(checker.EndingOf(e.h).From)).Duration()
}

// lastFixedKey returns the number of the last of the five keys of the plain workload register.
func (e *evidence) lastFixedKey() int { return e.Manifest.FirstKey + 4 }

// onlyFixedKeys reports whether the run has a variant that adds keys, but no read of these returned a value.
// It returns false if no read succeeded at all, since the history then shows nothing about keys.
func (e *evidence) onlyFixedKeys() bool {
	if e.Manifest.Workload != "register" || !slices.ContainsFunc(e.Manifest.Variants, func(name string) bool { return variant.Named(name).OwnKeys }) {
		return false
	}
	answered := false
	for _, op := range e.h.All() {
		if op.F != "read" || op.Type != histories.OK {
			continue
		}
		answered = true
		if op.Value == nil || string(op.Value) == "null" {
			continue
		}
		var key int
		if _, err := fmt.Sscanf(string(op.Key), `"k%d"`, &key); err != nil || key > e.lastFixedKey() {
			return false
		}
	}
	return answered
}

// buffered are the operations that a client can answer from messages that it has received earlier.
var buffered = []string{"watch", "poll", "dequeue"}

// strayCalls returns the invocations of the calls that began and succeeded while every node was verified as halted.
func (e *evidence) strayCalls() (calls []int) {
	var halts []timeline.Periods[int]
	for _, node := range e.Nodes {
		halts = append(halts, e.timeline().Halted(node))
	}
	for c := range e.h.Spans() {
		ran := func(halted timeline.Periods[int]) bool { return !halted.Covers(c.Begin, c.End) }
		if c.Outcome == histories.OK && c.Begin < c.End && !slices.ContainsFunc(halts, ran) && !slices.Contains(buffered, e.h.F(c.Begin)) {
			calls = append(calls, c.Begin)
		}
	}
	return calls
}

// mayFakeAnomalies reports whether the way in which an incomplete file ended can look like an
// anomaly. A run may have failed because its client was broken. A run in containers that was
// killed may have a node's record of an effect, but not another node's record of its cause.
func (e *evidence) mayFakeAnomalies() bool {
	switch store.State(e.h.Completeness()) {
	case store.Failed:
		return true
	case store.Interrupted, store.Disturbed: // the cluster was removed in order
		return false
	}
	for i := 0; e.ReadsRecords && i < e.h.Len(); i++ {
		if e.h.Lamport(i) > 0 { // only containers have this clock
			return true
		}
	}
	return false
}

// Incompleteness returns a clause that says why a history of completeness c lacks ops, or "" if it
// is not known to lack any.
func Incompleteness(c histories.Completeness) string {
	const lead = "the history is incomplete: "
	switch {
	case !c.Incomplete():
		return ""
	case c == histories.Unfinished:
		return lead + "torture was killed while it wrote the history, or has not finished yet"
	case c == histories.Truncated:
		return lead + "it has fewer ops than torture wrote"
	case store.State(c) == store.Killed:
		return lead + "its run was killed, or has lost its result.json"
	case store.State(c) == store.Failed:
		return lead + "torture failed before the end of its run"
	}
	return fmt.Sprintf(lead+"its run was %.40s", c)
}
