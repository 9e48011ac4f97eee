// Package exposure counts the operations that succeed under each kind of fault, while a run goes on. Random schedules,
// sequences and replays all use it to decide whether a kind needs more faults.
//
// The checker stats judges the finished history by the same rule. It also counts the successes during a real system's
// command of maintenance, so it may be content sooner.
package exposure

import (
	"slices"

	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/histories/outage"
)

// A Count has the successes of one run so far. It is immutable, like the generators that keep it. A method that
// changes nothing returns its receiver, so callers may compare the pointers.
type Count struct {
	need    int
	serving []string

	served   []string // those of serving at which an operation has succeeded
	kinds    []kind   // those with a verified fault
	silences []silence
}

// A kind has the successes under the faults of one kind.
type kind struct {
	name      string
	inForce   []string // the ids of its verified faults that still have an effect
	successes int      // up to Count.need
}

// A silence is a verified fault whose victims could not answer clients.
type silence struct {
	outage.Fault
	successes int // since its injection, up to Count.need
}

// New returns the Count of a run in which each kind of fault needs so many successes. serving has the nodes to which
// the clients of a real system send requests. It is nil for a built-in target.
func New(need int, serving []string) *Count { return &Count{need: need, serving: serving} }

// Verified returns c after the fault f with that id was seen in force.
func (c *Count) Verified(id string, f outage.Fault) *Count {
	next := c.changed(f.Kind, func(k *kind) { k.inForce = append(slices.Clip(k.inForce), id) })
	if len(c.serving) > 0 && silences(f) {
		next.silences = append(slices.Clip(c.silences), silence{Fault: f})
	}
	return next
}

// Curing returns c after an attempt to cure the fault with that id has begun. A damaged file or a new version outlasts its cure.
func (c *Count) Curing(id string) *Count {
	for _, k := range c.kinds {
		if i := slices.Index(k.inForce, id); i >= 0 && !faultkind.Of(k.name).Lasts {
			return c.changed(k.name, func(k *kind) { k.inForce = slices.Delete(slices.Clone(k.inForce), i, i+1) })
		}
	}
	return c
}

// Succeeded returns c after a client's operation has succeeded at the node.
func (c *Count) Succeeded(node string) *Count {
	kindGains := func(k kind) bool { return len(k.inForce) > 0 && k.successes < c.need }
	silenceGains := func(s silence) bool { return s.successes < c.need }
	isFirst := slices.Contains(c.serving, node) && !slices.Contains(c.served, node)
	if !isFirst && !slices.ContainsFunc(c.kinds, kindGains) && !slices.ContainsFunc(c.silences, silenceGains) {
		return c
	}
	next := *c
	next.kinds, next.silences = slices.Clone(c.kinds), slices.Clone(c.silences)
	if isFirst {
		next.served = append(slices.Clip(c.served), node)
	}
	for i, k := range c.kinds {
		if kindGains(k) {
			next.kinds[i].successes++
		}
	}
	for i, s := range c.silences {
		if silenceGains(s) {
			next.silences[i].successes++
		}
	}
	return &next
}

// Waived returns c with enough successes for a kind. The caller must satisfy the checker in another way.
func (c *Count) Waived(name string) *Count {
	if c.EnoughDuring(name) {
		return c
	}
	return c.changed(name, func(k *kind) { k.successes = c.need })
}

// EnoughDuring reports whether enough operations have succeeded while faults of a kind were in force.
func (c *Count) EnoughDuring(name string) bool {
	i := c.index(name)
	return c.need == 0 || i >= 0 && c.kinds[i].successes >= c.need
}

// Enough is like EnoughDuring, but also counts the successes after a fault for which CountsAfter holds. A node
// that serves for the first time can thus make it false again.
func (c *Count) Enough(name string) bool {
	return c.EnoughDuring(name) || slices.ContainsFunc(c.silences, func(s silence) bool {
		return s.Kind == name && s.successes >= c.need && c.CountsAfter(s.Fault)
	})
}

// CountsAfter reports whether the successes after the cure of f count for its kind. They do if its effect lasts. They also
// do if f silences all nodes that have served, since no operation can succeed during such a fault.
func (c *Count) CountsAfter(f outage.Fault) bool {
	victims := f.Victims()
	spared := slices.ContainsFunc(c.served, func(node string) bool { return !slices.Contains(victims, node) })
	return faultkind.Of(f.Kind).Lasts || len(c.serving) > 0 && silences(f) && !spared
}

func silences(f outage.Fault) bool {
	traits := faultkind.Of(f.Kind)
	return traits.Silences() || traits.Connections
}

func (c *Count) index(name string) int {
	return slices.IndexFunc(c.kinds, func(k kind) bool { return k.name == name })
}

// changed returns a copy of c in which change has modified the kind with that name.
func (c *Count) changed(name string, change func(*kind)) *Count {
	next, i := *c, c.index(name)
	if next.kinds = slices.Clone(c.kinds); i < 0 {
		i, next.kinds = len(c.kinds), append(next.kinds, kind{name: name})
	}
	change(&next.kinds[i])
	return &next
}
