package cli

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/clitest"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets"
	"github.com/torture-harness/torture/targets/total"
)

// envSpoil names the mistake that the test program makes in the target total, also
// in the workers of a hunt.
const envSpoil = "TORTURE_TEST_SPOIL"

// spoil makes a mistake in the target total, as its author might, until the test
// ends.
func spoil(t *testing.T, mistake string) {
	t.Helper()
	sound := total.Target
	t.Cleanup(func() { total.Target = sound })
	t.Setenv(envSpoil, mistake)
	enactSpoil(mistake)
}

func enactSpoil(mistake string) {
	target := &total.Target
	target.Workloads = slices.Clone(target.Workloads)
	w := &target.Workloads[0]
	switch mistake {
	case "":
	case "checker panics":
		w.Checker = func(targets.Params) checker.Checker {
			return checker.Func(func(context.Context, histories.History) checker.Result { panic("the checker is wrong") })
		}
	case "generator panics":
		ops := w.Ops
		w.Ops = func(p targets.Params) gen.Generator {
			return gen.Seq(gen.Limit(50, ops(p)), explosive{})
		}
	case "impure generator":
		n := 0
		w.Ops = func(targets.Params) gen.Generator {
			return gen.Func("broadcast", func(gen.Context) any { n++; return n })
		}
	case "route panics":
		target.Route = func(targets.Params) gen.Route {
			return func(gen.Context, gen.Op) string { panic("the route is wrong") }
		}
	case "clock":
		*target = remade(*target, func(sound maker) maker {
			return func(o node.Options) node.Node { return &glancing{Node: sound(o)} }
		})
	default:
		panic("no such mistake: " + mistake)
	}
}

// maker returns a new node.
type maker = func(node.Options) node.Node

// remade returns t with all of its nodes wrapped by with.
func remade(t targets.Target, with func(maker) maker) targets.Target {
	t.Nodes = slices.Clone(t.Nodes)
	for i, r := range t.Nodes {
		t.Nodes[i].New = with(r.New)
	}
	return t
}

// explosive is a generator that panics.
type explosive struct{}

func (explosive) Op(gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	panic("the generator is wrong")
}
func (e explosive) Update(gen.Context, gen.Op) gen.Generator { return e }

// glancing is a node that records the real time now and then, so that its run is not
// deterministic.
type glancing struct{ node.Node }

var glances atomic.Int64

func (g *glancing) Request(env *node.Env, r node.Request) {
	if glances.Add(1)%40 == 0 {
		env.Record("glance", json.RawMessage(histories.Encode(time.Now().UnixNano())))
	}
	g.Node.Request(env, r)
}

// If a checker panics, the verdict is unknown. A hunt names the seeds and the
// reason.
func TestCheckerPanics(t *testing.T) {
	short.Skip(t, "targets that break rules")
	spoil(t, "checker panics")
	args := []string{"total", "--nemesis", "kill", "--time-limit", "500ms", "--store", t.TempDir()} // vacuous too
	do(t, append([]string{"run", "--world", "sim", "--seed", "1"}, args...)...).Want(t, exitUnknown, "UNKNOWN", "the checker panicked: the checker is wrong", "spoil_test.go")
	args = append([]string{"hunt", "--seeds", "2", "--workers", "1", "--first", "5"}, args...)
	do(t, args...).Want(t, exitUnknown, "unknown: seed 5: ", "unknown: seed 6: ", "the checker panicked: the checker is wrong")
	h := clitest.Decode[hunts.Result](t, do(t, append(args, "--json")...))
	if h.Verdict != checker.Unknown || h.State != store.Complete || len(h.WhyUnknown) != 2 || h.WhyUnknown[1].Seed != 6 || !strings.Contains(h.WhyUnknown[1].Why, "the checker is wrong") {
		t.Errorf("%+v", h)
	}
}

// A panic of a generator or a route is a failure of torture. The history so far is
// kept, and the result names the line.
func TestGeneratorOrRoutePanics(t *testing.T) {
	short.Skip(t, "targets that break rules")
	for mistake, word := range map[string]string{"generator panics": "the generator is wrong", "route panics": "the route is wrong"} {
		t.Run(mistake, func(t *testing.T) {
			spoil(t, mistake)
			runs := t.TempDir()
			args := []string{"total", "--nemesis", "none", "--time-limit", "5s", "--store", runs}
			d := do(t, append([]string{"run", "--world", "sim", "--seed", "1"}, args...)...)
			d.Want(t, exitFailed, "torture failed: op ", word, "spoil_test.go:")
			dir := clitest.OnlyRun(t, runs)
			opened, err := store.Open(dir)
			if err != nil || !opened.Complete || mistake == "generator panics" && opened.History.Len() < 50 {
				t.Errorf("opened: %+v, %v", opened, err)
			}
			do(t, "list", "--store", runs).Want(t, exitValid, "unknown (failed)")
			if o := clitest.Decode[conduct.Outcome](t, do(t, "check", dir, "--json")); o.State != store.Failed || !strings.Contains(o.Error, word) {
				t.Errorf("%s, %q", o.State, o.Error)
			}
			h := clitest.Decode[hunts.Result](t, do(t, append([]string{"hunt", "--seeds", "1", "--first", "9", "--json"}, args...)...))
			if h.Failed != 1 || h.State != store.Failed || h.Verdict != checker.Unknown || len(h.WhyFailed) != 1 || h.WhyFailed[0].Seed != 9 || !strings.Contains(h.WhyFailed[0].Why, word) {
				t.Errorf("%+v", h)
			}
		})
	}
}

// If a node is not deterministic, a replay and a hunt report the first event that
// differs.
func TestNotDeterministic(t *testing.T) {
	short.Skip(t, "targets that break rules")
	spoil(t, "clock")
	store := t.TempDir()
	args := []string{"total", "--nemesis", "none", "--time-limit", "5s", "--store", store}
	do(t, append([]string{"run", "--world", "sim", "--seed", "1"}, args...)...).Want(t, exitValid)
	dir := clitest.OnlyRun(t, store)
	d := do(t, "replay", dir, "--store", t.TempDir())
	d.Want(t, exitFailed, "torture failed: the replay differs from the run "+dir, "and is now", `"f":"glance"`, "a clock", "UNKNOWN")
	if strings.Contains(d.Stdout, "VALID") {
		t.Errorf("a replay of another history:\n%s", d.Stdout)
	}
	args = append([]string{"hunt", "--seeds", "1", "--twice", "1"}, args...)
	do(t, args...).Want(t, exitFailed, "failed: seed 0: not deterministic: run twice, op ", `"f":"glance"`)
}

// torture reports a generator that gives two answers to the same question.
func TestImpureGenerator(t *testing.T) {
	spoil(t, "impure generator")
	const said = ": generator Func(broadcast): asked twice at 0s, it first answered "
	args := []string{"total", "--nemesis", "none", "--time-limit", "5s", "--store", t.TempDir()}
	do(t, append([]string{"run", "--world", "sim", "--seed", "1"}, args...)...).Want(t, exitFailed, "torture failed: op ", said)
	do(t, append([]string{"hunt", "--seeds", "1", "--twice", "1"}, args...)...).Want(t, exitFailed, "failed: seed 0: op ", said)
}

// A replay reports that it has the same history. For the run of another build it
// reports a difference without failing.
func TestReplayOfAnotherBuild(t *testing.T) {
	short.Skip(t, "targets that break rules")
	store := t.TempDir()
	do(t, "run", "total", "--world", "sim", "--seed", "1", "--nemesis", "none", "--time-limit", "5s", "--store", store)
	dir := clitest.OnlyRun(t, store)
	do(t, "replay", dir, "--store", t.TempDir()).Want(t, exitValid, "note: the history is identical to that of "+dir+", event by event")

	history := strings.SplitAfter(clitest.Read(t, dir, "history.jsonl"), "\n")
	clitest.Put(t, dir+"/history.jsonl", strings.Join(history[:100], ""))
	clitest.Put(t, filepath.Join(dir, "result.json"), `{"version":1,"state":"complete"}`) // as if there had never been more
	do(t, "replay", dir, "--store", t.TempDir()).Want(t, exitFailed, "the history had 100 events; now op 100 follows")
	manifest := clitest.Read(t, dir, "run.json")
	clitest.Put(t, dir+"/run.json", strings.Replace(manifest, conduct.Build(), "another", 1))
	o := clitest.Decode[conduct.Outcome](t, do(t, "replay", dir, "--json", "--store", t.TempDir()))
	if o.Verdict != checker.Valid || o.Repeats == nil || o.Repeats.Identical || !strings.Contains(o.Repeats.Differs, "op 100 follows") {
		t.Errorf("%s, %+v", o.Verdict, o.Repeats)
	}
	do(t, "replay", dir, "--store", t.TempDir()).Want(t, exitValid, "note: the history differs from that of "+dir+", which another build of torture recorded: ")

	// Of a run that was cut short, what there is must be the same.
	clitest.Put(t, dir+"/run.json", manifest)
	if err := os.Remove(dir + "/result.json"); err != nil {
		t.Fatal(err)
	}
	do(t, "replay", dir, "--store", t.TempDir()).Want(t, exitValid, "event by event")
}
