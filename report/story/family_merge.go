package story

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/internal/fact"
	"github.com/torture-harness/torture/internal/jsontext"
	"github.com/torture-harness/torture/internal/record"
)

// dotName returns a dot as the checkers write it, such as n2.7.
func dotName(dot record.Pair) string { return bare(dot[0]) + "." + bare(dot[1]) }

// version is an update of replicas that merge, as a record or an acknowledgement shows it.
type version struct {
	F, Op      string
	Key, Value json.RawMessage
	Dot, TS    record.Pair
	Ctx        map[string]int
	Observed   []record.Pair
}

// insertion is the argument of an insert into a sequence.
type insertion struct{ ID, After json.RawMessage }

func (v version) String() string {
	if e := decode[insertion](v.Value); v.F == "insert" && e.ID != nil {
		return "“insert " + bare(e.ID) + " after " + cmp.Or(bare(e.After), "the start") + "”"
	}
	return "“" + strings.Join(appendSome(appendSome([]string{clip(v.F, 30)}, bare(v.Key)), bare(v.Value)), " ") + "”"
}

// within reports whether a version vector includes the update.
func (v version) within(vector map[string]int) bool {
	return decode[int](v.Dot[1]) <= vector[bare(v.Dot[0])]
}

// stamped reports whether a timestamp decides between the update and others.
func (v version) stamped() bool {
	return !null(v.TS[0]) && (v.F == "write" || v.F == "insert" || v.F == "delete" && null(v.Value))
}

// update returns the update that op i records or acknowledges. Of another record of a replica, it
// returns only the key.
func (s *scene) update(i int) version {
	if s.h.Process(i).Client() {
		return version{F: s.h.F(i), Key: s.h.Key(i), Value: s.h.Value(s.begin(i)), Dot: decode[record.Pair](s.h.Ext(i, "dot")), TS: decode[record.Pair](s.h.Ext(i, "ts"))}
	}
	r := decode[updateRecord](s.h.Value(i))
	v := version{F: r.F, Op: r.Op, Key: r.Key, Value: r.Value, Dot: r.Dot, Ctx: decode[map[string]int](r.Ctx)}
	if r.TS != nil {
		v.TS = *r.TS
	}
	if r.Observed != nil {
		v.Observed = *r.Observed
	}
	return v
}

// updateRecord has the fields of the record update of both gossip and crdt. Where both have a
// field, encoding/json fills the one that is nested less deeply.
type (
	updateRecord struct {
		record.GossipUpdate
		crdtUpdate
	}
	crdtUpdate struct{ record.CRDTUpdate }
)

// versionName returns the request that made the update with a dot.
func versionName(s *scene, id string) string {
	if name := s.versionNames()[id]; name != "" {
		return name
	}
	return "update " + id
}

// versionNames returns the names of the updates by their dots. Equal requests are numbered.
func (s *scene) versionNames() map[string]string {
	names, dots := map[string]string{}, map[string][]string{}
	for i := range s.records(s.end(), record.GossipUpdate{}) {
		v := s.update(i)
		if id := dotName(v.Dot); names[id] != "" { // a reused dot stands for no single request
			names[id] = "update " + id
			continue
		}
		names[dotName(v.Dot)] = v.String()
		dots[v.String()] = append(dots[v.String()], dotName(v.Dot))
	}
	for name, ids := range dots {
		for i, id := range ids {
			if len(ids) > 1 && names[id] == name {
				names[id] = fmt.Sprintf("%s #%d", name, i+1)
			}
		}
	}
	return names
}

func mergeViolation(s *scene) string {
	if len(s.ops) < 2 {
		return ""
	}
	i, j := s.ops[0], s.ops[1]
	old, young := s.update(i), s.update(j)
	holder := func() string { return s.names([]string{cmp.Or(s.field(s.last, "by"), s.node(s.last))}, s.last) }
	behind := func() string {
		gap := time.Duration(decode[int64](old.TS[0])-decode[int64](young.TS[0])) * time.Millisecond
		return fmt.Sprintf("%s gave %s a timestamp %s older than that of %s, which the writer had already seen",
			s.names([]string{bare(young.TS[1])}, j), s.name(dotName(young.Dot)), brief(gap), s.name(dotName(old.Dot)))
	}
	switch {
	case s.Kind == "non-monotonic-visibility" && s.is(i, record.GossipState{}) && len(s.ids("")) == 1:
		return fmt.Sprintf("%s forgot that it had ever seen %s: its list of seen updates had it %s, but not %s",
			holder(), s.name(s.ids("")[0]), s.at(i), s.at(s.last))
	case s.Kind == "dropped-sibling" && !null(old.Dot[0]):
		return fmt.Sprintf("%s counted %s as seen %s, but did not hold it, although it knew no update that replaces it", holder(), s.name(dotName(old.Dot)), s.at(s.last))
	case null(old.Dot[0]) || null(young.Dot[0]):
	case s.Kind == "dot-reused":
		return fmt.Sprintf("%s gave its update number %s to %s %s, and again to %s %s",
			s.names([]string{bare(old.Dot[0])}, i), bare(old.Dot[1]), old, s.at(i), young, s.at(j))
	case !old.stamped() || !young.stamped() || decode[int64](old.TS[0]) <= decode[int64](young.TS[0]):
	case s.Kind == "lost-to-seen":
		return fmt.Sprintf("%s, and %s kept the earlier update and dropped the later one %s", behind(), holder(), s.at(s.last))
	case s.Kind == "timestamp-regressed":
		return behind()
	}
	return ""
}

// mergeTrace follows the updates of one key.
type mergeTrace struct {
	chronicle
	updates  map[string]string // names by dots
	stamps   map[string]string // the name of the last update with each timestamp
	previous version
	backward bool // a timestamp was less than the one before it
}

func mergeLeadUp(s *scene) []Sentence {
	t := mergeTrace{chronicle: chronicle{scene: s}, updates: s.versionNames(), stamps: map[string]string{}}
	if s.Kind == "dot-reused" {
		for _, i := range s.ops {
			t.addBy(bare(s.update(i).Dot[0]), i, fmt.Sprintf("accepted %s as its update %s", s.update(i), bare(s.update(i).Dot[1])))
		}
		return t.sentence("")
	}
	last := s.update(s.last)
	elements, misordered := fact.Misordered.In(s.Facts)
	key, received := cmp.Or(s.Key, bare(last.Key)), decode[map[string]int](s.h.Ext(s.last, "vv"))
	for i, r := range s.records(s.end(), record.GossipUpdate{}, record.GossipState{}, record.GossipCollected{}) {
		state, _ := r.(record.GossipState)
		collected, collects := r.(record.GossipCollected)
		switch v := s.update(i); {
		case bare(v.Key) != key:
		case misordered && !slices.Contains(elements[:], fact.Text(jsontext.Text(decode[insertion](v.Value).ID))):
		case s.is(i, record.GossipUpdate{}):
			if received == nil || v.within(received) || s.Kind != "wrong-value" {
				t.accepted(i, v)
			}
		case !s.involves(i):
		case collects:
			t.add(i, "discarded the tombstone of %s", t.versions(collected.Dots))
		case s.proves(i) || len(state.Live) != 1 || bare(state.Live[0][0]) != s.node(i) || dotName(state.Live[0]) != dotName(t.previous.Dot):
			t.add(i, "held %s", strings.Replace("only "+t.versions(state.Live), "only no", "no", 1))
		}
	}
	for i := s.first; i <= s.last; i++ {
		if s.reads(i) && (s.proves(i) || s.Kind == "lost-to-seen" && bare(s.h.Key(i)) == key && s.node(i) == bare(t.previous.TS[1])) {
			t.add(i, "%s", s.answer(i))
		}
	}
	if key == "" && len(t.events) > 2*eventsMax && !slices.ContainsFunc(s.ops, s.acknowledges) {
		return nil // a few of so many updates explain nothing
	}
	var remarks []string
	if received != nil && s.Kind == "wrong-value" {
		remarks = append(remarks, "by its own account (its version vector), "+s.node(s.last)+" had received every update listed here")
	}
	if t.backward {
		remarks = appendSome(remarks, s.clocks())
	}
	return t.sentence("", append(remarks, s.neverHeld())...)
}

// neverHeld returns a remark if a replica counts another's update as seen without ever having held it.
func (s *scene) neverHeld() string {
	dot, n := s.update(s.ops[0]).Dot, cmp.Or(s.field(s.last, "by"), s.node(s.last))
	var holders []string
	for i, v := range records[record.GossipState](s, s.last) {
		if slices.ContainsFunc(v.Live, func(p record.Pair) bool { return dotName(p) == dotName(dot) }) {
			holders = append(holders, s.node(i))
		}
	}
	if s.Kind != "dropped-sibling" || len(holders) == 0 || slices.Contains(holders, n) || bare(dot[0]) == n {
		return ""
	}
	return fmt.Sprintf("only %s had ever held %s: %s had heard of it from its peers, but the update itself never entered its state",
		list(sorted(holders)), s.name(dotName(dot)), n)
}

// accepted notes an update, with its coordinator, its timestamp, and what its writer had seen.
func (t *mergeTrace) accepted(i int, v version) {
	var notes []string
	if coordinator, _, _ := strings.Cut(v.Op, "."); t.known[coordinator] {
		notes = append(notes, "coordinated by "+coordinator)
	}
	switch p := t.previous; {
	case v.stamped() && t.stamps[bare(v.TS[0])] != "":
		notes = append(notes, fmt.Sprintf("timestamp from %s equal to that of %s, so the greater node name decides", bare(v.TS[1]), t.stamps[bare(v.TS[0])]))
	case v.stamped():
		t.backward = t.backward || decode[int64](v.TS[0]) < decode[int64](p.TS[0])
		notes = append(notes, fmt.Sprintf("timestamp %s from %s", bare(v.TS[0]), bare(v.TS[1])))
	case len(v.Observed) > 0:
		notes = append(notes, "having seen only "+t.versions(v.Observed))
	case p.F == "" || v.Ctx == nil || v.F != "write" && !null(v.Value):
	case p.within(v.Ctx):
		notes = append(notes, "replacing "+t.updates[dotName(p.Dot)])
	default:
		notes = append(notes, "written without having seen "+t.updates[dotName(p.Dot)])
	}
	t.add(i, "accepted %s", strings.TrimSuffix(t.updates[dotName(v.Dot)]+" ("+strings.Join(notes, ", ")+")", " ()"))
	t.events[len(t.events)-1].vital = slices.ContainsFunc(t.ops, func(j int) bool { return j == i || t.field(j, "dot") == t.field(i, "dot") })
	t.stamps[bare(v.TS[0])], t.previous = t.updates[dotName(v.Dot)], v
}

func (t *mergeTrace) versions(dots []record.Pair) string {
	var all []string
	for _, d := range dots {
		all = append(all, cmp.Or(t.updates[dotName(d)], "update "+dotName(d)))
	}
	return cmp.Or(list(all), "no version")
}

// clocks returns a clause about how the nodes' clocks differ without any fault, or "".
func (c *cluster) clocks() string {
	const apart = "the simulated clocks show different times of day even without a fault"
	switch {
	case !c.Simulated:
		return ""
	case c.Conditions.Skew > 0:
		return apart + ", and this run adds a skew of up to " + brief(c.Conditions.Skew)
	}
	return apart
}
