package recovery

import (
	"fmt"
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/reason"
	"github.com/torture-harness/torture/internal/histories/catchup"
)

// This file accounts for test requests: the writes at each node that follow the recovery. The workload's checker
// judges their effects. The only rule here is that of a key that no node can write any more.

func (c call) succeeded() bool { return c.outcome == histories.OK }

// testsFailedFor returns the time that test requests have taken if none has succeeded, up to the recovery time. That
// time counts towards the deadline of the canaries, so that test requests do not extend it.
func (a *Account) testsFailedFor() time.Duration {
	if a.tests == nil || slices.ContainsFunc(a.tests, func(c call) bool { return c.succeeded() || a.Declares(c.f, c.err) }) {
		return 0
	}
	return min(a.Recovery, (a.tests[len(a.tests)-1].ended - a.tests[0].began).Duration())
}

// A keyWrites has the outcomes of the writes of one name on one key after the load, apart from the canaries.
type keyWrites struct {
	answered bool // one has succeeded, or was rightly refused
	failed   []histories.Span
}

// unwritableKey returns a sentence about a key whose writes after the load all nodes have failed for the recovery time,
// while they acknowledged others. Otherwise it returns "". The canaries would notice such a key only if the load happened
// to use it. A transaction does not say which of its keys has failed it, so any acknowledged one clears a key.
func (j judge) unwritableKey(a *Account) string {
	if !slices.ContainsFunc(a.tests, call.succeeded) || !slices.ContainsFunc(a.tests, func(c call) bool { return !c.succeeded() }) {
		return ""
	}
	byKey, order := map[scope]*keyWrites{}, []scope(nil)
	for c := range j.h.Spans() {
		if !j.h.Final(c.Begin) || c.End == histories.Never || j.ReadOnly(j.h.At(c.Begin)) {
			continue
		}
		for _, key := range objectsOf(j.h, c.Begin, true) {
			in := scope{class: class{f: j.h.F(c.Begin)}, key: key}
			if byKey[in] == nil {
				byKey[in], order = &keyWrites{}, append(order, in)
			}
			switch k := byKey[in]; {
			case c.Outcome == histories.OK:
				k.answered = true
			case catchup.IsCanary(j.h, c.Begin):
			case j.Declares(in.f, j.h.Error(c.End)):
				k.answered = true
			default:
				k.failed = append(k.failed, c)
			}
		}
	}
	for _, in := range order {
		k := byKey[in]
		servedLater := a.Canaries != nil && slices.ContainsFunc(a.Canaries.calls, func(c call) bool { return in.contains(c.scope) && c.succeeded() })
		if k.answered || len(k.failed) < 2 || servedLater {
			continue
		}
		first, last := k.failed[0].Begin, k.failed[len(k.failed)-1].End
		if lasted := (j.h.Time(last) - j.h.Time(first)).Duration(); lasted >= j.Recovery {
			return fmt.Sprintf("op %d to op %d: no node acknowledged any of %d %s for %v after the recovery (%.200s), although other keys were written. "+
				"Either that key is stuck, or it needs a longer --recovery", first, last, len(k.failed), in, lasted.Round(time.Second/10), j.h.Error(last))
		}
	}
	return ""
}

// readBack returns the nodes with an acknowledged test request whose effect a later final operation could see. In a
// workload without such operations, as that of unique ids, the answer to a test request is its whole effect.
func (j judge) readBack() (nodes map[string]bool) {
	var written, followers []histories.Span
	needsRead := false
	for c := range j.h.Spans() {
		switch test := catchup.IsTest(j.h, c.Begin); {
		case !catchup.AtRest(j.h, c.Begin):
		case test && c.Outcome == histories.OK:
			written = append(written, c)
		case !test:
			needsRead = needsRead || written != nil || j.ReadOnly(j.h.At(c.Begin))
			if written != nil && c.Outcome == histories.OK {
				followers = append(followers, c)
			}
		}
	}
	nodes = map[string]bool{}
	for _, write := range written {
		node, keys := j.h.Node(write.Begin), objectsOf(j.h, write.Begin, false)
		isWritten := func(key string) bool { return key == "" || slices.Contains(keys, key) || slices.Contains(keys, "") }
		sees := func(c histories.Span) bool {
			return c.End > write.End && slices.ContainsFunc(objectsOf(j.h, c.Begin, false), isWritten)
		}
		nodes[node] = nodes[node] || !needsRead || slices.ContainsFunc(followers, sees)
	}
	return nodes
}

// noteTests records the nodes whose writes after the recovery were read back, and lists the other nodes that take writes
// as unchecked. It names no node that has given a right refusal, such as that of a standby.
func (j judge) noteTests(a *Account) {
	const writes = reason.TestedWrites
	if a.tests == nil {
		j.Skipped(writes + ": the run sent no test requests")
		return
	}
	if why := j.unwritableKey(a); why != "" {
		j.Stalled(why)
		return
	}
	var tested []string
	readBack, refused := j.readBack(), func(c call) bool { return c.redirected() || a.Declares(c.f, c.err) }
	for _, node := range j.Nodes {
		switch here := slices.DeleteFunc(slices.Clone(a.tests), func(c call) bool { return c.node != node }); {
		case readBack[node]:
			tested = append(tested, node)
		case slices.ContainsFunc(here, call.succeeded):
			j.Skipped(fmt.Sprintf("%s at %s: no successful read followed them", writes, node))
		case len(here) == 0 && a.successes[scope{class: a.tests[0].class, node: node}] > 0:
			j.Skipped(fmt.Sprintf("%s at %s: it got no test request", writes, node))
		case len(here) > 0 && !slices.ContainsFunc(here, refused):
			j.Skipped(fmt.Sprintf("%s at %s: it acknowledged none of %d (%.200s)", writes, node, len(here), here[len(here)-1].err))
		}
	}
	if tested != nil {
		j.Stats[reason.TestedStat] = tested
	} else if !slices.ContainsFunc(a.tests, func(c call) bool { return !refused(c) }) {
		j.Skipped(fmt.Sprintf("%s: the nodes refused all %d (%.200s)", writes, len(a.tests), a.tests[len(a.tests)-1].err))
	}
}
