package broadcast

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// clientLogs judges the delivery logs that clients read. Each read returns the whole log of a
// node so far.
type clientLogs struct {
	*checker.Findings
	o     Options
	end   checker.Ending
	ids   number.Dictionary
	sent  map[int32]clientBroadcast // by the number of the message
	acked map[string][]int32        // by node: acknowledged broadcasts, in the order of their acknowledgements
	reads []clientRead              // successful reads, in the order of their completions
	// uncaused reports whether a node delivered a message without one that had caused it.
	uncaused bool

	known, returned number.Marks // scratch of growthOfSet
}

// A clientBroadcast is a broadcast that a client requested.
type clientBroadcast struct {
	node       string
	begin, end int // indices of invocation and acknowledgement; without one, end is histories.Never
	failed     bool
}

// A clientRead is a successful read of a node's delivery log.
type clientRead struct {
	node       string
	final      bool // it belongs to the final phase
	begin, end int
	ids        []int32 // messages that it returned, in order
	raw        []byte  // the returned value as JSON
}

// read reads the operations of clients. It returns an error if a value is malformed, or if two
// broadcasts have the same value.
func (c *clientLogs) read(h histories.History) error {
	c.sent, c.acked = map[int32]clientBroadcast{}, map[string][]int32{}
	for call := range h.Spans() {
		begin, end, outcome := call.Begin, call.End, call.Outcome
		switch f := h.F(begin); {
		case f == "broadcast":
			id := c.ids.Of(h.Value(begin))
			if first, again := c.sent[id]; again {
				return fmt.Errorf("op %d broadcasts %s again, after op %d: messages must be unique", begin, h.Value(begin), first.begin)
			}
			s := clientBroadcast{node: records.NodeOf(h, begin), begin: begin, end: histories.Never, failed: outcome == histories.Fail}
			if outcome == histories.OK {
				s.end = end
				c.acked[s.node] = append(c.acked[s.node], id)
			}
			c.sent[id] = s
		case f == "read" && outcome == histories.OK:
			c.reads = append(c.reads, clientRead{node: records.NodeOf(h, begin), final: h.Final(begin), begin: begin, end: end, raw: h.Value(end)})
		}
	}
	for _, acked := range c.acked {
		slices.SortFunc(acked, func(a, b int32) int { return cmp.Compare(c.sent[a].end, c.sent[b].end) })
	}
	slices.SortFunc(c.reads, func(a, b clientRead) int { return cmp.Compare(a.end, b.end) })
	last := map[string]clientRead{}
	for i := range c.reads {
		r := &c.reads[i]
		if err := c.decode(r, last[r.node]); err != nil {
			return fmt.Errorf("op %d (read): value %.80s: %w", r.end, r.raw, err)
		}
		last[r.node] = *r
	}
	return nil
}

// decode parses the value of r into r.ids. The argument before is the previous read at
// the same node. Logs mostly grow, so only the text after the common beginning of both
// reads is parsed.
func (c *clientLogs) decode(r *clientRead, before clientRead) error {
	raw := r.raw
	if head, ok := bytes.CutSuffix(before.raw, []byte("]")); ok && len(before.ids) > 0 && bytes.HasPrefix(raw, head) {
		rest := raw[len(head):]
		if rest[0] == ']' {
			r.ids = before.ids
			return nil
		}
		if rest[0] == ',' {
			r.ids = before.ids
			raw = append([]byte{'['}, rest[1:]...)
		}
	}
	if jsontext.Null(raw) {
		return nil
	}
	if !jsontext.Elements(raw, func(e []byte) { r.ids = append(r.ids, c.ids.Of(e)) }) {
		return errNoList
	}
	return nil
}

// judge reports all anomalies in the logs that clients read.
func (c *clientLogs) judge() {
	c.content()
	c.growth()
	switch c.o.Order {
	case "total":
		c.total()
	case "fifo":
		c.order("fifo-order")
	case "causal":
		if !c.order("causal-order") && !c.uncaused { // otherwise all anomalies can have the same reason
			c.total()
		}
	}
	c.lost()
}

// content reports the anomaly duplicate if a read returned a message twice, and phantom
// if it returned a message that no client had broadcast. A phantom is reported once, even
// if many reads return it.
func (c *clientLogs) content() {
	phantom := make([]bool, len(c.ids.Texts))
	good := make([]int, len(c.ids.Texts)) // 1 + the begin of a broadcast that did not fail
	for id, s := range c.sent {
		if !s.failed {
			good[id] = s.begin + 1
		}
	}
	var seen number.Marks
	for _, r := range c.reads {
		seen.Empty(len(c.ids.Texts))
		for _, id := range r.ids {
			if seen.Has(id) {
				if !c.o.Volatile { // otherwise the node may have repeated it after a restart
					c.Addf("applied-twice", []int{r.end}, "%s has %s twice in its log, as op %d shows", r.node, c.ids.Name(id), r.end)
				}
				c.Addf("duplicate", []int{r.end}, "%s returned %s twice in op %d", r.node, c.ids.Name(id), r.end)
			}
			seen.Set(id)
			if phantom[id] || good[id] > 0 && good[id] <= r.end {
				continue
			}
			phantom[id] = true
			s, known := c.sent[id]
			switch {
			case !known:
				c.Addf("phantom", []int{r.end}, "%s returned %s in op %d, but no client broadcast it", r.node, c.ids.Name(id), r.end)
			case s.failed:
				c.Addf("phantom", []int{s.begin, r.end}, "%s returned %s in op %d, but its broadcast in op %d had failed", r.node, c.ids.Name(id), r.end, s.begin)
			default:
				c.Addf("phantom", []int{r.end, s.begin}, "%s returned %s in op %d, before its broadcast began in op %d", r.node, c.ids.Name(id), r.end, s.begin)
			}
		}
	}
}

// growth reports the anomaly non-monotonic-read if the log of a node changed or shrank:
//   - Of any two reads at a node, one must be a prefix of the other.
//   - A read must not be shorter than a read that ended before it began.
//
// Each read is only compared with the longest of those that ended before. The others are
// prefixes of that one.
func (c *clientLogs) growth() {
	if c.o.Volatile {
		return
	}
	byNode := map[string][]clientRead{}
	for _, r := range c.reads {
		byNode[r.node] = append(byNode[r.node], r)
	}
	for _, node := range slices.Sorted(maps.Keys(byNode)) {
		reads := byNode[node] // in the order of their completions
		if c.o.Order == "" {
			c.growthOfSet(reads)
			continue
		}
		begins := slices.Clone(reads)
		slices.SortFunc(begins, func(a, b clientRead) int { return cmp.Compare(a.begin, b.begin) })
		var longest clientRead
		differ := func(before, r clientRead, place int) {
			entry := func(l clientRead) string {
				if place < len(l.ids) {
					return c.ids.Name(l.ids[place])
				}
				return "nothing"
			}
			c.Addf("non-monotonic-read", []int{before.end, r.end}, "%s changed message %d of its log: op %d read %s, and op %d read %s",
				node, place+1, before.end, entry(before), r.end, entry(r))
		}
		for len(reads) > 0 {
			if len(begins) > 0 && begins[0].begin <= reads[0].end {
				if r := begins[0]; len(r.ids) < len(longest.ids) {
					differ(longest, r, len(r.ids))
				}
				begins = begins[1:]
				continue
			}
			r := reads[0]
			if i := number.Diverge(longest.ids, r.ids); i < min(len(longest.ids), len(r.ids)) {
				differ(longest, r, i)
			}
			if len(r.ids) > len(longest.ids) {
				longest = r
			}
			reads = reads[1:]
		}
	}
}

// growthOfSet is growth for the reads of a node that promises no order. Each read must have the
// messages of all reads that ended before it began.
func (c *clientLogs) growthOfSet(reads []clientRead) {
	type sighting struct {
		id int32
		op int
	}
	var firsts []sighting // of each message, in the order of ops
	c.known.Empty(len(c.ids.Texts))
	for _, r := range reads {
		c.returned.Empty(len(c.ids.Texts))
		for _, id := range r.ids {
			c.returned.Set(id)
			if !c.known.Has(id) {
				c.known.Set(id)
				firsts = append(firsts, sighting{id, r.end})
			}
		}
		i := slices.IndexFunc(firsts, func(s sighting) bool { return !c.returned.Has(s.id) })
		if i >= 0 && firsts[i].op < r.begin {
			c.Addf("non-monotonic-read", []int{firsts[i].op, r.end}, "%s returned %s in op %d, but no longer in op %d", r.node, c.ids.Name(firsts[i].id), firsts[i].op, r.end)
		}
	}
}

// total judges total order: of any two reads, one must be a prefix of the other. With causal
// order, it reports only messages in opposite order. Only the longest read of each node is
// compared. The method growth compares it with the other reads at the same node.
func (c *clientLogs) total() {
	byNode := map[string]clientRead{}
	for _, r := range c.reads {
		if known, ok := byNode[r.node]; !ok || len(r.ids) > len(known.ids) {
			byNode[r.node] = r
		}
	}
	var logs []deliveryLog
	longest := 0
	for _, node := range slices.Sorted(maps.Keys(byNode)) {
		r := byNode[node]
		place := make(map[int32]int32, len(r.ids))
		ops := make([]int, len(r.ids))
		for i, id := range r.ids {
			if _, twice := place[id]; !twice {
				place[id] = int32(i)
			}
			ops[i] = r.end
		}
		logs = append(logs, deliveryLog{node, r.ids, ops, func(id int32) int32 {
			if p, ok := place[id]; ok {
				return p
			}
			return -1
		}})
		if len(r.ids) > len(logs[longest].ids) {
			longest = len(logs) - 1
		}
	}
	for i, a := range logs {
		for _, b := range logs[i+1:] {
			reportInversion(c.Findings, a, b, c.ids)
		}
		if i != longest && c.o.Order == "total" {
			reportGap(c.Findings, a, logs[longest], c.ids)
		}
	}
}

// lost reports acknowledged messages that a later read did not return. Every final read
// must return all messages that were acknowledged before the final reads began. With the
// option Acks, every read must return the messages that its own node acknowledged before.
// With the option Connections, those of other nodes may be lost.
func (c *clientLogs) lost() {
	gone := map[int32]bool{}
	var seen number.Marks
	for _, r := range c.reads {
		final := r.final && c.end.Judged && !c.o.Connections
		if !final && !c.o.Acks {
			continue
		}
		seen.Empty(len(c.ids.Texts))
		for _, id := range r.ids {
			seen.Set(id)
		}
		for _, node := range slices.Sorted(maps.Keys(c.acked)) {
			if !final && node != r.node {
				continue
			}
			for _, id := range c.acked[node] {
				s := c.sent[id]
				if s.end > r.begin {
					break
				}
				due := final && s.end < c.end.From || c.o.Acks && node == r.node
				if due && !gone[id] && !seen.Has(id) {
					gone[id] = true
					c.Addf("lost", []int{s.end, r.end}, "%s acknowledged %s in op %d, but op %d did not read it at %s", s.node, c.ids.Name(id), s.end, r.end, r.node)
				}
			}
		}
	}
}

// wasSent reports whether a client broadcast the message id.
func (c *clientLogs) wasSent(id int32) bool {
	_, sent := c.sent[id]
	return sent
}
