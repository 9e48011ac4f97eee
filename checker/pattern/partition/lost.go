package partition

import (
	"fmt"
	"sort"

	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// registers finds writes that the owners of keys lost. The answers to clients name the
// node that served each read and write. So they show whether a write disappeared when its
// key got another owner, or when the owner restarted.
type registers struct {
	byKey map[int]*register
	until map[written]int // for each value: the end of its last write; histories.Never if it may still take effect
}

// written is a value of a key, as JSON text.
type written struct {
	key   int
	value string
}

// register has the updates of a key that succeeded, in the order of their ends.
type register struct {
	updates []update
	proof   servedOp // last operation that found or wrote the newest value
	of      int      // index of the update that created this value
	lost    int      // index of the last update that was reported as lost
}

// update is a successful write or cas. The field newest is the index of the update up to
// this one that began last.
type update struct {
	begin, end int
	value      string
	epoch      int64
	newest     int
}

// received returns the value with which the register came to its owner of an epoch: that of
// the last update before. It returns "" if there was none.
func (r *register) received(epoch int64) string {
	newest := -1
	for k, u := range r.updates {
		if u.epoch < epoch && (newest < 0 || u.begin > r.updates[newest].begin) {
			newest = k
		}
	}
	if newest < 0 {
		return ""
	}
	return r.updates[newest].value
}

// newValue returns the value that op i, a write or cas, gives to its key.
func newValue(h histories.History, i int) string {
	if h.F(i) == "cas" {
		pair, _ := jsontext.Parts(h.Value(i))
		return jsontext.Text(pair[1])
	}
	return jsontext.Text(h.Value(i))
}

// checkValue judges the value of a key in the answer s, if it is that of a read, write or
// cas.
func (p *check) checkValue(s servedOp) {
	f, key := p.h.F(s.op), p.h.KeyID(s.since)
	if key < 0 || f != "read" && f != "write" && f != "cas" {
		return
	}
	r := p.byKey[key]
	if r == nil {
		r = &register{lost: -1}
		if p.byKey == nil {
			p.byKey = map[int]*register{}
		}
		p.byKey[key] = r
	}
	if f != "read" {
		u := update{begin: s.since, end: s.op, value: newValue(p.h, s.since), epoch: s.epoch, newest: len(r.updates)}
		if n := len(r.updates); n > 0 {
			if last := r.updates[n-1].newest; r.updates[last].begin > u.begin {
				u.newest = last
			}
		}
		if r.updates = append(r.updates, u); u.newest == len(r.updates)-1 {
			r.proof, r.of = s, u.newest
		}
		return
	}
	value := jsontext.Text(p.h.Value(s.op))
	if len(r.updates) > 0 && value == r.updates[r.of].value {
		if s.since >= r.proof.since {
			r.proof = s
		}
		return
	}
	k := sort.Search(len(r.updates), func(k int) bool { return r.updates[k].end >= s.since })
	if k == 0 {
		return
	}
	newest := r.updates[k-1].newest
	u := r.updates[newest]
	if value == u.value || r.of != newest || r.lost >= newest || p.lastWrite(key, value) >= u.begin {
		return
	}
	kind, since := "", ""
	switch crashed := p.crashed(s.node, r.proof.op, s.op); {
	case r.proof.epoch > s.epoch || r.proof.epoch == s.epoch && r.proof.node != s.node:
		return // s was served by a former owner, or there are two
	case !crashed && r.proof.epoch == s.epoch:
		if value != r.received(s.epoch) {
			return // the history does not show how the owner lost the write
		}
		kind, since = "lost-at-handover", "and has returned to the value that it received with the shard"
	case !crashed:
		kind, since = "lost-at-handover", fmt.Sprintf("in epoch %d. The shard was handed over since", r.proof.epoch)
	case r.proof.epoch == s.epoch:
		kind, since = "durability-lost", "and restarted since"
	case r.proof.node != s.node:
		kind, since = "lost-at-handover", fmt.Sprintf("in epoch %d. The shard was handed over since", r.proof.epoch)
	default:
		return // by the restart, or by one of the maps since
	}
	r.lost = newest
	p.With(fact.Nodes.Are(p.nodes.Names[s.node], p.nodes.Names[r.proof.node])).
		Addf(kind, records.Compact([]int{u.end, r.proof.op, s.op}), "op %d: %s read %s of key %s, but op %d had replaced that with %s. %s had the new value in op %d, %s",
			s.op, p.nodes.Names[s.node], value, display.Name(string(p.h.Key(s.since))), u.end, u.value, p.nodes.Names[r.proof.node], r.proof.op, since)
}

// lastWrite returns the end of the last call that can have written a value of a key. It is
// histories.Never if that call may still take effect, or if no call wrote the value. The
// initial value null precedes all writes: then the result is -1.
func (p *check) lastWrite(key int, value string) int {
	if p.until == nil {
		p.until = map[written]int{}
		for c := range p.h.Spans() {
			if f := p.h.F(c.Begin); f != "write" && f != "cas" || c.Outcome == histories.Fail {
				continue
			}
			v, end := written{p.h.KeyID(c.Begin), newValue(p.h, c.Begin)}, c.End
			if c.Outcome != histories.OK {
				end = histories.Never
			}
			p.until[v] = max(p.until[v], end)
		}
	}
	switch end, wrote := p.until[written{key, value}]; {
	case wrote:
		return end
	case value == "null":
		return -1
	}
	return histories.Never
}
