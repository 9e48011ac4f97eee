package main

import (
	"fmt"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

func TestAFindNeedsTenCleanReplays(t *testing.T) {
	selected, err := selectReleases(releases, []string{"etcd"}, false)
	must(t, err)
	b := &benchmark{store: t.TempDir()}
	dir := b.dir(selected[0])
	put := func(path, recorded string) { must(t, os.CopyFS(dir.Path(path), os.DirFS("testdata/"+recorded))) }
	put("runs/a", "etcd-14370")
	put("runs/b", "etcd-14370")
	put("runs/c", "nats-6888")
	ended := map[string]time.Duration{"a": time.Minute, "b": 40 * time.Second, "c": time.Second}
	must(t, dir.Save(recordName, huntRecord{tally: tally{Seeds: 8, Vacuous: 2}, Elapsed: 2 * time.Minute, Faults: 31, Ended: ended}))
	want := func(parts ...string) {
		t.Helper()
		result, err := b.measure(t.Context(), selected)
		must(t, err)
		for _, part := range parts {
			if text := result.markdown(); !strings.Contains(text, part) {
				t.Fatalf("the report lacks %q:\n%s", part, text)
			}
		}
	}
	const replays = "controls/etcd-3.5.5/b/runs/"
	replay := func(name, result string) {
		put(replays+name, "etcd-14370")
		must(t, os.WriteFile(dir.Path(replays+name+"/result.json"), []byte(result), 0o666))
	}
	for i := range 9 {
		replay(fmt.Sprint(i), `{"verdict":"valid","state":"complete"}`)
	}
	replay("vacuous", `{"verdict":"vacuous","state":"complete"}`)
	replay("cut", `{"verdict":"invalid","state":"interrupted"}`)
	replay("excused", `{"verdict":"invalid","state":"complete","result":{"excused":["no-recovery"]}}`)
	replay("no-faults", `{"verdict":"invalid","state":"complete","result":{"anomalies":[{"kind":"fault-not-verified:power","part":"stats"}]}}`)
	replay("masked", `{"verdict":"invalid","state":"complete","result":{"anomalies":[{"kind":"applied-twice"}]}}`)
	put("controls/etcd-3.5.0/b/runs/again", "etcd-14370")
	want("3.5.0: in 1 of 1 replays")
	want("Found 0 of 12", "lost write | unconfirmed | 3.5.0 | 40s", "0 of 9 replays; 5 more", "skipped entry | missed",
		"torn log | not hunted", "| 25.0 % | 15.5 |", "| lost-object, no-recovery | kafka")
	put(replays+"other", "nats-6888")
	want("Found 1 of 12", "lost write | found", "other anomalies: lost-object")
	put(replays+"same", "etcd-14370")
	want("Found 0 of 12", "lost write | refuted")

	cut := huntRecord{Limit: time.Hour, Elapsed: time.Minute, Ended: ended}
	must(t, dir.Save(recordName, cut))
	want("skipped entry | incomplete")
	must(t, cut.checkRuns(dir.Path(runsName)))
	delete(ended, "a")
	if cut.checkRuns(dir.Path(runsName)) == nil {
		t.Error("a store with an unrecorded run has no error")
	}
}

func TestSelection(t *testing.T) {
	all := []release{{subject: etcd, version: "3.5.1"}, {subject: etcd, version: "3.5.16"}, {subject: nats, version: "1", aside: true}}
	for names, want := range map[string]int{"": 2, "etcd": 2, "etcd-3.5.1": 1, "nats": 0} {
		if got, err := selectReleases(all, strings.Fields(names), false); len(got) != want || (err != nil) != (want == 0) {
			t.Errorf("%q selects %d releases with the error %v, want %d", names, len(got), err, want)
		}
	}
}

func TestMovedRunKeepsItsSettings(t *testing.T) {
	save := func(version, setting string, nodes int, kinds ...string) store.Dir {
		dir, s := store.Dir(t.TempDir()), new(system.System)
		must(t, os.CopyFS(string(dir), os.DirFS("testdata/etcd-14370"))) // it has power losses, but no kill
		for i := range nodes {
			s.Nodes = append(s.Nodes, system.Node{
				Name: fmt.Sprint("n", i+1), Role: "member", Image: system.Image{ID: version}, Command: []string{setting},
				Files: []system.File{{Path: "/server", Content: system.Bytes(version)}, {Path: "/conf", Content: system.Bytes(setting)}},
			})
		}
		must(t, realsystem.Save(dir, s))
		var m store.Manifest
		must(t, dir.Load(store.ManifestName, &m))
		m.Nodes, m.Nemesis, m.Flags = nodes, kinds, map[string]string{"release": version, "setting": setting}
		must(t, dir.Save(store.ManifestName, m))
		return dir
	}
	found, before, after, moved := save("old", "drawn", 5, "kill", "power"), save("old", "default", 3), save("new", "default", 3), store.Dir(t.TempDir())
	must(t, moveRun(found, moved, before, after))
	got, err := loadSetup(moved)
	must(t, err)
	want, err := loadSetup(save("new", "drawn", 5, "power"))
	must(t, err)
	if !reflect.DeepEqual(got, want) {
		t.Errorf("the copy has %+v, want %+v", got, want)
	}
	if moveRun(found, moved, before, before) == nil {
		t.Error("a control on the same release has no error")
	}
}

func TestMovedRunKeepsItsSequenceOnlyWithAllKinds(t *testing.T) {
	run, err := store.Open("testdata/etcd-14370") // it has power losses, but no maintenance
	must(t, err)
	for want, m := range map[string]store.Manifest{
		"crash-in-recovery": {Sequence: "crash-in-recovery", Nemesis: []string{"power"}},
		"":                  {Sequence: "crash-in-maintenance", Nemesis: []string{"maintenance", "power"}},
	} {
		if keepInjectedKinds(&m, run.History); m.Sequence != want {
			t.Errorf("the sequence is %q, want %q", m.Sequence, want)
		}
	}
}

func TestWitnessCountsFaultsOfDeletedRuns(t *testing.T) {
	runs := store.Dir(t.TempDir())
	older, err := store.Create(runs.Path("older"), store.Manifest{})
	must(t, err)
	must(t, older.Close())
	w, err := newWitness(string(runs), t.TempDir())
	must(t, err)
	r, err := store.Create(runs.Path("new"), store.Manifest{Seed: 7})
	must(t, err)
	stop := w.follow()
	stop()
	for i, verified := range []bool{true, false, true} {
		op := nemesis.InjectOp(nemesis.Fault{ID: fmt.Sprint(i), Kind: nemesis.Kill})
		op.Index = 2 * i
		must(t, r.Record(op))
		op.Index, op.Type, op.Value = 2*i+1, histories.OK, histories.Encode(nemesis.Evidence{Verified: verified})
		must(t, r.Record(op))
	}
	must(t, r.Close())
	must(t, os.RemoveAll(runs.Path("new")))
	got, err := w.read()
	must(t, err)
	if want := []witnessed{{"new", 7, 2}}; !reflect.DeepEqual(got, want) {
		t.Errorf("the witness has %v, want %v", got, want)
	}
}

func TestSelectBugs(t *testing.T) {
	all := []release{{version: "1", bugs: []bug{{id: "7"}, {id: "8"}}}, {version: "2", bugs: []bug{{id: "9"}}}}
	got, err := selectBugs(all, []string{"8"})
	if err != nil || len(got) != 1 || len(got[0].bugs) != 1 || got[0].bugs[0].id != "8" || all[0].bugs[0].id != "7" {
		t.Errorf("got %+v, %v from %+v", got, err, all)
	}
	if _, err := selectBugs(all, []string{"8", "10"}); err == nil || !strings.Contains(err.Error(), "-bugs 10") {
		t.Errorf("an unknown bug gives %v", err)
	}
}
