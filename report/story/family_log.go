package story

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/fact"
)

// entry is a record about a replicated log, or about who may write it.
type entry struct {
	Op, For, Left, Hash, F      string
	Idx, Seq, Seqs, Term, Epoch int
	Chain                       []string
	Key, Value                  json.RawMessage
	Does                        [][3]json.RawMessage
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
	for _, e := range records[entry](s, s.h.Len()-1, "append", "apply") {
		switch {
		case e.Op != id:
		case e.F == "write":
			return version{F: e.F, Key: e.Key, Value: e.Value}.String()
		case len(e.Does) == 1 && bare(e.Does[0][0]) == "w":
			return version{F: "write", Key: e.Does[0][1], Value: e.Does[0][2]}.String()
		}
	}
	return "request " + clip(id, 40)
}

func logViolation(s *scene) string {
	first := s.ops[0]
	before, e := decode[entry](s.h.Value(first)), decode[entry](s.h.Value(s.last))
	copies, tooFew := fact.Copies.In(s.Facts)
	fork, forked := fact.Fork.In(s.Facts)
	switch {
	case s.Kind == "replica-gap" && len(s.ops) == 2 && s.record(first) == "apply" && s.record(s.last) == "apply":
		return fmt.Sprintf("%s applied %s as log entry %d %s, skipping entry %d", s.actor(s.last), s.name(e.Op), e.Idx, s.at(s.last), before.Idx+1)
	case s.Kind == "under-replicated" && s.h.Process(s.last).Client() && tooFew:
		holders := "no node"
		if len(copies.Nodes) > 0 {
			holders = "only " + list(copies.Nodes)
		}
		return fmt.Sprintf("%s, when %s besides the primary had it on disk; the required number of such replicas is %d", s.call(s.last), holders, copies.Required)
	case s.Kind == "applied-unknown" && s.record(s.last) == "apply":
		return fmt.Sprintf("%s had not yet stored %s in its own log when %s, which gets its entries from the primary, already applied it as entry %d %s",
			cmp.Or(s.leaderAt(s.last), "The primary"), s.name(e.Op), s.actor(s.last), e.Idx, s.at(s.last))
	case s.Kind == "state-machine-safety" && s.record(first) == "snapshot" && s.record(s.last) == "snapshot" && before.Hash != e.Hash:
		return s.oddSnapshot(first, s.last)
	case s.Kind == "divergence" && s.record(s.last) == "apply" && forked:
		return fmt.Sprintf("%s applied %s as log entry %d %s, but had kept %s as the entry before it, where the primary has %s",
			s.actor(s.last), s.name(e.Op), e.Idx, s.at(s.last), s.name(fork.Replica), s.name(fork.Primary))
	case s.Kind == "lost-acknowledged-write" && fact.InNoLog.In(s.Facts) && s.proves(s.Ops[0]) && s.h.Process(s.Ops[0]).Client():
		return s.call(s.Ops[0]) + ", but it is in no node's log at the end" + s.promotedWithout(s.Ops[0])
	case s.Kind == "durability-lost" && s.record(first) == "vote" && s.record(s.last) == "voted" && e.For == "":
		return fmt.Sprintf("%s voted for %s in term %d %s, but after a crash its disk had no such vote", s.node(first), clip(before.For, 40), before.Term, s.at(first))
	case s.Kind == "overlapping-leases" && s.record(first) == "leader" && s.record(s.last) == "lease":
		return fmt.Sprintf("%s still counted on its lease as the leader of term %d %s, although %s had been elected for term %d %s",
			s.node(s.last), e.Term, s.at(s.last), s.node(first), before.Term, s.at(first))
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

// snapshotOrigin returns how the node of the snapshot in op i came by that state: "applied",
// "loaded" or "received".
func (s *scene) snapshotOrigin(i int) string {
	origin, idx := "received", decode[entry](s.h.Value(i)).Idx
	for j, e := range records[entry](s, i-1, "apply", "snapshot") {
		switch {
		case s.node(j) != s.node(i) || e.Idx != idx:
		case s.crashed(s.node(i), j, i):
			origin = "loaded"
		case s.record(j) == "apply":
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
	for i, e := range records[entry](s, s.last, "append", "apply", histories.RoleRecord) {
		n := s.node(i)
		has[n] = has[n] || e.Op == id
		if i > ack && s.record(i) == histories.RoleRecord && s.roleAt(n, i).leads() && !has[n] {
			return fmt.Sprintf("; %s became %s %s without having it", n, s.roleAt(n, i), s.at(i))
		}
	}
	return ""
}

func logLeadUp(s *scene) []Sentence {
	t := timeline{scene: s}
	if slices.Contains([]string{"leader", "lease", "vote", "voted"}, s.record(s.last)) {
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
	for i, e := range records[entry](s, s.last, "apply", "append", "snapshot") {
		stored := s.record(i) == "append" && s.recorded["commit"] // in Raft, that is not applied yet
		if s.node(i) == s.node(s.last) && (e.Op == id && !stored || s.record(i) == "snapshot" && i > s.first) {
			return nil
		}
	}
	return []string{s.node(s.last) + " had not applied the write by then"}
}

// addElection notes the votes in the anomaly's terms, or the leases if it is about one.
func (t *timeline) addElection() {
	if slices.ContainsFunc(t.ops, func(i int) bool { return t.record(i) == "lease" }) {
		previous := -1
		for i := range records[struct{}](t.scene, t.first-1, "lease") {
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
	for i, e := range records[entry](t.scene, t.last, "vote", "voted") {
		switch {
		case !slices.Contains(terms, fmt.Sprint(e.Term)):
		case t.record(i) == "vote":
			t.add(i, "voted for %s in term %d", e.For, e.Term)
		default:
			t.add(i, "found on disk term %d with a vote for %s", e.Term, cmp.Or(e.For, "nobody"))
		}
	}
}

// addLeases notes those of the ops that are leases.
func (t *timeline) addLeases(ops []int) {
	for _, i := range ops {
		if i < 0 || t.record(i) != "lease" {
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
	for i, e := range records[entry](s, s.last, "append", "apply", "snapshot") {
		switch at := e.Idx + e.Seq; {
		case gap && i == s.last:
			return []int{at - 1, at}
		case at > 0 && !slices.Contains(all, at) && (s.proves(i) || nodeID.MatchString(e.Op) && slices.Contains(ids, e.Op)):
			all = append(all, at)
		}
	}
	return all
}

// addEntries notes what the first node and those of the anomaly did at its places in the log.
func (t *timeline) addEntries() {
	positions, told, has := t.positions(), map[string]bool{}, map[string]int{}
	for i, e := range records[entry](t.scene, t.last, "append", "apply", "held", "truncate", "snapshot") {
		record, n := t.record(i), t.node(i)
		deed := fmt.Sprint(record, e.Idx, e.Op)
		switch {
		case (record == "truncate" || record == "held") && e.Idx < has[n], record == "truncate" && t.proves(i):
			has[n] = e.Idx
			t.add(i, "dropped its log after entry %d", e.Idx)
		case !slices.Contains(positions, e.Idx) || record == "truncate":
		case record == "held":
			if t.Kind == "under-replicated" || t.Kind == "durability-lost" {
				t.add(i, "had entry %d on disk", e.Idx)
			}
		case record == "snapshot":
			if t.record(t.last) == "snapshot" {
				t.add(i, "%s (up to entry %d, state hash %s)", snapshotVerbs[t.snapshotOrigin(i)], e.Idx, clip(e.Hash, 6))
			}
		default:
			has[n] = max(has[n], e.Idx)
			first := !told[deed] && (record == "append" || t.recorded["commit"])
			if (first || t.involves(i)) && (e.Op != "noop" || !t.onlyClients()) {
				told[deed] = true
				t.add(i, "%s %s as entry %d", map[string]string{"append": "logged", "apply": "applied"}[record], t.name(e.Op), e.Idx)
			}
		}
	}
}
