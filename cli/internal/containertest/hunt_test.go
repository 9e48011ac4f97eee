//go:build unix

package containertest

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/docker/docker/api/types/filters"
	"github.com/docker/docker/api/types/image"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/loadend"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/hunt/reduce"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
)

// strangersBeside returns the runner of internal/testaid/stranger that shares the program and the turns of v.
func strangersBeside(t *testing.T, v vaults) strangers {
	executable, image := strangertest.Build(t)
	return strangers{v.torture, executable + " client", image, v.turns}
}

// file returns the path of a compose file of three nodes with a defect.
func (s strangers) file(t *testing.T, defect string) string {
	flags := s.compose(t, defect)
	return flags[slices.Index(flags, "--compose")+1]
}

// hunt hunts in a compose file, and verifies that no cluster and no valid run is left.
func (s strangers) hunt(t *testing.T, file string, flags ...string) (clitest.Result, hunts.Result) {
	runs := t.TempDir()
	if *vaultStore != "" {
		runs = filepath.Join(*vaultStore, t.Name())
	}
	d := clitest.Start(t, s.torture, nil, append([]string{"hunt", "--compose", file, "--client", s.client, "--store", runs, "--json"}, flags...)...).Wait(t)
	if d.Code == clitest.ExitUsage {
		t.Fatal(d)
	}
	r := clitest.Decode[hunts.Result](t, d)
	kept, _ := store.List(runs)
	for _, run := range kept {
		if clitest.NothingLeft(t, clitest.Engine(t), string(run.Dir)); run.Verdict == "valid" {
			t.Errorf("%s is kept", run.Dir)
		}
	}
	t.Logf("result: after %.0f s, %v", r.Elapsed.Seconds(), r)
	return d, r
}

// TestHuntsFindDefects expects a hunt without flags to find each defect of both test stores within ten minutes.
// It leaves out no-stop, which no client can show, and the two defects of TestHuntsFindAMaskedDefect.
func TestHuntsFindDefects(t *testing.T) {
	v := nightlyVaults(t)
	s := strangersBeside(t, v)
	// Faults are grouped by their effect, since a hunt may produce that effect with any of them.
	const (
		timeouts     = "partition pause bandwidth loss" // a request to a peer times out
		restarts     = "kill power stop"
		noQuorum     = timeouts + " " + restarts
		lostUnsynced = "power disk"      // a failed sync drops unsynced data, as a power loss does
		interrupted  = "kill power disk" // a node exits after a failed disk call, in the middle of an update
	)
	const (
		wrongRead = "stale-read nonlinearizable"
		refusal   = "unplanned-crash" // a node refuses to start
		dataLoss  = wrongRead + " replica-divergence " + refusal
	)
	for _, c := range []struct {
		store     strangers
		defect    string
		causes    string // the kinds of faults that can reveal the defect
		anomalies string // the kinds of anomalies by which it shows; "": any
	}{
		{s, "local-reads", noQuorum, wrongRead},
		{s, "early-ack", noQuorum, wrongRead},
		{s, "no-reconnect", timeouts, "no-recovery"},
		{s, "stale-lock", "kill power", refusal},
		{s, "no-sync", "power", wrongRead},
		{s, "no-disk", restarts, wrongRead},
		{v.strangers, "rename-before-sync", lostUnsynced, refusal},
		{v.strangers, "answer-before-sync", lostUnsynced, dataLoss},
		{v.strangers, "sync-timeout", lostUnsynced, dataLoss},
		{v.strangers, "no-directory-sync", "power", dataLoss},
		{v.strangers, "unlink-before-snapshot", interrupted, refusal},
		{v.strangers, "snapshot-in-place", interrupted, refusal},
		{v.strangers, "retried-sync", "disk", dataLoss},
		{v.strangers, "ignored-write-error", "disk", dataLoss},
		{v.strangers, "lease-by-time-of-day", "clock", wrongRead},
		// These defects damage the replicated log, with arbitrary consequences.
		{v.strangers, "no-checksum", "corrupt", ""},
		{v.strangers, "removed-member-counts", "membership", ""},
		{v.strangers, "compaction-drops-tail", "maintenance", ""},
	} {
		v.part(t, c.defect, func(t *testing.T) {
			file := s.file(t, c.defect)
			if c.store.image == v.image {
				file = v.compose(t, vaultCase{defect: c.defect, nodes: 3})
			}
			d, r := c.store.hunt(t, file, "--for", "10m", "--no-shrink")
			d.Want(t, clitest.ExitInvalid)
			isCause := func(kind string) bool { return slices.Contains(strings.Fields(c.causes), kind) }
			isDefect := func(g hunts.Group) bool {
				return slices.ContainsFunc(g.Faults, isCause) && (c.anomalies == "" || slices.Contains(strings.Fields(c.anomalies), g.Anomaly))
			}
			if !slices.ContainsFunc(r.Groups, isDefect) {
				t.Errorf("want a find with one of the faults %q, and of the anomalies %q: %+v", c.causes, c.anomalies, r.Groups)
			}
		})
	}
}

func TestHuntsPassTheCorrectStore(t *testing.T) {
	v := nightlyVaults(t)
	d, _ := v.hunt(t, v.compose(t, vaultCase{nodes: 3}), "--for", "20m")
	d.Want(t, clitest.ExitValid)
}

// TestHuntsAndSwarmDrawTheSameFaults takes a seed whose faults a run does not have by default.
func TestHuntsAndSwarmDrawTheSameFaults(t *testing.T) {
	v := nightlyVaults(t)
	file, brief := v.compose(t, vaultCase{nodes: 3}), []string{"--time-limit", "4s", "--recovery", "1s"}
	hunted, _ := v.hunt(t, file, append(brief, "--first", "1", "--seeds", "1")...)
	swarm := []string{"run", "--compose", file, "--client", v.client, "--store", t.TempDir(), "--json", "--world", "docker", "--swarm", "--seed", "1"}
	m := clitest.Decode[conduct.Outcome](t, clitest.Start(t, v.torture, nil, append(swarm, brief...)...).Wait(t)).Manifest
	const want = "bandwidth, client, corrupt"
	if strings.Join(m.Nemesis, ", ") != want || !strings.Contains(hunted.Stderr, "seed 1, workload register, faults "+want+" ") {
		t.Errorf("--swarm has drawn %v; want %s, from it and from the hunt:\n%s", m.Nemesis, want, hunted.Stderr)
	}
}

// TestHuntsBuildOnce changes the context of a build during each run, and expects one image.
func TestHuntsBuildOnce(t *testing.T) {
	s := strangersBeside(t, nightlyVaults(t))
	ref := fmt.Sprint("hunted-", rand.Uint32())
	file := clitest.Write(t, "compose.yaml", fmt.Sprintf(`services:
  store:
    image: %s
    build: {dockerfile_inline: "FROM %s\nCOPY . /source"}
    x-torture: {alive: {send: '{"do":"ping"}', want: pong}}
`, ref, s.image))
	s.client = fmt.Sprintf("echo >>%q; exec %s", filepath.Join(filepath.Dir(file), "changed"), s.client)
	d, _ := s.hunt(t, file, "--seeds", "2", "--workers", "1", "--steady", "--nemesis", "none", "--time-limit", "3s", "--recovery", "1s")
	ofHunt := filters.NewArgs(filters.Arg("label", "torture.dockerfile="+ref))
	built, err := clitest.Engine(t).ImageList(t.Context(), image.ListOptions{Filters: ofHunt})
	if len(built) != 1 || err != nil {
		t.Errorf("the hunt has built %d images, %v; want one", len(built), err)
	}
	for _, i := range built {
		if _, err := clitest.Engine(t).ImageRemove(t.Context(), i.ID, image.RemoveOptions{Force: true, PruneChildren: true}); err != nil {
			t.Error(err)
		}
	}
	d.Want(t, clitest.ExitValid)
}

// TestHuntsShrink expects runs with twelve faults to shrink to at most three, which fail again.
func TestHuntsShrink(t *testing.T) {
	s := strangersBeside(t, nightlyVaults(t))
	delay, killTwo := `"delay","targets":["n3"],"params":{"delay":"20ms"}`, `"kill","targets":["n2"]`
	for _, c := range []struct{ defect, cause, other string }{
		{"local-reads", isolate, killTwo}, {"no-sync", powerAll, killTwo}, {"no-disk", killAll, isolate},
	} {
		s.part(t, c.defect, func(t *testing.T) {
			faults := slices.Repeat([]string{pauseOne, c.other, delay}, 4)
			faults[7] = c.cause
			var schedule strings.Builder
			for i, f := range faults {
				kind := strings.Split(f, `"`)[1]
				fmt.Fprintf(&schedule, `{"time":"%ds","process":"nemesis/%s","f":"inject","value":{"id":"f%d","kind":%s}}`+"\n", 4*i+1, kind, i, f)
				fmt.Fprintf(&schedule, `{"time":"%ds","process":"nemesis/%s","f":"cure","value":{"id":"f%d","kind":%[2]q}}`+"\n", 4*i+3, kind, i)
			}
			d, dir := s.run(t, "--compose", s.file(t, c.defect), "--schedule", clitest.Write(t, "faults.jsonl", schedule.String()), "--time-limit", "49s")
			d.Want(t, clitest.ExitInvalid)
			d = clitest.Start(t, s.torture, nil, "shrink", dir, "--json").Wait(t)
			t.Log(d.Stderr)
			d.Want(t, clitest.ExitInvalid)
			small := clitest.Decode[reduce.Shrunk](t, d)
			opened, err := store.Open(small.Run)
			if err != nil {
				t.Fatal(err)
			}
			clitest.NothingLeft(t, clitest.Engine(t), small.Run)
			left, _ := os.ReadDir(filepath.Dir(dir))
			kept := len(opened.History.Intervals())
			t.Logf("result: %s: %d of %d faults, which failed in %v", c.defect, kept, len(faults), small.Shrinking.After)
			if kept > 3 || small.Shrinking.After.Failed < 3 || len(left) != 2 {
				t.Errorf("want three faults at most, three failures at least, and two runs in the store, which has %v", left)
			}
			if again := clitest.Decode[conduct.Outcome](t, clitest.Run(t, "check", small.Run, "--json")); again.Verdict != small.Verdict {
				t.Errorf("checked again, the result is %s", again.Verdict)
			}
		})
	}
}

// examination expects a hunt to find out that a lock file needs one crash to keep a node from starting.
func (s strangers) examination(t *testing.T) {
	summary := filepath.Join(t.TempDir(), "summary.md")
	d, r := s.hunt(t, s.file(t, "stale-lock"), "--steady", "--nemesis", "kill,delay", "--seeds", "1", "--for", "90s", "--workers", "2",
		"--time-limit", "6s", "--interval", "1s", "--timeout", "300ms", "--recovery", "500ms", "--summary", summary)
	d.Want(t, clitest.ExitInvalid, `replaying and shrinking the find "crash: `)
	e := r.Groups[0].Examination
	if e == nil || r.Shrunk == nil || e.Run != r.Shrunk.Run || r.Shrunk.State != store.Complete || e.Control.Failed > 0 {
		t.Fatalf("want a complete shrunk run, and no failure without faults: %s", d)
	}
	if !slices.ContainsFunc(e.Faults, func(f string) bool { return strings.HasPrefix(f, "kill of n") }) {
		t.Errorf("the faults %q lack the crash", e.Faults)
	}
	if text := clitest.Read(t, filepath.Dir(summary), "summary.md"); !strings.Contains(text, "That schedule") {
		t.Errorf("the summary lacks the examination: %s", text)
	}
}

// earlyEnd expects a crash and a stale read to end the load of a hunt's run, unless they may be known.
func (s strangers) earlyEnd(t *testing.T) {
	for _, c := range []struct {
		defect, faults, known, limit string
		ends                         string // the checker whose anomaly ends the load, or ""
	}{
		{"stale-lock", "kill", "lost", "1h", "panics"},
		{"local-reads", "partition", "unplanned-crash", "1h", "set-full"},
		{"stale-lock", "kill", "unplanned-crash: another cause", "6s", ""},
	} {
		d, r := s.hunt(t, s.file(t, c.defect), "--steady", "--nemesis", c.faults, "--seeds", "1", "--for", "1m", "--no-shrink",
			"--workload", "set", "--rate", "50", "--time-limit", c.limit, "--interval", "1s", "--timeout", "600ms", "--recovery", "500ms", "--known", clitest.Write(t, "known", c.known))
		if d.Want(t, clitest.ExitInvalid); len(r.Groups) == 0 {
			t.FailNow()
		}
		dir := r.Groups[0].Run
		checked := clitest.Decode[conduct.Outcome](t, clitest.Run(t, "check", dir, "--json"))
		opened, err := store.Open(dir)
		if err != nil {
			t.Fatal(err)
		}
		end, early := loadend.Of(opened.History)
		if early != (c.ends != "") || early && !slices.Contains(kinds.Names(c.ends), end.Anomaly) || checked.State != store.Complete || checked.Verdict != checker.Invalid {
			t.Errorf("%s, with the line %q: the run is %s and %s, and its load has ended for %q", c.defect, c.known, checked.State, checked.Verdict, end.Anomaly)
		}
		if early {
			clitest.Run(t, "check", dir).Want(t, clitest.ExitInvalid, "ended the load and the faults after")
		}
	}
}
