package spread

import (
	"cmp"
	"fmt"
	"slices"
	"sort"

	"github.com/torture-harness/torture/histories"
)

// enoughSettled takes the place of Enough if a final read is stale too.
const enoughSettled = 3

// A Call has the indices of an invocation and of its completion.
type Call struct{ Begin, End int32 }

// Initial stands for the write of a key's initial value.
var Initial = Call{-1, -1}

// A Read is a successful read, with the write whose value it returned.
type Read struct {
	Call
	Source Call
}

// A Tracker follows the writes that each node acknowledged to the reads of each node.
type Tracker struct {
	Timeline
	// Lists means that a key keeps all its writes, and that a Read names the last one.
	Lists bool
	// MayDiverge means that nodes may apply concurrent writes in different orders, and so disagree for ever.
	MayDiverge bool
	// WritesFollowReads means that all nodes apply a write after those that its process had read.
	WritesFollowReads bool

	oneProcess bool // the history has only one client
	routes     map[[2]string]*route
	ordered    []*route
	pools      []*pool // the first is that of anyReader
	poolOf     map[reader]*pool
	nodes      map[string]*node
	writes     int   // acknowledged ones
	all, cross tally // all reads, and those that concern a write of another node
}

// A tally counts the reads that returned a write, and those that missed one.
type tally struct{ shown, missed int }

type node struct {
	name    string
	settled bool  // it has answered a final read
	seen    int32 // invocation of the latest write that its reads returned
	kept    int32 // invocation of its latest write that a final read returned
	lost    loss
}

// A route leads from the writes of one node to the reads of another node, or of the same one.
type route struct {
	from, to *node
	seen     int32 // invocation of the latest write that a read returned, or -1
	misses   []miss
}

// A miss is a read that returned an older value than that of the latest acknowledged write.
type miss struct {
	write, read Call
	since       int32 // completion of the first write after the one that the read returned
}

// Track returns a Tracker for the calls of h, to which the caller adds each key.
func Track(h histories.History) *Tracker {
	return &Tracker{
		Timeline: TimelineOf(h), oneProcess: hasOneProcess(h), routes: map[[2]string]*route{}, nodes: map[string]*node{},
		pools: []*pool{newPool(anyReader)}, poolOf: map[reader]*pool{},
	}
}

func hasOneProcess(h histories.History) bool {
	first := -1
	for s := range h.Spans() {
		if first < 0 {
			first = s.Begin
		} else if h.Process(s.Begin) != h.Process(first) {
			return false
		}
	}
	return true
}

// AddKey adds the acknowledged writes of one key, and the key's reads. It changes both slices. The caller
// leaves out the reads that returned a write of their own transaction.
func (t *Tracker) AddKey(writes []Call, reads []Read) {
	slices.SortFunc(writes, func(a, b Call) int { return cmp.Compare(a.End, b.End) })
	t.addOverdue(writes, reads)
	// The other rules are about the load. A final write has had no time to spread, and its arrival makes up for no earlier one.
	reads = slices.DeleteFunc(reads, func(r Read) bool { return t.TestsBefore(int(r.Begin)) > 0 })
	for len(writes) > 0 && t.h.Final(int(writes[len(writes)-1].Begin)) {
		writes = writes[:len(writes)-1]
	}
	t.addLosses(writes, reads)
	t.prolongUnknown(reads)
	for _, r := range reads {
		if t.Settled(int(r.Begin)) {
			t.nodeOf(r.Call).settled = true
		}
		if r.Source != Initial {
			t.addSeen(r.Source, r.Call)
		}
		n := sort.Search(len(writes), func(i int) bool { return writes[i].End >= r.Begin })
		if n > 0 && r.Source.End < writes[n-1].Begin {
			next := sort.Search(n, func(i int) bool { return writes[i].End > r.Source.End })
			t.addMiss(miss{writes[n-1], r.Call, writes[next].End})
			t.poolMisses(writes[:n], r)
		}
	}
}

// prolongUnknown moves the end of each source of unknown outcome to the first read that returned it. Such a write
// may take effect at any time after its timeout, but that read shows that it has. So a store that stands still
// at its value misses all later writes.
func (t *Tracker) prolongUnknown(reads []Read) {
	firstRead := map[Call]int32{}
	for _, r := range reads {
		if first, known := firstRead[r.Source]; r.Source != Initial && !t.acknowledged(r.Source) && (!known || r.End < first) {
			firstRead[r.Source] = r.End
		}
	}
	for i, r := range reads {
		if first, unknown := firstRead[r.Source]; unknown {
			reads[i].Source.End = max(r.Source.End, first)
		}
	}
}

func (t *Tracker) addSeen(write, read Call) {
	r := t.route(write, read)
	t.eachPool(write, read, func(p *pool) { p.addSeen(write, read) })
	t.all.shown++
	if r.from != r.to {
		t.cross.shown++
	}
	if t.mayBeCached(write, read) {
		return
	}
	r.seen, r.to.seen = max(r.seen, write.Begin), max(r.to.seen, write.Begin)
	if t.Settled(int(read.Begin)) {
		r.from.kept = max(r.from.kept, write.Begin)
	}
}

func (t *Tracker) addMiss(m miss) {
	r := t.route(m.write, m.read)
	t.all.missed++
	if r.from != r.to {
		t.cross.missed++
	}
	if !t.mayBeCached(m.write, m.read) {
		r.misses = append(r.misses, m)
	}
}

// mayBeCached reports whether a read may get a write from its own session instead of the store.
func (t *Tracker) mayBeCached(write, read Call) bool {
	w, r := int(write.Begin), int(read.Begin)
	return !t.oneProcess && t.h.Process(w) == t.h.Process(r) && t.h.Node(w) == t.h.Node(r)
}

// uncachedWrite returns the words for a write that a read cannot have got from its own session.
func (t *Tracker) uncachedWrite() string {
	if t.oneProcess {
		return "a write"
	}
	return "another client's write"
}

func (t *Tracker) nodeOf(c Call) *node {
	name := t.h.Node(int(c.Begin))
	if t.nodes[name] == nil {
		t.nodes[name] = &node{name: name, seen: -1, kept: -1}
	}
	return t.nodes[name]
}

func (t *Tracker) route(write, read Call) *route {
	ends := [2]string{t.h.Node(int(write.Begin)), t.h.Node(int(read.Begin))}
	r := t.routes[ends]
	if r == nil {
		r = &route{from: t.nodeOf(write), to: t.nodeOf(read), seen: -1}
		t.routes[ends], t.ordered = r, append(t.ordered, r)
	}
	return r
}

// Stalled returns a Finding if writes never reached the reads of some node, or have ceased to. If faults or a short
// lag explain why none arrived, the test has done too little.
func (t *Tracker) Stalled() Finding {
	stall, lost, never := cmp.Or(t.stalledRoute(), t.stalledPool()), t.lostWrites(), t.neverShown()
	why := cmp.Or(never, stall)
	if why != "" && len(t.tests) > 0 { // see AddKey
		why = "before the test requests, " + why
	}
	if stall == "" && lost == "" {
		return TooLittle(why)
	}
	return t.Standstill(cmp.Or(why, lost))
}

// neverShown returns a sentence if many reads have missed a write, and none has returned one. Otherwise it returns "".
func (t *Tracker) neverShown() string {
	switch {
	case t.all.shown == 0 && t.all.missed >= Enough:
		return fmt.Sprintf("no read returned the write of another call, although %d reads followed one. "+
			"A store that commits nothing satisfies this model too: verify that the client commits", t.all.missed)
	case t.cross.shown == 0 && t.cross.missed >= Enough:
		return fmt.Sprintf("no read returned a write of another node, although %d reads followed one. "+
			"Nodes that do not replicate satisfy this model too: verify that they form one cluster", t.cross.missed)
	}
	return ""
}

// stalledRoute returns a sentence about the first route that stands still, or "".
func (t *Tracker) stalledRoute() string {
	for _, r := range t.ordered {
		if s := t.stallOf(r); t.proven(r, s) {
			writes := "a write"
			if r.from == r.to {
				writes = t.uncachedWrite()
			}
			return fmt.Sprintf("no read%s returned %s that was acknowledged%s from op %d on, although reads up to op %d missed %d of them. %s",
				At(r.to.name), writes, At(r.from.name), s.from, s.to, s.writes, stallAdvice)
		}
	}
	return ""
}

const stallAdvice = "A store that stops committing or replicating satisfies this model too. If this one only lags, let it recover for longer before the last reads"

// A stall has the misses of a route whose writes are later than all that have arrived.
type stall struct {
	period       // from the first write to the last read
	writes  int  // number of missed writes
	calm    int  // those that were acknowledged while no fault was in force
	settled bool // a final read is among the misses
	last    int  // completion of the last missed write
	lag     int  // the most ops by which a read was behind before the stall, outside of faults
}

func (t *Tracker) stallOf(r *route) stall {
	s, counted := stall{period: period{from: t.h.Len()}}, map[Call]bool{}
	for _, m := range r.misses {
		if m.write.Begin <= r.seen {
			if since, read := int(m.since), int(m.read.Begin); !t.h.Final(read) && t.calm(since) && t.calm(read) {
				s.lag = max(s.lag, read-since)
			}
			continue
		}
		s.last = max(s.last, int(m.write.End))
		s.from, s.to = min(s.from, int(m.write.End)), max(s.to, int(m.read.End))
		s.settled = s.settled || t.Settled(int(m.read.Begin))
		if !counted[m.write] && t.calm(int(m.write.End)) {
			s.calm++
		}
		counted[m.write] = true
	}
	s.writes = len(counted)
	return s
}

// proven reports whether neither lag nor a failover explains a stall.
func (t *Tracker) proven(r *route, s stall) bool {
	// A failover may roll back the last writes of the former primary. The store then goes on without them.
	beforeLastCure := s.from < t.faults.Last(t.h.Len())
	rolledBack := beforeLastCure && s.calm < Enough && r.from.kept <= r.seen && int(r.to.seen) > s.from
	// A replica may stay some commits behind until further ones arrive, and so even in the final phase.
	trails := s.last-s.from <= 2*s.lag && !t.Lasts(s.from, s.last)
	switch {
	case rolledBack, trails:
		return false
	case r.to.settled:
		return s.settled && s.writes >= enoughSettled
	}
	return s.writes >= Enough && t.Lasts(s.from, s.to)
}
