package hunts

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/results/conduct"
)

// recordVersion is the version of the format of a record. In version 1, a seed could be valid without a proof
// although nobody had waived that.
const recordVersion = 2

// recordPattern matches the names of records.
const recordPattern = "shard-*-of-*.json"

// attemptPrefix, before the name of a record, marks a copy from a pod that still hunts. Only its finds
// and its undecided seeds count, since another pod repeats the shard if that one is lost.
const attemptPrefix = "attempt-"

// saveInterval is the time after which a judged seed makes a shard write its record again.
const saveInterval = 5 * time.Second

// A record is the file of one shard in its store. Its runs are named by their paths at that time.
// Only the last element of such a path counts, since a store may move.
type record struct {
	Version  int       `json:"version"`
	Shard    Shard     `json:"shard"`
	Settings Settings  `json:"settings"`
	Build    string    `json:"build"`
	Started  time.Time `json:"started"`
	// Tally is nil until the shard has ended. Its Run and Shrunk are nil.
	Tally *hunt.Tally `json:"tally,omitempty"`
	// Verdicts has a letter for each seed of the shard, up to the last one that was judged.
	Verdicts  string      `json:"verdicts"`
	Sightings []sighting  `json:"sightings,omitempty"`
	Faults    faultCounts `json:"faults,omitzero"`
	Run       string      `json:"run,omitempty"`    // of the first seed found
	Shrunk    string      `json:"shrunk,omitempty"` // its smallest part that still fails
	Coverage

	path string
}

// The letters of record.Verdicts.
const (
	letterValid, letterInvalid, letterKnown    = 'v', 'i', 'k'
	letterVacuous, letterUnknown, letterFailed = 'o', 'u', 'f'
	letterNone                                 = '-'
)

// undecided returns the number of seeds of r that have failed or are unknown.
func (r *record) undecided() int {
	return strings.Count(r.Verdicts, string(letterFailed)) + strings.Count(r.Verdicts, string(letterUnknown))
}

func letterOf(s hunt.Seed) byte {
	switch {
	case s.Error != "":
		return letterFailed
	case s.Known:
		return letterKnown
	case s.Verdict == checker.Valid:
		return letterValid
	case s.Verdict == checker.Invalid:
		return letterInvalid
	case s.Verdict == checker.Vacuous:
		return letterVacuous
	}
	return letterUnknown
}

// A Recorder collects the seeds of one hunt, and keeps its record in the store. Its
// methods must not be called concurrently.
type Recorder struct {
	record   record
	verdicts []byte
	seen     sightings
	saved    time.Time
}

// Begin returns the Recorder of a hunt, and writes its first record. The record of a shard goes into the
// store runs. Its name has the time, so that it replaces none of an earlier attempt. A whole hunt counts as
// its only shard, and its record goes into a Folder of its own.
func Begin(settings Settings, shard Shard, runs string) (*Recorder, error) {
	started := time.Now().UTC()
	stamp, dir := started.Format("20060102T150405.000000"), runs
	if shard == (Shard{}) {
		shard, dir = Shard{1, 1}, Folder(runs, stamp)
	}
	r := &Recorder{record: record{Version: recordVersion, Shard: shard, Settings: settings, Started: started, Build: conduct.Build()}, seen: sightings{}}
	r.record.path = filepath.Join(dir, fmt.Sprintf("shard-%d-of-%d-%s.json", shard.Index, shard.Of, stamp))
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return nil, fmt.Errorf("--store %s: %w", runs, err)
	}
	return r, r.save()
}

// Dir returns the folder of the record.
func (r *Recorder) Dir() string { return filepath.Dir(r.record.path) }

func (r *Recorder) save() error {
	r.record.Verdicts, r.record.Sightings, r.saved = string(r.verdicts), r.seen.sorted(), time.Now()
	return store.Dir(filepath.Dir(r.record.path)).Save(filepath.Base(r.record.path), r.record)
}

// Judged adds a seed. The record gets the first find of each anomaly and the first undecided seed
// at once, in case the shard is killed.
func (r *Recorder) Judged(s hunt.Seed) {
	letter := letterOf(s)
	r.mark(s.Seed, letter)
	if s.Verdict == checker.Valid || len(s.Symptoms) > 0 { // only these seeds could show a find
		r.record.Faults.count(s.Manifest.Nemesis)
	}
	firstUndecided := (letter == letterFailed || letter == letterUnknown) && r.record.undecided() == 0
	due := firstUndecided || time.Since(r.saved) >= saveInterval
	example := Example{Seed: s.Seed, Run: s.Run, Repeat: s.Repeat, System: strings.Join(realsystem.Describe(s.Manifest), ", ")}
	if s.Manifest.Workload != r.record.Settings.Workload {
		example.Workload = s.Manifest.Workload
	}
	for _, symptom := range r.record.Settings.Known.attribute(s.Symptoms) {
		if s.Error == "" && r.seen.add(sighting{Symptom: symptom, Seeds: 1, Example: example}) && r.firstFind(symptom) {
			due = true
		}
	}
	if due {
		_ = r.save() // End reports a lasting error
	}
}

// firstFind reports whether s is the only sighting of its anomaly that is not known.
func (r *Recorder) firstFind(s hunt.Symptom) bool {
	known := r.record.Settings.Known
	for key, other := range r.seen {
		if key != keyOf(s) && other.Anomaly == s.Anomaly && known.entry(other.Symptom) == "" {
			return false
		}
	}
	return known.entry(s) == ""
}

func (r *Recorder) mark(seed uint64, letter byte) {
	i := r.record.Shard.Share(r.record.Settings).position(seed)
	for len(r.verdicts) <= i {
		r.verdicts = append(r.verdicts, letterNone)
	}
	r.verdicts[i] = letter
}

// Groups returns the groups so far.
func (r *Recorder) Groups() []Group { return r.seen.groups(r.record.Settings.Known, r.record.Faults) }

// Kept notes that the run of a seed is in the directory dir.
func (r *Recorder) Kept(seed uint64, dir string) {
	for key, s := range r.seen {
		if s.Seed == seed && s.Run == "" {
			s.Run = dir
			r.seen[key] = s
		}
	}
}

// Examined notes the result of the examination of g, which is one of Groups. End saves it.
func (r *Recorder) Examined(g Group, e Examination) {
	for key, s := range r.seen {
		if s.Seed == g.Seed && classOf(s.Symptom, nil).Key == g.Key() {
			s.Examination = &e
			r.seen[key] = s
		}
	}
}

// End returns the result of the hunt, and completes its record. The result is valid
// even with an error. If a soak has stalled, End changes the verdict of t.
func (r *Recorder) End(t *hunt.Tally, c Coverage) (Result, error) {
	for _, failed := range t.WhyFailed { // a seed may fail when its run is kept
		r.mark(failed.Seed, letterFailed)
	}
	settings := r.record.Settings
	res := Result{Tally: t, Groups: r.Groups(), Absent: r.seen.absent(settings.Known), Coverage: c, Settings: settings}
	res.conclude()
	stored := *t
	stored.Run, stored.Shrunk = nil, nil
	stored.Found = slices.Clone(t.Found)
	for i := range stored.Found {
		stored.Found[i].Symptoms = nil // the sightings have them
	}
	if t.Run != nil {
		r.record.Run = t.Run.Run
	}
	if t.Shrunk != nil {
		r.record.Shrunk = t.Shrunk.Run
	}
	r.record.Tally, r.record.Coverage = &stored, c
	return res, r.save()
}
