package spread

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"sort"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// Stalled returns a Finding if the store of h refuses all writes, invents values, or has stopped to commit
// or to replicate. A history with fewer than Enough writes may be an excerpt, and is not judged.
func (shape Shape) Stalled(h histories.History) Finding {
	l := linker{Tracker: Track(h), Shape: shape, byName: map[objectName]*object{}, writers: map[objectValue][]Call{}}
	l.MayDiverge = true
	tried, acknowledged := l.addWrites()
	switch {
	case tried < Enough:
		return Finding{}
	case acknowledged == 0:
		return TooLittle(refusal(tried))
	}
	for s := range h.Spans() {
		if s.Outcome == histories.OK {
			l.addRead(s)
		}
	}
	for _, o := range l.objects {
		l.AddKey(o.writes, o.reads)
	}
	return Gravest(l.invented, l.Tracker.Stalled())
}

// A linker finds the writes of the values that were read.
type linker struct {
	*Tracker
	Shape
	objects  []*object
	byName   map[objectName]*object
	writers  map[objectValue][]Call // that did not fail, in the order of their invocations
	invented Finding                // about the first value that is neither written nor initial
	long     int                    // number of long lists so far
}

type objectName struct {
	key  int
	name string
}

type objectValue struct {
	*object
	value string
}

type object struct {
	writes []Call // acknowledged ones, in the order of their completions
	reads  []Read // of a register
	// hasInitial means that the initial values are known. For a register that is the first value without a
	// write. For a collection they are such values in its first list. None appears after Enough reads.
	hasInitial bool
	asked      int // reads so far
}

func (l *linker) object(s histories.Span, name []byte) *object {
	id := objectName{l.h.KeyID(s.Begin), string(name)}
	o := l.byName[id]
	if o == nil {
		o = &object{hasInitial: l.BeginsEmpty}
		for _, value := range l.init.Elements(l.h.Key(s.Begin)) {
			l.writers[objectValue{o, string(value)}] = []Call{Initial}
		}
		l.byName[id], l.objects = o, append(l.objects, o)
	}
	return o
}

func callOf(s histories.Span) Call {
	if s.Outcome != histories.OK {
		return Call{int32(s.Begin), math.MaxInt32}
	}
	return Call{int32(s.Begin), int32(s.End)}
}

func (l *linker) addWrites() (tried, acknowledged int) {
	for s := range l.h.Spans() {
		l.Written(s, func(name, value []byte) {
			tried++
			if s.Outcome == histories.Fail {
				return
			}
			v := objectValue{l.object(s, name), string(jsontext.NotNull(value))}
			l.writers[v] = append(l.writers[v], callOf(s))
			if s.Outcome == histories.OK {
				acknowledged++
				v.writes = append(v.writes, callOf(s))
			}
		})
	}
	for _, o := range l.objects {
		slices.SortFunc(o.writes, func(a, b Call) int { return cmp.Compare(a.End, b.End) })
	}
	return tried, acknowledged
}

// source returns the latest write from which a read may have a value. known is false if there is none.
func (l *linker) source(o *object, value []byte, read Call) (write Call, known bool) {
	value = jsontext.NotNull(value)
	writers := l.writers[objectValue{o, string(value)}]
	if n := sort.Search(len(writers), func(i int) bool { return writers[i].Begin > read.End }); n > 0 {
		write = writers[n-1]
		// An earlier write of the value with an unknown outcome may have taken effect last.
		if l.h.Final(int(read.Begin)) && slices.ContainsFunc(writers[:n], func(c Call) bool { return c.End == math.MaxInt32 }) {
			write.End = math.MaxInt32
		}
		return write, true
	}
	if !o.hasInitial || value == nil {
		l.writers[objectValue{o, string(value)}] = slices.Insert(writers, 0, Initial)
		o.hasInitial = o.hasInitial || !l.Collects
		return Initial, true
	}
	if l.Complete && l.invented.Why == "" {
		l.invented = Invented(int(read.End), value)
	}
	return Call{}, false
}

// Invented returns the Finding of a checker that has no rule against a value without a write.
func Invented(read int, value []byte) Finding {
	return Finding{fmt.Sprintf("op %d read %.80s, which no client had written. A store that invents values satisfies this model too: "+
		"verify that the history has all writes", read, value), undecided}
}

func (l *linker) addRead(s histories.Span) {
	l.Read(s, func(name, value []byte) {
		o := l.object(s, name)
		o.asked++
		o.hasInitial = o.hasInitial || o.asked > Enough
		if l.Collects {
			l.addList(o, value, callOf(s))
		} else if source, known := l.source(o, value, callOf(s)); known {
			o.reads = append(o.reads, Read{callOf(s), source})
		}
	})
}

// Long lists mostly repeat each other, so only a sample is linked. It has all of the first sampleStep,
// every second one of the next sampleStep, and so on.
const longList, sampleStep = 1024, 100

// addList adds a read of a collection.
func (l *linker) addList(o *object, list []byte, read Call) {
	if len(list) > longList && !l.h.Final(int(read.Begin)) {
		l.long++
		if l.long%(1+l.long/sampleStep) != 0 {
			return
		}
	}
	if l.TestsBefore(int(read.Begin)) > 0 { // see Tracker.AddKey
		return
	}
	if l.Settled(int(read.Begin)) {
		l.nodeOf(read).settled = true
	}
	var newest []Call // of each node, the latest write in the list; the reader's own are apart
	place := func(write Call) int {
		return slices.IndexFunc(newest, func(c Call) bool {
			return l.h.Node(int(c.Begin)) == l.h.Node(int(write.Begin)) && l.mayBeCached(c, read) == l.mayBeCached(write, read)
		})
	}
	add := func(element []byte) {
		write, known := l.source(o, element, read)
		if !known || write == Initial {
			return
		}
		if i := place(write); i < 0 {
			newest = append(newest, write)
		} else if write.Begin > newest[i].Begin {
			newest[i] = write
		}
	}
	if jsontext.Elements(list, add) {
		o.hasInitial = true
	} else {
		add(list)
	}
	for _, write := range newest {
		l.addSeen(write, read)
	}
	n := sort.Search(len(o.writes), func(i int) bool { return o.writes[i].End >= read.Begin })
	for i := max(0, n-lookBack); i < n; i++ {
		write := o.writes[i]
		if k := place(write); k >= 0 && newest[k].Begin >= write.Begin || l.h.Final(int(write.Begin)) {
			continue
		}
		l.poolMisses(o.writes[i:i+1], Read{read, Initial})
		if i == n-1 {
			l.addMiss(miss{write, read, write.End})
		}
	}
}
