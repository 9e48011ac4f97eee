package gossip

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sort"

	"github.com/torture-harness/torture/checker/internal/causal"
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/histories/record"
)

// A version is the result of an update: a written value, or a delete.
type version struct {
	causal.Dot
	who        string // name of the replica that accepted it
	key        *key
	op, acked  int // the first op that describes it, and the op that acknowledged it or -1
	deletes    bool
	value      string
	request    string  // name of the forwarded request that made it, or empty
	seen       []int64 // by replica: the writer had seen its versions up to this number, and replaces them
	incomplete bool    // it is unknown which versions it replaces, or its timestamp if the last write wins
	dotReused  bool    // another update has the same dot, so that neither can be judged
	stamp      causal.Stamp

	arrivals    int            // number of replicas that have received it
	lastArrival histories.Time // time when the last of them received it
}

// String returns the name of the version, such as n1.3 for the third update that n1
// accepted.
func (v *version) String() string { return fmt.Sprintf("%s.%d", v.who, v.N) }

// replaces reports whether v replaces version d. That is so if the writer of v had seen
// d.
func (v *version) replaces(d causal.Dot) bool {
	return d.N <= causal.Entry(v.seen, int(d.Replica))
}

// later reports whether v has a greater timestamp than o, so that v wins if the last
// write wins. If the timestamps are equal, the name of the replica and then the number
// decide.
func (v *version) later(o *version) bool {
	return cmp.Or(v.stamp.Compare(o.stamp), cmp.Compare(v.who, o.who), cmp.Compare(v.N, o.N)) > 0
}

// versions has all versions of a history: for each replica a table of its versions by
// number.
type versions []number.Table[*version]

// of returns the version that d identifies, or nil if the history does not show it.
func (all versions) of(d causal.Dot) *version {
	table := causal.Entry(all, int(d.Replica))
	return table.Get(uint64(d.N))
}

func (all *versions) add(v *version) {
	*all = causal.Extend(*all, int(v.Replica))
	(*all)[v.Replica].Put(uint64(v.N), v)
}

// A log has the versions of a key that one replica accepted, in the order of their numbers.
type log struct {
	versions []*version
	effects  []effect // effects[i] is the combined effect of the first i+1 versions
}

// upTo returns how many versions in the log have a number of at most n.
func (l log) upTo(n int64) int {
	return sort.Search(len(l.versions), func(i int) bool { return l.versions[i].N > n })
}

// between returns the versions with a number greater than after, and at most n.
func (l log) between(after, n int64) []*version {
	if n <= after {
		return nil
	}
	return l.versions[l.upTo(after):l.upTo(n)]
}

// An effect says which versions a set of versions replaces.
type effect struct {
	replaced   []int64  // by replica: its versions up to this number are replaced
	newest     *version // the newest version in the set, which wins if the last write wins
	incomplete bool     // it is unknown which versions some of the set replace
}

// and returns the combined effect of two sets of versions, whose effects are s and o.
func (s effect) and(o effect) effect {
	s.replaced, s.incomplete = causal.Union(s.replaced, o.replaced), s.incomplete || o.incomplete
	if s.newest == nil || o.newest != nil && o.newest.later(s.newest) {
		s.newest = o.newest
	}
	return s
}

// effect returns the effect of v alone: which versions it replaces.
func (v *version) effect() effect {
	return effect{replaced: v.seen, incomplete: v.incomplete, newest: v}
}

// readUpdates collects all versions from the updates that replicas recorded, and from the
// answers to clients.
func (g *gossip) readUpdates(ctx context.Context) error {
	for i := range g.h.Len() {
		r, err := g.reader.Read(i)
		if err != nil {
			return err
		}
		u, ok := r.(*record.GossipUpdate)
		if !ok {
			continue
		}
		g.recordsUpdates = true
		v := &version{op: i, acked: -1, deletes: u.F == "delete", value: jsontext.Text(u.Value)}
		if op := g.reader.Text("op"); op != nil {
			v.request, g.hasRequests = jsontext.Text(op), true
		}
		if err := g.addVersion(v, g.key(u.Key), i, g.reader.Text); err != nil {
			return err
		}
		v.key.recorded[v.value] = true
	}
	answered := map[string]int{}
	for c := range g.h.Spans() {
		f := g.h.F(c.Begin)
		if f != "write" && f != "delete" || c.Outcome == histories.Fail {
			continue
		}
		k, value := g.key(g.h.Key(c.Begin)), jsontext.Text(g.h.Value(c.Begin))
		if f == "write" {
			g.hasWrites = true
			k.writesOf[value] = append(k.writesOf[value], c.Begin)
		}
		v := &version{op: c.End, acked: c.End, deletes: f == "delete", value: value}
		if c.Outcome != histories.OK {
			k.unknownOutcome = true
		} else if err := g.addVersion(v, k, c.End, func(name string) json.RawMessage { return g.h.Ext(c.End, name) }); err != nil {
			return err
		}
		if c.Outcome == histories.OK {
			g.checkName(c.End, answered)
		}
		if v.N == 0 && !g.recordsUpdates {
			k.missingDots = true
			g.updates++
		}
		if !g.recordsUpdates && !jsontext.Null(g.h.Ext(c.End, "by")) { // a replica that was asked before may have accepted it, too
			k.missingDots = true
		}
	}
	for _, k := range g.all {
		for r := range k.logs {
			k.logs[r].sum()
		}
	}
	return ctx.Err()
}

// checkName reports a request that has the name of an earlier one, as the answers to both show.
// A replica takes the second for a repetition of the first, and does not execute it. The map
// answered has the first answer to each request, by name.
func (g *gossip) checkName(i int, answered map[string]int) {
	op := g.h.Ext(i, "op")
	if jsontext.Null(op) {
		return
	}
	name := jsontext.Text(op)
	if first, used := answered[name]; used {
		g.Addf("id-reused", []int{first, i}, "two requests had the name %s: op %d answers the first, and op %d the second. A replica takes the second for a repetition of the first", name, first, i)
		return
	}
	answered[name] = i
}

// addVersion reads the details of the version v, such as its timestamp, and adds v to the
// versions of the key k. The details are in op i: a replica's record of the update, or
// the answer to the client. The function field returns the detail with a given name. If a
// record and an answer describe the same update, only one version is added.
func (g *gossip) addVersion(v *version, k *key, i int, field func(name string) json.RawMessage) error {
	wrong := func(name, want string) error {
		if !g.h.Process(i).Client() {
			return records.Missing(g.h.At(i), "want "+name+" to be "+want)
		}
		return fmt.Errorf("op %d (%s): %s %.80s: want %s", i, g.h.F(i), name, field(name), want)
	}
	k.lastUpdate = max(k.lastUpdate, i)
	if jsontext.Null(field("dot")) {
		return nil
	}
	var ok bool
	if v.Dot, ok = g.replicas.Dot(field("dot")); !ok {
		return wrong("dot", "[replica, n], n from 1 on")
	}
	if v.seen, ok = g.replicas.Vector(field("ctx")); !ok {
		return wrong("ctx", "{replica: n}, n from 0 on")
	}
	v.key, v.who, v.incomplete = k, g.replicas.Texts[v.Replica], v.seen == nil
	if own := int(v.Replica); own < len(v.seen) {
		v.seen[own] = min(v.seen[own], v.N-1) // a version does not replace itself
	}
	if raw := field("ts"); !jsontext.Null(raw) {
		if v.stamp, ok = causal.ReadStamp(raw); !ok {
			return wrong("ts", "[time, node], the time a whole number")
		}
	}
	v.incomplete = v.incomplete || g.lww && v.stamp.Node == ""
	before := g.versions.of(v.Dot)
	if before == nil {
		g.versions.add(v)
		if v.request != "" {
			g.byRequest[v.request] = append(g.byRequest[v.request], v)
		}
		k.logs = causal.Extend(k.logs, int(v.Replica))
		k.logs[v.Replica].versions = append(k.logs[v.Replica].versions, v)
		return nil
	}
	if v.acked >= 0 && before.acked < 0 && before.key == k && before.deletes == v.deletes && (v.deletes || before.value == v.value) {
		before.acked = v.acked
		return nil
	}
	before.dotReused, before.incomplete = true, true
	g.With(fact.Nodes.Are(v.who)).Addf("dot-reused", []int{before.op, i}, "%s gave two updates the number %d: op %d and op %d", v.who, v.N, before.op, i)
	return nil
}

// sum sorts the versions in the log by number. For each i, it then computes which
// versions the first i of them replace.
func (l *log) sum() {
	slices.SortFunc(l.versions, func(a, b *version) int { return cmp.Compare(a.N, b.N) })
	var s effect
	for _, v := range l.versions {
		s = s.and(v.effect())
		l.effects = append(l.effects, s)
	}
}
