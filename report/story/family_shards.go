package story

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// shardMap is the record of a map from shards to their owners.
type shardMap struct {
	Epoch  int
	Assign map[string]string
	Ranges map[string][2]*uint64
}

// has reports whether the shard includes a position, which is a key or its hash.
func (m shardMap) has(shard string, at uint64) bool {
	if m.Ranges == nil {
		return len(m.Assign) > 0 && shard == fmt.Sprint(at%uint64(len(m.Assign)))
	}
	r := m.Ranges[shard]
	return r[0] != nil && *r[0] <= at && (r[1] == nil || at < *r[1])
}

// mapOf returns the map of the epoch that op i names.
func (s *scene) mapOf(i int) shardMap {
	for _, m := range records[shardMap](s, s.h.Len()-1, "map") {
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
	case s.Kind == "two-owners" && s.record(first) == "own" && s.record(s.last) == "own":
		return s.twoOwners(first, s.last)
	case s.record(s.last) == "map":
		if _, flaw, ok := strings.Cut(s.Why, ": the map assigns "); ok {
			return fmt.Sprintf("%s published a shard map %s that assigns %s", s.actor(s.last), s.at(s.last), flaw)
		}
	case s.Kind == "scan-missing" && s.onlyClients() && s.acknowledges(first) && first < s.begin(s.last):
		return fmt.Sprintf("%s answered a scan that began %s and ended %s without the key of %s, which lies in its range and was acknowledged %s",
			s.actor(s.last), s.at(s.begin(s.last)), s.at(s.last), s.request(first), s.at(first))
	case by == "":
	case s.Kind == "stale-map-accepted" && s.record(first) == "map":
		return server(s.last) + ", although it knew the map of epoch " + s.field(first, "epoch") + ", which gives the key to another node"
	case s.Kind == "serve-after-handover" && s.record(first) == "own":
		return fmt.Sprintf("%s, although %s had taken the key over for epoch %s %s", server(s.last), s.actor(first), s.field(first, "epoch"), s.at(first))
	case s.Kind == "serve-without-ownership":
		return server(s.last) + ", although it did not own the key's shard then, and should have refused"
	case len(s.ops) == 2 && s.reads(s.last) && s.acknowledges(first) && s.field(first, "by") != "" && first < s.begin(s.last):
		return server(s.last) + ", although " + server(first) + ", before that read began"
	}
	return ""
}

func (s *scene) twoOwners(i, j int) string {
	took := func(i int) string {
		return fmt.Sprintf("%s took ownership of %s for epoch %s %s", s.actor(i), s.shard(s.field(i, "shard")), s.field(i, "epoch"), s.at(i))
	}
	told := took(i) + ", and " + took(j) + ", so the same keys had two owners"
	for _, op := range []int{i, j} {
		m, shard := s.mapOf(op), s.field(op, "shard")
		if owner := m.Assign[shard]; owner != "" && owner != s.node(op) {
			told += fmt.Sprintf("; %s went against the map of epoch %d, which gives %s to %s", s.node(op), m.Epoch, s.shard(shard), clip(owner, 40))
		}
	}
	return told
}

func shardLeadUp(s *scene) string {
	t := timeline{scene: s}
	keyed := s.last
	if s.field(keyed, "at") == "" { // such as a scan, which misses the key of an earlier op
		keyed = s.ops[0]
	}
	at, err := strconv.ParseUint(s.field(keyed, "at"), 10, 64)
	if err != nil || !s.h.Process(keyed).Client() {
		shards := s.fields("shard")
		if len(shards) == 0 {
			shards = slices.DeleteFunc(word.FindAllString(s.Why, -1), func(w string) bool { return w[0] <= '9' && !strings.Contains(s.Why, "shard "+w) })
		}
		t.addOwners(func(_ shardMap, shard string) bool { return slices.Contains(shards, shard) })
		t.addAnswers()
		return t.sentence("")
	}
	held := t.addOwners(func(m shardMap, shard string) bool { return m.has(shard, at) })
	t.addAnswers()
	var remarks []string
	by := s.field(s.last, "by")
	for _, n := range sorted(slices.Collect(maps.Keys(held))) {
		switch {
		case n == by || len(held) > 1 && !held[by]:
		case held[by]:
			remarks = append(remarks, "so "+by+" served the key although "+n+" had not released it")
		default:
			remarks = append(remarks, "the owner then was "+n)
		}
	}
	return t.sentence("for the shard of key "+cmp.Or(bare(s.h.Key(keyed)), bare(s.h.Value(s.begin(keyed)))), remarks...)
}

// addOwners notes what the maps say about some shards, and each change of their owners. It returns
// the nodes that hold one in the end.
func (t *timeline) addOwners(wanted func(m shardMap, shard string) bool) (held map[string]bool) {
	epochs, held := map[int]shardMap{}, map[string]bool{}
	for i, m := range records[shardMap](t.scene, t.h.Len()-1, "map") {
		if _, again := epochs[m.Epoch]; again {
			continue
		}
		epochs[m.Epoch] = m
		var owners []string
		for _, shard := range slices.Sorted(maps.Keys(m.Assign)) {
			if i <= t.end() && wanted(m, shard) {
				owners = append(owners, t.shard(shard)+t.extent(m, shard)+" to "+m.Assign[shard])
			}
		}
		if len(owners) > 0 {
			t.add(i, "assigned %s in the map of epoch %d", list(owners), m.Epoch)
		}
	}
	for i, r := range records[struct{ Epoch int }](t.scene, t.end(), "own", "release") {
		switch shard := t.field(i, "shard"); {
		case !wanted(epochs[r.Epoch], shard):
		case t.record(i) == "own":
			held[t.node(i)] = true
			t.add(i, "took %s for epoch %d", t.shard(shard), r.Epoch)
		default:
			delete(held, t.node(i))
			t.add(i, "released %s", t.shard(shard))
		}
	}
	return held
}

// extent returns the positions of a shard in parentheses if the anomaly is a map, or else "".
func (s *scene) extent(m shardMap, shard string) string {
	r, last := m.Ranges[shard], ""
	if s.record(s.last) != "map" || r[0] == nil {
		return ""
	}
	if r[1] != nil {
		last = fmt.Sprint(*r[1] - 1)
	}
	return fmt.Sprintf(" (%d to %s)", *r[0], cmp.Or(last, "the end"))
}
