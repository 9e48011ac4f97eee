package hunts

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/hunt"
)

// Folder returns the folder for the records of the hunt with that name. Its runs are in the store itself.
func Folder(runs, name string) string { return filepath.Join(runs, store.HuntsName, name) }

// IsRecord reports whether a file with that name is the record of a shard or of an attempt.
func IsRecord(name string) bool {
	matches, _ := filepath.Match(recordPattern, strings.TrimPrefix(name, attemptPrefix)) // the pattern is valid
	return matches
}

// A Standing is the state of one attempt at a shard, according to its record.
type Standing struct{ record *record }

// Standings returns the state of each attempt that has a record in the folder dir, or below it.
func Standings(dir string) (all []Standing, err error) {
	paths, _, err := findRecords([]string{dir})
	if err != nil {
		return nil, err
	}
	for _, path := range paths {
		s, err := ReadStanding(path)
		if err != nil {
			return nil, err
		}
		all = append(all, s)
	}
	return all, nil
}

// ReadStanding returns the state in the record at path.
func ReadStanding(path string) (Standing, error) {
	r, err := readRecord(path, "torture")
	return Standing{r}, err
}

// JSON returns the record as it was read. The file may have changed since then.
func (s Standing) JSON() ([]byte, error) { return json.MarshalIndent(s.record, "", "  ") }

// Path returns the path of the record.
func (s Standing) Path() string { return s.record.path }

// Shard returns the shard that is attempted.
func (s Standing) Shard() Shard { return s.record.Shard }

// Final reports whether the record counts for its shard. A copy from a pod that still hunts is not final.
func (s Standing) Final() bool {
	return !strings.HasPrefix(filepath.Base(s.record.path), attemptPrefix)
}

// Tallied reports whether the attempt has judged its last seed. It may still shrink a run.
func (s Standing) Tallied() bool { return s.record.Tally != nil }

// EndsHunt reports whether the other shards need not go on, since this one has a find or a failure, and
// the hunt has no --keep-going.
func (s Standing) EndsHunt() bool {
	t := s.record.Tally
	return s.Final() && t != nil && !s.record.Settings.KeepGoing && len(t.Found)+t.Failed > 0
}

// Runs returns the names of the runs that the finds have as examples. These runs are complete.
func (s Standing) Runs() []string { return s.record.runs() }

// Undecided reports whether a seed has failed or is unknown.
func (s Standing) Undecided() bool { return s.record.undecided() > 0 }

// AttemptName returns the file name for a copy of the record with that name, while its attempt may still be lost.
// Merge takes only the finds and the undecided seeds of such a copy.
func AttemptName(record string) string { return attemptPrefix + record }

// Sum returns the numbers of seeds of attempts at different shards, and the number of their finds.
// The tally's Elapsed is the time since the first attempt began.
func Sum(attempts []Standing) (t *hunt.Tally, finds int) {
	t = new(hunt.Tally)
	if len(attempts) == 0 {
		return t, 0
	}
	seen := sightings{}
	counts := map[byte]*int{
		letterValid: &t.Valid, letterInvalid: &t.Invalid, letterKnown: &t.Known,
		letterVacuous: &t.Vacuous, letterUnknown: &t.Unknown, letterFailed: &t.Failed,
	}
	for _, s := range attempts {
		t.Elapsed = max(t.Elapsed, time.Since(s.record.Started))
		for letter, count := range counts {
			n := strings.Count(s.record.Verdicts, string(letter))
			*count, t.Seeds = *count+n, t.Seeds+n
		}
		for _, sighting := range s.record.Sightings {
			seen.add(sighting)
		}
	}
	return t, len(seen.groups(attempts[0].record.Settings.Known, faultCounts{}))
}
