package spread

import (
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
)

// Supply is the part of a call in a workload whose clients take what others have put in.
type Supply uint8

const (
	Puts        Supply = 1 << iota // it has made something available
	Gets                           // it has got something
	GetsNothing                    // it has asked in vain
)

// A drought is the time since a reader last got something.
type drought struct {
	node string
	period
	empty        int // calls that got nothing while no fault was in force
	before, upTo int // puts before the first and the last of them
}

// Drought returns a Finding if clients have ceased to get what others put in, while no fault was in force.
// supply gets all calls, in the order of their invocations. With byNode, a drought at one node
// suffices. nothing describes the calls in vain, such as "polls returned nothing".
func Drought(h histories.History, byNode bool, nothing string, supply func(histories.Span) Supply) Finding {
	t, puts := TimelineOf(h), 0
	all, ofNode := []*drought{{}}, map[string]*drought{}
	for s := range h.Spans() {
		part := supply(s)
		if part&Puts != 0 {
			puts++
		}
		all[0].add(t, s, part, puts)
		if node := h.Node(s.Begin); byNode && node != "" {
			if ofNode[node] == nil {
				ofNode[node] = &drought{node: node}
				all = append(all, ofNode[node])
			}
			ofNode[node].add(t, s, part, puts)
		}
	}
	for _, d := range all {
		if min(d.empty, d.upTo-d.before) >= Enough && t.Lasts(d.from, d.to) {
			return t.Standstill(fmt.Sprintf("from op %d on%s, all %s. %s", d.from, At(d.node), nothing, stallAdvice))
		}
	}
	return Finding{}
}

func (d *drought) add(t Timeline, s histories.Span, part Supply, puts int) {
	switch {
	case part&Gets != 0:
		d.empty = 0
	case part&GetsNothing != 0 && t.calm(s.Begin):
		if d.empty == 0 {
			d.from, d.before = s.Begin, puts
		}
		d.empty, d.to, d.upTo = d.empty+1, s.Begin, puts
	}
}

// StuckLock is Drought for locks: it finds a service that refuses locks although they are free.
func StuckLock(h histories.History) Finding {
	held := make([]int, len(h.Keys())+1) // by KeyID + 1: possible holds
	return Drought(h, false, "acquires failed, although each holder had released its lock", func(s histories.Span) Supply {
		holds := &held[h.KeyID(s.Begin)+1]
		switch f := h.F(s.Begin); {
		case f == "release" && s.Outcome == histories.OK:
			*holds--
		case f != "acquire":
		case s.Outcome != histories.Fail:
			*holds++
			return Gets
		case *holds <= 0:
			return Puts | GetsNothing
		}
		return 0
	})
}

// Locks returns a function that finds why the calls on locks show too little, or a StuckLock. free is the
// number of holds that a lock can grant at the start.
func Locks(free int64) func(histories.History) Finding {
	return func(h histories.History) Finding {
		granted, held := make([]int64, len(h.Keys())+1), make([]int, len(h.Keys())+1) // by KeyID + 1
		for s := range h.Spans() {
			switch k, f := h.KeyID(s.Begin)+1, h.F(s.Begin); {
			case s.Outcome != histories.OK || slices.Contains(checker.OwnOperations, f):
			case f != "release": // a user's model may have another name for acquire
				granted[k]++
				held[k]++
			case held[k] == 0: // the release shows a hold whose acquire has an unknown outcome
				granted[k]++
			default:
				held[k]--
			}
		}
		if slices.Max(granted) > free {
			return StuckLock(h)
		}
		return Gravest(TooLittle(Uncontended), StuckLock(h))
	}
}

// Uncontended is the reason for the vacuous verdict on locks that were acquired too seldom.
const Uncontended = "no lock has more successful acquires than permits, so no holds could conflict"
