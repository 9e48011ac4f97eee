//go:build unix

package cli

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/cli/internal/hunts"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/layout"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
	"github.com/torture-harness/torture/run/conduct"
)

// soak performs short rounds at d, with runs as its store. Later flags replace earlier ones.
func (d runningDepot) soak(t *testing.T, runs string, flags ...string) done {
	t.Helper()
	return do(t, slices.Concat([]string{"hunt", "--at", d.address, "--client", d.client, "--store", runs,
		"--time-limit", "1s", "--rate", "300", "--clients", "4", "--recovery", "200ms"}, flags)...)
}

func storedRuns(runs string) []string {
	manifests, _ := filepath.Glob(filepath.Join(runs, "*", store.ManifestName)) // the pattern is valid
	return manifests
}

// No workload meets the data of an earlier round.
func TestSoakOfEveryWorkload(t *testing.T) {
	t.Parallel()
	forEachWorkloadAtDepot(t, func(t *testing.T, d runningDepot, workload string) { d.wantTwoValidRounds(t, workload) })
}

// wantTwoValidRounds soaks d with a workload. A busy machine may leave a short round vacuous, so such a soak is
// repeated with longer rounds. Any other result but valid fails at once.
func (d runningDepot) wantTwoValidRounds(t *testing.T, workload string) {
	var got done
	for _, length := range []string{"500ms", "2s", "8s"} {
		got = d.soak(t, t.TempDir(), "--workload", workload, "--seeds", "2", "--time-limit", length, "--json")
		r := decode[hunts.Result](t, got)
		if onlyVacuous := r.Vacuous > 0 && r.Valid+r.Vacuous == 2; !onlyVacuous {
			break
		}
		t.Logf("rounds of %s: %v", length, r.WhyVacuous)
	}
	got.want(t, exitValid, `"valid":2`)
}

func TestSoak(t *testing.T) {
	t.Parallel()
	short.Skip(t, "rounds take seconds")
	depot := strangertest.DepotExecutable(t)
	t.Run("caveat", func(t *testing.T) {
		t.Parallel()
		runs := t.TempDir()
		junit, summary := filepath.Join(runs, "junit.xml"), filepath.Join(runs, "summary.md")
		d := depotAt(t, depot, "")
		got := d.soak(t, runs, "--workload", "set", "--seeds", "1", "--json", "--junit", junit, "--summary", summary)
		got.want(t, exitValid, "will write to "+d.address, `"unchecked":"losses across rounds"`)
		pages, _ := filepath.Glob(filepath.Join(runs, store.HuntsName, "*", "index.html"))
		if len(pages) != 1 || len(storedRuns(runs)) > 0 {
			t.Fatalf("the store has the pages %v, and the runs %v", pages, storedRuns(runs))
		}
		merged := do(t, "merge", filepath.Dir(pages[0]))
		for _, text := range []string{got.errors, read(t, junit), read(t, summary), read(t, pages[0]), merged.out} {
			misleads := slices.ContainsFunc([]string{"container", "cluster", "docker", "fault"}, func(word string) bool {
				return strings.Contains(strings.ReplaceAll(text, "default", ""), word)
			})
			if misleads || !strings.Contains(text, "losses across rounds") {
				t.Errorf("no caveat, or words of another world, in\n%s", text)
			}
		}
	})
	t.Run("finds", func(t *testing.T) {
		t.Parallel()
		d, runs := depotAt(t, depot, "dropped-adds"), t.TempDir()
		found := d.soak(t, runs, "--workload", "set")
		found.want(t, exitInvalid, "1 seed: 0 valid, 1 invalid", " replay ")
		if strings.Contains(found.out, "shrink") {
			t.Errorf("the soak advises shrink:\n%s", found)
		}
		known := d.soak(t, runs, "--workload", "set", "--seeds", "2", "--workers", "2", "--keep-going", "--known", write(t, "known", "lost\n"), "--json")
		known.want(t, exitValid, `"known":2`)
		firstKeys := map[int]bool{}
		for _, manifest := range storedRuns(runs) {
			var m store.Manifest
			if err := store.Dir(filepath.Dir(manifest)).Load(store.ManifestName, &m); err != nil {
				t.Fatal(err)
			}
			firstKeys[m.FirstKey] = true
		}
		if len(firstKeys) != 3 {
			t.Errorf("the seeds 0, 0 and 1 had the first keys %v", firstKeys)
		}

		// --swarm draws the settings of the round again, but has keys of its own.
		round, err := hunts.ReadOutcome(decode[hunts.Result](t, known).Groups[0].Run, "torture")
		if err != nil {
			t.Fatal(err)
		}
		again := decode[conduct.Outcome](t, d.run(t, "--workload", "set", "--swarm", "--seed", "0", "--json")).Manifest
		if m := round.Manifest; !slices.Equal(again.Variants, m.Variants) || again.FirstKey == m.FirstKey {
			t.Errorf("the round had %+v, and its repetition %+v", m, again)
		}
	})
	t.Run("ignored key", func(t *testing.T) {
		t.Parallel()
		depotAt(t, depot, "one-set").soak(t, t.TempDir(), "--workload", "set", "--variants", "none").want(t, exitFailed, "1 valid, 0 invalid", "has data under the keys")
	})
	t.Run("stall", func(t *testing.T) {
		t.Parallel()
		runs := t.TempDir()
		junit, summary := filepath.Join(runs, "junit.xml"), filepath.Join(runs, "summary.md")
		const why = "the system stood still in seed 1: "
		got := depotAt(t, depot, "fills-up").soak(t, runs, "--workload", "set", "--variants", "none", "--seeds", "2", "--shard", "1/1", "--junit", junit, "--summary", summary)
		got.want(t, exitUnknown, "1 valid, 0 invalid, 1 vacuous", why)
		moved := filepath.Join(t.TempDir(), "moved")
		if err := os.CopyFS(moved, os.DirFS(runs)); err != nil {
			t.Fatal(err)
		}
		merged := do(t, "merge", moved, "--json")
		merged.want(t, exitUnknown, why)
		if next := huntConclusion(decode[hunts.Result](t, merged), layout.Conclusion{}).Next; !strings.Contains(next, filepath.Dir(storedRuns(moved)[0])) {
			t.Errorf("the next command is %q", next)
		}
		for _, text := range []string{read(t, junit), read(t, summary)} {
			if !strings.Contains(text, why) {
				t.Errorf("no reason in\n%s", text)
			}
		}
	})
}

func TestSoakRefusesOtherFlags(t *testing.T) {
	for flags, want := range map[string]string{
		"--nemesis kill":   "cannot inject faults",
		"--world docker":   "--world is for nodes that torture starts",
		"--on kubernetes":  "all load one system",
		"--twice 2":        "no round of --at repeats exactly",
		"--workload set,x": `no workload "x"`,
	} {
		do(t, append([]string{"hunt", "--at", "127.0.0.1:1", "--client", "x", "--dry-run"}, strings.Fields(flags)...)...).want(t, exitUsage, want)
	}
}
