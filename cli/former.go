package cli

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/targets"
)

// Command lines of earlier releases keep working. This file translates them.

// renamed makes flags accept the flag name by its former name too. Help,
// completion and messages show only the present name.
func renamed(flags *pflag.FlagSet, former, name string) {
	earlier := flags.GetNormalizeFunc()
	flags.SetNormalizeFunc(func(flags *pflag.FlagSet, given string) pflag.NormalizedName {
		if given == former {
			given = name
		}
		return earlier(flags, given)
	})
}

// acceptFormerName makes cmd accept the renamed flag of t by its former name and values too.
// They set own, the flag with the present name. If cmd has a flag of the former name itself,
// such as --store, that flag gets all other values.
func (a *app) acceptFormerName(cmd *cobra.Command, t targets.Target, former targets.Flag, own *pflag.Flag) {
	set := func(value string) error {
		if _, err := former.Parse(value); err != nil {
			return fmt.Errorf("its name is now --%s: want %s", own.Name, former.Renamed.Takes())
		}
		return setFlag(own, t.Spelled(map[string]string{former.Name: value})[own.Name])
	}
	path := a.commandFlag(cmd, former.Name)
	if path == nil {
		cmd.Flags().Func(former.Name, own.Usage, set)
		hidden := cmd.Flags().Lookup(former.Name)
		hidden.Hidden, hidden.NoOptDefVal = true, own.NoOptDefVal
		hidden.Value = &sharedFlag{Value: hidden.Value, enum: own, setEnum: set} // both names are one setting
		return
	}
	path.Value = &sharedFlag{Value: path.Value, enum: own, setEnum: set}
	earlier := cmd.PreRunE
	cmd.PreRunE = func(cmd *cobra.Command, args []string) error {
		if earlier != nil {
			if err := earlier(cmd, args); err != nil {
				return err
			}
		}
		if !path.Changed || own.Changed {
			return nil
		}
		return a.console().checkPathOrMode(t, former, path.Value.String())
	}
}

// checkPathOrMode guards against a misspelt value of the renamed enum former, which would be
// taken for a path while the default is tested. If path looks like such a value, it returns an
// error. If that path exists, it only prints a note.
func (con console) checkPathOrMode(t targets.Target, former targets.Flag, path string) error {
	present := former.Renamed
	values := slices.Concat(present.Values, former.Values)
	i := slices.IndexFunc(values, func(value string) bool { return misspells(path, value) })
	if i < 0 {
		return nil
	}
	meant := "--" + present.Name + " " + present.Values[i%len(present.Values)]
	if _, err := os.Stat(path); err == nil {
		con.warn("note: --%s %s names a path. To select the mode of %s, pass %s", former.Name, path, t.Name, meant)
		return nil
	}
	return fmt.Errorf("--%s %s: did you mean %s? For a path of this name, write --%[1]s ./%[2]s", former.Name, path, meant)
}

// misspells reports whether word is value, or differs from it by a slip: a few wrong or missing
// letters, their order or their case. A path with a separator or a dot is no such word.
func misspells(word, value string) bool {
	if word = strings.ToLower(word); strings.ContainsAny(word, `/\.`) {
		return false
	}
	letters := func(s string) []rune { return slices.Sorted(slices.Values([]rune(s))) }
	near := len(word) >= 3 && targets.Closest(word, []string{value}) != "" // Closest accepts every prefix, even "s"
	return near || slices.Equal(letters(word), letters(value))
}

// joinSwitches returns args with "--flag on" and "--flag off" as one word, "--flag=on",
// for the boolean flags of the targets. In earlier releases the value was a word of its
// own. Now this word would be read as a command.
func joinSwitches(args []string, of targets.Catalogue) []string {
	var switches []string
	for _, t := range of {
		for _, flag := range t.Flags {
			if flag.Type == "bool" {
				switches = append(switches, "--"+flag.Name, "--"+spec.Spelled(flag).Name)
			}
		}
	}
	words := make([]string, 0, len(args)) // for nil, cobra would take os.Args
	for _, arg := range args {
		last := len(words) - 1
		if last >= 0 && (arg == "on" || arg == "off") && slices.Contains(switches, words[last]) {
			words[last] += "=" + arg
			continue
		}
		words = append(words, arg)
	}
	return words
}
