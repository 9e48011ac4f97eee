package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/docker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/plural"
)

func newCleanCommand(a *app) *cobra.Command {
	var everything, built bool
	cmd := &cobra.Command{
		Use:   "clean [RUN…]",
		Short: "List or remove the containers that interrupted runs left, and built images",
		Long: `Without arguments, clean removes nothing. It lists the runs under way on the
engine, the leftovers of earlier runs, and the images that it has built.

torture clean RUN removes the containers, networks and volumes of a run. RUN is
the run's directory or its name. torture clean --all removes those of all runs,
and torture's images. Runs under way lose their nodes then, also those of other
users.

torture clean --images removes only the images that torture has built. The next run
that needs one builds it again. Pulled images stay.

Clean removes only what has torture's label. For the directories of runs, use torture prune.`,
		Example: examples(a.sample(),
			"clean  # only list what is there",
			"clean RUN  # remove what an interrupted run has left",
			"clean --images  # remove the built images",
			"clean --all  # remove all containers, networks, volumes and images of torture"),
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, cancel := context.WithTimeout(cmd.Context(), 2*time.Minute)
			defer cancel()
			switch {
			case everything && len(args) > 0:
				return errors.New("--all cannot be combined with a run. Pass only one of them")
			case built && len(args) > 0:
				return errors.New("--images cannot be combined with a run. Pass only one of them")
			case built && everything:
				return errors.New("--images cannot be combined with --all, which also ends runs under way. Pass only one of them")
			case built:
				return a.console().cleanImages(ctx)
			case everything || len(args) > 0:
				return a.cleanRuns(ctx, args)
			}
			return a.console().printLeftovers(ctx)
		},
	}
	cmd.Flags().BoolVar(&everything, "all", false, "remove everything of torture, also the nodes of runs under way")
	cmd.Flags().BoolVar(&built, "images", false, "remove the images built from recipes and Dockerfiles")
	return cmd
}

// cleanRuns removes the leftovers of the runs in args, or everything if there are none.
func (a *app) cleanRuns(ctx context.Context, args []string) error {
	var runs []string
	for _, arg := range args {
		run := filepath.Base(arg)
		if run == "." || run == ".." || run == string(filepath.Separator) {
			return fmt.Errorf("%q is not a run: want a run's directory, or the name of that directory", arg)
		}
		runs = append(runs, run)
	}
	r, err := docker.Clean(ctx, runs...)
	if a.json {
		printJSON(a.stdout, r)
	} else if err == nil {
		fmt.Fprintln(fitted(a.stdout), "removed", r)
	}
	if err != nil {
		return failed(err)
	}
	for i, arg := range args {
		if r.Empty() && !exists(store.Dir(arg).Path(store.ManifestName)) && !exists(filepath.Join(a.store, runs[i])) {
			return fmt.Errorf("there is no run %s, neither on this disk nor on the docker engine", arg)
		}
	}
	return nil
}

// cleanImages removes the built images, and lists the removed ones.
func (con console) cleanImages(ctx context.Context) error {
	r, err := docker.CleanImages(ctx)
	if con.json {
		printJSON(con.stdout, r)
	} else {
		printNames(con.stdout, "removed", namesWithSizes(r.Built))
	}
	if err != nil {
		return failed(err)
	}
	if len(r.Built) == 0 {
		fmt.Fprintln(con.stderr, "no built images")
	}
	return nil
}

// printLeftovers lists the runs under way, and what earlier runs left on the engine.
func (con console) printLeftovers(ctx context.Context) error {
	r, err := docker.Left(ctx)
	if err != nil {
		return failed(err)
	}
	if con.json {
		printJSON(con.stdout, r)
	} else {
		printNames(con.stdout, "under way", r.UnderWay)
		printNames(con.stdout, "container", r.Containers)
		printNames(con.stdout, "network", r.Networks)
		printNames(con.stdout, "volume", r.Volumes)
		printNames(con.stdout, "image", r.Images)
		printNames(con.stdout, "built", namesWithSizes(r.Built))
	}
	if len(r.Unclear) > 0 {
		con.warn("%s: started by another version of torture, so it may be under way or not", join(r.Unclear))
	}
	switch {
	case !r.Empty():
		fmt.Fprintf(fitted(con.stderr), "nothing removed: %[1]s clean RUN removes one run's leftovers, %[1]s clean --all everything, also the nodes of runs under way\n", con.program)
	case len(r.UnderWay) > 0:
		fmt.Fprintln(con.stderr, "no leftovers of other runs")
	default:
		fmt.Fprintln(con.stderr, "no runs under way, and no leftovers")
	}
	if len(r.Built) > 0 {
		fmt.Fprintf(fitted(con.stderr), "built images are kept for later runs: %s clean --images removes them\n", con.program)
	}
	return nil
}

func namesWithSizes(built []docker.BuiltImage) (lines []string) {
	for _, b := range built {
		lines = append(lines, fmt.Sprintf("%s (%s)", b.Name, plural.Bytes(b.Bytes)))
	}
	return lines
}

func printNames(w io.Writer, what string, names []string) {
	for _, name := range names {
		fmt.Fprintf(w, "%-9s  %s\n", what, name)
	}
}
