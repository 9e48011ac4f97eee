package story

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/record"
)

// commitRecords are the kinds of records of atomic commit.
var commitRecords = []record.Record{
	record.CommitBegin{}, record.CommitWait{}, record.CommitLocked{}, record.CommitVote{}, record.CommitDecide{}, record.CommitApply{},
}

// transactionOf returns the transaction of a record of atomic commit, and the keys that the record
// locks or changes.
func transactionOf(r record.Record) (tx string, written, shared record.Keys) {
	switch r := r.(type) {
	case record.CommitBegin:
		return r.Tx, nil, nil
	case record.CommitWait:
		return r.Tx, nil, nil
	case record.CommitLocked:
		return r.Tx, r.Keys, r.Shared
	case record.CommitVote:
		return r.Tx, nil, nil
	case record.CommitDecide:
		return r.Tx, nil, nil
	case record.CommitApply:
		return r.Tx, r.Keys, nil
	}
	return "", nil, nil
}

func transactionName(s *scene, id string) string { return s.alias("transaction", "T", id) }

// commitViolation tells two decisions that differ, and whether the first was a participant's own.
func commitViolation(s *scene) string {
	first := s.ops[0]
	if s.Kind == "AC2-reversed" && s.is(first, record.CommitDecide{}) && s.is(s.last, record.CommitDecide{}) {
		return s.reversal(first, s.last)
	}
	if s.Kind != "AC1-disagreement" || !s.is(first, record.CommitDecide{}) || !s.is(s.last, record.CommitDecide{}) {
		return ""
	}
	tx := s.field(first, "tx")
	told := fmt.Sprintf("%s decided to %s %s %s, but %s decided to %s it %s", s.actor(first), s.field(first, "decision"),
		transactionName(s, tx), s.at(first), s.actor(s.last), s.field(s.last, "decision"), s.at(s.last))
	promised := false
	for i, r := range s.records(first-1, record.CommitVote{}, record.CommitDecide{}) {
		switch r := r.(type) {
		case record.CommitDecide:
			if r.Tx == tx {
				return told
			}
		case record.CommitVote:
			promised = promised || r.Tx == tx && r.Vote == "yes" && s.node(i) == s.node(first)
		}
	}
	if promised {
		told += "; " + s.node(first) + " had voted yes, and decided before the coordinator had recorded a decision"
	}
	return told
}

// reversal returns a sentence about the two contradicting decisions of one node, in the ops i
// and j. It names another node that had recorded the later decision first, if there is one.
func (s *scene) reversal(i, j int) string {
	tx, second := s.field(i, "tx"), s.field(j, "decision")
	told := fmt.Sprintf("%s decided to %s %s %s, but ", s.actor(i), s.field(i, "decision"), transactionName(s, tx), s.at(i))
	if s.crashed(s.node(i), i, j) {
		told += "after its crash "
	}
	told += fmt.Sprintf("decided again, to %s it %s", second, s.at(j))
	for k, r := range records[record.CommitDecide](s, j-1) {
		if r.Tx == tx && r.Decision == second {
			return fmt.Sprintf("%s, as %s had %s", told, s.actor(k), s.at(k))
		}
	}
	return fmt.Sprintf("%s; no other node had recorded such a decision, so the %s appears first on %s", told, second, s.node(j))
}

// movedLock returns a remark if the events have a node that released a shard between its lock on
// the anomaly's key and its change of that key.
func (t *chronicle) movedLock() string {
	for _, e := range t.events {
		if !t.is(e.op, record.ShardRelease{}) {
			continue
		}
		locked := map[string]bool{}
		for i, r := range t.records(t.end(), record.CommitLocked{}, record.CommitApply{}) {
			tx, written, _ := transactionOf(r)
			switch {
			case t.node(i) != t.node(e.op) || !slices.Contains(written, t.Key):
			case i < e.op:
				locked[tx] = t.is(i, record.CommitLocked{})
			case locked[tx] && t.is(i, record.CommitApply{}):
				return fmt.Sprintf("so %s handed over key %s while %s had it locked, and applied the change only afterwards", t.node(i), t.Key, t.name(tx))
			}
		}
	}
	return ""
}

// olderWaits returns a remark about the node at which a deadlocked transaction waits for a later one.
func (s *scene) olderWaits(txs []string) string {
	began := map[string]int{}
	for i, r := range s.records(s.last, record.CommitBegin{}, record.CommitWait{}) {
		switch r := r.(type) {
		case record.CommitBegin:
			began[r.Tx] = i
		case record.CommitWait:
			if slices.Contains(txs, r.Tx) && slices.Contains(txs, r.For) && began[r.Tx] < began[r.For] {
				return fmt.Sprintf("so %s let %s wait for %s, which began later", s.node(i), s.name(r.Tx), s.name(r.For))
			}
		}
	}
	return ""
}

func commitLeadUp(s *scene) []Sentence {
	t, txs := chronicle{scene: s}, s.ids("tx")
	for _, i := range s.ops { // a refusal does not name its transaction
		if next := s.begin(i) + 1; len(txs) == 0 && next < i && s.is(next, record.CommitBegin{}) && s.node(next) == s.node(i) {
			txs = append(txs, s.field(next, "tx"))
			t.add(i, "%s", s.answer(i))
		}
	}
	for i, r := range s.records(s.end(), commitRecords...) {
		tx, written, shared := transactionOf(r)
		if wait, waits := r.(record.CommitWait); !slices.Contains(txs, tx) || waits && !slices.Contains(txs, wait.For) {
			continue
		}
		if slices.Contains(written, s.Key) || slices.Contains(shared, s.Key) {
			s.nodes = append(s.nodes, s.node(i))
		}
		byCoordinator := s.is(i, record.CommitBegin{}) || s.is(i, record.CommitDecide{}) && strings.HasPrefix(tx, s.node(i)+".")
		if len(txs) == 1 || s.involves(i) || byCoordinator {
			t.add(i, "%s", s.commitStep(r))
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

// commitStep returns what a node did by a record of atomic commit.
func (s *scene) commitStep(r record.Record) string {
	id, written, shared := transactionOf(r)
	tx := transactionName(s, id)
	switch r := r.(type) {
	case record.CommitBegin:
		return "began " + tx + " with " + list(nodeNames(r.Participants))
	case record.CommitWait:
		return "made " + tx + " wait for a lock of " + transactionName(s, r.For)
	case record.CommitLocked:
		if len(written) == 0 {
			return "read-locked " + keys(shared) + " for " + tx
		}
		if len(shared) > 0 {
			return "write-locked " + keys(written) + " and read-locked " + keys(shared) + " for " + tx
		}
		return "write-locked " + keys(written) + " for " + tx
	case record.CommitVote:
		return "voted " + r.Vote + " on " + tx
	case record.CommitDecide:
		return "stored the decision to " + r.Decision + " " + tx
	}
	if written == nil {
		return "applied " + tx
	}
	return "applied " + tx + " to " + keys(written)
}

func keys(names record.Keys) string {
	if len(names) == 0 {
		return "no key"
	}
	var all []string
	for _, name := range names {
		all = append(all, "key "+clip(name, 70))
	}
	return list(all)
}
