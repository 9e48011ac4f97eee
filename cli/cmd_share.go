package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/help"
	"github.com/torture-harness/torture/cli/internal/output"
	"github.com/torture-harness/torture/cli/internal/share"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/report"
)

func newShareCommand(a *app) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "share DIR COPY",
		Short: "Copy a run or a store without its secrets, for an upload or a bug report",
		Long: `Share copies DIR, a run or a store with its hunts, to the new folder COPY. The commands check, serve
and merge open the copy, and give the same verdicts.

The copy of a real system's run lacks the variables, commands, files and disks of its containers, so
it cannot be replayed. Its other files have *** in place of each secret that torture knows: the
secrets of a compose file, the values of variables and options with names such as PASSWORD, and the
passwords of URLs. Share cannot find a secret that has an ordinary name, is encoded, or is data of an
operation.

The copy of a drill omits the commands of --fault and --heal, and their output. The copy of a run of a
target in Go or of --bin has masked logs, but keeps its flags and its history, so it can be replayed.

A run that cannot be read is left out. Share then names it, copies the others, and exits with 255.` + seeAlso("run-files"),
		Example: examples(a.sample(), recordExample, "share demo upload", "check upload/*"),
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) != 2 {
				return fmt.Errorf("share needs two folders, DIR and COPY, and got %s (see %s --help)", plural.Count(len(args), "argument"), cmd.CommandPath())
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			from, to := args[0], args[1]
			if info, err := os.Stat(from); err != nil {
				return fmt.Errorf("%w. Name the directory of a run, or a store", err)
			} else if !info.IsDir() {
				return fmt.Errorf("%s is a file. Name the directory of a run, or a store", from)
			}
			err := output.Check([]output.File{{Source: "COPY", Path: filepath.Clean(to), Kind: output.Folder}}, nil)
			if err != nil {
				return err
			}
			ctx, stop := a.process.NotifyContext(cmd.Context())
			defer stop()
			r, err := share.Copy(ctx, a.conductor(), from, to)
			if errors.Is(err, context.Canceled) {
				a.warn("interrupted: %s has only some of the runs", to)
				return verdictError(checker.Unknown)
			}
			if r.Runs+r.Hunts == 0 && err == nil {
				a.warn("warning: %s has no run and no hunt. Name the folder that --store has named", from)
			}
			a.console().printShared(r)
			return failed(err)
		},
	}
	a.addLimitFlags(cmd)
	help.Group(cmd, "Flags", limitFlags)
	return cmd
}

func (con console) printShared(r share.Result) {
	if con.json {
		printJSON(con.stdout, r)
		return
	}
	out := fitted(con.stdout)
	fmt.Fprintf(out, "%s: %s and %s\n", report.Plain(r.Dir, 4000), plural.Count(r.Runs, "run"), plural.Count(r.Hunts, "hunt"))
	if r.Outlined > 0 {
		fmt.Fprintln(out, "the copy has masked logs, and lacks the containers' variables, commands, files and disks. Only the original can be replayed")
	}
}
