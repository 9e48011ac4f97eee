package sim

import (
	"strings"
	"sync/atomic"
)

// A handling identifies the event handler that runs now. If a handler never returns,
// virtual time stands still: only a watchdog in another goroutine can notice that.
//
// The number of the event, the handler and the machine share one word, which is cheap
// to store for each event. The word is 0 while no handler runs.
type handling struct{ word atomic.Uint64 }

const (
	machineBits = 8 // enough for the 99 nodes that a cluster may have
	handlerBits = 20
	// asking is the number of a handler for no event: the simulator asks a node for the
	// members of its group.
	asking = 1<<handlerBits - 1
)

// begin notes that machine m runs a handler. The caller must call end when it returns.
func (h *handling) begin(step uint64, handler int32, m *machine) {
	h.word.Store((step<<handlerBits|uint64(min(handler, asking)))<<machineBits | uint64(m.index))
}

// end notes that no handler runs.
func (h *handling) end() { h.word.Store(0) }

// Handling returns the node that handles an event now, and the name of the handler,
// such as "Receive vote" or "Timer tick". step is the number of the event: as long as
// it stays the same, the handler has not returned. step is 0 if none runs. Unlike the
// other methods of World, Handling may be called from any goroutine.
func (w *World) Handling() (node, handler string, step uint64) {
	step = w.handling.word.Load()
	if step == 0 {
		return "", "", 0
	}
	name := "request " + w.cfg.Members
	if h := step >> machineBits & (1<<handlerBits - 1); h != asking {
		w.gaps.naming.Lock()
		name = w.gaps.names[h]
		w.gaps.naming.Unlock()
	}
	return w.names[step&(1<<machineBits-1)], strings.ToUpper(name[:1]) + name[1:], step
}
