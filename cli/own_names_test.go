package cli

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/cli/internal/spec"
	systems "github.com/torture-harness/torture/internal/blackbox/shipped/all"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
	"github.com/torture-harness/torture/targets/all"
)

// The names of a user win over built-in ones, which a later release may add. These tests let a user take each present name.

// builtin returns the targets of the command torture.
func builtin() targets.Catalogue { return append(all.Targets(), systems.Systems()...) }

// doWith is like do, for a program with these targets.
func doWith(catalogue targets.Catalogue, args ...string) clitest.Result {
	var out, errs bytes.Buffer
	code := (&app{stdout: &out, stderr: &errs, args: args, targets: catalogue}).execute()
	return clitest.Result{Args: args, Code: code, Stdout: out.String(), Stderr: errs.String()}
}

func TestOwnTargetWins(t *testing.T) {
	for _, name := range builtin().Names() {
		own := mirrorTarget
		own.Name = name
		for _, catalogue := range []targets.Catalogue{append(builtin(), own), slices.Insert(builtin(), 0, own)} {
			doWith(catalogue, "targets", "show", name).Want(t, exitValid, own.Doc)
			doWith(catalogue, "run", name, "--help").Want(t, exitValid, own.Doc)
		}
	}
	own, runs := mirrorTarget, t.TempDir()
	own.Name = "raft"
	catalogue := append(builtin(), own)
	doWith(catalogue, "run", "raft", "--world", "sim", "--seed", "1", "--nemesis", "partition", "--time-limit", "5s", "--store", runs).Want(t, exitInvalid, "stale-read")
	doWith(catalogue, "replay", clitest.OnlyRun(t, runs), "--store", t.TempDir()).Want(t, exitInvalid, "stale-read")
}

func TestOwnFlagWins(t *testing.T) {
	real := systems.Systems()[0]
	for _, c := range []struct {
		command string
		target  targets.Target
	}{{spec.Run, mirrorTarget}, {spec.Hunt, mirrorTarget}, {spec.Run, real}, {spec.Hunt, real}} {
		c.target.Flags = nil
		_, p := parse(t, c.target, c.command, c.target.Name)
		var names []string
		for _, f := range p.flags {
			names = append(names, f.Name)
		}
		for _, name := range slices.DeleteFunc(names, func(name string) bool { return name == "" }) {
			for _, own := range []struct {
				flag  targets.Flag
				given []string
				want  string
			}{
				{targets.Int(name, "a number", 1, 0, 9), []string{"--" + name, "7"}, "7"},
				{targets.Bool(name, "a switch", false), []string{"--" + name}, "true"},
				{targets.Enum(name, "a mode", "this", "that"), []string{"--" + name, "that"}, "that"},
			} {
				c.target.Flags = []targets.Flag{own.flag}
				s, _ := parse(t, c.target, append([]string{c.command, c.target.Name}, own.given...)...)
				if s.Modes[name] != own.want || s.Given(name) {
					t.Errorf("%s %s %s: the target gets %v, and the command gets the flag: %v", c.command, c.target.Name, own.given, s.Modes, s.Given(name))
				}
			}
		}
	}

	// No command that takes a target fails to start.
	own, taken := mirrorTarget, map[string]bool{"help": true}
	var visit func(*cobra.Command)
	visit = func(cmd *cobra.Command) {
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			if !taken[f.Name] {
				taken[f.Name], own.Flags = true, append(own.Flags, targets.Int(f.Name, "the own flag "+f.Name, 1, 0, 9))
			}
		})
		for _, sub := range cmd.Commands() {
			visit(sub)
		}
	}
	visit(newRootCommand(&app{args: []string{"help"}, targets: targets.Catalogue{mirrorTarget}}))
	for _, command := range []string{"run", "hunt", "explore"} {
		doWith(targets.Catalogue{own}, command, own.Name, "--help").Want(t, exitValid, "the own flag junit", "the own flag no-shrink")
	}
}

func TestOwnWorkloadWins(t *testing.T) {
	offered := targets.OfSystem(system.System{Name: "mine", Nodes: []system.Node{{Name: "n1", Role: "node"}}})
	for _, name := range offered.WorkloadNames() {
		own := targets.SystemWorkload("set") // a renamed copy belongs to the user
		if name == own.Name {
			own = targets.SystemWorkload("register")
		}
		own.Name, own.Doc = name, "the own workload"
		for _, workloads := range [][]targets.Workload{append(slices.Clone(offered.Workloads), own), append([]targets.Workload{own}, offered.Workloads...)} {
			target := offered
			target.Workloads = workloads
			target.Promises = append(slices.Clone(offered.Promises), targets.Promise{Workload: name, Guarantee: "the own guarantee"})
			view := clitest.Decode[targetView](t, doWith(targets.Catalogue{target}, "targets", "show", "mine", "--json"))
			promises := slices.DeleteFunc(view.Promises, func(p targets.Promise) bool { return p.Workload != name })
			if len(promises) != 1 || promises[0].Guarantee != "the own guarantee" {
				t.Errorf("the workload %s has the promises %v", name, promises)
			}
			visible, _ := targets.Catalogue{target}.Named("mine")
			w := visible.Workloads[slices.Index(visible.WorkloadNames(), name)]
			if w.Doc != own.Doc || w.Builtin() || len(visible.Workloads) != len(offered.Workloads) || visible.Workloads[0].Name != workloads[0].Name {
				t.Errorf("%s is %q, among the workloads %q", name, w.Doc, visible.WorkloadNames())
			}
		}
	}
}

func TestOwnCheckerWins(t *testing.T) {
	short.Skip(t, "many whole commands")
	// Built-in checkers would refuse these operations, or doubt them.
	file := clitest.Write(t, "history.jsonl", `{"process":0,"type":"ok","f":"tally","value":1}`+"\n"+`{"process":0,"type":"ok","f":"read","value":5}`+"\n")
	program := func(name string) targets.Catalogue {
		own, d := mirrorTarget, declareAtMost()
		d.Name = name
		own.Checkers = checker.Registry{d}
		return append(builtin(), own)
	}
	for _, name := range builtin().Checkers().Names() {
		args := []string{"check", file, "--compact", "--checker", name, "--store", t.TempDir(), "--option"}
		doWith(program(name), append(args, "limit=3")...).Want(t, exitInvalid, "above-limit")
		doWith(program(name), append(args, "limit=5")...).Want(t, exitValid)
	}

	// A guess and a run still have the built-in checker, with its kinds of anomalies.
	stale := clitest.Write(t, "stale.jsonl", strings.Repeat(`{"process":0,"type":"ok","f":"write","value":1}`+"\n", 2)+`{"process":0,"type":"ok","f":"read","value":null}`+"\n")
	doWith(program("linearizable"), "check", stale, "--compact", "--store", t.TempDir()).Want(t, exitInvalid, "stale-read")
	own, _ := program("linearizable").Named(mirrorTarget.Name)
	own.Permits = []targets.Permit{{Anomaly: "nonlinearizable"}, {Anomaly: "above-limit"}}
	if err := own.CheckKinds(); err != nil {
		t.Error(err)
	}
}
