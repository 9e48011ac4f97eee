package hunts

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/run/hunt"
)

// seen returns the sightings of seeds from 0 on. Each is an anomaly and its faults, such as "lost kill power".
func seen(seeds ...string) sightings {
	all := sightings{}
	for seed, text := range seeds {
		words := strings.Fields(text)
		all.add(sighting{hunt.Symptom{Anomaly: words[0], Faults: words[1:]}, 1, Example{Seed: uint64(seed)}})
	}
	return all
}

func TestGroups(t *testing.T) {
	for _, c := range []struct{ name, seeds, known, want, absent string }{
		{name: "other faults ride along", seeds: "lost delay power; lost power; lost clock power", want: "lost under power ×3 [power] seed 1"},
		{name: "the fewest faults are not all needed", seeds: "lost delay power; lost clock power", want: "lost under power ×2 [clock power] seed 1"},
		{name: "two triggers", seeds: "lost power; lost partition; lost power; lost delay partition; lost power",
			want: "lost under power ×3 [power] seed 0; lost under partition ×2 [partition] seed 1"},
		{name: "any fault", seeds: "lost kill; lost delay; lost loss; lost pause", want: "lost ×4 [delay] seed 1"},
		{name: "no fault", seeds: "lost kill; lost; lost pause", want: "lost ×3 [] seed 1"},
		{name: "two anomalies", seeds: "lost kill; stale kill", want: "lost under kill ×1 [kill] seed 0; stale under kill ×1 [kill] seed 1"},
		{name: "a known defect hides no other", seeds: "lost power; lost kill power; lost kill", known: "lost under power\nstale\nlost under kill,power",
			want: "lost under kill ×1 [kill] seed 2; known lost under power ×2 [power] seed 0", absent: "stale"},
	} {
		all, known := seen(strings.Split(c.seeds, ";")...), knownOf(t, c.known)
		var got []string
		for _, g := range all.groups(known) {
			got = append(got, fmt.Sprintf("%s%s ×%d %v seed %d", map[bool]string{true: "known "}[g.Known], g.Entry, g.Seeds, g.Faults, g.Seed))
		}
		if strings.Join(got, "; ") != c.want || strings.Join(all.absent(known), "; ") != c.absent {
			t.Errorf("%s: %q, absent %q", c.name, got, all.absent(known))
		}
	}
}

// The entries that a hunt prints must make the same hunt pass, whatever the order of its seeds.
func TestEntriesOfGroupsCoverTheirSeeds(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 1000 {
		var seeds []sighting
		for seed := range 1 + r.IntN(12) {
			faults := slices.DeleteFunc([]string{"clock", "delay", "kill", "loss", "pause", "power"}, func(string) bool { return r.IntN(3) > 0 })
			symptom := hunt.Symptom{Anomaly: fmt.Sprint("kind-", r.IntN(2)), Cause: []string{"", "a: b"}[r.IntN(2)], Faults: faults}
			seeds = append(seeds, sighting{symptom, 1, Example{Seed: uint64(seed)}})
		}
		forwards, backwards := sightings{}, sightings{}
		for i := range seeds {
			forwards.add(seeds[i])
			backwards.add(seeds[len(seeds)-1-i])
		}
		groups, file, sum := forwards.groups(nil), "", 0
		for _, g := range groups {
			file, sum = file+g.Entry+"\n", sum+g.Seeds
		}
		known := knownOf(t, file)
		uncovered := slices.ContainsFunc(seeds, func(s sighting) bool { return known.entry(s.Symptom) == "" })
		if uncovered || sum != len(seeds) || !reflect.DeepEqual(groups, backwards.groups(nil)) {
			t.Fatalf("%v give %v, and backwards %v", seeds, groups, backwards.groups(nil))
		}
	}
}
