//go:build unix

package containertest

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
)

var (
	vaultProgram  = flag.String("vault.torture", "", "path of the torture that tests the vault; by default it is built")
	vaultStore    = flag.String("vault.store", "", "directory that keeps the runs of the vault")
	vaultClusters = flag.Int("vault.clusters", 3, "number of vaults that run at once, at most 8")
)

// A vaultCase is a cluster of internal/testaid/stranger/vault under drawn faults.
type vaultCase struct {
	defect string // "": the store is correct
	nodes  int
	flags  string
}

// everyNode lets a fault strike all nodes at once, or a single one.
const everyNode = " --aim all --budget all"

// The symptoms of the defects.
var (
	// lostData: a node lacks acknowledged elements, or finds them missing and refuses to start.
	lostData = []string{"lost", "unplanned-crash"}
	// wrongData: a read misses an element, or has one that it must not have.
	wrongData = []string{"lost", "stale", "unexpected", "duplicated", "revived"}
)

// vaultDefects has each defect with the faults that must reveal it, by one of these anomalies.
var vaultDefects = []struct {
	vaultCase
	anomalies []string
}{
	// In the other models, a replacing file keeps its data whenever it keeps its name, which hides this defect.
	{vaultCase{"rename-before-sync", 1, "--nemesis power --writeback strict --trigger disk --interval 300ms" + everyNode}, lostData},
	{vaultCase{"no-directory-sync", 3, "--nemesis power --writeback strict" + everyNode}, lostData},
	{vaultCase{"answer-before-sync", 1, "--nemesis power --trigger disk --interval 300ms" + everyNode}, lostData},
	{vaultCase{"answer-before-sync", 1, "--nemesis power --sync-time 5ms --interval 300ms" + everyNode}, lostData},
	{vaultCase{"unlink-before-snapshot", 1, "--nemesis kill --trigger disk --interval 300ms" + everyNode}, lostData},
	{vaultCase{"snapshot-in-place", 1, "--nemesis kill --trigger disk --interval 300ms" + everyNode}, lostData},
	{vaultCase{"retried-sync", 1, "--nemesis disk --interval 1s" + everyNode}, lostData},
	// The kernel holds writes to a file during its sync. A second client's write would block the node before it answers.
	{vaultCase{"sync-timeout", 1, "--nemesis disk,power --interval 1s --clients 1" + everyNode}, lostData},
	{vaultCase{"ignored-write-error", 1, "--nemesis disk --interval 1s" + everyNode}, lostData},
	{vaultCase{"no-checksum", 3, "--nemesis corrupt --interval 500ms --read-share 0.3"}, wrongData},
	{vaultCase{"lease-by-time-of-day", 3, "--nemesis clock,partition --aim leader --interval 1s --read-share 0.3"}, []string{"stale"}},
	// Any two of three nodes overlap, so this defect needs a fourth one.
	{vaultCase{"removed-member-counts", 4, "--nemesis membership,partition --aim partition=random-halves --budget all --interval 2s --read-share 0.3"}, wrongData},
	{vaultCase{"compaction-drops-tail", 3, "--nemesis maintenance --interval 1s --read-share 0.3"}, wrongData},
}

// vaultControls are further runs of the correct store, beside those with the flags of each defect.
var vaultControls = []vaultCase{
	{"", 3, "--nemesis kill,power --trigger disk --writeback strict --interval 1s" + everyNode},
	{"", 3, "--nemesis power --trigger disk --writeback ordered --interval 1s"},
	{"", 3, "--nemesis disk,power --writeback pages --interval 1s"},
	{"", 3, "--nemesis kill,partition,pause --trigger leader --interval 1s --workload cas"},
	{"", 3, "--nemesis power,partition --trigger log:leading --interval 1s --workload register"},
	{"", 3, "--nemesis clock,disk,corrupt,membership,maintenance --interval 1s --workload cas"},
	{"", 3, "--nemesis all --interval 1s --read-share 0.3 --time-limit 3m"}, // sixteen kinds take turns
}

// vaults runs clusters of internal/testaid/stranger/vault.
type vaults struct{ strangers }

func newVaults(t *testing.T) vaults {
	clitest.Engine(t)
	program := *vaultProgram
	if program == "" {
		var err error
		if program, err = clitest.Static(); err != nil {
			t.Fatal(err)
		}
	}
	executable, image := strangertest.BuildVault(t)
	return vaults{strangers{program, executable + " client", image, make(chan struct{}, *vaultClusters)}}
}

// nightlyVaults returns the same as newVaults, for a test that is too long for CI.
func nightlyVaults(t *testing.T) vaults {
	if os.Getenv("TORTURE_NIGHTLY") != "1" {
		t.Skip("takes minutes: TORTURE_NIGHTLY=1 TORTURE_DOCKER=1 go test ./cli/internal/containertest -v -timeout 1h -run " + t.Name())
	}
	return newVaults(t)
}

// compose returns the path of the compose file of c.
func (v vaults) compose(t *testing.T, c vaultCase) string {
	file := fmt.Sprintf(`name: vault
services:
  store:
    image: %s
    command: -defect=%s -snapshot-every=${SNAPSHOT_EVERY:-100} -segment-size=${SEGMENT_SIZE:-5000} -retained=${RETAINED:-1000}
    deploy: {replicas: "${REPLICAS:-%d}"}
    x-torture:
      port: 4000
      boot: 5s
      alive: {send: '{"f":"ping"}', want: pong}
      survives: [clock, disk, corrupt]
      writebacks: [none, ordered, pages, strict]
      settings:
        REPLICAS: [1, 3, 4]
        SNAPSHOT_EVERY: [100, 10, 1000]
        SEGMENT_SIZE: [5000, 500]
        RETAINED: [1000, 10]
`, v.image, c.defect, c.nodes)
	if c.nodes > 1 {
		file += `      leader: {exec: [/vault, leader]}
      replica: {send: '{"f":"status"}', want: "}", match: 'applied (?<position>\d+), checksum (?<digest>\w+)'}
      events: {snapshot: saving a snapshot, catch-up: installing the leader}
      members:
        list: [/vault, members]
        remove: [/vault, leave, $$TORTURE_TARGET]
        add: [/vault, join, $$TORTURE_TARGET]
      admin:
        compact: [/vault, compact]
        drain: {run: [/vault, drain], undo: [/vault, undrain]}
`
	}
	return clitest.Write(t, "compose.yaml", file)
}

// run performs one run of c, and logs a line about it. The run takes 30 s, unless c has another limit.
func (v vaults) run(t *testing.T, c vaultCase) (clitest.Result, conduct.Outcome) {
	runs := t.TempDir()
	if *vaultStore != "" {
		runs = filepath.Join(*vaultStore, cmp.Or(c.defect, "correct"))
	}
	args := []string{"run", "--json", "--compose", v.compose(t, c), "--client", v.client, "--store", runs,
		"--workload", "set", "--time-limit", "30s", "--timeout", "1s", "--recovery", "3s"}
	began := time.Now()
	d := clitest.Start(t, v.torture, nil, append(args, strings.Fields(c.flags)...)...).Wait(t)
	if d.Code == clitest.ExitUsage || d.Code == clitest.ExitFailed {
		t.Fatal(d)
	}
	o := clitest.Decode[conduct.Outcome](t, d)
	clitest.NothingLeft(t, clitest.Engine(t), o.Run)
	t.Logf("run: %s, %d nodes, %s: %s %v in %.0f s: %s",
		cmp.Or(c.defect, "correct"), c.nodes, c.flags, o.Verdict, distinctKinds(o), time.Since(began).Seconds(), o.Run)
	return d, o
}

func distinctKinds(o conduct.Outcome) (kinds []string) {
	for _, a := range o.Result.Anomalies {
		kinds = append(kinds, a.Kind)
	}
	slices.Sort(kinds)
	return slices.Compact(kinds)
}

// symptoms returns the anomalies of an invalid run that have one of these kinds. A crash counts
// only if the node has found its data damaged.
func symptoms(o conduct.Outcome, kinds []string) []checker.Anomaly {
	if o.Verdict != checker.Invalid {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(o.Result.Anomalies), func(a checker.Anomaly) bool {
		otherCrash := a.Kind == "unplanned-crash" && !strings.Contains(strings.Join(a.Log, "\n"), "is damaged")
		return otherCrash || !slices.Contains(kinds, a.Kind)
	})
}

func (v vaults) wantValid(t *testing.T, c vaultCase) {
	d, o := v.run(t, c)
	skipIfLate(t, o)
	d.Want(t, clitest.ExitValid)
	intactReplicas := c.nodes > 1 && !slices.Contains(o.Manifest.Nemesis, "corrupt")
	if intactReplicas && !strings.Contains(strings.Join(o.Result.Checked, "\n"), "digests of n") {
		t.Errorf("no digests were compared: %q", o.Result.Unchecked)
	}
}

// TestContainerVault runs the correct store under one fault of each family but that of upgrades. It has
// a schedule, since drawn faults of so many kinds would need a longer run.
func TestContainerVault(t *testing.T) {
	flags := scheduled(t, isolate, killOne, powerOne,
		`"reset","targets":["n2"],"params":{"probability":0.02}`,
		`"maintenance","targets":["n1"],"params":{"f":"compact"}`,
		`"clock","targets":["n1"],"params":{"shape":"jump","offset":"-30s"}`,
		`"disk","targets":["n3"],"params":{"shape":"fail-sync"}`,
		`"membership","targets":["n2"]`,
		`"corrupt","targets":["n3"],"params":{"shape":"flip"}`)
	newVaults(t).wantValid(t, vaultCase{"", 3, strings.Join(flags, " ")})
}

// TestVaultDefects expects to find each defect within three runs of 30 s.
func TestVaultDefects(t *testing.T) {
	v := nightlyVaults(t)
	for _, c := range vaultDefects {
		v.part(t, c.defect, func(t *testing.T) {
			for range 3 {
				if _, o := v.run(t, c.vaultCase); len(symptoms(o, c.anomalies)) > 0 {
					return
				}
			}
			t.Errorf("three runs found none of %q", c.anomalies)
		})
	}
}

// TestVaultControls expects the correct store to be valid under all faults that reveal a defect, and further ones.
func TestVaultControls(t *testing.T) {
	v := nightlyVaults(t)
	controls := slices.Clone(vaultControls)
	for _, c := range vaultDefects {
		control := vaultCase{"", c.nodes, c.flags}
		if c.nodes%2 == 0 { // even halves have no quorum, so few changes of the members succeed
			control.flags += " --time-limit 2m"
		}
		if !slices.Contains(controls, control) {
			controls = append(controls, control)
		}
	}
	for _, c := range controls {
		v.part(t, c.flags, func(t *testing.T) { v.wantValid(t, c) })
	}
}
