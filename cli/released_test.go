package cli

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/testaid/short"
)

// released maps revisions to the version of the run directories that they wrote.
// testdata has a folder of runs for each: whole and shrunk runs, without and with
// planted bugs, from the simulator, from containers and from systems that already ran.
var released = map[string]int{"25f1bae": 1, "4b709af": 2, "044df3f": 3, "743ae8e": 4, "fdebbf2": 4, "d8e3c38": 4, "602fde86": 4, "102eb9db": 4}

// rejudged has the runs that get no verdict by the present rules, with their exit codes and a part of the reason.
var rejudged = map[string]struct {
	exit int
	why  string
}{
	"25f1bae/primary": {exitVacuous, "read-back"}, "743ae8e/containers": {exitVacuous, "read-back"}, "743ae8e/raft": {exitVacuous, "read-back"},
	"fdebbf2/2pc": {exitVacuous, "read-back"}, "602fde86/own-refuses": {exitUnknown, "make the client answer info"},
}

// A stored run gets the same verdict as from the revision that recorded it. Each earlier
// version of run directories has stored runs.
func TestReleasedRuns(t *testing.T) {
	short.Skip(t, "the runs of released revisions")
	versions := map[int]bool{}
	manual := clitest.Read(t, "..", "docs", "reference", "runs.md")
	for revision, version := range released {
		versions[version] = true
		if !regexp.MustCompile(fmt.Sprintf(`\n\| %d \| .*%s`, version, revision)).MatchString(manual) {
			t.Errorf("docs/reference/runs.md does not name %s in the row of format %d", revision, version)
		}
		folder := clitest.ReleasedRuns(t, revision)
		runs, err := store.List(folder)
		if err != nil || len(runs) == 0 {
			t.Fatalf("%s: %d runs, %v", revision, len(runs), err)
		}
		for _, r := range runs {
			t.Run(revision+"/"+r.Name, func(t *testing.T) {
				if r.Error != "" || r.Manifest.Version != version || !r.Complete {
					t.Fatalf("listed as %+v, want version %d", r, version)
				}
				var was struct { // of what former results have too
					Verdict checker.Verdict
					Result  checker.Result
				}
				if err := json.Unmarshal([]byte(clitest.Read(t, string(r.Dir), store.ResultName)), &was); err != nil {
					t.Fatal(err)
				}
				d := checkStored(t, string(r.Dir))
				if now, found := rejudged[revision+"/"+r.Name]; found {
					d.Want(t, now.exit, now.why)
					return
				}
				d.Want(t, map[checker.Verdict]int{checker.Valid: exitValid, checker.Invalid: exitInvalid, checker.Unknown: exitUnknown}[was.Verdict])
				is := clitest.Decode[conduct.Outcome](t, d)
				if kinds, want := distinct(kindsOf(is.Result)), distinct(kindsOf(was.Result)); is.Verdict != was.Verdict || !slices.Equal(kinds, want) {
					t.Errorf("%s %q, want %s %q", is.Verdict, kinds, was.Verdict, want)
				}
			})
		}
	}
	for v := range store.ManifestVersion - 1 {
		if !versions[v+1] {
			t.Errorf("there are no runs of version %d: add some of a revision that writes it", v+1)
		}
	}
}

// checkStored checks the stored run in dir, and prints JSON. The judge programs of these runs approve of any history.
func checkStored(t *testing.T, dir string, flags ...string) clitest.Result {
	t.Helper()
	if exists(filepath.Join(dir, store.SystemName)) && strings.Contains(clitest.Read(t, dir, store.SystemName), `"judge"`) {
		flags = append(flags, "--judge", `cat >/dev/null; echo '{"verdict":"valid","checked":["nothing"]}'`)
	}
	return do(t, append([]string{"check", dir, "--json"}, flags...)...)
}

// The records of released shards merge to their verdicts. Of the invalid ones, only the first has its run.
func TestReleasedShards(t *testing.T) {
	shards := filepath.Join("testdata", "d8e3c38-shards")
	do(t, "merge", filepath.Join(shards, "valid")).Want(t, exitValid, "4 seeds: 4 valid")
	do(t, "merge", filepath.Join(shards, "valid", "1")).Want(t, exitUnknown, "no record: 2")
	do(t, "merge", filepath.Join(shards, "invalid")).Want(t, exitInvalid, "2 seeds: 0 valid, 2 invalid", "INVALID  total/broadcast")
}

func distinct(kinds []string) []string { return slices.Compact(slices.Sorted(slices.Values(kinds))) }

// Runs of the first version can be listed, converted and replayed.
func TestFirstVersion(t *testing.T) {
	short.Skip(t, "repeated checks of whole runs")
	folder := clitest.ReleasedRuns(t, "25f1bae")
	do(t, "list", "--store", folder).Want(t, exitValid, "total/broadcast", "primary/register", "raft/register", "replica-skips-gap")
	for _, r := range clitest.Decode[[]store.Summary](t, do(t, "list", "--store", folder, "--json")) {
		t.Run(r.Name, func(t *testing.T) {
			dir := string(r.Dir)
			do(t, "convert", dir, filepath.Join(t.TempDir(), "h.edn")).Want(t, exitValid)
			again := clitest.Decode[conduct.Outcome](t, do(t, "replay", dir, "--world", "sim", "--store", t.TempDir(), "--json"))
			if again.State != store.Complete || again.Verdict == checker.Unknown || again.Verdict == checker.Invalid && r.Verdict == "valid" {
				t.Errorf("%s then, and done again %s (%s): %s", r.Verdict, again.Verdict, again.State, again.Result.Why)
			}
		})
	}
}

// The victims of faults are also read from a run.json of the first version.
func TestFirstVersionAims(t *testing.T) {
	folder := clitest.ReleasedRuns(t, "25f1bae")
	runs := t.TempDir()
	do(t, "replay", filepath.Join(folder, "invalid"), "--store", runs)
	opened, err := store.Open(clitest.OnlyRun(t, runs))
	if err != nil {
		t.Fatal(err)
	}
	faults := 0
	for _, op := range opened.History.All() {
		if op.F != histories.Inject || op.Type != histories.Invoke {
			continue
		}
		if faults++; !strings.Contains(string(op.Value), `["n2"]`) {
			t.Errorf("op %d: the fault %s strikes others than n2", op.Index, op.Value)
		}
	}
	if faults < 5 {
		t.Errorf("%d faults: want some", faults)
	}
}

// Restarted nodes of the first version recorded their earlier records again. These
// appear under another name.
func TestFirstVersionRecordsOnce(t *testing.T) {
	folder := clitest.ReleasedRuns(t, "25f1bae")
	for target, want := range map[string]bool{"total": true, "primary": true, "raft": false} {
		opened, err := store.Open(filepath.Join(folder, target))
		if err != nil {
			t.Fatal(err)
		}
		again := 0
		for _, op := range opened.History.All() {
			if strings.HasSuffix(op.F, " again") {
				again++
			}
		}
		if want != (again > 0) {
			t.Errorf("%s: %d records are there again", target, again)
		}
	}
}

// The history of a stored run gets the same verdict as a file and as part of the
// run.
func TestReleasedHistories(t *testing.T) {
	for _, test := range []struct{ run, checker string }{{"total", "broadcast"}, {"primary", "primary-replica"}, {"quorum", "primary-replica"}} {
		path := filepath.Join("testdata", "25f1bae", test.run, store.HistoryName+".zst")
		do(t, "check", path, "--checker", test.checker).Want(t, exitValid, "VALID  "+test.checker)
	}
}

// If another build recorded a schedule, its replay may differ. The replay says so,
// and where it differs if the recorded run is beside the schedule.
func TestReleasedSchedule(t *testing.T) {
	folder := clitest.ReleasedRuns(t, "25f1bae")
	shrunk := filepath.Join(folder, "shrunk")
	replay := func(path string) clitest.Result { return do(t, "replay", path, "--store", t.TempDir()) }
	replay(filepath.Join(shrunk, store.ScheduleName)).Want(t, exitValid, "the history differs from that of "+shrunk+", which another build of torture recorded: op ")

	alone := clitest.Write(t, "s.jsonl", clitest.Read(t, shrunk, store.ScheduleName))
	replay(alone).Want(t, exitValid, alone+" was recorded by another build of torture: the same seed may be another run here")

	// One that was written by hand was recorded by nobody.
	head := `{"schedule":1,"run":{"target":"total","world":"sim","seed":1,"time-limit":1000000000,"recovery":1000000000}}` + "\n"
	if d := replay(clitest.Write(t, "s.jsonl", head)); d.Code == exitUsage || strings.Contains(d.String(), "another") {
		t.Errorf("exit %d\n%s", d.Code, d)
	}
}

// If the run of another build does not fail in this one, shrink reports that, and
// not a failure of torture.
func TestReleasedShrink(t *testing.T) {
	short.Skip(t, "repeated checks of whole runs")
	folder := clitest.ReleasedRuns(t, "25f1bae")
	dir := filepath.Join(folder, "invalid")
	do(t, "shrink", dir).Want(t, exitUsage, dir+" was recorded by another build of torture", "torture hunt primary --bug replica-skips-gap")
	if _, err := os.Stat(dir + "-shrunk"); !os.IsNotExist(err) {
		t.Errorf("%s-shrunk: %v, want %v", dir, err, fs.ErrNotExist)
	}
}

// The stored runs of released revisions keep their verdicts in a copy.
func TestShareReleasedRuns(t *testing.T) {
	short.Skip(t, "the runs of released revisions")
	t.Parallel()
	manifests, _ := filepath.Glob("testdata/*/*/" + store.ManifestName)
	shared := 0
	for _, manifest := range manifests {
		original, copied := filepath.Dir(manifest), filepath.Join(t.TempDir(), "copy")
		if !exists(filepath.Join(original, store.SystemName)) || strings.Contains(clitest.Read(t, original, store.SystemName), `"judge"`) {
			continue
		}
		want, err := store.Dir(original).ReadResult(store.Limits{})
		if err != nil {
			t.Fatal(err)
		}
		do(t, "share", original, copied).Want(t, exitValid, "1 run")
		if got := clitest.Decode[conduct.Outcome](t, do(t, "check", copied, "--json")); got.Verdict.String() != want.Verdict || exists(filepath.Join(copied, store.SystemName)) {
			t.Errorf("the copy of %s is %s, want %s and no %s", original, got.Verdict, want.Verdict, store.SystemName)
		}
		shared++
	}
	if shared < 5 {
		t.Errorf("only %d runs were shared", shared)
	}
}
