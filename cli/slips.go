package cli

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/torture-harness/torture/cli/internal/planner"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/results/filecheck"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
)

// An adviser explains a mistake in a command line, and suggests what the user may have meant.
type adviser struct {
	program     string
	args        []string
	catalogue   targets.Catalogue
	simulated   func(name string) (targets.Target, error)
	subcommands *subcommands
}

func (a *app) adviser() adviser {
	return adviser{a.torture(), a.args, a.catalogue(), a.simulated, &a.subcommands}
}

// flagError explains err, an error of pflag about a flag of cmd, and suggests the flag or
// value that the user may have meant.
func (ad adviser) flagError(cmd *cobra.Command, err error) error {
	if words := cmd.Flags().Args(); len(words) > 0 && slices.ContainsFunc(cmd.Commands(), func(c *cobra.Command) bool { return slices.Contains(ad.catalogue.Names(), c.Name()) }) {
		if _, unknown := ad.simulated(words[0]); unknown != nil { // so that cmd does not know the target's flags
			return unknown
		}
	}
	var unknown *pflag.NotExistError
	var wrong *pflag.InvalidValueError
	meant := ""
	switch {
	case errors.As(err, &unknown):
		meant = ad.suggestFlag(cmd, unknown)
	case errors.As(err, &wrong):
		cause := errors.Unwrap(wrong) // only errors of Go's parsers need an explanation
		if want := expectedValue(wrong.GetFlag().Value.Type(), wrong.GetValue()); want != "" && (errors.As(cause, new(*strconv.NumError)) || strings.HasPrefix(cause.Error(), "time: ")) {
			err = fmt.Errorf("invalid argument %q for \"--%s\" flag: want %s", wrong.GetValue(), wrong.GetFlag().Name, want)
		}
	}
	return fmt.Errorf("%w%s (see %s --help)", err, meant, cmd.CommandPath())
}

// expectedValue describes the values that a flag of a pflag type accepts, such as "a whole
// number". value is the rejected value. For other types it returns "".
func expectedValue(kind, value string) string {
	switch kind {
	case "int", "uint", "uint32", "uint64":
		if _, err := strconv.ParseInt(value, 0, 64); errors.Is(err, strconv.ErrRange) {
			return "a smaller number"
		}
		if strings.HasPrefix(kind, "uint") {
			return "a whole number from 0 on"
		}
		return "a whole number"
	case "float64":
		return "a number, such as 0.5"
	case "duration":
		if _, err := strconv.ParseFloat(value, 64); err == nil {
			return fmt.Sprintf("a duration with its unit, such as %[1]ss or %[1]sm", strings.TrimPrefix(value, "-"))
		}
		return "a duration, such as 500ms, 90s or 1h30m"
	case "bool":
		return "true or false"
	}
	return ""
}

// explainUnknownCommand replaces cobra's error about an unknown command by one with a
// suggestion. It returns other errors unchanged.
func (ad adviser) explainUnknownCommand(root *cobra.Command, err error) error {
	var word string
	if err == nil {
		return nil
	}
	if n, _ := fmt.Sscanf(err.Error(), "unknown command %q for", &word); n != 1 {
		return err
	}
	cmd, _, findErr := root.Find(ad.args)
	if findErr == nil && cmd.Name() == "help" {
		return fmt.Errorf("unknown command or topic %q%s (see %s --help)", word, ad.suggestHelp(cmd, word), root.CommandPath())
	}
	if findErr != nil || cmd == nil || !cmd.HasParent() {
		return fmt.Errorf("unknown command %q%s (see %s --help)", word, ad.suggestCommand(root, word), root.CommandPath())
	}
	return fmt.Errorf("%s takes no argument, and got %q%s (see %s --help)",
		strings.TrimPrefix(cmd.CommandPath(), root.CommandPath()+" "), word, ad.suggestArgument(cmd, word), cmd.CommandPath())
}

// suggestCommand returns a suggestion for word, which is no command. It begins with ": ",
// or is "" without a suggestion.
func (ad adviser) suggestCommand(root *cobra.Command, word string) string {
	if slices.Contains(ad.catalogue.Names(), word) {
		command := "run"
		for _, arg := range ad.args {
			if c, _, err := root.Find([]string{arg}); err == nil && c.HasParent() && c.HasSubCommands() && c.Name() != "targets" && c.Name() != "help" {
				command = c.Name()
			}
		}
		return fmt.Sprintf(": a target comes after the command: %s %s %s", ad.program, command, word)
	}
	if flagOf(root, word) != nil {
		return fmt.Sprintf(": did you mean %s --%s?", ad.program, word)
	}
	for _, c := range root.Commands() {
		for _, sub := range c.Commands() {
			if sub.Name() == word {
				return fmt.Sprintf(": did you mean %s?", sub.CommandPath())
			}
		}
	}
	if near := root.SuggestionsFor(word); len(near) > 0 {
		return fmt.Sprintf(": did you mean %s %s?", ad.program, cmp.Or(targets.Closest(word, near), near[0]))
	}
	return ""
}

// suggestHelp returns a suggestion for word, which is neither a command nor a topic of the command
// help. It begins with ": ", or is "" without a suggestion.
func (ad adviser) suggestHelp(help *cobra.Command, word string) string {
	known := ad.catalogue.Checkers()
	pages := map[string]string{} // arguments of help, by a word that may stand for them
	var words []string
	add := func(page string, names ...string) {
		for _, name := range names {
			if pages[name] == "" {
				pages[name], words = page, append(words, name)
			}
		}
	}
	for _, c := range slices.Concat(help.Root().Commands(), help.Commands()) {
		if !c.Hidden {
			add(c.Name(), append([]string{c.Name()}, c.Aliases...)...)
		}
	}
	for _, name := range ad.catalogue.Names() {
		add("run "+name, name)
	}
	for _, name := range known.Names() {
		add("checkers "+name, name)
	}
	add("faults", texts(slices.Concat(nemesis.Kinds, nemesis.RealKinds))...)
	add("models", filecheck.ModelsOf("")...)
	for _, name := range anomalyNames(known) {
		add("anomalies "+name, name)
	}
	if best := targets.Closest(word, words); best != "" {
		return didYouMean(help.CommandPath() + " " + pages[best])
	}
	return ""
}

// didYouMean returns the suggestion ": did you mean X?", or "" if meant is empty.
func didYouMean(meant string) string {
	if meant == "" {
		return ""
	}
	return ": did you mean " + meant + "?"
}

// suggestArgument returns a suggestion for word, an argument of cmd, which takes only flags.
// It begins with ": ", or is "" without a suggestion.
func (ad adviser) suggestArgument(cmd *cobra.Command, word string) string {
	name, _, _ := strings.Cut(word, "=")
	if flagOf(cmd, name) != nil {
		return ": did you mean --" + word + "?"
	}
	if slices.Contains(ad.catalogue.Names(), word) {
		switch show, _, _ := cmd.Find([]string{"show"}); {
		case show != cmd:
			return fmt.Sprintf(": did you mean %s %s?", show.CommandPath(), word)
		case flagOf(cmd, "target") != nil:
			return ": did you mean --target " + word + "?"
		case slices.Contains(ad.catalogue.Names(), cmd.Name()):
			return ": it works on one target"
		}
	}
	// The word may belong to the value of the flag before it.
	at := slices.Index(ad.args, word)
	for i := at - 1; i >= 0; i-- {
		name, value, joined := strings.Cut(ad.args[i], "=")
		if name = strings.TrimPrefix(name, "--"); name == ad.args[i] {
			continue
		}
		f := flagOf(cmd, name)
		values := ad.args[i+1 : at+1]
		switch {
		case f == nil:
		case f.NoOptDefVal != "" && !joined && i == at-1 && isSwitchValue(word):
			return fmt.Sprintf(": did you mean --%s=%s?", name, word)
		case strings.Contains(f.Usage, "comma-separated"):
			if joined {
				values = append([]string{value}, values...)
			}
			list := strings.FieldsFunc(strings.Join(values, ","), func(r rune) bool { return r == ',' || r == ' ' })
			return fmt.Sprintf(": several are separated by commas: --%s %s", name, conduct.Quoted(strings.Join(list, ",")))
		}
		break
	}
	return ""
}

// isSwitchValue reports whether word can be the value of a boolean flag, such as off.
func isSwitchValue(word string) bool {
	_, err := strconv.ParseBool(word)
	return err == nil || word == "on" || word == "off"
}

// noteBudget prints a note if budget, the number of nodes that may be out of service at
// once, is larger than the cluster. Such a budget limits nothing, and may be a typing error.
func (con console) noteBudget(budget string, nodes int) {
	if line := planner.BudgetNote(budget, nodes); line != "" {
		con.warn("%s", line)
	}
}
