package nodetest

import (
	"regexp"
	"slices"
	"time"

	"github.com/torture-harness/torture/node"
)

// latency is the time that a message takes to arrive during the command "run" of a
// script.
const latency = time.Millisecond

// packet is a message on its way.
type packet struct {
	from, to node.ID
	body     []byte
	at       time.Duration // time of arrival
}

// filter selects the messages that meet all of its conditions.
type filter struct {
	node     node.ID        // sender or receiver; "" for any
	from, to node.ID        // sender and receiver; "" for any
	of       *regexp.Regexp // matches the printed message; nil for any
}

// fits reports whether filter f selects p.
func (w *world) fits(f filter, p packet) bool {
	return (f.node == "" || p.from == f.node || p.to == f.node) &&
		(f.from == "" || p.from == f.from) && (f.to == "" || p.to == f.to) &&
		(f.of == nil || f.of.MatchString(w.text(p.body)))
}

// cutOff reports whether the network loses message p, because a command "cut" of the
// script applies to it.
func (w *world) cutOff(p packet) bool {
	return slices.ContainsFunc(w.cuts, func(f filter) bool { return w.fits(f, p) })
}

// send puts message p on its way, unless the network loses it.
func (w *world) send(p packet) {
	if !w.cutOff(p) {
		w.packets = append(w.packets, p)
	}
}

// cut makes the network lose the messages that f selects, until heal. This includes
// messages that are already on their way.
func (w *world) cut(f filter) {
	w.cuts = append(w.cuts, f)
	w.packets = slices.DeleteFunc(w.packets, w.cutOff)
}

// heal ends the earlier cuts that match f, so that the network delivers such messages
// again. For example, if f has only the node n1, heal ends all cuts that name n1. An
// empty f ends all cuts.
func (w *world) heal(f filter) {
	w.cuts = slices.DeleteFunc(w.cuts, func(c filter) bool {
		return (f.node == "" || f.node == c.node || f.node == c.from || f.node == c.to) &&
			(f.from == "" || f.from == c.from) && (f.to == "" || f.to == c.to) && (f.of == nil || c.of != nil && f.of.String() == c.of.String())
	})
}

// take removes the message with index i from those on their way, and returns it.
func (w *world) take(i int) packet {
	p := w.packets[i]
	w.packets = slices.Delete(w.packets, i, i+1)
	return p
}

// find returns the indexes of the messages on their way that f selects. If there are more
// than limit, it returns only the first ones. A limit of 0 means all.
func (w *world) find(f filter, limit int) (at []int) {
	for i, p := range w.packets {
		if w.fits(f, p) && (limit == 0 || len(at) < limit) {
			at = append(at, i)
		}
	}
	return at
}

// deliver lets the messages that f selects arrive, one after the other. If nodes respond
// with further messages that f selects, these arrive too. At most limit messages arrive.
// A limit of 0 means all.
func (w *world) deliver(f filter, limit int) {
	for n := 0; limit == 0 || n < limit; n++ {
		at := w.find(f, 1)
		if len(at) == 0 {
			return
		}
		w.receive(w.take(at[0]))
	}
}

func (w *world) drop(f filter, limit int) {
	for _, i := range slices.Backward(w.find(f, limit)) {
		w.take(i)
	}
}

func (w *world) duplicate(f filter, limit int) {
	for _, i := range w.find(f, limit) {
		w.packets = append(w.packets, w.packets[i])
	}
}

func (w *world) reverse(f filter, limit int) {
	at := w.find(f, limit)
	for i := range len(at) / 2 {
		a, b := &w.packets[at[i]], &w.packets[at[len(at)-1-i]]
		*a, *b = *b, *a
		a.at, b.at = b.at, a.at
	}
}
