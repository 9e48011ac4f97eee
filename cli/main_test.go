package cli

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/cli/internal/process"
	_ "github.com/torture-harness/torture/internal/testaid/testgc"
	"github.com/torture-harness/torture/targets/all"
)

func TestMain(m *testing.M) {
	clitest.Main(m, func() {
		if filepath.Base(os.Args[0]) == "torture" { // as in scripts
			os.Exit(testApp(os.Args[1:]).executeIn(nil)) // without a parent, which takes half of the time
		}
		os.Exit(supervised(os.Args[1:], func(p *process.Process) int {
			enactEnvironment(p)
			return testApp(os.Args[1:]).executeIn(p)
		}))
	})
}

// execute runs torture with all its targets in this process, and returns the exit
// code.
func execute(args []string, stdout, stderr io.Writer) int {
	return (&app{stdout: stdout, stderr: stderr, args: args, targets: all.Targets()}).execute()
}

// do runs a command in this process.
func do(t *testing.T, args ...string) clitest.Result {
	t.Helper()
	var out, errs bytes.Buffer
	code := execute(args, &out, &errs)
	return clitest.Result{Args: args, Code: code, Stdout: out.String(), Stderr: errs.String()}
}

// newRootCommand returns the command torture with all its subcommands.
func newRootCommand(a *app) *cobra.Command {
	root := newTopLevel(a)
	a.subcommands.addAll()
	return root
}
