package cli

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/cli/internal/suggest"
	systems "github.com/torture-harness/torture/internal/blackbox/shipped/all"
	"github.com/torture-harness/torture/internal/sim/programs"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/internal/testaid/unruly"
	"github.com/torture-harness/torture/targets"
	"github.com/torture-harness/torture/targets/all"
)

// envOwn makes the test program know the tests' own targets too.
const envOwn = "TORTURE_TEST_OWN"

// shortPatience is the time limit for handlers of the tests' own targets, some of
// which never return.
const shortPatience = time.Second

// ownTargets returns the targets of torture and those of the tests.
func ownTargets() targets.Catalogue {
	return append(all.Targets(), mirrorTarget, unruly.Target, blockingTarget())
}

// doOwn is like do, with the tests' own targets.
func doOwn(t *testing.T, args ...string) clitest.Result {
	t.Helper()
	t.Setenv(envOwn, "1") // for the workers of a hunt
	var out, errs bytes.Buffer
	a := &app{stdout: &out, stderr: &errs, args: args, targets: ownTargets(), handlerLimit: shortPatience}
	return clitest.Result{Args: args, Code: a.execute(), Stdout: out.String(), Stderr: errs.String()}
}

// Every command works for a target that declares only what it must. The example of
// docs/reference/library.md has no bugs, flags, guarantees or final phase.
func TestExampleTarget(t *testing.T) {
	short.Skip(t, "every command for a target of one's own")
	store := t.TempDir()
	in := func(args ...string) []string { return append(args, "--store", store) }

	doOwn(t, in("run", "mirror", "--world", "sim", "--seed", "1", "--nemesis", "partition", "--time-limit", "5s")...).
		Want(t, exitInvalid, "mirror in the simulator, seed 1", "INVALID  mirror/register", "stale-read")
	dir := clitest.OnlyRun(t, store)
	doOwn(t, in("check", dir)...).Want(t, exitInvalid, "stale-read")
	doOwn(t, in("shrink", dir)...).Want(t, exitInvalid, "shrunk")
	doOwn(t, in("replay", dir)...).Want(t, exitInvalid, "stale-read")
	doOwn(t, in("list")...).Want(t, exitValid, filepath.Base(dir), "mirror/register")
	doOwn(t, in("hunt", "mirror", "--seeds", "3", "--workers", "1", "--nemesis", "partition", "--time-limit", "5s")...).Want(t, exitInvalid, "invalid: seed ", "shrunk to")

	for _, command := range []string{"run", "hunt"} {
		help := doOwn(t, command, "mirror", "--help")
		help.Want(t, exitValid, "Examples:\n  torture "+command+" mirror", "--bug NAME", "none is known")
		if strings.Contains(help.Stdout, "mirror --bug") || strings.Contains(help.Stdout, "BUG") || strings.Contains(help.Stdout, "FAULTS") {
			t.Errorf("an example has what the target lacks:\n%s", help)
		}
		doOwn(t, in(command, "mirror", "--bug", "nope")...).Want(t, exitUsage, `target mirror has no bug "nope": it has none`)
		doOwn(t, "__complete", command, "mirror", "--bug", "").Want(t, exitValid)
	}
	doOwn(t, "targets").Want(t, exitValid, "mirror", mirrorTarget.Doc)
	doOwn(t, "targets", "show", "mirror").Want(t, exitValid, "WORKLOADS", "FAULTS")
	view := clitest.Decode[targetView](t, doOwn(t, "targets", "show", "mirror", "--json"))
	if view.Bugs == nil || view.Promises == nil || view.Name != "mirror" {
		t.Errorf("targets show mirror --json: %+v", view)
	}
	// What plants no bug is not shown to be worth anything.
	doOwn(t, "selftest", "mirror").Want(t, exitVacuous, "0 of 0 planted bugs found")
}

// A target needs no faults.
func TestTargetWithoutFaults(t *testing.T) {
	calm := mirrorTarget
	calm.Faults = nil
	var out bytes.Buffer
	new(app).console().showTarget(&out, calm)
	if strings.Contains(out.String(), "FAULTS") {
		t.Errorf("it shows faults that are not there:\n%s", &out)
	}
	if got, want := examples(calm, "run TARGET --seed 7", "run TARGET --bug BUG", "run TARGET --nemesis FAULTS"), "  torture run mirror --seed 7"; got != want {
		t.Errorf("examples %q, want %q", got, want)
	}
}

// testApp returns the app for a command line, as environment variables of the tests
// demand.
func testApp(args []string) *app {
	a := &app{args: args, targets: all.Targets(), systems: systems.Systems(), programs: targets.Catalogue{programs.Target()}}
	if os.Getenv(envStarted) != "" {
		a.program = suggest.StartedBy(os.Args[0], "")
	}
	if os.Getenv(envOwn) != "" || len(args) > 0 && args[0] == "node" { // in its container
		a.targets = ownTargets()
		a.handlerLimit = shortPatience
	}
	return a
}
