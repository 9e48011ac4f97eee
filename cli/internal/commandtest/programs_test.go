package commandtest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/testaid/short"
)

const (
	node  = "testdata/node.py"
	lossy = "../../../examples/broadcast/node.py"
	// brief makes a run of unique-ids short, also in real time.
	brief = " --workload unique-ids --time-limit 1s --recovery 100ms --rate 50"
)

func TestSeedDecidesTheHistory(t *testing.T) {
	t.Parallel()
	needVirtualTime(t)
	short.Skip(t, "replays of programs")
	for name, command := range map[string][]string{
		"Python":         {"--workload", "unique-ids", "--bin", python(t, node, "random")},
		"Python's clock": {"--workload", "unique-ids", "--bin", python(t, node, "clock")},
		"Go":             {"--workload", "g-counter", "--bin", goNode(t) + " g-counter"},
	} {
		r, runs := torture(t, "run --nodes 3 --time-limit 6s --rate 20 --interval 500ms --nemesis partition,pause,clock", command...)
		r.Want(t, clitest.ExitValid, "messages per operation", "availability")
		for range 3 {
			again, _ := torture(t, "replay", clitest.OnlyRun(t, runs))
			if again.Want(t, clitest.ExitValid, "identical"); strings.Contains(again.Stderr, "real time") {
				t.Errorf("%s: %s", name, again)
			}
		}
	}
}

func TestBrokenProgramGetsAClearMessage(t *testing.T) {
	t.Parallel()
	for mode, want := range map[string]string{
		"exit":         "n0 exited with status 3",
		"stray":        `n0 wrote a line to stdout that is no message with src, dest and body: "got here"`,
		"stranger":     `n0 sent a message to "n99"`,
		"shape":        `which lacks the field "id"`,
		"unnumbered":   "in_reply_to",
		"storm":        "most were n0's again",
		"loop":         "n0 is in a loop",
		"endless-line": "without a line break",
		"endless-log":  "n0 is in a loop",
		"mute":         "n0 did not answer init within 10s",
	} {
		for _, realTime := range []string{"false", "true"} {
			t.Run(mode+"/real-time="+realTime, func(t *testing.T) {
				t.Parallel()
				if mode != "exit" {
					short.Skip(t, "most ways in which a program can be broken")
				}
				r, _ := torture(t, "run --nodes 1 --workload unique-ids --real-time="+realTime, "--bin", python(t, node, mode))
				stderr := map[string]string{"endless-log": "still here", "mute": "n0 wrote nothing to stderr"}[mode]
				if says(t, r, clitest.ExitInvalid, want, stderr); stderr == "" {
					says(t, r, clitest.ExitInvalid, "The stderr of n0 ends with: about to misbehave")
				}
			})
		}
	}
}

func TestLoopBehindAScriptIsFoundInRealTime(t *testing.T) {
	t.Parallel()
	short.Skip(t, "runs in real time")
	script := clitest.Write(t, "run.sh", python(t, absolute(t, node), "loop")+"\nexit 1\n")
	r, _ := torture(t, "run --nodes 1 --workload unique-ids --real-time", "--bin", "sh "+script)
	says(t, r, clitest.ExitInvalid, "n0 is in a loop")
}

func absolute(t *testing.T, path string) string {
	path, err := filepath.Abs(path)
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// The script's name does not look like a path, and torture itself has the variable HOME too.
func TestCommandHasItsScriptAndItsVariables(t *testing.T) {
	needVirtualTime(t)
	source, err := os.ReadFile(node)
	if err != nil {
		t.Fatal(err)
	}
	script := clitest.Write(t, "node", "import os\nassert os.environ['HOME'] == '/mine'\n"+string(source))
	t.Setenv("HOME", t.TempDir())
	t.Chdir(filepath.Dir(script))
	r, _ := torture(t, "run --nodes 1 --workload unique-ids"+brief, "--bin", "HOME=/mine python3 node memory")
	r.Want(t, clitest.ExitValid)
}

func TestKernelTimerLeadsToRealTime(t *testing.T) {
	t.Parallel()
	needVirtualTime(t)
	short.Skip(t, "runs in real time")
	r, runs := torture(t, "run --nodes 1 --nemesis clock --json"+brief, "--bin", python(t, node, "timer"))
	says(t, r, clitest.ExitValid, "begins anew in real time", "setitimer", "no faults of clocks")
	if m := clitest.Decode[conduct.Outcome](t, r).Manifest; m.Program.RealTime == "" || m.Nemesis != nil {
		t.Errorf("the manifest has %+v and the faults %v", m.Program, m.Nemesis)
	}
	again, _ := torture(t, "replay", clitest.OnlyRun(t, runs))
	if again.Want(t, clitest.ExitValid, "timing varies"); strings.Contains(again.Stdout, "identical") {
		t.Error(again)
	}
}

func TestDirectorySurvivesAKill(t *testing.T) {
	t.Parallel()
	short.Skip(t, "runs with restarts")
	for _, clock := range []string{"", " --real-time"} {
		const kills = "run --nodes 3 --workload unique-ids --time-limit 4s --recovery 1s --interval 300ms --nemesis kill,pause"
		kept, _ := torture(t, kills+clock, "--bin", python(t, node, "file"))
		kept.Want(t, clitest.ExitValid)
		forgotten, _ := torture(t, kills+clock, "--bin", python(t, node, "memory"))
		forgotten.Want(t, clitest.ExitInvalid, "duplicated")
	}
}

func TestAnyNodeOrServiceMayAnswerAClient(t *testing.T) {
	t.Parallel()
	needVirtualTime(t)
	short.Skip(t, "forwarded requests")
	r, _ := torture(t, "run --nodes 3 --workload lin-kv --time-limit 2s --availability total", "--bin", python(t, node, "forward"))
	r.Want(t, clitest.ExitValid)
}

func TestUnusualStartsAreValid(t *testing.T) {
	t.Parallel()
	needVirtualTime(t)
	short.Skip(t, "hunts")
	for _, mode := range []string{"slow", "handshake", "terminate"} {
		r, _ := torture(t, "hunt --nodes 3 --seeds 1 --nemesis none --availability total"+brief, "--bin", python(t, node, mode))
		r.Want(t, clitest.ExitValid)
	}
}

func TestKnownFindsLeaveOnlyTheirExample(t *testing.T) {
	t.Parallel()
	needVirtualTime(t)
	short.Skip(t, "a hunt")
	r, runs := torture(t, "hunt --nodes 1 --seeds 4"+brief, "--bin", python(t, node, "exit"), "--known", clitest.Write(t, "known", "program-exit\n"))
	if r.Want(t, clitest.ExitValid); len(clitest.StoredRuns(runs)) != 1 {
		t.Errorf("the store has %v", clitest.StoredRuns(runs))
	}
}

func TestHuntFindsARaceBetweenHandlers(t *testing.T) {
	t.Parallel()
	needVirtualTime(t)
	short.Skip(t, "a hunt")
	program := goNode(t)
	const hunt = "hunt --workload unique-ids --nodes 1 --time-limit 5s --seeds 20 --no-shrink"
	r, runs := torture(t, hunt, "--bin", program+" racy")
	r.Want(t, clitest.ExitInvalid, "duplicated")
	if log := clitest.Read(t, filepath.Dir(clitest.StoredRuns(runs)[0]), "nodes", "n0", store.NodeLogName); !strings.Contains(log, "generating 0") {
		t.Errorf("the log of n0 is %q", log)
	}
	r, runs = torture(t, hunt, "--bin", program+" unique-ids")
	if r.Want(t, clitest.ExitValid); len(clitest.StoredRuns(runs)) > 0 {
		t.Errorf("valid runs were kept: %v", clitest.StoredRuns(runs))
	}
}

// A shorter pause before the last read would also fail a node that only spreads its numbers slowly.
func TestShrinkingKeepsTheTimeToCatchUp(t *testing.T) {
	t.Parallel()
	needVirtualTime(t)
	short.Skip(t, "shrinking")
	r, runs := torture(t, "hunt --workload broadcast --nodes 3 --seeds 1 --time-limit 5s --junit "+filepath.Join(t.TempDir(), "junit.xml"), "--bin", python(t, lossy))
	r.Want(t, clitest.ExitInvalid, "shrunk to 2 operations and 1 fault")
	shrunk, _ := filepath.Glob(filepath.Join(runs, "*-shrunk"))
	opened, err := store.Open(shrunk[0])
	if err != nil || opened.Manifest.End < 2*opened.Manifest.Recovery {
		t.Errorf("the shrunk run ends at %v: %v", opened.Manifest.End, err)
	}
	r, _ = torture(t, "replay", filepath.Join(shrunk[0], store.ScheduleName))
	r.Want(t, clitest.ExitInvalid, "lost")
	shared := filepath.Join(t.TempDir(), "shared")
	clitest.Run(t, "share", runs, shared).Want(t, clitest.ExitValid)
	clitest.Run(t, "check", filepath.Join(shared, filepath.Base(shrunk[0]))).Want(t, clitest.ExitInvalid, "lost")
}

func TestHuntInjectsOnlyTheSelectedFaults(t *testing.T) {
	t.Parallel()
	needVirtualTime(t)
	short.Skip(t, "a hunt")
	r, _ := torture(t, "hunt --workload broadcast --nodes 3 --time-limit 5s --seeds 10 --nemesis none", "--bin", python(t, lossy))
	r.Want(t, clitest.ExitValid)
	r, _ = torture(t, "hunt --workload broadcast --nodes 3 --seeds 10 --no-shrink", "--bin", python(t, lossy))
	says(t, r, clitest.ExitInvalid, "--nemesis partition")
}

func TestReplaySaysThatTheProgramHasChanged(t *testing.T) {
	t.Parallel()
	needVirtualTime(t)
	short.Skip(t, "replays of programs")
	source := clitest.Read(t, node)
	path := clitest.Write(t, "node.py", source)
	_, runs := torture(t, "run --nodes 1"+brief, "--bin", python(t, path, "memory"))
	clitest.Put(t, path, strings.ReplaceAll(source, "[me, count]", "[count, me]"))
	r, _ := torture(t, "replay", clitest.OnlyRun(t, runs))
	says(t, r, clitest.ExitValid, "the program has changed since the run was recorded", "the history differs", "program: ")
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	r, _ = torture(t, "replay", clitest.OnlyRun(t, runs))
	says(t, r, clitest.ExitUsage, "node.py is missing")
}

func TestProgramThatDoesNotRepeatIsNoFailure(t *testing.T) {
	t.Parallel()
	needVirtualTime(t)
	short.Skip(t, "shrinking")
	program := "IDS=" + filepath.Join(t.TempDir(), "ids") + " " + python(t, node, "outside")
	r, runs := torture(t, "hunt --nodes 1 --seeds 1 --no-shrink"+brief, "--bin", program)
	r.Want(t, clitest.ExitInvalid, "duplicated")
	dir := filepath.Dir(clitest.StoredRuns(runs)[0])
	r, _ = torture(t, "replay", dir)
	says(t, r, clitest.ExitInvalid, "does not repeat in virtual time")
	clitest.Run(t, "shrink", dir).Want(t, clitest.ExitInvalid, "shrunk to")
}

func TestWrongCommandLines(t *testing.T) {
	t.Parallel()
	short.Skip(t, "details of commands")
	plain := clitest.Write(t, "plain", "")
	if err := os.Chmod(plain, 0o644); err != nil {
		t.Fatal(err)
	}
	for line, want := range map[string]string{
		"run --bin cat":                                             "--workload is missing",
		"hunt maelstrom --workload echo":                            "--bin is missing",
		"run --workload echo --bin ./absent":                        "there is no program ./absent",
		"run --workload echo --bin " + plain:                        "is not executable",
		"run --workload echo --bin cat|cat":                         "without a shell",
		"run --workload echo --bin cat --real-time --nemesis clock": "the fault clock needs virtual time",
		"run --workload echo --bin cat --nemesis power":             "power",
		"run --workload echo --bin cat --world docker":              "Leave out --world",
		"hunt --workload echo --bin cat --world docker":             "Leave out --world",
		"run --workload echo --bin cat --availability 2":            "want total, or a number from 0 to 1",
		"maelstrom test -w nothing --bin cat":                       "--workload nothing",
		"maelstrom serve":                                           "torture has only that one",
		"selftest maelstrom":                                        "run --bin",
	} {
		r, _ := torture(t, line)
		says(t, r, clitest.ExitUsage, want)
	}
	r, _ := torture(t, "run --workload echo", "--bin", "DB_PASSWORD=MadeUp-word cat")
	if says(t, r, clitest.ExitUsage, "has a secret"); strings.Contains(r.String(), "MadeUp") {
		t.Error(r)
	}
}
