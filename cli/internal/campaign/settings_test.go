package campaign

import (
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/shipped/etcd"
	"github.com/torture-harness/torture/internal/histories/worldkind"
	"github.com/torture-harness/torture/internal/hunt/kube/pod"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/run/containers"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

const fileWithSettings = `name: store
services:
  store:
    image: store:${STORE_TAG:-1}
    command: serve ${STORE_BATCH:-64}
    volumes: [/data, ./compose.yaml:/mounted:ro]
    deploy: {replicas: "${STORE_NODES:-3}"}
    x-torture:
      port: 1
      members: {list: l, add: a, remove: r}
      survives: [corrupt]
      writebacks: [none, strict]
      settings: {STORE_BATCH: [64, 2], STORE_NODES: [1, 3, 5]}
`

func huntSpec() spec.Spec {
	return spec.Spec{Command: spec.Hunt, World: worldkind.Containers.Name, Nemesis: "all", Search: spec.Search{Seeds: 1}}
}

// planWithoutEngine plans a hunt in containers, whose images are taken as they are declared.
func planWithoutEngine(target targets.Target, s spec.Spec) (*Campaign, error) {
	place := containers.Options{}.Place()
	e := Engine{Place: place, Ready: func() error { return nil }, Resolve: func(tr *run.Trial) (system.System, error) { return *tr.System, nil }}
	return e.Plan(Env{Conductor: &conduct.Conductor{Program: "torture", Places: []run.Place{place}}, Warn: func(string) {}}, target, s)
}

// planFile plans the hunt of a compose file with this text.
func planFile(t *testing.T, text string) (*Campaign, error) {
	s, path := huntSpec(), filepath.Join(t.TempDir(), "compose.yaml")
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	s.System = spec.System{Compose: []string{path}, Client: "true"}
	declared, err := s.Declare(t.Context(), func(string) {}, func(string) {})
	if err != nil {
		t.Fatal(err)
	}
	s, target := s.For(declared)
	return planWithoutEngine(target, s)
}

// runsOf returns the manifests of the first seeds.
func runsOf(t *testing.T, c *Campaign, err error) (all []store.Manifest) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
	for seed := range uint64(200) {
		all = append(all, c.Source.Manifest(seed))
	}
	return all
}

// checkSizes expects runs with 1, 3 and 5 nodes, each with faults that suit it.
func checkSizes(t *testing.T, runs []store.Manifest) {
	t.Helper()
	sizes := map[int]int{}
	for _, m := range runs {
		sizes[m.Nodes]++
		needsPeers := slices.ContainsFunc(m.Nemesis, func(k string) bool {
			return !slices.Contains([]string{"kill", "power", "stop", "pause", "clock", "disk", "maintenance"}, k)
		})
		if len(m.Nemesis) == 0 || m.Nodes == 1 && (needsPeers || m.Budget != "all") {
			t.Errorf("seed %d: %d nodes under %v with the budget %q", m.Seed, m.Nodes, m.Nemesis, m.Budget)
		}
	}
	if len(sizes) != 3 || sizes[1] == 0 || sizes[5] == 0 || sizes[3] < len(runs)/2 {
		t.Errorf("runs by their nodes: %v", sizes)
	}
}

func TestHuntDrawsTheVariablesOfAFile(t *testing.T) {
	c, err := planFile(t, fileWithSettings)
	runs := runsOf(t, c, err)
	checkSizes(t, runs)

	bundle, err := pod.NewBundle(nil, pod.Spec{})
	if err != nil {
		t.Fatal(err)
	}
	defer bundle.Remove()
	if err := bundle.AddDeclaration(c.Spec.Declared(), func(s system.System) (system.System, error) { return s, nil }); err != nil {
		t.Fatal(err)
	}
	t.Setenv(pod.DeclaredVariable, filepath.Join(bundle.Layers()[1], pod.BundleDir, "system"))
	inPod, err := planFile(t, "")
	if !reflect.DeepEqual(runsOf(t, inPod, err), runs) {
		t.Error("a pod draws other runs")
	}

	seen := map[string]bool{}
	for _, m := range runs {
		target, err := inPod.Spec.WithSettings(inPod.Trial.Target, m.Settings)
		if err != nil {
			t.Fatal(err)
		}
		s := target.System(targets.Params{})
		if n := s.Nodes[0]; len(s.Nodes) != m.Nodes || n.Command[1] != m.Settings["STORE_BATCH"] || n.Files[0].Content != fileWithSettings || s.Client == nil {
			t.Fatalf("seed %d with %v has the system %+v", m.Seed, m.Settings, s)
		}
		seen[m.Settings["STORE_BATCH"]], seen[m.Writeback] = true, true
	}
	if !seen["64"] || !seen["2"] || !seen["strict"] || seen["pages"] {
		t.Errorf("values and models: %v", seen)
	}
}

func TestVariableThatIsSetStays(t *testing.T) {
	t.Setenv("STORE_BATCH", "7 8")
	c, err := planFile(t, fileWithSettings)
	for _, m := range runsOf(t, c, err) {
		if m.Settings["STORE_BATCH"] != "7 8" {
			t.Fatalf("seed %d has %v", m.Seed, m.Settings)
		}
	}
	if !strings.HasPrefix(c.Repeat(1), "STORE_BATCH='7 8' torture run ") || !strings.Contains(c.Spec.Identity(), "STORE_BATCH='7 8'") {
		t.Errorf("the hunt %s is repeated by %s", c.Spec.Identity(), c.Repeat(1))
	}
}

func TestWrongValueEndsTheHuntBeforeItsStart(t *testing.T) {
	for _, c := range []struct{ old, new, want string }{
		{"[1, 3, 5]", "[3, many]", "with STORE_NODES=many: "},
		{"STORE_BATCH: [64, 2]", "STORE_TAG: [1, 2]", "with STORE_TAG=2: service store has another image"},
		{"STORE_NODES:-3", "STORE_NODES:-1", "Make the larger number the default"},
	} {
		if _, err := planFile(t, strings.Replace(fileWithSettings, c.old, c.new, 1)); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %s", c.new, err, c.want)
		}
	}
}

func TestHuntDrawsOnlyMarkedFlags(t *testing.T) {
	c, err := planWithoutEngine(etcd.Target, huntSpec())
	runs := runsOf(t, c, err)
	checkSizes(t, runs)
	for _, f := range etcd.Target.Flags {
		for _, value := range f.Values {
			if drawn := slices.ContainsFunc(runs, func(m store.Manifest) bool { return m.Flags[f.Name] == value }); drawn != f.Drawn {
				t.Errorf("--%s %s is drawn: %v", f.Name, value, drawn)
			}
		}
	}
	clients, syncs := map[int]bool{}, map[time.Duration]bool{}
	for _, m := range runs {
		clients[m.Clients], syncs[m.SyncTime] = true, true
	}
	if len(clients) < 4 || len(syncs) < 4 {
		t.Errorf("clients %v, times of a sync %v", clients, syncs)
	}
}

func TestFlagsLimitTheDrawnSystem(t *testing.T) {
	for _, c := range []struct {
		flag  string
		given store.Manifest
		holds func(store.Manifest) bool
	}{
		{"nodes", store.Manifest{Nodes: 1}, func(m store.Manifest) bool { return m.Nodes == 1 && m.Budget == "all" }},
		{"aim", store.Manifest{Aim: "n2"}, func(m store.Manifest) bool { return m.Nodes == 3 }},
		{"budget", store.Manifest{Budget: "minority"}, func(m store.Manifest) bool { return m.Nodes >= 3 && m.Budget == "minority" }},
		{"clients", store.Manifest{Clients: 4}, func(m store.Manifest) bool { return m.Nodes <= 4 && m.Clients == 4 }},
		{"sync-time", store.Manifest{SyncTime: 7}, func(m store.Manifest) bool { return m.SyncTime == 7 }},
		{"latency", store.Manifest{Latency: "geo"}, func(m store.Manifest) bool { return m.Nodes >= 3 && m.Flags["election-timeout"] == "1s" }},
	} {
		s := huntSpec().Giving(c.flag)
		s.Base, s.Modes = c.given, map[string]string{"snapshot-count": "7"}
		campaign, err := planWithoutEngine(etcd.Target, s)
		for _, m := range runsOf(t, campaign, err) {
			if !c.holds(m) || m.Flags["snapshot-count"] != "7" {
				t.Fatalf("with --%s: %+v", c.flag, m)
			}
		}
	}
}

func TestHuntMayAimAtAPossibleLeader(t *testing.T) {
	for _, aim := range []string{"n1", "primaries"} {
		s := huntSpec().Giving("aim")
		s.Base.Aim = aim
		if _, err := planWithoutEngine(etcd.Target, s); err != nil {
			t.Errorf("--aim %s: %v", aim, err)
		}
	}
}
