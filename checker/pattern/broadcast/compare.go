package broadcast

import (
	"slices"

	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// A comparison judges what nodes told their clients by what the nodes had recorded.
type comparison struct {
	*group
	c        *clientLogs
	recorded []bool      // by value, as clientLogs.ids numbers them: a record shows the message
	logs     []valuesLog // by the number of the node
	seen     number.Marks
}

// A valuesLog is the log of one node by the values of its messages.
type valuesLog struct {
	values []int32 // by index in member.log: number of the value in clientLogs.ids, or -1 if no client broadcast it
	ops    []int   // by value: 1 + the index of the deliver record, or 0
}

const uncomparedReads = "whether reads agree with deliveries, if a read names no node or its node recorded nothing"

// compare judges the answers to the clients of h, whose operations are in c.
func (g *group) compare(h histories.History, c *clientLogs) {
	if g.o.Volatile || g.deliveries == 0 {
		return
	}
	g.acknowledged(h)
	o := comparison{group: g, c: c}
	o.match()
	for _, r := range c.reads {
		if n := g.nodes.Named(r.node); n != number.NotNode {
			o.read(r, g.members[n], o.logs[n])
		} else {
			g.Skipped(uncomparedReads)
		}
	}
}

// acknowledged judges the field id of acknowledgements, which names the message:
//   - id-reused: the acknowledgement of another broadcast had the same id.
//   - early-ack: with the option Acks, the node had not delivered the message yet.
func (g *group) acknowledged(h histories.History) {
	first := map[int32]int{} // by message: index of its acknowledgement
	for i := range h.Len() {
		if !h.Process(i).Client() || h.Type(i) != histories.OK || h.F(i) != "broadcast" {
			continue
		}
		raw := h.Ext(i, "id")
		if jsontext.Null(raw) {
			continue
		}
		id := g.ids.Of(raw)
		if before, again := first[id]; again {
			g.Addf("id-reused", []int{before, i}, "%s names two messages: op %d and op %d acknowledged different broadcasts by this id", g.ids.Name(id), before, i)
			continue
		}
		first[id] = i
		n := g.nodes.Named(h.Node(i))
		if !g.o.Acks || n == number.NotNode {
			continue
		}
		if at := g.members[n].positionOf(id); at == 0 || g.members[n].ops[at-1] > i {
			g.Addf("early-ack", []int{i}, "%s acknowledged %s in op %d, before it had delivered the message", g.nodes.Names[n], g.ids.Name(id), i)
		}
	}
}

// match fills o.recorded and o.logs. It reports the anomaly applied-twice if a node delivered
// one broadcast of a client as two messages with different ids.
func (o *comparison) match() {
	values := make([]int32, len(o.messages))
	for id, msg := range o.messages {
		values[id] = -1
		if len(msg.value) == 0 {
			continue
		}
		if v := o.c.ids.Of(msg.value); o.c.wasSent(v) {
			values[id] = v
		}
	}
	o.recorded = make([]bool, len(o.c.ids.Texts))
	for _, v := range values {
		if v >= 0 {
			o.recorded[v] = true
		}
	}
	for n, m := range o.members {
		l := valuesLog{make([]int32, len(m.log)), make([]int, len(o.recorded))}
		for k, id := range m.log {
			v := values[id]
			l.values[k] = v
			switch {
			case v < 0:
			case l.ops[v] == 0:
				l.ops[v] = m.ops[k] + 1
			default:
				o.Addf("applied-twice", []int{l.ops[v] - 1, m.ops[k]}, "%s delivered %s as two messages, although a client broadcast it once: as %s in op %d, and as %s in op %d",
					o.nodes.Names[n], o.c.ids.Name(v), o.ids.Name(m.log[slices.Index(l.values, v)]), l.ops[v]-1, o.ids.Name(id), m.ops[k])
			}
		}
		o.logs = append(o.logs, l)
	}
}

// read judges the read r by the log l that its node m had recorded:
//   - dirty-read: the read has a message that the node had not delivered yet.
//   - durability-lost: it lacks a message that the node had delivered before a crash.
//   - lost: it lacks a message, but has one that the node delivered later.
//   - stale-read: it lacks the newest messages that the node had delivered.
func (o *comparison) read(r clientRead, m *member, l valuesLog) {
	o.seen.Empty(len(o.recorded))
	for _, v := range r.ids {
		o.seen.Set(v)
		if at := l.ops[v]; o.recorded[v] && (at == 0 || at-1 > r.end) {
			o.Addf("dirty-read", []int{r.end}, "%s returned %s in op %d, before it had delivered the message", r.node, o.c.ids.Name(v), r.end)
		}
	}
	missing, hole := -1, false
	for k, v := range l.values {
		if m.ops[k] > r.begin {
			break
		}
		has := v >= 0 && o.seen.Has(v)
		hole = hole || has && missing >= 0
		if v >= 0 && !has && missing < 0 {
			missing = k
		}
	}
	if missing < 0 {
		return
	}
	kind, at := "stale-read", m.ops[missing]
	if k, _ := slices.BinarySearch(m.crashes, at); k < len(m.crashes) && m.crashes[k] < r.begin {
		kind = "durability-lost"
	} else if hole {
		kind = "lost"
	}
	o.Addf(kind, []int{at, r.end}, "%s had delivered %s in op %d, but did not return it in op %d", r.node, o.c.ids.Name(l.values[missing]), at, r.end)
}
