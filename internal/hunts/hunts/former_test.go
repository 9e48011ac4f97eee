package hunts

import (
	"testing"

	"github.com/torture-harness/torture/run/hunt"
)

// An entry excludes the values that nobody wrote only if its record would have given them another kind.
func TestEntriesOfFormerRecords(t *testing.T) {
	const plain, exact = "nonlinearizable", "nonlinearizable without unexpected"
	for name, c := range map[string]struct {
		record
		other hunt.Symptom
		want  string
	}{
		"a hunt of 602fde86":   {want: plain},
		"a soak of 602fde86":   {record{Settings: Settings{Soak: true, Guarantees: []string{"recovery", "service"}}}, hunt.Symptom{}, plain},
		"a soak of 102eb9db":   {record{Settings: Settings{Soak: true, Guarantees: []string{"recovery"}}}, hunt.Symptom{}, exact},
		"a shape of 102eb9db":  {record{}, hunt.Symptom{Anomaly: "lost", Shape: "tail"}, exact},
		"a later hunt or soak": {record{SplitsKinds: true, Settings: Settings{Soak: true, Guarantees: []string{"service"}}}, hunt.Symptom{}, exact},
	} {
		// Another shard of the same build may have the trace of its revision.
		found, other := &record{Sightings: []sighting{{Symptom: hunt.Symptom{Anomaly: plain}, Seeds: 1}}}, &c.record
		other.Sightings = []sighting{{Symptom: c.other}}
		markFormerKinds([]*record{found, other})
		all := sightings{}
		all.add(found.Sightings[0])
		if got := all.groups(nil, faultCounts{})[0].Entry; got != c.want {
			t.Errorf("%s has the entry %q, want %q", name, got, c.want)
		}
	}
	if r, err := Begin(Settings{}, Shard{}, t.TempDir()); err != nil || !r.record.splitsKinds() {
		t.Errorf("a new record splits no kinds: %v", err)
	}
}
