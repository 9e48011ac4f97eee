package workload

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
)

// An overlap reports whether a defect of isolation could have shown in the transaction t. others were
// in progress when t began.
type overlap func(t footprint, others []footprint) bool

// isolation returns the rule of a defect of isolation. kind is that of its anomaly, and model is a
// common one that forbids it. A workload without a model forbids all of its defects.
func isolation(kind, model string, needed overlap) rule {
	return func(e *evidence) (bool, string) {
		var flags []string
		if e.Model != "" && !e.forbids(kind) {
			if e.violates(guarantee{model: model}) {
				return false, notKept
			}
			flags = append(flags, "--model "+model)
		}
		if !needed.occursIn(e.h, e.traits.footprint) {
			flags = append(flags, fmt.Sprintf("--clients %d --rate 1e6", 2*max(e.Clients, 5)))
		}
		return flags == nil, strings.Join(flags, " ")
	}
}

// couldReadDirty reports whether a reads a key that b writes twice, or writes and rolls back.
func couldReadDirty(a, b footprint) bool { return a.committed && shares(a.reads, b.transient) }

// couldLoseUpdate reports whether a and b both read some key, and then write it.
func couldLoseUpdate(a, b footprint) bool {
	return shares(common(a.reads, a.writes), common(b.reads, b.writes))
}

// couldSkewReads reports whether a reads two keys that b writes.
func couldSkewReads(a, b footprint) bool { return len(common(a.reads, b.ordered)) > 1 }

// couldSkewWrites reports whether a and b write different keys, and each reads a key that the other writes.
func couldSkewWrites(a, b footprint) bool {
	return shares(a.reads, b.ordered) && shares(b.reads, a.ordered) && !shares(a.writes, b.writes)
}

// A footprint has the keys that a transaction touches, each once.
type footprint struct {
	reads     []string // read before the transaction wrote them
	writes    []string
	ordered   []string // writes whose place among the versions of the key can be inferred
	transient []string // writes that the transaction replaces, or rolls back
	committed bool
	end       int // index of the completion
}

// txnFootprint returns the footprint of a transaction on lists, or on registers that are written once.
func txnFootprint(op histories.Op) (t footprint) {
	for _, m := range microOps(op) {
		switch written := slices.Contains(t.writes, m.key); {
		case m.f != "r" && written:
			t.transient = append(t.transient, m.key)
		case m.f != "r":
			t.writes = append(t.writes, m.key)
		case !written && !slices.Contains(t.reads, m.key):
			t.reads = append(t.reads, m.key)
		}
	}
	t.ordered = t.writes
	return t
}

// registerFootprint is txnFootprint for registers, where only a read shows which value a write replaces.
func registerFootprint(op histories.Op) footprint {
	t := txnFootprint(op)
	t.ordered = common(t.reads, t.writes)
	return t
}

func bankFootprint(op histories.Op) (t footprint) {
	var transfer struct{ From, To json.RawMessage }
	var accounts []json.RawMessage
	if json.Unmarshal(op.Value, &accounts) != nil && json.Unmarshal(op.Value, &transfer) == nil {
		both := []string{string(transfer.From), string(transfer.To)}
		return footprint{reads: both, writes: both, ordered: both}
	}
	for _, a := range accounts {
		t.reads = append(t.reads, string(a))
	}
	return t
}

func common(a, b []string) []string {
	return slices.DeleteFunc(slices.Clone(a), func(key string) bool { return !slices.Contains(b, key) })
}

func shares(a, b []string) bool {
	return slices.ContainsFunc(a, func(key string) bool { return slices.Contains(b, key) })
}

// inPair returns the condition that two transactions overlap and fit shape in either order. One of
// them may have been aborted, since that is how a database prevents an anomaly.
func inPair(shape func(a, b footprint) bool) overlap {
	return func(t footprint, others []footprint) bool {
		return slices.ContainsFunc(others, func(u footprint) bool { return (t.committed || u.committed) && (shape(t, u) || shape(u, t)) })
	}
}

// couldFork reports whether t and another reader overlap two independent writers of keys that both read.
func couldFork(t footprint, others []footprint) bool {
	for i, reader := range others {
		keys := common(t.reads, reader.reads)
		if len(keys) < 2 || !t.committed || !reader.committed {
			continue
		}
		var writers []footprint
		for j, w := range others {
			if j == i || !w.committed || !shares(w.ordered, keys) {
				continue
			}
			if slices.ContainsFunc(writers, func(v footprint) bool { return !shares(v.writes, w.writes) }) {
				return true
			}
			writers = append(writers, w)
		}
	}
	return false
}

// overlapMax is the number of transactions in progress with which a new one is compared.
const overlapMax = 32

// occursIn reports whether some transactions of h overlap in this way.
func (o overlap) occursIn(h histories.History, footprintOf func(histories.Op) footprint) bool {
	var running []footprint
	for s := range h.Spans() {
		if s.Outcome != histories.OK && !aborted(h, s) {
			continue
		}
		t := footprintOf(h.At(s.Begin))
		if t.end, t.committed = s.End, s.Outcome == histories.OK; !t.committed {
			t.transient = t.writes
		}
		running = slices.DeleteFunc(running[max(0, len(running)-overlapMax):], func(u footprint) bool { return u.end < s.Begin })
		if o(t, running) {
			return true
		}
		running = append(running, t)
	}
	return false
}

// aborted reports whether a call has failed at a node that serves it.
func aborted(h histories.History, s histories.Span) bool {
	return s.Outcome == histories.Fail && !strings.HasPrefix(h.Error(s.End), histories.NotReceived) && h.Error(s.End) != string(system.NotLeader)
}
