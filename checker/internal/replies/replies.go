// Package replies has the dependency's side of the calls that circuit breakers and retrying callers
// report. Their checkers compare a caller's account of each attempt with it.
package replies

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/histories/recordreader"
)

// An Attempt is attempt N of a call, from 0.
type Attempt struct {
	Call string
	N    int
}

// Named returns the attempt that a breaker's id stands for: "c/2" for attempt 2 of the call c, and
// "c" for its first attempt.
func Named(id string) Attempt {
	if k := strings.LastIndex(id, "/"); k >= 0 {
		if n, err := strconv.Atoi(id[k+1:]); err == nil {
			return Attempt{id[:k], n}
		}
	}
	return Attempt{Call: id}
}

// Among reports whether err is one of the errors in a list that separates them by "|".
func Among(list, err string) bool { return err != "" && slices.Contains(strings.Split(list, "|"), err) }

// A Reply is the dependency's answer to an attempt. It may have been lost on its way.
type Reply struct {
	Op    int
	Error string        // "": the attempt succeeded
	After time.Duration // the delay that the dependency requests
}

// A Log has what the records so far tell about attempts. Its user passes each record of a node to
// Read, in the order of the history.
type Log struct {
	h        histories.History
	reader   *recordreader.Reader
	replies  map[Attempt][]Reply
	rejected map[Attempt]bool
	began    map[Attempt]int
	errors   map[string][]int // by error: the replies with it
	callers  map[histories.Process]*caller
	replying map[histories.Process]bool
}

type caller struct {
	started int // its latest crash or restart
	// connected is the first attempt of this process that the dependency's present process has
	// answered, or histories.Never. Earlier attempts may end with their connection.
	connected int
	refusals  []int // records by which it rejected or gave up a call
}

// New returns an empty Log. It returns nil if h has no record reply, as then nothing can be compared.
func New(h histories.History) *Log {
	for i := range h.Len() {
		if h.F(i) == "reply" && !h.Process(i).Client() {
			return &Log{
				h: h, reader: recordreader.New(h), replies: map[Attempt][]Reply{}, rejected: map[Attempt]bool{}, began: map[Attempt]int{}, errors: map[string][]int{},
				callers: map[histories.Process]*caller{}, replying: map[histories.Process]bool{},
			}
		}
	}
	return nil
}

func (l *Log) caller(p histories.Process) *caller {
	if l.callers[p] == nil {
		l.callers[p] = &caller{connected: histories.Never}
	}
	return l.callers[p]
}

// Read reads record i. It fails if that is a malformed reply.
func (l *Log) Read(i int) error {
	switch p := l.h.Process(i); l.h.F(i) {
	case histories.CrashRecord, histories.RestartRecord:
		for other, c := range l.callers { // the order makes no difference
			if other == p || l.replying[p] {
				c.connected = histories.Never
			}
			if other == p {
				c.started = i
			}
		}
	case "call":
		if call := recordreader.Again[record.BreakerCall](l.reader, i); call.Decision == "reject" {
			l.rejected[Named(call.ID)] = true
			l.caller(p).refusals = append(l.caller(p).refusals, i)
		}
	case "give-up":
		l.caller(p).refusals = append(l.caller(p).refusals, i)
	case "reply":
		return l.reply(i)
	}
	return nil
}

func (l *Log) reply(i int) error {
	v, err := recordreader.As[record.Reply](l.reader, i)
	if err != nil {
		return err
	}
	a, r := Attempt{v.Call, v.N}, Reply{i, v.Error, v.After}
	l.replies[a], l.replying[l.h.Process(i)] = append(l.replies[a], r), true
	if r.Error != "" {
		l.errors[r.Error] = append(l.errors[r.Error], i)
	}
	if begin, known := l.began[a]; known {
		if c := l.caller(l.h.Process(begin)); begin >= c.started {
			c.connected = min(c.connected, begin)
		}
	}
	return nil
}

// Begin notes that a caller began the attempt with record i.
func (l *Log) Begin(a Attempt, i int) {
	l.began[a] = i
	l.caller(l.h.Process(i))
}

// Began returns the record with which the attempt began, and whether there is one.
func (l *Log) Began(a Attempt) (i int, known bool) {
	i, known = l.began[a]
	return i, known
}

// To returns the replies to an attempt so far.
func (l *Log) To(a Attempt) []Reply { return l.replies[a] }

// Rejected reports whether a breaker has rejected the attempt.
func (l *Log) Rejected(a Attempt) bool { return l.rejected[a] }

// Gives reports whether the dependency has given this error to any attempt so far.
func (l *Log) Gives(err string) bool { return len(l.errors[err]) > 0 }

// MayBeReset reports whether the attempt can have ended with its connection. That is ruled out once
// the dependency's present process has answered this attempt, or an earlier one of the same caller.
func (l *Log) MayBeReset(a Attempt) bool {
	begin := l.began[a]
	return begin < l.caller(l.h.Process(begin)).connected
}

// Account returns the ops of the replies to an attempt, and a clause that tells of them.
func (l *Log) Account(a Attempt) (ops []int, clause string) {
	all := l.replies[a]
	if len(all) == 0 {
		return nil, "the dependency had not replied"
	}
	r := all[len(all)-1]
	what := "a success"
	if r.Error != "" {
		what = "the error " + strconv.Quote(r.Error)
	}
	return []int{r.Op}, "the dependency had replied with " + what + " in op " + strconv.Itoa(r.Op)
}

// JudgeErrors reports errors that callers gave their clients without any record of a cause: a
// rejection, a call that was given up, or a reply with that error. Call it after the last Read.
func (l *Log) JudgeErrors(f *checker.Findings) {
	callers := map[string]*caller{}
	for _, p := range slices.Sorted(maps.Keys(l.callers)) {
		callers[p.String()] = l.callers[p]
	}
	known := map[string]bool{} // operations that succeeded so far; callers may refuse others at once
	for s := range l.h.Spans() {
		known[l.h.F(s.Begin)] = known[l.h.F(s.Begin)] || s.Outcome == histories.OK
		c := callers[l.h.Node(s.Begin)]
		if c == nil || s.Outcome != histories.Fail || s.Begin == s.End || !known[l.h.F(s.Begin)] {
			continue
		}
		during := func(ops []int) bool {
			k, _ := slices.BinarySearch(ops, s.Begin)
			return k < len(ops) && ops[k] < s.End
		}
		err := l.h.Error(s.End)
		if byHarness := strings.HasPrefix(err, histories.NotReceived) || err == histories.QueueFull; !byHarness && !during(c.refusals) && !during(l.errors[err]) {
			f.Addf("misclassified", []int{s.End}, "%s refused a call in op %d with the error %q, but neither the dependency nor its own rules had refused one meanwhile", l.h.Node(s.Begin), s.End, err)
		}
	}
}
