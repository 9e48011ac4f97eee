package explore

import (
	"encoding/json"
	"testing"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/testaid/conformance"
	"github.com/torture-harness/torture/node"
)

func TestConformance(t *testing.T) {
	conformance.Run(t, time.Second, func(t *testing.T, c conformance.Cluster) conformance.World {
		target := toyTarget(handlers{})
		target.Messages, target.Nodes[0].New = c.Messages, func(node.Options) node.Node { return c.New() }
		tr, err := run.NewTrial(target, store.Manifest{Nodes: len(conformance.Nodes)}, nil)
		if err != nil {
			t.Fatal(err)
		}
		w := &conforming{t: t, replay: newReplay(newWorld(tr)), round: c.Round}
		w.world.roles = nil // the rules expect no announcement of a declared role
		for n := range w.nodes {
			w.do(step{node: n, kind: start})
		}
		return w
	})
}

// conforming is the processes of an exploration as a conformance.World.
type conforming struct {
	*replay
	t        *testing.T
	round    int
	underWay []message
}

func (w *conforming) do(s step) {
	var out output
	s.at = max(s.at, w.nodes[s.node].clock)
	w.nodes[s.node].do(&s, &out)
	w.recorder.add(out.entries)
	for _, m := range out.sends {
		if w.world.text(&m) == "" { // by which a stored step names it
			w.t.Errorf("the message %x has no text", m.body)
		}
	}
	w.underWay = append(w.underWay, out.sends...)
}

func (w *conforming) Call(key json.RawMessage, crash *conformance.Crash) {
	s := step{kind: request, op: &gen.Op{F: conformance.F, Key: key}}
	if crash == nil {
		w.do(s)
		return
	}
	s.crash = &store.StepCrash{After: crash.After, Power: crash.Power, Lost: (w.round + 1) % 4}
	w.do(s)
	w.do(step{kind: start})
}

func (w *conforming) Settle(func([]histories.Op) bool) {
	for {
		n1 := w.nodes[0]
		switch t, set := n1.next(); {
		case len(w.underWay) > 0:
			m := w.underWay[0]
			w.underWay = w.underWay[1:]
			w.do(step{node: m.to, kind: receive, message: &m})
		case set && t.due < conformance.Never:
			w.do(step{kind: timer, timer: t.name, at: t.due})
		default:
			return
		}
	}
}

func (w *conforming) End() (ops []histories.Op) {
	h, err := w.recorder.history()
	if err != nil {
		w.t.Fatal(err)
	}
	for _, op := range h.All() {
		ops = append(ops, op)
	}
	return ops
}
