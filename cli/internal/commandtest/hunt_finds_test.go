//go:build unix

package commandtest

import (
	"encoding/json"
	"encoding/xml"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/testaid/short"
)

// shortHunt returns the command line of a hunt in which some seeds fail, with more arguments.
func shortHunt(more ...string) []string {
	return append(strings.Fields("hunt raft --bug local-reads --nemesis partition,kill --nodes 3 --time-limit 4s --recovery 3s --seeds 7 --workers 1 --twice 0 --no-shrink"), more...)
}

func TestKnownFindsPass(t *testing.T) {
	t.Parallel()
	short.Skip(t, "hunts of several seeds")
	first := clitest.Decode[hunts.Result](t, clitest.Run(t, shortHunt("--keep-going", "--json", "--store", t.TempDir())...))
	if first.Invalid == 0 || len(first.Groups) == 0 {
		t.Fatalf("%+v", first)
	}
	file := "no-recovery under pause\n"
	for _, g := range first.Groups {
		if file += g.Entry + "\n"; !clitest.Exists(g.Run) || g.Seeds > first.Invalid {
			t.Errorf("%+v", g)
		}
	}
	dir := t.TempDir()
	runs, junit, summary := filepath.Join(dir, "runs"), filepath.Join(dir, "junit.xml"), filepath.Join(dir, "summary.md")
	heading := hunts.Settings{}.Heading(first.Groups[0])
	entry := heading + "\n          line for --known: " + first.Groups[0].Entry
	clitest.Run(t, shortHunt("--known", clitest.Write(t, "known.txt", file), "--store", runs, "--junit", junit, "--summary", summary)...).
		Want(t, clitest.ExitValid, "7 seeds: ", fmt.Sprintf("0 invalid, %d known", first.Invalid), "known   "+entry, "absent  no-recovery under pause", "run: "+runs)
	xml, markdown := clitest.Read(t, dir, "junit.xml"), clitest.Read(t, dir, "summary.md")
	if !strings.Contains(xml, `failures="0" errors="0"`) || !strings.Contains(xml, `type="absent"`) || !strings.Contains(xml, "a known defect breaks it") || !strings.Contains(markdown, "known   "+entry) {
		t.Errorf("%s\n%s", xml, markdown)
	}
	pages, _ := filepath.Glob(filepath.Join(runs, ".hunts", "*", "index.html"))
	for _, text := range []string{markdown, clitest.Read(t, pages[0])} {
		if n := strings.Count(text, "## Operations that show it"); n != len(first.Groups) {
			t.Errorf("%d bug reports for %d finds:\n%s", n, len(first.Groups), text)
		}
	}
	// The same anomaly under other faults is new.
	other := clitest.Write(t, "other.txt", first.Groups[0].Anomaly+" under power\n")
	clitest.Run(t, shortHunt("--known", other, "--store", t.TempDir(), "--junit", junit)...).Want(t, clitest.ExitInvalid, "new     "+heading, "line for --known: "+first.Groups[0].Anomaly, "1 absent")
	if xml := clitest.Read(t, dir, "junit.xml"); !strings.Contains(xml, `<failure type="new"`) || !strings.Contains(xml, `name="`+heading+" ["+first.Groups[0].Anomaly) {
		t.Error(xml)
	}
}

// The bug needs a restart. Every seed would have kill, the bug's declared fault, but only some draw stop.
func TestFindNamesTheFaultThatMatters(t *testing.T) {
	t.Parallel()
	short.Skip(t, "hunts of several seeds")
	const hunt = "hunt fifo --bug counter-reset-on-restart --nemesis stop,delay,duplicate,clock --time-limit 4s --seeds 40 --keep-going --workers 1 --twice 0 --no-shrink --json"
	r := clitest.Decode[hunts.Result](t, clitest.Run(t, append(strings.Fields(hunt), "--store", t.TempDir())...))
	if len(r.Groups) != 1 || !slices.Equal(r.Groups[0].Under, []string{"stop"}) || !strings.HasPrefix(r.Groups[0].Entry, "fifo-order under stop ") {
		t.Errorf("want one find, under stop alone: %v", r)
	}
}

// The guarantee that only a consequence breaks has not passed either, even if the find's own example keeps it.
func TestConsequencesOfAKnownFindAreSkippedInJUnit(t *testing.T) {
	t.Parallel()
	short.Skip(t, "hunts of several seeds")
	hunt := strings.Fields("hunt raft --bug ack-before-sync --time-limit 10s --first 5 --seeds 2 --keep-going --workers 1 --twice 0 --no-shrink --json --store " + t.TempDir())
	first := clitest.Decode[hunts.Result](t, clitest.Run(t, hunt...))
	if len(first.Groups) != 2 || first.Groups[1].Anomaly != "node-panic" || first.Groups[0].With == nil {
		t.Fatalf("want a find with consequences, and a panic as another find: %v", first)
	}
	find := first.Groups[0]
	if strings.Contains(clitest.Read(t, find.Run, "result.json"), `"node-panic"`) {
		t.Fatalf("want an example without a panic: %v", first)
	}
	junit := filepath.Join(t.TempDir(), "junit.xml")
	find.Entry = hunts.Entry{Anomaly: find.Anomaly, With: slices.Sorted(slices.Values(append(find.With, "node-panic")))}.String()
	clitest.Run(t, append(hunt, "--known", clitest.Write(t, "known.txt", find.Entry), "--junit", junit)...).Want(t, clitest.ExitValid)
	var file struct {
		Cases []struct {
			Name    string `xml:"name,attr"`
			Skipped struct {
				Type string `xml:"type,attr"`
			} `xml:"skipped"`
		} `xml:"testsuite>testcase"`
	}
	if err := xml.Unmarshal([]byte(clitest.Read(t, junit)), &file); err != nil {
		t.Fatal(err)
	}
	skipped := map[string]string{}
	for _, c := range file.Cases {
		skipped[c.Name] = c.Skipped.Type
	}
	for name, want := range map[string]string{find.Entry: "known", "contract": "known", "panics": "known", "storm": ""} {
		if got, exists := skipped[name]; !exists || got != want {
			t.Errorf("the case %s is skipped as %q, want %q: %q", name, got, want, skipped)
		}
	}
}

func TestShardsGiveTheResultOfOneHunt(t *testing.T) {
	t.Parallel()
	short.Skip(t, "hunts of several seeds")
	whole, shards := t.TempDir(), t.TempDir()
	want := clitest.Decode[hunts.Result](t, clitest.Run(t, shortHunt("--keep-going", "--json", "--shard", "1/1", "--store", whole)...))
	verdicts := make([]byte, 7)
	for i := range 3 {
		runs := filepath.Join(t.TempDir(), "runs")
		clitest.Run(t, shortHunt("--keep-going", "--shard", fmt.Sprintf("%d/3", i+1), "--store", runs)...)
		for j, letter := range []byte(verdictsIn(t, runs)) {
			verdicts[i+3*j] = letter
		}
		if err := os.Rename(runs, filepath.Join(shards, fmt.Sprint(i))); err != nil { // as an artifact is downloaded
			t.Fatal(err)
		}
	}
	if string(verdicts) != verdictsIn(t, whole) {
		t.Errorf("the shards have the verdicts %s, and the whole hunt %s", verdicts, verdictsIn(t, whole))
	}
	junit := filepath.Join(t.TempDir(), "junit.xml")
	d := clitest.Run(t, "merge", shards, "--json", "--junit", junit)
	got := clitest.Decode[hunts.Result](t, d)
	for _, r := range []hunts.Result{got, want} {
		for i, g := range r.Groups {
			if r.Groups[i].Run = ""; !clitest.Exists(g.Run) {
				t.Errorf("no run of %+v", g)
			}
		}
	}
	if d.Code != clitest.ExitInvalid || got.Seeds != 7 || got.Valid != want.Valid || got.Ops != want.Ops || !reflect.DeepEqual(got.Groups, want.Groups) || !reflect.DeepEqual(got.Gaps, want.Gaps) {
		t.Errorf("merged: %v\nwhole: %v", got, want)
	}
	if xml := clitest.Read(t, filepath.Dir(junit), "junit.xml"); !strings.Contains(xml, `classname="raft.register[bug=local-reads]"`) || !strings.Contains(xml, "run: "+shards) {
		t.Error(xml)
	}
	clitest.Run(t, "merge", shards).Want(t, clitest.ExitInvalid, "INVALID  3 shards of hunt raft", "replay "+shards)
	clitest.Run(t, "list", "--store", whole).Want(t, clitest.ExitValid, "invalid")
}

// verdictsIn returns the verdicts of the seeds in the only record of a store.
func verdictsIn(t *testing.T, store string) string {
	t.Helper()
	paths, _ := filepath.Glob(filepath.Join(store, "shard-*.json"))
	var record struct{ Verdicts string }
	if len(paths) != 1 || json.Unmarshal([]byte(clitest.Read(t, store, filepath.Base(paths[0]))), &record) != nil {
		t.Fatalf("records in %s: %v", store, paths)
	}
	return record.Verdicts
}

func TestMergeNeedsEveryShardToEnd(t *testing.T) {
	t.Parallel()
	short.Skip(t, "commands that are ended from outside")
	runs, dir := t.TempDir(), t.TempDir()
	shard := func(which string) []string {
		return append(strings.Fields("hunt total --nemesis none --time-limit 2s --seeds 2 --workers 1 --twice 0 --shard "+which), "--store", runs)
	}
	clitest.Run(t, shard("1/2")...).Want(t, clitest.ExitValid, "shard 1/2, 1 seed starting at 0")
	clitest.Run(t, "merge", "--store", runs, "--summary", filepath.Join(dir, "summary.md")).Want(t, clitest.ExitUnknown, "no record: 2")
	if summary := clitest.Read(t, dir, "summary.md"); !strings.Contains(summary, "Nothing was proven: of 2 shards") {
		t.Error(summary)
	}
	clitest.Run(t, shard("2/2")...).Want(t, clitest.ExitValid, "VALID  hunt: No run broke a guarantee\n1 seed: 1 valid")
	clitest.Run(t, "merge", runs).Want(t, clitest.ExitValid, "2 seeds: 2 valid")

	killed := t.TempDir()
	p := clitest.Start(t, clitest.Self(t), nil, "hunt", "raft", "--time-limit", "10h", "--workers", "1", "--shard", "1/1", "--store", killed)
	clitest.WorkerOf(t, clitest.Child(t, p.Process.Pid))
	if r := clitest.Decode[hunts.Result](t, clitest.Run(t, "merge", killed, "--json")); r.Verdict != checker.Unknown || !strings.Contains(strings.Join(r.Problems, ""), "still runs") {
		t.Errorf("%v", r)
	}
	if err := p.Process.Signal(os.Interrupt); err != nil {
		t.Fatal(err)
	}
	p.Wait(t)
	clitest.Run(t, "merge", killed).Want(t, clitest.ExitUnknown, "shard 1/1 was interrupted")
}

func TestWrongUsesOfHunts(t *testing.T) {
	for line, want := range map[string]string{
		"hunt raft --shard 0/4":                  "I from 1 to N",
		"hunt raft --shard 4/4 --seeds 3":        "leaves this shard no seed",
		"hunt raft --known missing.txt":          "--known: open missing.txt",
		"hunt raft --trigger leader":             "only in containers",
		"hunt raft --world auto":                 "want sim or docker",
		"hunt raft --world docker --twice 2":     "no run in containers repeats exactly",
		"hunt raft --world docker --workload x,": `no workload "x"`,
		"hunt --image app:1":                     "needs a client program",
		"merge missing":                          "missing: no such file",
	} {
		clitest.Run(t, strings.Fields(line)...).Want(t, clitest.ExitUsage, want)
	}
}
