package run

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// This file adapts shrinking to the nodes of --bin, whose runs are slow and may not repeat.

// uncertainTrials is the number of times that shrinking plays a schedule if its history may differ each time.
const uncertainTrials = 3

// programPartsMax is shrinker.partsMax for a program. Each try starts all processes anew, and a shorter pause makes a run no easier to read.
const programPartsMax = 2

// guessesMax is the number of anomalies from which shrinking takes guesses.
const guessesMax = 3

// beginWithGuesses tries the schedules that the anomalies suggest, since each try of a program takes long. Then it sets
// s.trials. A program in virtual time may depend on a source of chance that the tracer does not control.
func (s *shrinker) beginWithGuesses(virtualTime bool) {
	whole := s.best
	if virtualTime {
		s.trials = 1
	}
	anomalies := slices.DeleteFunc(slices.Clone(whole.Result.Anomalies), func(a checker.Anomaly) bool { return len(a.Ops) == 0 })
	slices.SortStableFunc(anomalies, func(a, b checker.Anomaly) int { return cmp.Compare(slices.Max(a.Ops), slices.Max(b.Ops)) })
	for _, g := range guessesFor(whole.History, anomalies[:min(len(anomalies), guessesMax)]) {
		if s.fails(g.schedule(whole.History)) {
			break
		}
	}
	again, _, _ := s.play(s.best.Manifest, s.best.Script) // after an error, the histories differ
	if s.ctx.Err() == nil && !sameOps(again, s.best.History) {
		s.trials = uncertainTrials
	}
	if s.trials == 1 {
		s.played = map[playID]playOutcome{}
	}
}

// A playID is the digest of a manifest and a script.
type playID [sha256.Size]byte

// A playOutcome has the history and the result of a script.
type playOutcome struct {
	history histories.History
	result  checker.Result
}

// playedOpsMax is the length of the longest history that shrinking keeps. The search returns mostly to short scripts.
const playedOpsMax = 500

// play returns the history and the result of script. If the runs of a program repeat, it plays each short script only once.
func (s *shrinker) play(m store.Manifest, script []histories.Op) (histories.History, checker.Result, error) {
	if s.played == nil {
		return s.simulate(m, script)
	}
	text := []byte(histories.Encode(m))
	for _, op := range script {
		text = histories.AppendJSON(text, op)
	}
	id := playID(sha256.Sum256(text))
	if p, ok := s.played[id]; ok {
		return p.history, p.result, nil
	}
	h, r, err := s.simulate(m, script)
	if err == nil && h.Len() <= playedOpsMax {
		s.played[id] = playOutcome{h, r}
	}
	return h, r, err
}

// firstAnomalyTime returns the time at which the first anomaly of s.best is complete, or 0 if an anomaly names no op.
// A run that ends earlier rarely fails, so the slow tries of a program are better spent elsewhere.
func (s *shrinker) firstAnomalyTime() histories.Time {
	first := s.end()
	for _, a := range s.best.Result.Anomalies {
		if len(a.Ops) == 0 {
			return 0
		}
		first = min(first, s.best.History.Time(slices.Max(a.Ops)))
	}
	return first
}

// A guess is a part of a history's schedule: the faults up to the op last, and those operations up to it that keep accepts.
type guess struct {
	last int
	keep func(invocation histories.Op) bool
}

// guessesFor returns the guesses for anomalies of h, the smallest first: their own operations, those on their keys,
// and all that precede the first anomaly.
func guessesFor(h histories.History, anomalies []checker.Anomaly) (guesses []guess) {
	for _, a := range anomalies {
		guesses = append(guesses, guess{slices.Max(a.Ops), func(op histories.Op) bool {
			return slices.Contains(a.Ops, op.Index) || slices.Contains(a.Ops, h.Pair(op.Index))
		}})
	}
	for _, a := range anomalies {
		if a.Key != "" {
			guesses = append(guesses, guess{h.Len() - 1, func(op histories.Op) bool { return usesKey(op, a.Key) }})
		}
	}
	if len(anomalies) > 0 {
		guesses = append(guesses, guess{slices.Max(anomalies[0].Ops), func(histories.Op) bool { return true }})
	}
	return guesses
}

// schedule returns the script of g and its end. Up to its last op, the script also has the final operations that change something.
func (g guess) schedule(h histories.History) (script []histories.Op, end histories.Time) {
	const margin = 100 * time.Millisecond // the anomaly may show a little later
	script = slices.DeleteFunc(Schedule(h), func(op histories.Op) bool {
		closes := op.Final && !gen.ReadOnly(op)
		return op.Index > g.last || op.Process.Client() && !closes && !g.keep(op)
	})
	return script, h.Time(g.last).Add(margin)
}

// usesKey reports whether op, or one of its steps, has the key with this JSON text.
func usesKey(op histories.Op, key string) bool {
	uses := string(op.Key) == key
	jsontext.Elements(op.Value, func(step []byte) {
		parts, _ := jsontext.Parts(step)
		uses = uses || string(parts[1]) == key
	})
	return uses
}

func sameOps(a, b histories.History) bool {
	for i := range min(a.Len(), b.Len()) {
		if !bytes.Equal(histories.AppendJSON(nil, a.At(i)), histories.AppendJSON(nil, b.At(i))) {
			return false
		}
	}
	return a.Len() == b.Len()
}
