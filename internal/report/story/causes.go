package story

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/histories/record"
)

// cause returns a remark on what follows from the steps for the anomaly's kind, or "".
func (t *trace) cause() string {
	s, first, n := t.scene, t.ops[0], t.node(t.last)
	decisions := func(before int, but string) []int {
		return find(s, before-1, func(_ int, r record.CommitDecide) bool { return t.follows(r.Tx) && r.Decision != but })
	}
	switch s.Kind {
	case "AC1-disagreement":
		votes := find(s, first, func(i int, r record.CommitVote) bool {
			return t.follows(r.Tx) && r.Vote == "yes" && s.node(i) == s.node(first)
		})
		return t.say(votes != nil && decisions(first, "") == nil, "%s had voted yes, and decided before the coordinator had recorded a decision", s.node(first))
	case "AC2-reversed":
		return t.say(decisions(s.last, s.field(first, "decision")) == nil, "no other node had recorded such a decision, so the %s appears first on %s", s.field(s.last, "decision"), n)
	case "answer-before-decision":
		return s.node(first) + " had stored no such decision when it answered"
	case "deadlock":
		return t.olderWaits()
	case "id-reused", "order-gap":
		return s.outOfTurn()
	case "duplicate-effect":
		return t.betweenEffects()
	case "applied-twice":
		stored := find(s, s.last, func(i int, r record.ChainAppend) bool {
			return t.follows(r.Op) && slices.Contains(s.fields("seq"), s.field(i, "seq"))
		})
		for k, i := range stored {
			if j := slices.IndexFunc(stored[:k], func(j int) bool { return s.node(j) == s.node(i) && s.field(j, "seq") != s.field(i, "seq") }); j >= 0 {
				return fmt.Sprintf("so %s stored it as entry %s, although it had stored the same request as entry %s", s.actor(i), s.field(i, "seq"), s.field(stored[j], "seq"))
			}
		}
	case "lost-acknowledged-write":
		if !s.inNoLog() {
			return ""
		}
		for _, r := range s.roles {
			if id := s.field(s.Ops[0], "op"); id != "" && s.Ops[0] < r.op && r.op <= s.last && r.leads() && !s.delivered(id, r.op) {
				return fmt.Sprintf("%s became %s %s without having the write", r.node, r, s.at(r.op))
			}
		}
	case "state-machine-safety":
		if is[record.RaftSnapshot](s, s.last) && s.snapshotOrigin(s.last) == "received" {
			return "snapshots are sent by the leader, which was " + cmp.Or(s.leaderAt(s.last), "not recorded")
		}
	case "two-owners":
		for _, i := range s.ops {
			r, _ := s.recordAt(i).(record.ShardOwn)
			if owner := string(t.maps[r.Epoch].Assign[r.Shard]); owner != "" && owner != s.node(i) {
				return fmt.Sprintf("%s went against the map of epoch %d, which gives %s to %s", s.node(i), r.Epoch, s.shard(r.Shard), clip(owner, 40))
			}
		}
	case "scan-missing":
		return t.missedByScan()
	case "wrong-value":
		return t.say(s.field(s.last, "vv") != "", "by its own account (its version vector), %s had received every update listed here", n)
	case "lost-to-seen", "timestamp-regressed":
		return s.olderTimestamp()
	case "dropped-sibling":
		dot, n := s.update(first).Dot, cmp.Or(s.field(s.last, "by"), n)
		holders := s.nodesOf(find(s, s.last, func(_ int, r record.GossipState) bool {
			return slices.ContainsFunc(r.Live, func(p record.Pair) bool { return dotName(p) == dotName(dot) })
		}))
		return t.say(len(holders) > 0 && !slices.Contains(holders, n) && bare(dot[0]) != n,
			"%s had ever held %s: %s had heard of it from its peers, but the update itself never entered its state", only(holders), s.dotNames(dot), n)
	}
	if window, ok := fact.Window.In(s.Facts); ok && window.Results < t.closed.Results {
		return fmt.Sprintf("by then only the last %d of the %d results were recent enough to count", window.Results, t.closed.Results)
	}
	return t.movedLock()
}

// receipts returns the ops up to until in which a node delivered a message or applied a log entry.
// A node of a chain, or a primary, applies an entry when it stores it.
func (s *scene) receipts(id string, until int) []int {
	return find(s, until, func(i int, r record.Record) bool {
		m, _ := r.(record.BroadcastDeliver)
		_, entry := entryOf(r)
		return id != "" && cmp.Or(m.ID, entry) == id && !is[record.RaftAppend](s, i)
	})
}

// delivered reports whether the node of op i had delivered a message, or applied a log entry, by then.
func (s *scene) delivered(id string, i int) bool {
	return slices.Contains(s.nodesOf(s.receipts(id, i)), s.node(i))
}

// missedUpdate returns a remark about a message or write that a node lacked at the anomaly's last op, or "".
func (t *trace) missedUpdate() string {
	s, n, id := t.scene, t.node(t.last), t.field(t.last, t.protocol.idField)
	if write := s.field(s.ops[0], "op"); write != "" && s.reads(s.last) && s.acknowledges(s.ops[0]) && s.recorded["apply"] {
		snapshots := find(s, s.last, func(i int, _ record.RaftSnapshot) bool { return i > s.first && s.node(i) == n })
		return optional(snapshots == nil && !s.delivered(write, s.last), n+" had not applied the write by then")
	}
	verb := cmp.Or(optional(s.protocol.checker == "broadcast", "delivered"), "stored")
	if _, due, ok := s.overtaken(); ok {
		id = s.field(due, "id")
	} else if lacking, ok := fact.Lacking.In(s.Facts); ok {
		n = lacking
	} else if s.Kind != "early-ack" || s.protocol.checker != "broadcast" {
		return ""
	}
	all := s.receipts(id, histories.Never)
	if k := slices.IndexFunc(all, func(i int) bool { return s.node(i) == n }); k >= 0 {
		return t.say(all[k] > s.last, "%s %s %v only afterwards, %s", n, verb, ref(id), s.at(all[k]))
	}
	return t.say(id != "" && s.protocol.checker == "broadcast", "when the history ends %s, %s had delivered %v", s.at(s.h.Len()-1), only(s.nodesOf(all)), ref(id))
}

// outOfTurn returns a remark on why two nodes delivered different messages at one position, or "".
func (s *scene) outOfTurn() string {
	odd, other := s.last, s.ops[0]
	hadSequencer := slices.ContainsFunc(s.roles, func(r role) bool { return r.leads() && r.op < other })
	if r := s.roleAt(s.node(odd), odd); r.leads() && (r.op < other || !hadSequencer) && !s.roleAt(s.node(other), other).leads() {
		odd, other = other, odd // the sequencer sets the order
	}
	n, id := s.node(odd), s.field(odd, "id")
	r, elsewhere, had := s.roleAt(n, odd), s.receipts(id, odd-1) != nil, s.delivered(s.field(other, "id"), odd)
	switch {
	case !is[record.BroadcastDeliver](s, odd) || !is[record.BroadcastDeliver](s, other):
	case r.leads() && r.op > other && !had:
		return n + " had taken over after the first delivery, and gave the place away again"
	case !r.leads() && !elsewhere && find(s, odd, func(i int, m record.Broadcast) bool { return m.ID == id && s.node(i) == n }) != nil:
		return s.name(id) + " was " + n + "'s own message, which no sequencer had delivered yet"
	case !r.leads() && elsewhere && !had && other < odd:
		return n + " had skipped " + s.name(s.field(other, "id"))
	}
	return ""
}

// olderWaits returns a remark about the node at which a deadlocked transaction waits for a later one.
func (t *trace) olderWaits() string {
	began := map[string]int{}
	for i, r := range records[record.CommitBegin](t.scene, t.last) {
		began[r.Tx] = i
	}
	for i, r := range records[record.CommitWait](t.scene, t.last) {
		if t.follows(r.Tx) && t.follows(r.For) && began[r.Tx] < began[r.For] {
			return fmt.Sprintf("so %s let %s wait for %s, which began later", t.node(i), t.name(r.Tx), t.name(r.For))
		}
	}
	return ""
}

// movedLock returns a remark if a node released the shard of the anomaly's key between its lock
// on that key and its change of it.
func (t *trace) movedLock() string {
	locked, released := map[string]int{}, map[string]int{}
	for i, r := range records[record.Record](t.scene, t.end()) {
		switch n := t.node(i); r := r.(type) {
		case record.CommitLocked:
			if slices.Contains(r.Keys, t.Key) {
				locked[n+" "+r.Tx] = i
			}
		case record.ShardRelease:
			if t.followsShard(r.Shard, r.Epoch) && i >= t.start() {
				released[n] = i
			}
		case record.CommitApply:
			if at, ok := locked[n+" "+r.Tx]; ok && at < released[n] && slices.Contains(r.Keys, t.Key) {
				return fmt.Sprintf("so %s handed over key %s while %s had it locked, and applied the change only afterwards", n, t.Key, t.name(r.Tx))
			}
		}
	}
	return ""
}

// otherHolder returns a remark if another node held the key's shard than the one that served it.
func (t *trace) otherHolder() string {
	by, first := t.field(t.last, "by"), t.ops[0]
	since, holds := t.holders[by]
	for _, n := range slices.Sorted(maps.Keys(t.holders)) {
		switch {
		case by == "" || n == by || !t.located:
		case holds && t.field(first, "by") == n && t.acknowledges(first) && since < first:
			return "so " + n + " kept serving the shard during its handover, and the write was acknowledged when " + by + " had already taken over"
		case holds:
			return "so " + by + " served the key although " + n + " had not released it"
		case len(t.holders) == 1:
			return "the shard was then held by " + n
		}
	}
	return ""
}

// missedByScan returns a remark on which node had to answer for the key that a scan lacks, and which held it.
func (t *trace) missedByScan() string {
	owner, epoch, began, held := "", uint64(0), t.begin(t.last), map[string]bool{}
	for _, e := range t.events {
		m, _ := t.recordAt(e.op).(record.ShardMap)
		for _, shard := range slices.Sorted(maps.Keys(m.Assign)) {
			if t.followsShard(shard, m.Epoch) && (e.op < began || held[owner]) { // the shard may begin to move during the scan
				owner, epoch = string(m.Assign[shard]), m.Epoch
			}
		}
		if e.op < began && is[record.ShardOwn](t.scene, e.op) {
			held[t.node(e.op)] = true
		} else if e.op < began && is[record.ShardRelease](t.scene, e.op) {
			delete(held, t.node(e.op))
		}
	}
	t.nodes = appendSome(t.nodes, owner)
	data := cmp.Or(optional(len(held) == 0, "which its former holder had released"), "whose data "+list(slices.Sorted(maps.Keys(held)))+" still held")
	return t.say(owner != "", "by the map of epoch %d, %s had to answer for that key, %s", epoch, owner,
		cmp.Or(optional(held[owner], "and held its shard when the scan began"), "but when the scan began it had not yet taken over the shard, "+data))
}

// olderTimestamp returns a remark if the anomaly's second update has an older timestamp than its first.
func (s *scene) olderTimestamp() string {
	old, young := s.update(s.ops[0]), s.update(s.ops[min(1, len(s.ops)-1)])
	if old.TS == nil || young.TS == nil {
		return ""
	}
	gap := time.Duration(decode[int64](old.TS[0])-decode[int64](young.TS[0])) * time.Millisecond
	clocks := "; the simulated clocks show different times of day even without a fault" + optional(s.Conditions.Skew > 0, ", and this run adds a skew of up to "+brief(s.Conditions.Skew))
	return optional(gap > 0, fmt.Sprintf("%s gave %s a timestamp %s older than that of %s, which the writer had already seen%s",
		bare(young.TS[1]), s.dotNames(young.Dot), brief(gap), s.dotNames(old.Dot), optional(s.Simulated, clocks)))
}

// betweenEffects returns a remark about what separates the two effects of one request.
func (t *trace) betweenEffects() string {
	first := t.ops[0]
	find := func(f string, kind histories.Type, from, to int) (ops []int) {
		for _, e := range t.events {
			if from < e.op && e.op < to && t.h.F(e.op) == f && t.h.Type(e.op) == kind {
				ops = append(ops, e.op)
			}
		}
		return ops
	}
	runs, later := find(record.TransferExecute{}.Name(), histories.Info, -1, first), find("transfer", histories.Invoke, first, t.last)
	retries := slices.DeleteFunc(find(record.Attempt{}.Name(), histories.Info, -1, t.last), func(i int) bool {
		a, _ := t.recordAt(i).(record.Attempt)
		return a.N <= 0
	})
	unrecognized := t.say(len(retries) > 0, "so the retry that %s sent was not recognized as the same request", list(t.nodesOf(retries)))
	if len(runs) == 0 {
		return unrecognized
	}
	server := t.node(runs[len(runs)-1])
	on := func(i int) bool { return t.node(i) == server }
	answered := slices.ContainsFunc(find("transfer", histories.OK, first, t.last), on)
	again := find(record.TransferExecute{}.Name(), histories.Info, first, t.last)
	switch {
	case t.crashed(t.node(first), first, t.last):
		return "so " + t.node(first) + ", which keeps the used keys, crashed between the two effects, and the key then passed as new"
	case !answered && t.crashed(server, runs[len(runs)-1], t.last):
		return "so " + server + " crashed in the middle of the request, and the key then passed as new although the transfer had been applied"
	case len(retries) > 0 && len(later) == 0:
		return unrecognized
	case len(later) == 0 && len(find("transfer", histories.Invoke, -1, first)) > 1:
		return "both requests were in progress at the same time"
	case slices.ContainsFunc(find("transfer", histories.Info, -1, t.last), on):
		return "so " + server + " left the request unanswered, and the key then passed as new although the transfer had been applied"
	case answered && len(again) > 0 && !on(again[0]):
		return "so " + t.node(again[0]) + " did not recognize a key that another server, " + server + ", had completed"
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

// spentBudget returns a sentence about the retries of the anomaly's caller since its start.
func (s *scene) spentBudget() string {
	n := s.node(s.last)
	own := func(i int) bool { return i >= s.line.Started(n, s.last) && s.node(i) == n }
	return fmt.Sprintf("Since its start, %s had already scheduled %d retries and sent %d of them, and %d of its calls had succeeded", n,
		len(find(s, s.last-1, func(i int, r record.AttemptEnd) bool { return own(i) && r.Wait != nil && *r.Wait > 0 })),
		len(find(s, s.last-1, func(i int, r record.Attempt) bool { return own(i) && r.N > 0 })),
		len(find(s, s.last-1, func(i int, r record.AttemptEnd) bool { return own(i) && r.Result == "ok" })))
}
