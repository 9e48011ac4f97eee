package matrix

import (
	"cmp"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/tally"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/run/compare"
)

// answer returns the answer of a run to a question.
func answer(s hunt.Seed, question string, promises bool) compare.Answer {
	if question != compare.Promises {
		return s.Compared.Answers[question]
	}
	a := compare.Answer{Ops: s.Compared.Ops, Why: s.Why}
	switch {
	case !promises:
		return compare.Answer{Holds: compare.Absent, Why: "the target promises nothing under this fault"}
	case s.Verdict == checker.Valid:
		a.Holds = compare.Yes
	case s.Verdict == checker.Invalid:
		a.Holds, a.Why = compare.No, "anomalies: "+strings.Join(s.Kinds, ", ")
	default:
		a.Holds = compare.Unknown
	}
	return a
}

// summarize returns the cell for some runs. promises reports whether the target promises
// something under the fault.
func summarize(runs []hunt.Seed, promises bool) compare.Cell {
	cell := compare.Cell{Answers: map[string]compare.Finding{}}
	var done []hunt.Seed
	for _, s := range runs {
		if s.Error != "" || s.Compared == nil {
			cell.Error = cmp.Or(cell.Error, s.Error)
			continue
		}
		done = append(done, s)
		cell.Seeds, cell.Ops = cell.Seeds+1, cell.Ops+s.Compared.Ops
		for _, p := range s.Permits {
			if !slices.Contains(cell.Permits, p) {
				cell.Permits = append(cell.Permits, p)
			}
		}
	}
	if len(done) == 0 {
		return cell
	}
	slices.Sort(cell.Permits)
	for _, q := range compare.Questions {
		cell.Answers[q.Name] = finding(done, q.Name, promises)
	}
	figures(&cell, done)
	return cell
}

// finding returns the answer of all runs to a question. One counterexample suffices for no.
func finding(runs []hunt.Seed, question string, promises bool) compare.Finding {
	var f compare.Finding
	for _, s := range runs {
		a := answer(s, question, promises)
		if a.Holds == compare.Yes || a.Holds == compare.No {
			f.Seeds, f.Ops = f.Seeds+1, f.Ops+a.Ops
		}
		if a.Holds == compare.No {
			f.Not++
		}
		if rank(a.Holds) > rank(f.Holds) {
			f.Holds, f.Of, f.Why, f.Seed = a.Holds, a.Of, a.Why, s.Seed
		}
	}
	if f.Holds != compare.No {
		f.Seed = 0
	}
	return f
}

// rank returns the weight of an answer: that of greater weight holds for several runs.
func rank(h compare.Holds) int {
	return map[compare.Holds]int{compare.Absent: 1, compare.Unknown: 2, compare.Yes: 3, compare.No: 4}[h]
}

// figures fills in the figures of all runs.
func figures(cell *compare.Cell, runs []hunt.Seed) {
	var healthy, faulty []compare.Phase
	var recovery, stale []time.Duration
	for _, s := range runs {
		c := s.Compared
		healthy, faulty, recovery = append(healthy, c.Healthy), append(faulty, c.Faulty), append(recovery, c.Recovery...)
		cell.Majority, cell.Minority = add(cell.Majority, c.Majority), add(cell.Minority, c.Minority)
		if c.Staleness != nil {
			if cell.Staleness == nil {
				cell.Staleness = &compare.Staleness{}
			}
			sum := cell.Staleness
			sum.Reads, sum.Stale, sum.Most = sum.Reads+c.Staleness.Reads, sum.Stale+c.Staleness.Stale, max(sum.Most, c.Staleness.Most)
			stale = append(stale, c.Staleness.P99)
		}
	}
	cell.Healthy, cell.Faulty = phase(healthy), phase(faulty)
	cell.Cures, cell.Recovery = len(recovery), median(recovery)
	if len(recovery) > 0 {
		cell.Slowest = slices.Max(recovery)
	}
	if cell.Staleness != nil {
		cell.Staleness.P99 = median(stale)
	}
}

// phase adds up the requests of several runs. The latencies are medians of those of the runs.
func phase(all []compare.Phase) (sum compare.Phase) {
	var p50, p99 []time.Duration
	for _, p := range all {
		sum.Asked, sum.OK = sum.Asked+p.Asked, sum.OK+p.OK
		if p.OK > 0 {
			p50, p99 = append(p50, p.P50), append(p99, p.P99)
		}
	}
	sum.P50, sum.P99 = median(p50), median(p99)
	return sum
}

func add(a, b compare.Side) compare.Side {
	return compare.Side{Reads: a.Reads + b.Reads, ReadsOK: a.ReadsOK + b.ReadsOK, Writes: a.Writes + b.Writes, WritesOK: a.WritesOK + b.WritesOK}
}

// median returns the median of all, or 0 if there are none.
func median(all []time.Duration) time.Duration {
	if len(all) == 0 {
		return 0
	}
	return tally.Quantile(slices.Sorted(slices.Values(all)), 0.5)
}

// A proof is a run that answers some questions with no.
type proof struct {
	seed      uint64
	sessions  bool // it is the seed's run with the model causal
	questions []string
}

// proofs returns the runs that prove all answers no of the cell. As few runs as possible are
// stored: each one proves most of the answers that remain.
func (v variant) proofs(cell compare.Cell, runs []hunt.Seed) (all []proof) {
	var open []string
	for _, q := range compare.Questions {
		switch f := cell.Answers[q.Name]; {
		case f.Holds != compare.No:
		case q.Name == compare.Causal && v.takesCausal():
			all = append(all, proof{f.Seed, true, []string{q.Name}})
		default:
			open = append(open, q.Name)
		}
	}
	for len(open) > 0 {
		var best proof
		for _, s := range runs {
			refuted := slices.DeleteFunc(slices.Clone(open), func(q string) bool { return !refutes(s, q) })
			if len(refuted) > len(best.questions) {
				best = proof{seed: s.Seed, questions: refuted}
			}
		}
		all = append(all, best)
		open = slices.DeleteFunc(open, func(q string) bool { return slices.Contains(best.questions, q) })
	}
	return all
}

// refutes reports whether a run answers a question with no. It is called only for questions that
// the cell answers with no.
func refutes(s hunt.Seed, question string) bool {
	return s.Compared != nil && s.Error == "" && answer(s, question, true).Holds == compare.No
}

// prove notes that the run s, which is stored in dir, proves the cell's answers to some questions.
func prove(cell *compare.Cell, questions []string, s hunt.Seed, dir string) {
	for _, q := range questions {
		f, a := cell.Answers[q], answer(s, q, true)
		f.Seed, f.Run, f.Why, f.Drawing, f.Check = s.Seed, dir, a.Why, a.Drawing, []string{dir}
		if a.Check != nil {
			f.Check = append([]string{filepath.Join(dir, store.HistoryName+".zst")}, a.Check...)
		}
		cell.Answers[q] = f
	}
}

// reuse returns the directory of the run that r asks for, if this program has stored it already.
// It removes an incomplete run of the same name, and returns "".
func reuse(r hunt.Request) (dir string, err error) {
	dir = filepath.Join(r.Store, r.Manifest.ID)
	if _, err := os.Lstat(dir); err != nil {
		return "", nil
	}
	var m store.Manifest
	text, err := os.ReadFile(filepath.Join(dir, store.ManifestName))
	if err == nil {
		err = json.Unmarshal(text, &m)
	}
	if _, lost := os.Stat(filepath.Join(dir, store.HistoryName+".zst")); err == nil && lost == nil && m.Build == conduct.Build() {
		return dir, nil
	}
	return "", os.RemoveAll(dir)
}
