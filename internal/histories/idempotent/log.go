package idempotent

import (
	"errors"
	"fmt"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/histories/catchup"
)

// A Log has the operations of a history by account and request. Its slices are in the order of invocations.
type Log struct {
	Accounts []*Account
	// Due is the invocation of the first overdue read, or histories.Never.
	Due int
	// AsksDownstream reports whether a client has invoked Downstream, even without success.
	AsksDownstream bool
}

// An Account has requests, and the successful reads of their effects.
type Account struct {
	Name       string
	Requests   []*Request
	Listings   []Read // of Effects
	Deliveries []Read // of Downstream
	// LastAttempt is the last op of any attempt, or -1.
	LastAttempt int

	byKey map[string]*Request
}

// A Request has the attempts with one idempotency key. There is at least one.
type Request struct {
	Key      string
	Attempts []Attempt
}

// An Attempt is a call of Submit.
type Attempt struct {
	histories.Span
	Node       string
	Result, ID string // of a successful attempt; Result is canonical JSON
	Refused    bool   // it failed with KeyInUse
}

// A Read is a successful call of Effects or Downstream.
type Read struct {
	histories.Span
	Node    string
	Overdue bool
	Effects []Effect // of Effects
	IDs     []string // of Downstream
}

// Occurs reports whether h is a history of the workload: its first call has one of the workload's names.
func Occurs(h histories.History) bool {
	for call := range h.Spans() {
		f := h.F(call.Begin)
		return f == Submit || f == Effects || f == Downstream
	}
	return false
}

// LogOf returns the Log of h. Its error names the first operation that does not belong to the
// workload, or whose value has the wrong shape.
func LogOf(h histories.History) (Log, error) {
	l, accounts := Log{Due: histories.Never}, map[string]*Account{}
	for call := range h.Spans() {
		name := nameOf(h.Key(call.Begin))
		a := accounts[name]
		if a == nil {
			a = &Account{Name: name, LastAttempt: -1, byKey: map[string]*Request{}}
			accounts[name], l.Accounts = a, append(l.Accounts, a)
		}
		var err error
		switch f := h.F(call.Begin); f {
		case Submit:
			err = a.addAttempt(h, call)
		case Effects, Downstream:
			l.AsksDownstream = l.AsksDownstream || f == Downstream
			if catchup.IsOverdue(h, call.Begin) {
				l.Due = min(l.Due, call.Begin)
			}
			err = a.addRead(h, call)
		default:
			err = fmt.Errorf("op %d is %.40q: want only %s, %s and %s", call.Begin, f, Submit, Effects, Downstream)
		}
		if err != nil {
			return Log{}, err
		}
	}
	return l, nil
}

func wrongValue(h histories.History, i int, err error) error {
	return fmt.Errorf("op %d (%s by %s): value %.200s: %w", i, h.F(i), h.Process(i), jsontext.Text(h.Value(i)), err)
}

func (a *Account) addAttempt(h histories.History, call histories.Span) error {
	key := KeyOf(h.Value(call.Begin))
	if key == "" {
		return wrongValue(h, call.Begin, errors.New(`want an invocation whose value is an object with "`+keyMember+`"`))
	}
	attempt := Attempt{Span: call, Node: h.Node(call.Begin)}
	switch call.Outcome {
	case histories.OK:
		id, err := IDOf(h.Value(call.End))
		if err != nil {
			return wrongValue(h, call.End, err)
		}
		attempt.Result, attempt.ID = jsontext.Text(h.Value(call.End)), id
	case histories.Fail:
		attempt.Refused = h.Error(call.End) == KeyInUse
	}
	r := a.byKey[key]
	if r == nil {
		r = &Request{Key: key}
		a.byKey[key], a.Requests = r, append(a.Requests, r)
	}
	r.Attempts = append(r.Attempts, attempt)
	a.LastAttempt = max(a.LastAttempt, attempt.LastOp())
	return nil
}

func (a *Account) addRead(h histories.History, call histories.Span) (err error) {
	if call.Outcome != histories.OK {
		return nil
	}
	r := Read{Span: call, Node: h.Node(call.Begin), Overdue: catchup.IsOverdue(h, call.Begin)}
	if h.F(call.Begin) == Effects {
		r.Effects, err = ParseEffects(h.Value(call.End))
		a.Listings = append(a.Listings, r)
	} else {
		r.IDs, err = ParseDeliveries(h.Value(call.End))
		a.Deliveries = append(a.Deliveries, r)
	}
	if err != nil {
		return wrongValue(h, call.End, err)
	}
	return nil
}

// Request returns the request with this idempotency key, or nil.
func (a *Account) Request(key string) *Request { return a.byKey[key] }

// LastOp returns the completion of the attempt, or its invocation if there is none.
func (a Attempt) LastOp() int {
	if a.End == histories.Never {
		return a.Begin
	}
	return a.End
}

// Answered reports whether the service has looked at the attempt's key: it succeeded, or was refused as KeyInUse.
func (a Attempt) Answered() bool { return a.Outcome == histories.OK || a.Refused }
