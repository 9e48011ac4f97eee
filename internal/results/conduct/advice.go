package conduct

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
	reasons "github.com/torture-harness/torture/internal/checker/reason"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/histories/targetkind"
	"github.com/torture-harness/torture/internal/nemesis/ledger"
	"github.com/torture-harness/torture/internal/nemesis/sequence"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/run/verdict"
	"github.com/torture-harness/torture/nemesis"
)

// A tip is one piece of advice.
type tip struct {
	text string
	// flag and value are the change that follows the advice. They are empty if the user must choose it.
	flag, value string
}

// tips is a list of advice without repetitions, the most promising first.
type tips []tip

// add appends tips that the list lacks.
func (all *tips) add(more ...tip) {
	for _, t := range more {
		if !slices.Contains(*all, t) {
			*all = append(*all, t)
		}
	}
}

// say appends tips without a definite change.
func (all *tips) say(texts ...string) {
	for _, text := range texts {
		all.add(tip{text: text})
	}
}

// advise fills in Advice and Change.
func (o *Outcome) advise(all tips) {
	for _, t := range all {
		o.Advice = append(o.Advice, t.text)
	}
	if len(all) > 0 && all[0].flag != "" {
		o.Change = map[string]string{all[0].flag: all[0].value}
	}
}

// longEnough is a time limit that gives each kind of fault its turn.
const longEnough = 30 * time.Second

// advice returns changes to the flags of a run that got no verdict because too little
// happened, or because its machine was overloaded. It follows from the codes of the reasons, and from
// the kinds and facts of the anomalies of health.Stats. keepsUp is false if clients issued fewer requests than the flag
// rate asks for, so that a higher one would change nothing. extended is true if the run went
// on after its time limit.
func advice(tr *run.Trial, r checker.Result, keepsUp, extended bool) (more tips) {
	m := tr.Manifest
	var unseen []string
	for _, why := range r.Reasons {
		if why.Code == verdict.RateLimit {
			more.say(fmt.Sprintf("a lower --rate (currently %g/s)", m.Rate))
		}
	}
	overloaded := r.Excused() && r.Verdict != checker.Invalid
	if overloaded {
		more.say("a machine with less other work")
		if m.Nodes > 1 && takesNodesFlag(m) {
			more.say(fmt.Sprintf("fewer --nodes (currently %d)", m.Nodes))
		}
		more.say(fmt.Sprintf("a lower --rate (currently %g/s)", m.Rate))
	}
	if r.Verdict != checker.Vacuous {
		return more
	}
	has := func(family string) bool {
		return slices.ContainsFunc(r.Anomalies, func(a checker.Anomaly) bool {
			name, _, _ := strings.Cut(a.Kind, ":")
			return name == family
		})
	}
	longer := tip{fmt.Sprintf("a longer --time-limit (currently %v)", m.TimeLimit), "time-limit", max(2*m.TimeLimit, 2*m.TimeLimitMax, longEnough).String()}
	if extended {
		longer.text = fmt.Sprintf("a longer --time-limit (currently up to %v)", m.TimeLimitMax)
	}
	if slices.ContainsFunc(r.Reasons, func(why checker.Reason) bool { return why.Code == reasons.NoRound }) {
		longer.value = max(2*m.TimeLimit, 2*m.TimeLimitMax, m.TimeLimit+sequence.Overtime(m.Sequence)).String()
		more.add(longer)
		more.say("another --sequence, if the system cannot do what a round of " + m.Sequence + " waits for, such as a change of its leader")
	}
	fewerKinds := fmt.Sprintf("fewer kinds of faults in --nemesis (currently %d)", len(m.Nemesis))
	if slices.ContainsFunc(r.Anomalies, neverInjected) {
		fewerKinds += ", since they take turns"
	}
	if has("few-operations") || has("no-operations") {
		none := slices.ContainsFunc(r.Anomalies, func(a checker.Anomaly) bool { return kinds.TooFew(a.Kind) && noneSucceeded(a) })
		lostMajority := targetkind.Of(m).KnownTolerance && aimsAtMajority(m.Aim) && exceedsMinority(m)
		if none || lostMajority {
			more.add(keepServing(m, overloaded)...)
		}
		if more.add(longer); keepsUp && !overloaded {
			more.say(fmt.Sprintf("a higher --rate (currently %g/s)", m.Rate))
		}
		if len(m.Nemesis) > 1 && !m.Schedule {
			more.say(fewerKinds)
		}
	}
	doctor := ""
	for _, a := range r.Anomalies {
		family, kind, _ := strings.Cut(a.Kind, ":")
		points, pointless := fact.Points.In(a.Facts)
		switch {
		case fact.NoLeader.In(a.Facts):
			more.say("another probe leader: "+store.LogName+" has each node's answer to this one", "another --aim (currently "+m.Aim+")")
		case fact.Obstacles.In(a.Facts) != nil && m.Schedule:
			more.say(fmt.Sprintf("a schedule in which %s does not overlap with %s", kind, strings.Join(fact.Obstacles.In(a.Facts), ", ")))
		case fact.Obstacles.In(a.Facts) != nil:
			more.add(apart(m, kind, fact.Obstacles.In(a.Facts)), longer)
		case family == "trigger-not-fired" && kind != nemesis.OnDisk:
			more.say(triggerAdvice(m, kind, a)...)
			more.add(longer)
		case family == "fault-not-cured" && tr.System != nil && ledger.TakesDown(nemesis.Kind(kind)):
			more.say("the nodes' logs, which may show why a node did not answer after its restart", "a longer boot time, if it restarts slowly")
		case neverInjected(a) && has("trigger-not-fired"): // the kind has waited for its event
		case neverInjected(a) && !m.Schedule:
			more.add(longer)
			more.say(fmt.Sprintf("a shorter --interval (currently %v)", m.Interval))
			if len(m.Nemesis) > 1 {
				more.say(fewerKinds)
			}
		case a.Kind == "fault-not-verified:power" && noneSucceeded(a):
			more.say("a look at report.html, which shows why no write succeeded before the power loss")
			more.add(longer)
		case pointless && points > 0:
			more.say("a look at report.html, which names the crash point that each fault has waited for", fmt.Sprintf("a higher --rate (currently %g/s)", m.Rate))
		case pointless, fact.NoWrites.In(a.Facts):
			more.say("a volume at the directory in which the system keeps its data: x-torture.data in a compose file, or --data with --image")
		case fact.NoTraffic.In(a.Facts) && faultkind.Of(kind).Connections:
			more.say("an --aim at services that call each other, over lasting connections for blackhole", fmt.Sprintf("a higher --rate (currently %g/s)", m.Rate))
			more.add(longer)
		case fact.NoTraffic.In(a.Facts):
			more.say("the nodes' logs, which may show why they do not talk to each other")
		case a.Kind == "fault-not-verified:upgrade":
			more = slices.Insert(more, 0, tip{text: "the logs of the jobs and nodes, which may show why the first step of the upgrade failed"})
		case a.Kind == "fault-not-verified:stop" && targetkind.Of(m).UserDeclared:
			more.say("init: true, stop_signal or stop_grace_period in the compose file, so that a node ends when it is asked to")
		case family == "fault-not-verified" && !tr.Place.InProcess():
			unseen = append(unseen, kind)
			doctor = "torture doctor, which lists the faults that this machine supports, and "
		case family == "fault-not-verified":
			unseen = append(unseen, kind)
		case family == "never-ok":
			more.say(fmt.Sprintf("a look at report.html, which shows why no %s operation succeeded", kind))
			more.add(longer)
		case family == "final-never-ok":
			more.say(fmt.Sprintf("a longer --recovery (currently %v)", m.Recovery), fmt.Sprintf("a longer --timeout (currently %v)", m.Timeout))
		}
	}
	if len(unseen) > 0 {
		more.say(doctor + "a look at report.html, which shows what the victims saw in place of " + strings.Join(unseen, ", "))
	}
	return more
}

// apart returns advice for a run in which faults of the kinds in obstacles were in the way of those of another kind.
func apart(m store.Manifest, kind string, obstacles []string) tip {
	rest := slices.DeleteFunc(slices.Clone(m.Nemesis), func(k string) bool { return k != kind && slices.Contains(obstacles, k) })
	if len(rest) == len(m.Nemesis) {
		return tip{text: fmt.Sprintf("a longer --interval (currently %v), so that %s faults do not overlap", m.Interval, kind)}
	}
	kinds := strings.Join(rest, ",")
	return tip{fmt.Sprintf("--nemesis %s, so that no other fault is in the way of %s", kinds, kind), "nemesis", kinds}
}

// takesNodesFlag reports whether --nodes sets the size of the run's cluster. A compose file sets its own.
func takesNodesFlag(m store.Manifest) bool {
	return !slices.ContainsFunc(m.Services, func(service string) bool { return service != realsystem.ImageRole })
}

// triggerAdvice returns advice for a run in which no fault fell on an event of the trigger leader, log
// or send. a is the anomaly that says so.
func triggerAdvice(m store.Manifest, on string, a checker.Anomaly) (more []string) {
	switch events, _ := fact.Events.In(a.Facts); {
	case on == nemesis.OnSend && m.Schedule:
		return []string{"targets in the schedule that send to params.trigger.to, or a longer params.trigger.within"}
	case on == nemesis.OnSend && m.Aim != "":
		return []string{fmt.Sprintf("an --aim at victims that send to the trigger's receiver (currently %s)", m.Aim)}
	case on == nemesis.OnSend:
		return []string{"victims that send to the trigger's receiver, such as --aim app with --trigger send:db"}
	case m.Schedule:
		return []string{"an earlier fault in the schedule that causes the event, or a longer params.trigger.within"}
	case events > 0:
		if !injectsAny(m, nemesis.Pause, nemesis.Partition) {
			more = append(more, "pause or partition in --nemesis, which end fast enough to leave room at the event")
		}
		if m.Budget != "all" {
			more = append(more, fmt.Sprintf("a larger --budget (currently %s), or more nodes", m.Budget))
		}
		return more
	case on == nemesis.OnLeader:
		if !injectsAny(m, nemesis.Kill, nemesis.Partition) {
			more = append(more, "a fault in --nemesis that deposes the leader, such as kill or partition")
		}
		return append(more, fmt.Sprintf("a longer --interval (currently %v), if a failover takes long", m.Interval))
	}
	return []string{"another pattern: the nodes' logs are in nodes/NODE/" + store.NodeLogName + ", and lines before the first operation do not count"}
}

// injectsAny reports whether the run has faults of one of the kinds.
func injectsAny(m store.Manifest, kinds ...nemesis.Kind) bool {
	return slices.ContainsFunc(kinds, func(k nemesis.Kind) bool { return slices.Contains(m.Nemesis, string(k)) })
}

// noneSucceeded reports whether a has counted successful operations, and found none.
func noneSucceeded(a checker.Anomaly) bool {
	succeeded, counted := fact.Succeeded.In(a.Facts)
	return counted && succeeded == 0
}

// aimsAtMajority reports whether a part of the aim selects more than half of the nodes.
func aimsAtMajority(aim string) bool {
	return slices.ContainsFunc(strings.Split(aim, ";"), func(part string) bool {
		victims := strings.TrimSpace(part[strings.IndexByte(part, '=')+1:])
		return victims == "all" || victims == "majority"
	})
}

// exceedsMinority reports whether the run's budget lets more than a minority of all nodes be out of service.
func exceedsMinority(m store.Manifest) bool {
	return slices.ContainsFunc(strings.Split(m.Budget, ";"), func(limit string) bool {
		limit = strings.TrimSpace(limit)
		n, err := strconv.Atoi(limit)
		return limit == "all" || err == nil && 2*n >= m.Nodes
	})
}

// keepServing returns advice for a run whose faults have left too few nodes to answer. It names no
// flags that the run has already, and never both a smaller and a larger budget.
func keepServing(m store.Manifest, overloaded bool) []tip {
	const spare = "--aim at nodes that the system can do without"
	smaller := fmt.Sprintf("a smaller --budget (currently %s)", m.Budget)
	ownSystem := !targetkind.Of(m).KnownTolerance
	listsMany := strings.Contains(m.Aim, ",") && 2*(strings.Count(m.Aim, ",")+1) >= m.Nodes
	mayNeedBudget := aimsAtMajority(m.Aim) || listsMany && exceedsMinority(m) // a smaller budget may forbid the aim
	switch {
	case len(m.Nemesis) == 0:
		return nil
	case m.Schedule:
		return []tip{{text: "faults with fewer victims in the schedule"}}
	case aimsAtMajority(m.Aim) && ownSystem: // a smaller budget would forbid this aim
		return []tip{{text: fmt.Sprintf("%s (currently %s)", spare, m.Aim)}}
	case !ownSystem && mayNeedBudget && m.Nodes > 2:
		return []tip{{fmt.Sprintf("--aim one (currently %s), so that enough nodes are left to answer", m.Aim), "aim", "one"}}
	case exceedsMinority(m) && ownSystem:
		return []tip{{text: spare}, {text: smaller}}
	case ownSystem:
		return []tip{{text: spare + ", or --aim all --budget all: then operations after a restart count"}}
	case exceedsMinority(m) && m.Aim != "one" && m.Nodes > 2:
		return []tip{{smaller + ", so that enough nodes are left to answer", "budget", "minority"}}
	case m.Aim == "" && m.Nodes > 2 && slices.ContainsFunc(m.Nemesis, faultkind.Restarts): // a brief restart is outside of the budget
		return []tip{{"--aim one, so that each fault hits a single node and more operations succeed", "aim", "one"}}
	case overloaded: // the advice is fewer nodes
		return nil
	}
	return []tip{{text: fmt.Sprintf("more --nodes (currently %d), so that enough are left to answer", m.Nodes)}}
}
