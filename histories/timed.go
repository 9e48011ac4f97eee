package histories

import (
	"cmp"
	"slices"

	"github.com/torture-harness/torture/histories/internal/scan"
)

// A record can stand for a whole call, with the times at which the call began and ended,
// like an operation of porcupine:
//
//	{"process":0,"type":"ok","f":"write","value":5,"call":100,"return":300}
//
// It becomes an invocation and a completion with the same value, and the history is sorted
// by time. Calls that touch are concurrent: a call precedes another one only if it returned
// at an earlier time than the other began. The outcome is unknown if a call returned at
// endOfTime. A record of type info may have no return.

// timedCalls holds the content of a file in which a single line can stand for a whole
// call, with the times at which the call began and ended.
type timedCalls struct {
	calls   []timedRecord
	seconds bool // some time has a fraction, so all are in seconds
}

// timedRecord is a line of a file in which a single line can stand for a whole call. This
// line may do so, or be something else, such as the injection of a fault.
type timedRecord struct {
	op         Op
	line       int
	begin, end fileTime
	call       bool // the record stands for a whole call. Other records have no end
}

// fileTime is a time as it is written in the file, in nanoseconds or in seconds.
type fileTime struct {
	time      Time
	fraction  float64
	endless   bool
	converted bool // the time is in nanoseconds already
}

// nanoseconds returns the time in nanoseconds. seconds reports whether the times of the
// file are in seconds.
func (m fileTime) nanoseconds(seconds bool) Time {
	switch {
	case !seconds || m.endless || m.converted:
		return m.time
	case m.fraction != 0:
		return inSeconds(m.fraction)
	}
	return inSeconds(float64(m.time))
}

// noteTiming keeps the additional field m if it is the begin or the end of a whole call.
func (r *record) noteTiming(m extMember) {
	if string(m.name) != "call" && string(m.name) != "return" || string(m.value) == "null" {
		return
	}
	if r.timing == nil {
		r.timing = new(timing)
	}
	if string(m.name) == "call" {
		r.timing.call = m.value
	} else {
		r.timing.ret = m.value
	}
}

// times returns when a call began and ended, if the line that was read last stands for a
// whole call. ok reports whether it does: it has both times.
func (p *parser) times() (begin, end fileTime, ok bool, err error) {
	if p.timing == nil {
		return begin, end, false, nil
	}
	begun, ended := p.timing.call != nil, p.timing.ret != nil
	if begun {
		begin, err = readMoment("call", p.timing.call)
	}
	if ended && err == nil {
		end, err = readMoment("return", p.timing.ret)
	}
	if err != nil {
		return begin, end, false, err
	}
	if begun && !ended && p.typ == Info {
		end, ended = fileTime{time: timeMax - 1, endless: true}, true
	}
	return begin, end, begun && ended, nil
}

func readMoment(name string, raw []byte) (fileTime, error) {
	p := parser{record: new(record)}
	if err := p.parseTime(raw); err != nil {
		return fileTime{}, scan.BadField(name, "got %.40s, want a number of nanoseconds", raw)
	}
	return fileTime{time: p.time, fraction: p.fraction, endless: p.endless}, nil
}

// timedCall concerns files in which a single line can stand for a whole call. If the file
// is one of them, timedCall adds the line that was read last, line n, to r.timed, and
// taken is true. Otherwise the line is an ordinary op.
//
// An info op of a named process is ambiguous: it may be a call of unknown outcome, or no
// call at all. It is a call if other lines stand for calls, which a later line may show.
// Until then r.undecided holds the op.
func (r *Reader) timedCall(n int) (taken bool, err error) {
	p := &r.p
	if !p.process.Client() {
		if begin, end, ok, err := p.times(); ok && err == nil && !p.process.Nemesis() && p.process != World {
			c := timedRecord{op: p.op(), line: n, begin: begin, end: end, call: true}
			c.op.Process = p.process.asClient()
			if r.timed != nil {
				r.timed.add(c)
				return true, nil
			}
			if r.undecided == nil {
				r.undecided = map[int]timedRecord{}
			}
			r.undecided[r.b.c.len()] = c
		}
		if r.timed == nil {
			return false, nil
		}
		m := fileTime{time: p.time, fraction: p.fraction}
		if k := len(r.timed.calls); p.has&hasTime == 0 && k > 0 {
			m = r.timed.calls[k-1].begin
		}
		r.timed.add(timedRecord{op: p.op(), line: n, begin: m})
		return true, nil
	}
	begin, end, ok, err := p.times()
	switch {
	case err != nil || !ok && r.timed == nil:
		return false, err
	case !ok || p.typ == Invoke:
		return false, scan.BadField("call", "earlier records stand for whole calls, with the times call and return: want the same form in the whole file")
	}
	if r.timed == nil {
		if err := r.beginTimed(); err != nil {
			return false, err
		}
	}
	if !end.endless && (begin.time > end.time || begin.time == end.time && begin.fraction > end.fraction) {
		return false, scan.BadField("return", "the call ends before it begins")
	}
	r.timed.add(timedRecord{op: p.op(), line: n, begin: begin, end: end, call: true})
	return true, nil
}

// beginTimed is called at the first line of a file that stands for a whole call. It moves
// the ops that were read so far to r.timed. If there are ordinary ops of clients among
// them, it fails.
func (r *Reader) beginTimed() error {
	r.timed = &timedCalls{seconds: r.times.seconds}
	for i, op := range r.b.History().All() {
		if c, ok := r.undecided[i]; ok {
			r.timed.add(c)
			continue
		}
		if op.Process.Client() {
			return scan.BadField("call", "the record stands for a whole call, but earlier ones are invocations and completions: want the same form in the whole file")
		}
		r.timed.add(timedRecord{op: op, begin: fileTime{time: op.Time, converted: r.times.seconds}})
	}
	r.b = Builder{Compact: r.o.Compact}
	return nil
}

func (t *timedCalls) add(c timedRecord) {
	t.seconds = t.seconds || c.begin.fraction != 0 || c.end.fraction != 0
	t.calls = append(t.calls, c)
}

// count returns the number of calls.
func (t *timedCalls) count() (n int) {
	for _, c := range t.calls {
		if c.call {
			n++
		}
	}
	return n
}

// event is the begin or the end of a call, or anything else in the file, such as the
// injection of a fault.
type event struct {
	time Time
	ends bool
	call *timedRecord
}

// events returns the begins and ends of all calls and the other records, sorted by time.
// At equal times, begins come before ends. latest is the latest of the times, apart from
// the ends of calls that never returned.
func (t *timedCalls) events() (all []event, latest Time) {
	for i := range t.calls {
		c := &t.calls[i]
		begin := c.begin.nanoseconds(t.seconds)
		all, latest = append(all, event{begin, false, c}), max(latest, begin)
		if !c.call {
			continue
		}
		end := c.end.nanoseconds(t.seconds)
		all = append(all, event{end, true, c})
		if !c.end.endless {
			latest = max(latest, end)
		}
	}
	slices.SortStableFunc(all, func(a, b event) int {
		switch {
		case a.time != b.time || a.ends == b.ends:
			return cmp.Compare(a.time, b.time)
		case a.ends:
			return 1
		}
		return -1
	})
	return all, latest
}

// history returns the calls as ops, sorted by time. compact is the option
// Builder.Compact, which accepts completions without an invocation. If history fails,
// line is the line of the file that caused the error.
func (t *timedCalls) history(compact bool) (h History, line int, err error) {
	b := Builder{Compact: compact}
	events, latest := t.events()
	last := Process(0) // largest number of a client without a name
	for _, c := range t.calls {
		if !c.op.Process.HasName() {
			last = max(last, c.op.Process)
		}
	}
	open := map[Process]*timedRecord{}
	next := map[Process]Process{}
	for _, e := range events {
		c, op := e.call, e.call.op
		op.Time = min(e.time, latest)
		switch {
		case !c.call:
		case e.ends:
			delete(open, op.Process)
			if c.end.endless {
				op.Type = Info
			}
		default:
			// A client whose last call has an unknown outcome continues under another
			// number. So does a client whose last call ends at this very time. If that call
			// ended first, it would precede the calls of other clients that begin now, and
			// it may not.
			for o := open[op.Process]; o != nil && (o.end.endless || o.end.nanoseconds(t.seconds) == e.time); o = open[op.Process] {
				if _, known := next[op.Process]; !known {
					last++
					next[op.Process] = last
				}
				op.Process = next[op.Process]
			}
			c.op.Process = op.Process
			open[op.Process] = c
			op.Type, op.Error, op.Ext = Invoke, "", nil
		}
		if err := b.Add(op); err != nil {
			return History{}, c.line, err
		}
	}
	return b.History(), 0, nil
}
