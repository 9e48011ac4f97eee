package kafka

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/base/plural"
)

// fetch is a poll that names its key and its first offset: ["poll",k,offset] is answered by
// ["poll",k,[[offset,v],…]]. Its client needs no position.
type fetch struct {
	from      int64
	call, key int32
	items     span // empty if it returned nothing
}

// fetchOf returns the fetch that returned an item, or nil.
func (a *analysis) fetchOf(it item) *fetch {
	if it.fetch == 0 {
		return nil
	}
	return &a.fetches[it.fetch-1]
}

// askFetch adds a fetch of the current call's invocation.
func (r *reader) askFetch(key, offset []byte) {
	k := r.key(key)
	from, ok := jsontext.Integer(offset)
	if !ok {
		r.failf("it polls key %s from %.80s: want an offset", r.keys[k].name, offset)
	}
	r.keys[k].text = key
	r.fetches = append(r.fetches, fetch{from: from, call: int32(len(r.calls)), key: k})
}

// answerFetch adds the result of the next fetch of the current call c. A call that did not succeed
// may repeat the offset instead.
func (r *reader) answerFetch(c *call, key, pairs []byte) {
	if _, repeated := jsontext.Integer(pairs); repeated && c.outcome != histories.OK {
		c.blank = true
		r.pending++
		return
	}
	k := r.key(key)
	if r.pending >= len(r.fetches) || r.fetches[r.pending].key != k {
		r.failf("it polls key %s, for which no invocation names an offset in that place", r.keys[k].name)
		return
	}
	f := &r.fetches[r.pending]
	r.pending++
	f.items.from = int32(len(r.items))
	if !r.polled(k, pairs, int32(r.pending)) {
		r.failf("the poll of key %s returned %.80s: want [[offset,value],…]", r.keys[k].name, pairs)
	}
	f.items.to = int32(len(r.items))
}

// judgeStart reports a fetch whose first message is not the log's first one from the named offset on.
func (a *analysis) judgeStart(f *fetch) {
	i := f.items.from
	first := a.slotOf(i)
	if first == none {
		return
	}
	log := a.keys[f.key].log
	n, _ := slices.BinarySearchFunc(a.slots[log.from:log.to], f.from, func(s slot, offset int64) int { return cmp.Compare(s.offset, offset) })
	tell := func() string { return fmt.Sprintf("%s as the first message from offset %d on", a.tell(i), f.from) }
	switch due := log.from + int32(n); {
	case first < due:
		a.report("nonmonotonic-poll", f.key, a.witness(i, a.placed(i)), tell)
	case first > due:
		skipped := a.slots[due].item
		a.report("poll-skip", f.key, a.witness(i, a.placed(i), skipped), func() string {
			return fmt.Sprintf("%s, which skips %s: %s", tell(), plural.Count(int(first-due), "message"), a.tell(skipped))
		})
	}
}

// acknowledged reports whether an item is a successful send with a known offset.
func (a *analysis) acknowledged(it item) bool {
	return it.send && it.offset != none && a.calls[it.call].outcome == histories.OK
}

// judgeFinalSends reports final sends that got a lower offset than another process's send which had
// succeeded before the first of them began. Such a log has lost its end, even if its gaps keep the
// offsets from colliding. The rule needs fetches, since only their workload sends a last message to
// each log. Other histories show the same order as a cycle G0-realtime.
func (a *analysis) judgeFinalSends() {
	first := slices.IndexFunc(a.items, func(it item) bool { return it.send && a.h.Final(int(a.calls[it.call].op)) })
	if first < 0 || len(a.fetches) == 0 {
		return
	}
	began := a.calls[a.items[first].call].begin
	greatest := slices.Repeat([]int32{none}, len(a.keys)) // by key
	for n, it := range a.items {
		i, c, before := int32(n), &a.calls[it.call], greatest[it.key]
		switch {
		case !a.acknowledged(it):
		case c.op < began && (before == none || it.offset > a.items[before].offset):
			greatest[it.key] = i
		case !a.h.Final(int(c.op)) || before == none || c.client == a.calls[a.items[before].call].client:
		case it.offset < a.items[before].offset:
			a.report("nonmonotonic-send", it.key, a.witness(before, i), func() string {
				return fmt.Sprintf("%s, and then %s", a.tell(before), a.tell(i))
			})
		}
	}
}

// A sweep is the progress of the final fetches of one key at one node.
type sweep struct {
	next    int64 // they have covered all offsets below this one
	refused bool  // the latest one got the error not-leader
	inVain  int32 // the completion of the latest one if it got no further, and else 0
}

// judgeReach withholds the verdict Valid if the history has final fetches, and these have not read
// each key from its start to its last acknowledged message. Each of their nodes must have done so,
// unless it leaves the key to another one. An empty result proves no loss, since a log may hold
// messages back, as behind an open transaction. It shows that the log stands still.
func (a *analysis) judgeReach() {
	sweeps := a.finalSweeps()
	if len(sweeps) == 0 {
		return
	}
	last := slices.Repeat([]int32{none}, len(a.keys)) // by key: the acknowledged send with the greatest offset
	for i, it := range a.items {
		if a.acknowledged(it) && (last[it.key] == none || it.offset > a.items[last[it.key]].offset) {
			last[it.key] = int32(i)
		}
	}
	nodes, times := slices.Sorted(maps.Keys(sweeps)), spread.TimelineOf(a.h)
	var gravest spread.Finding
	for k, send := range last {
		if send == none {
			continue
		}
		reached := func(node string) bool { return sweeps[node][int32(k)].next > a.items[send].offset }
		served := slices.ContainsFunc(nodes, reached)
		for _, node := range nodes {
			s := sweeps[node][int32(k)]
			if reached(node) || served && s.refused {
				continue
			}
			why := fmt.Sprintf("the final polls of key %s at %s stopped before offset %d, and lack %s: %s. ",
				a.keys[k].name, cmp.Or(node, "its node"), s.next, plural.Count(a.messagesFrom(int32(k), s.next), "message"), a.tell(send))
			if s.inVain > a.calls[a.items[send].call].op {
				gravest = spread.Gravest(gravest, times.AtEnd(why+"The log has lost its end, or hangs, or needs a longer --recovery"))
			} else {
				gravest = spread.Gravest(gravest, spread.TooLittle(why+"No final poll there asked for the rest"))
			}
		}
	}
	if gravest.Report(a); gravest.Why == "" {
		a.Looked("final polls of every key, from its start to its last acknowledged message")
	}
}

// messagesFrom returns the number of offsets from one on at which the log of the key k is known to have a message.
func (a *analysis) messagesFrom(k int32, offset int64) int {
	log := a.slots[a.keys[k].log.from:a.keys[k].log.to]
	n, _ := slices.BinarySearchFunc(log, offset, func(s slot, offset int64) int { return cmp.Compare(s.offset, offset) })
	return len(log) - n
}

// finalSweeps returns the sweeps by node and key.
func (a *analysis) finalSweeps() map[string]map[int32]sweep {
	sweeps := map[string]map[int32]sweep{}
	for _, f := range a.fetches {
		c := &a.calls[f.call]
		if !a.h.Final(int(c.op)) {
			continue
		}
		node := a.h.Node(int(c.begin))
		if sweeps[node] == nil {
			sweeps[node] = map[int32]sweep{}
		}
		s, log := sweeps[node][f.key], a.keys[f.key].log
		s.refused = c.outcome == histories.Fail && a.h.Error(int(c.op)) == records.NotLeader
		returned := c.outcome == histories.OK && f.items.from < f.items.to && log.from < log.to
		if s.inVain = 0; !returned {
			s.inVain = c.op
		} else if f.from <= max(s.next, a.slots[log.from].offset) {
			s.next = max(s.next, a.items[f.items.to-1].offset+1)
		}
		sweeps[node][f.key] = s
	}
	return sweeps
}
