package gossip

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/histories"
)

// A plainDot is a dot. Replicas n1, n2 and n3 and the coordinator c have the numbers 0 to 3.
type plainDot struct{ who, n int }

// A plainVector is a version vector, by the number of the replica.
type plainVector [4]int

func (v plainVector) has(d plainDot) bool { return d.n <= v[d.who] }

func whoOf(name string) int { return max(slices.Index([]string{"n1", "n2", "n3", "c"}, name), 0) }

func (d *plainDot) UnmarshalJSON(b []byte) error {
	var pair [2]any
	err := json.Unmarshal(b, &pair)
	if err == nil {
		*d = plainDot{whoOf(pair[0].(string)), int(pair[1].(float64))}
	}
	return err
}

func (v *plainVector) UnmarshalJSON(b []byte) error {
	var of map[string]int
	err := json.Unmarshal(b, &of)
	for name, n := range of {
		v[whoOf(name)] = n
	}
	return err
}

type plainUpdate struct {
	F, Key string
	Op     string
	Value  json.RawMessage
	Dot    *plainDot
	Ctx    *plainVector
	TS     *[2]any

	by, acked   int // indices of ops
	begin       int // index of the invocation
	at          int // number of the replica that acknowledged it
	coordinator int // number of the node that the client asked
	process     histories.Process
	dotReused   bool
}

func (u *plainUpdate) deletes() bool { return u.F == "delete" }

// replaces reports whether the writer of u had seen d.
func (u *plainUpdate) replaces(d plainDot) bool { return *u.Dot != d && u.Ctx != nil && u.Ctx.has(d) }

func (u *plainUpdate) later(o *plainUpdate) bool {
	time, clock := func(u *plainUpdate) int {
		if u.TS == nil {
			return 0
		}
		return int(u.TS[0].(float64))
	}, func(u *plainUpdate) string {
		if u.TS == nil {
			return ""
		}
		return u.TS[1].(string)
	}
	return cmp.Or(cmp.Compare(time(u), time(o)), cmp.Compare(clock(u), clock(o)), cmp.Compare(u.Dot.who, o.Dot.who), cmp.Compare(u.Dot.n, o.Dot.n)) > 0
}

// A plainView has the versions of a key at one replica.
type plainView struct {
	Key     string
	Live    []plainDot
	Covered json.RawMessage

	begin, op, who, life                  int
	coordinator                           int // number of the node that the client asked
	process                               histories.Process
	read, hasContext, hidesDeletes, final bool
	values                                []string
	vector                                plainVector
	dots                                  []plainDot
}

func (v *plainView) knows(d plainDot) bool {
	return v.vector.has(d) || slices.Contains(v.dots, d) || slices.Contains(v.Live, d)
}

// A plainGossip is a history, parsed for the definitions.
type plainGossip struct {
	is             map[string]bool
	o              Options
	lww            bool
	h              histories.History
	updates        []*plainUpdate // those with a dot
	views          []*plainView   // states first, then reads
	unknownReads   []*plainView   // reads of unknown result
	calls          []*plainUpdate // writes and deletes of clients that did not fail
	recordsUpdates bool
	updated        map[string]int           // by key: the last op that records an update
	collect        map[keyedDot]map[int]int // by dot and replica: when the replica collected the delete
	final          map[int]*plainView       // answers to the operation final, by replica
	crashes        [4][]int
	forgets        [4][]int         // crashes in which a replica may forget
	tombstones     []plainTombstone // tombstone records
	collections    []plainTombstone // collected records
	healed         histories.Time
	from           int
}

// A plainTombstone is a tombstone record.
type plainTombstone struct {
	op, who int
	Key     string
	Dots    []plainDot
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

// keyedDot names a version. A faulty replica may use one dot for two keys.
type keyedDot struct {
	key string
	dot plainDot
}

func readPlain(o Options, h histories.History) *plainGossip {
	p := &plainGossip{is: map[string]bool{}, updated: map[string]int{}, o: o, lww: o.Resolve != "siblings", h: h, collect: map[keyedDot]map[int]int{}, final: map[int]*plainView{}, from: h.Len()}
	ended := -1 // the first final-state record
	for i, op := range h.All() {
		who := whoOf(op.Process.String())
		switch op.F {
		case histories.HealRecord:
			p.healed = op.Time
		case histories.CrashRecord:
			p.crashes[who] = append(p.crashes[who], i)
			if !o.Durable {
				p.forgets[who] = append(p.forgets[who], i)
			}
		case "update":
			u := &plainUpdate{by: i, acked: -1, begin: -1}
			must(json.Unmarshal(op.Value, u))
			p.recordsUpdates, p.updated[u.Key] = true, i
			p.add(u)
		case "state", "final-state":
			v := &plainView{begin: i, op: i, who: who, hasContext: true, hidesDeletes: op.F == "final-state"}
			must(json.Unmarshal(op.Value, v))
			if json.Unmarshal(v.Covered, &v.vector) != nil {
				must(json.Unmarshal(v.Covered, &v.dots))
			}
			p.views = append(p.views, v)
			if v.hidesDeletes && ended < 0 {
				ended = i
			}
		case "tombstone":
			n := plainTombstone{op: i, who: who}
			must(json.Unmarshal(op.Value, &n))
			p.tombstones = append(p.tombstones, n)
		case "collected":
			n := plainTombstone{op: i, who: who}
			must(json.Unmarshal(op.Value, &n))
			p.collections = append(p.collections, n)
		}
		if op.Process.Client() && op.Final {
			p.from = min(p.from, i)
		}
	}
	if p.from == h.Len() && ended >= 0 {
		p.from = ended
	}
	for _, c := range h.Calls() {
		p.call(c)
	}
	p.collectAll()
	return p
}

// collectAll notes what replicas have garbage-collected, and reports values among it that they
// must keep.
func (p *plainGossip) collectAll() {
	for _, n := range p.collections {
		for _, d := range n.Dots {
			var states []*plainView // of the replica, before
			for _, v := range p.views {
				if !v.read && v.who == n.who && v.Key == n.Key && v.op < n.op {
					states = append(states, v)
				}
			}
			value := len(states) > 0 && slices.Contains(states[len(states)-1].Live, d) && slices.ContainsFunc(p.updates, func(u *plainUpdate) bool {
				return *u.Dot == d && u.Key == n.Key && !u.deletes() && !u.dotReused
			})
			known := p.of(n.Key, states...)
			latest := p.latest(known)
			value = value && !slices.ContainsFunc(known, func(u *plainUpdate) bool { return !p.lww && u.replaces(d) }) && (!p.lww || *latest.Dot == d)
			for _, t := range p.tombstones {
				i := slices.IndexFunc(states, func(v *plainView) bool { return v.op > t.op }) // the first state after it
				if i < 0 {
					i = len(states)
				}
				if t.who == n.who && t.Key == n.Key && t.op < n.op && slices.Contains(t.Dots, d) && i > 0 &&
					!slices.ContainsFunc(states[i-1:], func(v *plainView) bool { return !slices.Contains(v.Live, d) }) {
					value = false
				}
			}
			if value {
				p.is["collected-value"] = true
				continue
			}
			id := keyedDot{n.Key, d}
			if p.collect[id] == nil {
				p.collect[id] = map[int]int{}
			}
			if _, before := p.collect[id][n.who]; !before {
				p.collect[id][n.who] = n.op
			}
		}
	}
}

// call adds the operation of a client.
func (p *plainGossip) call(c histories.Call) {
	at := c.Invoke.Node
	if by, has, _ := histories.DecodeExt[string](c.Complete, "by"); has {
		at = by
	}
	ok := c.Complete.Type == histories.OK
	var key string
	_ = json.Unmarshal(c.Invoke.Key, &key)
	ext := func(name string, to any) (has bool) {
		if raw, is := c.Complete.Ext[name]; is {
			must(json.Unmarshal(raw, to))
			return true
		}
		return false
	}
	switch c.Invoke.F {
	case "final":
		if v := (&plainView{begin: c.Complete.Index, op: c.Complete.Index, who: whoOf(at), hasContext: true}); ok && len(c.Complete.Value) > 0 {
			must(json.Unmarshal(c.Complete.Value, &v.vector))
			p.final[v.who] = v
		}
	case "write", "delete":
		u := &plainUpdate{F: c.Invoke.F, Key: key, Value: c.Invoke.Value, by: c.Complete.Index, acked: c.Complete.Index, begin: c.Invoke.Index, at: whoOf(at), coordinator: whoOf(c.Invoke.Node), process: c.Invoke.Process}
		p.calls = append(p.calls, u)
		if !ok {
			u.acked = -1
			return
		}
		if ext("op", &u.Op) {
			p.is["id-reused"] = p.is["id-reused"] || slices.ContainsFunc(p.calls, func(o *plainUpdate) bool { return o != u && o.Op == u.Op })
		}
		ext("ctx", &u.Ctx)
		ext("ts", &u.TS)
		if ext("dot", &u.Dot) {
			p.add(u)
		}
	case "read":
		v := &plainView{Key: key, begin: c.Invoke.Index, op: c.Complete.Index, who: whoOf(at), coordinator: whoOf(c.Invoke.Node), process: c.Invoke.Process, read: true, hidesDeletes: true, final: c.Invoke.Final}
		if v.hasContext = ok && ext("ctx", &v.vector); !v.hasContext {
			p.unknownReads = append(p.unknownReads, v)
		}
		if !ok {
			return
		}
		ext("dots", &v.Live)
		v.life, _ = slices.BinarySearch(p.forgets[v.who], v.begin)
		if until, _ := slices.BinarySearch(p.forgets[v.who], v.op); until != v.life {
			v.life = -1
		}
		var several []json.RawMessage
		if p.lww && len(c.Complete.Value) > 0 && string(c.Complete.Value) != "null" {
			several = []json.RawMessage{c.Complete.Value}
		} else if !p.lww {
			must(json.Unmarshal(c.Complete.Value, &several))
		}
		for _, value := range several {
			v.values = append(v.values, string(value))
		}
		slices.Sort(v.values)
		v.values = slices.Compact(v.values)
		p.views = append(p.views, v)
	}
}

// add adds an update that has a dot.
func (p *plainGossip) add(u *plainUpdate) {
	i := slices.IndexFunc(p.updates, func(o *plainUpdate) bool { return *o.Dot == *u.Dot })
	if i < 0 {
		p.updates = append(p.updates, u)
		return
	}
	before := p.updates[i]
	if u.acked >= 0 && before.acked < 0 && before.Key == u.Key && before.F == u.F && (u.deletes() || string(before.Value) == string(u.Value)) {
		before.acked, before.at = u.acked, u.at
		return
	}
	before.dotReused = true
	p.is["dot-reused"] = true
}

// of returns the updates of a key that some of the views know.
func (p *plainGossip) of(key string, views ...*plainView) (some []*plainUpdate) {
	for _, u := range p.updates {
		if u.Key == key && slices.ContainsFunc(views, func(v *plainView) bool { return v.knows(*u.Dot) }) {
			some = append(some, u)
		}
	}
	return some
}

// collected reports whether the replica of v had collected d. If v is a record, that must have
// been earlier.
func (p *plainGossip) collected(v *plainView, d plainDot) bool {
	i, is := p.collect[keyedDot{v.Key, d}][v.who]
	return is && (v.read || i < v.op)
}

func (p *plainGossip) latest(some []*plainUpdate) *plainUpdate {
	if len(some) == 0 {
		return nil
	}
	return slices.MaxFunc(some, func(a, b *plainUpdate) int {
		if a.later(b) {
			return 1
		}
		return -1
	})
}

// replaced reports versions in v that some of the known updates replace.
func (p *plainGossip) replaced(v *plainView, known []*plainUpdate) {
	latest := p.latest(known)
	for _, d := range v.Live {
		i := slices.IndexFunc(p.updates, func(u *plainUpdate) bool { return *u.Dot == d })
		deletes := i >= 0 && p.updates[i].deletes()
		by := slices.DeleteFunc(slices.Clone(known), func(u *plainUpdate) bool {
			if p.lww {
				return i < 0 || u != latest || !u.later(p.updates[i])
			}
			return !u.replaces(d)
		})
		switch {
		case slices.ContainsFunc(by, func(u *plainUpdate) bool { return u.deletes() && !deletes }):
			p.is["resurrected-delete"] = true
		case slices.ContainsFunc(by, func(u *plainUpdate) bool { return u.replaces(d) }):
			p.is["unresolved-ancestor"] = true
		}
	}
}

// incomplete reports whether v has dots that no op describes (names), and whether any field of
// its updates is unknown (any).
func (p *plainGossip) incomplete(v *plainView) (names, any bool) {
	for _, d := range slices.Concat(v.dots, v.Live) {
		names = names || !slices.ContainsFunc(p.updates, func(u *plainUpdate) bool { return *u.Dot == d && u.Key == v.Key })
	}
	for who, n := range v.vector {
		names = names || n > 0 && !slices.ContainsFunc(p.updates, func(u *plainUpdate) bool { return *u.Dot == plainDot{who, n} })
	}
	names = names || !p.recordsUpdates && slices.ContainsFunc(p.calls, func(u *plainUpdate) bool {
		return u.Key == v.Key && (u.acked < 0 || u.Dot == nil || u.coordinator != u.at)
	})
	any = names
	for _, u := range p.of(v.Key, v) {
		any = any || u.Ctx == nil || u.dotReused || p.lww && u.TS == nil
	}
	return names, any
}

// complete reports versions that v knows and that nothing replaces, but that v lacks.
func (p *plainGossip) complete(v *plainView) {
	known := p.of(v.Key, v)
	latest := p.latest(known)
	for _, u := range known {
		if slices.Contains(v.Live, *u.Dot) || v.hidesDeletes && u.deletes() || p.collected(v, *u.Dot) || slices.ContainsFunc(known, func(o *plainUpdate) bool { return o.replaces(*u.Dot) }) {
			continue
		}
		switch {
		case !p.lww:
			p.is["dropped-sibling"] = true
		case u != latest && slices.ContainsFunc(p.updates, func(o *plainUpdate) bool {
			return (o == latest || o.Op != "" && o.Op == latest.Op && o.Key == latest.Key) && u.replaces(*o.Dot)
		}):
			p.is["lost-to-seen"] = true
		case u != latest:
			p.is["lost-to-concurrent"] = true
		case u.acked >= 0:
			p.is["lost-acknowledged-write"] = true
		}
	}
}

// shown returns the versions in v that have a value.
func (p *plainGossip) shown(v *plainView) string {
	if v.read && v.Live == nil {
		return fmt.Sprint(v.values)
	}
	var live []string
	for _, d := range v.Live {
		if !slices.ContainsFunc(p.updates, func(u *plainUpdate) bool { return u.deletes() && *u.Dot == d }) {
			live = append(live, fmt.Sprint(d))
		}
	}
	slices.Sort(live)
	return fmt.Sprint(slices.Compact(live))
}
