package cli

import (
	"errors"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/internal/results/trust"
)

var rewrite = flag.Bool("rewrite", false, "update the expected output in testdata/script and in the documents")

// details are the scripts that -short leaves out. The others still have each command, except for completion, share, and the searches such as explore.
var details = []string{
	"check_causal", "check_classify", "check_copy", "check_forms", "check_guess", "check_incomplete", "check_jepsen", "check_malformed", "check_minimal", "check_model", "check_order", "check_report", "check_stdin", "convert_verdict",
	"bench", "completion", "dryrun", "explore", "invalid_run", "kinds", "matrix", "names", "no_engine", "outside", "repeated_flags", "schedule", "schedule_malformed", "selftest", "share", "small_cluster", "systems", "trigger", "upgrade", "vacuous",
}

// TestScripts executes each script in testdata/script, in a folder with the files
// that the script ends with. Scripts have the commands of testscript, and one more:
//
//	exits CODE COMMAND    requires the exit code CODE, or one of several: 0,3
//
// With -rewrite, the files that cmp compares with get the actual output.
func TestScripts(t *testing.T) {
	t.Parallel()
	params := scriptParams(t, clitest.Self(t))
	params.Dir, params.UpdateScripts = filepath.Join("testdata", "script"), *rewrite
	testscript.Run(t, params)
}

// scriptParams returns the settings for scripts in which the given program is torture.
func scriptParams(t *testing.T, program string) testscript.Params {
	bin := t.TempDir()
	if err := os.Symlink(program, filepath.Join(bin, "torture")); err != nil {
		t.Skip(err)
	}
	return testscript.Params{
		Setup: func(env *testscript.Env) error {
			if script := strings.TrimPrefix(filepath.Base(env.WorkDir), "script-"); testing.Short() && slices.Contains(details, script) {
				env.T().Skip("-short: details of commands")
			}
			env.Setenv("PATH", bin+string(os.PathListSeparator)+env.Getenv("PATH"))
			env.Setenv("DOCKER_HOST", clitest.NoEngine)
			env.Setenv(trust.EnvState, os.Getenv(trust.EnvState))
			env.Setenv("TZ", "UTC")
			return nil
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){"exits": exits},
	}
}

func exits(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: exits CODE COMMAND")
	}
	code, exit := 0, new(exec.ExitError)
	if err := ts.Exec(args[1], args[2:]...); errors.As(err, &exit) {
		code = exit.ExitCode()
	} else {
		ts.Check(err)
	}
	if !slices.Contains(strings.Split(args[0], ","), strconv.Itoa(code)) {
		ts.Fatalf("exit code %d, want %s", code, args[0])
	}
}
