package sequence

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

// A world simulates a cluster in which a majority elects a leader. It fails the test if faults exceed
// the budget, or outlast the run.
type world struct {
	*testing.T
	Config
	seed       uint64
	election   time.Duration
	boot       time.Duration
	command    time.Duration // added to each administrative command
	slowness   time.Duration // added to each operation of a client
	stuckAt    time.Duration // from then on, no operation succeeds; 0: never
	unverified bool          // no injection has evidence
	logs       string        // a trigger that fires with each operation of a client; "": none
	unhealed   bool          // no cure is confirmed

	electionsMax int // 0: any number
	firstPoints  int // crash points of the first start; 0: crashes there are refused

	rand    *rand.Rand
	active  []nemesis.Fault
	leader  string
	lost    histories.Time // when the leader was last in service
	leaders []string
	current []string // nodes that have the latest write; one of them wins an election
	struck  []string // for each injection, its kind and whether it struck the leader
}

var allKinds = []string{"clock", "corrupt", "delay", "disk", "kill", "maintenance", "membership", "partition", "pause", "power", "stop"}

func clusterOf(n int) nemesis.Cluster {
	c := nemesis.Cluster{Primary: "leader", Admin: []nemesis.Admin{{F: "compact", At: system.AtTarget}, {F: "remove", Undo: "add", Leaves: true}, {F: "transfer", At: system.AtLeader}}}
	for i := range n {
		c.Nodes, c.Roles = append(c.Nodes, fmt.Sprint("n", i+1)), append(c.Roles, "member")
	}
	c.Roles[n-1] = "last"
	return c
}

func newWorld(t *testing.T, name string, c nemesis.Cluster, given store.Manifest, seed uint64) *world {
	m := Draw(name, c, given, rand.New(rand.NewPCG(seed, 0)))
	budget, err := nemesis.ParseBudget(m.Budget, c)
	w := &world{T: t, seed: seed, election: time.Second, boot: 800 * ms, firstPoints: 4}
	w.Config = Config{Name: name, Points: m.Triggers != nil, Plan: nemesis.Plan{
		Cluster: c, Budget: budget, TimeLimit: m.TimeLimit, MinOps: 5, Interval: time.Second,
		Pace: &nemesis.Pace{Patience: 10 * time.Second, Overtime: max(0, m.TimeLimitMax-m.TimeLimit), Quiet: m.Quiet, Serving: c.Nodes},
	}}
	for _, k := range m.Nemesis {
		w.Kinds = append(w.Kinds, nemesis.Kind(k))
	}
	for _, name := range c.Nodes {
		n := system.Node{Name: name, Data: []string{"/data"}}
		if c.Primary != "" {
			n.Leader = new(system.Probe)
		}
		w.System.Nodes = append(w.System.Nodes, n)
	}
	w.must(errors.Join(err, Check(name, w.Plan), w.Validate()))
	return w
}

func (w *world) String() string {
	return fmt.Sprintf("%s, seed %d, %d nodes, %v, budget %s", w.Config.Name, w.seed, len(w.Nodes), w.Kinds, w.Budget)
}

func (w *world) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatalf("%s: %v", w, err)
	}
}

// writing is a load that writes at each node in turn.
type writing struct {
	n             int
	compactsEvery int // one in so many operations is a compaction; 0: none
}

func (g *writing) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	f := "write"
	if g.compactsEvery > 0 && g.n%g.compactsEvery == 1 {
		f = variant.CompactBefore
	}
	if op := ctx.Fill(gen.Op{F: f, Node: ctx.Nodes[g.n%len(ctx.Nodes)]}); op != nil {
		return op, &writing{g.n + 1, g.compactsEvery}, 0
	}
	return nil, g, 0
}

func (g *writing) Update(gen.Context, gen.Op) gen.Generator { return g }

func load() gen.Generator { return gen.Clients(&writing{}) }

func (w *world) up(node string) bool {
	return !slices.ContainsFunc(w.active, func(f nemesis.Fault) bool { return slices.Contains(f.Targets, node) && f.Kind.Disabling() })
}

func (w *world) elect(now histories.Time) []histories.Player {
	switch up := where(w.Nodes, w.up); {
	case w.up(w.leader):
		w.lost = now
	case w.electionsMax > 0 && len(w.leaders) > w.electionsMax:
	case 2*len(up) >= len(w.Nodes) && now >= w.lost.Add(w.election):
		w.leader = oneOf(w.rand, preferring(up, func(n string) bool { return slices.Contains(w.current, n) })...)
		w.leaders = append(w.leaders, w.leader)
	}
	return []histories.Player{{Node: w.leader, Plays: w.Primary}}
}

// invoke returns the completion of op.
func (w *world) invoke(op histories.Op) histories.Op {
	done, took := op, 100*ms
	done.Type = histories.OK
	if op.Process.Client() {
		if !w.up(op.Node) || !w.up(w.leader) || w.stuckAt > 0 && op.Time.Duration() > w.stuckAt {
			done.Type = histories.Fail
		} else {
			w.current = where(w.Nodes, w.up)
		}
		done.Time = op.Time.Add(took + w.slowness)
		return done
	}
	f, err := nemesis.Decode(op)
	w.must(errors.Join(err, f.On(w.Nodes)))
	if f.Kind == nemesis.Membership {
		took += w.command
	}
	switch {
	case op.F == histories.Inject && f.Erases() && w.firstPoints == 0:
		done.Type, done.Time = histories.Fail, op.Time.Add(ms)
		return done
	case op.F == histories.Inject:
		w.active, w.struck = append(w.active, f), append(w.struck, fmt.Sprint(f.Kind, slices.Contains(f.Targets, w.leader)))
		if f.Kind == nemesis.Maintenance {
			took += w.command
		}
		if !w.Budget.Allows(w.Cluster, w.active...) || !slices.Contains(w.Kinds, f.Kind) {
			w.Fatalf("%s: forbidden faults: %+v", w, w.active)
		}
	case w.unhealed:
		done.Type = histories.Info
	case slices.Contains(restarts, f.Kind):
		took = w.boot
	}
	done.Time = op.Time.Add(took + time.Duration(w.rand.IntN(100))*ms)
	e := nemesis.Evidence{ID: f.ID, Kind: f.Kind, Verified: done.Type == histories.OK && !w.unverified}
	if op.F == histories.Inject && f.Erases() {
		e.Point = &nemesis.Point{Call: "write", File: fmt.Sprint(len(w.struck) % w.firstPoints), Side: "before", Node: f.Targets[0]}
	}
	done.Value = histories.Encode(e)
	return done
}

func (w *world) play() histories.History { return w.run(w.Generator(load())) }

func (w *world) run(g gen.Generator) histories.History {
	w.rand = rand.New(rand.NewPCG(w.seed, 1))
	w.leader = w.Nodes[int(w.seed)%len(w.Nodes)]
	w.leaders, w.struck, w.lost, w.current = []string{w.leader}, nil, 0, nil
	ctx := gen.NewContext(w.seed, w.Nodes, 1, w.Processes(), nil)
	var b histories.Builder
	var flying []histories.Op
	index := 0
	record := func(op histories.Op) {
		op.Index, index = index, index+1
		ctx = ctx.After(op)
		g = gen.Tell(g, ctx, op)
		w.must(b.Add(op))
		if op.Process == nemesis.Membership.Process() { // its request takes as long as the whole step
			f := map[string]string{histories.Inject: "remove", histories.Cure: "add"}[op.F]
			g = gen.Tell(g, ctx, histories.Op{Time: op.Time, Process: nemesis.Administrator, Type: op.Type, F: f})
		}
		if w.logs != "" && op.Process.Client() {
			g = gen.Tell(g, ctx, histories.Op{Time: op.Time, Process: histories.World, Type: histories.Info, Value: histories.Encode(histories.Trigger{On: w.logs})})
		}
	}
	for g != nil || len(flying) > 0 {
		ctx = ctx.WithRoles(w.elect(ctx.Time))
		op, rest, at, err := gen.AskTwice(g, ctx)
		w.must(err)
		slices.SortStableFunc(flying, func(a, b histories.Op) int { return cmp.Compare(a.Time, b.Time) })
		switch g = rest; {
		case op != nil:
			w.must(gen.Check(ctx, *op))
			record(*op)
			flying = append(flying, w.invoke(*op))
		case len(flying) > 0 && (at == 0 || flying[0].Time <= at):
			if done := flying[0]; done.F == histories.Cure && done.Type == histories.OK {
				e, _ := histories.Decode[nemesis.Evidence](done)
				w.active = where(w.active, func(f nemesis.Fault) bool { return f.ID != e.ID })
			}
			record(flying[0])
			flying = flying[1:]
		case g != nil && at <= ctx.Time:
			w.Fatalf("%s: at %v, the generator waits for %v", w, ctx.Time, at)
		default:
			ctx.Time = at
		}
		if ctx.Time.Duration() > 5*time.Minute {
			w.Fatalf("%s: the run does not end", w)
		}
	}
	if len(w.active) > 0 && !w.unhealed {
		w.Fatalf("%s: not healed: %+v", w, w.active)
	}
	return b.History()
}

func length(h histories.History) time.Duration { return h.Time(h.Len() - 1).Duration() }

func scriptOf(h histories.History) (script []histories.Op) {
	for _, op := range h.All() {
		if op.Process.Nemesis() && op.Type == histories.Invoke {
			script = append(script, op)
		}
	}
	return script
}
