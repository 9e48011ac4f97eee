package verdict

// This file tells requests that a slow system leaves unanswered from those that a broken one fails at once.

import (
	"cmp"
	"slices"
	"sort"
	"strings"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/overload"
	"github.com/torture-harness/torture/internal/checker/recovery"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/system"
)

const (
	// promptMax is the latency up to which an error is prompt, unless half of the timeout is less.
	promptMax = 500 * time.Millisecond
	// streakMin is the least time of prompt errors that slowness does not explain. A node that starts slowly refuses
	// requests at once too. For the same reason, the errors must last for streakRecoveries times the recovery time.
	streakMin        = 45 * time.Second
	streakRecoveries = 3
	// streakRequestsMin is the least number of these errors.
	streakRequestsMin = 20
	// outliers is the number of requests among which one may be an exception.
	outliers = 10
)

// A scope selects the requests of one kind. node and key narrow it, unless they are empty.
type scope struct {
	f         string
	readOnly  bool
	node, key string
}

// A request is a completed call of a client, or a request of the recovery check.
type request struct {
	scope
	op           int // index of its completion or record
	began, ended histories.Time
	ok           bool
	redirected   bool // the node has left it to a leader, whose election slow nodes may never finish
}

// A streak is a series of all requests of a scope, none of which succeeded. No fault begins or ends within it.
type streak struct {
	first, last request
	n, prompt   int // numbers of requests, without the redirected ones
}

// failedPromptly reports whether a is about requests that got nothing but prompt errors for too long. Such a
// system is fast enough to answer, so overload is not the cause. Errors among successes do not count, since a
// slow system may shed load.
func (e *evidence) failedPromptly(a anomaly) bool {
	if overload.IsDelay(a.Kind) {
		return false
	}
	cited, found := e.failureOf(a)
	if !found {
		return false
	}
	if a.Kind == "never-ok:"+cited.f { // these errors have lasted for the whole run
		return !slices.ContainsFunc(e.allRequests(), func(r request) bool { return r.f == cited.f && !e.prompt(r) })
	}
	ofAll := len(a.Ops) == 0 || fact.WholeSystem.In(a.Facts)
	for _, node := range []string{"", cited.node} {
		for _, key := range []string{"", cited.key} {
			in := scope{cited.f, cited.readOnly, node, key}
			// A replica may always refuse writes, and so says nothing about a leader that times out.
			if s, ok := e.streakAt(in, cited.op); ok && (!ofAll || outliers*s.n >= (outliers-1)*e.failuresDuring(s)) {
				return true
			}
		}
	}
	return false
}

// prompt reports whether r ended too soon for a timeout.
func (e *evidence) prompt(r request) bool {
	return (r.ended - r.began).Duration() <= min(promptMax, cmp.Or(e.Manifest.Timeout/2, promptMax))
}

// failureOf returns the last failed request that a cites. An anomaly without ops cites all requests of the operation
// that its kind names, or of any operation if it names none.
func (e *evidence) failureOf(a anomaly) (request, bool) {
	_, name, _ := strings.Cut(a.Kind, ":")
	for _, r := range slices.Backward(e.allRequests()) {
		switch {
		case r.ok || r.redirected:
		case len(a.Ops) == 0 && (name == "" || name == r.f), slices.Contains(a.Ops, r.op), slices.Contains(a.Ops, e.h.Pair(r.op)):
			return r, true
		}
	}
	return request{}, false
}

// streakAt returns the long streak of prompt errors in a scope that contains the request with that completion.
func (e *evidence) streakAt(in scope, op int) (streak, bool) {
	all, known := e.streaks[in]
	if !known {
		all = e.longStreaks(in)
		e.streaks[in] = all
	}
	if i := slices.IndexFunc(all, func(s streak) bool { return s.first.op <= op && op <= s.last.op }); i >= 0 {
		return all[i], true
	}
	return streak{}, false
}

// longStreaks returns the streaks of a scope that slowness does not explain.
func (e *evidence) longStreaks(in scope) (all []streak) {
	var changes []int
	for _, f := range e.timeline().Faults {
		changes = append(changes, f.Inject, f.Over)
	}
	slices.Sort(changes)
	least := max(streakMin, streakRecoveries*e.Manifest.Recovery)
	var s streak
	finish := func() {
		if s.n >= streakRequestsMin && outliers*(s.n-s.prompt) <= s.n && (s.last.ended-s.first.began).Duration() >= least {
			all = append(all, s)
		}
		s = streak{}
	}
	for _, r := range e.allRequests() {
		if r.f != in.f || r.readOnly != in.readOnly || r.node != cmp.Or(in.node, r.node) || r.key != cmp.Or(in.key, r.key) || r.redirected {
			continue
		}
		if r.ok || sort.SearchInts(changes, r.op) != sort.SearchInts(changes, s.last.op) {
			finish()
		}
		if r.ok {
			continue
		}
		if s.n++; s.n == 1 {
			s.first = r
		}
		if s.last = r; e.prompt(r) {
			s.prompt++
		}
	}
	finish()
	return all
}

// failuresDuring returns the number of the requests that failed during s, at any node and on any key.
func (e *evidence) failuresDuring(s streak) (n int) {
	for _, r := range e.allRequests() {
		if s.first.op <= r.op && r.op <= s.last.op && r.f == s.first.f && r.readOnly == s.first.readOnly && !r.ok && !r.redirected {
			n++
		}
	}
	return n
}

// allRequests returns the requests of the history, in the order of their ends.
func (e *evidence) allRequests() []request {
	if e.streaks != nil {
		return e.requests
	}
	e.streaks = map[scope][]streak{}
	for i, op := range e.h.All() {
		r := request{scope: scope{node: op.Node, key: string(op.Key)}, op: i, ended: op.Time, redirected: op.Error == string(system.NotLeader)}
		if begin := e.h.Pair(i); op.Process.Client() && op.Type != histories.Invoke && begin >= 0 {
			if catchup.IsCanary(e.h, begin) { // its record follows
				continue
			}
			invoked := e.h.At(begin)
			r.scope, r.began, r.ok = scope{invoked.F, gen.ReadOnly(invoked), invoked.Node, string(invoked.Key)}, invoked.Time, op.Type == histories.OK
		} else if !recovery.IsCanary(op) {
			continue
		} else if c, err := histories.Decode[recovery.Request](op); err == nil {
			r.f, r.readOnly, r.began, r.ok = c.F, c.ReadOnly, c.Began, c.Outcome == histories.OK.String()
		}
		e.requests = append(e.requests, r)
	}
	return e.requests
}
