package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/torture-harness/torture/targets"
)

// flagSynonyms has words that users try for a flag, with the flags that they may mean. Some
// are Jepsen's.
var flagSynonyms = map[string][]string{
	"duration": {"for", "time-limit", "limit"}, "time": {"for", "time-limit", "limit"},
	"faults": {"nemesis"}, "fault": {"nemesis"}, "victims": {"aim"},
	"jobs": {"workers"}, "threads": {"workers"}, "cores": {"workers"}, "parallel": {"workers"},
	"concurrency": {"clients"}, "replicas": {"nodes"}, "node-count": {"nodes"},
	"count": {"seeds", "times", "ops"}, "runs": {"seeds", "times"}, "repeat": {"times", "seeds"}, "test-count": {"seeds", "times"},
	"output": {"out", "report", "html", "store"}, "out": {"report", "html", "store"}, "dir": {"store"},
	"isolation": {"model"}, "consistency": {"model"}, "sim": {"world"}, "docker": {"world"},
}

// suggestFlag returns a suggestion for a flag that cmd does not have: the nearest of its flags,
// and the commands or targets that have it. It begins with ": ", or is "" without a suggestion.
func (ad adviser) suggestFlag(cmd *cobra.Command, unknown *pflag.NotExistError) string {
	name := unknown.GetSpecifiedName()
	if short := unknown.GetSpecifiedShortnames(); len(short) > 1 { // -seed 7
		name, _, _ = strings.Cut(short, "=")
		if flagOf(cmd, name) != nil {
			return ": did you mean --" + short + "?"
		}
	}
	if len(name) < 2 {
		return ""
	}
	hasIt := func(c *cobra.Command) bool { return flagOf(c, name) != nil }
	if t, err := ad.catalogue.Named(cmd.Name()); err == nil && name == "model" {
		return ": " + t.Name + " is judged by its own guarantees. " + ad.program + " check FILE --model judges the transactions in a run's history.jsonl"
	}
	if cmd.HasParent() && slices.ContainsFunc(cmd.Commands(), hasIt) {
		if meant := flagSynonyms[name]; len(meant) > 0 && flagOf(cmd, meant[0]) != nil {
			return ": flags of a target come after its name; did you mean --" + meant[0] + "?"
		}
		return ": flags of a target come after its name"
	}
	owner, nearest := ad.ownerOfFlag(cmd, name), nearestFlag(cmd, name)
	switch {
	case owner != "" && nearest != "":
		return ": " + owner + "; did you mean --" + nearest + "?"
	case owner != "":
		return ": " + owner
	case nearest != "":
		return didYouMean("--" + nearest)
	}
	return ""
}

// nearestFlag returns the name of the flag of cmd that the user most likely meant by name, or "".
func nearestFlag(cmd *cobra.Command, name string) string {
	for _, meant := range flagSynonyms[name] {
		if flagOf(cmd, meant) != nil {
			return meant
		}
	}
	var names []string
	note := func(f *pflag.Flag) {
		if !f.Hidden {
			names = append(names, f.Name)
		}
	}
	cmd.Flags().VisitAll(note)
	cmd.InheritedFlags().VisitAll(note)
	if best := targets.Closest(name, names); best != "" {
		return best
	}
	for _, other := range names {
		if misspells(name, other) || slices.Contains(strings.Split(other, "-"), name) { // --limit for --time-limit
			return other
		}
	}
	return ""
}

// ownerOfFlag returns the commands or targets other than cmd that have the flag name, as
// "torture check has it". It returns "" if there is none.
func (ad adviser) ownerOfFlag(cmd *cobra.Command, name string) string {
	var sameTarget, commands, owners []string
	for _, t := range ad.catalogue {
		if slices.ContainsFunc(t.Flags, func(f targets.Flag) bool { return f.Name == name }) {
			owners = append(owners, t.Name)
		}
	}
	ad.subcommands.addAll()
	hasIt := func(c *cobra.Command) bool { return flagOf(c, name) != nil }
	for _, c := range cmd.Root().Commands() {
		if c.Hidden || c == cmd.Parent() {
			continue
		}
		subs := c.Commands()
		if i := slices.IndexFunc(subs, func(sub *cobra.Command) bool { return sub.Name() == cmd.Name() }); i >= 0 && hasIt(subs[i]) {
			sameTarget = append(sameTarget, subs[i].CommandPath())
		} else if hasIt(c) || len(owners) == 0 && slices.ContainsFunc(subs, hasIt) {
			commands = append(commands, c.Name())
		}
	}
	isOfTarget := slices.Contains(ad.catalogue.Names(), cmd.Name())
	switch {
	case len(sameTarget) > 0:
		return sameTarget[0] + " has it"
	case len(owners) > 0 && (isOfTarget || len(commands) == 0):
		return "it is a flag of " + inWords("target", owners)
	case isOfTarget && hasIt(cmd.Parent()):
		return cmd.Parent().CommandPath() + " has it for your own system, without a target"
	case hasIt(cmd.Root()):
		return cmd.Root().CommandPath() + " has it"
	case len(commands) > 0:
		return "it is a flag of " + inWords("command", commands)
	}
	return ""
}

// inWords returns names after their noun: "the target raft", "the targets raft, chain".
func inWords(noun string, names []string) string {
	if len(names) > 1 {
		noun += "s"
	}
	return "the " + noun + " " + join(names)
}

// flagOf returns the flag name of cmd, or nil if cmd has no such flag or hides it.
func flagOf(cmd *cobra.Command, name string) *pflag.Flag {
	if f := cmd.Flag(name); f != nil && !f.Hidden {
		return f
	}
	return nil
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
