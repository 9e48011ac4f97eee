//go:build unix

package commandtest

import (
	"flag"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/targets"
	"github.com/torture-harness/torture/targets/all"
)

var (
	findsBugs = flag.Int("finds.bugs", 0, "number of planted bugs for TestOneBugIsOneFind; 0 skips it")
	findsSeed = flag.Uint64("finds.seed", 1, "seed from which TestOneBugIsOneFind draws its bugs")
)

// A plantedBug is a bug with its target.
type plantedBug struct {
	target targets.Target
	name   string
}

// hunt returns the result of 30 seeds with the bug.
func (b plantedBug) hunt(t *testing.T, more ...string) hunts.Result {
	t.Helper()
	args := []string{"hunt", b.target.Name, "--bug", b.name, "--world", "sim", "--seeds", "30", "--twice", "0", "--no-shrink", "--json", "--store", t.TempDir()}
	return clitest.Decode[hunts.Result](t, clitest.Run(t, append(args, more...)...))
}

// shuffledBugs returns the planted bugs of some targets in a random order.
func shuffledBugs(r *rand.Rand, some ...targets.Target) (bugs []plantedBug) {
	for _, target := range some {
		for _, name := range target.BugNames() {
			bugs = append(bugs, plantedBug{target, name})
		}
	}
	r.Shuffle(len(bugs), func(i, j int) { bugs[i], bugs[j] = bugs[j], bugs[i] })
	return bugs
}

// unrelatedBug returns another bug of b's target, whose first anomaly is that of none of b's finds.
func (b plantedBug) unrelatedBug(t *testing.T, r *rand.Rand, finds []hunts.Group) (other plantedBug, exists bool) {
	for _, other := range shuffledBugs(r, b.target) {
		if other.name == b.name {
			continue
		}
		own := other.hunt(t).Groups
		if len(own) > 0 && !slices.ContainsFunc(finds, func(g hunts.Group) bool { return g.Anomaly == own[0].Anomaly }) {
			return other, true
		}
	}
	return other, false
}

// findFigures are the sums over the drawn bugs.
type findFigures struct {
	finds               []int // of each bug
	nextSeeds, passed   int   // with the bug's finds as known ones
	vacuous             int   // of those that have passed, since they do not fail a hunt
	unrelated, revealed int   // hunts of another bug with these known finds, and those that have failed
}

// add hunts the bug, and adds its figures. A bug that 30 seeds do not show has none.
func (f *findFigures) add(t *testing.T, r *rand.Rand, b plantedBug) {
	finds := b.hunt(t, "--keep-going").Groups
	if len(finds) == 0 {
		t.Skip("no seed shows it, so another bug is drawn")
	}
	var lines []string
	for _, g := range finds {
		lines = append(lines, g.Entry)
	}
	known := clitest.Write(t, "known.txt", strings.Join(lines, "\n"))
	next := b.hunt(t, "--keep-going", "--known", known, "--first", "30")
	passed := next.Seeds - next.Invalid - next.Unknown - next.Failed
	f.finds, f.nextSeeds, f.passed = append(f.finds, len(finds)), f.nextSeeds+next.Seeds, f.passed+passed
	f.vacuous += next.Vacuous
	t.Logf("finds: %q; %d of the next %d seeds pass, and %d of these are vacuous", lines, passed, next.Seeds, next.Vacuous)

	other, exists := b.unrelatedBug(t, r, finds)
	if !exists {
		t.Log("no other bug of the target has another first anomaly")
		return
	}
	verdict := other.hunt(t, "--known", known).Verdict
	f.unrelated++
	if verdict == checker.Invalid {
		f.revealed++
	}
	t.Logf("with these lines, the hunt of %s is %v", other.name, verdict)
}

// TestOneBugIsOneFind measures how well hunts group the failures of planted bugs, and how much their lines for --known hide.
//
//	go test ./cli/internal/commandtest -v -timeout 100m -run TestOneBugIsOneFind -finds.bugs 30 -finds.seed 1
func TestOneBugIsOneFind(t *testing.T) {
	if *findsBugs <= 0 {
		t.Skip("it needs -finds.bugs, and takes minutes")
	}
	r := rand.New(rand.NewPCG(*findsSeed, 0))
	var f findFigures
	for _, b := range shuffledBugs(r, all.Targets()...) {
		if len(f.finds) < *findsBugs {
			t.Run(b.target.Name+"/"+b.name, func(t *testing.T) { f.add(t, r, b) })
		}
	}
	if len(f.finds) < *findsBugs {
		t.Fatalf("only %d of %d bugs have a find", len(f.finds), *findsBugs)
	}
	slices.Sort(f.finds)
	median := f.finds[len(f.finds)/2]
	atMostTwo, _ := slices.BinarySearch(f.finds, 3)
	report := func(holds bool, format string, args ...any) {
		t.Helper()
		if holds {
			t.Logf(format, args...)
		} else {
			t.Errorf("missed: "+format, args...)
		}
	}
	report(median == 1, "the median of finds is %d (want 1)", median)
	report(10*atMostTwo >= 9*len(f.finds), "%d of %d bugs have at most two finds (want 90 %%)", atMostTwo, len(f.finds))
	report(100*f.passed >= 95*f.nextSeeds, "%d of the next %d seeds pass (want 95 %%), and %d of these are vacuous", f.passed, f.nextSeeds, f.vacuous)
	report(f.unrelated > 0 && 10*f.revealed >= 9*f.unrelated, "%d of %d hunts of another bug fail (want 90 %%)", f.revealed, f.unrelated)
}
