package all

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/recovery"
	"github.com/torture-harness/torture/internal/hunt/stall"
	"github.com/torture-harness/torture/internal/testaid/short"
)

// afterValidRound returns the baseline of a soak whose first round has met a correct store.
func (s subject) afterValidRound(t *testing.T) stall.Baseline {
	t.Helper()
	first, b := s.run(t, behaviour{}), stall.Baseline{}
	if first.Verdict != checker.Valid {
		t.Fatal(first)
	}
	b.Add(first.Result)
	return b
}

// An invalid or unknown round fails a soak by itself. A vacuous one must count as a stall.
func TestSoakNoticesABrokenStore(t *testing.T) {
	short.Skip(t, "many whole runs")
	eachSubject(t, func(t *testing.T, s subject) {
		b := s.afterValidRound(t)
		stores := map[string]behaviour{
			"refuses all writes": {answer: answering(histories.Fail, "read-only", func(op histories.Op) bool { return !gen.ReadOnly(op) })},
		}
		for _, broken := range brokenStores {
			if broken.exempt[s.Workload] == "" {
				stores[broken.name] = broken.behaviour
			}
		}
		for name, store := range stores {
			if o := s.run(t, store); o.Verdict == checker.Vacuous && !b.StoodStill(o.Result) {
				t.Errorf("%s: %v", name, o)
			}
		}
	})
}

func TestLightRoundIsNoStall(t *testing.T) {
	vacuous := 0
	eachSubject(t, func(t *testing.T, s subject) {
		b := s.afterValidRound(t)
		s.TimeLimit = 4 * time.Second
		for _, s.Rate = range []float64{1, 3, 6, 10, 15} {
			o := s.run(t, behaviour{})
			if o.Verdict != checker.Vacuous {
				continue
			}
			if vacuous++; b.StoodStill(o.Result) {
				t.Errorf("rate %v: %v", s.Rate, o)
			}
		}
	})
	if vacuous == 0 {
		t.Error("no round was too light for a verdict")
	}
}

// A round compares its canaries with its own start. So it is valid at a store that has failed most writes since an earlier round.
func TestSoakComparesRounds(t *testing.T) {
	short.Skip(t, "many whole runs")
	eachSubject(t, func(t *testing.T, s subject) {
		s.Rate = 400
		failing := func(share float64) behaviour {
			r := rand.New(rand.NewPCG(s.Seed, 5))
			return behaviour{answer: answering(histories.Fail, "busy", func(op histories.Op) bool { return !op.Final && r.Float64() < share })}
		}
		healthy, ill := s.run(t, behaviour{}), s.run(t, failing(0.75))
		if ill.Verdict != checker.Valid {
			return // it fails the soak by itself
		}
		load, heavier := recovery.Load{Rate: 100}, recovery.Load{Rate: 200}
		for name, c := range map[string]struct {
			first outcome
			next  recovery.Load
			stall bool
		}{"after a healthy round": {healthy, load, true}, "from the first round on": {ill, load, false}, "under a heavier load": {healthy, heavier, false}} {
			var rounds recovery.Rounds
			if loss := rounds.Compare(load, c.first.Result) + rounds.Compare(c.next, ill.Result); (loss != "") != c.stall {
				t.Errorf("%s: %q", name, loss)
			}
		}
	})
}
