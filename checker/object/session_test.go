package object

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
	_ "github.com/torture-harness/torture/internal/testaid/testgc"
)

// replicas is a small replicated store. A write has a number, and names those that
// its session knew of; a node that has it has these, too, and a client is served
// where all is that it knows of. One of these things may be forgotten, again and again.
type replicas struct {
	r       *rand.Rand
	bug     string // knowledge that nodes lose, such as the time; "": none
	perNode bool
	writes  []replicated
	held    []map[int]bool          // by node
	clock   []int64                 // by node; a restart does not set it back
	known   map[string]map[int]bool // by session
	lives   []int
}

type replicated struct {
	key     int
	version int64
	value   json.RawMessage
	after   map[int]bool
}

func (s *replicas) forgets(what string) bool { return s.bug == what && s.r.IntN(3) > 0 }

// give gives a node a write, and all that comes before it.
func (s *replicas) give(node, w int) {
	maps.Copy(s.held[node], s.writes[w].after)
	s.held[node][w] = true
}

// serve does a call, a write if there is a value, and returns the write that it tells
// of, if there is one.
func (s *replicas) serve(client histories.Process, node, key int, value json.RawMessage) (w replicated) {
	session := fmt.Sprint(client)
	if s.perNode {
		session = fmt.Sprint(client, node, s.lives[node])
	}
	known := s.known[session]
	if known == nil {
		known = map[int]bool{}
		s.known[session] = known
	}
	if !s.forgets("client") {
		maps.Copy(s.held[node], known)
	}
	last, version := -1, int64(0)
	for i, w := range s.writes {
		if s.held[node][i] && w.key == key && w.version > version {
			last, version = i, w.version
		}
	}
	if value != nil {
		if s.clock[node] = max(s.clock[node], version/4) + 1; s.forgets("time") {
			s.clock[node] = int64(1 + s.r.IntN(int(s.clock[node])))
		}
		last, version = len(s.writes), 4*s.clock[node]+int64(node)
		if before := len(s.writes) - 2; before >= 0 && s.writes[before].key == key && s.forgets("request") { // it does the last but one again
			s.writes = append(s.writes, replicated{key, version, s.writes[before].value, nil})
			s.held[node][last], s.clock[node] = true, s.clock[node]+1
			last, version = last+1, version+4
		}
		after := maps.Clone(known)
		if s.forgets("before") {
			after = nil
		}
		s.writes = append(s.writes, replicated{key, version, value, after})
		s.held[node][last] = true
	}
	if last >= 0 {
		maps.Copy(known, s.writes[last].after)
		known[last] = true
		w = s.writes[last]
	}
	return w
}

// randomSessions is a history of three clients and as many nodes, and whether all
// went right.
func randomSessions(r *rand.Rand, perNode bool) (ops []histories.Op, right bool) {
	const nodes = 3
	s := replicas{r: r, bug: []string{"", "client", "before", "before", "time", "request"}[r.IntN(6)], perNode: perNode, clock: make([]int64, nodes), lives: make([]int, nodes), known: map[string]map[int]bool{}}
	for range nodes {
		s.held = append(s.held, map[int]bool{})
	}
	type call struct {
		op        histories.Op
		node, key int
		done      bool
		told      replicated
	}
	clients, next := []histories.Process{0, 1, 2}, histories.Process(3)
	open := make([]*call, len(clients))
	keys := 1 + r.IntN(4)
	if r.IntN(10) == 0 {
		keys = 30
	}
	for range 50 + r.IntN(200) {
		if node := r.IntN(nodes); r.IntN(8) == 0 && len(s.writes) > 0 {
			s.give(node, len(s.writes)-1-r.IntN(min(len(s.writes), 4)))
		} else if perNode && r.IntN(20) == 0 {
			s.lives[node]++
			s.held[node] = map[int]bool{}
			ops = append(ops, histories.Op{Process: histories.Named(fmt.Sprint("n", node)), Type: histories.Info, F: "restart"})
		}
		i := r.IntN(len(clients))
		switch c := open[i]; {
		case c == nil:
			c = &call{node: r.IntN(nodes), key: r.IntN(keys)}
			c.op = histories.Op{Process: clients[i], Type: histories.Invoke, F: "read", Key: checkertest.Raw("%d", c.key), Node: fmt.Sprint("n", c.node)}
			if r.IntN(2) == 0 {
				c.op.F, c.op.Value = "write", checkertest.Raw("%d", len(ops)-r.IntN(2)*r.IntN(8)) // seldom the same again
			}
			open[i] = c
			ops = append(ops, c.op)
		case !c.done:
			c.done, c.told = true, s.serve(clients[i], c.node, c.key, c.op.Value)
		default:
			end := c.op
			if end.Type = histories.OK; r.IntN(15) == 0 {
				end.Type = histories.Info
				clients[i] = next
				next++
			} else if c.told.version > 0 {
				end.Value, end.Ext = c.told.value, map[string]json.RawMessage{"version": checkertest.Raw("%d", c.told.version)}
			}
			ops = append(ops, end)
			open[i] = nil
		}
	}
	return ops, s.bug == ""
}

// told is an answer of a history, with all earlier ones of its session.
type told struct {
	histories.Call
	key     string
	version int64
	write   bool
	earlier []*told
}

// answersOf are those, and the writes of which nobody knows whether they took effect.
func answersOf(h histories.History, perNode bool) (all, unsure []*told) {
	starts := func(node string, before int) (n int) {
		for i := range before {
			if h.F(i) == "restart" && h.Process(i).String() == node {
				n++
			}
		}
		return n
	}
	sessions := map[string][]*told{}
	for _, c := range h.Calls() {
		lost := c.Complete.Type == histories.Info && c.Invoke.F == "write" && !perNode
		if c.Complete.Type != histories.OK && !lost {
			continue
		}
		a := &told{Call: c, key: string(c.Invoke.Key), version: math.MinInt64, write: c.Invoke.F == "write"}
		if v, ok, _ := histories.DecodeExt[int64](c.Complete, "version"); ok {
			a.version = v
		}
		if lost {
			a.earlier = sessions[fmt.Sprint(c.Invoke.Process)]
			unsure = append(unsure, a)
			continue
		}
		all = append(all, a)
		session := fmt.Sprint(c.Invoke.Process)
		if perNode {
			life := starts(c.Invoke.Node, c.Invoke.Index)
			if life != starts(c.Invoke.Node, c.Complete.Index) {
				continue
			}
			session = fmt.Sprint(c.Invoke.Process, c.Invoke.Node, life)
		}
		a.earlier = slices.Clone(sessions[session])
		sessions[session] = append(sessions[session], a)
	}
	return all, unsure
}

// broken is the definition: which answers break which guarantees.
func broken(all, unsure []*told, promised map[string]bool) map[string]bool {
	found := map[string]bool{}
	writer := func(a *told) (w *told) {
		for _, b := range all {
			switch {
			case !b.write || b.key != a.key || b.version != a.version:
			case w != nil:
				return nil
			default:
				w = b
			}
		}
		if w == nil && a.version != math.MinInt64 {
			for _, b := range unsure {
				switch {
				case b.key != a.key || string(b.Invoke.Value) != string(a.Complete.Value):
				case w != nil:
					return nil
				default:
					w = b
				}
			}
		}
		if w != nil && w.Invoke.Index > a.Complete.Index {
			return nil
		}
		return w
	}
	for _, a := range all {
		report := func(kind string) { found[fmt.Sprint(kind, " ", a.Complete.Index)] = true }
		for _, b := range all {
			if a.write && b.write && a.key == b.key && a.version == b.version && b.Complete.Index < a.Complete.Index ||
				a.write && !b.write && a.key == b.key && a.version == b.version && writer(b) == nil && b.Complete.Index < a.Invoke.Index {
				found["version-conflict"] = true
			}
		}
		// What must have taken effect when a does.
		needs := map[*told]bool{}
		var need func(w *told)
		need = func(w *told) {
			if w == nil || needs[w] {
				return
			}
			needs[w] = true
			for _, b := range w.earlier {
				switch {
				case b.write && promised["monotonic-writes"]:
					need(b)
				case !b.write && promised["writes-follow-reads"]:
					need(writer(b))
				}
			}
		}
		kinds := map[bool]string{true: "read-your-writes", false: "monotonic-reads"}
		if a.write {
			kinds = map[bool]string{true: "monotonic-writes", false: "writes-follow-reads"}
			need(a)
		}
		least := a.version
		for _, b := range a.earlier {
			if b.key == a.key && b.version > a.version {
				report(kinds[b.write])
			}
			if promised[kinds[b.write]] {
				if b.key == a.key {
					least = max(least, b.version)
				}
				if !a.write && b.write {
					need(b)
				} else if !a.write {
					need(writer(b))
				}
			}
		}
		for w := range needs {
			for _, b := range w.earlier {
				kind := map[bool]string{true: "monotonic-writes", false: "writes-follow-reads"}[b.write]
				if b.key == a.key && b.version > least && promised[kind] {
					report(kind)
				}
			}
		}
	}
	return found
}

// reissued returns the anomalies of reused versions: a version has two values, or a value has two versions with
// another value between them, although it was written once.
func reissued(h histories.History, all []*told) map[string]bool {
	writes := map[string]int{}
	for _, c := range h.Calls() {
		if c.Invoke.F == "write" {
			writes[string(c.Invoke.Value)]++
		}
	}
	found := map[string]bool{}
	byKey := map[string][]*told{}
	for _, a := range all {
		if a.version != math.MinInt64 {
			byKey[a.key] = append(byKey[a.key], a)
		}
	}
	for _, all := range byKey {
		value := func(a *told) string { return string(a.Complete.Value) }
		clear := map[*told]bool{} // no other value has the version
		for _, a := range all {
			clear[a] = !slices.ContainsFunc(all, func(b *told) bool { return a.version == b.version && value(a) != value(b) })
			found["id-reused"] = found["id-reused"] || !clear[a]
		}
		for _, a := range all {
			if !clear[a] || writes[value(a)] != 1 || !a.write && !slices.ContainsFunc(all, func(b *told) bool { return b.version < a.version }) {
				continue
			}
			for _, x := range all {
				if !clear[x] || value(x) == value(a) || x.version < a.version {
					continue
				}
				found["applied-twice"] = found["applied-twice"] || slices.ContainsFunc(all, func(b *told) bool { return clear[b] && value(b) == value(a) && b.version > x.version })
			}
		}
	}
	return found
}

func TestSessionAgreesWithDefinition(t *testing.T) {
	t.Parallel()
	seen := map[string]int{}
	checkertest.Sample(t, 6000, func(t *testing.T, r *rand.Rand) {
		o := SessionOptions{PerNode: r.IntN(3) == 0}
		promised := map[string]bool{}
		for _, name := range guarantees {
			if r.IntN(3) > 0 {
				o.Guarantees = append(o.Guarantees, name)
			}
		}
		for _, name := range guarantees {
			promised[name] = len(o.Guarantees) == 0 || slices.Contains(o.Guarantees, name)
		}
		ops, right := randomSessions(r, o.PerNode)
		h := checkertest.History(t, ops)
		res := Session(o).Check(t.Context(), h)
		if res.Verdict == checker.Unknown {
			t.Fatal(res.Why)
		}
		all, unsure := answersOf(h, o.PerNode)
		want := broken(all, unsure, promised)
		for kind, is := range reissued(h, all) {
			if is {
				want[kind] = true
			}
		}
		got := map[string]bool{}
		for _, a := range slices.Concat(res.Anomalies, res.Permitted) {
			checkertest.CheckAnomaly(t, res, a, h)
			seen[a.Kind]++
			if len(a.Ops) > 2 {
				seen["through others"]++
			}
			if slices.Contains(declareSession().Kinds[:3], a.Kind) {
				got[a.Kind] = true
			} else {
				got[fmt.Sprint(a.Kind, " ", a.Ops[len(a.Ops)-1])] = true
			}
		}
		if len(res.Truncated) == 0 && !maps.Equal(got, want) {
			t.Errorf("%+v: found %v, by definition %v%s", o, slices.Sorted(maps.Keys(got)), slices.Sorted(maps.Keys(want)), checkertest.Show(h))
		}
		if right && len(got) > 0 {
			t.Errorf("%+v: nothing went wrong, and %v%s", o, res.Anomalies, checkertest.Show(h))
		}
		seen[res.Verdict.String()]++
	})
	t.Log(seen)
	for _, what := range append(declareSession().Kinds, "valid", "invalid", "through others") {
		if seen[what] < checkertest.Due(100) {
			t.Errorf("%s occurred %d times", what, seen[what])
		}
	}
}

// What says no version is malformed, if it is a read or a write; what was not
// promised is named, and so is what nothing put to the test.
func TestSessionSaysWhatItNeeds(t *testing.T) {
	op := func(f, value, version string) histories.Op {
		op := histories.Op{Type: histories.OK, F: f, Value: checkertest.Raw("%s", value)}
		if version != "" {
			op.Ext = map[string]json.RawMessage{"version": checkertest.Raw("%s", version)}
		}
		return op
	}
	const withoutVersions = ". If no value is written twice, the checker key-value needs no versions: " +
		"use --checker key-value --option models=read-your-writes,monotonic-reads,monotonic-writes,writes-follow-reads"
	for _, test := range []struct {
		name    string
		o       SessionOptions
		ops     []histories.Op
		verdict checker.Verdict
		why     string // or what was not looked at
	}{
		{"nothing", SessionOptions{}, nil, checker.Vacuous, "no read succeeded"},
		{"reads alone", SessionOptions{}, []histories.Op{op("read", "null", ""), op("read", "null", "")}, checker.Vacuous, "no write succeeded"},
		{"no such guarantee", SessionOptions{Guarantees: []string{"causal"}}, nil, checker.Unknown, `guarantee "causal": want one of ["read-your-writes" "monotonic-reads" "monotonic-writes" "writes-follow-reads"]`},
		{"a write without a version", SessionOptions{}, []histories.Op{op("write", "1", "")}, checker.Unknown, "op 0 (write): field version null: want a whole number, the version of the key that it read or wrote" + withoutVersions},
		{"a read of something without a version", SessionOptions{}, []histories.Op{op("write", "1", "1"), op("read", "1", "")}, checker.Unknown, "op 1 (read): field version null: want a whole number, the version of the key that it read or wrote" + withoutVersions},
		{"a version that is no number", SessionOptions{}, []histories.Op{op("cas", "[1,2]", `"v1"`)}, checker.Unknown, `op 0 (cas): field version "v1": want a whole number, the version of the key that it read or wrote`},
		{"another operation", SessionOptions{}, []histories.Op{op("write", "1", "1"), op("sync", "null", ""), op("read", "1", "1")}, checker.Valid, "operations without a version: sync"},
		{"not tested", SessionOptions{}, []histories.Op{op("write", "1", "1"), op("read", "1", "1")}, checker.Valid, "monotonic-reads: no answer could have broken it"},
	} {
		b := histories.Builder{Compact: true}
		for _, op := range test.ops {
			if err := b.Add(op); err != nil {
				t.Fatal(err)
			}
		}
		r := Session(test.o).Check(t.Context(), b.History())
		if r.Verdict != test.verdict || r.Why != test.why && !slices.Contains(r.Unchecked, test.why) {
			t.Errorf("%s: %v %q, not looked at: %q", test.name, r.Verdict, r.Why, r.Unchecked)
		}
	}
}
