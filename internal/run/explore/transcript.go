package explore

import (
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/node"
)

// Transcript performs an explored run again, and returns its events as lines of text. It has
// all answers and crashes, and the records that the anomalies of the result name. It returns
// nil for a run in another world, or one that cannot be repeated.
func Transcript(tr *run.Trial, result checker.Result) []string {
	if tr.Place.Play == nil {
		return nil
	}
	r, h, err := play(tr)
	if err != nil {
		return nil
	}
	t := transcript{world: r.world, h: h, cited: map[int]bool{}}
	for i, a := range result.Anomalies {
		if i == 0 || a.Kind != result.Anomalies[i-1].Kind {
			for _, op := range a.Ops {
				t.cited[op] = true
			}
		}
	}
	end := 0
	for scenes := r.scenes; len(scenes) > 0; {
		n := 1
		for n < len(scenes) && scenes[0].Event > 0 && scenes[n].Event == scenes[0].Event {
			n++
		}
		t.event(scenes[:n])
		end, scenes = scenes[n-1].to, scenes[n:]
	}
	if tr.Manifest.Explored.Healed {
		t.healing(end)
	}
	return t.lines
}

type transcript struct {
	world *world
	h     histories.History
	cited map[int]bool // indices of the ops that an anomaly names
	lines []string
}

func (t *transcript) line(label, format string, args ...any) {
	t.lines = append(t.lines, fmt.Sprintf("%4s  ", label)+fmt.Sprintf(format, args...))
}

// event adds the lines of one event, or of a step that belongs to none.
func (t *transcript) event(scenes []scene) {
	first, last := scenes[0], scenes[len(scenes)-1]
	label := ""
	if first.Event > 0 {
		label = fmt.Sprint(first.Event, ".")
	}
	switch {
	case first.Event == 0 && first.Kind == kindNames[start]:
		t.citedOps(first.from, first.to)
	case first.Seed != 0:
		t.line(label, "the cluster runs without faults for %v: %s", last.At.Round(latency), t.leader(first.from, last.to))
		t.citedOps(first.from, last.to)
	case last.Kind == kindNames[wait] && !t.world.Target.Exploration.Clocked(t.world.Manifest.Flags):
		t.line(label, "%s", t.ownTime(scenes))
	case last.Kind == kindNames[wait]:
		t.line(label, "time passes until %v%s", last.At.Round(latency), map[bool]string{true: ", and timers only send messages"}[first.Kind == kindNames[timer]])
	case last.Kind == kindNames[timer]:
		t.line(label, "%s", t.timers(scenes))
		t.results(last)
	default:
		for _, s := range scenes {
			t.line(label, "%s", t.cause(s))
			t.results(s)
		}
	}
}

// healing adds the lines of the ending, which begins with op from.
func (t *transcript) healing(from int) {
	t.line("then", "messages in flight are lost, and the cluster heals")
	for i := from; i < t.h.Len(); i++ {
		switch {
		case t.h.F(i) == histories.RestartRecord:
			t.line("", "  %s restarts after %v%s", t.h.Process(i), outage, t.cite(i))
		case t.cited[i] && t.h.Final(i):
			t.line("", "  finally, %s", t.op(i))
		case t.cited[i]:
			t.line("", "  %s", t.op(i))
		}
	}
}

// leader returns the latest announcement of the leading role among some ops.
func (t *transcript) leader(from, to int) (text string) {
	for i := from; i < to; i++ {
		if r, _ := histories.Decode[histories.Role](t.h.At(i)); t.h.F(i) == histories.RoleRecord && r.Role == t.world.Target.Primary {
			text = t.op(i)
		}
	}
	return text
}

// ownTime describes an event in which time passes for one node, whose timers are quiet.
func (t *transcript) ownTime(scenes []scene) string {
	last, ticks := scenes[len(scenes)-1], scenes[:len(scenes)-1]
	if len(ticks) == 0 {
		return fmt.Sprintf("time passes until the clock of %s shows %v", last.Node, last.At.Round(latency))
	}
	if did := t.effects(ticks[len(ticks)-1].effects); did != "" {
		return fmt.Sprintf("%s; it %s", t.timers(ticks), did)
	}
	return t.timers(ticks)
}

// timers describes an event that ends with a timer.
func (t *transcript) timers(scenes []scene) string {
	last, own := scenes[len(scenes)-1], 0
	for _, s := range scenes {
		own += bit(s.Node == last.Node && s.Kind == last.Kind)
	}
	text := fmt.Sprintf("the timer %s of %s fires", last.Timer, last.Node)
	switch at := last.At.Round(latency); {
	case slices.ContainsFunc(scenes, func(s scene) bool { return s.Kind == kindNames[wait] }):
		return fmt.Sprintf("time passes until %v, and %s", at, text)
	case own > 1:
		return fmt.Sprintf("timers of %s fire %d times, until its clock shows %v", last.Node, own, at)
	}
	return text
}

func (t *transcript) cause(s scene) string {
	switch kind(slices.Index(kindNames, s.Kind)) {
	case start:
		if s.to > s.from && t.h.F(s.from) == histories.RestartRecord {
			return s.Node + " restarts" + t.cite(s.from)
		}
		return s.Node + " starts"
	case request:
		return t.op(s.from)
	case receive:
		return fmt.Sprintf("%s receives from %s: %s", s.Node, s.From, s.Message)
	}
	return t.op(s.from) + losses(s) // a crash between two steps
}

// losses returns the end of the sentence about the crash in a step.
func losses(s scene) string {
	if s.Crash == nil || s.Crash.Lost == 0 {
		return ""
	}
	return ", which undoes " + count(s.Crash.Lost, "write")
}

// results adds a line for what a node has done in a step, and a line for each op that matters.
func (t *transcript) results(s scene) {
	if did := t.effects(s.effects); did != "" {
		t.line("", "  %s %s", s.Node, did)
	}
	for i := s.from; i < s.to; i++ {
		switch f, client := t.h.F(i), t.h.Process(i).Client(); {
		case client && t.h.Type(i) == histories.Invoke, f == histories.RestartRecord, s.Kind == kindNames[crash] && i == s.from: // the cause has it
		case f == histories.CrashRecord:
			t.line("", "  %s%s", t.op(i), losses(s))
		case t.cited[i], client && t.h.Type(i) != histories.Info, f == histories.RoleRecord && s.Kind != kindNames[start]:
			t.line("", "  %s", t.op(i))
		}
	}
}

// effects returns the writes, syncs and sends of a step, such as "writes, syncs, sends vote to n2 and n3".
func (t *transcript) effects(all []node.Effect) string {
	var parts []string
	sending := "" // the kind of message in the last part
	for _, e := range all {
		switch name := t.messageName(e); {
		case e.Kind == node.Send && name == sending:
			parts[len(parts)-1] += " and " + string(e.To)
		case e.Kind == node.Send:
			parts, sending = append(parts, fmt.Sprintf("sends %s to %s", name, e.To)), name
		case e.Kind == node.Write && slices.ContainsFunc(e.Changes, func(c node.Change) bool { return c.Kind != node.NoteChange }):
			parts, sending = append(parts, "writes"), ""
		case e.Kind == node.Sync && slices.Contains(parts, "writes"):
			parts, sending = append(parts, "syncs"), ""
		}
	}
	return strings.Join(slices.Compact(parts), ", ")
}

// messageName returns the first word of the text of the message that e sends.
func (t *transcript) messageName(e node.Effect) string {
	if e.Kind != node.Send {
		return ""
	}
	name, _, _ := strings.Cut(t.world.text(&message{body: e.Body}), " ")
	return name
}

func (t *transcript) citedOps(from, to int) {
	for i := from; i < to; i++ {
		if t.cited[i] {
			t.line("", "  %s", t.op(i))
		}
	}
}

// op returns a sentence about op i.
func (t *transcript) op(i int) string { return sentence(t.h.At(i)) + t.cite(i) }

func (t *transcript) cite(i int) string {
	if !t.cited[i] {
		return ""
	}
	return fmt.Sprintf(" (op %d)", i)
}

func sentence(op histories.Op) string {
	call := strings.Join(slices.DeleteFunc([]string{op.F, string(op.Key)}, func(s string) bool { return s == "" }), " ")
	switch client := op.Process.Client(); {
	case client && op.Type == histories.Invoke:
		return strings.TrimSpace(fmt.Sprintf("a client asks %s: %s %s", op.Node, call, op.Value))
	case client && op.Type == histories.OK && op.Value == nil:
		return fmt.Sprintf("%s answers %s: null", op.Node, call)
	case client && op.Type == histories.OK:
		return fmt.Sprintf("%s answers %s: %s", op.Node, call, op.Value)
	case client && op.Type == histories.Fail:
		return fmt.Sprintf("%s refuses %s: %s", op.Node, call, op.Error)
	case client:
		return fmt.Sprintf("%s does not answer %s: %s", op.Node, call, op.Error)
	case op.F == histories.HealRecord:
		return "the cluster has healed"
	case op.F == histories.RestartRecord:
		return fmt.Sprintf("%s restarts", op.Process)
	case op.F == histories.CrashRecord:
		if c, _ := histories.Decode[histories.Crash](op); c.Kind == "power" {
			return fmt.Sprintf("%s loses power", op.Process)
		}
		return fmt.Sprintf("%s crashes", op.Process)
	case op.F == histories.RoleRecord:
		r, _ := histories.Decode[histories.Role](op)
		return strings.TrimSuffix(fmt.Sprintf("%s is %s in term %d", op.Process, r.Role, r.Term), " in term 0")
	}
	return strings.TrimSpace(fmt.Sprintf("%s records %s %s", op.Process, op.F, op.Value))
}
