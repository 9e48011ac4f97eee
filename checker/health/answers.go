package health

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/option"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/outage"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// AnswersOptions is the promise of a service to answer or refuse each request in time.
type AnswersOptions struct {
	// Nodes are the nodes of the service.
	Nodes []string `json:"nodes"`
	// Within is the time that the service may take.
	Within time.Duration `json:"within"`
}

// UnmarshalJSON accepts the field within as a number of nanoseconds or as text such as "1s".
func (o *AnswersOptions) UnmarshalJSON(b []byte) error {
	type plain AnswersOptions
	return option.Decode(b, (*plain)(o))
}

const (
	// lateMin is the least number of late requests in an anomaly. A single one may have met a hiccup of the machine.
	lateMin = 2
	// settling is the time after a fault of the service itself in which its promise does not bind it.
	settling = 3 * time.Second
)

// Answers returns the checker of a promise to answer or refuse in time, even while other services are away.
// Only a request's duration counts, and not its outcome: a quick refusal keeps the promise even if the
// client reports it as info. The checker judges the requests from the first fault on, except for
//
//   - final operations;
//   - those that overlap a fault or a crash of the service itself, or a fault of its clients' connections;
//   - those that overlap an overload of the machine, or a stall of the harness; and
//   - those that a client program has left unanswered.
func Answers(o AnswersOptions) checker.Checker {
	return checker.Func(func(_ context.Context, h histories.History) checker.Result {
		line := timeline.Of(h)
		a := answers{Findings: checker.Find(declareAnswers()), o: o, h: h, faults: line.Faults, overloads: line.Late(h.Time)}
		if len(o.Nodes) == 0 || o.Within <= 0 {
			a.Vacuous("there is no promise to check: set the options nodes and within")
			return a.Result()
		}
		hits := line.Faults.Where(func(f timeline.Fault) bool { return outage.Decode(f.Value).Hits(o.Nodes) })
		a.struck = line.Times(timeline.Union(hits.Possibly(), line.Down(o.Nodes...)), settling)
		a.readRequests()
		a.judge()
		return a.Result()
	})
}

func declareAnswers() checker.Declaration {
	return checker.Declaration{
		Name:    "answers",
		Doc:     "a service answers or refuses in time while others are away",
		Kinds:   kinds.Names("answers"),
		Timely:  kinds.Names("answers"),
		Records: true,
		New:     checker.Bind(Answers),
		Options: map[string]string{
			"nodes":  "the nodes of the service",
			"within": `how long the service may take, such as "1s"`,
		},
		Example: `--option nodes='["n1"]' --option within=1s`,
	}
}

type answers struct {
	*checker.Findings
	o      AnswersOptions
	h      histories.History
	faults timeline.Faults

	struck, overloads timeline.Periods[histories.Time] // in which the service is not to blame

	judged, underFault int              // numbers of requests
	late               []histories.Span // those of the judged requests that broke the promise
	excused, silent    int              // late requests that an overload or the client program may explain
}

// readRequests counts the requests that the promise covers, and collects the late ones.
func (a *answers) readRequests() {
	h := a.h
	for c := range h.Spans() {
		covered := slices.Contains(a.o.Nodes, h.Node(c.Begin)) && !h.Final(c.Begin) && c.End != histories.Never
		if !covered || len(a.faults) == 0 || c.End < a.faults[0].Inject || a.struck.Overlaps(h.Time(c.Begin), h.Time(c.End)) {
			continue
		}
		switch late := a.took(c) > a.o.Within+outage.Tolerance(a.o.Within); {
		case late && a.overloads.Overlaps(h.Time(c.Begin), h.Time(c.End)):
			a.excused++
			continue
		case late && h.Error(c.End) == histories.ClientSilent:
			a.silent++
			continue
		case late:
			a.late = append(a.late, c)
		}
		a.judged++
		if _, found := a.faultDuring(c); found {
			a.underFault++
		}
	}
}

// took returns the time for which the client has waited for the service.
func (a *answers) took(c histories.Span) (d time.Duration) {
	if json.Unmarshal(a.h.Ext(c.End, outage.TookField), &d) != nil {
		return (a.h.Time(c.End) - a.h.Time(c.Begin)).Duration()
	}
	return d
}

// faultDuring returns the first verified fault that was in force during the request c.
func (a *answers) faultDuring(c histories.Span) (v timeline.Fault, found bool) {
	i := slices.IndexFunc(a.faults, func(f timeline.Fault) bool { return f.Certainly.Overlaps(c.Begin, c.End) })
	if i < 0 {
		return v, false
	}
	return a.faults[i], true
}

func (a *answers) judge() {
	promise := fmt.Sprintf("answers of %s within %v", strings.Join(a.o.Nodes, ", "), a.o.Within)
	a.Stats["judged"], a.Stats["late"] = a.judged, len(a.late)
	doubtful := len(a.late) + a.excused + a.silent
	switch overload := Late(a.h); {
	case len(a.late) >= lateMin:
		a.Looked(promise)
		a.blame()
	case a.silent > 0 && len(a.late)+a.silent >= lateMin:
		a.Undecided(fmt.Sprintf(`%s: the client program left %s unanswered. Either the service or the program hangs: `+
			`make the program give up after the request's "timeout", and answer info`, promise, plural.Count(a.silent, "request")))
	case doubtful >= lateMin && overload != "":
		a.Undecided(fmt.Sprintf("%s: %d requests took longer, but %s", promise, doubtful, overload))
	case doubtful > 0:
		a.Skipped(fmt.Sprintf("%s: %s took longer, which a busy machine can explain", promise, plural.Count(doubtful, "request")))
	case a.underFault == 0:
		a.Skipped(promise + ": no request met a fault while the service itself was undisturbed")
	default:
		a.Looked(fmt.Sprintf("%s (%s under faults)", promise, plural.Count(a.underFault, "request")))
	}
}

// blame reports the late requests, with the first one as an example.
func (a *answers) blame() {
	h, first := a.h, a.late[0]
	took := a.took(first).Round(10 * time.Millisecond)
	what := fmt.Sprintf("succeeded only after %v", took)
	if first.Outcome != histories.OK {
		what = fmt.Sprintf("waited for %v (%.200s)", took, h.Error(first.End))
	}
	cause, advice := a.faults[0], ""
	if v, found := a.faultDuring(first); found {
		cause, advice = v, ". A call to another service may lack a timeout, or its retries may take too long"
		what += fmt.Sprintf(" while %.60s was in force", v.ID)
	}
	ops := []int{cause.Inject, first.Begin, first.End, a.late[1].Begin, a.late[1].End}
	slices.Sort(ops)
	a.Addf("late-answer", ops, "%s was up and reachable, but neither answered nor refused %d of %d requests within the promised %v: op %d %s%s",
		h.Node(first.Begin), len(a.late), a.judged, a.o.Within, first.Begin, what, advice)
}
