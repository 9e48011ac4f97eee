package torture_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/torture-harness/torture"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets/total"
)

// envStore is where the hunts keep runs that are to fail; "": there are none.
const envStore = "TORTURE_TEST_STORE"

// These hunts are what TestHunt is about, which has them done.
func TestOfMine(t *testing.T) {
	store := os.Getenv(envStore)
	if store == "" {
		t.Skip("it fails; TestHunt has it done")
	}
	mine := total.Target
	t.Run("red (1)", func(t *testing.T) {
		os.Stdout.WriteString("a test may print what it likes\n")
		torture.Hunt(t, mine, torture.Options{Seeds: 1, Nemesis: []nemesis.Kind{}})
		mine.Name = "another" // the second hunt is of its own target
		torture.Hunt(t, mine, torture.Options{Bug: "local-first", Store: store})
	})
	t.Run("vacuous", func(t *testing.T) {
		idle := total.Target
		idle.Workloads = append(idle.Workloads[:0:0], idle.Workloads[0])
		idle.Workloads[0].MinOps.Sim = 1e6
		torture.Hunt(t, idle, torture.Options{Seeds: 1, Nemesis: []nemesis.Kind{}})
	})
	t.Run("wrong", func(t *testing.T) { torture.Hunt(t, mine, torture.Options{Bug: "none such"}) })
}

// hunts has the hunts done that match, and returns what go test would print.
func hunts(t *testing.T, run string, env ...string) (out string, ok bool) {
	t.Helper()
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(exe, "-test.v", "-test.run="+run)
	cmd.Env = append(os.Environ(), env...)
	b, err := cmd.CombinedOutput()
	return string(b), err == nil
}

// A hunt that finds something tells what, as the command line does, and the command
// that repeats it does.
func TestHunt(t *testing.T) {
	store := t.TempDir()
	env := envStore + "=" + store
	run, wanted := "^TestOfMine$", []string{
		"--- FAIL: TestOfMine/vacuous", "total is vacuous: 1 seed", "  vacuous: seed 0: ",
		"--- FAIL: TestOfMine/wrong", `no bug "none such"`,
	}
	if testing.Short() {
		run += "/^(vacuous|wrong)$"
	} else {
		wanted = append(wanted, "1 seed: 1 valid",
			"--- FAIL: TestOfMine/red_(1)", "INVALID  another/broadcast  sim · seed 0 · bug local-first", "-shrunk/report.html")
	}
	out, ok := hunts(t, run, env)
	for _, want := range wanted {
		if !strings.Contains(out, want) {
			t.Errorf("no %q", want)
		}
	}
	short.Skip(t, "a hunt that finds a bug")
	repeat := regexp.MustCompile(`repeat  (TORTURE_SEED=\d+) go test github.com/torture-harness/torture -run '(.+)'`).FindStringSubmatch(out)
	if ok || repeat == nil {
		t.Fatalf("green: %v, or not to be repeated:\n%s", ok, out)
	}
	if runs, err := filepath.Glob(filepath.Join(store, "*", "result.json")); err != nil || len(runs) != 2 {
		t.Errorf("kept: %v, %v; want a run, and what is left of it", runs, err)
	}
	again, ok := hunts(t, repeat[2], env, repeat[1])
	if ok || !strings.Contains(again, "1 seed: 0 valid, 1 invalid") || !strings.Contains(again, repeat[0]) {
		t.Errorf("again:\n%s", again)
	}
	if t.Failed() {
		t.Log(out)
	}
}
