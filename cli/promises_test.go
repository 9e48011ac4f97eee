package cli

import (
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/shipped/etcd"
	"github.com/torture-harness/torture/internal/blackbox/shipped/postgres"
	"github.com/torture-harness/torture/internal/blackbox/shipped/redis"
	"github.com/torture-harness/torture/internal/histories/worldkind"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/run/containers"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/report"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

func TestNewFaultsAreNamedOrDeclared(t *testing.T) {
	place := containers.Options{}.Place()
	own := func(survives ...string) system.System {
		return system.System{Nodes: []system.Node{{Role: "db"}, {Role: "db", Survives: survives}, {Role: "db"}}}
	}
	for _, target := range []targets.Target{etcd.Target, postgres.Target, redis.Target, targets.OfSystem(own())} {
		all := place.Promised(target, store.Manifest{})
		if want := slices.Sorted(slices.Values(targets.SystemFaults)); !slices.Equal(all, want) {
			t.Errorf("%s: all is %v, want %v", target.Name, all, want)
		}
		if _, err := nemesis.ParseKinds("clock,disk,corrupt", place.Faults(target)); err != nil {
			t.Errorf("%s: %v", target.Name, err)
		}
	}
	s := own("disk", "power")
	target := targets.OfSystem(s)
	if all := place.Promised(target, store.Manifest{}); !slices.Contains(all, nemesis.Disk) || slices.Contains(all, nemesis.Clock) {
		t.Errorf("with survives, all is %v", all)
	}
	if added := spec.DeclaredFaults(target, s); !slices.Equal(slices.Sorted(slices.Values(added)), []string{"disk", "power"}) {
		t.Errorf("survives adds %v to the default", added)
	}
	if added := spec.DeclaredFaults(targets.OfSystem(own()), own()); added != nil {
		t.Errorf("a file without survives adds %v to the default", added)
	}
}

func TestShowNamesTheFaultsOfRealSystems(t *testing.T) {
	onlyByName := slices.Sorted(slices.Values(append([]nemesis.Kind{nemesis.Clock}, nemesis.RealKinds...)))
	unpromised := slices.DeleteFunc(slices.Clone(nemesis.StorageKinds), func(k nemesis.Kind) bool { return k == nemesis.Disk })
	var out, errs strings.Builder
	a := &app{stdout: &out, stderr: &errs, args: []string{"targets", "show", "postgres"}, targets: targets.Catalogue{postgres.Target}}
	clitest.Result{Args: a.args, Code: a.execute(), Stdout: out.String(), Stderr: errs.String()}.Want(t, exitValid,
		"under all faults except "+join(unpromised)+"\n", "Only by name, and not in all: "+join(onlyByName)+"\n")
}

func TestUnpromisedFaultsAreNoAccusation(t *testing.T) {
	for _, c := range []struct {
		target targets.Target
		m      store.Manifest
		want   string
	}{
		{etcd.Target, store.Manifest{Nemesis: []string{"clock", "disk", "power"}, Writeback: "strict"}, ""},
		{etcd.Target, store.Manifest{Nemesis: []string{"corrupt", "kill"}}, "corrupt"},
		{postgres.Target, store.Manifest{Nemesis: []string{"clock", "disk"}, Flags: map[string]string{"synchronous-commit": "off"}}, "disk"},
		{redis.Target, store.Manifest{Nemesis: []string{"power"}, Writeback: "strict"}, "power with --writeback strict"},
		{redis.Target, store.Manifest{Nemesis: []string{"corrupt"}, Services: []string{"db", "db", "db"}}, ""}, // the user's claim
	} {
		c.m.World = worldkind.Containers.Name
		tr, err := run.NewTrial(c.target, c.m, nil, containers.Options{}.Place())
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(tr.Unpromised(), ", "); got != c.want {
			t.Errorf("%s under %v: no promise under %q, want %q", c.target.Name, c.m.Nemesis, got, c.want)
		}
		invalid := checker.Result{Checker: "set", Verdict: checker.Invalid, Anomalies: []checker.Anomaly{{Kind: "lost", Why: "so"}}}
		first := report.Explanation(report.Input{Manifest: tr.Manifest, History: new(histories.Builder).History(), Result: invalid, Unpromised: tr.Unpromised()})[0]
		if strings.Contains(first, "promises nothing under "+c.want) != (c.want != "") {
			t.Errorf("%s under %v: the explanation begins with %q", c.target.Name, c.m.Nemesis, first)
		}
	}
}

// A trigger on the disk needs torture's own disks, even if only a schedule has it.
func TestDisksOfARun(t *testing.T) {
	atPoint := nemesis.InjectOp(nemesis.Fault{ID: "k", Kind: nemesis.Kill, Targets: []string{"n1"}, Params: nemesis.Params{Trigger: &nemesis.Trigger{On: nemesis.OnDisk}}})
	for _, c := range []struct {
		m      store.Manifest
		script []histories.Op
		want   string // the model, or a part of the error
	}{
		{store.Manifest{Nemesis: []string{"kill"}, Triggers: []string{"leader"}}, nil, ""},
		{store.Manifest{Nemesis: []string{"kill"}, Triggers: []string{"disk"}}, nil, "none"},
		{store.Manifest{Nemesis: []string{"kill"}, Schedule: true}, []histories.Op{atPoint}, "none"},
		{store.Manifest{Nemesis: []string{"disk"}, Writeback: "none"}, nil, "none"},
		{store.Manifest{Nemesis: []string{"disk"}, Writeback: "strict"}, nil, "--writeback matters only in a power loss: add power to --nemesis"},
	} {
		c.m.World = worldkind.Containers.Name
		tr, err := run.NewTrial(redis.Target, c.m, c.script, containers.Options{}.Place())
		got := tr.Manifest.Writeback
		if err != nil {
			got = err.Error()
		}
		if got != c.want {
			t.Errorf("%v with the triggers %v: got %q, want %q", c.m.Nemesis, c.m.Triggers, got, c.want)
		}
	}
}
