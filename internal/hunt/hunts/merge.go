package hunts

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/base/shell"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/results/conduct"
)

// Merge returns the result of the hunt whose shards have their records in these folders, or in folders
// below them. Each shard counts once. If the records are not exactly one finished one for each shard, the
// result has Problems, and is unknown unless some record has a find. A store without a record is a problem
// too. Commands that the result suggests begin with program. Merge changes no file.
func Merge(folders []string, program string, limits store.Limits) (Result, error) {
	paths, stores, err := findRecords(folders)
	if err != nil {
		return Result{}, err
	}
	return merge(folders, stores, paths, program, func(run string) (*conduct.Outcome, error) { return OpenRun(run, program, limits) })
}

// Outline is like Merge for the records in one folder, and not below it. It reads no run, so the result's
// Run and Shrunk have only their directories.
func Outline(folder string) (Result, error) {
	entries, err := os.ReadDir(folder)
	if err != nil {
		return Result{}, err
	}
	var paths []string
	for _, e := range entries {
		if IsRecord(e.Name()) {
			paths = append(paths, filepath.Join(folder, e.Name()))
		}
	}
	return merge([]string{folder}, nil, paths, "torture", func(run string) (*conduct.Outcome, error) { return &conduct.Outcome{Run: run}, nil })
}

// merge joins the records at these paths, which are from the folders. Each of the stores must have one.
// open reads a run.
func merge(folders, stores, paths []string, program string, open func(run string) (*conduct.Outcome, error)) (Result, error) {
	var records []*record
	var problems []string
	for _, path := range paths {
		if r, err := readRecord(path, program); err != nil {
			problems = append(problems, err.Error())
		} else {
			records = append(records, r)
		}
	}
	if len(records) == 0 {
		return Result{}, errors.New(strings.Join(append(problems,
			fmt.Sprintf("no shard has a record in %s. Name the folders that hunt --shard had as --store", plural.List(folders, "or"))), "\n"))
	}
	m := merger{model: mostCommon(records), seen: sightings{}, problems: append(problems, shardless(stores, paths)...)}
	m.sort(records)
	res := m.result(open)
	res.unmerged = huntsBeside(paths)
	return res, nil
}

// readRecord returns the record at path, with the present paths of its runs.
func readRecord(path, program string) (*record, error) {
	r := &record{path: path}
	dir := filepath.Dir(path)
	if err := store.Dir(dir).Load(filepath.Base(path), r); err != nil {
		return nil, err
	}
	judged := len(r.Verdicts) - strings.Count(r.Verdicts, string(letterNone))
	switch t := r.Tally; {
	case r.Version > recordVersion:
		return nil, fmt.Errorf("%s has format %d: merge with the torture that hunted", path, r.Version)
	case r.Version < 1 || !r.Shard.valid():
		return nil, fmt.Errorf("%s is not the record of a shard", path)
	case t != nil && (t.Seeds != judged || t.Seeds != t.Valid+t.Invalid+t.Known+t.Vacuous+t.Unknown+t.Failed || t.Failed != len(t.WhyFailed)):
		return nil, fmt.Errorf("%s is damaged: its counts of seeds disagree", path)
	}
	runs := dir
	if filepath.Base(filepath.Dir(identity(dir))) == store.HuntsName {
		runs = filepath.Join(dir, "..", "..")
	}
	move := func(run, repeat *string) {
		if repeat != nil { // the user will paste it, and the record may be somebody else's
			*repeat = shell.Simple(*repeat)
		}
		if *run == "" {
			return
		}
		*run = filepath.Join(runs, runName(*run))
		if repeat != nil && strings.Contains(*repeat, " replay ") {
			*repeat = realsystem.RepeatCommand(program, *run)
		}
	}
	move(&r.Run, nil)
	move(&r.Shrunk, nil)
	move(&r.StalledRun, &r.StalledRepeat)
	for i := range r.Sightings {
		move(&r.Sightings[i].Run, &r.Sightings[i].Repeat)
		if e := r.Sightings[i].Examination; e != nil {
			move(&e.Run, nil)
		}
	}
	if r.Tally != nil {
		for i := range r.Tally.Found {
			move(&r.Tally.Found[i].Run, &r.Tally.Found[i].Repeat)
		}
		for i := range r.Tally.ByFault {
			move(&r.Tally.ByFault[i].Run, &r.Tally.ByFault[i].Example.Repeat)
		}
		for _, reasons := range [][]hunt.Reason{r.Tally.WhyFailed, r.Tally.WhyUnknown, r.Tally.WhyVacuous, r.Tally.WhyUnproven} {
			for i := range reasons {
				reasons[i].Repeat = shell.Simple(reasons[i].Repeat)
			}
		}
	}
	return r, nil
}

// runName returns the name of a run in its store. path may be one of any operating system.
func runName(path string) string {
	return filepath.Base(filepath.FromSlash(strings.ReplaceAll(path, `\`, "/")))
}

// runs returns the names of the runs of the sightings of r.
func (r *record) runs() (names []string) {
	for _, s := range r.Sightings {
		if s.Run != "" {
			names = append(names, runName(s.Run))
		}
		if e := s.Examination; e != nil && e.Run != "" {
			names = append(names, runName(e.Run))
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

// mostCommon returns a record of the hunt and the build that most records belong to.
func mostCommon(records []*record) (model *record) {
	counts, most := map[string]int{}, 0
	for _, r := range records {
		key, _ := json.Marshal([]any{r.Settings, r.Shard.Of, r.Build}) // it has only plain data
		if counts[string(key)]++; counts[string(key)] > most {
			model, most = r, counts[string(key)]
		}
	}
	return model
}

// difference returns a phrase about how the hunt of r differs from that of model, or "".
func (r *record) difference(model *record) string {
	a, b := r.Settings, model.Settings
	switch {
	case r.Build != model.Build:
		return fmt.Sprintf("is of another build of torture: %s instead of %s", r.Build, model.Build)
	case r.Shard.Of != model.Shard.Of:
		return fmt.Sprintf("is of a hunt with %s instead of %d", plural.Count(r.Shard.Of, "shard"), model.Shard.Of)
	case a.Command != b.Command && (a.Drills || b.Drills): // a summary quotes the phrase
		return "is of another hunt: the command lines in the records differ"
	case a.Command != b.Command:
		return fmt.Sprintf("is of another hunt: %q instead of %q", a.Command, b.Command)
	case a.First != b.First || a.Seeds != b.Seeds:
		return fmt.Sprintf("is of another hunt: --first %d --seeds %d instead of --first %d --seeds %d", a.First, a.Seeds, b.First, b.Seeds)
	case !reflect.DeepEqual(a, b):
		return "is of another hunt: --known or --keep-going differ"
	}
	return ""
}

// finds returns the sightings of r that are violations, and not known.
func (r *record) finds() []sighting {
	return slices.DeleteFunc(slices.Clone(r.Sightings), func(s sighting) bool { return s.Standstill || r.Settings.Known.entry(s.Symptom) != "" })
}

// progress returns a number that is the larger, the more of its seeds r has judged.
func (r *record) progress() int {
	if r.Tally == nil {
		return -1
	}
	return r.Tally.Seeds
}

// A merger joins the records of one hunt.
type merger struct {
	model    *record
	counted  []*record // at most one of each shard; each has a Tally
	others   []*record // only their finds count
	copies   []*record // those of others that pods have sent while they hunted
	seen     sightings
	problems []string
}

func (m *merger) problem(format string, args ...any) {
	m.problems = append(m.problems, fmt.Sprintf(format, args...))
}

// sort divides the records into those that count and the others, and notes the problems.
func (m *merger) sort(records []*record) {
	byShard := make([][]*record, m.model.Shard.Of)
	for _, r := range records {
		if difference := r.difference(m.model); difference != "" {
			m.problem("%s %s", r.path, difference)
			m.others = append(m.others, r)
		} else if strings.HasPrefix(filepath.Base(r.path), attemptPrefix) {
			m.others, m.copies = append(m.others, r), append(m.copies, r)
		} else {
			byShard[r.Shard.Index-1] = append(byShard[r.Shard.Index-1], r)
		}
	}
	var missing []int
	for i, attempts := range byShard {
		if len(attempts) == 0 {
			missing = append(missing, i+1)
			continue
		}
		slices.SortStableFunc(attempts, func(a, b *record) int { return b.progress() - a.progress() })
		r := attempts[0]
		if len(attempts) > 1 {
			m.problem("shard %s has %d records, such as %s and %s. Remove all but one", r.Shard, len(attempts), r.path, attempts[1].path)
		}
		switch {
		case r.Tally == nil:
			m.problem("shard %s was killed, or still runs: %s", r.Shard, r.path)
		case r.Tally.State == store.Interrupted:
			m.problem("shard %s was interrupted: %s", r.Shard, r.path)
		case r.Tally.Seeds == 0:
			m.problem("shard %s judged no seed in its time: %s", r.Shard, r.path)
		case r.Version == 1 && r.Tally.Unproven > 0:
			m.problem("the record passes %s of shard %s without a proof. Hunt that shard again: %s", plural.Count(r.Tally.Unproven, "seed"), r.Shard, r.path)
		}
		if r.Tally != nil {
			m.counted, attempts = append(m.counted, r), attempts[1:]
		}
		m.others = append(m.others, attempts...)
	}
	if len(missing) > 0 {
		m.problems = slices.Insert(m.problems, 0, fmt.Sprintf("of %s, these have no record: %s", plural.Count(len(byShard), "shard"), ranges(missing)))
	}
}

// ranges returns ascending numbers in the form "1, 3-5".
func ranges(numbers []int) string {
	var parts []string
	for len(numbers) > 0 {
		n := 1
		for n < len(numbers) && numbers[n] == numbers[0]+n {
			n++
		}
		if parts = append(parts, fmt.Sprint(numbers[0])); n > 1 {
			parts[len(parts)-1] += fmt.Sprint("-", numbers[n-1])
		}
		numbers = numbers[n:]
	}
	return strings.Join(parts, ", ")
}

// lostPods returns a reason for each pod whose shard another pod has repeated. An undecided seed of such a
// pod is a problem, since the repetition may have passed by chance.
func (m *merger) lostPods() (reasons []hunt.Reason) {
	for _, lost := range m.copies {
		repeats := func(r *record) bool { return r.Shard == lost.Shard && !r.Started.Equal(lost.Started) }
		if !slices.ContainsFunc(m.counted, repeats) {
			continue
		}
		reasons = append(reasons, hunt.Reason{Seed: lost.Shard.Share(lost.Settings).First, Why: fmt.Sprintf("shard %s began again in another pod", lost.Shard)})
		if n := lost.undecided(); n > 0 {
			m.problem("shard %s had %s before it began again: %s", lost.Shard, plural.Count(n, "failed or unknown seed"), lost.path)
		}
	}
	return reasons
}

func (m *merger) result(open func(run string) (*conduct.Outcome, error)) Result {
	lost := m.lostPods()
	res := Result{Tally: &hunt.Tally{SecondTries: len(lost), WhySecondTry: lost}, Shards: m.model.Shard.Of, Problems: m.problems, Settings: m.model.Settings}
	var tallies []*hunt.Tally
	var faults faultCounts
	for i, r := range m.counted {
		faults.add(r.Faults)
		tallies = append(tallies, r.Tally)
		for _, s := range r.Sightings {
			m.seen.add(s)
		}
		res.Coverage.add(r.Coverage, i == 0)
	}
	res.Found = m.otherFinds()
	res.Add(tallies...)
	if len(m.problems) > 0 && res.Verdict != checker.Invalid {
		res.Verdict = checker.Unknown
	}
	res.conclude()
	res.Groups, res.Absent = m.seen.groups(res.Settings.Known, faults), m.seen.absent(res.Settings.Known)
	// A find stands even if its run was not copied with the record.
	if whole, shrunk := m.example(res.Found); whole != "" {
		if res.Run, _ = open(whole); res.Run != nil && shrunk != "" {
			res.Shrunk, _ = open(shrunk)
		}
	}
	return res
}

// example returns the run of the first seed that was shrunk, and the shrunk run. If there is none, it
// returns only the first run.
func (m *merger) example(found []hunt.Seed) (whole, shrunk string) {
	smaller := map[string]string{}
	for _, r := range m.counted {
		smaller[r.Run] = r.Shrunk
	}
	for _, s := range found {
		if s.Run != "" && smaller[s.Run] != "" {
			return s.Run, smaller[s.Run]
		}
		whole = cmp.Or(whole, s.Run)
	}
	return whole, ""
}

// otherFinds returns a seed for each find in m.others that the counted records lack, and adds its sighting.
func (m *merger) otherFinds() (found []hunt.Seed) {
	for _, r := range m.others {
		for _, s := range r.finds() {
			if m.model.Settings.Known.entry(s.Symptom) == "" { // else only the problem with --known explains the find
				if _, counted := m.seen[keyOf(s.Symptom)]; counted {
					continue
				}
				m.seen.add(s)
			}
			i := slices.IndexFunc(found, func(f hunt.Seed) bool { return f.Seed == s.Seed && f.Run == s.Run })
			if i < 0 {
				i, found = len(found), append(found, hunt.Seed{Seed: s.Seed, Verdict: checker.Invalid, Run: s.Run, Repeat: s.Repeat})
			}
			found[i].Kinds = union(found[i].Kinds, []string{s.Anomaly})
		}
	}
	return found
}

// union returns a, followed by the elements of b that it lacks.
func union(a, b []string) []string {
	for _, s := range b {
		if !slices.Contains(a, s) {
			a = append(a, s)
		}
	}
	return a
}
