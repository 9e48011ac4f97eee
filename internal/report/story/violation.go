package story

import (
	"cmp"
	"fmt"
	"math"

	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/histories/idempotent"
	"github.com/torture-harness/torture/internal/histories/record"
)

// violation returns a sentence about an anomaly of a protocol from the checker's facts and the records.
// For most kinds it returns "", and the checker's reason is retold.
func (s *scene) violation() string {
	if s.protocol.checker == "idempotency" && idempotent.Occurs(s.h) {
		return attemptsViolation(s)
	}
	first, last, at := s.ops[0], s.last, s.at(s.last)
	if early, due, ok := s.overtaken(); ok {
		return fmt.Sprintf("%s delivered %s %s without having delivered %s, which %s had %s before it sent %[2]s", s.actor(last), s.name(s.field(early, "id")), at,
			s.name(s.field(due, "id")), s.actor(early), cmp.Or(optional(s.node(due) == s.node(early), "sent"), "delivered"))
	}
	if left, ok := fact.LeaseLeft.In(s.Facts); ok && is[record.Chain](s, last) {
		return fmt.Sprintf("%s removed %s from the chain %s without waiting for its lease, which was valid for another %s", s.actor(last), s.actor(first), at, rounded(left))
	}
	if fork, ok := fact.Fork.In(s.Facts); ok {
		return fmt.Sprintf("%s applied %s as log entry %s %s, but had kept %s as the entry before it, where the primary has %s",
			s.actor(last), s.name(s.field(last, "op")), s.field(last, "idx"), at, s.name(fork.Replica), s.name(fork.Primary))
	}
	if position, ok := fact.Overlap.In(s.Facts); ok {
		return fmt.Sprintf("%s published a shard map %s that assigns position %d to both %s", s.actor(last), at, position, list(fact.Shards.In(s.Facts)))
	}
	if hole, ok := fact.Hole.In(s.Facts); ok {
		positions := cmp.Or(optional(hole[1] == math.MaxUint64, fmt.Sprintf("from %d on", hole[0])), fmt.Sprintf("%d to %d", hole[0], hole[1]))
		return fmt.Sprintf("%s published a shard map %s that assigns no shard to positions %s", s.actor(last), at, positions)
	}
	if budget, ok := fact.RetryBudget.In(s.Facts); ok {
		return fmt.Sprintf("%s scheduled a retry of call %s %s, which takes a token, but the caller's budget of %d has none left", s.actor(last), s.field(last, "call"), at, budget)
	}
	if age, ok := fact.Overdue.In(s.Facts); ok {
		return fmt.Sprintf("%s applied the request with the idempotency key %s %s, and had recorded no expiry of that key after running for another %s, although keys must expire after %s",
			s.actor(first), clip(s.idempotencyKey(), 40), s.at(first), rounded(age.Kept), age.Retention)
	}
	if ids := fact.IDs.In(s.Facts); len(ids) == 1 && s.Kind == "non-monotonic-visibility" && is[record.GossipState](s, first) {
		return fmt.Sprintf("%s forgot that it had ever seen %s: its list of seen updates had it %s, but not %s", s.actor(first), s.name(ids[0]), s.at(first), at)
	}
	if r, ok := s.recordAt(last).(record.Attempt); ok && (s.Kind == "retried-non-retryable" || s.Kind == "attempt-after-give-up") {
		end, failed := s.recordAt(first).(record.AttemptEnd)
		permanent := optional(failed, fmt.Sprintf("%s had failed %s with the permanent error “%s”", attemptName(end.N), s.at(first), clip(end.Result, 100)))
		return fmt.Sprintf("%s sent %s of %s %s, although %s", s.actor(last), attemptName(r.N), s.name(r.Call), at, cmp.Or(permanent, "it had given up that call "+s.at(first)))
	}
	if r, ok := s.recordAt(last).(record.TransferEffect); ok && s.traits().Repeats && s.node(first) == s.node(last) {
		return fmt.Sprintf("%s applied the request with the idempotency key %s twice, %s and %s", s.actor(last), clip(r.Key, 40), s.at(first), at)
	}
	if dot := s.update(first).Dot; s.Kind == "dropped-sibling" && !null(dot[0]) {
		holder := s.names([]string{cmp.Or(s.field(last, "by"), s.node(last))}, last)
		return fmt.Sprintf("%s counted %s as seen %s, but did not hold it, although it knew no update that replaces it", holder, s.dotNames(dot), at)
	}
	if s.inNoLog() {
		return s.call(s.Ops[0]) + ", but it is in no node's log at the end"
	}
	if s.h.Process(last).Client() {
		return s.wrongAnswer()
	}
	return breakerViolation(s)
}

// inNoLog reports whether the anomaly is a write that s.Ops[0] has acknowledged, and that all final logs lack.
func (s *scene) inNoLog() bool {
	return s.Kind == "lost-acknowledged-write" && fact.InNoLog.In(s.Facts) && s.proves(s.Ops[0]) && s.h.Process(s.Ops[0]).Client()
}

// wrongAnswer is like violation for an anomaly that ends with an answer to a client.
func (s *scene) wrongAnswer() string {
	if lacking, _ := fact.Lacking.In(s.Facts); lacking != "" {
		if s.receipts(s.field(s.last, "op"), s.last) == nil {
			return s.call(s.last) + ", although no node of the chain had stored it on disk yet, not even " + s.names([]string{lacking}, s.last)
		}
		return s.call(s.last) + ", although " + s.names([]string{lacking}, s.last) + " had not stored it yet"
	}
	if copies, ok := fact.Copies.In(s.Facts); ok && s.Kind == "under-replicated" {
		return fmt.Sprintf("%s, when %s besides the primary had it on disk; the required number of such replicas is %d", s.call(s.last), only(copies.Nodes), copies.Required)
	}
	if funds, ok := fact.Funds.In(s.Facts); ok {
		return fmt.Sprintf("%s refused the request with the idempotency key %s %s%s, repeating the error of an earlier request with that key, although account %s had %d or more throughout the new request",
			s.actor(s.last), clip(s.idempotencyKey(), 40), s.at(s.last), s.quotedError(s.last), clip(funds.Account, 40), funds.Amount)
	}
	log := cmp.Or(
		optional(fact.Uncommitted.In(s.Facts), "included entry "+s.field(s.last, "seq")+", which had not reached the tail yet"),
		optional(fact.BehindAck.In(s.Facts), "ended at entry "+s.field(s.last, "seq")+" and lacked "+s.request(s.ops[0])+", which had been acknowledged before the request"))
	if by := s.field(s.last, "by"); by != "" && log != "" {
		return fmt.Sprintf("%s served %s %s from a log that %s", s.names([]string{by}, s.last), s.request(s.last), s.at(s.last), log)
	}
	return ""
}

// only returns a phrase such as "only n1 and n2", or "no node".
func only(nodes []string) string {
	return cmp.Or(optional(len(nodes) > 0, "only "+list(nodes)), "no node")
}

func breakerViolation(s *scene) string {
	window, counted := fact.Window.In(s.Facts)
	least, early := fact.OpensAt.In(s.Facts)
	if !counted || !early {
		return ""
	}
	opened := fmt.Sprintf("%s opened its circuit breaker %s, with %s among %s", s.actor(s.last), s.at(s.last),
		plural.Count(window.Failures, "failure"), plural.Count(window.Results, "recent result"))
	switch share := float64(window.Failures) / float64(max(window.Results, 1)); {
	case window.Results < least.Volume:
		return fmt.Sprintf("%s. Opening needs at least %d results", opened, least.Volume)
	case share <= least.Share:
		return fmt.Sprintf("%s. That is a share of %.3g, and opening needs more than %v", opened, share, least.Share)
	}
	return fmt.Sprintf("%s. The share had been above %v for less than the %v that opening needs", opened, least.Share, least.Sustain)
}

// overtaken returns the broadcasts of the message that was delivered too early, and of the one that
// had to come first.
func (s *scene) overtaken() (early, due int, ok bool) {
	m, ok := fact.Overtaken.In(s.Facts)
	id := s.field(s.last, "id")
	own := find(s, s.last, func(_ int, r record.Broadcast) bool { return r.ID == id })
	sent := find(s, s.last, func(i int, _ record.Broadcast) bool { return s.node(i) == m.Sender })
	if !ok || own == nil || m.Number < 1 || m.Number > len(sent) {
		return 0, 0, false
	}
	due = sent[m.Number-1]
	return own[0], due, due < own[0] && !s.delivered(s.field(due, "id"), s.last)
}
