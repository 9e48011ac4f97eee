package explore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/worldkind"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/node"
)

// Place returns the world of explored runs. It performs the steps in the manifest with new
// nodes, and uses nothing that a search has remembered.
func Place() run.Place {
	p := run.Simulator()
	p.Name, p.Title, p.Launch = worldkind.Exploration.Name, worldkind.Exploration.Title, nil
	p.Play = func(_ context.Context, tr *run.Trial, record func(histories.Op) error) error {
		_, h, err := play(tr)
		for i := 0; err == nil && i < h.Len(); i++ {
			err = record(h.At(i))
		}
		return err
	}
	return p
}

// A replay performs stored steps.
type replay struct {
	world    *world
	nodes    []*process
	sent     map[link][]*message // the different messages with each text, in the order of sending
	recorder *recorder
	scenes   []scene
}

type link struct {
	from, to int
	text     string
}

// A scene is a step with its results, for a transcript.
type scene struct {
	store.Step
	effects  []node.Effect
	from, to int // the step has added the ops with these indices, to excluded
}

func newReplay(w *world) *replay {
	r := &replay{world: w, sent: map[link][]*message{}, recorder: newRecorder(w)}
	r.recorder.begin()
	for n := range w.ids {
		r.nodes = append(r.nodes, &process{host: host{world: w, node: n}})
	}
	return r
}

// play performs the steps of an explored run, and returns its history.
func play(tr *run.Trial) (*replay, histories.History, error) {
	e := tr.Manifest.Explored
	if e == nil {
		return nil, histories.History{}, errors.New(`a run in the world explore needs the field "explored". Only an exploration makes such runs`)
	}
	r := newReplay(newWorld(tr))
	for i, st := range e.Steps {
		if err := r.perform(st); err != nil {
			return nil, histories.History{}, fmt.Errorf("step %d of the explored run cannot happen: %w", i+1, err)
		}
	}
	if e.Healed {
		r.recorder.add(heal(r.world, r.nodes))
	}
	h, err := r.recorder.history()
	return r, h, err
}

// Repeatable returns an error if a step of an explored run is impossible with the nodes of this
// program. It returns nil for runs in other worlds.
func Repeatable(tr *run.Trial) error {
	if tr.Place.Play == nil {
		return nil
	}
	_, _, err := play(tr)
	return err
}

func (r *replay) perform(stored store.Step) error {
	st, err := r.resolve(stored)
	if err != nil {
		return err
	}
	var out output
	sc := scene{Step: stored, from: r.recorder.ops}
	sc.effects = slices.Clone(r.nodes[st.node].do(&st, &out))
	r.recorder.add(out.entries)
	sc.to = r.recorder.ops
	r.scenes = append(r.scenes, sc)
	for _, m := range out.sends {
		l := link{m.from, m.to, r.world.text(&m)}
		if !slices.ContainsFunc(r.sent[l], func(o *message) bool { return bytes.Equal(o.body, m.body) }) {
			r.sent[l] = append(r.sent[l], &m)
		}
	}
	return nil
}

// resolve returns the step that a stored one describes, or why it cannot happen now.
func (r *replay) resolve(s store.Step) (step, error) {
	n, k := slices.Index(r.world.Nodes, s.Node), slices.Index(kindNames, s.Kind)
	switch {
	case n < 0:
		return step{}, fmt.Errorf("there is no node %q among %v", s.Node, r.world.Nodes)
	case k < 0:
		return step{}, fmt.Errorf("its kind is %q: want one of %v", s.Kind, kindNames)
	case s.Crash != nil && (s.Crash.After < 0 || s.Crash.Lost < 0), slices.ContainsFunc(s.Draws, func(d int) bool { return d < 0 || d >= faces }):
		return step{}, fmt.Errorf("want no negative numbers in crash, and draws from 0 to %d", faces-1)
	}
	p := r.nodes[n]
	st := step{node: n, kind: kind(k), at: s.At, timer: s.Timer, luck: luck{s.Draws, s.Seed}, crash: s.Crash}
	switch {
	case s.At < p.clock || s.At > store.DurationMax:
		return st, fmt.Errorf("the clock of %s would go from %v to %v", s.Node, p.clock, s.At)
	case st.kind == start && (p.up || p.panicked):
		return st, fmt.Errorf("%s cannot start: it is up, or has panicked", s.Node)
	case st.kind != start && st.kind != wait && !p.up:
		return st, fmt.Errorf("%s is down", s.Node)
	case st.kind == timer && !slices.ContainsFunc(p.timers, func(t alarm) bool { return t.name == s.Timer }):
		return st, fmt.Errorf("%s has not set the timer %q", s.Node, s.Timer)
	case st.kind == request:
		st.op = &gen.Op{F: s.F, Key: s.Key, Value: s.Value}
	case st.kind == receive:
		same := r.sent[link{slices.Index(r.world.Nodes, s.From), n, s.Message}]
		if s.Nth < 0 || s.Nth >= len(same) {
			return st, fmt.Errorf("%s has not sent %s to %s", s.From, s.Message, s.Node)
		}
		st.message = same[s.Nth]
	}
	return st, nil
}
