package sim

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/node"
)

// A gap is a class of crash points. A node can crash between any two effects of an
// event, such as "after a write, before a sync". Crash points with the same event
// handler and the same kinds of effects around them are one class.
type gap struct {
	handler       int32 // number of the event handler
	after, before uint8 // kinds of the effects around the crash point
}

// Effects are numbered as node.EffectKind. begin and end stand for the missing effect
// before the first crash point of a step, and after the last one.
const (
	begin uint8 = 0
	end   uint8 = uint8(node.Role) + 1
	edges       = int(end) + 1
)

// words has the names of effects, by number. Schedules use them to name crash points.
var words = append(append([]string{nemesis.Begin}, nemesis.Effects...), nemesis.End)

// sharp reports whether the crash point is next to a write, a sync or a send. A crash
// there is the most likely to reveal a bug, because the durable state of a node then
// differs from what other nodes know.
func (g gap) sharp() bool {
	is := func(e uint8) bool {
		return e == uint8(node.Write) || e == uint8(node.Sync) || e == uint8(node.Send)
	}
	return is(g.after) || is(g.before)
}

// weight returns how likely a crash at this crash point is, compared with others.
// Points next to a write, a sync or a send weigh eight times as much.
func (g gap) weight() float64 {
	if g.sharp() {
		return 8
	}
	return 1
}

// gaps counts how often nodes were at each class of crash points, and how often they
// crashed there.
type gaps struct {
	naming   sync.Mutex                // guards names, because Handling reads them in another goroutine
	names    []string                  // names of event handlers, such as "receive vote", by number
	handlers [act + 1]map[string]int32 // numbers of event handlers, by kind of event and by name of the message, request or timer
	classes  []classes                 // counts for each event handler, by its number
}

// classes counts the visits to the crash points of one event handler, by gap.after and
// gap.before.
type classes [edges][edges]visits

// visits counts how often nodes were at crash points of one class, and how often they
// crashed there.
type visits struct{ passed, crashed int }

// starts identifies the start of a node where a kind of event is expected. A start is
// not an event.
const starts = act

// handler returns the number of the handler for events of the given kind and name.
// Digits in names make no difference: the timers "retry-1" and "retry-2" have the same
// handler, "timer retry-#".
func (g *gaps) handler(kind uint8, name string) int32 {
	i, ok := g.handlers[kind][name]
	if ok {
		return i
	}
	word := digits.ReplaceAllString(name, "#")
	full := strings.TrimSpace(map[uint8]string{starts: "start", request: "request", arrive: "receive", ring: "timer"}[kind] + " " + word)
	k := slices.Index(g.names, full)
	if k < 0 {
		k = len(g.names)
		g.naming.Lock()
		g.names, g.classes = append(g.names, full), append(g.classes, classes{})
		g.naming.Unlock()
	}
	if g.handlers[kind] == nil {
		g.handlers[kind] = map[string]int32{}
	}
	g.handlers[kind][name] = int32(k)
	return int32(k)
}

// between returns the class of the crash point before effects[i], or after the last
// effect if i is len(effects). h is the number of the event's handler.
func between(h int32, effects []node.Effect, i int) gap {
	g := gap{h, begin, end}
	if i > 0 {
		g.after = uint8(effects[i-1].Kind)
	}
	if i < len(effects) {
		g.before = uint8(effects[i].Kind)
	}
	return g
}

var digits = regexp.MustCompile("[0-9#]+")

// class returns the counts for a class of crash points.
func (g *gaps) class(of gap) *visits { return &g.classes[of.handler][of.after][of.before] }

// passed iterates over the classes of crash points where nodes have been, in a fixed
// order.
func (g *gaps) passed(yield func(gap, visits) bool) {
	for h := range g.classes {
		for after := range edges {
			for before := range edges {
				if v := g.classes[h][after][before]; v.passed > 0 && !yield(gap{int32(h), uint8(after), uint8(before)}, v) {
					return
				}
			}
		}
	}
}

// place returns the name of a class of crash points, as schedules write it.
func (g *gaps) place(of gap) nemesis.Place {
	return nemesis.Place{Handler: g.names[of.handler], After: words[of.after], Before: words[of.before]}
}

// is reports whether p is the name of a class of crash points.
func (g *gaps) is(of gap, p nemesis.Place) bool {
	return g.names[of.handler] == p.Handler && words[of.after] == p.After && words[of.before] == p.Before
}

// choose draws a class of crash points for the next crash. ok is false if nodes have
// not been at any yet.
//
//   - Crash points next to a write, a sync or a send are more likely.
//   - Each earlier crash in a class makes the class less likely.
//   - A class is less likely if nodes were there fewer times than often.
//
// choose takes one random number from d.
func (g *gaps) choose(d *dice, often float64) (chosen gap, ok bool) {
	luck := d.float()
	for _, draw := range []bool{false, true} {
		sum := 0.0
		for one, v := range g.passed {
			sum += one.weight() * min(float64(v.passed)/often, 1) / float64(1+4*v.crashed)
			if draw && sum >= luck {
				return one, true
			}
		}
		luck *= sum
	}
	return gap{}, false
}

// A Gap is a class of crash points, such as "while a node handles request write, after
// a write, before a sync". It counts how often nodes were there, and crashed there.
type Gap struct {
	nemesis.Place
	Sharp   bool `json:"sharp,omitempty"`   // the crash point is next to a write, a sync or a send
	Passed  int  `json:"passed"`            // how often nodes were there
	Crashed int  `json:"crashed,omitempty"` // how often nodes crashed there
}

// Gaps returns the classes of crash points where nodes have been in this run.
func (w *World) Gaps() (all []Gap) {
	for g, v := range w.gaps.passed {
		all = append(all, Gap{w.gaps.place(g), g.sharp(), v.passed, v.crashed})
	}
	return all
}

// AddGaps returns the classes of crash points of sum and run together, sorted by place.
// Counts of the same class are added.
func AddGaps(sum, run []Gap) []Gap {
	at := map[nemesis.Place]Gap{}
	for _, g := range slices.Concat(sum, run) {
		had := at[g.Place]
		g.Passed, g.Crashed = g.Passed+had.Passed, g.Crashed+had.Crashed
		at[g.Place] = g
	}
	return slices.SortedFunc(maps.Values(at), func(a, b Gap) int {
		return cmp.Or(cmp.Compare(a.Handler, b.Handler), cmp.Compare(a.After, b.After), cmp.Compare(a.Before, b.Before))
	})
}
