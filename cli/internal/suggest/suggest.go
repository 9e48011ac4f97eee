// Package suggest chooses the command that a result names as the next one, and spells it so that the user can paste it.
package suggest

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/shell"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/histories/worldkind"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/report"
)

// A Program is the beginning of printed commands, such as "./torture". StartedBy finds it.
type Program string

// CommandLine returns the command that starts this program with args, whose secrets it masks.
func (p Program) CommandLine(args ...string) string {
	words := []string{string(p)}
	for _, arg := range realsystem.Secrets(nil, args).Args(args) {
		words = append(words, shell.Word(arg))
	}
	return strings.Join(words, " ")
}

// commandOf is like CommandLine for a run or a hunt. It sets the variables that s has from the environment.
func (p Program) commandOf(s spec.Spec, args []string) string {
	return strings.Join(append(s.Assignments(), p.CommandLine(s.Secrets().Args(args)...)), " ")
}

// commandOn returns the command with the given name for the directory of a run.
func (p Program) commandOn(name, dir string) string {
	return string(p) + " " + name + " " + shell.Path(dir)
}

// Serving returns the command that shows the reports of a store.
func (p Program) Serving(runs string) string {
	if filepath.Clean(runs) == spec.StoreDefault {
		return p.CommandLine("serve")
	}
	return p.CommandLine("serve", "--store", runs)
}

// AfterOutcome returns the next command for a run whose command line is not known.
func (p Program) AfterOutcome(o *conduct.Outcome) string {
	dir := filepath.Clean(o.Run)
	if base := filepath.Base(dir); base == "." || base == ".." { // the commands need the names of the run and of its store
		dir, _ = filepath.Abs(dir)
	}
	_, unshrunk := os.Stat(dir + "-shrunk")
	switch {
	case o.Verdict == checker.Valid || o.Verdict == checker.Vacuous, realsystem.CheckRepeatable(dir) != nil:
		return p.Serving(filepath.Dir(dir))
	case o.Verdict != checker.Invalid || !worthShrinking(o):
		return p.commandOn("replay", dir)
	case unshrunk == nil:
		return p.commandOn("replay", dir+"-shrunk")
	}
	return p.commandOn("shrink", dir)
}

// worthShrinking reports whether to suggest shrink for the invalid run o. Shrink must accept the run, which must not
// come from a schedule, since that may be shrunk already.
func worthShrinking(o *conduct.Outcome) bool {
	m := o.Manifest
	livelock := slices.ContainsFunc(o.Result.Anomalies, func(a checker.Anomaly) bool { return a.Kind == "livelock" })
	removable := worldkind.Named(m.World).SeedDecides() || len(m.Nemesis) > 0
	return removable && o.State == store.Complete && !m.Schedule && m.Explored == nil && !livelock
}

// AfterRun returns the next command for the outcome of the command run with the settings s.
func (p Program) AfterRun(s spec.Spec, o *conduct.Outcome) string {
	simulatesTrigger := s.Base.Triggers != nil && worldkind.Named(o.Manifest.World).Repeatable
	huntable := s.Schedule == "" && !simulatesTrigger
	switch {
	case o.Verdict == checker.Valid && s.External():
		return p.commandOf(s, s.Soak().Args())
	case o.Verdict == checker.Valid && huntable:
		s.Command, s.World = spec.Hunt, o.Manifest.World
		if s.SpawnsNodes() && !o.Manifest.System { // a hunt of these nodes is simulated by default
			s = s.Giving("world")
		}
		return p.commandOf(s, withoutSeed(s.Args()))
	case o.Verdict == checker.Vacuous && len(o.Change) > 0:
		advised := following(s, o.Change)
		return p.commandOf(advised, advised.Args())
	}
	return p.AfterOutcome(o)
}

// withoutSeed returns the result of Spec.Args without the flags that select one run of a hunt.
func withoutSeed(args []string) (rest []string) {
	for i := 0; i < len(args); i++ {
		switch args[i] {
		case "--":
			return append(rest, args[i:]...)
		case "--seed":
			i++
		case "--swarm", "--swarm=false":
		default:
			rest = append(rest, args[i])
		}
	}
	return rest
}

// following returns the settings s with the change that a run advises: see conduct.Outcome.Change.
func following(s spec.Spec, change map[string]string) spec.Spec {
	for flag, value := range change {
		switch flag {
		case "aim":
			s.Base.Aim = value
		case "budget":
			s.Base.Budget = value
		case "nemesis":
			s.Nemesis = value
		case "time-limit":
			s.Base.TimeLimit, _ = time.ParseDuration(value) // this process has formatted it
		}
		s = s.Giving(flag)
	}
	return s
}

// AfterReplay returns the next command for the outcome of a replay, whose command line is args.
func (p Program) AfterReplay(o *conduct.Outcome, args []string, repeatable bool) string {
	hasTimes := slices.ContainsFunc(args, func(arg string) bool { return strings.HasPrefix(arg, "--times") })
	switch {
	case o.Verdict == checker.Valid && !repeatable && !hasTimes:
		return p.CommandLine(append(slices.Clone(args), "--times", "10")...)
	case o.Verdict == checker.Invalid && worthShrinking(o):
		return p.commandOn("shrink", o.Run)
	}
	return p.Serving(filepath.Dir(o.Run))
}

// AfterHunt returns the next command for a hunt with the settings s, if none of its seeds needs a closer look.
// A valid hunt goes on after its whole range, even if --for has ended it early. The range of an endless soak
// ends with its last round. Any other hunt is repeated.
func (p Program) AfterHunt(s spec.Spec, valid bool) string {
	if !valid {
		return p.commandOf(s, s.Args())
	}
	if s.Search.Shard.Of > 0 {
		return p.commandOn("merge", s.Common.Store)
	}
	s.Search.First += uint64(s.Search.Seeds)
	return p.commandOf(s, s.Giving("first").Args())
}

// AfterMerge is like AfterHunt for a merge. Records keep only the flags that decide the run of a seed, so the
// command lacks the others, such as --keep-going.
func (p Program) AfterMerge(r hunts.Result) string {
	of := r.Settings
	target, flags, hasWorld := strings.Cut(of.Command, "--world ")
	needsMore := of.Known != nil || strings.Contains(flags, " with ") // a file, or variables
	if r.Verdict != checker.Valid || !hasWorld || needsMore {
		return p.CommandLine("help", "merge")
	}
	return report.Plain(string(p)+" "+shell.Simple(fmt.Sprintf("hunt %s--first %d --seeds %d --world %s", target, of.First+uint64(of.Seeds), of.Seeds, flags)), 4000)
}

// AfterFile returns the next command for the check of a file, whose command line is args.
func (p Program) AfterFile(args []string, path, reportDir string, v checker.Verdict) string {
	decided := v == checker.Valid || v == checker.Invalid
	info, err := os.Stat(path)
	isStream := path == "-" || err != nil || strings.HasPrefix(path, "/dev/") || !info.Mode().IsRegular() && !info.IsDir()
	switch {
	case !decided:
		return p.CommandLine("help", "checkers")
	case reportDir == "" && !isStream && !slices.Contains(args, "--"):
		name, _, _ := strings.Cut(filepath.Base(path), ".")
		return p.CommandLine(append(slices.Clone(args), "--report", cmp.Or(name, "history")+"-report")...)
	case v == checker.Invalid:
		return p.CommandLine("help", "anomalies")
	}
	return p.CommandLine("help", "models")
}
