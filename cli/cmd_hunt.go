package cli

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/cli/internal/help"
	"github.com/torture-harness/torture/cli/internal/hunts"
	"github.com/torture-harness/torture/cli/internal/site"
	"github.com/torture-harness/torture/cli/terminal"
	"github.com/torture-harness/torture/internal/containers"
	"github.com/torture-harness/torture/internal/plural"
	"github.com/torture-harness/torture/run"
	"github.com/torture-harness/torture/run/hunt"
	"github.com/torture-harness/torture/targets"
)

func newHuntCommand(a *app) *cobra.Command {
	cmd := a.perTarget(a.catalogue(), &cobra.Command{
		Use:   "hunt TARGET",
		Short: "Run many seeds, simulated or in containers, until one breaks a guarantee",
		Long: `Hunt performs one run for each seed, several at once. The seed draws the settings that the command
line leaves open, such as workload, load and faults. Hunt stops at the first broken guarantee, keeps
that run, and prints the command that repeats it. It also shrinks a simulated run.

Flags follow the target's name, and torture hunt TARGET --help adds the target's own. To hunt in
your own system, pass --compose or --image in place of a target, and --client.` + exitStatus + seeAlso("merge", "faults", "timing", "own-system", "kubernetes"),
		Example: examples(a.sample(),
			"hunt TARGET --bug BUG  # find a planted bug",
			"hunt TARGET --seeds 1000000 --for 10m --keep-going --junit junit.xml",
			`hunt --compose compose.yaml --client "python3 client.py" --for 8h`,
			"run TARGET --world sim --swarm --seed 17  # repeat seed 17 of a hunt"),
	}, a.newHuntTarget)
	var flags *huntFlags
	a.acceptOwnSystem(cmd, func(t targets.Target) *runFlags {
		flags = a.addHuntFlags(cmd, t)
		return flags.runFlags
	}, func(t targets.Target) error { return a.huntTarget(cmd, t, flags) }).programs.add(cmd)
	groupTrialFlags(cmd, targets.Target{}, mainHuntFlags, searchFlags)
	return cmd
}

// The flags of hunt that a new user needs first, and the others that control the search, as
// help.Group takes them.
const (
	mainHuntFlags = "seeds for world nodes workload model nemesis=KINDS bug time-limit"
	searchFlags   = "first workers keep-going known=FILE shard=I/N on=kubernetes no-shrink steady seed-limit twice heartbeat " +
		"registry=REPOSITORY pods pod-image=REF engine-image=REF print-job"
)

func (a *app) newHuntTarget(t targets.Target) *cobra.Command {
	var flags *huntFlags
	lines := []string{"hunt TARGET --seeds 2000", "hunt TARGET --bug BUG", "hunt TARGET --for 10m --seeds 1000000 --keep-going"}
	if t.System != nil {
		lines = []string{"hunt TARGET --seeds 20", "hunt TARGET --for 8h --keep-going --known known.txt"}
	}
	cmd := &cobra.Command{
		Use:     t.Name,
		Short:   t.Doc,
		Long:    targetHelp("hunt", t, "faults", "timing"),
		Example: examples(t, lines...),
		Args:    cobra.NoArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return a.huntTarget(cmd, t, flags) },
	}
	flags = a.addHuntFlags(cmd, t)
	groupTrialFlags(cmd, t, mainHuntFlags, searchFlags)
	return cmd
}

// huntFlags holds the flags of the command hunt.
type huntFlags struct {
	*runFlags
	hunt      hunt.Hunt
	workers   int
	noShrink  bool
	heartbeat time.Duration
	known     string
	shard     hunts.Shard

	kubernetes kubernetesFlags
}

// defaultHeartbeat is the time between two lines of progress.
const defaultHeartbeat = 30 * time.Second

// addHuntFlags adds the flags for a hunt of t to cmd, whose RunE must be set.
func (a *app) addHuntFlags(cmd *cobra.Command, t targets.Target) *huntFlags {
	f := &huntFlags{runFlags: &runFlags{trialFlags: addTrialFlags(cmd, t)}}
	fs, h := cmd.Flags(), &f.hunt
	a.addContainerFlags(cmd)
	a.addLimitFlags(cmd)
	f.addTriggerFlag(cmd)
	a.addJobFlags(cmd, &t)
	fs.StringVar(&f.world, "world", run.Simulator().Name, "where nodes run: sim (the simulator) or docker (containers)")
	complete(cmd, "world", a.worlds()...)
	fs.IntVar(&h.Seeds, "seeds", 1000, "largest number of runs, one for each seed; also with --for")
	fs.Uint64Var(&h.First, "first", 0, "first seed (default 0)")
	fs.DurationVar(&h.Limit, "for", 0, "real time after which the hunt ends, such as 10m (default: no limit)")
	fs.IntVar(&f.workers, "workers", 0, "runs at once (default: one for each core; in containers, by the load)")
	fs.DurationVar(&h.SeedLimit, "seed-limit", 0, "real time that a seed may take (default 1m; no limit in containers)")
	fs.IntVar(&h.Twice, "twice", 50, "run every Nth simulated seed twice and compare the histories; 0: none")
	fs.DurationVar(&f.heartbeat, "heartbeat", defaultHeartbeat, "time between lines of progress if stderr is no terminal; 0: no lines")
	fs.BoolVar(&h.KeepGoing, "keep-going", false, "continue after a broken guarantee, keep every failing run, and group them")
	// A target of a user may be older than these flags, and then keeps their names.
	if !hasOwnFlag(t, "known") {
		fs.StringVar(&f.known, "known", "", "file of known finds, which do not fail the hunt")
	}
	if !hasOwnFlag(t, "shard") {
		fs.Var(&f.shard, "shard", "take only this share of the seeds, such as 2/8; merge joins the shards")
	}
	f.kubernetes.add(cmd, t)
	fs.BoolVar(&f.noShrink, "no-shrink", false, "do not shrink the failing run")
	fs.BoolVar(&h.Steady, "steady", false, "use the defaults of settings that are not given, instead of drawing them")
	if t.System != nil {
		f.addSystemFlags(cmd)
		f.world = containers.Name
		fs.Lookup("nemesis").DefValue = "all that the system promises to survive"
		fs.Lookup("twice").Hidden, fs.Lookup("no-shrink").Hidden = true, true
	}
	fs.Lookup("time-limit").Usage = "duration of each run, such as 30s (default: 20s or more, by its faults)"
	fs.Lookup("workload").Usage = "what clients do: " + join(t.WorkloadNames()) + " (default: that of --bug, else drawn)"
	help.General(fs.Lookup("workload"), "what clients do, such as register; in containers also a list to draw from")
	help.General(fs.Lookup("time-limit"), fs.Lookup("time-limit").Usage)
	a.addTargetFlags(cmd, t, f.trialFlags)
	return f
}

// workersUsage describes --workers of the commands that only simulate.
const workersUsage = "number of runs in parallel, each in a process of its own; one for each core"

// workersMax is the largest value of --workers.
const workersMax = 1024

// check returns an error for a wrong value of a flag that controls the search.
func (f *huntFlags) check(cmd *cobra.Command, worlds []string) error {
	switch h := &f.hunt; {
	case f.workers > workersMax:
		return fmt.Errorf("--workers %d: want at most %d", f.workers, workersMax)
	case h.Twice < 0:
		return fmt.Errorf("--twice %d: want 0 or more", h.Twice)
	case !slices.Contains(worlds, f.world):
		return fmt.Errorf("--world %s: want %s", f.world, strings.Join(worlds, " or "))
	case cmd.Flags().Changed("known") && cmd.Flag("known").Value.String() == "":
		return errors.New("--known is empty: want the path of a file")
	case h.Seeds > 0 && f.shard.Index > h.Seeds:
		return fmt.Errorf("--shard %s: --seeds %d leaves this shard no seed. Want at least as many seeds as shards", f.shard, h.Seeds)
	}
	return cmp.Or(requirePositive(cmd, "seeds", "workers", "for", "seed-limit"), f.checkKubernetes(cmd))
}

// settings returns those settings of the hunt that all worlds have, without its guarantees.
func (f *huntFlags) settings(cmd *cobra.Command, t targets.Target) (s hunts.Settings, err error) {
	h := &f.hunt
	s = hunts.Settings{First: h.First, Seeds: h.Seeds, KeepGoing: h.KeepGoing, Class: classOf(cmd.Flags(), t)}
	if s.Command = fmt.Sprintf("%s --world %s%s", t.Name, f.world, f.commandLine()); h.Steady {
		s.Command += " --steady"
	}
	if f.known != "" {
		if s.Known, err = hunts.ReadKnown(f.known); err != nil {
			return s, fmt.Errorf("--known: %w", err)
		}
	}
	return s, nil
}

// huntTarget hunts in t, and prints the result.
func (a *app) huntTarget(cmd *cobra.Command, t targets.Target, f *huntFlags) error {
	if err := f.check(cmd, a.worlds()); err != nil {
		return err
	}
	settings, err := f.settings(cmd, t)
	if err != nil {
		return err
	}
	inContainers := f.world == containers.Name
	if f.kubernetes.on != "" {
		return a.huntOnKubernetes(cmd, t, f, inContainers)
	}
	share := f.shard.Share(settings)
	f.hunt.First, f.hunt.Stride, f.hunt.Seeds, f.hunt.Known = share.First, share.Stride, share.Seeds, settings.Known.Covers
	if inContainers {
		return a.huntInContainers(cmd, t, f, settings)
	}
	return a.huntSimulated(cmd, t, f, settings)
}

// beginHunt returns the recorder of a hunt, after a test of the store.
func (a *app) beginHunt(settings hunts.Settings, shard hunts.Shard) (*hunts.Recorder, error) {
	if err := checkWritable(a.store); err != nil {
		return nil, failed(err)
	}
	r, err := hunts.Begin(settings, shard, a.store)
	return r, failed(err)
}

// writeHuntPage writes the page of a hunt to the folder of its records, and prints its path. The
// hunt's verdict stands without the page.
func (a *app) writeHuntPage(folder string, r hunts.Result) {
	file := filepath.Join(folder, site.HuntPageName)
	if err := site.WriteHunt(file, r); err != nil {
		printError(a.stderr, "torture: the page of the hunt is not written: ", err)
	} else if len(r.Groups) > 0 {
		a.warn("finds   %s", file)
	}
}

// seedsText returns a phrase about the seeds of the hunt, such as "1000 seeds from 0 on".
func (f *huntFlags) seedsText() string {
	text := fmt.Sprintf("%s from %d on", plural.Count(f.hunt.Seeds, "seed"), f.hunt.First)
	if f.shard.Of > 1 {
		text = fmt.Sprintf("shard %s, %s in steps of %d", f.shard, text, f.shard.Of)
	}
	return text
}

// printHunt prints the result of a hunt or a merge. If summed is set, the terminal has its first
// part already. The result gets the commands of this program.
func (a *app) printHunt(r hunts.Result, summed bool) error {
	last := cmp.Or(r.Shrunk, r.Run)
	r.Run, r.Shrunk = withProgram(r.Run, a.torture()), withProgram(r.Shrunk, a.torture())
	if a.json {
		printJSON(a.stdout, r)
	} else {
		if !summed {
			a.printSums(r)
		}
		if last != nil {
			if said := a.printOutcome(last, true); said != nil && !errors.As(said, new(verdictError)) {
				printError(a.stderr, "torture: ", said)
			}
		}
	}
	a.job.AddHunt(r)
	return huntError(r.Tally)
}

// printSums prints the counts and the groups of a hunt.
func (a *app) printSums(r hunts.Result) {
	terminal.Redraw(a.stderr, "")
	fmt.Fprintln(a.stdout, r)
	if r.Vacuous > 0 {
		fmt.Fprintln(a.stdout, "the command printed under a vacuous seed shows what to change")
	}
}

// checkWritable fails if no run could be written to the folder store. It leaves no
// files behind.
func checkWritable(store string) error {
	if !exists(store) {
		defer os.Remove(store) // fails if another process has put files there
	}
	if err := os.MkdirAll(store, 0o777); err != nil {
		return fmt.Errorf("--store %s: %w", store, err)
	}
	f, err := os.CreateTemp(store, ".try-*")
	if err != nil {
		return fmt.Errorf("--store %s: %w", store, err)
	}
	defer os.Remove(f.Name())
	return f.Close()
}
