package idempotency

import (
	"context"
	"math"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/histories/recordreader"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// history has what clients and nodes told, sorted by key.
type history struct {
	*checker.Findings
	o      Options
	h      histories.History
	reader *recordreader.Reader
	keys   map[string]*key
	order  []*key // the same, in the order of their first ops
	reads  []ledger
	money  []histories.Span // answered reads of all balances

	requests int
	recorded bool // the service records effects, or that it forgets keys

	line      *timeline.Timeline
	disturbed timeline.Periods[int]                       // by faults and crashes
	outages   map[histories.Process]timeline.Periods[int] // results of outagesOf
}

// A key has the requests with one idempotency key. All slices are in the order of the history.
type key struct {
	name     string
	requests []request
	claimed  []int // ops that record a claim
	executed []int // ops that record an execution
	done     []int // ops that record an effect
	expired  []int // ops that record that the service has forgotten the key
	over     []int // those of them that did not come too early
}

// A request is a client's call of transfer.
type request struct {
	histories.Span
	payload string
	reply   string // of a successful one
	id      string // of the transfer, from the reply; "": none
	err     string // of a failed one
}

// A ledger is a client's read of all effects.
type ledger struct {
	histories.Span
	entries []entry
}

type entry struct {
	key              string
	payload          string // "": only the key is known
	id               string // "": none
	from, to, amount []byte
}

// of returns the key with that name as JSON. It adds the key if it is new.
func (c *history) of(name []byte) *key {
	k := c.keys[string(name)]
	if k == nil {
		k = &key{name: jsontext.Text(name)}
		if known := c.keys[k.name]; known != nil {
			k = known
		} else {
			c.keys[k.name], c.order = k, append(c.order, k)
		}
		c.keys[string(name)] = k
	}
	return k
}

// read collects the ops that matter, by key.
func (c *history) read(ctx context.Context) error {
	c.reader = recordreader.New(c.h, record.TransferClaim{}, record.TransferExecute{}, record.TransferEffect{}, record.TransferExpire{}).Judging(c.Findings)
	for i := range c.h.Len() {
		if i%4096 == 0 && ctx.Err() != nil {
			return ctx.Err()
		}
		v, err := c.reader.Read(i)
		if err != nil {
			return err
		}
		if v == nil {
			continue
		}
		switch k := c.of(c.reader.Text("key")); v.(type) {
		case *record.TransferClaim:
			k.claimed = append(k.claimed, i)
		case *record.TransferExecute:
			k.executed = append(k.executed, i)
		case *record.TransferEffect:
			k.done, c.recorded = append(k.done, i), true
		case *record.TransferExpire:
			k.expired, c.recorded = append(k.expired, i), true
		}
	}
	for s := range c.h.Spans() {
		if err := c.call(s); err != nil {
			return err
		}
	}
	return nil
}

// call reads an operation of a client.
func (c *history) call(s histories.Span) error {
	ok := s.Outcome == histories.OK
	switch c.h.F(s.Begin) {
	case "transfer":
		name, payload := split(c.h.Value(s.Begin))
		if payload == "" {
			return records.Missing(c.h.At(s.Begin), "want an object with key, from, to and amount")
		}
		if jsontext.Null(name) {
			return nil // nobody can tell which requests belong together
		}
		r := request{Span: s, payload: payload}
		if ok {
			r.reply, r.id = jsontext.Text(c.h.Ext(s.End, "reply")), idOf(c.h.Ext(s.End, "reply"))
		} else if s.Outcome == histories.Fail {
			r.err = c.h.Error(s.End)
		}
		k := c.of(name)
		k.requests = append(k.requests, r)
		c.requests++
	case "ledger":
		if !ok {
			return nil
		}
		l := ledger{Span: s}
		valid := jsontext.Elements(c.h.Value(s.End), func(e []byte) {
			name, payload := split(e)
			one := entry{key: jsontext.Text(name), id: idOf(e), from: jsontext.Field(e, "from"), to: jsontext.Field(e, "to"), amount: jsontext.Field(e, "amount")}
			if one.from != nil {
				one.payload = payload
			}
			l.entries = append(l.entries, one)
		})
		if !valid || slices.ContainsFunc(l.entries, func(e entry) bool { return e.key == "null" }) {
			return records.Missing(c.h.At(s.End), "want a list of objects with key, the idempotency key")
		}
		c.reads = append(c.reads, l)
	case "balances":
		if ok {
			c.money = append(c.money, s)
		}
	}
	return nil
}

// idOf returns the ID of a transfer, from a reply or an entry of the ledger, or "".
func idOf(value []byte) string {
	if id := jsontext.Field(value, "id"); !jsontext.Null(id) {
		return jsontext.Text(id)
	}
	return ""
}

// split returns the key of a transfer, and its payload: what it transfers. The payload is empty
// if value is not an object.
func split(value []byte) (name []byte, payload string) {
	var b strings.Builder
	for _, member := range []string{"from", "to", "amount"} {
		b.WriteString(jsontext.Text(jsontext.Field(value, member)) + " ")
	}
	if !jsontext.Members(value, func([]byte, []byte) bool { return true }) {
		return nil, ""
	}
	return jsontext.Field(value, "key"), b.String()
}

// forgotten reports whether the service was allowed to forget a key between two ops, and may have
// done so. Without records, it may have had the key since the first request.
func (c *history) forgotten(k *key, from, to int) bool {
	if c.recorded {
		return between(k.over, from, to)
	}
	since := c.h.Time(k.requests[0].Begin).Duration()
	return c.o.Retention > 0 && c.h.Time(min(to, c.h.Len()-1)).Duration()-since >= c.o.Retention
}

// under reports whether a request was or may have been in progress between two ops.
func (r request) under(from, to int) bool {
	end := r.End
	if r.Outcome == histories.Info {
		end = math.MaxInt
	}
	return r.Begin < to && end > from
}
