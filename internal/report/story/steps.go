package story

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/histories/record"
)

// step returns what a node did by the record in op i, or "" if that does not concern the subject.
// It must be called in the order of the history.
func (t *trace) step(i int) string {
	n, involved := t.node(i), t.involves(i)
	at, id := entryOf(t.recordAt(i))
	atEntry, own := slices.Contains(t.entries, at), n == t.node(t.last)
	if id != "" && atEntry {
		t.count[n] = max(t.count[n], at)
	}
	switch r := t.recordAt(i).(type) {
	case nil:
		if t.record(i) == histories.RoleRecord && t.field(i, "role") == "candidate" && slices.Contains(t.terms, t.field(i, "term")) {
			return "asked for votes in term " + t.field(i, "term")
		}

	case record.RaftAppend, record.PrimaryAppend: // of every node, since a part of them would look like a broken quorum
		return t.say(atEntry, "logged %v as entry %d", ref(id), at)
	case record.RaftApply, record.PrimaryApply:
		return t.say(atEntry && (involved || t.roleAt(n, i).leads()), "applied %v as entry %d", ref(id), at)
	case record.RaftTruncate:
		return t.truncation(i, int(r.Idx))
	case record.PrimaryTruncate:
		return t.truncation(i, r.Idx)
	case record.PrimaryHeld:
		matters := slices.Contains(t.entries, r.Idx) && t.traits().OnDisk
		return cmp.Or(t.truncation(i, r.Idx), t.say(matters || t.proves(i), "had entry %d on disk", r.Idx))
	case record.RaftSnapshot:
		if atEntry && is[record.RaftSnapshot](t.scene, t.last) {
			return fmt.Sprintf("%s (up to entry %d, state hash %s)", snapshotVerbs[t.snapshotOrigin(i)], at, clip(r.Hash, 6))
		}
	case record.RaftVote:
		return t.say(slices.Contains(t.terms, fmt.Sprint(r.Term)), "voted for %s in term %d", r.For, r.Term)
	case record.RaftVoted:
		return t.say(slices.Contains(t.terms, fmt.Sprint(r.Term)), "found on disk term %d with a vote for %s", r.Term, cmp.Or(r.For, "nobody"))
	case record.RaftLease:
		return optional(t.proves(i) || own && i < t.first && is[record.RaftLease](t.scene, t.last), leaseStep(r.Left))

	case record.Chain:
		return fmt.Sprintf("set the chain to %s (epoch %d)", strings.Join(nodeNames(r.Chain), " → "), r.Epoch)
	case record.ChainAppend:
		return t.say(atEntry, "stored %v as entry %d", ref(id), at)
	case record.ChainSnapshot:
		return t.say(involved, "joined with a copied log of length %d", r.Seqs)
	case record.ChainLease:
		return optional(t.proves(i), leaseStep(r.Left))

	case record.CommitBegin:
		return t.say(t.follows(r.Tx), "began %v with %s", ref(r.Tx), list(nodeNames(r.Participants)))
	case record.CommitWait:
		return t.say(t.follows(r.Tx) && t.follows(r.For), "made %v wait for a lock of %v", ref(r.Tx), ref(r.For))
	case record.CommitLocked:
		if t.follows(r.Tx) && slices.Contains(slices.Concat(r.Keys, r.Shared), t.Key) {
			t.nodes = append(t.nodes, n)
		}
		locks := appendSome(appendSome(nil, optional(len(r.Keys) > 0, "write-locked "+keys(r.Keys))), optional(len(r.Shared) > 0, "read-locked "+keys(r.Shared)))
		return t.say(t.followsAt(i, r.Tx), "%s for %v", cmp.Or(list(locks), "locked no key"), ref(r.Tx))
	case record.CommitVote:
		return t.say(t.followsAt(i, r.Tx), "voted %s on %v", r.Vote, ref(r.Tx))
	case record.CommitDecide:
		return t.say(t.followsAt(i, r.Tx), "stored the decision to %s %v", r.Decision, ref(r.Tx))
	case record.CommitApply:
		return t.say(t.followsAt(i, r.Tx), "applied %v%s", ref(r.Tx), optional(r.Keys != nil, " to "+keys(r.Keys)))

	case record.ShardMap:
		var owners []string
		for _, shard := range slices.Sorted(maps.Keys(r.Assign)) {
			if t.followsShard(shard, r.Epoch) {
				bounds := optional(r.Ranges != nil && is[record.ShardMap](t.scene, t.last), " with the range "+value(r.Ranges[shard])+" (end excluded)")
				owners = append(owners, t.shard(shard)+bounds+" to "+string(r.Assign[shard]))
			}
		}
		return t.say(owners != nil, "assigned %s in the map of epoch %d", list(owners), r.Epoch)
	case record.ShardOwn:
		if t.followsShard(r.Shard, r.Epoch) {
			t.holders[n] = i
			return fmt.Sprintf("took %s for epoch %d", t.shard(r.Shard), r.Epoch)
		}
	case record.ShardRelease:
		if t.followsShard(r.Shard, r.Epoch) {
			delete(t.holders, n)
			return "released " + t.shard(r.Shard)
		}

	case record.Broadcast:
		t.count[n]++
		return t.say(t.follows(r.ID) && !t.bySessions(), "sent %v (its message %d, id %s)", ref(r.ID), t.count[n], r.ID)
	case record.BroadcastDeliver:
		if t.follows(r.ID) && t.bySessions() {
			return t.deliveredWrite(i, r.ID)
		}
		return t.say(t.follows(r.ID) && (involved || t.unending || slices.ContainsFunc(t.roles, role.leads)), "delivered %v", ref(r.ID))

	case record.GossipUpdate, record.CRDTUpdate:
		t.addUpdate(i, t.update(i))
	case record.GossipState:
		evident := len(r.Live) == 1 && bare(r.Live[0][0]) == n && dotName(r.Live[0]) == dotName(t.previous.Dot)
		return t.say(t.followsKey(r.Key) && involved && (t.proves(i) || !evident), "held %s%s", optional(len(r.Live) > 0, "only "), t.dotNames(r.Live...))
	case record.GossipCollected:
		return t.say(t.followsKey(r.Key) && involved, "discarded the tombstone of %s", t.dotNames(r.Dots...))

	case record.TransferExecute:
		return t.say(t.follows(r.Key), "began to execute %s", r.Key)
	case record.TransferEffect:
		return t.say(t.follows(r.Key), "applied %s", r.Key)
	case record.TransferExpire:
		return cmp.Or(t.say(t.follows(r.Key), "let %s expire", r.Key), t.say(i == t.last, "let another key, %s, expire, but not %s", r.Key, t.idempotencyKey()))

	case record.Attempt:
		return optional(t.proves(i) || t.Kind == "duplicate-effect", t.callStep(r.Call, "sent "+attemptName(r.N)))
	case record.AttemptEnd:
		told := "saw " + attemptName(r.N) + cmp.Or(optional(r.Result == "ok", " succeed"), " fail (“"+clip(r.Result, 100)+"”)")
		if r.Wait != nil && *r.Wait > 0 {
			told += " and chose to wait " + brief(*r.Wait)
		}
		return t.callStep(r.Call, told)
	case record.RetryGiveUp:
		return t.callStep(r.Call, "gave up")
	case record.RetryEffect:
		return optional(t.proves(i), t.callStep(r.Call, "carried out the call"))

	case record.BreakerState, record.BreakerCall, record.BreakerResult:
		if own && i >= t.line.Started(n, t.last) {
			return t.breakerStep(i)
		}
	}
	return ""
}

// A ref is an id that say replaces with its name.
type ref string

// say returns the formatted step if it is relevant, or else "". Only then does it name the ids,
// because the first mention of an id introduces its alias.
func (t *trace) say(relevant bool, format string, args ...any) string {
	if !relevant {
		return ""
	}
	for k, arg := range args {
		if id, ok := arg.(ref); ok {
			args[k] = t.name(string(id))
		}
	}
	return fmt.Sprintf(format, args...)
}

// followsAt reports whether record i about a transaction is relevant. Of several transactions, only
// the records of coordinators and of the anomaly's nodes are.
func (t *trace) followsAt(i int, tx string) bool {
	return t.follows(tx) && (len(sorted(t.ids)) == 1 || t.involves(i) || strings.HasPrefix(tx, t.node(i)+"."))
}

// callStep returns told if the call is a subject. It adds the call's name if there are several.
func (t *trace) callStep(call, told string) string {
	return optional(t.follows(call), told+optional(t.protocol.checker == "retry" && len(t.ids) > 1, " in call "+call))
}

// truncation returns the step of record i, after which a log ends at last, if the log loses a relevant entry.
func (t *trace) truncation(i, last int) string {
	had := t.count[t.node(i)]
	t.count[t.node(i)] = min(had, last)
	return t.say(last < had || t.proves(i) && !is[record.PrimaryHeld](t.scene, i), "dropped its log after entry %d", last)
}

func leaseStep(text string) string {
	left, err := time.ParseDuration(text)
	return cmp.Or(optional(left > 0, "counted on its lease for another "+brief(left)), optional(err == nil, "gave up its lease"))
}

// snapshotOrigin returns how the node of the snapshot in op i came by that state: "applied",
// "loaded" or "received".
func (s *scene) snapshotOrigin(i int) string {
	origin := "received"
	last, _ := entryOf(s.recordAt(i))
	for j, r := range records[record.Record](s, i-1) {
		switch at, _ := entryOf(r); {
		case at != last || s.node(j) != s.node(i) || is[record.RaftAppend](s, j):
		case s.crashed(s.node(i), j, i):
			origin = "loaded"
		case is[record.RaftApply](s, j):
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

// deliveredWrite returns the step of delivery i, if another node sent the write and a call of the anomaly
// follows. If the node lacks a write that the sender had delivered before, it adds a vital step itself, and returns "".
func (t *trace) deliveredWrite(i int, id string) string {
	sent := find(t.scene, i, func(_ int, m record.Broadcast) bool { return m.ID == id })
	if sent == nil || t.node(sent[0]) == t.node(i) || !slices.ContainsFunc(t.ops, func(j int) bool { return j > i && t.node(j) == t.node(i) }) {
		return ""
	}
	for _, cause := range t.ids {
		if t.delivered(cause, sent[0]) && !t.delivered(cause, i) {
			t.add(i, "delivered %s too early, without its cause %s", t.name(id), t.name(cause))
			t.events[len(t.events)-1].vital = true
			return ""
		}
	}
	return "delivered " + t.name(id)
}

// addUpdate notes a relevant update, with its coordinator, its timestamp, and what its writer had seen.
func (t *trace) addUpdate(i int, u record.CRDTUpdate) {
	vital := slices.ContainsFunc(t.ops, func(j int) bool { return t.field(j, "dot") == t.field(i, "dot") })
	if t.Kind == "dot-reused" && vital {
		t.add(i, "accepted %s as its update %s", quoteRequest(u.F, u.Key, u.Value), bare(u.Dot[1]))
	}
	elements, misordered := fact.Misordered.In(t.Facts)
	if received := t.h.Ext(t.last, "vv"); !t.followsKey(u.Key) || t.Kind == "wrong-value" && !null(received) && !covers(received, u.Dot) ||
		misordered && !slices.Contains(elements[:], fact.Text(jsontext.Text(jsontext.Field(u.Value, "id")))) {
		return
	}
	coordinator, _, _ := strings.Cut(t.field(i, "op"), ".")
	notes, overwrites := appendSome(nil, optional(t.known[coordinator], "coordinated by "+coordinator)), u.F == "write" || null(u.Value)
	switch p := t.previous; {
	case u.TS != nil && (overwrites || u.F == "insert"):
		stamp := bare(u.TS[0])
		tie := optional(t.stamps[stamp] != "", ", equal to that of "+t.stamps[stamp]+", so the greater node name decides")
		notes, t.stamps[stamp] = append(notes, "timestamp "+stamp+" from "+bare(u.TS[1])+tie), t.dotNames(u.Dot)
	case u.Observed != nil && len(*u.Observed) > 0:
		notes = append(notes, "having seen only "+t.dotNames(*u.Observed...))
	case p.F != "" && !null(u.Ctx) && overwrites:
		notes = append(notes, cmp.Or(optional(covers(u.Ctx, p.Dot), "replacing "), "written without having seen ")+t.dotNames(p.Dot))
	}
	t.add(i, "accepted %s%s", t.dotNames(u.Dot), optional(notes != nil, " ("+strings.Join(notes, ", ")+")"))
	t.events[len(t.events)-1].vital, t.previous = vital, u
}

// breakerStep is like step for the records of the anomaly's circuit breaker.
func (t *trace) breakerStep(i int) string {
	call, probing := cmp.Or(optional(t.proves(i), "call "+t.field(i, "id")), "a call"), t.breaker == "HALF_OPEN"
	switch r := t.recordAt(i).(type) {
	case record.BreakerState:
		t.breaker, t.calls, t.summary = r.To, map[string]int{}, 0
		return "switched to " + strings.ReplaceAll(strings.ToLower(r.To), "_", "-")
	case record.BreakerCall:
		if r.Decision != "admit" {
			return "rejected " + call
		}
		t.calls[r.ID] = len(t.calls) + 1
		return cmp.Or(t.say(probing, "let trial call %d pass", len(t.calls)), t.say(t.breaker == "OPEN" || t.proves(i), "let %s pass", call))
	case record.BreakerResult:
		number, again := t.calls[r.ID], t.ended[r.ID]
		t.ended[r.ID] = true
		switch call = cmp.Or(t.say(probing, "trial call %d", number), call); {
		case t.breaker == "OPEN":
		case number == 0:
			return "got a late result of an earlier call, which must not count"
		case again:
			return "got a second result of " + call + ", which must not count"
		case !probing:
			t.countResult(i, r)
		case r.Ignored:
			return "saw " + call + " end with an ignored error (neither success nor failure, so its slot should be free again)"
		default:
			return "saw " + call + cmp.Or(optional(r.OK, " succeed"), " fail")
		}
	}
	return ""
}

// countResult adds result i to the one event that sums up the results of a closed breaker.
func (t *trace) countResult(i int, r record.BreakerResult) {
	if t.summary == 0 {
		t.add(i, "")
		t.summary, t.closed = len(t.events), fact.Results{}
	}
	if !r.Ignored {
		t.closed.Results++
		if !r.OK {
			t.closed.Failures++
		}
	}
	e := &t.events[t.summary-1]
	e.until, e.what = i, fmt.Sprintf("was closed and saw %d of %d calls fail", t.closed.Failures, t.closed.Results)
}
