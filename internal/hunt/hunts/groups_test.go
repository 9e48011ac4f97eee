package hunts

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/hunt"
)

// seen returns the sightings of seeds from 0 on, and their faults. A seed has its anomalies in the order of
// time and then its faults, such as "lost,stale kill power". A valid seed has a dash in place of anomalies.
func seen(known Known, seeds ...string) (sightings, faultCounts) {
	all, faults := sightings{}, faultCounts{}
	for seed, text := range seeds {
		words := strings.Fields(text)
		faults.count(words[1:])
		var symptoms []hunt.Symptom
		var first *hunt.Symptom
		for _, anomaly := range strings.FieldsFunc(words[0], func(r rune) bool { return r == ',' || r == '-' }) {
			s := hunt.Symptom{Anomaly: anomaly, Faults: words[1:], Follows: first}
			symptoms = append(symptoms, s)
			first = cmp.Or(first, &s)
		}
		for _, s := range known.attribute(symptoms) {
			all.add(sighting{Symptom: s, Seeds: 1, Example: Example{Seed: uint64(seed)}})
		}
	}
	return all, faults
}

func TestGroups(t *testing.T) {
	const calm = "; - delay; - clock; - kill delay; - clock kill; - pause; - delay pause; - loss; - kill"
	const underPower = "lost power; lost delay power; lost clock power; lost power; lost kill power; lost power"
	for _, c := range []struct{ name, seeds, known, want, absent string }{
		{name: "a fault with evidence", seeds: underPower + calm, want: "lost under power ×6 [power] seed 0"},
		{name: "a fault that all seeds had", seeds: underPower + "; - power; - power", want: "lost ×6 [power] seed 0"},
		{name: "too few seeds", seeds: "lost delay power; lost power" + calm, want: "lost under power ×2 [power] seed 1"},
		{name: "too few seeds of another anomaly", seeds: "stale delay power; stale power" + calm, want: "stale ×2 [power] seed 1"},
		{name: "either of two faults", seeds: underPower + "; lost partition" + calm, want: "lost under partition\nlost under power ×7 [power] seed 0"},
		{name: "faults that only came together", seeds: "lost kill; lost kill stop; lost reply-loss reset; lost delay kill pause reset" + calm,
			want: "lost under kill\nlost under reply-loss,reset ×4 [kill] seed 0"},
		{name: "the frequent one of two faults", seeds: "lost delay reset; lost loss pause reset; lost kill" + calm, want: "lost under kill\nlost under reset ×3 [kill] seed 2"},
		{name: "no fault", seeds: "lost kill; lost; lost pause", want: "lost ×3 [] seed 1"},
		{name: "two first anomalies", seeds: "lost kill; stale kill", want: "lost ×1 [kill] seed 0; stale ×1 [kill] seed 1"},
		{name: "consequences", seeds: "lost,stale kill; lost,panic,stale kill; lost kill", want: "lost with panic,stale ×3 [kill] seed 0"},
		{name: "a consequence that also occurs alone", seeds: "lost,stale kill; stale kill", want: "lost with stale ×1 [kill] seed 0; stale ×1 [kill] seed 1"},
		{name: "a known defect hides no other", seeds: "lost power; lost kill power; lost kill", known: "lost under power\nstale\nlost under kill,power",
			want: "lost under kill ×1 [kill] seed 2; known lost under power ×2 [power] seed 0", absent: "stale"},
		{name: "a line without consequences covers none", seeds: "lost,stale power", known: "lost under power",
			want: "lost under power with stale ×1 [power] seed 0; known lost under power ×1 [power] seed 0"},
		{name: "several new anomalies beside a known one", seeds: "lost,stale power; lost,panic,stale power", known: "lost",
			want: "lost with panic,stale ×2 [power] seed 0; known lost ×2 [power] seed 0"},
		{name: "they need not share a seed", seeds: "lost,stale power; lost,panic power", known: "lost",
			want: "lost with panic,stale ×1 [power] seed 1; known lost ×2 [power] seed 0"},
		{name: "a known anomaly after a new one", seeds: "lost,stale power", known: "stale", want: "lost ×1 [power] seed 0; known stale ×1 [power] seed 0"},
		{name: "a known seed gives nothing to a new find", seeds: "lost,stale kill; stale,lost,panic kill; stale kill", known: "lost with stale\npanic",
			want: "stale ×1 [kill] seed 2; known lost with stale ×2 [kill] seed 0; known panic ×1 [kill] seed 1"},
		{name: "a line for each anomaly", seeds: "lost,stale power", known: "lost\nstale", want: "known lost ×1 [power] seed 0; known stale ×1 [power] seed 0"},
		{name: "anomalies swap their order", seeds: "stale,lost,panic kill; lost,stale kill; lost kill", want: "lost with panic,stale ×3 [kill] seed 1"},
		{name: "a known consequence is new alone", seeds: "lost,stale kill; stale,lost kill; stale kill", known: "lost with stale",
			want: "stale ×1 [kill] seed 2; known lost with stale ×2 [kill] seed 0"},
		{name: "a further anomaly in the other order", seeds: "stale,lost,panic kill", known: "lost with stale",
			want: "lost with panic,stale ×1 [kill] seed 0; known lost with stale ×1 [kill] seed 0"},
		{name: "two known defects in one run", seeds: "lost,panic,silent,stale kill", known: "lost with stale\npanic with silent",
			want: "known lost with stale ×1 [kill] seed 0; known panic with silent ×1 [kill] seed 0"},
		{name: "a later line adds a consequence", seeds: "lost,stale,panic kill", known: "lost with stale\nlost with panic", want: "known lost with stale ×1 [kill] seed 0"},
		{name: "a line hides another defect with its anomaly", seeds: "lost power; lost partition", known: "lost", want: "known lost ×2 [partition] seed 1"},
		{name: "a mistyped first kind", seeds: "- kill", known: "lots with stale", absent: "lots with stale"},
		{name: "a mistyped consequence", seeds: "lost,own kill", known: `lost with "never-ok:cas",no-recovery,own,stael`,
			want: `known lost with "never-ok:cas",no-recovery,own,stael ×1 [kill] seed 0` +
				"no seed had stael, and no checker of torture reports it: check its spelling"},
		{name: "mistyped consequences in a later line", seeds: "lost kill", known: "lost\nlost with panci,stael",
			want: "known lost ×1 [kill] seed 0" + "no seed had panci or stael, and no checker of torture reports them: check their spelling"},
	} {
		known := knownOf(t, c.known)
		all, faults := seen(known, strings.Split(c.seeds, ";")...)
		var got []string
		for _, g := range all.groups(known, faults) {
			got = append(got, fmt.Sprintf("%s%s ×%d %v seed %d", map[bool]string{true: "known "}[g.Known], g.Entry, g.Seeds, g.Faults, g.Seed)+g.Note)
		}
		if strings.Join(got, "; ") != c.want || strings.Join(all.absent(known), "; ") != c.absent {
			t.Errorf("%s: %q, absent %q", c.name, got, all.absent(known))
		}
	}
}

func TestAccidentalFaultsAreRarelyNamed(t *testing.T) {
	r, named := rand.New(rand.NewPCG(3, 4)), 0
	const hunts = 2000
	for range hunts {
		var seeds []string
		share := r.Float64()
		for range 30 {
			seeds = append(seeds, map[bool]string{true: "lost ", false: "- "}[r.Float64() < share]+strings.Join(someFaults(r), " "))
		}
		all, faults := seen(nil, seeds...)
		if groups := all.groups(nil, faults); len(groups) > 0 && groups[0].Under != nil {
			named++
		}
	}
	if named > hunts/100 {
		t.Errorf("%d of %d finds name a fault", named, hunts)
	}
}

func someFaults(r *rand.Rand) []string {
	return slices.DeleteFunc([]string{"clock", "delay", "kill", "loss", "pause", "power"}, func(string) bool { return r.IntN(2) > 0 })
}

// The entries that a hunt prints must make the same hunt pass, whatever the order of its seeds and its earlier entries.
func TestEntriesOfGroupsCoverTheirSeeds(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 1000 {
		file := []string{"", "lost\n", "lost under kill with \"x:y\"\n"}[r.IntN(3)]
		earlier := knownOf(t, file)
		var seeds []hunt.Seed
		var all []sighting
		var faults faultCounts
		for number := range 1 + r.IntN(12) {
			var seed hunt.Seed
			var first *hunt.Symptom
			faults.count([]string{"clock", "delay", "kill", "loss", "pause", "power"})
			for _, i := range r.Perm(6)[:1+r.IntN(4)] {
				s := hunt.Symptom{Anomaly: []string{"lost", "a, b", "x:y"}[i/2], Cause: []string{"", "a: b"}[i%2], Faults: someFaults(r), Follows: first}
				seed.Symptoms = append(seed.Symptoms, s)
				first = cmp.Or(first, &s)
			}
			seeds = append(seeds, seed)
			for _, s := range earlier.attribute(seed.Symptoms) {
				all = append(all, sighting{Symptom: s, Seeds: 1, Example: Example{Seed: uint64(number)}})
			}
		}
		faults.Seeds += r.IntN(1000) // valid seeds without faults, so that entries name some
		forwards, backwards := sightings{}, sightings{}
		for i := range all {
			forwards.add(all[i])
			backwards.add(all[len(all)-1-i])
		}
		groups := forwards.groups(earlier, faults)
		counted := 0
		for _, g := range groups {
			file += g.Entry + "\n"
			counted += g.Seeds
			if !g.Known && earlier.Covers(seeds[g.Seed]) {
				t.Fatalf("the new find %v has a known seed as its example", g)
			}
		}
		if len(earlier) == 0 && counted != len(seeds) {
			t.Fatalf("%v count %d of %d seeds", groups, counted, len(seeds))
		}
		known := knownOf(t, file)
		uncovered := slices.ContainsFunc(seeds, func(s hunt.Seed) bool { return !known.Covers(s) })
		if uncovered || !reflect.DeepEqual(groups, backwards.groups(earlier, faults)) {
			t.Fatalf("%s give %v, and backwards %v", histories.Encode(all), groups, backwards.groups(earlier, faults))
		}
	}
}

func TestTheLineOfALossNamesTheFaultsThatShrinkingHasLeft(t *testing.T) {
	for want, left := range map[string][]string{"lost under kill": {"kill", "kill"}, "lost": nil} {
		all, faults := seen(nil, "lost delay kill pause", "- loss")
		for key, s := range all {
			s.Examination = &Examination{Run: "run", Kinds: left, Removed: 2, Total: Frequency{1, 1}}
			all[key] = s
		}
		if got := all.groups(nil, faults)[0].Entry; got != want {
			t.Errorf("with the faults %q: got %q, want %q", left, got, want)
		}
	}
}

func TestEachLineOfALossHidesOnlyItsOwnFaults(t *testing.T) {
	all, faults := seen(nil, "lost kill", "lost reset", "- pause")
	text := Result{Tally: &hunt.Tally{Seeds: 3}, Groups: all.groups(nil, faults), Settings: Settings{KeepGoing: true}}.GroupsText()
	var covered []string
	for line := range strings.Lines(text) {
		if _, entry, ok := strings.Cut(line, "line for --known: "); ok {
			covered = append(covered, fmt.Sprint(slices.DeleteFunc([]string{"kill", "pause", "reset"}, func(kind string) bool {
				return !knownOf(t, entry).Covers(hunt.Seed{Symptoms: []hunt.Symptom{{Anomaly: "lost", Faults: []string{kind}}}})
			})))
		}
	}
	if !slices.Equal(covered, []string{"[kill]", "[reset]"}) {
		t.Errorf("the lines cover the losses under %v:\n%s", covered, text)
	}
}
