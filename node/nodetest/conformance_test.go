package nodetest

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/testaid/conformance"
	"github.com/torture-harness/torture/node"
)

func TestConformance(t *testing.T) {
	conformance.Run(t, time.Second, func(t *testing.T, c conformance.Cluster) conformance.World {
		a := Algorithm{New: func(node.Options) node.Node { return c.New() }, Messages: c.Messages}
		w := &conforming{t: t, world: newWorld(a, node.Options{}, 0, "n1", "n2"), keys: map[uint64]json.RawMessage{}}
		w.on = w
		for _, id := range w.ids {
			w.boot(w.members[id])
		}
		return w
	})
}

// conforming is the cluster of a script as a conformance.World. It observes what a script prints.
type conforming struct {
	*world
	t    *testing.T
	keys map[uint64]json.RawMessage // of n1's requests, by their ids
	ops  []histories.Op
}

func (w *conforming) Call(key json.RawMessage, crash *conformance.Crash) {
	n1 := w.members["n1"]
	if crash != nil {
		n1.crashIn, n1.power = crash.After, crash.Power
		defer w.boot(n1)
	}
	w.keys[n1.requests+1] = key
	if err := w.request(n1, conformance.F, key, nil); err != nil {
		w.t.Fatal(err)
	}
}

func (w *conforming) Settle(func([]histories.Op) bool) {
	if err := w.advance(conformance.Never/10, true); err != nil {
		w.t.Fatal(err)
	}
}

func (w *conforming) End() []histories.Op { return w.ops }

func (w *conforming) effect(m *member, e node.Effect) {
	switch e.Kind {
	case node.Send:
		if w.text(e.Body) == "" {
			w.t.Errorf("the message %x has no text", e.Body)
		}
	case node.Record:
		w.add(m, e.Name, e.Value)
	case node.Role:
		w.add(m, histories.RoleRecord, histories.Encode(histories.Role{Role: e.Name, Term: e.Term}))
	case node.Answer:
		// A script has no clients. One that waits for this answer would read it like this.
		switch value, err := node.Canon(e.Value); {
		case w.keys[e.Req] == nil:
		case !e.OK:
			w.ops = append(w.ops, histories.Op{Type: histories.Fail, Key: w.keys[e.Req], Error: e.Error})
		case err == nil:
			w.ops = append(w.ops, histories.Op{Type: histories.OK, Key: w.keys[e.Req], Value: value, Ext: e.Ext})
		}
	}
}

func (w *conforming) noted(m *member, note node.Change) { w.add(m, note.Key, note.Value) }

func (w *conforming) died(m *member, cause *node.Panic) {
	if cause != nil {
		w.add(m, histories.PanicRecord, histories.Encode(cause))
	}
}

func (w *conforming) add(m *member, f string, value json.RawMessage) {
	w.ops = append(w.ops, histories.Op{Process: histories.Named(string(m.id)), Type: histories.Info, F: f, Value: value})
}

// Only a script can start a node again after a panic. The panic loses no write, even if an earlier
// crash was a power loss.
func TestPanicIsNoPowerLoss(t *testing.T) {
	a := Algorithm{New: func(node.Options) node.Node { return &parrot{} }}
	w := &conforming{t: t, world: newWorld(a, node.Options{}, 0, "n1")}
	n1 := w.members["n1"]
	w.on, n1.power = w, true
	w.boot(n1)
	w.crash(n1, nil)
	w.boot(n1)
	w.step(n1, func() { n1.env.Write("a", 1) })
	w.step(n1, func() { panic("ouch") })
	if _, ok := n1.disk.Read("a"); !ok {
		t.Error("the unsynced write is lost")
	}
}
