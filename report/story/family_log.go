package story

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/fact"
	"github.com/torture-harness/torture/internal/record"
)

// Raft and primary-replica replication have records with the same names. Those of one protocol have
// all fields of the other's, and so can stand for both.
var (
	logAppend   record.PrimaryAppend
	logApply    record.RaftApply
	logTruncate record.RaftTruncate
)

// appends returns the kind of record by which a node of the anomaly's protocol appends to its log.
func (s *scene) appends() record.Record {
	if slices.Contains(s.family.checkers, "chain") {
		return record.ChainAppend{}
	}
	return logAppend
}

// entry is as much as a record shows of an entry of a log.
type entry struct {
	idx int    // its position
	op  string // its name
}

// entryOf returns the entry that a record is about. For a record about a whole log, such as a
// snapshot, that is the last one.
func entryOf(r record.Record) entry {
	switch r := r.(type) {
	case record.PrimaryAppend:
		return entry{r.Idx, r.Op}
	case record.ChainAppend:
		return entry{r.Seq, r.Op}
	case record.RaftApply:
		return entry{int(r.Idx), r.Op}
	case record.RaftTruncate:
		return entry{idx: int(r.Idx)}
	case record.RaftSnapshot:
		return entry{idx: int(r.Idx)}
	case record.PrimaryHeld:
		return entry{idx: r.Idx}
	}
	return entry{}
}

// writeOf returns the write that a record shows as the only effect of its entry, if it does.
func writeOf(r record.Record) (write version, ok bool) {
	write.F = "write"
	switch r := r.(type) {
	case record.PrimaryAppend:
		write.Key, write.Value, ok = r.Does.Write()
	case record.RaftApply:
		write.Key, write.Value, ok = r.Does.Write()
	case record.ChainAppend:
		write.Key, write.Value, ok = r.Key, r.Value, r.F == write.F
	}
	return write, ok
}

// entryName returns the client's request that a log entry stands for.
func entryName(s *scene, id string) string {
	if _, term, ok := strings.Cut(id, ".term"); ok {
		return "the opening entry of term " + clip(term, 20)
	}
	if id == "noop" || id == "skipped" {
		return "an empty entry (“" + id + "”)"
	}
	for i := range s.h.Len() {
		if s.h.Process(i).Client() && s.h.Type(i) == histories.OK && !s.reads(i) && s.field(i, "op") == id {
			return s.request(i)
		}
	}
	for _, r := range s.records(s.h.Len()-1, s.appends(), logApply) {
		if write, ok := writeOf(r); ok && entryOf(r).op == id {
			return write.String()
		}
	}
	return "request " + clip(id, 40)
}

func logViolation(s *scene) string {
	first := s.ops[0]
	before, e := entryOf(s.recordAt(first, logApply)), entryOf(s.recordAt(s.last, logApply))
	copies, tooFew := fact.Copies.In(s.Facts)
	fork, forked := fact.Fork.In(s.Facts)
	switch {
	case s.Kind == "replica-gap" && len(s.ops) == 2 && s.is(first, logApply) && s.is(s.last, logApply):
		return fmt.Sprintf("%s applied %s as log entry %d %s, skipping entry %d", s.actor(s.last), s.name(e.op), e.idx, s.at(s.last), before.idx+1)
	case s.Kind == "under-replicated" && s.h.Process(s.last).Client() && tooFew:
		holders := "no node"
		if len(copies.Nodes) > 0 {
			holders = "only " + list(copies.Nodes)
		}
		return fmt.Sprintf("%s, when %s besides the primary had it on disk; the required number of such replicas is %d", s.call(s.last), holders, copies.Required)
	case s.Kind == "applied-unknown" && s.is(s.last, logApply):
		return fmt.Sprintf("%s had not yet stored %s in its own log when %s, which gets its entries from the primary, already applied it as entry %d %s",
			cmp.Or(s.leaderAt(s.last), "The primary"), s.name(e.op), s.actor(s.last), e.idx, s.at(s.last))
	case s.Kind == "state-machine-safety" && s.is(first, record.RaftSnapshot{}) && s.is(s.last, record.RaftSnapshot{}) && s.snapshot(first).Hash != s.snapshot(s.last).Hash:
		return s.oddSnapshot(first, s.last)
	case s.Kind == "divergence" && s.is(s.last, logApply) && forked:
		return fmt.Sprintf("%s applied %s as log entry %d %s, but had kept %s as the entry before it, where the primary has %s",
			s.actor(s.last), s.name(e.op), e.idx, s.at(s.last), s.name(fork.Replica), s.name(fork.Primary))
	case s.Kind == "lost-acknowledged-write" && fact.InNoLog.In(s.Facts) && s.proves(s.Ops[0]) && s.h.Process(s.Ops[0]).Client():
		return s.call(s.Ops[0]) + ", but it is in no node's log at the end" + s.promotedWithout(s.Ops[0])
	case s.Kind == "durability-lost" && s.is(first, record.RaftVote{}) && s.is(s.last, record.RaftVoted{}) && decode[record.RaftVoted](s.h.Value(s.last)).For == "":
		vote := decode[record.RaftVote](s.h.Value(first))
		return fmt.Sprintf("%s voted for %s in term %d %s, but after a crash its disk had no such vote", s.node(first), clip(string(vote.For), 40), vote.Term, s.at(first))
	case s.Kind == "overlapping-leases" && s.is(first, record.RaftLeader{}) && s.is(s.last, record.RaftLease{}):
		elected, lease := decode[record.RaftLeader](s.h.Value(first)), decode[record.RaftLease](s.h.Value(s.last))
		return fmt.Sprintf("%s still counted on its lease as the leader of term %d %s, although %s had been elected for term %d %s",
			s.node(s.last), lease.Term, s.at(s.last), s.node(first), elected.Term, s.at(first))
	}
	return ""
}

// leaderAt returns the node that had announced the lead in the highest term by op i, or "".
func (s *scene) leaderAt(i int) string {
	var l role
	for _, r := range s.roles {
		if r.op <= i && r.leads() && r.Term >= l.Term {
			l = r
		}
	}
	if l.node == "" {
		return ""
	}
	return s.mention(l.node, l)
}

// snapshot returns the record of a snapshot that op i is.
func (s *scene) snapshot(i int) record.RaftSnapshot { return decode[record.RaftSnapshot](s.h.Value(i)) }

// snapshotOrigin returns how the node of the snapshot in op i came by that state: "applied",
// "loaded" or "received".
func (s *scene) snapshotOrigin(i int) string {
	origin, idx := "received", entryOf(s.snapshot(i)).idx
	for j, r := range s.records(i-1, logApply, record.RaftSnapshot{}) {
		switch {
		case s.node(j) != s.node(i) || entryOf(r).idx != idx:
		case s.crashed(s.node(i), j, i):
			origin = "loaded"
		case s.is(j, logApply):
			origin = "applied"
		}
	}
	return origin
}

var snapshotVerbs = map[string]string{
	"applied":  "took a snapshot",
	"loaded":   "started again from a snapshot",
	"received": "installed a snapshot from another node",
}

// oddSnapshot tells a state in op j that was restored from a snapshot, and differs from that in op i.
func (s *scene) oddSnapshot(i, j int) string {
	origin := s.snapshotOrigin(j)
	if origin == "applied" {
		return ""
	}
	told := fmt.Sprintf("%s %s %s, and got another state than %s had after the same %s log entries",
		s.actor(j), snapshotVerbs[origin], s.at(j), s.actor(i), s.field(j, "idx"))
	if origin == "received" {
		told += "; snapshots are sent by the leader, which was " + cmp.Or(s.leaderAt(j), "not recorded")
	}
	return told
}

// promotedWithout returns a clause about the first node that took the lead without the write that
// op ack acknowledged, or "".
func (s *scene) promotedWithout(ack int) string {
	id, has := s.field(ack, "op"), map[string]bool{}
	for i, r := range s.records(s.last, logAppend, logApply, roleRecord{}) {
		n := s.node(i)
		has[n] = has[n] || entryOf(r).op == id
		if i > ack && s.is(i, roleRecord{}) && s.roleAt(n, i).leads() && !has[n] {
			return fmt.Sprintf("; %s became %s %s without having it", n, s.roleAt(n, i), s.at(i))
		}
	}
	return ""
}

func logLeadUp(s *scene) []Sentence {
	t := chronicle{scene: s}
	if s.is(s.last, record.RaftLeader{}, record.RaftLease{}, record.RaftVote{}, record.RaftVoted{}) {
		t.addElection()
	} else {
		t.addEntries()
	}
	t.addAnswers()
	t.addLeaders()
	return t.sentence("", t.unapplied()...)
}

// unapplied returns a remark if the node that answered a read had not applied the anomaly's write.
func (s *scene) unapplied() []string {
	id := s.field(s.ops[0], "op")
	if !s.reads(s.last) || !s.acknowledges(s.ops[0]) || id == "" {
		return nil
	}
	for i, r := range s.records(s.last, logApply, logAppend, record.RaftSnapshot{}) {
		stored := s.is(i, logAppend) && s.recorded[record.RaftCommit{}.Name()] // in Raft, that is not applied yet
		if s.node(i) == s.node(s.last) && (entryOf(r).op == id && !stored || s.is(i, record.RaftSnapshot{}) && i > s.first) {
			return nil
		}
	}
	return []string{s.node(s.last) + " had not applied the write by then"}
}

// addElection notes the votes in the anomaly's terms, or the leases if it is about one.
func (t *chronicle) addElection() {
	if slices.ContainsFunc(t.ops, func(i int) bool { return t.is(i, record.RaftLease{}) }) {
		previous := -1
		for i := range records[record.RaftLease](t.scene, t.first-1) {
			if t.node(i) == t.node(t.last) {
				previous = i
			}
		}
		t.addLeases(append([]int{previous}, t.ops...))
		return
	}
	terms := t.fields("term")
	for _, r := range t.roles {
		if r.op < t.last && r.Role.Role == "candidate" && slices.Contains(terms, fmt.Sprint(r.Term)) {
			t.add(r.op, "asked for votes in term %d", r.Term)
		}
	}
	for i, r := range t.records(t.last, record.RaftVote{}, record.RaftVoted{}) {
		switch r := r.(type) {
		case record.RaftVote:
			if slices.Contains(terms, fmt.Sprint(r.Term)) {
				t.add(i, "voted for %s in term %d", r.For, r.Term)
			}
		case record.RaftVoted:
			if slices.Contains(terms, fmt.Sprint(r.Term)) {
				t.add(i, "found on disk term %d with a vote for %s", r.Term, cmp.Or(r.For, "nobody"))
			}
		}
	}
}

// addLeases notes those of the ops that are leases.
func (t *chronicle) addLeases(ops []int) {
	for _, i := range ops {
		if i < 0 || !t.is(i, record.RaftLease{}) {
			continue
		}
		if left, err := time.ParseDuration(t.field(i, "left")); left > 0 {
			t.add(i, "counted on its lease for another %s", brief(left))
		} else if err == nil {
			t.add(i, "gave up its lease")
		}
	}
}

// positions returns the places in the log that the anomaly is about.
func (s *scene) positions() (all []int) {
	ids, gap := s.ids("op"), s.Kind == "gap" || s.Kind == "replica-gap"
	for i, r := range s.records(s.last, s.appends(), logApply, record.RaftSnapshot{}) {
		e := entryOf(r)
		switch at := e.idx; {
		case gap && i == s.last:
			return []int{at - 1, at}
		case at > 0 && !slices.Contains(all, at) && (s.proves(i) || nodeID.MatchString(e.op) && slices.Contains(ids, e.op)):
			all = append(all, at)
		}
	}
	return all
}

// addEntries notes what the first node and those of the anomaly did at its places in the log. It notes every
// node that logged an entry there, since a part of them would look like a broken quorum.
func (t *chronicle) addEntries() {
	positions, told, has := t.positions(), map[string]bool{}, map[string]int{}
	for i, r := range t.records(t.last, logAppend, logApply, record.PrimaryHeld{}, logTruncate, record.RaftSnapshot{}) {
		e, n := entryOf(r), t.node(i)
		deed := fmt.Sprint(r.Name(), e.idx, e.op)
		switch {
		case t.is(i, logTruncate, record.PrimaryHeld{}) && e.idx < has[n], t.is(i, logTruncate) && t.proves(i):
			has[n] = e.idx
			t.add(i, "dropped its log after entry %d", e.idx)
		case !slices.Contains(positions, e.idx) || t.is(i, logTruncate):
		case t.is(i, record.PrimaryHeld{}):
			if t.Kind == "under-replicated" || t.Kind == "durability-lost" {
				t.add(i, "had entry %d on disk", e.idx)
			}
		case t.is(i, record.RaftSnapshot{}):
			if t.is(t.last, record.RaftSnapshot{}) {
				t.add(i, "%s (up to entry %d, state hash %s)", snapshotVerbs[t.snapshotOrigin(i)], e.idx, clip(t.snapshot(i).Hash, 6))
			}
		default:
			has[n] = max(has[n], e.idx)
			verb := "applied"
			if t.is(i, logAppend) {
				verb = "logged"
			}
			firstToApply := !told[deed] && t.recorded[record.RaftCommit{}.Name()]
			if (t.is(i, logAppend) || firstToApply || t.involves(i)) && (e.op != "noop" || !t.onlyClients()) {
				told[deed] = true
				t.add(i, "%s %s as entry %d", verb, t.name(e.op), e.idx)
			}
		}
	}
}
