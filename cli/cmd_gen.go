package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/object"
	"github.com/torture-harness/torture/cli/internal/help"
	"github.com/torture-harness/torture/cli/internal/output"
	"github.com/torture-harness/torture/generators/synth"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/base/shell"
)

func newGenCommand(a *app) *cobra.Command {
	out, format := "-", ""
	o, _ := synth.Defaults("register")
	cmd := &cobra.Command{
		Use:   "gen KIND",
		Short: "Generate a history of any size, valid or with a chosen anomaly",
		Long:  genHelp(),
		Example: examples(a.sample(),
			"gen list-append --txns 100000 --seed 1 --out history.jsonl",
			"gen rw-register --model snapshot-isolation --anomaly G-single --format edn",
			"gen register --model causal --anomaly WriteCORead --out history.jsonl",
			"gen register --ops 100000 --info 0.05 --anomaly stale-read --out history.edn.zst"),
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) != 1 {
				return fmt.Errorf("gen needs one kind of history, such as list-append, and got %s (see %s --help)", plural.Count(len(args), "argument"), cmd.CommandPath())
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			o, err := genOptions(args[0], cmd.Flags())
			if err != nil {
				return err
			}
			f, err := genFormat(out, format)
			if err != nil {
				return err
			}
			if out == "-" && a.json {
				return errors.New("--json needs --out FILE, since the history goes to standard output")
			}
			return a.generate(cmd.Context(), o, f, out)
		},
	}
	for _, k := range synth.Kinds() {
		cmd.ValidArgs = append(cmd.ValidArgs, k.Name)
	}
	addGenFlags(cmd.Flags(), &o)
	for _, name := range []string{"keys", "ops"} {
		cmd.Flags().Lookup(name).DefValue = "0" // the usage has the default
	}
	output.OutFlag.Define(cmd.Flags(), &out, "file to write: .jsonl, .edn or .json, optionally followed by .gz or .zst; - is standard output")
	cmd.Flags().StringVar(&format, "format", "", "format of standard output: jsonl (default), edn, or json: one array")
	complete(cmd, "model", slices.Concat(synth.Models(), []string{"linearizable"}, object.KeyValueModels())...)
	help.Group(cmd, "Main flags", "out=FILE txns ops anomaly model seed format")
	help.Group(cmd, "Form of the history", "clients keys values mops writes-per-key at fail info info-only=OPERATION delay")
	return cmd
}

func addGenFlags(f *pflag.FlagSet, o *synth.Options) {
	f.IntVar(&o.Calls, "txns", o.Calls, "number of transactions")
	f.IntVar(&o.Calls, "ops", o.Calls, "number of calls; the same as --txns")
	f.Uint64Var(&o.Seed, "seed", o.Seed, "seed; the same flags give the same history")
	f.IntVar(&o.Clients, "clients", o.Clients, "number of concurrent clients")
	f.Float64Var(&o.Info, "info", o.Info, "share of calls with an unknown outcome (default 0.05 for transactions, else 0)")
	f.StringVar(&o.InfoOnly, "info-only", o.InfoOnly, "the only operation with unknown outcomes, such as enqueue (default release for mutexes, enqueue for total-queue)")
	f.Float64Var(&o.Fail, "fail", o.Fail, "share of calls that fail, besides those that the system refuses (default 0.05 for transactions, else 0)")
	f.IntVar(&o.Delay, "delay", o.Delay, "calls after its completion within which a call of unknown outcome may take effect")
	f.IntVar(&o.Keys, "keys", o.Keys, "keys that transactions or a replicated store use at a time (default 10); or objects, used one after the other (default 1)")
	f.IntVar(&o.Values, "values", o.Values, "different values of a register (default: each write has a new one), or elements of a set (default 20)")
	f.StringVar(&o.Model, "model", o.Model, "isolation level of the database (default strict-serializable), or consistency model of registers, such as causal (default linearizable)")
	f.IntVar(&o.Mops, "mops", o.Mops, "greatest number of micro-operations of a transaction (default 4)")
	f.IntVar(&o.WritesPerKey, "writes-per-key", o.WritesPerKey, "writes after which a new key replaces a key; 0: never (default 256 for transactions)")
	f.StringVar(&o.Anomaly, "anomaly", o.Anomaly, "anomaly to plant, such as stale-read or G2-item; the help topic generators has those of each kind")
	f.Float64Var(&o.At, "at", o.At, "share of the calls that precede the anomaly")
}

// genOptions returns the defaults of a kind, changed by the flags that the user gave.
func genOptions(kind string, given *pflag.FlagSet) (synth.Options, error) {
	o, err := synth.Defaults(kind)
	if err != nil {
		return o, err
	}
	switch {
	case given.Changed("txns") && given.Changed("ops"):
		return o, errors.New("--txns and --ops both set the number of calls: give one of them")
	case given.Changed("at") && !given.Changed("anomaly"):
		return o, errors.New("--at places an anomaly: add --anomaly NAME")
	}
	own := pflag.NewFlagSet(kind, pflag.ContinueOnError)
	addGenFlags(own, &o)
	given.Visit(func(f *pflag.Flag) {
		if own.Lookup(f.Name) != nil {
			err = errors.Join(err, own.Set(f.Name, f.Value.String()))
		}
	})
	if err = cmp.Or(err, o.Validate()); err != nil {
		return o, err
	}
	if name, _ := o.Checker(); name == "key-value" {
		setStoreDefaults(&o, given)
	}
	return o, nil
}

// setStoreDefaults gives a replicated store the keys that let its weaknesses show. Most violations
// of causality need several keys. Only a read of an initial value can refute read-your-writes
// alone, so the stores without that guarantee need new keys all the time.
func setStoreDefaults(o *synth.Options, given *pflag.FlagSet) {
	if !given.Changed("keys") {
		o.Keys = 10
	}
	missesOwnWrites := slices.Contains([]string{"monotonic-reads", "monotonic-writes", "writes-follow-reads"}, o.Model)
	if missesOwnWrites && !given.Changed("writes-per-key") {
		o.WritesPerKey = 16
	}
}

// genFormat returns the format that the flags --out and --format ask for.
func genFormat(out, format string) (synth.Format, error) {
	if out == "-" {
		f := cmp.Or(synth.Format(format), synth.JSONLines)
		return f, f.Validate()
	}
	if err := store.Writable(out); err != nil {
		return "", err
	}
	suffix := filepath.Ext(strings.TrimSuffix(strings.TrimSuffix(out, ".gz"), ".zst"))
	if format != "" && "."+format != suffix {
		return "", fmt.Errorf("--format %s contradicts the name %s, which decides the format: leave out --format", format, out)
	}
	f := synth.Format(strings.TrimPrefix(suffix, "."))
	return f, f.Validate()
}

// generate writes the history to out, and prints the command that judges it.
func (a *app) generate(ctx context.Context, o synth.Options, f synth.Format, out string) error {
	var ops int
	write := func(w io.Writer) (err error) {
		ops, err = synth.Write(w, o, f)
		return err
	}
	var err error
	if out == "-" {
		if err = write(a.stdout); err != nil {
			err = fmt.Errorf("write standard output: %w", err)
		}
	} else {
		if folder := filepath.Dir(out); !exists(folder) {
			a.warn("note: creating the folder %s", folder)
		}
		ctx, stop := a.process.NotifyContext(ctx) // an interrupt must not leave half a file
		defer stop()
		if err = store.WriteText(ctx, out, write); err != nil && ctx.Err() != nil {
			return verdictError(checker.Unknown)
		}
	}
	if err != nil {
		return failed(err)
	}
	name, options := o.Checker()
	check := a.torture() + " check " + shell.Path(out) + " --checker " + name
	for _, option := range options {
		check += " --option " + option
	}
	if a.json {
		printJSON(a.stdout, map[string]any{"file": out, "ops": ops, "check": check})
	} else {
		a.warn("%s; to judge them: %s", plural.Count(ops/2, "call"), check)
	}
	return nil
}

func genHelp() string {
	var kinds []help.Row
	for _, k := range synth.Kinds() {
		kinds = append(kinds, help.Row{k.Name, k.Doc})
	}
	return `Gen writes the history of concurrent clients of a simulated database or object. The history is
valid, unless --anomaly plants an anomaly. On stderr, gen prints the command that judges it.

Kinds, with their operations:
` + help.Table(kinds...) + seeAlso("generators", "histories")
}
