//go:build unix

package containertest

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
)

var (
	vaultTrials  = flag.Int("vault.trials", 10, "trials of TestVaultCrashPoints for each defect and timing")
	vaultCrashes = flag.Int("vault.crashes", 50, "crashes after which a trial of TestVaultCrashPoints gives up")
)

// narrowWindows are the defects that only a crash between two close calls reveals. The high rate
// opens their windows several times a second, which favours crashes at random times.
var narrowWindows = []vaultCase{
	{"rename-before-sync", 1, "--nemesis power --writeback strict"},
	{"answer-before-sync", 1, "--nemesis power"},
	{"unlink-before-snapshot", 1, "--nemesis kill"},
	{"snapshot-in-place", 1, "--nemesis kill"},
}

// A trial is the number of crashes until the first find, or until the search gave up.
type trial struct {
	crashes int
	found   bool
}

func (r trial) String() string {
	if r.found {
		return fmt.Sprint(r.crashes)
	}
	return fmt.Sprintf("more than %d", r.crashes)
}

// TestVaultCrashPoints counts the crashes until the first find, at crash points and at random
// times. It fails only if a trial at crash points gives up.
func TestVaultCrashPoints(t *testing.T) {
	v := nightlyVaults(t)
	for _, c := range narrowWindows {
		c.flags += " --interval 200ms --rate 300" + everyNode
		atPoints := c
		atPoints.flags += " --trigger disk"
		points, random := make([]trial, *vaultTrials), make([]trial, *vaultTrials)
		for i := range *vaultTrials {
			v.part(t, c.defect+" at points", func(t *testing.T) {
				if points[i] = v.search(t, atPoints); !points[i].found {
					t.Errorf("%v crashes", points[i])
				}
			})
			v.part(t, c.defect+" at random", func(t *testing.T) { random[i] = v.search(t, c) })
		}
		t.Cleanup(func() {
			t.Logf("result: %s at points: %s", c.defect, summarize(points))
			t.Logf("result: %s at random: %s", c.defect, summarize(random))
		})
	}
}

// search repeats runs of c until one has lost data, or until they have had enough crashes.
func (v vaults) search(t *testing.T, c vaultCase) (r trial) {
	for r.crashes < *vaultCrashes && !r.found {
		d, o := v.run(t, c)
		opened, err := store.Open(o.Run)
		if err != nil {
			t.Fatal(err)
		}
		found := symptoms(o, lostData)
		crashes := crashesBefore(opened.History, opened.History.Len())
		if crashes == 0 || o.Verdict == checker.Invalid && len(found) == 0 {
			t.Fatalf("no crash, or another anomaly: %s", d)
		}
		for _, a := range found {
			crashes = min(crashes, causeOf(opened.History, a))
		}
		r = trial{r.crashes + crashes, len(found) > 0}
	}
	return r
}

// crashesBefore returns the number of verified injections before an index.
func crashesBefore(h histories.History, index int) (n int) {
	for i := range index {
		if h.F(i) == histories.Inject && h.Type(i) == histories.OK {
			n++
		}
	}
	return n
}

// causeOf returns the number of the crash that caused an anomaly, from 1. An element is lost in the
// first crash after its add began. A node refuses to start after the crash that damaged its data.
func causeOf(h histories.History, a checker.Anomaly) int {
	if a.Kind != "lost" {
		return crashesBefore(h, slices.Max(a.Ops))
	}
	add := slices.Min(a.Ops)
	return crashesBefore(h, min(add, h.Pair(add))) + 1
}

// summarize returns the crashes of all trials divided by their finds, and then each trial. This
// estimate of the mean also counts the trials that gave up.
func summarize(trials []trial) string {
	var crashes, finds int
	var each []string
	for _, r := range trials {
		crashes += r.crashes
		if r.found {
			finds++
		}
		each = append(each, r.String())
	}
	if crashes == 0 {
		return "not measured"
	}
	mean := fmt.Sprintf("more than %d", crashes)
	if finds > 0 {
		mean = fmt.Sprintf("%.1f", float64(crashes)/float64(finds))
	}
	return fmt.Sprintf("%s crashes a find (%d finds in %d crashes): %s", mean, finds, crashes, strings.Join(each, ", "))
}
