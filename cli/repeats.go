package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/torture-harness/torture/internal/base/shell"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/histories/secret"
	"github.com/torture-harness/torture/internal/results/filecheck"
	"github.com/torture-harness/torture/internal/run/hunted"
	"github.com/torture-harness/torture/system"
)

// The last value of a repeated flag wins, unless its values add up. This file warns of the earlier
// values, for all commands.

// takesList is the annotation of a flag whose value is a comma-separated list.
const takesList = "list"

// An assignment is a value that a command line gives to a setting.
type assignment struct {
	setting setting
	value   string // in one spelling, so that 60s equals 1m
	flag    *pflag.Flag
	text    string // as the user wrote it
}

// A setting has one value. It is a flag, or one name in a flag such as --env NAME=VALUE.
type setting struct {
	flag *pflag.Flag
	name string
}

// A replacement is an assignment without effect, and the one that prevails.
type replacement struct{ dropped, last assignment }

// noteRepeats remembers the values in args that later ones replace.
// It warns of them at once, unless a compose file may still show that they have secrets.
func (a *app) noteRepeats(cmd *cobra.Command, args []string) {
	if internalCommand(args) || hunted.Is() { // the user's own command has warned
		return
	}
	a.replaced = replacements(cmd, args, a.fileJudge)
	if !hasCompose(cmd) {
		a.warnOfRepeats()
	}
}

// replacements returns the values in args, the parsed command line of cmd, that later ones replace.
func replacements(cmd *cobra.Command, args []string, judge func() *filecheck.Judge) (replaced []replacement) {
	var all []assignment
	_ = cmd.Flags().ParseAll(args, func(f *pflag.Flag, text string) error { // cobra has accepted them
		all = append(all, assignments(cmd, f, text, judge)...)
		return nil
	})
	last := map[setting]assignment{}
	for _, one := range all {
		last[one.setting] = one
	}
	for _, one := range all {
		r := replacement{one, last[one.setting]}
		if r.dropped.value != r.last.value && !slices.Contains(replaced, r) {
			replaced = append(replaced, r)
		}
	}
	return replaced
}

func hasCompose(cmd *cobra.Command) bool { return cmd.Flags().Changed("compose") }

// assignments returns what the value text of the flag f assigns. A value that adds to others assigns
// nothing. It sets a flag with a single value again, so it must get all values in their order.
func assignments(cmd *cobra.Command, f *pflag.Flag, text string, judge func() *filecheck.Judge) (all []assignment) {
	if _, isList := f.Value.(pflag.SliceValue); !isList {
		target := f
		if shared, ok := f.Value.(*sharedFlag); ok && shared.setEnum(text) == nil {
			target = shared.enum
		} else {
			_ = f.Value.Set(text)
		}
		return []assignment{{setting{flag: target}, target.Value.String(), f, text}}
	}
	parts := []string{text}
	if f.Name == "treat" || f.Name == "port" {
		parts = strings.Split(strings.ReplaceAll(text, " ", ""), ",")
	}
	for _, part := range parts {
		name, value, named := strings.Cut(part, "=")
		if !named || strings.HasPrefix(part, "/") {
			name, value = "", part
		}
		replaces := false
		switch f.Name {
		case "env", "treat", "alive":
			replaces = part != ""
		case "port": // the ports of a compose file add up, and 0 stands for none
			replaces = named || !hasCompose(cmd) && part != "" && part != "0"
		case "option":
			replaces = named && !judge().TakesList(cmd.Flag("checker").Value.String(), name)
		}
		if replaces {
			all = append(all, assignment{setting{f, name}, value, f, part})
		}
	}
	return all
}

// warnOfRepeats prints the warnings that noteRepeats has left, and forgets them.
func (a *app) warnOfRepeats() {
	for _, r := range a.replaced {
		remedy := "Pass only one of them"
		if r.last.flag.Annotations[takesList] != nil {
			remedy = "For both, pass one list with commas"
		}
		a.warn("warning: %s is dropped, since %s follows it. %s", r.dropped.shown(a.ofSettings, a.args), r.last.shown(a.ofSettings, a.args), remedy)
	}
	a.replaced = nil
}

// shown returns an assignment as a flag for a shell, with its secrets masked. args is the whole command line.
func (one assignment) shown(secrets *secret.Set, args []string) string {
	words := []string{"--" + one.flag.Name, one.text}
	if strings.HasPrefix(one.flag.Value.Type(), "string") { // a number is no secret, whatever the name of its flag suggests
		// The settings lack the dropped values. A value may be a command, whose files have secrets too.
		program, _ := realsystem.Program(one.text)
		words = secrets.Args(realsystem.Secrets(&system.System{Client: program}, args).Args(words))
	}
	switch one.flag.NoOptDefVal {
	case "":
		return words[0] + " " + shell.Word(words[1])
	case one.text:
		return words[0]
	}
	return words[0] + "=" + shell.Word(words[1])
}
