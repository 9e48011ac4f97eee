package cli

import (
	"bytes"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/targets"
	"github.com/torture-harness/torture/targets/all"
)

// A run prints its settings, its result, its directory and the command that repeats
// it. The replay has the same history, byte for byte.
func TestRunAndReplay(t *testing.T) {
	runs := t.TempDir()
	d := do(t, "run", "total", "--world", "sim", "--seed", "11", "--nemesis", "kill", "--store", runs)
	dir := clitest.OnlyRun(t, runs)
	d.Want(t, exitValid, "total in the simulator, seed 11: 5 nodes, 10 clients, faults: kill\n", "VALID", "seed 11",
		"run     "+dir, "report  "+filepath.Join(dir, "report.html"), "repeat  torture replay "+dir+"\n")
	if n := strings.Count(d.Stderr, "\n"); n != 1 {
		t.Errorf("stderr has %d lines, want one that says what begins:\n%s", n, d.Stderr)
	}
	first := clitest.Read(t, dir, "history.jsonl")
	if page := clitest.Read(t, dir, "report.html"); !strings.Contains(page, "</html>") {
		t.Errorf("report.html is no page: %.200s", page)
	}

	again := clitest.Decode[conduct.Outcome](t, do(t, "replay", dir, "--store", filepath.Join(runs, "again"), "--json"))
	if again.Verdict != checker.Valid || again.Manifest.Seed != 11 {
		t.Errorf("replay: %s, seed %d", again.Verdict, again.Manifest.Seed)
	}
	if second := clitest.Read(t, again.Run, "history.jsonl"); second != first {
		t.Errorf("the replay's history differs: %d bytes, %d", len(first), len(second))
	}

	opened, err := store.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	if m := opened.Manifest; m.Seed != 11 || m.Target != "total" || !slices.Contains(m.Args, "--nemesis") || !opened.Complete {
		t.Errorf("run.json: %+v", m)
	}

	// Checking it again writes the same result.
	result := clitest.Read(t, dir, "result.json")
	if again := do(t, "check", dir); again.Code != exitValid || again.Stdout != d.Stdout || clitest.Read(t, dir, "result.json") != result {
		t.Errorf("check says, exit %d,\n%s\nwant\n%s", again.Code, again.Stdout, d.Stdout)
	}
	do(t, "check", dir, "--checker", "set").Want(t, exitUsage, "the target defines the checkers for a run's directory")
	do(t, "shrink", dir).Want(t, exitUsage, dir+" is valid")
	do(t, "list", "--store", runs).Want(t, exitValid, filepath.Base(dir), "valid", "total/broadcast", "again")
}

// A run names the faults that the target's guarantees do not cover.
func TestOutsidePromise(t *testing.T) {
	args := []string{"run", "raft", "--world", "sim", "--seed", "1", "--nemesis", "clock", "--time-limit", "5s", "--store", t.TempDir()}
	d := do(t, append(args, "--reads", "lease")...)
	if note := "note: the guarantees of raft do not cover clock"; !strings.Contains(d.Stdout, note) {
		t.Errorf("no %q in\n%s", note, d)
	}
	if d := do(t, args...); strings.Contains(d.Stdout, "note:") {
		t.Errorf("a note where nothing is to be noted:\n%s", d)
	}
	// All faults are all that are within the promise.
	d = do(t, "run", "raft", "--world", "sim", "--reads", "lease", "--time-limit", "1s", "--store", t.TempDir())
	if begin, _, _ := strings.Cut(d.Stderr, "\n"); strings.Contains(begin, "clock") || !strings.Contains(begin, "partition") {
		t.Errorf("faults: %s", begin)
	}
}

// A violation of the user's model does not pass for one of the target's own guarantee.
func TestOutsideModel(t *testing.T) {
	short.Skip(t, "many whole commands")
	args := []string{"run", "causal", "--workload", "register", "--world", "sim", "--nemesis", "loss,reorder", "--latency", "geo",
		"--time-limit", "4s", "--quiet-time", "0", "--rate", "1000", "--clients", "30", "--store", t.TempDir()}
	do(t, append(args, "--model", "linearizable", "--seed", "1")...).Want(t, exitInvalid, "note: the run was held to --model linearizable")

	var d clitest.Result
	for seed := 1; seed <= 10 && d.Code != exitInvalid; seed++ { // about four seeds in five show the bug
		d = do(t, append(args, "--bug", "deliver-on-arrival", "--seed", fmt.Sprint(seed))...)
	}
	d.Want(t, exitInvalid, "too early")
	if strings.Contains(d.Stdout, "note:") {
		t.Errorf("a note about the target's own model:\n%s", d)
	}
}

// An effect shows without its cause only if the exploration uses two keys.
func TestExploreSessions(t *testing.T) {
	do(t, "explore", "causal", "--workload", "register", "--bug", "deliver-on-arrival", "--nodes", "2", "--ops", "4", "--faults", "0", "--store", t.TempDir()).
		Want(t, exitInvalid, "WriteCOInitRead")
}

// With --json, each command prints one JSON value.
func TestJSON(t *testing.T) {
	t.Setenv("DOCKER_HOST", clitest.NoEngine)
	runs := t.TempDir()
	d := do(t, "run", "total", "--world", "sim", "--seed", "3", "--nemesis", "none", "--store", runs, "--json")
	o := clitest.Decode[conduct.Outcome](t, d)
	if d.Code != exitValid || o.Verdict != checker.Valid || o.Manifest.Seed != 3 || o.Ops == 0 || o.Run != clitest.OnlyRun(t, runs) || o.Repeat == "" {
		t.Errorf("run: exit %d, %+v", d.Code, o)
	}
	if again := clitest.Decode[conduct.Outcome](t, do(t, "check", o.Run, "--json")); again.Verdict != o.Verdict || again.Ops != o.Ops {
		t.Errorf("check of a run: %+v", again)
	}
	file := filepath.Join(o.Run, "history.jsonl")
	if r := clitest.Decode[checker.Result](t, do(t, "check", file, "--checker", "panics", "--json")); r.Verdict != checker.Valid {
		t.Errorf("check of a file: %+v", r)
	}
	if list := clitest.Decode[[]store.Summary](t, do(t, "list", "--store", runs, "--json")); len(list) != 1 || list[0].Verdict != "valid" {
		t.Errorf("list: %+v", list)
	}
	d = do(t, "list", "--store", filepath.Join(runs, "none"), "--json")
	if list := clitest.Decode[[]store.Summary](t, d); list == nil || len(list) > 0 {
		t.Errorf("list of nothing: %s", d.Stdout)
	}
	if views := clitest.Decode[[]targetView](t, do(t, "targets", "--json")); len(views) != len(all.Targets().Names()) {
		t.Errorf("targets: %d", len(views))
	}
	target, _ := all.Targets().Named("raft")
	view := clitest.Decode[targetView](t, do(t, "targets", "show", "raft", "--json"))
	if view.Name != "raft" || len(view.Promises) == 0 || len(view.Bugs) == 0 || view.Workloads[0] != (workloadView{"register", target.Workloads[0].Doc, targets.MinOps{Sim: 100, Containers: 20}}) {
		t.Errorf("targets show: %+v", view)
	}
	doctor := clitest.Decode[map[string]any](t, do(t, "doctor", "--json"))
	if doctor["simulator"] == nil || doctor["engine"] != nil || !strings.Contains(fmt.Sprint(doctor["why"]), clitest.NoEngine) {
		t.Errorf("doctor without an engine: %v", doctor)
	}
}

// targets show prints every workload and bug of a target.
func TestTargets(t *testing.T) {
	list := do(t, "targets")
	for _, target := range all.Targets() {
		list.Want(t, exitValid, target.Name, target.Doc)
		d := do(t, "targets", "show", target.Name)
		d.Want(t, exitValid, target.Source, "WORKLOADS", "PROMISES", "BUGS (--bug)", "FAULTS (--nemesis)")
		d.Want(t, exitValid, append(target.BugNames(), target.WorkloadNames()...)...)
	}
}

// If torture fails before the first operation, it prints only the reason, since an
// empty history says nothing about the target. A later check does the same.
func TestFailedBeforeAnyOperation(t *testing.T) {
	t.Setenv("DOCKER_HOST", clitest.NoEngine)
	var out, errs bytes.Buffer
	a := &app{stdout: &out, stderr: &errs, store: t.TempDir(), targets: all.Targets(), program: "./torture"}
	target, err := a.targets.Named("total")
	if err != nil {
		t.Fatal(err)
	}
	tr, err := a.conductor().Trial(target, store.Manifest{World: "docker", Seed: 1}, nil)
	if err != nil {
		t.Fatal(err)
	}
	const reason = "no docker engine answers at " + clitest.NoEngine
	code := exitCode(a.printOutcomeOr(a.conduct(t.Context(), tr, nil)), a.stderr) // the engine went after it was asked for
	if code != exitFailed || out.Len() > 0 || !strings.HasPrefix(errs.String(), "torture failed: "+reason) || strings.Count(errs.String(), "\n") != 1 {
		t.Errorf("exit %d\n%s%s", code, &out, &errs)
	}
	dir := clitest.OnlyRun(t, a.store)
	d := do(t, "check", dir)
	d.Want(t, exitUnknown, "UNKNOWN  total/broadcast  docker · seed 1", "torture failed: "+reason)
	if n := strings.Count(d.Stdout, "\n"); n > 3 {
		t.Errorf("%d lines:\n%s", n, d.Stdout)
	}
	if o := clitest.Decode[conduct.Outcome](t, do(t, "check", dir, "--json")); !strings.HasPrefix(o.Error, reason) || o.Verdict != checker.Unknown {
		t.Errorf("%+v", o)
	}
}
