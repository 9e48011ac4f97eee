//go:build unix

package externaltest

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
)

// No workload meets the data of an earlier round.
func TestSoakOfEveryWorkload(t *testing.T) {
	t.Parallel()
	forEachWorkloadAtDepot(t, func(t *testing.T, d clitest.Depot, workload string) { wantTwoValidRounds(t, d, workload) })
}

// wantTwoValidRounds soaks d with a workload. A busy machine may leave a short round vacuous, so such a soak is
// repeated with longer rounds. Any other result but valid fails at once.
func wantTwoValidRounds(t *testing.T, d clitest.Depot, workload string) {
	var got clitest.Result
	for _, length := range []string{"500ms", "2s", "8s"} {
		got = d.Soak(t, t.TempDir(), "--workload", workload, "--seeds", "2", "--time-limit", length, "--json")
		r := clitest.Decode[hunts.Result](t, got)
		if onlyVacuous := r.Vacuous > 0 && r.Valid+r.Vacuous == 2; !onlyVacuous {
			break
		}
		t.Logf("rounds of %s: %v", length, r.WhyVacuous)
	}
	got.Want(t, clitest.ExitValid, `"valid":2`)
}

func TestSoak(t *testing.T) {
	t.Parallel()
	short.Skip(t, "rounds take seconds")
	depot := strangertest.DepotExecutable(t)
	t.Run("caveat", func(t *testing.T) {
		t.Parallel()
		runs := t.TempDir()
		junit, summary := filepath.Join(runs, "junit.xml"), filepath.Join(runs, "summary.md")
		d := clitest.DepotAt(t, depot, "")
		got := d.Soak(t, runs, "--workload", "set", "--seeds", "1", "--json", "--junit", junit, "--summary", summary)
		got.Want(t, clitest.ExitValid, "will write to "+d.Address, `"unchecked":"losses across rounds"`)
		pages, _ := filepath.Glob(filepath.Join(runs, store.HuntsName, "*", "index.html"))
		if len(pages) != 1 || len(clitest.StoredRuns(runs)) > 0 {
			t.Fatalf("the store has the pages %v, and the runs %v", pages, clitest.StoredRuns(runs))
		}
		merged := clitest.Run(t, "merge", filepath.Dir(pages[0]))
		for _, text := range []string{got.Stderr, clitest.Read(t, junit), clitest.Read(t, summary), clitest.Read(t, pages[0]), merged.Stdout} {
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
		d, runs := clitest.DepotAt(t, depot, "dropped-adds"), t.TempDir()
		found := d.Soak(t, runs, "--workload", "set")
		found.Want(t, clitest.ExitInvalid, "1 seed: 0 valid, 1 invalid", " replay ")
		if strings.Contains(found.Stdout, "shrink") {
			t.Errorf("the soak advises shrink:\n%s", found)
		}
		known := d.Soak(t, runs, "--workload", "set", "--seeds", "2", "--workers", "2", "--keep-going", "--known", clitest.Write(t, "known", "lost\n"), "--json")
		known.Want(t, clitest.ExitValid, `"known":2`)
		firstKeys := map[int]bool{}
		for _, manifest := range clitest.StoredRuns(runs) {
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
		round, err := hunts.ReadOutcome(clitest.Decode[hunts.Result](t, known).Groups[0].Run, "torture")
		if err != nil {
			t.Fatal(err)
		}
		again := clitest.Decode[conduct.Outcome](t, d.Run(t, "--workload", "set", "--swarm", "--seed", "0", "--json")).Manifest
		if m := round.Manifest; !slices.Equal(again.Variants, m.Variants) || again.FirstKey == m.FirstKey {
			t.Errorf("the round had %+v, and its repetition %+v", m, again)
		}
	})
	t.Run("ignored key", func(t *testing.T) {
		t.Parallel()
		clitest.DepotAt(t, depot, "one-set").Soak(t, t.TempDir(), "--workload", "set", "--variants", "none").Want(t, clitest.ExitFailed, "1 valid, 0 invalid", "has data under the keys")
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
		clitest.Run(t, append([]string{"hunt", "--at", "127.0.0.1:1", "--client", "x", "--dry-run"}, strings.Fields(flags)...)...).Want(t, clitest.ExitUsage, want)
	}
}
