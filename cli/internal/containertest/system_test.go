//go:build unix

package containertest

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/health"
	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
	"github.com/torture-harness/torture/nemesis"
)

// Faults for the schedules of strangers, without their ids.
const (
	isolate  = `"partition","params":{"drop":{"n1":["n2","n3"],"n2":["n1"],"n3":["n1"]}}`
	killOne  = `"kill","targets":["n1"]`
	stopOne  = `"stop","targets":["n1"]`
	pauseOne = `"pause","targets":["n2"]`
	killAll  = `"kill","targets":["n1","n2","n3"]`
	powerOne = `"power","targets":["n1"]`
	powerAll = `"power","targets":["n1","n2","n3"]`
)

// strangers runs clusters of internal/testaid/stranger with the command line.
type strangers struct {
	torture, client, image string
	turns                  chan struct{} // limits the clusters that run at once
}

// part runs a parallel subtest.
func (s strangers) part(t *testing.T, name string, f func(*testing.T)) {
	t.Run(name, func(t *testing.T) {
		t.Parallel()
		s.turns <- struct{}{}
		defer func() { <-s.turns }()
		f(t)
	})
}

// run runs torture with flags for a short run, and returns the run's directory too.
func (s strangers) run(t *testing.T, args ...string) (clitest.Result, string) {
	runs := t.TempDir()
	common := []string{"run", "--client", s.client, "--store", runs, "--workload", "set", "--read-share", "0.5", "--rate", "50", "--timeout", "600ms", "--recovery", "500ms"}
	d := clitest.Start(t, s.torture, nil, append(common, args...)...).Wait(t)
	if d.Code == clitest.ExitUsage {
		t.Fatal(d)
	}
	dir := clitest.OnlyRun(t, runs)
	clitest.NothingLeft(t, clitest.Engine(t), dir)
	return d, dir
}

// scheduled returns the flags for one fault after the other, each of four seconds. The load lasts longer
// if the last fault is a crash: when no node was left, only the operations after the restart count for it.
func scheduled(t *testing.T, faults ...string) []string {
	var schedule strings.Builder
	for i, f := range faults {
		kind := strings.Split(f, `"`)[1]
		fmt.Fprintf(&schedule, `{"time":"%ds","process":"nemesis/%s","f":"inject","value":{"id":"f%d","kind":%s}}`+"\n", 6*i+1, kind, i, f)
		fmt.Fprintf(&schedule, `{"time":"%ds","process":"nemesis/%s","f":"cure","value":{"id":"f%d","kind":%[2]q}}`+"\n", 6*i+5, kind, i)
	}
	seconds := 6 * len(faults)
	if n := len(faults); n > 0 && slices.Contains([]string{killOne, killAll, powerOne, powerAll}, faults[n-1]) {
		seconds += 3
	}
	return []string{"--schedule", clitest.Write(t, "faults.jsonl", schedule.String()), "--time-limit", fmt.Sprintf("%ds", seconds)}
}

// compose returns the flags for three nodes with a defect, under one fault after the other.
func (s strangers) compose(t *testing.T, defect string, faults ...string) []string {
	file := clitest.Write(t, "compose.yaml", fmt.Sprintf(`name: raft # like a target, which must not matter
services:
  store:
    image: %s
    command: [-defect=%s]
    deploy: {replicas: 3}
    stop_grace_period: 1s
    x-torture: {alive: {send: '{"do":"ping"}', want: pong}}
`, s.image, defect))
	return append(scheduled(t, faults...), "--compose", file, "--json")
}

// overload describes the overload of the machine that has left a run without a verdict, or returns "".
func overload(t *testing.T, o conduct.Outcome) string {
	opened, err := store.Open(o.Run)
	if err != nil {
		t.Fatal(err)
	}
	if late := health.Late(opened.History); late != "" && strings.Contains(o.Result.Why, late) {
		return late
	}
	return ""
}

// skipIfLate skips a test whose run has no verdict because the machine was overloaded.
func skipIfLate(t *testing.T, o conduct.Outcome) {
	if late := overload(t, o); late != "" {
		t.Skip(late)
	}
}

// collectingTurns keeps two parts from waiting for each other's turns.
var collectingTurns sync.Mutex

// alone calls f while no other part runs. The caller is a part, and holds one turn before and afterwards.
func (s strangers) alone(f func()) {
	<-s.turns
	collectingTurns.Lock()
	for range cap(s.turns) {
		s.turns <- struct{}{}
	}
	collectingTurns.Unlock()
	defer func() {
		for range cap(s.turns) - 1 {
			<-s.turns
		}
	}()
	f()
}

// judge is like run, for a part that passes --json and needs a verdict. The starts of other clusters
// can overload a small machine, so judge repeats an overloaded run alone.
func (s strangers) judge(t *testing.T, args ...string) (clitest.Result, conduct.Outcome, string) {
	d, dir := s.run(t, args...)
	if late := overload(t, clitest.Decode[conduct.Outcome](t, d)); late != "" {
		t.Logf("repeating the run alone: %s", late)
		s.alone(func() { d, dir = s.run(t, args...) })
	}
	o := clitest.Decode[conduct.Outcome](t, d)
	skipIfLate(t, o)
	return d, o, dir
}

func TestContainerFirstStart(t *testing.T) {
	clitest.Engine(t)
	program, err := clitest.Static()
	if err != nil {
		t.Fatal(err)
	}
	executable, image := strangertest.Build(t)
	s := strangers{program, executable + " client", image, make(chan struct{}, 1)}
	run := func(t *testing.T, defect string) (clitest.Result, conduct.Outcome, string) {
		file := clitest.Write(t, "compose.yaml", fmt.Sprintf("services: {store: {image: %q, command: [-defect=%s], x-torture: {boot: 2s}}}", image, defect))
		return s.judge(t, "--compose", file, "--sequence", "crash-in-first-start", "--time-limit", "15s", "--json")
	}
	s.part(t, "correct", func(t *testing.T) {
		d, _, dir := run(t, "")
		d.Want(t, clitest.ExitValid)
		clitest.Run(t, "check", dir).Want(t, clitest.ExitValid, "the sequence crash-in-first-start completed")
	})
	s.part(t, "alive, but never serves", func(t *testing.T) {
		d, _, dir := run(t, "empty-name")
		d.Want(t, clitest.ExitInvalid, "no-recovery")
		clitest.Run(t, "check", dir).Want(t, clitest.ExitInvalid, "this node has no name")
	})
}

func TestContainerStranger(t *testing.T) {
	clitest.Engine(t)
	program, err := clitest.Static()
	if err != nil {
		t.Fatal(err)
	}
	executable, image := strangertest.Build(t)
	s := strangers{program, executable + " client", image, make(chan struct{}, 3)}

	s.part(t, "correct", func(t *testing.T) {
		d, o, dir := s.judge(t, append(s.compose(t, "", powerAll, isolate, killOne, pauseOne, stopOne), "--workload", "register", "--writeback", "pages")...)
		if d.Want(t, clitest.ExitValid); !slices.Contains(o.Finds, "stale reads at a cut-off node") {
			t.Errorf("misses %q", o.Misses)
		}
		clitest.Run(t, "check", dir).Want(t, clitest.ExitValid, "writeback pages", "that partitions took effect: they dropped", "writes acknowledged before fsync")
	})
	for _, c := range []struct{ defect, fault, anomaly, class string }{
		{"local-reads", isolate, "stale", "stale reads at a cut-off node"},
		{"early-ack", isolate, "stale", "writes acknowledged by a cut-off node"},
		{"no-reconnect", isolate, "no-recovery", "nodes that never reconnect"},
		{"stale-lock", killOne, "unplanned-crash", "nodes that cannot restart after a crash"},
		{"no-disk", killAll, "lost", "state kept only in memory"},
		{"no-sync", powerAll, "lost", "writes acknowledged before fsync"},
		{"no-stop", stopOne, "fault-not-verified:stop", ""},
	} {
		s.part(t, c.defect, func(t *testing.T) {
			d, o, dir := s.judge(t, s.compose(t, c.defect, c.fault)...)
			if !slices.ContainsFunc(o.Result.Anomalies, func(a checker.Anomaly) bool { return a.Kind == c.anomaly }) || d.Code == clitest.ExitValid {
				t.Errorf("no anomaly %s: %s", c.anomaly, d)
			}
			if c.class != "" && !slices.Contains(o.Finds, c.class) {
				t.Errorf("the run claims to find only %q", o.Finds)
			}
			if c.defect == "no-sync" && strings.Contains(strings.Join(o.Explanation, " "), "syncfs") {
				t.Errorf("the explanation doubts syncfs, which the disks honour: %q", o.Explanation)
			}
			if c.defect == "no-sync" && !strings.Contains(strings.Join(o.Explanation, " "), "lost unsynced data of /data/log") {
				t.Errorf("the explanation does not name the file: %q", o.Explanation)
			}
			if c.defect == "local-reads" {
				s.stored(t, dir)
			}
			if c.defect == "stale-lock" {
				if result := clitest.Read(t, dir, store.ResultName); !strings.Contains(result, `/data/lock exists"`) {
					t.Errorf("the result does not quote the log: %s", result)
				}
				clitest.Run(t, "check", dir).Want(t, clitest.ExitInvalid, "the node's log ends with:", "/data/lock exists”")
			}
		})
	}
	s.part(t, "a hunt examines its find", s.examination)
	s.part(t, "a hunt ends the load", s.earlyEnd)
	s.part(t, "wrong leader probe", func(t *testing.T) {
		file := clitest.Write(t, "compose.yaml", fmt.Sprintf(`services:
  store:
    image: %s
    deploy: {replicas: 3}
    x-torture: {leader: {send: '{"do":"ping"}', want: Pong}}
`, s.image))
		d, dir := s.run(t, "--compose", file, "--nemesis", "partition", "--aim", "leader", "--time-limit", "3s")
		d.Want(t, clitest.ExitVacuous, "no partition fault was injected; no node ever passed the probe leader", "another probe leader")
		if strings.Contains(d.String(), "anomal") || strings.Contains(d.String(), "--interval (") || !strings.Contains(clitest.Read(t, dir, store.LogName), `lacks \"Pong\"`) {
			t.Errorf("misleading advice, or the log lacks the answer: %s", d)
		}
	})
	s.part(t, "writes before a graceful stop count", s.powerAfterStop)
	s.disks(t)
	s.withoutFsync(t)
	s.failures(t)
}

// powerAfterStop cuts the power while a stopped node restarts, so that only its first process has served.
func (s strangers) powerAfterStop(t *testing.T) {
	schedule := clitest.Write(t, "faults.jsonl", `{"time":"2s","process":"nemesis/stop","f":"inject","value":{"id":"a","kind":"stop","targets":["n1"]}}
{"time":"4s","process":"nemesis/stop","f":"cure","value":{"id":"a","kind":"stop"}}
{"time":"4.15s","process":"nemesis/power","f":"inject","value":{"id":"b","kind":"power","targets":["n1"]}}
{"time":"4.5s","process":"nemesis/power","f":"cure","value":{"id":"b","kind":"power"}}
`)
	file := clitest.Write(t, "compose.yaml", fmt.Sprintf("services: {store: {image: %q}}", s.image))
	d, _ := s.run(t, "--compose", file, "--schedule", schedule, "--time-limit", "7s")
	d.Want(t, clitest.ExitValid, "power losses: they discarded")
}

// disks tests one node whose data is not where torture expects it.
func (s strangers) disks(t *testing.T) {
	s.part(t, "volume misses the data", func(t *testing.T) {
		var schedule strings.Builder
		for i, at := range []string{"1s", "1.1s", "3s", "3.1s"} { // the second process writes a pid file too
			fmt.Fprintf(&schedule, `{"time":%q,"process":"nemesis/power","f":%q,"value":{"id":"f%d","kind":"power","targets":["n1"]}}`+"\n", at, []string{"inject", "cure"}[i%2], i/2)
		}
		file := clitest.Write(t, "compose.yaml", fmt.Sprintf("services: {store: {image: %q, user: '0', command: [-defect=no-sync, -log=/kept]}}", s.image))
		d, _ := s.run(t, "--compose", file, "--schedule", clitest.Write(t, "faults.jsonl", schedule.String()), "--time-limit", "4s")
		d.Want(t, clitest.ExitVacuous, "no node wrote to a data directory", "n1 wrote to /kept instead", "x-torture.data")
	})
	s.part(t, "old data at the image's volume", func(t *testing.T) {
		old := clitest.Write(t, "lock", "1")
		file := clitest.Write(t, "compose.yaml", fmt.Sprintf("services: {store: {image: %q, command: [-defect=stale-lock], volumes: ['%s:/data']}}", s.image, filepath.Dir(old)))
		d, _ := s.run(t, "--compose", file, "--nemesis", "none", "--time-limit", "2s")
		d.Want(t, clitest.ExitValid, "/data is a volume of the image, so it gets a fresh volume")
	})
}

// withoutFsync cuts the power of one node that never calls fsync.
func (s strangers) withoutFsync(t *testing.T) {
	cut := func(t *testing.T, option string) (clitest.Result, conduct.Outcome, string) {
		file := clitest.Write(t, "compose.yaml", fmt.Sprintf("services: {store: {image: %q, command: [%s]}}", s.image, option))
		return s.judge(t, append(scheduled(t, powerOne), "--compose", file, "--json")...)
	}
	s.part(t, "only rename", func(t *testing.T) {
		d, o, _ := cut(t, "-defect=rename-only")
		if d.Want(t, clitest.ExitInvalid); !slices.Contains(distinctKinds(o), "lost") {
			t.Errorf("no anomaly lost: %s", d)
		}
	})
	s.part(t, "only syncfs", func(t *testing.T) {
		d, _, dir := cut(t, "-syncfs")
		d.Want(t, clitest.ExitValid)
		opened, err := store.Open(dir)
		if err != nil {
			t.Fatal(err)
		}
		for _, op := range opened.History.All() {
			e, err := histories.Decode[nemesis.Evidence](op)
			if op.Process == nemesis.Power.Process() && err == nil && e.WholeSyncs != nil && *e.WholeSyncs > 0 {
				return
			}
		}
		t.Error("the record of the power loss counts no sync of the whole disk")
	})
}

// stored tries the commands that read the invalid run in dir.
func (s strangers) stored(t *testing.T, dir string) {
	if declared := clitest.Read(t, dir, store.SystemName); !strings.Contains(declared, `"id": "sha256:`) || !strings.Contains(declared, s.client) {
		t.Errorf("the declaration lacks image or client: %s", declared)
	}
	clitest.Run(t, "list", "--store", filepath.Dir(dir)).Want(t, clitest.ExitValid, "invalid")
	clitest.Run(t, "convert", dir, filepath.Join(t.TempDir(), "history.edn")).Want(t, clitest.ExitValid)
	clitest.Start(t, s.torture, nil, "replay", dir, "--store", t.TempDir()).Wait(t).Want(t, clitest.ExitInvalid, "stale", s.client)
	// Without a result the run counts as killed. Its whole history is judged all the same.
	if err := os.Remove(filepath.Join(dir, store.ResultName)); err != nil {
		t.Fatal(err)
	}
	clitest.Run(t, "check", dir).Want(t, clitest.ExitInvalid, "stale", "the run was killed")
}

// failures tests that mistakes of the user are failures of the harness, and never anomalies.
func (s strangers) failures(t *testing.T) {
	for name, c := range map[string]struct {
		args []string
		want string
	}{
		"node ends": {[]string{"--", "-defect", "typo"}, `unknown defect "typo"`},
		"no hello":  {[]string{"--client", "echo no $((6*7)) >&2"}, "no 42"},
		"client talks to no node": {
			[]string{"--client", `while read r; do echo '{"type":"ok","value":[]}'; done`, "--time-limit", "1s"}, "succeeded after all nodes had been removed",
		},
		// This client loses every add before it crashes.
		"client crashes": {[]string{"--client", `for i in $(seq 30); do read r || exit; echo '{"type":"ok","value":[]}'; done; echo oops $i >&2`, "--time-limit", "20s"}, "oops 30"},
	} {
		s.part(t, name, func(t *testing.T) {
			d, dir := s.run(t, append([]string{"--image", s.image, "--nodes", "1", "--nemesis", "none"}, c.args...)...)
			d.Want(t, clitest.ExitFailed, c.want)
			clitest.Run(t, "check", dir).Want(t, clitest.ExitUnknown)
		})
	}
}
