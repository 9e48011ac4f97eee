package histories

// invocation is an open invocation of a process.
type invocation struct {
	process Process
	open    bool
	op      int32 // index in the history
	line    int32 // line in the file if the process is a client, or 0
}

// pending holds the open invocations. A history has few of them at a time, but may have
// millions of processes, since each unknown outcome retires one.
type pending struct {
	slots []invocation // by the low bits of the process
	rest  map[Process]invocation
}

const pendingSlots = 128

// get returns the open invocation of p. If there is none, its field open is false.
func (o *pending) get(p Process) invocation {
	if o.slots != nil {
		if s := o.slots[uint32(p)%pendingSlots]; s.open && s.process == p {
			return s
		}
	}
	if len(o.rest) == 0 {
		return invocation{}
	}
	return o.rest[p]
}

// set adds an invocation of a process that has no open one.
func (o *pending) set(v invocation) {
	if o.slots == nil {
		o.slots = make([]invocation, pendingSlots)
	}
	s := &o.slots[uint32(v.process)%pendingSlots]
	if s.open { // the older invocation may never complete
		if o.rest == nil {
			o.rest = map[Process]invocation{}
		}
		o.rest[s.process] = *s
	}
	*s = v
}

// clear removes the open invocation of p.
func (o *pending) clear(p Process) {
	if s := &o.slots[uint32(p)%pendingSlots]; s.open && s.process == p {
		s.open = false
	} else {
		delete(o.rest, p)
	}
}
