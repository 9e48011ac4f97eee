package main

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
)

// Names in the folder of a release.
const (
	recordName = "hunt.json"
	runsName   = "runs"
)

// A tally has the counts of runs that a hunt prints.
type tally struct {
	Seeds   int `json:"seeds"`
	Invalid int `json:"invalid"`
	Vacuous int `json:"vacuous"`
	Unknown int `json:"unknown"`
	Failed  int `json:"failed"`
}

// A huntRecord sums up the hunt of a release, which may have been continued several times.
type huntRecord struct {
	tally
	Build   string        `json:"build"` // hash of the executable
	First   uint64        `json:"first"`
	Next    uint64        `json:"next"` // the seed at which the hunt continues
	Limit   time.Duration `json:"limit"`
	Elapsed time.Duration `json:"elapsed"`
	Faults  int           `json:"faults"` // verified injections
	// Ended has the hunting time at which each kept run had its result, by the run's name.
	Ended map[string]time.Duration `json:"ended,omitzero"`
}

func (h huntRecord) left() time.Duration { return (h.Limit - h.Elapsed).Round(time.Second) }

// checkRuns returns an error if the folder has a judged run that h lacks, since the time of that run is unknown.
func (h huntRecord) checkRuns(runs string) error {
	entries, _ := os.ReadDir(runs) // the hunt creates the folder
	for _, e := range entries {
		_, recorded := h.Ended[e.Name()]
		if _, err := os.Stat(filepath.Join(runs, e.Name(), store.ResultName)); err == nil && !recorded {
			return fmt.Errorf("%s: the run %s is not in %s, so its hunt was killed or still runs. Remove the release's folder, or pass another -store", runs, e.Name(), recordName)
		}
	}
	return nil
}

// hunt hunts r until its time is up or each of its bugs has a find, and updates its record.
func (b *benchmark) hunt(ctx context.Context, r release) error {
	build, err := hashOf(b.torture)
	if err != nil {
		return fmt.Errorf("-torture: %w", err)
	}
	dir := b.dir(r)
	record := huntRecord{Build: build, First: b.first, Next: b.first, Ended: map[string]time.Duration{}}
	if err := dir.Load(recordName, &record); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if record.Build != build || record.First != b.first {
		return fmt.Errorf("%s has a hunt of the build %s from seed %d, not of %s from seed %d. Pass another -store, or -hunt=false",
			dir, record.Build, record.First, build, b.first)
	}
	if err := record.checkRuns(dir.Path(runsName)); err != nil {
		return err
	}
	record.Limit = b.limit
	left := record.left()
	if left <= 0 {
		return nil
	}
	missing := b.withoutFind(r)
	if len(missing) == 0 {
		log.Printf("%s: each of its bugs has a find", r.name())
		return nil
	}
	if _, err := b.prepare(ctx, r); err != nil {
		return err
	}
	args := slices.Concat([]string{"hunt"}, r.subject.args, []string{"--keep-going", "--no-shrink", "--for", left.String(), "--first", fmt.Sprint(record.Next)})
	if len(r.subject.workloads) > 0 {
		args = append(args, "--workload", strings.Join(r.subject.workloads, ","))
	}
	witness, err := newWitness(dir.Path(runsName), dir.Path("histories"))
	if err != nil {
		return err
	}
	defer witness.remove()

	log.Printf("%s: hunting for %v", r.name(), left)
	hunting, end := context.WithCancel(ctx)
	go func() {
		awaitFinds(hunting, dir.Path(runsName), missing)
		end()
	}()
	var counts tally
	stop, started := witness.follow(), time.Now()
	decoded, failed := b.call(hunting, r, args, dir.Path(runsName), &counts)
	elapsed := time.Since(started)
	end()
	stop()
	seen, unread := witness.read()
	if !decoded { // the hunt has crashed, and its verdicts are lost
		counts = tally{Seeds: len(seen), Unknown: len(seen)}
	}
	for _, s := range seen {
		record.Faults += s.faults
		record.Next = max(record.Next, s.seed+1)
		if result, err := os.Stat(filepath.Join(dir.Path(runsName), s.name, store.ResultName)); err == nil {
			record.Ended[s.name] = record.Elapsed + result.ModTime().Sub(started)
		}
	}
	record.add(counts)
	record.Elapsed += elapsed
	return errors.Join(failed, unread, dir.Save(recordName, record))
}

// withoutFind returns the bugs of r that no stored hunt of its subject has found.
func (b *benchmark) withoutFind(r release) []bug {
	stored := new(report)
	for _, other := range releases {
		if other.subject.name == r.subject.name {
			_ = stored.judge(other, b.dir(other)) // a run that cannot be read is no find
		}
	}
	return filter(r.bugs, func(wanted bug) bool { return stored.rowOf(r, wanted).Find == nil })
}

// awaitFinds returns once the folder runs has a find for each of the missing bugs, or ctx has ended.
func awaitFinds(ctx context.Context, runs string, missing []bug) {
	judged := map[string]bool{}
	for len(missing) > 0 {
		select {
		case <-ctx.Done():
			return
		case <-time.After(time.Second):
		}
		entries, _ := os.ReadDir(runs) // the hunt creates the folder
		for _, e := range filter(entries, func(e fs.DirEntry) bool { return !judged[e.Name()] }) {
			dir := filepath.Join(runs, e.Name())
			head, _ := store.Dir(dir).ReadResult(store.Limits{})
			judged[e.Name()] = head.Verdict != "" // torture saves a result without one before it checks the history
			if head.Verdict != checker.Invalid.String() {
				continue
			}
			if r, err := openRun(dir); err == nil { // the report has the error
				causes, _ := attribute(r, missing)
				missing = filter(missing, func(b bug) bool { return causes[b.id] == "" })
			}
		}
	}
}

func (t *tally) add(more tally) {
	t.Seeds += more.Seeds
	t.Invalid += more.Invalid
	t.Vacuous += more.Vacuous
	t.Unknown += more.Unknown
	t.Failed += more.Failed
}

func hashOf(executable string) (string, error) {
	path, err := exec.LookPath(executable)
	if err != nil {
		return "", err
	}
	content, err := os.ReadFile(path)
	return fmt.Sprintf("%.6x", sha256.Sum256(content)), err
}
