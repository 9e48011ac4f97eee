package story

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/torture-harness/torture/histories"
)

// txRecord is a record of atomic commit.
type txRecord struct {
	Tx, For, Vote, Decision string
	Participants            []string
	Keys, Shared            []json.RawMessage
}

func transactionName(s *scene, id string) string { return s.alias("transaction", "T", id) }

// commitViolation tells two decisions that differ, and whether the first was a participant's own.
func commitViolation(s *scene) string {
	first := s.ops[0]
	if s.Kind == "AC2-reversed" && s.record(first) == "decide" && s.record(s.last) == "decide" {
		return s.reversal(first, s.last)
	}
	if s.Kind != "AC1-disagreement" || s.record(first) != "decide" || s.record(s.last) != "decide" {
		return ""
	}
	tx := s.field(first, "tx")
	told := fmt.Sprintf("%s decided to %s %s %s, but %s decided to %s it %s", s.actor(first), s.field(first, "decision"),
		transactionName(s, tx), s.at(first), s.actor(s.last), s.field(s.last, "decision"), s.at(s.last))
	promised := false
	for i, r := range records[txRecord](s, first-1, "vote", "decide") {
		if r.Tx == tx && r.Decision != "" {
			return told
		}
		promised = promised || r.Tx == tx && r.Vote == "yes" && s.node(i) == s.node(first)
	}
	if promised {
		told += "; " + s.node(first) + " had voted yes, and decided before the coordinator had recorded a decision"
	}
	return told
}

// reversal tells a node's two decisions, and whether another node had recorded the second before.
func (s *scene) reversal(i, j int) string {
	tx, second := s.field(i, "tx"), s.field(j, "decision")
	told := fmt.Sprintf("%s decided to %s %s %s, but ", s.actor(i), s.field(i, "decision"), transactionName(s, tx), s.at(i))
	if s.crashed(s.node(i), i, j) {
		told += "after its crash "
	}
	told += fmt.Sprintf("decided again, to %s it %s", second, s.at(j))
	for k, r := range records[txRecord](s, j-1, "decide") {
		if r.Tx == tx && r.Decision == second {
			return fmt.Sprintf("%s, as %s had %s", told, s.actor(k), s.at(k))
		}
	}
	return fmt.Sprintf("%s; no other node had recorded such a decision, so the %s appears first on %s", told, second, s.node(j))
}

// movedLock returns a remark if the events have a node that released a shard between its lock on
// the anomaly's key and its change of that key.
func (t *timeline) movedLock() string {
	for _, e := range t.events {
		if t.record(e.op) != "release" {
			continue
		}
		locked := map[string]bool{}
		for i, r := range records[txRecord](t.scene, t.end(), "locked", "apply") {
			switch {
			case t.node(i) != t.node(e.op) || !slices.ContainsFunc(r.Keys, func(k json.RawMessage) bool { return bare(k) == t.Key }):
			case i < e.op:
				locked[r.Tx] = t.record(i) == "locked"
			case locked[r.Tx] && t.record(i) == "apply":
				return fmt.Sprintf("so %s handed over key %s while %s had it locked, and applied the change only afterwards", t.node(i), t.Key, t.name(r.Tx))
			}
		}
	}
	return ""
}

// olderWaits returns a remark about the node at which a deadlocked transaction waits for a later one.
func (s *scene) olderWaits(txs []string) string {
	began := map[string]int{}
	for i, r := range records[txRecord](s, s.last, "begin", "wait") {
		switch {
		case s.record(i) == "begin":
			began[r.Tx] = i
		case slices.Contains(txs, r.Tx) && slices.Contains(txs, r.For) && began[r.Tx] < began[r.For]:
			return fmt.Sprintf("so %s let %s wait for %s, which began later", s.node(i), s.name(r.Tx), s.name(r.For))
		}
	}
	return ""
}

func commitLeadUp(s *scene) []Sentence {
	t, txs := timeline{scene: s}, s.ids("tx")
	for _, i := range s.ops { // a refusal does not name its transaction
		if next := s.begin(i) + 1; len(txs) == 0 && next < i && s.record(next) == "begin" && s.node(next) == s.node(i) {
			txs = append(txs, s.field(next, "tx"))
			t.add(i, "%s", s.answer(i))
		}
	}
	for i, r := range records[txRecord](s, s.end(), "begin", "wait", "locked", "vote", "decide", "apply") {
		if !slices.Contains(txs, r.Tx) || s.record(i) == "wait" && !slices.Contains(txs, r.For) {
			continue
		}
		if slices.ContainsFunc(slices.Concat(r.Keys, r.Shared), func(k json.RawMessage) bool { return bare(k) == s.Key }) {
			s.nodes = append(s.nodes, s.node(i))
		}
		if len(txs) == 1 || s.involves(i) || s.record(i) == "begin" || s.record(i) == "decide" && strings.HasPrefix(r.Tx, s.node(i)+".") {
			t.add(i, "%s", r.words(s, s.record(i)))
		}
	}
	for i := range s.end() + 1 {
		if s.h.Process(i).Client() && s.h.Type(i) == histories.OK && slices.Contains(txs, s.field(i, "tx")) && (!s.onlyClients() || len(txs) == 1) {
			t.add(i, "told the client that %s had committed", transactionName(s, s.field(i, "tx")))
		}
	}
	if key, err := strconv.ParseUint(s.Key, 10, 64); err == nil {
		start := t.start()
		t.addOwners(func(m shardMap, shard string) bool { return m.Ranges != nil && m.has(shard, key) })
		t.events = slices.DeleteFunc(t.events, func(e event) bool { return e.op < start })
	}
	if s.Kind == "answer-before-decision" {
		return t.sentence("", s.node(s.ops[0])+" had stored no such decision when it answered")
	}
	if s.Kind == "deadlock" {
		return t.sentence("", s.olderWaits(txs))
	}
	return t.sentence("", t.movedLock())
}

func (r txRecord) words(s *scene, record string) string {
	tx := transactionName(s, r.Tx)
	switch record {
	case "begin":
		return "began " + tx + " with " + list(r.Participants)
	case "wait":
		return "made " + tx + " wait for a lock of " + transactionName(s, r.For)
	case "locked":
		if len(r.Keys) == 0 {
			return "read-locked " + keys(r.Shared) + " for " + tx
		}
		if len(r.Shared) > 0 {
			return "write-locked " + keys(r.Keys) + " and read-locked " + keys(r.Shared) + " for " + tx
		}
		return "write-locked " + keys(r.Keys) + " for " + tx
	case "vote":
		return "voted " + r.Vote + " on " + tx
	case "decide":
		return "stored the decision to " + r.Decision + " " + tx
	}
	if r.Keys == nil {
		return "applied " + tx
	}
	return "applied " + tx + " to " + keys(r.Keys)
}

func keys(raw []json.RawMessage) string {
	if len(raw) == 0 {
		return "no key"
	}
	var all []string
	for _, k := range raw {
		all = append(all, "key "+bare(k))
	}
	return list(all)
}
