package crdt

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/torture-harness/torture/internal/testaid/short"
	_ "github.com/torture-harness/torture/internal/testaid/testgc"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/node/nodetest"
)

var algorithm = nodetest.Algorithm{New: New, Messages: Messages, Roles: []string{"replica"}, Flags: map[string]string{"type": "pn-counter", "counter": "parts"}}

// requests holds updates for each type.
var requests = map[string][]node.Request{
	"g-counter":    {{F: "add", Value: []byte("3")}},
	"pn-counter":   {{F: "add", Value: []byte("3")}, {F: "add", Value: []byte("-2")}},
	"lww-counter":  {{F: "add", Value: []byte("3")}, {F: "add", Value: []byte("-2")}},
	"g-set":        {{F: "add", Value: []byte("1")}, {F: "add", Value: []byte("2")}},
	"or-set":       {{F: "add", Value: []byte("1")}, {F: "add", Value: []byte("2")}, {F: "remove", Value: []byte("1")}},
	"lww-register": {{F: "write", Value: []byte("1")}, {F: "write", Value: []byte("2")}},
	"mv-register":  {{F: "write", Value: []byte("1")}, {F: "write", Value: []byte("2")}},
	"rga": {
		{F: "insert", Value: []byte(`{"id":1}`)}, {F: "insert", Value: []byte(`{"id":2,"after":1}`)},
		{F: "insert", Value: []byte(`{"id":3,"after":1}`)}, {F: "delete", Value: []byte("1")},
	},
}

func TestPlain(t *testing.T) {
	for kind, updates := range requests {
		nodetest.Plain(t, algorithm, nodetest.Past{
			Nodes: 3, Steps: 1000, Seed: 1, Options: node.Options{Flags: map[string]string{"type": kind}},
			Requests: append(updates, node.Request{F: "read"}),
		})
	}
}

// randomReplicas returns three replicas after random updates and merges, of deltas or of
// whole states.
func randomReplicas(r *rand.Rand, kind string) (states []*replica) {
	for range 3 {
		m := New(node.Options{Flags: map[string]string{"type": kind}}).(*replica)
		states = append(states, m)
	}
	clock := uint64(0)
	for range r.IntN(30) {
		i, j := r.IntN(3), r.IntN(3)
		if r.IntN(10) == 0 { // it was down and has no deltas for others
			states[j].recent = []delta{{Known: states[j].Known}}
		}
		m, by := states[i], node.ID(fmt.Sprint("n", i+1))
		if i != j {
			m.learn(states[j].deltaFor(m.Known))
			continue
		}
		all := requests[kind]
		clock++
		if d, err := m.updated(all[r.IntN(len(all))], by, clock/2); err == nil { // some have equal timestamps
			m.learn(d)
		}
	}
	return states
}

// updated returns the delta of request r at replica by, at the given time.
func (m *replica) updated(r node.Request, by node.ID, time uint64) (delta, error) {
	put, gone, err := m.update(m.kind, r, by)
	own := dot{By: by, N: m.Known.Last(by) + 1}
	d := delta{Before: m.Known, Known: m.Known.With(own)}
	if put != nil {
		put.dot, put.Time = own, time
		d.Items = []item{*put}
	}
	for _, i := range gone {
		d.Gone = append(d.Gone, i.dot)
	}
	return d, err
}

func (s *state) whole() delta { return delta{Items: s.after(nil), Known: s.Known} }

func merged(a, b *state) *state {
	s := state{Items: map[node.ID][]item{}}
	s.merge(a.whole())
	s.merge(b.whole())
	return &s
}

// Merge is commutative, associative and idempotent. A delta has the same effect as the
// whole state.
func TestMerge(t *testing.T) {
	for kind := range requests {
		r := rand.New(rand.NewPCG(1, 1))
		differ := 0
		pairs := short.Rounds(2000)
		for range pairs {
			s := randomReplicas(r, kind)
			a, b, c := &s[0].state, &s[1].state, &s[2].state
			ab, ba := merged(a, b), merged(b, a)
			if print(ab) != print(ba) {
				t.Fatalf("%s: %+v\nand %+v\nmerge to %+v\nand %+v", kind, *a, *b, *ab, *ba)
			}
			left, right := merged(ab, c), merged(a, merged(b, c))
			if print(left) != print(right) {
				t.Fatalf("%s: merging is not associative: %+v and %+v", kind, left, right)
			}
			if again := merged(ab, b); print(again) != print(ab) {
				t.Fatalf("%s: merged again, %+v became %+v", kind, ab, again)
			}
			if !a.Known.Covers(b.Known) {
				differ++
			}
			s[0].learn(s[1].deltaFor(a.Known))
			if print(a) != print(ab) {
				t.Fatalf("%s: deltas make %+v, and the state %+v", kind, *a, *ab)
			}
			if x, y := value(kind, a), value(kind, ab); x != y {
				t.Fatalf("%s: %s and %s", kind, x, y)
			}
		}
		if differ < pairs/4 {
			t.Errorf("%s: only %d pairs of states differed", kind, differ)
		}
	}
}

// print returns s as text. Nil and empty lists of items look the same.
func print(s *state) string { return fmt.Sprintf("%+v", s.whole()) }

func value(kind string, s *state) string {
	b, err := json.Marshal(read(kind, s.after(nil)))
	if err != nil {
		panic(err)
	}
	return string(b)
}

func TestTranscripts(t *testing.T) { nodetest.Run(t, "testdata", algorithm) }
