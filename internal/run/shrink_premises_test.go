package run_test

import (
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/object"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets"
)

type shared struct {
	Elements []int
	Visible  bool
}

// A lazySet is a replica of a set whose reads are empty until a client has asked some replica to publish it.
type lazySet struct {
	shared
	defect string // "sends once" needs a fault, and "drops odd" needs none
}

const gossipEvery = 8 * time.Second // within the default time for recovery

func (s *lazySet) Start(env *node.Env) { env.After(gossipEvery, "gossip") }

func (s *lazySet) Timer(env *node.Env, _ string) {
	if s.defect != "sends once" {
		env.BroadcastOthers(s.shared)
		s.Start(env)
	}
}

func (s *lazySet) Receive(_ *node.Env, _ node.ID, m any) {
	s.Visible = s.Visible || m.(shared).Visible
	s.Elements = slices.Compact(slices.Sorted(slices.Values(slices.Concat(s.Elements, m.(shared).Elements))))
}

func (s *lazySet) Request(env *node.Env, r node.Request) {
	var news shared
	var element int
	switch {
	case r.F == "read" && s.Visible:
		env.Reply(r, append([]int{}, s.Elements...))
		return
	case r.F == "read":
		env.Reply(r, []int{})
		return
	case r.F == "publish":
		news.Visible = true
	case r.Decode(&element) == nil && (s.defect != "drops odd" || element%2 == 0):
		news.Elements = []int{element}
	}
	s.Receive(env, env.ID, news)
	env.BroadcastOthers(news)
	env.Reply(r, r.Value)
}

// The target is a user's own: shrinking knows nothing of the repaired nodes.
func TestShrunkRunPassesAfterRepair(t *testing.T) {
	publish, read := gen.Op{F: "publish"}, gen.Op{F: "read"}
	setUp := gen.Phases(gen.Of(publish), gen.Sets(0))
	for _, c := range []struct {
		name, defect string
		load         gen.Generator
		final        []gen.Op
	}{
		{"time for recovery", "sends once", setUp, []gen.Op{read}},
		{"set-up", "drops odd", setUp, []gen.Op{read}},
		{"final operation", "drops odd", gen.Sets(0), []gen.Op{publish, read}},
		{"operation amid the load", "sends once", gen.Mix(gen.Sets(0), gen.Repeat(gen.Of(publish))), []gen.Op{read}},
	} {
		t.Run(c.name, func(t *testing.T) {
			simulate := func(defect string, m store.Manifest, script []histories.Op) (*run.Trial, histories.History, checker.Result) {
				tr, err := run.NewTrial(targets.Target{
					Name: "lazy", Messages: node.Messages(shared{}), Faults: []nemesis.Kind{nemesis.Partition},
					Nodes: []targets.Role{{Name: "replica", Doc: "has the set", Count: 3, New: func(node.Options) node.Node { return &lazySet{defect: defect} }}},
					Workloads: []targets.Workload{{
						Name: "set", Ops: func(targets.Params) gen.Generator { return c.load }, Final: targets.Asked(c.final...),
						Checker: func(targets.Params) checker.Checker { return object.SetFull(object.SetFullOptions{Settles: true}) },
					}},
				}, m, script)
				if err != nil {
					t.Fatal(err)
				}
				h, r, err := tr.Simulate(t.Context())
				if err != nil {
					t.Fatal(err)
				}
				return tr, h, r
			}
			for _, seed := range []uint64{0, 1, 3} { // seed 2 loses no message
				m := store.Manifest{Seed: seed, Nemesis: []string{"partition"}, TimeLimit: 6 * time.Second, Interval: 500 * time.Millisecond, Rate: 15}
				tr, h, r := simulate(c.defect, m, nil)
				s, err := run.Shrink(t.Context(), tr, h, r, nil)
				if err != nil {
					t.Fatal(err, r.Why)
				}
				if s.Ops > 5 {
					t.Errorf("seed %d: %d operations are left, want at most 5", seed, s.Ops)
				}
				if _, _, r := simulate("", s.Manifest, s.Script); r.Verdict != checker.Valid {
					t.Errorf("seed %d: repaired nodes are %s: %s %v", seed, r.Verdict, r.Why, run.Kinds(r))
				}
			}
		})
	}
}
