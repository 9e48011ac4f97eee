package recovery

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/nodename"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/internal/histories/idempotent"
)

// A question is an operation that clients ask of one node in the final phase. They
// repeat it until the node answers.
type question struct {
	node, f, key string
}

// attempts summarizes how a node answered the attempts at one operation of the final
// phase.
type attempts struct {
	answered    bool           // an attempt got ok or a permitted refusal
	first, last int            // index of the first and the last invocation after the recovery time, or -1
	n           int            // number of attempts after the recovery time
	until       histories.Time // time at which the last attempt ended
	why         string         // error of the last attempt
}

// judgeNodes reports the nodes that did not answer an operation of the final phase.
func (j judge) judgeNodes() {
	healed := histories.Time(0)
	if j.healed >= 0 {
		healed = j.h.Time(j.healed)
	}
	// A world notes a little later than it cured that all faults are over.
	begin := healed.Add(j.Recovery - j.Recovery/10)
	asked := map[question]*attempts{}
	var order []question
	served := false // a refusal counts as recovery only if some node serves
	for c := range j.h.Spans() {
		i, done := c.Begin, c.End
		q := question{j.h.Node(i), j.h.F(i), string(j.h.Key(i))}
		if !j.h.Final(i) || q.node == "" || catchup.IsTest(j.h, i) || idempotent.IsLastRepeat(j.h, i) {
			continue
		}
		a := asked[q]
		if a == nil {
			a = &attempts{first: -1}
			asked[q], order = a, append(order, q)
		}
		served = served || c.Outcome == histories.OK
		a.answered = a.answered || c.Outcome == histories.OK ||
			c.Outcome == histories.Fail && slices.Contains(j.Refusals[q.node], j.h.Error(done))
		if j.h.Time(i) < begin || done != histories.Never && j.h.Error(done) == histories.ClientSilent {
			continue
		}
		if a.n++; a.first < 0 {
			a.first = i
		}
		a.last, a.until, a.why = i, j.h.Time(j.h.Len()-1), "still open"
		if done != histories.Never {
			a.until, a.why = j.h.Time(done), j.h.Error(done)
		}
	}
	judged, lost := map[string]bool{}, j.lostObjects()
	for _, q := range order {
		a := asked[q]
		switch {
		case a.answered:
			judged[q.node] = true
		case lost && saysGone(a.why):
		case j.exempt(q.node) || a.n == 0 || a.until-j.h.Time(a.first) < histories.Time(j.Recovery):
		default:
			judged[q.node] = true
			j.unrecovered(q, a)
		}
	}
	j.Stats["judged"] = len(judged)
	if j.External {
		return
	}
	var unasked []string
	for _, n := range j.Nodes {
		if j.damaged(n) {
			j.Skipped("exits, fatal log lines and recovery of " + n + ": it has a damaged file")
		} else if !j.exempt(n) && !slices.ContainsFunc(order, func(q question) bool { return q.node == n }) {
			unasked = append(unasked, n)
		} else if !judged[n] && !j.exempt(n) && !lost {
			j.Skipped("recovery of " + n + ": clients did not try it for long enough")
		}
	}
	if len(unasked) > 0 {
		j.Skipped("recovery of " + strings.Join(unasked, ", ") + ": clients sent no request there at the end of the run")
	}
	switch {
	case !served:
	case slices.ContainsFunc(j.Nodes, func(n string) bool { return !judged[n] }):
		j.Looked("recovery of " + strings.Join(slices.Sorted(maps.Keys(judged)), ", ") + " after the last fault")
	default:
		j.Looked("recovery of every node after the last fault")
	}
}

// unrecovered reports that a node did not answer the operation q of the final phase. The
// parameter a summarizes the attempts of the clients.
func (j judge) unrecovered(q question, a *attempts) {
	key := onKey(q.key)
	ops, asked := []int{a.first}, fmt.Sprintf("did not answer op %d, a final %s%s", a.first, q.f, key)
	if a.n > 1 {
		ops, asked = append(ops, a.last), fmt.Sprintf("answered none of %d final %s operations%s, op %d to op %d", a.n, q.f, key, a.first, a.last)
	}
	calm := "no fault was ever in force"
	if j.healed >= 0 {
		which := "all faults"
		if slices.ContainsFunc(j.Nodes, j.removed) {
			which = "all faults except membership changes"
		} else {
			j.With(fact.Healed.Holds())
		}
		ops = append(ops, j.healed)
		calm = fmt.Sprintf("%s had ended %v before (op %d)", which, time.Duration(j.h.Time(a.first)-j.h.Time(j.healed)).Round(time.Millisecond), j.healed)
	}
	j.With(fact.Nodes.Are(nodename.Mentioned(j.Nodes, a.why)...)).Addf("no-recovery", ops, "%s is up, but %s (%s); %s", q.node, asked, a.why, calm)
}

// exempt reports whether the node need not answer, since it is down, removed or damaged at the end. Another
// checker judges whether it may be down. A node that its own policy restarts must answer.
func (j judge) exempt(node string) bool {
	crash, down := j.line.CrashAt(node, j.h.Len())
	return down && crash.Kind != histories.CrashSupervised || j.removed(node) || j.damaged(node)
}

func (j judge) removed(node string) bool { return j.line.Removed(node).Contains(j.h.Len()) }
func (j judge) damaged(node string) bool { return j.line.Damage.Damaged(node, j.h.Len()) }
