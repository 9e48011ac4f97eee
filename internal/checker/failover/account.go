// Package failover reads the surveys of a database's servers. Its checker judges whether redundancy is back after the
// last fault, and its Summary tells the failover. docs/reference/recovery.md#replicas states the rules.
//
// Unlike the probe of package replica, a survey shows roles. So the data of the primary decides, and not that of a majority.
package failover

import (
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/replica"
)

// missesMax is the number of surveys in a row after which a server without an answer counts as absent.
const missesMax = 3

// Options describe a run.
type Options struct {
	// Asks means that a built-in client asks the servers. Otherwise a survey has only their addresses.
	Asks bool
	// Patience is the time to catch up, from the first final survey on.
	Patience time.Duration
	// External means that torture has not started the servers. They may then stay away.
	External bool
}

// A state says what is known of a server's copy of the run's data.
type state int

const (
	awaited   state = iota // it has time left
	leading                // it is the measure of the others, or clients have read it as a primary
	caughtUp               // it has had the same data as its primary
	stuck                  // it has other data, and stands still
	advancing              // it has other data at the deadline, but still changes
	unread                 // its data or that of its primary could not be read until the deadline
	absent                 // it does not answer, and need not
	delayed                // it is configured to lag
	stranger               // it has never been seen to replicate
	orphaned               // no primary of its shard answers
)

// A server has what the surveys have shown of one address or node.
type server struct {
	replica.Server // in the latest survey

	answered bool // some survey has its role
	attached bool // some survey has its role, and not Detached
	misses   int  // the number of the latest surveys without its role

	current      bool           // it is a replica that does not lag
	currentSince histories.Time // the end of the survey in which current last changed

	// These fields concern only final surveys.
	primary  replica.Server // with which it was last compared
	goal     uint64         // the position of its primary in the first comparison
	advanced histories.Time // the start of the latest survey in which it had come closer
	matched  bool           // it has had the digest of its primary
}

// An Account has all that the rules need of a history. It grows op by op.
type Account struct {
	Options
	faults  *replica.Account // has no nodes
	servers []*server
	serving map[string]bool // by node: a final operation has succeeded
	absent  map[string]bool // by node: its latest request was not sent, see replica.AbsentField

	latest   replica.Survey
	latestOp int
	deadline histories.Time // 0: there is no final survey
}

// NewAccount returns the Account of an empty history.
func NewAccount(o Options) *Account {
	return &Account{Options: o, faults: replica.NewAccount(nil, 0), serving: map[string]bool{}, absent: map[string]bool{}}
}

// Add accounts for the next op of the history.
func (a *Account) Add(op histories.Op) {
	survey, isSurvey := replica.SurveyOf(op)
	switch {
	case isSurvey:
		a.addSurvey(survey, op)
	case !op.Process.Client():
		a.faults.Add(op, false)
	case op.Type != histories.Invoke:
		a.serving[op.Node] = a.serving[op.Node] || op.Final && op.Type == histories.OK
		a.absent[op.Node] = op.Ext[replica.AbsentField] != nil
	}
}

func (a *Account) addSurvey(survey replica.Survey, record histories.Op) {
	a.latest, a.latestOp = survey, record.Index
	if survey.Final && a.deadline == 0 {
		a.deadline = survey.Began.Add(a.Patience)
	}
	for _, seen := range survey.Servers {
		s := a.server(seen.Label())
		current := seen.Role == replica.Replica && seen.Detached == "" && !seen.Behind && seen.Position > 0
		if survey.Final {
			s.compare(seen, a.primaryOf(seen), survey.Began)
			current = s.matched
		}
		if current != s.current {
			s.current, s.currentSince = current, record.Time
		}
		s.Server, s.misses = seen, s.misses+1
		if seen.Role != "" {
			s.answered, s.attached, s.misses = true, s.attached || seen.Detached == "", 0
		}
	}
}

func (a *Account) server(label string) *server {
	i := slices.IndexFunc(a.servers, func(s *server) bool { return s.Label() == label })
	if i < 0 {
		i, a.servers = len(a.servers), append(a.servers, &server{})
	}
	return a.servers[i]
}

// primaryOf returns the server of the latest survey whose data s must have, or the zero Server. A deposed primary may
// not know of its successor yet. So among several, one that has served clients counts, and else the most advanced one.
func (a *Account) primaryOf(s replica.Server) (best replica.Server) {
	for _, p := range a.latest.Servers {
		sameShard := p.Shard == s.Shard || s.Detached != "" // a detached replica may not know its shard
		if p.Role != replica.Primary || p.Detached != "" || !sameShard {
			continue
		}
		equallyServing := a.serving[p.Node] == a.serving[best.Node]
		if best.Role == "" || equallyServing && p.Position > best.Position || !equallyServing && a.serving[p.Node] {
			best = p
		}
	}
	return best
}

// compare accounts for the state seen of s in a final survey that began at the given time. Positions beyond the
// goal are no progress, since other users may keep writing.
func (s *server) compare(seen, primary replica.Server, began histories.Time) {
	if s.goal == 0 {
		s.goal = primary.Position
	}
	comesCloser := seen.Position != s.Position && s.Position < s.goal
	if comesCloser || seen.Copying || seen.Digest != s.Digest || seen.Role != s.Role {
		s.advanced = began
	}
	s.primary = primary
	s.matched = s.matched || seen.Detached == "" && seen.Digest != "" && seen.Digest == primary.Digest
}

func (a *Account) stateOf(s *server) state {
	switch {
	case a.absent[s.Node], s.misses >= missesMax && (a.External || !s.answered) && !s.matched:
		return absent
	case s.Role == replica.Primary && (a.serving[s.Node] || s.primary.Label() == s.Label()):
		return leading
	case s.matched:
		return caughtUp
	case s.Delay != "":
		return delayed
	case s.answered && !s.attached:
		return stranger
	case s.Role != "" && s.primary.Role == "":
		return orphaned
	case a.deadline == 0 || a.latest.Began < a.deadline:
		return awaited
	case s.Error != "" || s.primary.Error != "":
		return unread
	case s.advanced > a.deadline.Add(-a.Patience/2):
		return advancing
	}
	return stuck
}

// surveyed reports whether some server has told its role.
func (a *Account) surveyed() bool {
	return slices.ContainsFunc(a.servers, func(s *server) bool { return s.answered })
}

// Done reports whether the run needs no further final survey. A nil Account needs none.
func (a *Account) Done() bool {
	if a == nil || !a.Asks {
		return true
	}
	isAwaited := func(s *server) bool { return a.stateOf(s) == awaited }
	return a.deadline > 0 && (a.faults.Hindrance() != "" || !slices.ContainsFunc(a.servers, isAwaited))
}

// accountOf returns the account of all of h.
func accountOf(h histories.History, o Options) *Account {
	a := NewAccount(o)
	for i := range h.Len() {
		if !h.Process(i).Client() || h.Final(i) { // the final operations follow the load at each node
			op := h.At(i)
			op.Index = i
			a.Add(op)
		}
	}
	return a
}
