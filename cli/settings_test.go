package cli

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/torture-harness/torture/cli/internal/campaign"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/internal/histories/worldkind"
	"github.com/torture-harness/torture/internal/hunt/kube/pod"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/targets"
	"github.com/torture-harness/torture/targets/all"
)

// parse returns the settings of a command line of run or hunt, and its parser. t is the target that the line
// names, or else spec.OwnSystem. The flags need not fit each other.
func parse(tb testing.TB, t targets.Target, args ...string) (spec.Spec, *specParser) {
	tb.Helper()
	a, cmd := &app{args: []string{"node"}}, &cobra.Command{Use: args[0]} // the root of a node is quick to build
	newTopLevel(a).AddCommand(cmd)
	own := len(args) < 2 || args[1] != t.Name
	p := acceptSettings(a, cmd, spec.Form{Command: args[0], Target: t, Own: own}, nil)
	flags := args[1:]
	if !own {
		flags = args[2:]
	}
	if err := cmd.ParseFlags(flags); err != nil {
		tb.Fatalf("%q: %v", args, err)
	}
	s, err := p.settings(cmd.Flags().Args())
	if err != nil {
		tb.Fatalf("%q: %v", args, err)
	}
	return s, p
}

// inPod returns the command line of the first of two pods of the hunt s.
func inPod(t *testing.T, s spec.Spec) []string {
	ofPods, err := campaign.PodSpec(s, 2)
	if err != nil {
		t.Fatal(err)
	}
	return ofPods.ShardArgs(1)
}

// sampleArgs returns arguments that give f another value than its default.
func sampleArgs(t *testing.T, f *pflag.Flag) (args []string) {
	values := map[string][]string{
		"bool": {"true"}, "int": {"7"}, "uint32": {"7"}, "uint64": {"18446744073709551615"}, "float64": {"0.1234567891"},
		"duration": {"90500ms"}, "size": {"3MB"}, "shard": {"1/2"}, "string": {`--it's "a", b=` + f.Name}, "stringArray": {"z,y", "--a b"},
		"stringSlice": {"z,y"},
	}[f.Value.Type()]
	if own, ok := f.Value.(*targetFlag); ok {
		values = own.Values[len(own.Values)-1:]
	}
	if f.Name == "world" {
		values = []string{worldkind.Containers.Name}
	}
	if values == nil {
		t.Fatalf("--%s: add a sample of the type %s", f.Name, f.Value.Type())
	}
	for _, value := range values {
		args = append(args, "--"+f.Name+"="+value)
	}
	return args
}

// Each flag of a hunt reaches its pods and, if run has it, its children. The exceptions stand here
// and not in the table, so that a row with a wrong scope fails.
func TestEveryFlagReachesChildrenAndPods(t *testing.T) {
	short.Skip(t, "many whole commands")
	notToChild := strings.Fields("dry-run junit summary verbose")
	notToPod := strings.Fields("dry-run junit summary json heartbeat binary publish on registry pods pod-image engine-image print-job")
	notInIdentity := strings.Fields("dry-run junit summary verbose json store binary publish max-record max-ratio")
	for _, target := range append(all.Targets(), spec.OwnSystem()) {
		plain := []string{"hunt", target.Name, "--world=docker"}
		if target.System != nil {
			plain = []string{"hunt"}
		}
		usual, empty := parse(t, target, plain...)
		flags := slices.Clone(empty.modes)
		for _, row := range empty.flags {
			flags = append(flags, empty.cmd.Flag(row.Name))
		}
		empty.cmd.Flags().VisitAll(func(f *pflag.Flag) {
			if !f.Hidden && !slices.Contains(flags, f) {
				t.Errorf("%s: the table lacks --%s", plain, f.Name)
			}
		})
		for _, f := range flags {
			args := slices.Concat(plain, sampleArgs(t, f))
			s, typed := parse(t, target, args...)
			_, child := parse(t, target, s.OfChild(3).Args()...)
			_, ofPod := parse(t, target, inPod(t, s)...)
			expect := func(where string, p *specParser, travels bool, want string) {
				if got := p.cmd.Flag(f.Name); got.Changed != travels || travels && got.Value.String() != want {
					t.Errorf("%q: a %s has the value %q, given: %t", args, where, got.Value, got.Changed)
				}
			}
			value, ofRun := typed.cmd.Flag(f.Name).Value.String(), child.cmd.Flag(f.Name) != nil
			if ofRun {
				expect("child", child, !slices.Contains(notToChild, f.Name), value)
			}
			moved := map[string]string{"known": pod.KnownFile, "store": "./" + value}
			expect("pod", ofPod, !slices.Contains(notToPod, f.Name), cmp.Or(moved[f.Name], value))
			decides := ofRun && !slices.Contains(notInIdentity, f.Name) || f.Name == "steady"
			if f.Name != "world" && decides == (s.Identity() == usual.Identity()) {
				t.Errorf("%q has the identity %q", args, s.Identity())
			}
		}
	}
}

func TestChildrenGetTargetFlagsWithNamesOfHunt(t *testing.T) {
	target, _ := all.Targets().Named("total")
	for _, name := range []string{"shard", "known"} {
		target.Flags = append(slices.Clip(target.Flags), targets.Flag{Name: name, Type: "bool", Default: "false", Values: []string{"false", "true"}})
	}
	s, _ := parse(t, target, strings.Fields("hunt total --world docker --shard --known")...)
	if child, _ := parse(t, target, s.OfChild(1).Args()...); child.Modes["shard"] != "true" || child.Modes["known"] != "true" {
		t.Errorf("a child runs %s", child)
	}
}

func TestIdentityIgnoresOrderAndSpelling(t *testing.T) {
	const want = "--world docker --aim one --client c --image store --rate 30 --time-limit 12s -- -defect no-disk"
	for _, flags := range []string{
		"--image store --client c --rate 30 --time-limit 12s --aim one --shard 1/2",
		"--shard 2/2 --aim one --time-limit=12000ms --rate 5 --rate 3e1 --client c --image store --steady=false",
	} {
		if s, _ := parse(t, spec.OwnSystem(), strings.Fields("hunt "+flags+" -- -defect no-disk")...); s.Identity() != want {
			t.Errorf("%s has the identity %s", flags, s.Identity())
		}
	}
}

func TestRunsGetTheFlagsOfTheirHunt(t *testing.T) {
	const line = "hunt --store hunt -v --image store --seeds 9 --json --client hunt --for=1h --keep-going --env A=--first --nemesis all --junit x -- serve --for 2"
	const want = "run --client hunt --env A=--first --image store --json --nemesis kill --store hunt --world docker --swarm --seed 7 -- serve --for 2"
	s, _ := parse(t, spec.OwnSystem(), strings.Fields(line)...)
	if got := s.WithFaults([]string{"kill"}).OfChild(7).Args(); !slices.Equal(got, strings.Fields(want)) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

func TestJobShowsNoSecrets(t *testing.T) {
	s, _ := parse(t, spec.OwnSystem(), strings.Fields("hunt --image store --env KEY=x --client x --generator x --judge x --on kubernetes --pods 2 --seeds 9")...)
	if got := s.Public().String(); got != "hunt --image store --seeds 9" {
		t.Errorf("the annotation is %s", got)
	}
}
