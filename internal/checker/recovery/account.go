package recovery

import (
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/catchup"
)

// A class is a kind of request. Transactions that only read are apart from those that write.
type class struct {
	f        string
	readOnly bool
}

// A scope selects requests. Each field that is not zero narrows the selection.
type scope struct {
	class
	node, key string
}

// String returns words such as "write requests at n2".
func (s scope) String() string {
	name := s.f
	if s.f == "txn" && s.readOnly {
		name = "read-only txn"
	} else if s.f == "txn" {
		name = "writing txn"
	}
	name = strings.TrimSpace(name + " requests")
	if s.node != "" {
		name += " at " + s.node
	}
	return name + onKey(s.key)
}

// contains reports whether s selects all requests that other selects.
func (s scope) contains(other scope) bool {
	return (s.f == "" || s.class == other.class) && (s.node == "" || s.node == other.node) && (s.key == "" || s.key == other.key)
}

// A call is a completed request.
type call struct {
	scope
	began, ended histories.Time
	index        int // of its completion or record
	outcome      histories.Type
	err          string
	faults       int  // number of injections before it began
	calm         bool // no fault was in force when it began
	final        bool
	test         bool // it is a test request, and so need not succeed
}

// cell returns the scope of the requests of c's class at c's node.
func (c call) cell() scope { return scope{class: c.class, node: c.node} }

// notLeader is system.NotLeader.
const notLeader = "not-leader"

// redirected reports whether the node has left c to another node.
func (c call) redirected() bool { return c.outcome == histories.Fail && c.err == notLeader }

// A finalOp is a final operation with its attempts at all nodes.
type finalOp struct {
	first, last call
	attempts    int
	succeeded   bool
}

// earlyMax is the number of the first calls of a run that an Account keeps for baselines.
const earlyMax = 2000

// An Account has all that the probes of a real system need of its history.
type Account struct {
	Options
	// Aftermath is the probe of an application under its load. It is nil until its faults have healed.
	Aftermath *Probe
	// Canaries is the probe after the final operations. It is nil until its first request has ended.
	Canaries *Probe

	open   map[histories.Process]call // requests in flight
	faults int                        // number of injections
	active int                        // number of injections since the latest heal record, except those that had no effect

	early     []call
	calls     int           // number of calls before the final operations
	successes map[scope]int // of these calls, by cell
	served    map[class]bool

	finals       []*finalOp
	tests        []call
	finalsByKey  map[scope]*finalOp
	finalsServed histories.Time // time of the latest successful final operation, or else of the first attempt
	finalsTried  histories.Time // time of the latest attempt
	recoveryEnd  histories.Time // see End
}

// NewAccount returns the Account of an empty history.
func NewAccount(o Options) *Account {
	return &Account{Options: o, open: map[histories.Process]call{}, successes: map[scope]int{}, served: map[class]bool{}, finalsByKey: map[scope]*finalOp{}}
}

// Add accounts for the next op of the history. A run cannot ask package timeline while its history grows, so
// Add follows the faults itself.
func (a *Account) Add(op histories.Op) {
	switch injects := op.F == histories.Inject && op.Process.Nemesis(); {
	case op.Ext[catchup.Canary] != nil: // its record follows
	case op.Process.Client() && op.Type == histories.Invoke:
		_, test := catchup.TestNumber(op)
		a.open[op.Process] = call{scope: scope{class{op.F, a.ReadOnly(op)}, op.Node, string(op.Key)}, began: op.Time, faults: a.faults, calm: a.active == 0, final: op.Final, test: test}
	case op.Process.Client():
		c, open := a.open[op.Process]
		if !open && op.Final && a.finals != nil { // of a canary
			return
		}
		delete(a.open, op.Process)
		c.ended, c.index, c.outcome, c.err = op.Time, op.Index, op.Type, op.Error
		a.served[c.class] = a.served[c.class] || c.outcome == histories.OK
		if c.final {
			a.addFinal(c)
		} else {
			a.addMain(c)
		}
	case IsCanary(op):
		a.addCanary(op)
	case op.Process == histories.World && op.F == ReadRecord:
		a.recoveryEnd = untilOf(op)
	case injects && op.Type == histories.Invoke:
		a.faults, a.active, a.Aftermath = a.faults+1, a.active+1, nil
	case injects && op.Type == histories.Fail && a.active > 1:
		a.active--
	case injects && op.Type == histories.Fail, op.Process == histories.World && op.F == histories.HealRecord:
		a.active = 0
		if a.calls+len(a.open)+len(a.finals) == 0 { // the baseline follows faults that have preceded all requests
			a.faults = 0
		}
		if a.UnderLoad > 0 && a.faults > 0 && len(a.finals) == 0 {
			a.Aftermath = a.newProbe(op.Time, a.UnderLoad)
			a.Aftermath.leastOKs, a.Aftermath.leastEnd = a.MinOps, op.Time.Add(aftermathMin)
		}
	}
}

// aftermathMin is the least time for which an application is watched under its load.
const aftermathMin = time.Second

func (a *Account) addMain(c call) {
	a.calls++
	if len(a.early) < earlyMax {
		a.early = append(a.early, c)
	}
	if c.outcome == histories.OK {
		a.successes[c.cell()]++
	}
	if a.Aftermath != nil && c.calm && c.faults == a.faults {
		a.Aftermath.add(c)
	}
}

func (a *Account) addFinal(c call) {
	if a.finalsServed == 0 || c.outcome == histories.OK {
		a.finalsServed = c.ended
	}
	if a.finalsTried = c.ended; c.test {
		a.tests = append(a.tests, c)
		return
	}
	id := scope{class: class{f: c.f}, key: c.key}
	f := a.finalsByKey[id]
	if f == nil {
		f = &finalOp{first: c}
		a.finalsByKey[id], a.finals = f, append(a.finals, f)
	}
	f.last, f.attempts, f.succeeded = c, f.attempts+1, f.succeeded || c.outcome == histories.OK
}

func (a *Account) addCanary(op histories.Op) {
	r, err := histories.Decode[Request](op)
	if err != nil || r.F == "" || op.Node == "" {
		return // the record of another tool
	}
	if a.Canaries == nil {
		a.Canaries = a.newProbe(max(r.Began.Add(-a.testsFailedFor()), a.recoveryEnd), a.Patience)
	}
	c := call{scope: scope{class{r.F, r.ReadOnly}, op.Node, string(op.Key)}, began: r.Began, ended: op.Time, index: op.Index, outcome: histories.Info, err: op.Error}
	switch r.Outcome {
	case histories.OK.String():
		c.outcome = histories.OK
	case histories.Fail.String():
		c.outcome = histories.Fail
	}
	a.Canaries.add(c)
}

// Faulted reports whether any fault has been injected.
func (a *Account) Faulted() bool { return a.faults > 0 }

// Faulty reports whether some fault has not healed yet.
func (a *Account) Faulty() bool { return a.active > 0 }

// FinalsFailFor returns the time for which no attempt at a final operation has succeeded.
func (a *Account) FinalsFailFor() time.Duration { return (a.finalsTried - a.finalsServed).Duration() }

// FinalUnserved reports whether no node has served some final operation, although clients repeated it for their whole time.
func (a *Account) FinalUnserved() bool { return slices.ContainsFunc(a.finals, a.unserved) }

// unserved is FinalUnserved for the operation f. Its last attempt may end before the time is up, since it
// shares that time with other final operations.
func (a *Account) unserved(f *finalOp) bool {
	return !f.succeeded && f.last.ended >= max(f.first.began, a.recoveryEnd).Add(a.Patience*3/4)
}
