package explore

import (
	"context"
	crand "crypto/rand"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets"
)

// A toy is a node whose handlers a test supplies. Its state is one number.
type toy struct {
	N    int
	code *handlers
}

type handlers struct {
	start   func(*toy, *node.Env)
	request func(*toy, *node.Env, node.Request)
	receive func(*toy, *node.Env, node.ID, ping)
	timer   func(*toy, *node.Env, string)
}

type ping struct{ N int }

func (t *toy) Start(env *node.Env) {
	if t.code.start != nil {
		t.code.start(t, env)
	}
}

func (t *toy) Request(env *node.Env, r node.Request) {
	if t.code.request != nil {
		t.code.request(t, env, r)
	}
}

func (t *toy) Receive(env *node.Env, from node.ID, m any) { t.code.receive(t, env, from, m.(ping)) }
func (t *toy) Timer(env *node.Env, name string)           { t.code.timer(t, env, name) }

// toyTarget returns a target whose checker reports each record named bad, as the anomaly lost.
func toyTarget(code handlers) targets.Target {
	return targets.Target{
		Name: "toy", Messages: node.Messages(ping{}),
		Nodes:       []targets.Role{{Name: "toy", Count: 2, Grows: true, Min: 1, New: func(node.Options) node.Node { return &toy{code: &code} }}},
		Exploration: targets.Exploration{Opaque: map[string]string{"code": "the handlers"}},
		Workloads: []targets.Workload{{
			Name: "poke",
			Menu: func(targets.Params, string, int) []gen.Op { return []gen.Op{{F: "poke"}} },
			Checker: func(targets.Params) checker.Checker {
				return checker.Func(func(_ context.Context, h histories.History) checker.Result {
					f := checker.Find(checker.Declaration{Name: "toy", Kinds: []string{"lost"}})
					for i := range h.Len() {
						switch h.F(i) {
						case "bad":
							f.Addf("lost", []int{i}, "op %d is bad", i)
						case "unclear":
							f.Undecided("it is unclear")
						}
					}
					return f.Result()
				})
			},
		}},
	}
}

func badIf(env *node.Env, bad bool) {
	if bad {
		env.Record("bad", nil)
	}
}

func TestToys(t *testing.T) {
	outside := 0 // state that a node keeps outside of itself
	for _, c := range []struct {
		name   string
		code   handlers
		bounds Bounds
		want   string // part of the output or the error
	}{{
		"a message arrives twice",
		handlers{
			start:   func(_ *toy, env *node.Env) { env.BroadcastOthers(ping{}) },
			receive: func(t *toy, env *node.Env, _ node.ID, _ ping) { t.N++; badIf(env, t.N == 2) },
		}, Bounds{Nodes: 2}, "INVALID: a shortest violation has 2 events",
	}, {
		"a node crashes during its first start",
		handlers{start: func(_ *toy, env *node.Env) {
			badIf(env, len(env.Keys("")) == 1)
			env.Write("a", 1)
			env.Write("b", 1)
		}}, Bounds{Nodes: 1, Faults: 1}, "1.  n1 starts\n        n1 writes\n        n1 crashes\n  2.  n1 restarts",
	}, {
		"a node crashes again during its restart",
		handlers{start: func(_ *toy, env *node.Env) {
			if badIf(env, len(env.Keys("")) == 1); env.Life > 1 {
				env.Write("a", 1)
				env.Write("b", 1)
			}
		}}, Bounds{Nodes: 1, Faults: 2}, "INVALID: a shortest violation has 3 events",
	}, {
		"a batch is atomic",
		handlers{start: func(_ *toy, env *node.Env) {
			badIf(env, len(env.Keys("")) == 1)
			env.Batch(node.Put("a", 1), node.Put("b", 1))
		}}, Bounds{Nodes: 1, Ops: 1, Faults: 2}, "VALID",
	}, {
		"a timer does not overtake a shorter one that was set before",
		handlers{
			start: func(_ *toy, env *node.Env) { env.After(time.Second, "short"); env.After(time.Minute, "long") },
			timer: func(t *toy, env *node.Env, name string) { t.N++; badIf(env, name == "long" && t.N == 1) },
		}, Bounds{Nodes: 1, Ops: 1}, "VALID",
	}, {
		"nor one that was set in the same step",
		handlers{
			start: func(_ *toy, env *node.Env) { env.After(time.Minute, "long"); env.After(time.Second, "short") },
			timer: func(t *toy, env *node.Env, name string) { t.N++; badIf(env, name == "long" && t.N == 1) },
		}, Bounds{Nodes: 1, Ops: 1}, "VALID",
	}, {
		"time passes for a node without timers",
		handlers{request: func(_ *toy, env *node.Env, _ node.Request) { badIf(env, env.Now > time.Minute) }},
		Bounds{Nodes: 1, Ops: 1}, "1.  time passes until the clock of n1 shows 1h0m0s",
	}, {
		"a search with a clock is not exhaustive",
		handlers{request: func(_ *toy, env *node.Env, _ node.Request) { badIf(env, env.Now > 24*time.Hour) }},
		Bounds{Nodes: 1, Ops: 1}, "UNKNOWN",
	}, {
		"a timer that changes only memory fires",
		handlers{
			start:   func(t *toy, env *node.Env) { t.N = int(env.Now); env.After(time.Second, "expire") },
			timer:   func(t *toy, _ *node.Env, _ string) { t.N = -1 },
			request: func(t *toy, env *node.Env, _ node.Request) { badIf(env, t.N == -1) },
		}, Bounds{Nodes: 1, Ops: 1}, "INVALID: a shortest violation has 2 events",
	}, {
		"so does a tick",
		handlers{
			start: func(_ *toy, env *node.Env) { env.After(time.Second, "tick") },
			timer: func(t *toy, env *node.Env, _ string) {
				t.N = bit(env.Now > 5*time.Second)
				env.After(time.Second, "tick")
			},
			request: func(t *toy, env *node.Env, _ node.Request) { badIf(env, t.N == 1) },
		}, Bounds{Nodes: 1, Ops: 1}, "INVALID: a shortest violation has 2 events",
	}, {
		"a violation counts although the node turns out to read its clock later",
		handlers{request: func(t *toy, env *node.Env, _ node.Request) {
			if t.N++; t.N == 3 {
				t.N = int(env.Now)
			}
			badIf(env, t.N == 1)
		}}, Bounds{Nodes: 1, Ops: 3}, "INVALID: a shortest violation has 1 event",
	}, {
		"a timer may fire before a shorter one that was set later",
		handlers{
			start:   func(_ *toy, env *node.Env) { env.After(time.Minute, "long") },
			request: func(t *toy, env *node.Env, _ node.Request) { t.N = 1; env.After(time.Second, "short") },
			timer:   func(t *toy, env *node.Env, name string) { badIf(env, name == "long" && t.N == 1); t.N = 0 },
		}, Bounds{Nodes: 1, Ops: 1}, "INVALID: a shortest violation has 2 events",
	}, {
		"a node that reads its clock gets one",
		handlers{
			start: func(t *toy, env *node.Env) { t.N = int(env.Now); env.After(time.Second, "tick") },
			timer: func(t *toy, env *node.Env, _ string) {
				badIf(env, env.Now-time.Duration(t.N) == 20*time.Second)
				env.After(time.Second, "tick")
			},
		}, Bounds{Nodes: 1}, "timers of n1 fire 20 times, until its clock shows 20s",
	}, {
		"a node that counts ticks gets a clock",
		handlers{
			start: func(_ *toy, env *node.Env) { env.After(time.Second, "tick") },
			timer: func(t *toy, env *node.Env, _ string) { t.N++; env.After(time.Second, "tick") },
		}, Bounds{Nodes: 1, Horizon: 30 * time.Second}, "no violation in 31 states",
	}, {
		"draws of one step are combined",
		handlers{request: func(_ *toy, env *node.Env, _ node.Request) {
			a, b := env.Rand("a").IntN(5), env.Rand("b").Float64()
			badIf(env, a == 3 && b < 0.001)
		}}, Bounds{Nodes: 1, Ops: 1}, "INVALID",
	}, {
		"a draw with few results is exhausted",
		handlers{request: func(t *toy, env *node.Env, _ node.Request) { t.N = env.Rand("a").IntN(7) }},
		Bounds{Nodes: 1, Ops: 1}, "VALID: no violation in 8 states",
	}, {
		"a draw with many results is not",
		handlers{request: func(t *toy, env *node.Env, _ node.Request) { t.N = env.Rand("a").IntN(100) }},
		Bounds{Nodes: 1, Ops: 1}, "no state is left, but the random draws of a step have 8 results or more",
	}, {
		"nor are many draws",
		handlers{request: func(_ *toy, env *node.Env, _ node.Request) { env.Rand("a").Perm(9) }},
		Bounds{Nodes: 1, Ops: 1}, "no state is left, but a step makes more than 3 random draws",
	}, {
		"crypto/rand differs between steps, and is not exhausted",
		handlers{request: func(t *toy, env *node.Env, _ node.Request) {
			b := make([]byte, 4)
			crand.Read(b)
			n := int(b[0]) | int(b[1])<<8 | int(b[2])<<16 | int(b[3])<<24
			badIf(env, n == t.N)
			t.N = n
		}}, Bounds{Nodes: 1, Ops: 2}, "no state is left, but nodes read crypto/rand",
	}, {
		"nodes answer each other for ever",
		handlers{
			start:   func(_ *toy, env *node.Env) { env.BroadcastOthers(ping{}) },
			receive: func(_ *toy, env *node.Env, from node.ID, p ping) { env.Send(from, ping{p.N + 1}) },
		}, Bounds{Nodes: 2, Ops: 1}, "no state is left, but nodes send new messages for ever",
	}, {
		"a step that changes no node is in the transcript if its message arrives",
		handlers{
			request: func(_ *toy, env *node.Env, _ node.Request) { env.BroadcastOthers(ping{1}) },
			receive: func(_ *toy, env *node.Env, from node.ID, p ping) {
				if badIf(env, p.N == 2); p.N == 1 {
					env.Send(from, ping{2})
				}
			},
		}, Bounds{Nodes: 2, Ops: 1}, "\n      n2 receives from n1: ping {\"N\":1}\n        n2 sends ping to n1\n  2.  n1 receives",
	}, {
		"a timer that never rests is a livelock",
		handlers{
			start: func(_ *toy, env *node.Env) { env.After(0, "spin") },
			timer: func(_ *toy, env *node.Env, _ string) { env.After(0, "spin") },
		}, Bounds{Nodes: 1}, "livelock",
	}, {
		"a panic is a violation",
		handlers{request: func(*toy, *node.Env, node.Request) { panic("ouch") }},
		Bounds{Nodes: 1, Ops: 1}, "n1 panicked: ouch",
	}, {
		"so is a message to no node",
		handlers{request: func(_ *toy, env *node.Env, _ node.Request) { env.Send("n9", ping{}) }},
		Bounds{Nodes: 1, Ops: 1}, `it sends to "n9", which is no node`,
	}, {
		"so is a second answer",
		handlers{request: func(_ *toy, env *node.Env, r node.Request) { env.Reply(r, 1); env.Reply(r, 2) }},
		Bounds{Nodes: 1, Ops: 1}, "answered-twice: op 5",
	}, {
		"a history without a verdict",
		handlers{request: func(_ *toy, env *node.Env, _ node.Request) { env.Record("unclear", nil) }},
		Bounds{Nodes: 1, Ops: 1}, "a history has no verdict: ",
	}, {
		"a violation that cannot be repeated is an error",
		handlers{request: func(_ *toy, env *node.Env, _ node.Request) { outside++; badIf(env, outside <= 2) }},
		Bounds{Nodes: 1, Ops: 1}, "Nodes must be deterministic",
	}} {
		t.Run(c.name, func(t *testing.T) {
			r, err := Run(t.Context(), toyTarget(c.code), Options{Bounds: c.bounds, Workers: 2})
			got := fmt.Sprint(err)
			if err == nil {
				got = strings.Join(r.Lines(), "\n")
			}
			if !strings.Contains(got, c.want) || c.want == "VALID" && !strings.HasPrefix(got, "VALID") {
				t.Errorf("got\n%s\nwant\n%s", got, c.want)
			}
		})
	}
}

// A power loss keeps any prefix of the unsynced batches, and their notes appear at the next start.
// A target whose guarantees do not cover it gets none.
func TestPowerLoss(t *testing.T) {
	target := toyTarget(handlers{
		start: func(_ *toy, env *node.Env) { env.Record("has", env.Keys("")) },
		request: func(_ *toy, env *node.Env, r node.Request) {
			env.Batch(node.Put("a", 1), node.Note("noted", "a"))
			env.Batch(node.Put("b", 1), node.Note("noted", "b"))
			env.Reply(r, nil)
		},
	})
	afterAnswer := func(j job, h histories.History, _ checker.Result) (s string) {
		answered := false
		for _, op := range h.All() {
			if answered && !j.heal && (op.F == "has" || op.F == "noted") {
				s += op.F + " " + string(op.Value) + ";"
			}
			answered = answered || op.F == "poke" && op.Type == histories.OK
		}
		return s
	}
	o := Options{Bounds: Bounds{Nodes: 1, Ops: 1, Faults: 1}, Workers: 1}
	got, _ := judged(t, target, o, afterAnswer)
	sameSets(t, got, set{`has ["a","b"];`: true, `noted "a";noted "b";has ["a","b"];`: true, `noted "a";has ["a"];`: true, `has ;`: true})

	target.Promises = []targets.Promise{{Workload: "poke", Under: []nemesis.Kind{nemesis.Kill}}}
	got, r := judged(t, target, o, afterAnswer)
	if sameSets(t, got, set{`has ["a","b"];`: true}); len(r.Assumptions) != 1 {
		t.Errorf("got the assumptions %q, want one about power", r.Assumptions)
	}
}

// With a common clock, timers of different nodes fire in the order in which they are due.
func TestCommonClock(t *testing.T) {
	target := toyTarget(handlers{
		start: func(_ *toy, env *node.Env) {
			env.After(map[node.ID]time.Duration{"n1": time.Second, "n2": 2 * time.Second}[env.ID], "lease")
		},
		timer:   func(t *toy, env *node.Env, _ string) { t.N = 1; env.Send("n1", ping{}) },
		receive: func(t *toy, env *node.Env, _ node.ID, _ ping) { badIf(env, t.N == 0) },
	})
	o := Options{Bounds: Bounds{Nodes: 2, Ops: 1, Horizon: time.Minute}, Workers: 1}
	if r := mustRun(t, target, o); r.Verdict != checker.Invalid {
		t.Errorf("without it: got %s, want that the lease of n2 ends first", r.Verdict)
	}
	target.Exploration.CommonClock = []map[string]string{{}}
	if r := mustRun(t, target, o); !strings.HasPrefix(r.Why, "no state is left") {
		t.Errorf("with it: got\n%s", strings.Join(r.Lines(), "\n"))
	}
}

// A permit that needs a fault applies once the explored run has one of this kind.
func TestPermits(t *testing.T) {
	for _, c := range []struct {
		under     nemesis.Kind
		life      int // in which the node does wrong
		forbidden []string
		want      checker.Verdict
	}{
		{nemesis.Partition, 1, nil, checker.Valid},
		{nemesis.Partition, 1, []string{"lost"}, checker.Invalid},
		{nemesis.Clock, 1, nil, checker.Invalid},
		{nemesis.Kill, 1, nil, checker.Invalid},
		{nemesis.Kill, 2, nil, checker.Valid},
		{nemesis.Power, 2, nil, checker.Invalid},
	} {
		target := toyTarget(handlers{start: func(_ *toy, env *node.Env) { badIf(env, env.Life == c.life) }})
		target.Permits = []targets.Permit{{Anomaly: "lost", Under: []nemesis.Kind{c.under}}}
		if r := mustRun(t, target, Options{Bounds: Bounds{Nodes: 1, Ops: 1, Faults: 1}, Forbidden: c.forbidden, Workers: 1}); r.Verdict != c.want {
			t.Errorf("%+v: got %s", c, r.Verdict)
		}
	}
}

// A node that does not answer after the healing breaks the promise to recover.
func TestHealingJudgesRecovery(t *testing.T) {
	target := toyTarget(handlers{request: func(_ *toy, env *node.Env, r node.Request) {
		if env.Life == 1 {
			env.Reply(r, nil)
		}
	}})
	target.Workloads[0].Final = targets.Asked(gen.Op{F: "poke"})
	r := mustRun(t, target, Options{Bounds: Bounds{Nodes: 2, Faults: 1}, Workers: 1})
	if r.Verdict != checker.Invalid || r.Anomalies[0].Kind != "no-recovery" || r.Events != 1 || !r.Trial.Manifest.Explored.Healed {
		t.Errorf("got\n%s\nwant no-recovery after a crash and the healing", strings.Join(r.Lines(), "\n"))
	}
}

// A checker that expects the final operations raises no alarm about a history that lacks them yet.
func TestCheckerOfWholeRuns(t *testing.T) {
	target := toyTarget(handlers{request: func(_ *toy, env *node.Env, r node.Request) { env.Reply(r, nil) }})
	target.Workloads[0].Final = targets.Asked(gen.Op{F: "poke"})
	target.Workloads[0].Checker = func(targets.Params) checker.Checker {
		return checker.Func(func(_ context.Context, h histories.History) checker.Result {
			f := checker.Find(checker.Declaration{Name: "toy", Kinds: []string{"lost"}})
			if !h.Final(h.Len() - 1) {
				f.Addf("lost", nil, "no final operation has an answer")
			}
			return f.Result()
		})
	}
	if r := mustRun(t, target, Options{Bounds: Bounds{Nodes: 1, Ops: 1}, Workers: 1}); r.Verdict != checker.Valid {
		t.Errorf("got\n%s", strings.Join(r.Lines(), "\n"))
	}
}

func TestStateThatIsNotPlain(t *testing.T) {
	target := toyTarget(handlers{start: func(*toy, *node.Env) {}})
	target.Exploration.Opaque = nil
	_, err := Run(t.Context(), target, Options{Bounds: Bounds{Nodes: 1}, Workers: 1})
	if want := "field start of explore.handlers is a func"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}

func TestHandlerThatDoesNotReturn(t *testing.T) {
	release := make(chan bool)
	defer close(release)
	target := toyTarget(handlers{request: func(*toy, *node.Env, node.Request) { <-release }})
	_, err := Run(t.Context(), target, Options{Bounds: Bounds{Nodes: 1, Ops: 1}, Workers: 1, patience: time.Millisecond})
	if want := "a handler of n1 has not returned"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}

// A search of endless states ends by time, by memory, or with its context.
func TestEarlyEnds(t *testing.T) {
	target, endless := setting(t, "2pc")
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	timed, small := endless, endless
	timed.For, small.Memory = time.Millisecond, 1
	for _, c := range []struct {
		ctx  context.Context
		o    Options
		want string
	}{{t.Context(), timed, "the time is up"}, {t.Context(), small, "the memory is used up"}, {cancelled, endless, "the search was interrupted"}} {
		if r, err := Run(c.ctx, target, c.o); err != nil || r.Verdict != checker.Unknown || r.Why != c.want {
			t.Errorf("got %+v, %v, want %q", r, err, c.want)
		}
	}
}

func TestFacesCoverSmallChoices(t *testing.T) {
	for n := 1; n <= faces; n++ {
		var got []int
		for face := range faces {
			got = append(got, rand.New(&dice{luck: luck{draws: []int{face}}}).IntN(n))
		}
		if slices.Sort(got); len(slices.Compact(got)) != n {
			t.Errorf("IntN(%d) gives only %v", n, got)
		}
	}
}

// A replay refuses steps that the nodes cannot take.
func TestImpossibleSteps(t *testing.T) {
	target := toyTarget(handlers{start: func(_ *toy, env *node.Env) { env.Send("n1", ping{1}) }})
	for want, s := range map[string]store.Step{
		`there is no node "n7"`:         {Node: "n7", Kind: "start"},
		`its kind is "jump"`:            {Node: "n1", Kind: "jump"},
		"n1 cannot start":               {Node: "n1", Kind: "start"},
		"n2 is down":                    {Node: "n2", Kind: "request", F: "poke"},
		`has not set the timer "tick"`:  {Node: "n1", Kind: "timer", Timer: "tick"},
		`n1 has not sent ping {"N":2}`:  {Node: "n1", Kind: "receive", From: "n1", Message: `ping {"N":2}`},
		`n1 has not sent ping {"N":1}`:  {Node: "n1", Kind: "receive", From: "n1", Message: `ping {"N":1}`, Nth: 1},
		"the clock of n1 would go from": {Node: "n1", Kind: "wait", At: -1},
		"want no negative numbers":      {Node: "n1", Kind: "crash", Crash: &store.StepCrash{Lost: -1}},
	} {
		tr, err := Options{Bounds: Bounds{Nodes: 2}, Workers: 1}.trial(target)
		if err != nil {
			t.Fatal(err)
		}
		tr.Manifest.Explored.Steps = []store.Step{{Node: "n1", Kind: "start"}, s}
		if err := Repeatable(tr); err == nil || !strings.Contains(err.Error(), "step 2") || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q at step 2", err, want)
		}
	}
}
