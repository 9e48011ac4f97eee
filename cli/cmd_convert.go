package cli

import (
	"fmt"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/output"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/results/filecheck"
	"github.com/torture-harness/torture/internal/run/verdict"
	"github.com/torture-harness/torture/report"
)

func newConvertCommand(a *app) *cobra.Command {
	var independent bool
	cmd := &cobra.Command{
		Use:   "convert IN OUT",
		Short: "Write a history in another format: JSON Lines, Jepsen's EDN, or JSON",
		Long: `Convert reads the history IN and writes it to OUT. IN is a run's directory or
any file that check reads. The name of OUT decides the format:

  .jsonl  JSON Lines, one op per line
  .edn    EDN, for Jepsen's tools
  .json   one JSON array, for elle-cli

A further .gz or .zst compresses the file. In .edn and .json, ops of a nemesis
have type info, and keys are part of the values, as [key value]. torture
restores both when it reads such a file, so both files get the same verdict.
A run's directory has more checkers than its history as a file.
If IN is an incomplete history of torture, OUT says so too, and is never valid.
Convert replaces only an empty file, or a history that convert or gen has written.` + seeAlso("histories"),
		Example: examples(a.sample(), recordExample, "convert demo/* history.edn", "convert history.edn history.jsonl.gz"),
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) != 2 {
				return fmt.Errorf("convert needs two paths, IN and OUT, and got %s (see %s --help)", plural.Count(len(args), "argument"), cmd.CommandPath())
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			in, out := args[0], args[1]
			if err := store.Writable(out); err != nil {
				return err
			}
			inputs := []string{in}
			history, notOfJepsen := filecheck.HistoryIn(in)
			if notOfJepsen == nil {
				inputs = append(inputs, history)
			}
			err := output.Check([]output.File{{Source: "OUT", Path: out, Kind: output.Converted}}, inputs)
			if err != nil {
				return err
			}
			if folder := filepath.Dir(out); !exists(folder) {
				a.warn("note: creating the folder %s", folder)
			}
			h, err := a.fileJudge().ReadToConvert(cmd.InOrStdin(), in, independent)
			if err != nil {
				return err
			}
			if why := verdict.Incompleteness(h.Completeness()); why != "" {
				a.warn("%s: %s. No check of %s will be valid", in, why, out)
			}
			ctx, stop := a.process.NotifyContext(cmd.Context()) // an interrupt must not leave half a file
			defer stop()
			switch err := store.WriteFileUntil(ctx, out, h); {
			case ctx.Err() != nil && err != nil:
				return verdictError(checker.Unknown)
			case err != nil:
				return failed(err)
			}
			if a.json {
				printJSON(a.stdout, map[string]any{"file": out, "ops": h.Len()})
			} else {
				fmt.Fprintf(a.stdout, "%s: %s\n", report.Plain(out, 4000), plural.Count(h.Len(), "op"))
			}
			return nil
		},
	}
	a.addLimitFlags(cmd)
	cmd.Flags().BoolVar(&independent, "independent", false, "values are Jepsen's [key value] tuples; each key is an object of its own")
	return cmd
}
