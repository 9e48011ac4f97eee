package cli

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/internal/testaid/unruly"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets"
)

// A node that answers nobody after its restart is named. It does not delay the final
// operations at other nodes, and the shrunk run still shows it.
func TestNoRecovery(t *testing.T) {
	short.Skip(t, "targets that break rules")
	runs := t.TempDir()
	d := doOwn(t, "hunt", "unruly", "--bug", "deaf-after-restart", "--nodes", "3", "--nemesis", "kill", "--seeds", "20", "--workers", "1", "--store", runs)
	d.Want(t, exitInvalid, "no-recovery", " is up, but answered none of ", "all faults had ended ", "shrunk to ")
	dirs, err := filepath.Glob(filepath.Join(runs, "[^.]*"))
	if err != nil || len(dirs) != 2 {
		t.Fatalf("store: %v, %v", dirs, err)
	}
	doOwn(t, "replay", dirs[1], "--store", t.TempDir()).Want(t, exitInvalid, "no-recovery")

	opened, err := store.Open(dirs[0])
	if err != nil {
		t.Fatal(err)
	}
	h := opened.History
	first := map[string]histories.Time{}
	begin := histories.Time(-1)
	for _, c := range h.Calls() {
		if !c.Invoke.Final {
			continue
		}
		if begin < 0 {
			begin = c.Invoke.Time
		}
		if _, asked := first[c.Invoke.Node]; !asked {
			first[c.Invoke.Node] = c.Invoke.Time
		}
	}
	if len(first) != 3 {
		t.Errorf("asked in the end were %v, want all three nodes", first)
	}
	for n, at := range first {
		if at != begin {
			t.Errorf("%s was asked %v after the first", n, (at - begin).Duration())
		}
	}
}

// Each rule of the contract between a node and its world is checked by name, for any
// target, and shrinking keeps the anomaly. For a panic, the line in the target is
// named.
func TestContract(t *testing.T) {
	short.Skip(t, "targets that break rules")
	for bug, words := range map[string][]string{
		"answers-twice":   {"answered-twice", " a second time, with "},
		"takes-back":      {"answered-twice", " a second time, with ok "},
		"answers-anybody": {"answered-unasked", ", which it never received, with "},
		"bounces":         {"message-storm", " in progress, where the rule requires ", " at most; n"},
		"chatters":        {"answered-twice", "message-storm"},
		"breeds":          {"message-storm", "the world ended the run, since nodes sent ", "most were n", "'s hello"},
		"never-rests":     {"livelock", "is in a livelock: Timer tick was called 20001 times within a second"},
		"panics":          {"node-panic", "index out of range [21] with length 0, in unruly.(*member).Timer (internal/testaid/unruly/node.go:"},
	} {
		t.Run(bug, func(t *testing.T) {
			store := t.TempDir()
			d := doOwn(t, "run", "unruly", "--bug", bug, "--world", "sim", "--seed", "1", "--nemesis", "none", "--time-limit", "10s", "--store", store)
			d.Want(t, exitInvalid, append(words, "INVALID  unruly/echo")...)
			doOwn(t, "shrink", clitest.OnlyRun(t, store), "--store", store).Want(t, exitInvalid, words[0], "shrunk to ")
		})
	}
	doOwn(t, "run", "unruly", "--world", "sim", "--seed", "1", "--store", t.TempDir()).Want(t, exitValid)
}

// own runs a command with the tests' own targets in its own process.
func own(t *testing.T, args ...string) clitest.Result {
	t.Helper()
	return clitest.Start(t, clitest.Self(t), []string{envOwn + "=1"}, args...).Wait(t)
}

// endless are flags for runs in which a handler never returns. foundEndless is the
// anomaly of such a run.
var endless = []string{"--bug", "loops", "--nemesis", "kill", "--time-limit", "10s", "--store"}

const foundEndless = " is in a livelock: Receive hello does not return"

// If a handler never returns, the run ends and names it. The history so far is kept
// and can be replayed, but not shrunk.
func TestEndlessHandler(t *testing.T) {
	t.Parallel()
	short.Skip(t, "commands that are ended from outside")
	const said = " has not returned from Receive hello for 1s of real time"
	store := t.TempDir()
	// The handler goes on as long as the process: hence one of its own.
	own(t, slices.Concat([]string{"run", "unruly", "--world", "sim", "--seed", "1"}, endless, []string{store})...).
		Want(t, exitInvalid, "INVALID  unruly/echo", said, foundEndless)
	dir := clitest.OnlyRun(t, store)
	own(t, "check", dir).Want(t, exitInvalid, foundEndless)
	own(t, "replay", dir, "--times", "3", "--store", t.TempDir()).
		Want(t, exitInvalid, said, "the history is identical to that of "+dir, "1 of 1 replays were invalid", "2 of 3 replays were not started")
	own(t, "shrink", dir).Want(t, exitUsage, "'s Receive hello: a smaller part would not end")
}

// blockingTarget returns a variant of unruly whose bug "loops" waits for ever, as in a
// deadlock. To the harness it is the same defect, and it leaves the processors to other tests.
func blockingTarget() targets.Target {
	t := unruly.Target
	t.Name, t.Nodes = "blocking", slices.Clone(t.Nodes)
	t.Nodes[0].New = func(o node.Options) node.Node {
		if o.Bug != "loops" {
			return unruly.New(o)
		}
		return &blocker{Node: unruly.New(node.Options{})}
	}
	return t
}

// blocker is a node that never returns from its 41st message.
type blocker struct {
	node.Node
	received int
}

func (b *blocker) Receive(env *node.Env, from node.ID, message any) {
	if b.received++; b.received > 40 {
		select {}
	}
	b.Node.Receive(env, from, message)
}

// A hunt continues after a seed with a handler that does not return.
func TestEndlessHandlerInHunt(t *testing.T) {
	t.Parallel()
	short.Skip(t, "commands that are ended from outside")
	store := t.TempDir()
	d := own(t, slices.Concat([]string{"hunt", "blocking", "--seeds", "2", "--first", "7", "--workers", "1", "--twice", "1", "--keep-going"}, endless, []string{store})...)
	d.Want(t, exitInvalid, "2 seeds: 0 valid, 2 invalid", "invalid: seed 7: livelock", "invalid: seed 8: livelock", foundEndless, "the run could not be shrunk: ")
	runs, err := filepath.Glob(filepath.Join(store, "*", "result.json"))
	if err != nil || len(runs) != 2 {
		t.Errorf("the store has %v, %v: want both runs", runs, err)
	}
}

// A run is invalid if a node's log has a line that healthy nodes never write, or
// that the target excludes. The anomaly names the node and the line.
func TestNodeLogs(t *testing.T) {
	short.Skip(t, "targets that break rules")
	store := t.TempDir()
	d := doOwn(t, "run", "unruly", "--world", "sim", "--seed", "1", "--store", store)
	if d.Want(t, exitValid); strings.Contains(d.Stdout, "logs") {
		t.Errorf("a simulated node has no log, and the run says:\n%s", d)
	}
	dir := clitest.OnlyRun(t, store)
	healthy := `{"level":"info","msg":"booting","life":1}` + "\n" + `{"level":"warn","msg":"cut off a torn record","offset":8}` + "\n"
	for line, said := range map[string]string{
		"": "",
		"panic: runtime error: index out of range": "panic: runtime",
		"fatal error: concurrent map writes":       "fatal error: concurrent",
		"WARNING: DATA RACE":                       "WARNING: DATA RACE",
		"unruly: gave up on n3":                    "unruly: gave up on n3",
	} {
		clitest.Put(t, filepath.Join(dir, "nodes", "n1", "log"), healthy)
		clitest.Put(t, filepath.Join(dir, "nodes", "n2", "log"), healthy+line+"\n"+healthy)
		d := doOwn(t, "check", dir)
		if line == "" {
			d.Want(t, exitValid, "the logs of 2 nodes")
			continue
		}
		d.Want(t, exitInvalid, "log-pattern", "n2, line 3 of its log: "+said)
	}
	// A log that cannot be read is not one that was.
	if err := os.Remove(filepath.Join(dir, "nodes", "n2", "log")); err != nil {
		t.Fatal(err)
	}
	clitest.Put(t, filepath.Join(dir, "nodes", "n2", "log", "x"), "")
	doOwn(t, "check", dir).Want(t, exitUnknown, "a node's log cannot be read")
}
