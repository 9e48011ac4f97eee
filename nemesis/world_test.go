package nemesis

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
)

// world is a small simulation that runs a generator of faults. Injections and cures
// take some time, and outcome determines their results.
type world struct {
	testing.TB
	seed      uint64
	nodes     []string
	clients   int
	failed    func(now histories.Time, node string) bool // nil: no node fails for good
	nemeses   []histories.Process
	primary   string
	primaries func(histories.Time) []string
	latency   func(*rand.Rand, histories.Op) time.Duration
	outcome   func(r *rand.Rand, op histories.Op) histories.Type
	// check is called after every step with the faults that may be in force. curing
	// has the IDs of those that are being cured, or should have been.
	check func(now histories.Time, inForce []Fault, curing map[string]bool)
}

func newWorld(t testing.TB, seed uint64, p Plan) *world {
	return &world{
		TB: t, seed: seed, nodes: p.Nodes, primary: p.Primary, nemeses: p.Processes(),
		primaries: func(now histories.Time) []string {
			leader := int(now/histories.Time(5*time.Second)) % (len(p.Nodes) + 1)
			return p.Nodes[min(leader, len(p.Nodes)):min(leader+1, len(p.Nodes))]
		},
		latency: func(r *rand.Rand, _ histories.Op) time.Duration {
			return time.Duration(r.Int64N(int64(200 * time.Millisecond)))
		},
		outcome: func(*rand.Rand, histories.Op) histories.Type { return histories.OK },
		check:   func(histories.Time, []Fault, map[string]bool) {},
	}
}

// run returns all invocations and completions until the generator ends, or until the
// given time.
func (w *world) run(g gen.Generator, until time.Duration) []histories.Op {
	r := rand.New(rand.NewPCG(w.seed, 1))
	ctx := gen.NewContext(w.seed, w.nodes, w.clients, w.nemeses, nil)
	var history, flying []histories.Op
	var inForce []Fault
	var damaged []string
	cures := map[string]bool{}
	for steps := 0; ; steps++ {
		if steps > 1e5 {
			w.Fatalf("seed %d: the generator does not let time pass beyond %s", w.seed, ctx.Time)
		}
		var players []histories.Player
		for _, n := range w.nodes {
			p := histories.Player{Node: n, Failed: w.failed != nil && w.failed(ctx.Time, n), Damaged: slices.Contains(damaged, n)}
			if slices.Contains(w.primaries(ctx.Time), n) {
				p.Plays = w.primary
			}
			players = append(players, p)
		}
		ctx = ctx.WithRoles(players)
		op, rest, at, err := gen.AskTwice(g, ctx)
		if err != nil {
			w.Fatalf("seed %d: %v", w.seed, err)
		}
		if op == nil {
			g = rest
		}
		slices.SortStableFunc(flying, func(a, b histories.Op) int { return int(a.Time - b.Time) })
		switch {
		case len(flying) > 0 && (flying[0].Time <= ctx.Time || op == nil && (at == 0 || flying[0].Time <= at)):
			done := flying[0]
			flying = flying[1:]
			ctx = ctx.After(done)
			f, _ := histories.Decode[Fault](done)
			if done.F == histories.Inject && done.Type == histories.Fail || done.F == histories.Cure && done.Type == histories.OK {
				inForce = slices.DeleteFunc(inForce, func(o Fault) bool { return o.ID == f.ID })
			}
			g = gen.Tell(g, ctx, done)
			history = append(history, done)
		case op == nil && (g == nil || at >= histories.Time(until)):
			return history
		case op == nil && at <= ctx.Time:
			w.Fatalf("seed %d: at %s the generator waits for %s, and nothing will happen", w.seed, ctx.Time, at)
		case op == nil:
			ctx.Time = at
		default:
			ctx = ctx.After(*op)
			g = gen.Tell(rest, ctx, *op)
			history = append(history, *op)
			if op.F == histories.Cure {
				f, _ := Decode(*op)
				cures[f.ID] = true
			}
			if op.F == histories.Inject {
				f, err := Decode(*op)
				if err := errors.Join(err, f.On(w.nodes)); err != nil {
					w.Fatalf("seed %d: %v", w.seed, err)
				}
				if inForce = append(inForce, f); f.Kind == Corrupt {
					damaged = append(damaged, f.Targets...)
				}
			}
			done := *op
			done.Time, done.Type = op.Time.Add(w.latency(r, *op)), w.outcome(r, *op)
			flying = append(flying, done)
		}
		w.check(ctx.Time, inForce, cures)
	}
}

// names returns the names of n nodes.
func names(n int) []string {
	var nodes []string
	for i := range n {
		nodes = append(nodes, fmt.Sprintf("n%d", i+1))
	}
	return nodes
}

// group returns a cluster of n nodes, one of which can lead and transfer the lead.
func group(n int) Cluster {
	return Cluster{Nodes: names(n), Primary: "leader", Admin: []Admin{{F: "transfer"}}}
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// transcript returns the invocations, and the completions that are not ok, as text.
func transcript(ops []histories.Op) string {
	s := ""
	for _, op := range ops {
		if op.Type == histories.Invoke {
			s += fmt.Sprintf("%9.3fs %-6s %s\n", time.Duration(op.Time).Seconds(), op.F, op.Value)
		} else if op.Type != histories.OK {
			s += fmt.Sprintf("%9.3fs %-6s … %s\n", time.Duration(op.Time).Seconds(), op.F, op.Type)
		}
	}
	return s
}

func latency(d time.Duration) func(*rand.Rand, histories.Op) time.Duration {
	return func(*rand.Rand, histories.Op) time.Duration { return d }
}

// outcomeFailing makes the operations of the fault with that ID fail. All others
// succeed.
func outcomeFailing(id string) func(*rand.Rand, histories.Op) histories.Type {
	return func(_ *rand.Rand, op histories.Op) histories.Type {
		if f, _ := histories.Decode[Fault](op); id != "" && f.ID == id {
			return histories.Fail
		}
		return histories.OK
	}
}
