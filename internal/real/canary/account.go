package canary

import (
	"slices"
	"strings"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
)

// A class is a kind of request. Transactions that only read are apart from those that write.
type class struct {
	f        string
	readOnly bool
}

func (c class) String() string {
	switch {
	case c.f != "txn":
		return c.f
	case c.readOnly:
		return "read-only txn"
	}
	return "writing txn"
}

// A scope selects requests: all of them, those of a class, or those of a class at one node.
type scope struct {
	class        // zero: all classes
	node  string // "": all nodes
}

// A call is a completed request.
type call struct {
	scope
	began, ended histories.Time
	index        int // of its completion or record
	outcome      histories.Type
	err          string
	sense        sense // only canaries and the calls of an aftermath have it
}

// scopeWidths is the number of scopes that contain a call.
const scopeWidths = 3

// scopes returns the scopes that contain c, from the widest to the narrowest.
func (c call) scopes() [scopeWidths]scope { return [...]scope{{}, {class: c.class}, c.scope} }

// A series has the canaries of one scope, in the order of their invocations.
type series struct {
	scope
	calls []call
	count [senses]int
}

// A finalOp is a final operation with its attempts at all nodes.
type finalOp struct {
	key         string
	first, last call
	attempts    int
	succeeded   bool
}

// An account has all that the rules need of a history. It grows op by op.
type account struct {
	Options
	open map[histories.Process]histories.Op // invocations in flight

	early       []call // the first calls of the main phase, at most earlyMax
	beforeFault int    // number of those that ended before the first fault; -1: there was no fault
	calls       int    // number of all calls before the final operations
	successes   map[scope]int
	wrote       bool // a write of the main phase has succeeded

	faulty     bool // some fault has not ended
	finals     []*finalOp
	finalsByID map[[2]string]*finalOp // by name and key
	wroteAgain bool                   // a final operation or a canary has written

	finalsServed  histories.Time // time of the latest successful final operation, or else of the first attempt
	finalsFailFor time.Duration  // time from then to the latest failure
	aftermath     *aftermath     // nil: the system is no application, or its faults have not ended

	recoveryEnd histories.Time // see RecoveryEnd

	baseline *baseline      // nil before the first canary
	start    histories.Time // of the first canary, or recoveryEnd if that is later
	series   []*series      // in the order of their first canaries; the first has all canaries
	byScope  map[scope]*series
}

func newAccount(o Options) *account {
	return &account{
		Options: o, open: map[histories.Process]histories.Op{}, beforeFault: -1,
		successes: map[scope]int{}, finalsByID: map[[2]string]*finalOp{}, byScope: map[scope]*series{},
	}
}

// add accounts for the next op of the history.
func (a *account) add(op histories.Op) {
	switch {
	case op.Process.Client() && op.Type == histories.Invoke:
		a.open[op.Process] = op
		if a.aftermath != nil && !op.Final {
			a.aftermath.waiting = append(a.aftermath.waiting, op.Index)
		}
	case op.Process.Client():
		invoked := a.open[op.Process]
		delete(a.open, op.Process)
		c := call{
			scope: scope{class{invoked.F, gen.ReadOnly(invoked)}, invoked.Node},
			began: invoked.Time, ended: op.Time, index: op.Index, outcome: op.Type, err: op.Error,
		}
		if invoked.Final {
			a.addFinal(c, strings.Trim(string(invoked.Key), `"`))
		} else {
			a.addMain(invoked.Index, c)
		}
	case Is(op):
		a.addCanary(op)
	case op.Process == histories.World && op.F == ReadRecord:
		a.recoveryEnd = untilOf(op)
	case op.Process.Nemesis() && op.F == histories.Inject && op.Type == histories.Invoke:
		a.faulty, a.aftermath = true, nil
		if a.beforeFault < 0 {
			a.beforeFault = len(a.early)
		}
	case op.Process == histories.World && op.F == histories.HealRecord:
		a.faulty = false
		if a.UnderLoad > 0 && a.beforeFault >= 0 && len(a.finals) == 0 {
			a.aftermath = a.newAftermath(op.Time)
		}
	}
}

func (a *account) addMain(invocation int, c call) {
	if a.aftermath != nil {
		a.aftermath.complete(invocation, c)
	}
	a.calls++
	if len(a.early) < earlyMax {
		a.early = append(a.early, c)
	}
	if c.outcome == histories.OK {
		a.successes[c.scope]++
		a.wrote = a.wrote || !c.readOnly
	}
}

func (a *account) addFinal(c call, key string) {
	id := [2]string{c.f, key}
	f := a.finalsByID[id]
	if f == nil {
		f = &finalOp{key: key, first: c}
		a.finalsByID[id], a.finals = f, append(a.finals, f)
	}
	if a.finalsServed == 0 || c.outcome == histories.OK {
		a.finalsServed = c.ended
	}
	a.finalsFailFor = (c.ended - a.finalsServed).Duration()
	f.last = c
	f.attempts++
	if c.outcome == histories.OK {
		f.succeeded = true
		a.wroteAgain = a.wroteAgain || !c.readOnly
	}
}

func (a *account) addCanary(op histories.Op) {
	r, err := histories.Decode[Request](op)
	if err != nil || r.F == "" || op.Node == "" {
		return // the record of another tool
	}
	if a.baseline == nil {
		a.baseline, a.start = a.newBaseline(false), max(r.Began, a.recoveryEnd)
	}
	c := call{
		scope: scope{class{r.F, r.ReadOnly}, op.Node},
		began: r.Began, ended: op.Time, index: op.Index, outcome: histories.Info, err: op.Error,
	}
	switch r.Outcome {
	case histories.OK.String():
		c.outcome = histories.OK
		a.wroteAgain = a.wroteAgain || !c.readOnly
	case histories.Fail.String():
		c.outcome = histories.Fail
	}
	c.sense = a.baseline.senseOf(c)
	for _, in := range c.scopes() {
		s := a.byScope[in]
		if s == nil {
			s = &series{scope: in}
			a.byScope[in], a.series = s, append(a.series, s)
		}
		at := len(s.calls)
		for at > 0 && s.calls[at-1].began > c.began {
			at--
		}
		s.calls = slices.Insert(s.calls, at, c)
		s.count[c.sense]++
	}
}

// canaries returns all canaries, in the order of their invocations.
func (a *account) canaries() []call {
	if len(a.series) == 0 {
		return nil
	}
	return a.series[0].calls
}
