package nemesis

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/diskfault"
)

func TestDiskParams(t *testing.T) {
	for params, want := range map[string]string{
		`{"shape":"slow","delay":"20ms"}`:                  "",
		`{"shape":"fail-sync","once":true,"file":"*.wal"}`: "",
		`{}`:                             "disk needs params.shape",
		`{"shape":"slow"}`:               "needs params.delay",
		`{"shape":"stall","delay":"1s"}`: "params.delay is only for the shape slow",
		`{"shape":"full","once":true}`:   "params.once is only for",
		`{"shape":"full","file":"[a"}`:   "is no pattern",
		`{"shape":"full","rate":1}`:      "disk has no params.rate",
	} {
		var f Fault
		err := json.Unmarshal([]byte(`{"id":"d","kind":"disk","targets":["n1"],"params":`+params+`}`), &f)
		if err == nil {
			err = f.Validate()
		}
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", params, err, want)
		}
	}
}

func TestDiskShapesTakeTurnsWithinTheBudget(t *testing.T) {
	p := Plan{Kinds: []Kind{Disk, Kill, Power}, Interval: 3 * time.Second, Cluster: group(3), TimeLimit: 3 * time.Minute, Containers: true}
	once, overlaps := map[bool]bool{}, map[Kind]bool{}
	for seed := range uint64(10) {
		w := newWorld(t, seed, p)
		w.check = func(now histories.Time, inForce []Fault, curing map[string]bool) {
			if n := Unable(p.Nodes, inForce...); n > 1 {
				t.Fatalf("seed %d: %d nodes are out of service at %s: %v", seed, n, now, inForce)
			}
			for i, f := range inForce {
				overlaps[f.Kind] = overlaps[f.Kind] || slices.ContainsFunc(inForce[:i], func(d Fault) bool { return d.Kind == Disk && !curing[d.ID] })
			}
		}
		var shapes []string
		for _, op := range w.run(p.Generator(), time.Hour) {
			if op.Type == histories.Invoke && op.F == histories.Inject && op.Process == Disk.Process() {
				params := must(Decode(op)).Params
				if shapes = append(shapes, params.Shape); params.Shape == diskfault.FailSync {
					once[params.Once] = true
				}
			}
		}
		if first := slices.Sorted(slices.Values(shapes[:5])); shapes[0] != diskfault.FailSync || !slices.Equal(first, slices.Sorted(slices.Values(diskfault.Shapes))) {
			t.Errorf("seed %d: the shapes are %v", seed, shapes)
		}
	}
	if len(once) != 2 || !overlaps[Power] || overlaps[Kill] {
		t.Errorf("params.once is %v, and faults strike a faulty disk: %v; want both values, and only power", once, overlaps)
	}
}

func TestPowerLossFollowsStall(t *testing.T) {
	p := Plan{Kinds: []Kind{Disk, Power}, Interval: 3 * time.Second, Cluster: group(3), TimeLimit: 3 * time.Minute, Containers: true}
	stalls, struck := 0, 0
	for seed := range uint64(20) {
		var stall Fault
		for _, op := range newWorld(t, seed, p).run(p.Generator(), time.Hour) {
			if op.Type != histories.Invoke || !op.Process.Nemesis() {
				continue
			}
			switch f := must(Decode(op)); {
			case f.Params.Shape == diskfault.Stall:
				stall, stalls = f, stalls+1
			case f.Kind == Disk:
				stall = Fault{}
			case op.F == histories.Inject && stall.ID != "" && slices.Equal(f.Targets, stall.Targets):
				stall, struck = Fault{}, struck+1
			}
		}
	}
	if stalls == 0 || struck < stalls*3/4 {
		t.Errorf("a power loss struck the victim in %d of %d stalls: want at least three quarters", struck, stalls)
	}
}
