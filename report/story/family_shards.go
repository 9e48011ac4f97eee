package story

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/torture-harness/torture/internal/fact"
	"github.com/torture-harness/torture/internal/record"
)

// shardMap is the record of a map from shards to their owners.
type shardMap struct{ record.ShardMap }

// owner returns the node to which the map assigns a shard, or "".
func (m shardMap) owner(shard string) string { return string(m.Assign[shard]) }

// epochOf returns the epoch that a record own or release names.
func epochOf(r record.Record) uint64 {
	if own, ok := r.(record.ShardOwn); ok {
		return own.Epoch
	}
	return r.(record.ShardRelease).Epoch
}

// bound returns the start (0) or the end (1) of a shard. Large positions are recorded as strings.
func (m shardMap) bound(shard string, side int) (at uint64, ok bool) {
	at, err := strconv.ParseUint(bare(decode[[2]json.RawMessage](m.Ranges[shard])[side]), 10, 64)
	return at, err == nil
}

// has reports whether the shard includes a position, which is a key or its hash.
func (m shardMap) has(shard string, at uint64) bool {
	if m.Ranges == nil {
		return len(m.Assign) > 0 && shard == fmt.Sprint(at%uint64(len(m.Assign)))
	}
	from, ok := m.bound(shard, 0)
	to, ends := m.bound(shard, 1)
	return ok && from <= at && (!ends || at < to)
}

// mapOf returns the map of the epoch that op i names.
func (s *scene) mapOf(i int) shardMap {
	for _, m := range records[shardMap](s, s.h.Len()-1) {
		if fmt.Sprint(m.Epoch) == s.field(i, "epoch") {
			return m
		}
	}
	return shardMap{}
}

// shard returns the name of a shard. Those of a ring, such as n4/7, would suggest an owner.
func (s *scene) shard(name string) string {
	if strings.Contains(name, "/") || name == "rest" {
		return s.alias("ring segment", "S", name)
	}
	return "shard " + clip(name, 40)
}

// served returns what the node that served the client's op i did.
func (s *scene) served(i int) string {
	return fmt.Sprintf("%s (via %s, in epoch %s)", s.answer(i), s.node(i), s.field(i, "epoch"))
}

func shardViolation(s *scene) string {
	first, by := s.ops[0], s.field(s.last, "by")
	server := func(i int) string { return s.names([]string{s.field(i, "by")}, i) + " " + s.served(i) + " " + s.at(i) }
	switch {
	case s.Kind == "two-owners" && s.is(first, record.ShardOwn{}) && s.is(s.last, record.ShardOwn{}):
		return s.twoOwners(first, s.last)
	case s.is(s.last, record.ShardMap{}):
		if flaw := s.mapFlaw(); flaw != "" {
			return fmt.Sprintf("%s published a shard map %s that assigns %s", s.actor(s.last), s.at(s.last), flaw)
		}
	case s.Kind == "scan-missing" && s.onlyClients() && s.acknowledges(first) && first < s.begin(s.last):
		return s.missedByScan(first)
	case by == "":
	case s.Kind == "stale-map-accepted" && s.is(first, record.ShardMap{}):
		return server(s.last) + ", although it knew the map of epoch " + s.field(first, "epoch") + ", which gives the key to another node"
	case s.Kind == "serve-after-handover" && s.is(first, record.ShardOwn{}):
		return fmt.Sprintf("%s, although %s had taken the key over for epoch %s %s", server(s.last), s.actor(first), s.field(first, "epoch"), s.at(first))
	case s.Kind == "serve-without-ownership":
		return server(s.last) + ", although it did not own the key's shard then, and should have refused"
	case len(s.ops) == 2 && s.reads(s.last) && s.acknowledges(first) && s.field(first, "by") != "" && first < s.begin(s.last):
		return server(s.last) + ", although " + server(first) + ", before that read began"
	}
	return ""
}

// mapFlaw returns the object of "the map assigns" for an overlap or a hole in a shard map, or "".
func (s *scene) mapFlaw() string {
	if at, ok := fact.Overlap.In(s.Facts); ok {
		return fmt.Sprintf("position %d to both %s", at, list(fact.Shards.In(s.Facts)))
	}
	switch hole, ok := fact.Hole.In(s.Facts); {
	case !ok:
		return ""
	case hole[1] == math.MaxUint64:
		return fmt.Sprintf("no shard to positions from %d on", hole[0])
	default:
		return fmt.Sprintf("no shard to positions %d to %d", hole[0], hole[1])
	}
}

// holders returns the nodes that had taken the shard of a position by op until, and not released it.
func (s *scene) holders(at uint64, until int) map[string]bool {
	epochs, held := map[uint64]shardMap{}, map[string]bool{}
	for _, m := range records[shardMap](s, s.h.Len()-1) {
		epochs[m.Epoch] = m
	}
	for i, r := range s.records(until, record.ShardOwn{}, record.ShardRelease{}) {
		if epochs[epochOf(r)].has(s.field(i, "shard"), at) {
			held[s.node(i)] = s.is(i, record.ShardOwn{})
		}
	}
	maps.DeleteFunc(held, func(_ string, holds bool) bool { return !holds })
	return held
}

// missedByScan tells which node had to answer for the key that op write stored, and which held it.
// The history does not record the servers' answers to the router.
func (s *scene) missedByScan(write int) string {
	began := s.begin(s.last)
	told := fmt.Sprintf("A scan %s lacked the key of %s, which lies in its range and was acknowledged %s", s.at(s.last), s.request(write), s.at(write))
	at, err := strconv.ParseUint(s.field(write, "at"), 10, 64)
	owner, epoch, held := "", uint64(0), s.holders(at, began)
	for i, m := range records[shardMap](s, s.last) {
		for _, shard := range slices.Sorted(maps.Keys(m.Assign)) {
			if err == nil && m.has(shard, at) && (i < began || held[owner]) { // the shard may begin to move during the scan
				owner, epoch = m.owner(shard), m.Epoch
			}
		}
	}
	if owner == "" {
		return told + "; the client had asked " + s.actor(s.last)
	}
	s.nodes = append(s.nodes, owner)
	told += fmt.Sprintf("; by the map of epoch %d, %s had to answer for that key", epoch, s.names([]string{owner}, began))
	switch {
	case held[owner]:
		told += ", and held its shard when the scan began"
	case len(held) > 0:
		told += ", but when the scan began it had not yet taken over the shard, whose data " + list(sorted(slices.Collect(maps.Keys(held)))) + " still held"
	default:
		told += ", but when the scan began it had not yet taken over the shard, which its former holder had released"
	}
	return told + "; " + s.actor(s.last) + " put the scan together from the servers' answers"
}

func (s *scene) twoOwners(i, j int) string {
	took := func(i int) string {
		return fmt.Sprintf("%s took ownership of %s for epoch %s %s", s.actor(i), s.shard(s.field(i, "shard")), s.field(i, "epoch"), s.at(i))
	}
	told := took(i) + ", and " + took(j) + ", so the same keys had two owners"
	for _, op := range []int{i, j} {
		m, shard := s.mapOf(op), s.field(op, "shard")
		if owner := m.owner(shard); owner != "" && owner != s.node(op) {
			told += fmt.Sprintf("; %s went against the map of epoch %d, which gives %s to %s", s.node(op), m.Epoch, s.shard(shard), clip(owner, 40))
		}
	}
	return told
}

func shardLeadUp(s *scene) []Sentence {
	t := chronicle{scene: s}
	keyed := s.last
	if s.field(keyed, "at") == "" { // such as a scan, which misses the key of an earlier op
		keyed = s.ops[0]
	}
	at, err := strconv.ParseUint(s.field(keyed, "at"), 10, 64)
	if err != nil || !s.h.Process(keyed).Client() {
		shards := s.fields("shard")
		if len(shards) == 0 {
			shards = fact.Shards.In(s.Facts)
		}
		t.addOwners(func(_ shardMap, shard string) bool { return slices.Contains(shards, shard) })
		t.addAnswers()
		return t.sentence("")
	}
	held := s.holders(at, s.end())
	t.addOwners(func(m shardMap, shard string) bool { return m.has(shard, at) })
	t.addAnswers()
	if s.h.F(s.last) == "scan" {
		t.add(s.begin(s.last), "began the scan")
	}
	var remarks []string
	by := s.field(s.last, "by")
	for _, n := range sorted(slices.Collect(maps.Keys(held))) {
		switch {
		case by == "" || n == by || len(held) > 1 && !held[by]:
		case held[by] && s.field(s.ops[0], "by") == n && s.acknowledges(s.ops[0]) && s.holders(at, s.ops[0])[by]:
			remarks = append(remarks, "so "+n+" kept serving the shard during its handover, and the write was acknowledged when "+by+" had already taken over")
		case held[by]:
			remarks = append(remarks, "so "+by+" served the key although "+n+" had not released it")
		default:
			remarks = append(remarks, "the shard was then held by "+n)
		}
	}
	return t.sentence("for the shard of key "+cmp.Or(bare(s.h.Key(keyed)), bare(s.h.Value(s.begin(keyed)))), remarks...)
}

// addOwners notes what the maps say about some shards, and each change of their owners.
func (t *chronicle) addOwners(wanted func(m shardMap, shard string) bool) {
	epochs := map[uint64]shardMap{}
	for i, m := range records[shardMap](t.scene, t.h.Len()-1) {
		if _, again := epochs[m.Epoch]; again {
			continue
		}
		epochs[m.Epoch] = m
		var owners []string
		for _, shard := range slices.Sorted(maps.Keys(m.Assign)) {
			if i <= t.end() && wanted(m, shard) {
				owners = append(owners, t.shard(shard)+t.extent(m, shard)+" to "+m.owner(shard))
			}
		}
		if len(owners) > 0 {
			t.add(i, "assigned %s in the map of epoch %d", list(owners), m.Epoch)
		}
	}
	for i, r := range t.records(t.end(), record.ShardOwn{}, record.ShardRelease{}) {
		switch shard := t.field(i, "shard"); {
		case !wanted(epochs[epochOf(r)], shard):
		case t.is(i, record.ShardOwn{}):
			t.add(i, "took %s for epoch %d", t.shard(shard), epochOf(r))
		default:
			t.add(i, "released %s", t.shard(shard))
		}
	}
}

// extent returns the positions of a shard in parentheses if the anomaly is a map, or else "".
func (s *scene) extent(m shardMap, shard string) string {
	from, ok := m.bound(shard, 0)
	if !s.is(s.last, record.ShardMap{}) || !ok {
		return ""
	}
	if to, ends := m.bound(shard, 1); ends {
		return fmt.Sprintf(" (%d to %d)", from, to-1)
	}
	return fmt.Sprintf(" (%d to the end)", from)
}
