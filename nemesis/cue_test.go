package nemesis

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
)

// An election is a cluster that elects the next node as its leader, once a fault has struck the
// present one. Each injection and each cure takes 100 ms, and a client succeeds every 50 ms.
type election struct {
	*testing.T
	seed    uint64
	nodes   []string
	timeout time.Duration   // from a fault at the leader to the next one; 0: the leader stays
	lines   []histories.Op  // events that occur by themselves
	history []histories.Op  // without the client's operations
	check   func(f []Fault) // called with the faults in force after each injection; may be nil
}

func event(at histories.Time, node, on string) histories.Op {
	return histories.Op{Time: at, Process: histories.World, Type: histories.Info, F: histories.TriggerRecord, Node: node, Value: histories.Encode(histories.Trigger{On: on})}
}

func (e *election) run(g gen.Generator, nemeses []histories.Process) {
	ctx := gen.NewContext(e.seed, e.nodes, 1, nemeses, nil)
	coming, leader := slices.Clone(e.lines), 0
	var inForce []Fault
	for {
		players := make([]histories.Player, len(e.nodes))
		if leader >= 0 {
			players[leader] = histories.Player{Node: e.nodes[leader], Plays: "leader"}
		}
		ctx = ctx.WithRoles(players)
		op, rest, at, err := gen.AskTwice(g, ctx)
		if err != nil || op == nil && rest != nil && at != 0 && at <= ctx.Time {
			e.Fatalf("seed %d: at %v the generator waits for %v: %v", e.seed, ctx.Time, at, err)
		}
		slices.SortStableFunc(coming, func(a, b histories.Op) int { return int(a.Time - b.Time) })
		switch g = rest; {
		case op != nil:
			done := *op
			done.Type, done.Time = histories.OK, op.Time.Add(50*time.Millisecond)
			if f, _ := histories.Decode[Fault](*op); op.Process.Nemesis() {
				done.Time, done.Value = op.Time.Add(100*time.Millisecond), histories.Encode(Evidence{ID: f.ID, Verified: true})
				if op.F == histories.Inject {
					if inForce = append(inForce, must(Decode(*op))); e.check != nil {
						e.check(inForce)
					}
				}
				if e.timeout > 0 && leader >= 0 && f.Kind.Disabling() && slices.Contains(f.Targets, e.nodes[leader]) {
					coming, leader = append(coming, event(op.Time.Add(e.timeout), e.nodes[(leader+1)%len(e.nodes)], OnLeader)), -1
				}
			}
			coming = append(coming, done)
		case g == nil:
			return
		case len(coming) > 0 && (at == 0 || coming[0].Time <= at):
			op, coming = &coming[0], coming[1:]
			op = new(*op)
			if eventOf(*op) == OnLeader {
				leader = slices.Index(e.nodes, op.Node)
			}
			if seen, _ := histories.Decode[Evidence](*op); op.F == histories.Cure {
				inForce = slices.DeleteFunc(inForce, func(f Fault) bool { return f.ID == seen.ID })
			}
		case at == 0:
			e.Fatalf("seed %d: at %v the generator waits, and nothing will happen", e.seed, ctx.Time)
		default:
			ctx.Time = at
			continue
		}
		ctx = ctx.After(*op)
		if g = gen.Tell(g, ctx, *op); !op.Process.Client() {
			e.history = append(e.history, *op)
		}
	}
}

func (e *election) play(p Plan) {
	e.nodes = p.Nodes
	e.run(p.With(gen.Clients(gen.Repeat(gen.Of(gen.Op{F: "read"})))), p.Processes())
}

// injections returns the faults that fell on an event, and the others. The event of each must be in
// the history, at the node and the time that the fault names.
func (e *election) injections() (triggered, timed []Fault) {
	for i, op := range e.history {
		if op.F != histories.Inject || op.Type != histories.Invoke {
			continue
		}
		f := must(Decode(op))
		t := f.Params.Trigger
		if t == nil {
			timed = append(timed, f)
			continue
		}
		triggered = append(triggered, f)
		if !slices.ContainsFunc(e.history[:i], func(ev histories.Op) bool {
			return eventOf(ev) == t.String() && ev.Node == t.Node && ev.Time.Add(time.Duration(t.Late)) == op.Time
		}) {
			e.Errorf("seed %d: no event fits %s", e.seed, op.Value)
		}
	}
	return triggered, timed
}

func triggeredPlan(nodes int, flag string, kinds ...Kind) Plan {
	p := pacedPlan(nodes, kinds...)
	p.Triggers, p.Budget = must(ParseTriggers([]string{flag}, kinds)), must(ParseBudget("minority", p.Cluster))
	return p
}

// A calm cluster elects nobody. So the schedule must depose leaders itself, and make room in the
// budget for the fault at the new one.
func TestFaultsFallOnNewLeaders(t *testing.T) {
	for _, c := range []struct {
		nodes   int
		flag    string
		kinds   []Kind
		timeout time.Duration
		late    time.Duration // the longest time from an event to its fault
	}{
		{3, "leader", []Kind{Kill}, time.Second, 0},                       // the old leader is back before the election
		{5, "leader", []Kind{Pause}, time.Second, 0},                      // the second process injects
		{3, "leader", []Kind{Pause}, time.Second, 100 * time.Millisecond}, // the cure comes first
		{3, "leader", []Kind{Partition}, time.Second, 100 * time.Millisecond},
		{3, "leader", []Kind{Kill}, 50 * time.Millisecond, 650 * time.Millisecond}, // the event precedes the evidence
		{3, "kill=leader", []Kind{Kill, Partition}, time.Second, cueLife},
		{3, "leader", []Kind{Clock, Kill, Partition, Pause}, time.Second, cueLife},
	} {
		struck := map[Kind]bool{}
		for seed := range uint64(5) {
			p := triggeredPlan(c.nodes, c.flag, c.kinds...)
			e := &election{T: t, seed: seed, timeout: c.timeout}
			e.check = func(inForce []Fault) {
				if !p.Budget.Allows(p.Cluster, inForce...) {
					t.Errorf("%+v, seed %d: the budget has no room for %+v", c, seed, inForce)
				}
			}
			e.play(p)
			triggered, _ := e.injections()
			if len(triggered) < 2 {
				t.Errorf("%+v, seed %d: %d faults fell on an event:\n%s", c, seed, len(triggered), transcript(e.history))
			}
			for _, f := range triggered {
				struck[f.Kind] = true
				if on := f.Params.Trigger; !slices.Equal(f.Targets, []string{on.Node}) || time.Duration(on.Late) > c.late {
					t.Errorf("%+v, seed %d: fault %s strikes %v at %+v", c, seed, f.ID, f.Targets, on)
				}
			}
		}
		if want := len(triggeredPlan(c.nodes, c.flag, c.kinds...).Triggers); len(struck) != want {
			t.Errorf("%+v: only %v fell on an event, want %d kinds", c, struck, want)
		}
	}
}

func TestAimPrevailsOverTheNodeOfAnEvent(t *testing.T) {
	p := triggeredPlan(5, "kill=leader", Kill, Pause)
	p.Aim = must(ParseAim("kill=!primaries; pause=primaries", p.Cluster))
	e := &election{T: t, timeout: time.Second}
	e.play(p)
	triggered, _ := e.injections()
	spared := func(f Fault) bool { return !slices.Contains(f.Targets, f.Params.Trigger.Node) }
	if len(triggered) == 0 || len(slices.DeleteFunc(triggered, spared)) > 0 {
		t.Errorf("want kills of other nodes than the new leader:\n%s", transcript(e.history))
	}
}

// Without an event, kinds that can provoke one go on at drawn times, and no fault claims a trigger.
func TestFaultsWithoutAnEvent(t *testing.T) {
	e := &election{T: t, lines: []histories.Op{event(20e9, "n1", "log:other")}}
	e.play(triggeredPlan(3, "log:snapshot", Kill, Clock))
	triggered, timed := e.injections()
	if len(triggered) > 0 || len(timed) < 3 || slices.ContainsFunc(timed, func(f Fault) bool { return f.Kind == Clock }) {
		t.Errorf("want only kills without a trigger:\n%s", transcript(e.history))
	}
}

// A line that comes all the time must not keep other kinds from their faults.
func TestFrequentLinesLeaveRoom(t *testing.T) {
	for seed := range uint64(3) {
		e := &election{T: t, seed: seed}
		for at := histories.Time(1); at < 60e9; at += 1e8 {
			e.lines = append(e.lines, event(at, "n2", "log:x"))
		}
		e.play(triggeredPlan(3, "kill=log:x", Kill, Pause, Delay))
		triggered, timed := e.injections()
		count := map[Kind]int{}
		for _, f := range slices.Concat(triggered, timed) {
			count[f.Kind]++
		}
		if min(len(triggered), count[Pause], count[Delay]) < 2 {
			t.Errorf("seed %d: %d faults fell on a line, and all faults are %v", seed, len(triggered), count)
		}
	}
}

func TestScriptAwaitsEvents(t *testing.T) {
	second := histories.Duration(time.Second)
	script := func(on Trigger) []histories.Op {
		k := kill("k", "n2")
		k.Params.Trigger = &on
		p := Fault{ID: "p", Kind: Pause, Targets: []string{"n1"}}
		return []histories.Op{at(1, InjectOp(p)), at(4, CureOp(p)), at(5, InjectOp(k)), at(7, CureOp(k))}
	}
	recorded := Trigger{On: OnLog, Pattern: "x", Node: "n2", Waited: 4 * second, Late: second}
	for _, c := range []struct {
		name  string
		on    Trigger
		lines []histories.Op
		until histories.Time
		want  string
	}{
		{"a late event", recorded, []histories.Op{event(9e9, "n3", "log:x")}, 30e9, "1 +p n1, 9 -p, 10 +k n3 at n3, 12 -k"},
		{"an early event", recorded, []histories.Op{event(2e9, "n2", "log:x")}, 30e9, "1 +p n1, 2 -p, 3 +k n2 at n2, 5 -k"},
		{"an event before its cause", recorded, []histories.Op{event(5e8, "n3", "log:x"), event(6e9, "n2", "log:x")}, 0, "1 +p n1, 6 -p, 7 +k n2 at n2, 9 -k"},
		{"another event", recorded, []histories.Op{event(6e9, "n3", "log:y")}, 30e9, "1 +p n1, 14 -p, 15 +k n2, 17 -k"},
		{"the time limit", recorded, nil, 8e9, "1 +p n1, 8 -p"},
		{"written by hand", Trigger{On: OnLog, Pattern: "x"}, []histories.Op{event(45e8, "n3", "log:x"), event(6e9, "n3", "log:x")}, 30e9, "1 +p n1, 4 -p, 6 +k n2 at n3, 8 -k"},
		{"its own limit", Trigger{On: OnLeader, Within: second}, nil, 30e9, "1 +p n1, 4 -p, 6 +k n2, 8 -k"},
	} {
		e := &election{T: t, nodes: names(3), lines: c.lines}
		ops := script(c.on)
		e.run(Script(ops, c.until), ScriptProcesses(ops))
		e.injections()
		var got []string
		for _, op := range e.history {
			f, _ := histories.Decode[Fault](op)
			switch seconds := op.Time.Duration().Seconds(); {
			case op.Type != histories.Invoke:
			case op.F == histories.Cure:
				got = append(got, fmt.Sprintf("%g -%s", seconds, f.ID))
			case f.Params.Trigger != nil:
				got = append(got, fmt.Sprintf("%g +%s %s at %s", seconds, f.ID, f.Targets[0], f.Params.Trigger.Node))
			default:
				got = append(got, fmt.Sprintf("%g +%s %s", seconds, f.ID, f.Targets[0]))
			}
		}
		if s := strings.Join(got, ", "); s != c.want {
			t.Errorf("%s: got %s, want %s", c.name, s, c.want)
		}
	}
}
