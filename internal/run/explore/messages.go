package explore

import (
	"slices"

	traced "github.com/torture-harness/torture/internal/histories/trace"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/node"
)

// Messages performs an explored run again, and returns its messages and disk accesses. It lacks those of the
// healing at the end. It returns nil if the run cannot be repeated.
func Messages(tr *run.Trial) (events []traced.Event) {
	r, h, err := play(tr)
	if err != nil || h.Len() == 0 {
		return nil
	}
	type sending struct{ from, to, text string }
	latest, sent := map[sending]int{}, 0
	unsynced := map[string]bool{}
	for _, s := range r.scenes {
		add := func(ops int, e traced.Event) {
			e.Time, e.Ops = h.Time(max(ops-1, 0)), ops // only ops have times in an exploration
			events = append(events, e)
		}
		if number := latest[sending{s.From, s.Node, s.Message}]; s.Kind == kindNames[receive] && number > 0 {
			add(s.from, traced.Event{Kind: traced.Deliver, Node: s.From, To: s.Node, Message: number})
		}
		ops := s.from // a step's effects follow its request or restart, and precede its other ops
		if s.to > s.from && (s.Kind == kindNames[request] || s.Kind == kindNames[start]) {
			ops++
		}
		for _, e := range s.effects {
			switch {
			case e.Kind == node.Send:
				text := r.world.text(&message{body: e.Body})
				sent++
				latest[sending{s.Node, string(e.To), text}] = sent
				add(ops, traced.Event{Kind: traced.Send, Node: s.Node, To: string(e.To), Message: sent, Text: traced.Clip(text)})
			case e.Kind == node.Write && slices.ContainsFunc(e.Changes, func(c node.Change) bool { return c.Kind != node.NoteChange }):
				unsynced[s.Node] = true
				add(ops, traced.Event{Kind: traced.Write, Node: s.Node})
			case e.Kind == node.Sync && unsynced[s.Node]:
				unsynced[s.Node] = false
				add(ops, traced.Event{Kind: traced.Sync, Node: s.Node})
			case e.Kind == node.Answer, e.Kind == node.Record, e.Kind == node.Role:
				ops = min(ops+1, s.to)
			}
		}
	}
	return events
}
