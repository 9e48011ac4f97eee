package story

import (
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/internal/fact"
	"github.com/torture-harness/torture/internal/record"
)

func chainViolation(s *scene) string {
	first, by := s.ops[0], s.field(s.last, "by")
	read := func() string {
		return fmt.Sprintf("%s served %s %s", s.names([]string{by}, s.last), s.request(s.last), s.at(s.last))
	}
	left, leased := fact.LeaseLeft.In(s.Facts)
	lacking, _ := fact.Lacking.In(s.Facts)
	switch {
	case s.Kind == "applied-twice":
		return s.storedTwice()
	case lacking != "" && s.h.Process(s.last).Client() && len(s.positions()) == 0:
		return fmt.Sprintf("%s, although no node of the chain had stored it on disk yet, not even %s", s.call(s.last), s.names([]string{lacking}, s.last))
	case lacking != "" && s.h.Process(s.last).Client():
		return fmt.Sprintf("%s, although %s had not stored it yet", s.call(s.last), s.names([]string{lacking}, s.last))
	case leased && s.is(first, record.ChainLease{}) && s.is(s.last, record.Chain{}):
		return fmt.Sprintf("%s removed %s from the chain %s without waiting for its lease, which was valid for another %s",
			s.actor(s.last), s.actor(first), s.at(s.last), rounded(left))
	case s.Kind == "update-propagation" && s.field(s.last, "op") == "skipped":
		return fmt.Sprintf("%s skipped log entry %s %s, which its predecessor in the chain did not have yet", s.actor(s.last), s.field(s.last, "seq"), s.at(s.last))
	case by == "" || !s.reads(s.last):
	case s.Kind == "answer-not-at-tail":
		return read() + ", although it was not the tail"
	case fact.Uncommitted.In(s.Facts):
		return read() + " from a log that included entry " + s.field(s.last, "seq") + ", which had not reached the tail yet"
	case s.Kind == "stale-epoch-answer":
		return read() + " by the chain of epoch " + s.field(s.last, "epoch") + ", although that chain had been replaced before the request"
	case fact.BehindAck.In(s.Facts):
		return fmt.Sprintf("%s from a log that ended at entry %s and lacked %s, which had been acknowledged before the request", read(), s.field(s.last, "seq"), s.request(first))
	}
	return ""
}

// storedTwice returns a sentence about the first node that stored the anomaly's request at two
// positions of its log, or "" if no node did.
func (s *scene) storedTwice() string {
	ids, positions, earlier := s.ids("op"), s.fields("seq"), map[string]int{}
	for i, e := range records[record.ChainAppend](s, s.last) {
		if !slices.Contains(ids, e.Op) || !slices.Contains(positions, fmt.Sprint(e.Seq)) {
			continue
		}
		if at := earlier[s.node(i)]; at > 0 && at < e.Seq {
			return fmt.Sprintf("%s stored %s as log entry %d %s, although it had stored the same request as entry %d; %s committed both",
				s.actor(i), s.name(e.Op), e.Seq, s.at(i), at, s.actor(s.last))
		}
		earlier[s.node(i)] = e.Seq
	}
	return ""
}

func chainLeadUp(s *scene) []Sentence {
	t, positions := chronicle{scene: s}, s.positions()
	early, stored := s.field(s.last, "op"), map[string]bool{}
	for i, e := range records[record.ChainAppend](s, s.h.Len()-1) {
		switch {
		case i > s.last:
			if s.Kind == "ack-before-tail" && e.Op == early && !stored[s.node(i)] {
				stored[s.node(i)] = true
				t.add(i, "stored %s, after the acknowledgement", s.name(e.Op))
			}
		case !slices.Contains(positions, e.Seq):
		case e.Op == "skipped":
			t.add(i, "skipped entry %d", e.Seq)
		default:
			t.add(i, "stored %s as entry %d", s.name(e.Op), e.Seq)
		}
	}
	t.addAnswers()
	t.addLeases(s.ops)
	start, current := t.start(), 0
	for i := range records[record.Chain](s, start) {
		current = i
	}
	for i, r := range s.records(s.last, record.Chain{}, record.ChainSnapshot{}) {
		if i < current {
			continue
		}
		switch r := r.(type) {
		case record.Chain:
			t.add(i, "set the chain to %s (epoch %d)", strings.Join(nodeNames(r.Chain), " → "), r.Epoch)
		case record.ChainSnapshot:
			if s.involves(i) {
				t.add(i, "joined with a copied log of length %d", r.Seqs)
			}
		}
	}
	return t.sentence("")
}
