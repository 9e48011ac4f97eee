package cli

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/torture-harness/torture/internal/hunt/kube/pod"
	"github.com/torture-harness/torture/internal/testaid/short"
)

// warningsOf parses flags for cmd, a command of a, and returns the warnings about them. ok is false if cmd refuses them.
func warningsOf(a *app, cmd *cobra.Command, flags ...string) (warnings string, ok bool) {
	var stderr bytes.Buffer
	a.args, a.stderr = append(strings.Fields(cmd.CommandPath())[1:], flags...), &stderr
	cmd.Flags().VisitAll(func(f *pflag.Flag) { f.Changed = false })
	if cmd.Flags().Parse(flags) != nil {
		return "", false
	}
	a.noteRepeats(cmd, a.args)
	a.warnOfRepeats()
	return stderr.String(), true
}

// twoValues returns values of f that differ.
func twoValues(f *pflag.Flag) (first, second string) {
	if own, ok := f.Value.(*targetFlag); ok && own.Flag.Type == "enum" {
		return own.Values[0], own.Values[1]
	} else if ok && own.Flag.Type != "bool" && own.Flag.Type != "text" {
		return own.Min, own.Max
	}
	values := map[string][2]string{"bool": {"false", "true"}, "duration": {"7s", "8s"}, "shard": {"1/2", "2/2"}}
	if pair, ok := values[f.Value.Type()]; ok {
		return pair[0], pair[1]
	}
	return "7777", "8888"
}

// Each flag of each command keeps both of two values, or warns of the first.
func TestEveryRepeatedFlag(t *testing.T) {
	short.Skip(t, "each flag of each command")
	a, tried := testApp(nil), 0
	for _, cmd := range visibleCommands(a) {
		if err := cmd.ParseFlags(nil); err != nil { // it adds the flags of the root
			t.Fatal(err)
		}
		var flags []*pflag.Flag
		cmd.Flags().VisitAll(func(f *pflag.Flag) { flags = append(flags, f) })
		for _, f := range flags {
			if f.Value.Type() == "func" { // a former name, with other values
				continue
			}
			tried++
			first, second := twoValues(f)
			warnings, ok := warningsOf(a, cmd, "--"+f.Name+"="+first, "--"+f.Name+"="+second)
			list, isList := f.Value.(pflag.SliceValue)
			dropped, _, _ := strings.Cut(warnings, " is dropped")
			switch {
			case !ok:
				t.Errorf("%s refuses --%s %s or %s", cmd.CommandPath(), f.Name, first, second)
			case isList && !slices.Equal(list.GetSlice()[len(list.GetSlice())-2:], []string{first, second}):
				t.Errorf("%s: --%s has the values %q", cmd.CommandPath(), f.Name, list.GetSlice())
			case !isList && (!strings.Contains(dropped, "--"+f.Name) || !strings.HasSuffix(dropped, first) || strings.Count(warnings, "warning") != 1):
				t.Errorf("%s: of --%s %s, it says %q", cmd.CommandPath(), f.Name, first, warnings)
			}
			if warnings, _ := warningsOf(a, cmd, "--"+f.Name+"="+second, "--"+f.Name+"="+second); warnings != "" {
				t.Errorf("%s: of equal values, it says %q", cmd.CommandPath(), warnings)
			}
		}
	}
	if tried < 1000 {
		t.Errorf("only %d flags", tried)
	}
}

func TestRepeatedSettings(t *testing.T) {
	ofPod := pod.Spec{Args: strings.Fields("hunt idempotency --replies memory"), Shards: 2, Store: "runs"}.ShardArgs(1)
	for line, want := range map[string][]string{
		"run raft --time-limit 60s --time-limit 1m":                 nil,
		"run raft --seed 1 --seed 2 --seed 2 --seed 3 --seed 1":     {"--seed 2", "--seed 3"},
		"run raft --aim n1 --aim n2":                                {"--aim n1"},
		"run raft --json --json=false":                              {"--json"},
		"run --image i -- --seed 1 --seed 2":                        nil,
		"run --image i --env A=1 --env B=2 --env A=3":               {"--env A=1"},
		"run --image i --treat n1=internal,n2=node --treat n1=node": {"--treat n1=internal"},
		"run --image i --port 80 --port n1=82 --port 81":            {"--port 80"},
		"run --compose c --port 80 --port 81,a=1 --port a=2":        {"--port a=1"},
		"run --image i --alive /a?x=1 --alive n1=/b --alive /c":     {"--alive '/a?x=1'"},
		"run --image i --data /a --data /b --compose c --compose d": nil,
		"check f --option init=1 --option k=2 --option init=[2]":    {"--option init=1"},
		"check f --option anomalies=G0 --option anomalies=G1":       nil,
		strings.Join(ofPod, " "):                                    nil,
	} {
		a := testApp(nil)
		cmd, flags, err := newRootCommand(a).Find(strings.Fields(line))
		if err != nil || cmd.ParseFlags(nil) != nil {
			t.Fatal(line, err)
		}
		warnings, ok := warningsOf(a, cmd, flags...)
		var got []string
		for warning := range strings.Lines(warnings) {
			dropped, _, _ := strings.Cut(strings.TrimPrefix(warning, "warning: "), " is dropped")
			got = append(got, dropped)
		}
		if !ok || !slices.Equal(got, want) {
			t.Errorf("%s: accepted %t, and dropped %q; want %q", line, ok, got, want)
		}
	}
}
