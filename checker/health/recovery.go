package health

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/option"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/corruption"
	"github.com/torture-harness/torture/internal/fact"
	"github.com/torture-harness/torture/internal/idempotent"
	"github.com/torture-harness/torture/internal/kinds"
)

// RecoveryOptions says which nodes must answer after the last fault, how soon, and which
// errors count as answers.
type RecoveryOptions struct {
	// Nodes are the names of all nodes of the cluster.
	Nodes []string `json:"nodes"`
	// Recovery is the time that nodes may take after the last fault until they answer
	// again.
	Recovery time.Duration `json:"recovery,omitempty"`
	// Refusals are, by node, errors that count as answers, such as "not the primary".
	Refusals map[string][]string `json:"refusals,omitempty"`
}

// UnmarshalJSON accepts the field recovery as a number of nanoseconds or as text such as
// "5s".
func (o *RecoveryOptions) UnmarshalJSON(b []byte) error {
	type plain RecoveryOptions
	return option.Decode(b, (*plain)(o))
}

// Recovery returns a checker of one rule: every node answers again after the last fault.
// In the final phase, after the faults, clients repeat operations at each node. The node
// must answer each operation at least once, with success or one of the errors in
// o.Refusals.
//
// A node is judged only if
//
//   - it is up and a member of the group at the end,
//   - it has no file that a fault has corrupted,
//   - all faults had ended before the final phase,
//   - clients tried for at least o.Recovery, not counting attempts that began within
//     o.Recovery after the last fault, or that a client program left unanswered.
//
// Faults of kind membership, which remove nodes from the group, are an exception. They
// need not have ended, since the other nodes must also answer without the removed ones. A
// removed node is a member again once the harness has undone the fault.
//
// An object that the nodes call gone for as long is reported as lost.
//
// Nodes that crashed without a fault are judged by another checker, which the function
// Panics returns.
func Recovery(o RecoveryOptions) checker.Checker {
	return checker.Func(func(_ context.Context, h histories.History) checker.Result {
		r := recovery{Findings: checker.Find(declareRecovery()), o: o, h: h, removed: map[string]string{}, down: map[string]bool{}}
		r.read()
		r.judge()
		return r.Result()
	})
}

func declareRecovery() checker.Declaration {
	return checker.Declaration{
		Name:    "recovery",
		Doc:     "every node answers after the last fault",
		Kinds:   kinds.Names("recovery"),
		Timely:  []string{"no-recovery"},
		Records: true,
		New:     checker.Bind(Recovery),
		Options: map[string]string{
			"nodes":    "the nodes of the cluster",
			"recovery": `how long a node may take to answer again, such as "5s"`,
			"refusals": "for each node, the errors that count as an answer",
		},
		Example: `--option nodes='["n1","n2"]' --option recovery=5s`,
	}
}

type recovery struct {
	*checker.Findings
	o       RecoveryOptions
	h       histories.History
	healed  int               // index of the op by which all faults had ended, or -1
	settled bool              // all faults had ended before the final phase, except those of kind membership
	removed map[string]string // for each node that left the group: id of the membership fault that removed it
	down    map[string]bool   // nodes that have crashed and not restarted
}

// read finds out when all faults had ended, and which nodes are down or removed at the
// end.
func (r *recovery) read() {
	r.healed = -1
	groups := map[string][]string{} // victims of each membership fault
	open := map[string]bool{}       // other faults in force
	end := checker.EndingOf(r.h)
	r.settled = end.Judged
	for i := range r.h.Len() {
		if i == end.From {
			r.settled = r.settled || len(open) == 0 && len(r.removed) > 0
		}
		switch p, f := r.h.Process(i), r.h.F(i); {
		case p.Client():
		case p == histories.World && f == histories.HealRecord && i < end.From:
			r.healed = i
			clear(open)
		case p.Nemesis():
			v, err := histories.Decode[struct {
				histories.FaultHead
				Targets []string `json:"targets"`
			}](r.h.At(i))
			switch began := f == histories.Inject && r.h.Type(i) == histories.Invoke; {
			case began && i > end.From:
				r.settled = false
			case err != nil:
			case began && v.Kind != "membership":
				open[v.ID] = true
			case began:
				groups[v.ID] = v.Targets
				for _, n := range v.Targets {
					r.removed[n] = v.ID
				}
			case r.h.Type(i) != histories.OK:
			case v.Kind == "membership":
				for _, n := range groups[v.ID] {
					if f == histories.Cure && r.removed[n] == v.ID {
						delete(r.removed, n)
					}
				}
				fallthrough // the group has changed: its time to recover begins now
			case f == histories.Cure && i < end.From:
				delete(open, v.ID)
				if len(r.removed) > 0 && len(open) == 0 && i < end.From {
					r.healed = i
				}
			}
		case f == histories.CrashRecord:
			crash, _ := histories.Decode[histories.Crash](r.h.At(i))
			r.down[p.String()] = crash.Kind != histories.CrashSupervised
		case f == histories.RestartRecord:
			delete(r.down, p.String())
		}
	}
}

// finalOp identifies an operation that clients ask of one node in the final phase. They
// repeat it until the node answers.
type finalOp struct {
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

// judge reports the nodes that did not answer an operation of the final phase.
func (r *recovery) judge() {
	end := checker.EndingOf(r.h)
	if end.From == r.h.Len() || !r.settled {
		r.Skipped("recovery of nodes: there is no final phase after the last cure")
		return
	}
	healed := histories.Time(0)
	if r.healed >= 0 {
		healed = r.h.Time(r.healed)
	}
	// A world notes a little later than it cured that all faults are over.
	begin := healed.Add(r.o.Recovery - r.o.Recovery/10)
	asked := map[finalOp]*attempts{}
	var order []finalOp
	served := false // a refusal counts as recovery only if some node serves
	for c := range r.h.Spans() {
		i, done := c.Begin, c.End
		q := finalOp{r.h.Node(i), r.h.F(i), string(r.h.Key(i))}
		if !r.h.Final(i) || q.node == "" || idempotent.IsLastRepeat(r.h, i) {
			continue
		}
		a := asked[q]
		if a == nil {
			a = &attempts{first: -1}
			asked[q], order = a, append(order, q)
		}
		served = served || c.Outcome == histories.OK
		a.answered = a.answered || c.Outcome == histories.OK ||
			c.Outcome == histories.Fail && slices.Contains(r.o.Refusals[q.node], r.h.Error(done))
		if r.h.Time(i) < begin || done != histories.Never && r.h.Error(done) == histories.ClientSilent {
			continue
		}
		if a.n++; a.first < 0 {
			a.first = i
		}
		a.last, a.until, a.why = i, r.h.Time(r.h.Len()-1), "still open"
		if done != histories.Never {
			a.until, a.why = r.h.Time(done), r.h.Error(done)
		}
	}
	judged, damaged := map[string]bool{}, corruption.Read(r.h)
	exempt := func(node string) bool {
		return r.down[node] || r.removed[node] != "" || damaged.Damaged(node, r.h.Len())
	}
	lost := r.lostObjects(exempt)
	for _, q := range order {
		a := asked[q]
		switch {
		case a.answered:
			judged[q.node] = true
		case lost && saysGone(a.why):
		case exempt(q.node) || a.n == 0 || a.until-r.h.Time(a.first) < histories.Time(r.o.Recovery):
		default:
			judged[q.node] = true
			r.unrecovered(q, a)
		}
	}
	var unasked []string
	for _, n := range r.o.Nodes {
		if damaged.Damaged(n, r.h.Len()) {
			r.Skipped("exits, fatal log lines and recovery of " + n + ": it has a damaged file")
		} else if !exempt(n) && !slices.ContainsFunc(order, func(q finalOp) bool { return q.node == n }) {
			unasked = append(unasked, n)
		} else if !judged[n] && !exempt(n) && !lost {
			r.Skipped("recovery of " + n + ": it was not asked for long enough")
		}
	}
	if len(unasked) > 0 {
		r.Skipped("recovery of " + strings.Join(unasked, ", ") + ": no final operation went there")
	}
	r.Stats["judged"] = len(judged)
	switch {
	case !served:
	case slices.ContainsFunc(r.o.Nodes, func(n string) bool { return !judged[n] }):
		r.Looked("recovery of " + strings.Join(slices.Sorted(maps.Keys(judged)), ", ") + " after the last fault")
	default:
		r.Looked("recovery of every node after the last fault")
	}
}

// unrecovered reports that a node did not answer the operation q of the final phase. The
// parameter a summarizes the attempts of the clients.
func (r *recovery) unrecovered(q finalOp, a *attempts) {
	key := ""
	if q.key != "" {
		key = " on key " + display.Name(q.key)
	}
	ops, asked := []int{a.first}, fmt.Sprintf("did not answer op %d, a final %s%s", a.first, q.f, key)
	if a.n > 1 {
		ops, asked = append(ops, a.last), fmt.Sprintf("answered none of %d final %s operations%s, op %d to op %d", a.n, q.f, key, a.first, a.last)
	}
	calm := "no fault was ever in force"
	if r.healed >= 0 {
		which := "all faults"
		if len(r.removed) > 0 {
			which = "all faults except membership changes"
		} else {
			r.With(fact.Healed.Holds())
		}
		ops = append(ops, r.healed)
		calm = fmt.Sprintf("%s had ended %v before (op %d)", which, time.Duration(r.h.Time(a.first)-r.h.Time(r.healed)).Round(time.Millisecond), r.healed)
	}
	r.With(fact.Nodes.Are(records.Blamed(r.o.Nodes, a.why)...)).Addf("no-recovery", ops, "%s is up, but %s (%s); %s", q.node, asked, a.why, calm)
}
