package cli

// What docs/reference/library.md shows, with a target for it, so that it compiles and does what it says.

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/linear"
	"github.com/torture-harness/torture/cli/internal/clitest"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/hunt"
	engine "github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/run"
	"github.com/torture-harness/torture/targets"
)

// mirror answers reads and writes from its own memory and tells the others of
// its writes. It promises nothing that survives a partition.
type mirror struct{ values map[string]json.RawMessage }

type wrote struct {
	Key   string
	Value json.RawMessage
}

var messages = node.Messages(wrote{})

func newMirror(node.Options) node.Node { return &mirror{values: map[string]json.RawMessage{}} }

func (m *mirror) Start(*node.Env) {}

func (m *mirror) Request(env *node.Env, r node.Request) {
	switch key := string(r.Key); r.F {
	case "write":
		m.values[key] = r.Value
		env.BroadcastOthers(wrote{key, r.Value})
		env.Reply(r, r.Value)
	case "read":
		env.Reply(r, m.values[key])
	default:
		env.Fail(r, "mirror knows read and write")
	}
}

func (m *mirror) Receive(_ *node.Env, _ node.ID, msg any) {
	w := msg.(wrote)
	m.values[w.Key] = w.Value
}

func (m *mirror) Timer(*node.Env, string) {}

var mirrorTarget = targets.Target{
	Name: "mirror", Doc: "A register that every node keeps for itself.", Source: "an example",
	Nodes:    []targets.Role{{Name: "mirror", Doc: "keeps a register", Count: 3, Grows: true, New: newMirror}},
	Messages: messages,
	Faults:   []nemesis.Kind{nemesis.Partition, nemesis.Kill, nemesis.Pause},
	Checkers: checker.Registry{declareAtMost()},
	Workloads: []targets.Workload{{
		Name: "register",
		Doc:  "reads and writes of a few keys",
		Ops:  func(targets.Params) gen.Generator { return gen.Register(gen.Uniform(3), 100) },
		Checker: func(targets.Params) checker.Checker {
			return linear.Linearizable(linear.Register(linear.RegisterOptions{}), linear.Options{})
		},
	}},
}

// blink pauses a node for a second, once clients have worked for ten.
func blink(node string) gen.Generator {
	f := nemesis.Fault{ID: "blink-1", Kind: nemesis.Pause, Targets: []string{node}}
	return gen.Nemesis(gen.Seq(gen.Sleep(10*time.Second), gen.Of(nemesis.InjectOp(f)), gen.Sleep(time.Second), gen.Of(nemesis.CureOp(f))))
}

func simulateBlink(ctx context.Context, target targets.Target) (histories.History, checker.Result, error) {
	return run.Simulate(ctx, target, store.Manifest{Seed: 1, TimeLimit: 20 * time.Second}, blink("n1"))
}

// atMost finds reads of a number above a limit.
func atMost(o atMostOptions) checker.Checker {
	return checker.Func(func(_ context.Context, h histories.History) checker.Result {
		f := checker.Find(declareAtMost())
		for _, c := range h.Calls() {
			if c.Invoke.F != "read" || c.Complete.Type != histories.OK {
				continue
			}
			n, err := histories.Decode[int](c.Complete)
			if err != nil {
				return f.Unknown(err)
			}
			if op := c.Complete.Index; n > o.Limit {
				f.Addf("above-limit", []int{op}, "op %d read %d, which is more than %d", op, n, o.Limit)
			}
		}
		return f.Result()
	})
}

type atMostOptions struct {
	Limit int `json:"limit"`
}

func declareAtMost() checker.Declaration {
	return checker.Declaration{
		Name:    "at-most",
		Doc:     "no read is of a number above a limit",
		Kinds:   []string{"above-limit"},
		Looks:   "the numbers that were read",
		New:     checker.Bind(atMost),
		Options: map[string]string{"limit": "the greatest number allowed"},
		Example: "--option limit=7",
	}
}

// What blink says is done.
func TestExampleSchedule(t *testing.T) {
	h, result, err := simulateBlink(t.Context(), mirrorTarget)
	if err != nil || result.Verdict == checker.Unknown || result.Verdict == checker.Vacuous {
		t.Fatal(result.Verdict, result.Why, err)
	}
	var done []string
	for _, op := range h.All() {
		if op.Process.Nemesis() && op.Type == histories.OK {
			done = append(done, fmt.Sprintf("%s after %.0fs", op.F, op.Time.Duration().Seconds()))
		}
	}
	if got := strings.Join(done, ", "); got != "inject after 10s, cure after 11s" {
		t.Errorf("done was %q", got)
	}
}

// The example checker is told of, and judges a file.
func TestExampleChecker(t *testing.T) {
	if err := declareAtMost().Validate(); err != nil {
		t.Error(err)
	}
	doOwn(t, "check", "--help").Want(t, exitValid, "at-most")
	doOwn(t, "help", "checkers", "at-most").Want(t, exitValid, "at-most: no read is of a number above a limit", "the greatest number allowed", "--checker at-most --option limit=7")
	file := clitest.Write(t, "h.jsonl", `{"process":0,"type":"invoke","f":"read"}
{"process":0,"type":"ok","f":"read","value":7}
`)
	doOwn(t, "check", file, "--checker", "at-most", "--option", "limit=7").Want(t, exitValid, "the numbers that were read")
	doOwn(t, "check", file, "--checker", "at-most", "--option", "limit=6", "--store", t.TempDir()).Want(t, exitInvalid, "above-limit", "op 1 read 7, which is more than 6")
}

// gossip is what mirror is known for.
var gossip = targets.Measure{
	Name: "messages", Claim: "A write costs a message to every other node.", Against: "nodes",
	Runs:    targets.Each(func(n int) targets.Setup { return targets.Setup{Nodes: n, Reads: new(0.0), Rate: 500} }, 3, 5, 9),
	Columns: []targets.Column{targets.MessagesPer("write")},
	Shows:   targets.Grows(targets.MessagesPer("write"), 1, 1.5),
}

func TestMeasureOfExample(t *testing.T) {
	measured, err := hunt.Bench{Place: engine.Simulator(), Limit: time.Minute}.Take(context.Background(), []hunt.Task{{Target: with(mirrorTarget, gossip), Measure: gossip}})
	if err != nil || measured[0].Verdict != checker.Valid || !measured[0].Finding.Holds {
		t.Errorf("%+v, %v", measured, err)
	}
}

func with(t targets.Target, m targets.Measure) targets.Target {
	t.Measures = append(t.Measures, m)
	return t
}

// The pages on the library show code of this file, and of others that compile, to the letter.
func TestLibraryPageShowsWhatCompiles(t *testing.T) {
	var code []byte
	for _, name := range []string{"example_test.go", "../drive_test.go", "../examples/counter/main.go", "../examples/counter/counter_test.go", "../examples/python-register/run_test.go"} {
		b, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		code = append(code, b...)
	}
	blocks := 0
	for _, page := range []string{"docs/manual/go.md", "docs/reference/library.md"} {
		doc, err := os.ReadFile("../" + page)
		if err != nil {
			t.Fatal(err)
		}
		for _, part := range strings.Split(string(doc), "```go\n")[1:] {
			if strings.HasPrefix(part, "package ") { // TestTutorial builds the whole files
				continue
			}
			blocks++
			block, _, _ := strings.Cut(part, "```")
			if !strings.Contains(string(code), block) {
				t.Errorf("%s shows what no example has:\n%s", page, block)
			}
		}
	}
	if blocks < 7 {
		t.Error("the pages on the library have lost their examples")
	}
}
