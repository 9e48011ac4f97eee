package recovery

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories"
)

// This file accounts for test requests: the writes at each node that follow the recovery. The workload's checker
// judges their effects.

func (c call) succeeded() bool { return c.outcome == histories.OK }

// testsFailedFor returns the time that test requests have taken if none has succeeded, up to the recovery time. That
// time counts towards the deadline of the canaries, so that test requests do not extend it.
func (a *Account) testsFailedFor() time.Duration {
	if a.tests == nil || slices.ContainsFunc(a.tests, func(c call) bool { return c.succeeded() || a.Declares(c.f, c.err) }) {
		return 0
	}
	return min(a.Recovery, (a.tests[len(a.tests)-1].ended - a.tests[0].began).Duration())
}

// unreadTests reports whether final operations have followed the last acknowledged test request, and all have failed.
func (a *Account) unreadTests() bool {
	written := histories.Time(0)
	for _, c := range a.tests {
		if c.succeeded() {
			written = c.ended
		}
	}
	follows := func(f *finalOp) bool { return f.last.began >= written }
	return written > 0 && a.finalsServed == written && slices.ContainsFunc(a.finals, follows)
}

// noteTests lists the nodes whose writes after the recovery were checked, and those that acknowledged none. It names
// no node that has given a right refusal, such as that of a standby.
func (j judge) noteTests(a *Account) {
	const writes = "the effects of writes after the recovery"
	if a.tests == nil {
		j.Skipped(writes + ": the run sent no test requests")
		return
	}
	if a.unreadTests() {
		j.Skipped(writes + ": the reads that followed them failed")
		return
	}
	var checked []string
	for _, node := range j.Nodes {
		here := slices.DeleteFunc(slices.Clone(a.tests), func(c call) bool { return c.node != node })
		switch refuses := func(c call) bool { return c.redirected() || a.Declares(c.f, c.err) }; {
		case slices.ContainsFunc(here, call.succeeded):
			checked = append(checked, node)
		case len(here) > 0 && !slices.ContainsFunc(here, refuses):
			j.Skipped(fmt.Sprintf("%s at %s: it acknowledged none of %d (%.200s)", writes, node, len(here), here[len(here)-1].err))
		}
	}
	switch {
	case checked != nil:
		j.Looked(writes + " at " + strings.Join(checked, ", "))
	case !slices.ContainsFunc(a.tests, func(c call) bool { return !c.redirected() }):
		j.Skipped(writes + ": all nodes answered not-leader")
	}
}
