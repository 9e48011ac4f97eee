package cli

import (
	"bytes"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/histories/store"
	systems "github.com/torture-harness/torture/internal/blackbox/shipped/all"
	"github.com/torture-harness/torture/internal/testaid/unruly"
	"github.com/torture-harness/torture/targets"
	"github.com/torture-harness/torture/targets/all"
)

// A target's flag may have the name of a command's flag for a path. Each value reaches the flag
// that it is for, in any order, and a path of the same name can still be given.
func TestSharedFlags(t *testing.T) {
	target := unruly.Target
	target.Flags = append(target.Flags,
		targets.Enum("store", "place of the keys", "atomic", "seed"),
		targets.Enum("schedule", "delays between attempts", "exponential", "seed"))
	for name, test := range map[string]struct {
		args  []string
		flags map[string]string
	}{
		"the target's":   {[]string{"--store", "seed", "--schedule", "seed"}, map[string]string{"store": "seed", "schedule": "seed"}},
		"the command's":  {nil, map[string]string{"store": "atomic", "schedule": "exponential"}},
		"of the default": {[]string{"--store=atomic"}, map[string]string{"store": "atomic", "schedule": "exponential"}},
	} {
		t.Run(name, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "seed")
			a := &app{args: append([]string{"run", "unruly", "--world", "sim", "--seed", "1", "--store", dir}, test.args...), stdout: io.Discard, stderr: io.Discard, targets: targets.Catalogue{target}}
			if code := a.execute(); code != exitValid {
				t.Fatalf("exit code %d", code)
			}
			opened, err := store.Open(clitest.OnlyRun(t, dir))
			if err != nil {
				t.Fatal(err)
			}
			for name, want := range test.flags {
				if got := opened.Manifest.Flags[name]; got != want {
					t.Errorf("%s = %q, want %q", name, got, want)
				}
			}
		})
	}
}

// No flag of a target or system of this module has the name of a flag that a command has for
// all targets. Flag.Rename mends a released one.
func TestShippedFlagsHaveOwnNames(t *testing.T) {
	shipped := slices.Concat(all.Targets(), systems.Systems())
	bare := slices.Clone(shipped)
	for i := range bare {
		bare[i].Flags = nil
	}
	a := &app{targets: bare}
	a.separateSystems()
	compared := 0
	for _, command := range newRootCommand(a).Commands() {
		for _, sub := range command.Commands() {
			target, err := shipped.Named(sub.Name())
			if err != nil {
				continue
			}
			sub.InitDefaultHelpFlag()
			for _, f := range target.Flags {
				if compared++; sub.Flag(f.Name) != nil || slices.Contains(f.Values, "seed") {
					t.Errorf("%s: --%s is also a flag of the command, or has the value seed", sub.CommandPath(), f.Name)
				}
			}
		}
	}
	if compared < 100 {
		t.Errorf("only %d flags were compared", compared)
	}
}

// The flags of a user's target keep their names, even if hunt has newer ones with those names.
func TestTargetKeepsItsFlagNames(t *testing.T) {
	target, _ := all.Targets().Named("total")
	for _, name := range []string{"pods", "shard", "known"} {
		target.Flags = append(slices.Clip(target.Flags), targets.Flag{Name: name, Doc: "of the target", Type: "bool", Default: "false", Values: []string{"false", "true"}})
	}
	var out bytes.Buffer
	args := strings.Fields("hunt total --pods --shard --known --nodes 0")
	if code := (&app{stdout: &out, stderr: &out, args: args, targets: targets.Catalogue{target}}).execute(); code != exitUsage || !strings.Contains(out.String(), "--nodes 0") {
		t.Errorf("exit code %d: %s", code, &out)
	}
}
