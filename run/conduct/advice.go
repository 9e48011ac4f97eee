package conduct

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/fact"
	"github.com/torture-harness/torture/internal/faultkind"
	"github.com/torture-harness/torture/internal/real/realsystem"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/nemesis/ledger"
	"github.com/torture-harness/torture/run"
)

// advice returns changes to the flags of a run that got no verdict because too little
// happened, or because its machine was overloaded. It follows from the kinds and facts of the
// anomalies of health.Stats. keepsUp is false if clients issued fewer requests than the flag
// rate asks for, so that a higher one would change nothing. extended is true if the run went
// on after its time limit.
func advice(tr *run.Trial, r checker.Result, keepsUp, extended bool) []string {
	m := tr.Manifest
	var more, unseen []string
	overloaded := r.Excused() && r.Verdict != checker.Invalid
	if overloaded {
		more = []string{"a machine with less other work"}
		if m.Nodes > 1 && takesNodesFlag(m) {
			more = append(more, fmt.Sprintf("fewer --nodes (now %d)", m.Nodes))
		}
		more = append(more, fmt.Sprintf("a lower --rate (now %g/s)", m.Rate))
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
	longer := fmt.Sprintf("a longer --time-limit (now %v)", m.TimeLimit)
	if extended {
		longer = fmt.Sprintf("a longer --time-limit (now up to %v)", m.TimeLimitMax)
	}
	fewerKinds := fmt.Sprintf("fewer kinds of faults in --nemesis (now %d)", len(m.Nemesis))
	if slices.ContainsFunc(r.Anomalies, neverInjected) {
		fewerKinds += ": they take turns"
	}
	if has("few-operations") || has("no-operations") {
		none := slices.ContainsFunc(r.Anomalies, func(a checker.Anomaly) bool {
			return strings.HasPrefix(a.Kind, "few-operations") && noneSucceeded(a)
		})
		lostMajority := m.Services == nil && aimsAtMajority(m.Aim) && exceedsMinority(m)
		if none || lostMajority {
			more = append(more, keepServing(m, overloaded)...)
		}
		if more = append(more, longer); keepsUp && !overloaded {
			more = append(more, fmt.Sprintf("a higher --rate (now %g/s)", m.Rate))
		}
		if len(m.Nemesis) > 1 && !m.Schedule {
			more = append(more, fewerKinds)
		}
	}
	doctor := ""
	for _, a := range r.Anomalies {
		family, kind, _ := strings.Cut(a.Kind, ":")
		points, pointless := fact.Points.In(a.Facts)
		switch {
		case fact.NoLeader.In(a.Facts):
			more = append(more, "another probe leader: "+store.LogName+" has each node's answer to this one", "another --aim (now "+m.Aim+")")
		case family == "trigger-not-fired" && kind != nemesis.OnDisk:
			more = append(append(more, triggerAdvice(m, kind, a)...), longer)
		case family == "fault-not-cured" && tr.System != nil && ledger.TakesDown(nemesis.Kind(kind)):
			more = append(more, "the nodes' logs, which may show why a node did not answer after its restart", "a longer boot time, if it restarts slowly")
		case neverInjected(a) && has("trigger-not-fired"): // the kind has waited for its event
		case neverInjected(a) && !m.Schedule:
			more = append(more, longer, fmt.Sprintf("a shorter --interval (now %v)", m.Interval))
			if len(m.Nemesis) > 1 {
				more = append(more, fewerKinds)
			}
		case a.Kind == "fault-not-verified:power" && noneSucceeded(a):
			more = append(more, "report.html, which shows why no write succeeded before the power loss", longer)
		case pointless && points > 0:
			more = append(more, "report.html, which names the crash point that each fault has waited for", fmt.Sprintf("a higher --rate (now %g/s)", m.Rate))
		case pointless, fact.NoWrites.In(a.Facts):
			more = append(more, "a volume at the directory in which the system keeps its data: x-torture.data in a compose file, or --data with --image")
		case fact.NoTraffic.In(a.Facts) && faultkind.Of(kind).Connections:
			more = append(more, "an --aim at services that call each other, over lasting connections for blackhole", fmt.Sprintf("a higher --rate (now %g/s)", m.Rate), longer)
		case fact.NoTraffic.In(a.Facts):
			more = append(more, "the nodes' logs, which may show why they do not talk to each other")
		case a.Kind == "fault-not-verified:stop" && m.Services != nil:
			more = append(more, "init: true, stop_signal or stop_grace_period in the compose file, so that a node ends when it is asked to")
		case family == "fault-not-verified" && !tr.Place.InProcess():
			unseen = append(unseen, kind)
			doctor = "torture doctor, which tells what can be done here, and "
		case family == "fault-not-verified":
			unseen = append(unseen, kind)
		case family == "never-ok":
			more = append(more, fmt.Sprintf("report.html, which shows why no %s operation succeeded", kind), longer)
		case family == "final-never-ok":
			more = append(more, fmt.Sprintf("a longer --recovery (now %v)", m.Recovery), fmt.Sprintf("a longer --timeout (now %v)", m.Timeout))
		}
	}
	if len(unseen) > 0 {
		more = append(more, doctor+"report.html, which shows what the victims saw in place of "+strings.Join(unseen, ", "))
	}
	var unique []string
	for _, s := range more {
		if !slices.Contains(unique, s) {
			unique = append(unique, s)
		}
	}
	return unique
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
		return []string{fmt.Sprintf("an --aim at victims that send to the trigger's receiver (now %s)", m.Aim)}
	case on == nemesis.OnSend:
		return []string{"victims that send to the trigger's receiver, such as --aim app with --trigger send:db"}
	case m.Schedule:
		return []string{"an earlier fault in the schedule that causes the event, or a longer params.trigger.within"}
	case events > 0:
		if !injectsAny(m, nemesis.Pause, nemesis.Partition) {
			more = append(more, "pause or partition in --nemesis, which end fast enough to leave room at the event")
		}
		if m.Budget != "all" {
			more = append(more, fmt.Sprintf("a larger --budget (now %s), or more nodes", m.Budget))
		}
		return more
	case on == nemesis.OnLeader:
		if !injectsAny(m, nemesis.Kill, nemesis.Partition) {
			more = append(more, "a fault in --nemesis that deposes the leader, such as kill or partition")
		}
		return append(more, fmt.Sprintf("a longer --interval (now %v), if a failover takes long", m.Interval))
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
// flags that the run has already, and never both a smaller and a larger budget. Package cli recognizes
// the beginnings "--aim one" and "a smaller --budget", to suggest the next command.
func keepServing(m store.Manifest, overloaded bool) []string {
	const spare = "--aim at nodes that the system can do without"
	smaller := fmt.Sprintf("a smaller --budget (now %s)", m.Budget)
	ownSystem := m.Services != nil
	listsMany := strings.Contains(m.Aim, ",") && 2*(strings.Count(m.Aim, ",")+1) >= m.Nodes
	mayNeedBudget := aimsAtMajority(m.Aim) || listsMany && exceedsMinority(m) // a smaller budget may forbid the aim
	switch {
	case len(m.Nemesis) == 0:
		return nil
	case m.Schedule:
		return []string{"faults with fewer victims in the schedule"}
	case aimsAtMajority(m.Aim) && ownSystem: // a smaller budget would forbid this aim
		return []string{fmt.Sprintf("%s (now %s)", spare, m.Aim)}
	case !ownSystem && mayNeedBudget && m.Nodes > 2:
		return []string{fmt.Sprintf("--aim one (now %s), so that enough nodes are left to answer", m.Aim)}
	case exceedsMinority(m) && ownSystem:
		return []string{spare, smaller}
	case ownSystem:
		return []string{spare + ", or --aim all --budget all: then operations after a restart count"}
	case exceedsMinority(m) && m.Aim != "one" && m.Nodes > 2:
		return []string{smaller + ", so that enough nodes are left to answer"}
	case m.Aim == "" && m.Nodes > 2 && injectsAny(m, nemesis.Kill, nemesis.Power, nemesis.Stop): // a brief restart is outside of the budget
		return []string{"--aim one, so that no fault strikes several nodes at once"}
	case overloaded: // the advice is fewer nodes
		return nil
	}
	return []string{fmt.Sprintf("more --nodes (now %d), so that enough are left to answer", m.Nodes)}
}
