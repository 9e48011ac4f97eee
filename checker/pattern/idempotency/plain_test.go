package idempotency

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories"
)

// plain defines the anomalies of the checker idempotency a second time, as simply as possible. It
// looks at all pairs of ops. The histories have no faults except crashes, and every account is a
// or b.
type plain struct {
	Options
	ops   []histories.Op
	calls []plainCall
}

type plainCall struct {
	begin, end int // end: len(ops) if there is none
	f          string
	kind       histories.Type
	what       plainTransfer
	reply, err string
	list       []plainTransfer
	balances   map[string]int
	entries    int
}

type plainTransfer struct {
	Key      string
	From, To string
	Amount   int
	Age      *int
	ID       any // nil: none
}

func (t plainTransfer) payload() string { return fmt.Sprint(t.From, t.To, t.Amount) }

func newPlain(h histories.History, o Options) plain {
	p := plain{Options: o}
	for _, op := range h.All() {
		p.ops = append(p.ops, op)
	}
	parse := func(b []byte, v any) {
		if err := json.Unmarshal(b, v); err != nil {
			panic(fmt.Sprintf("%s: %v", b, err))
		}
	}
	for _, c := range h.Calls() {
		call := plainCall{begin: c.Invoke.Index, end: c.Complete.Index, f: c.Invoke.F, kind: c.Complete.Type, reply: string(c.Complete.Ext["reply"]), err: c.Complete.Error, entries: -1}
		switch ok := call.kind == histories.OK; {
		case call.f == "transfer":
			parse(c.Invoke.Value, &call.what)
		case ok && call.f == "ledger":
			parse(c.Complete.Value, &call.list)
		case ok && call.f == "balances":
			parse(c.Complete.Value, &call.balances)
			if n := c.Complete.Ext["entries"]; n != nil {
				parse(n, &call.entries)
			}
		}
		p.calls = append(p.calls, call)
	}
	return p
}

// transfers returns the requests with a key.
func (p plain) transfers(key string) (all []plainCall) {
	for _, c := range p.calls {
		if c.f == "transfer" && c.what.Key == key {
			all = append(all, c)
		}
	}
	return all
}

// recorded returns the ops before end by which a service records f of a key.
func (p plain) recorded(f, key string, end int) (all []int) {
	for i, op := range p.ops[:end] {
		if op.F == f && !op.Process.Client() && strings.Contains(string(op.Value), `"key":"`+key+`"`) {
			all = append(all, i)
		}
	}
	return all
}

// records reports whether the service records anything of the given sorts.
func (p plain) records(sorts ...string) bool {
	return slices.ContainsFunc(p.ops, func(op histories.Op) bool { return !op.Process.Client() && slices.Contains(sorts, op.F) })
}

// forgot reports whether the key may have been forgotten between two ops.
func (p plain) forgot(key string, from, to int) bool {
	if p.records("effect", "expire") {
		return slices.ContainsFunc(p.recorded("expire", key, min(to, len(p.ops))), func(i int) bool { return i > from && !p.early(key, i) })
	}
	return p.Retention > 0 && p.time(min(to, len(p.ops)-1))-p.time(p.transfers(key)[0].begin) >= p.Retention
}

// early reports whether the service forgot a key in op i before the retention time was over.
func (p plain) early(key string, i int) bool {
	var v plainTransfer
	if json.Unmarshal(p.ops[i].Value, &v) == nil && v.Age != nil && time.Duration(*v.Age) < p.Retention {
		return true
	}
	known := p.recorded("effect", key, i) // ops after which the service must have the key
	since := slices.Max(append(p.recorded("expire", key, i), -1))
	executed := slices.DeleteFunc(p.recorded("execute", key, i), func(op int) bool { return op < since })
	if p.Repeats && len(executed) > 0 && slices.ContainsFunc(p.transfers(key), func(c plainCall) bool {
		return c.kind == histories.Fail && p.outcome(c) != "" && c.begin > since && c.end > executed[0] && c.end < i
	}) {
		known = append(known, executed[0])
	}
	return len(known) > 0 && p.timed() && p.time(i)-p.time(slices.Max(known)) < p.Retention
}

// timed reports whether the ops are more than a nanosecond apart, as in a file with times.
func (p plain) timed() bool { return p.time(len(p.ops)-1) > time.Duration(len(p.ops)-1) }

// kept reports whether the service still had the key of an effect in op i long after that. It must
// have run without a crash for so long, from some op until another one.
func (p plain) kept(key string, i int) bool {
	for from := i; from < len(p.ops); from++ {
		if from > i && p.ops[from].F != "restart" {
			continue
		}
		for to := from + 1; to < len(p.ops); to++ {
			if p.time(to)-p.time(from) > p.Retention+p.Sweep {
				return p.timed()
			}
			again := slices.Concat(p.recorded("effect", key, to+1), p.recorded("expire", key, to+1))
			if slices.ContainsFunc(again, func(op int) bool { return op > i }) {
				return false
			}
			if f := p.ops[to].F; f == "crash" || f == "restart" {
				break
			}
		}
	}
	return false
}

func (p plain) time(i int) time.Duration { return p.ops[i].Time.Duration() }

// kinds returns all anomalies in the history.
func (p plain) kinds() map[string]bool {
	found := map[string]bool{}
	for i, op := range p.ops {
		var v plainTransfer
		if op.Process.Client() || json.Unmarshal(op.Value, &v) != nil {
			continue
		}
		switch op.F {
		case "expire":
			found["expired-early"] = found["expired-early"] || p.early(v.Key, i)
		case "effect":
			p.effect(found, v.Key, i)
			found["not-expired"] = found["not-expired"] || p.Sweep > 0 && p.Retention > 0 && p.kept(v.Key, i)
		}
	}
	for _, c := range p.calls {
		switch {
		case c.f == "transfer":
			p.transfer(found, c)
		case c.f == "ledger" && c.kind == histories.OK:
			p.ledger(found, c)
		case c.f == "balances" && c.kind == histories.OK:
			p.balance(found, c)
		}
	}
	if found["balance-mismatch"] { // the ledger does not tell what payers had
		delete(found, "cached-error")
	}
	return found
}

func (p plain) effect(found map[string]bool, key string, i int) {
	if before := p.recorded("effect", key, i); len(before) > 0 {
		if p.forgot(key, before[len(before)-1], i) {
			found["duplicate-after-retention"] = true
		} else {
			found["duplicate-effect"] = true
		}
	}
	all := p.transfers(key)
	if !slices.ContainsFunc(all, func(c plainCall) bool { return c.begin < i }) {
		found["effect-from-nowhere"] = true
	}
	p.allFailed(found, all)
}

// allFailed judges the requests of a key that took effect.
func (p plain) allFailed(found map[string]bool, all []plainCall) {
	if len(all) > 0 && !slices.ContainsFunc(all, func(c plainCall) bool { return c.kind != histories.Fail }) {
		found["failed-effect"] = true
	}
}

func (p plain) transfer(found map[string]bool, c plainCall) {
	key := c.what.Key
	rivals := slices.DeleteFunc(p.transfers(key), func(o plainCall) bool { return o.begin == c.begin })
	if c.kind == histories.OK {
		if p.records("effect", "expire") && len(p.recorded("effect", key, c.end)) == 0 {
			found["lost-acknowledged-effect"] = true
		}
		p.reply(found, c, rivals)
	}
	found["id-reused"] = found["id-reused"] || c.id() != nil && slices.ContainsFunc(p.calls, func(o plainCall) bool { return o.what.Key != key && o.id() == c.id() })
	found["error-not-repeated"] = found["error-not-repeated"] || p.Repeats && p.outcome(c) != "" && p.changed(c, rivals)
	if c.kind != histories.Fail || c.err == "connection refused" {
		return
	}
	busy := slices.ContainsFunc(rivals, func(o plainCall) bool {
		return o.begin < c.end && (o.end > c.begin || o.kind == histories.Info)
	})
	other := slices.ContainsFunc(rivals, func(o plainCall) bool { return o.begin < c.end && o.what.payload() != c.what.payload() })
	switch {
	case c.err == "conflict":
		found["false-conflict"] = found["false-conflict"] || !other
	case c.err == "in progress" && !busy:
		found["false-progress"] = true
	case c.err == "in progress":
		found["stuck-in-progress"] = found["stuck-in-progress"] || p.Takeover > 0 && p.idle(c, rivals)
	case slices.Contains(p.Errors, c.err):
		found["cached-error"] = found["cached-error"] || c.err == p.Overdrawn && p.afforded(c)
	default:
		found["unrelated-error"] = found["unrelated-error"] || len(p.Errors) > 0 && busy
	}
}

// id returns the ID of the transfer in a reply, or nil.
func (c plainCall) id() any {
	var reply plainTransfer
	_ = json.Unmarshal([]byte(c.reply), &reply) // there is none without a success
	return reply.ID
}

// outcome returns what all requests with the key must get, if the service stores errors, or "".
func (p plain) outcome(c plainCall) string {
	switch {
	case c.kind == histories.OK:
		return "ok"
	case c.kind == histories.Fail && slices.Contains(p.Errors, c.err):
		return c.err
	}
	return ""
}

// changed reports whether the outcome before that of c was an error, and another one.
func (p plain) changed(c plainCall, rivals []plainCall) bool {
	var last *plainCall
	for _, o := range rivals {
		if p.outcome(o) != "" && o.end < c.end && (last == nil || o.end > last.end) {
			last = &o
		}
	}
	return last != nil && last.kind != histories.OK && p.outcome(*last) != p.outcome(c) && !p.forgot(c.what.Key, min(last.begin, c.begin), c.end)
}

// afforded reports whether the payer always had enough while the request c was under way. The
// ledger must have all effects until then, and the service must record them.
func (p plain) afforded(c plainCall) bool {
	ledger, _ := p.longest()
	if !slices.ContainsFunc(p.calls, func(l plainCall) bool {
		return l.f == "ledger" && l.kind == histories.OK && len(l.list) == len(ledger) && l.begin >= c.end
	}) {
		return false
	}
	times := map[string]int{}
	var paid []int // ops that record the effects in the ledger
	for _, e := range ledger {
		ops := p.recorded("effect", e.Key, len(p.ops))
		if times[e.Key] == len(ops) {
			return false
		}
		paid = append(paid, ops[times[e.Key]])
		times[e.Key]++
	}
	for i, op := range p.ops[:min(c.end, len(p.ops))] {
		if op.F == "effect" && !slices.Contains(paid, i) {
			return false
		}
	}
	for now := c.begin; now < c.end; now++ {
		money := map[string]int{"a": int(p.Opening), "b": int(p.Opening)}
		for n, e := range ledger {
			if paid[n] <= now {
				money[e.From] -= e.Amount
				money[e.To] += e.Amount
			}
		}
		if money[c.what.From] < c.what.Amount {
			return false
		}
	}
	return true
}

// longest returns the first of the longest reads of the ledger, if there is one.
func (p plain) longest() (list []plainTransfer, read bool) {
	end := 0
	for _, l := range p.calls {
		if l.f == "ledger" && l.kind == histories.OK && (!read || len(l.list) > len(list) || len(l.list) == len(list) && l.end < end) {
			list, end, read = l.list, l.end, true
		}
	}
	return list, read
}

// reply compares a successful request with the one that succeeded before it.
func (p plain) reply(found map[string]bool, c plainCall, rivals []plainCall) {
	var last *plainCall
	for _, o := range rivals {
		if o.kind == histories.OK && o.end < c.end && (last == nil || o.end > last.end) {
			last = &o
		}
	}
	switch {
	case last == nil || p.forgot(c.what.Key, min(last.begin, c.begin), c.end):
	case last.what.payload() != c.what.payload():
		found["payload-mismatch-accepted"] = true
	case last.reply != c.reply:
		found["different-reply"] = true
	}
}

// idle reports whether nothing happened to the key for long before c.
func (p plain) idle(c plainCall, rivals []plainCall) bool {
	events := p.recorded("execute", c.what.Key, c.begin)
	for _, o := range rivals {
		if o.begin < c.begin && !(o.kind == histories.Fail && o.err == "in progress") {
			if events = append(events, o.begin); o.end < c.begin {
				events = append(events, o.end)
			}
		}
	}
	if len(events) == 0 {
		return false
	}
	last := slices.Max(events)
	crashed := slices.ContainsFunc(p.ops[last:c.begin], func(op histories.Op) bool { return op.F == "crash" || op.F == "restart" })
	return !crashed && p.time(c.begin)-p.time(last) >= 3*p.Takeover
}

func (p plain) ledger(found map[string]bool, l plainCall) {
	times := map[string]int{}
	for _, e := range l.list {
		times[e.Key]++
		all := p.transfers(e.Key)
		switch {
		case !slices.ContainsFunc(all, func(c plainCall) bool { return c.begin < l.end }):
			found["effect-from-nowhere"] = true
		case !slices.ContainsFunc(all, func(c plainCall) bool { return c.what.payload() == e.payload() }):
			found["wrong-effect"] = true
		}
		if len(all) > 0 && all[0].begin < l.end && len(p.recorded("effect", e.Key, len(p.ops))) == 0 {
			p.allFailed(found, all)
		}
	}
	for i, e := range l.list {
		found["id-reused"] = found["id-reused"] || e.ID != nil && slices.ContainsFunc(l.list[:i], func(o plainTransfer) bool { return o.ID == e.ID })
	}
	for _, key := range []string{"k0", "k1", "k2"} {
		p.times(found, l, key, times[key])
		for _, c := range p.transfers(key) {
			same := slices.ContainsFunc(l.list, func(e plainTransfer) bool { return e.Key == key && e.payload() == c.what.payload() })
			if c.kind == histories.OK && c.end < l.begin && !same {
				found[map[bool]string{true: "payload-mismatch-accepted", false: "lost-acknowledged-effect"}[times[key] > 0]] = true
			}
		}
	}
	for _, o := range p.calls {
		if o.f != "ledger" || o.kind != histories.OK || o.end >= l.end {
			continue
		}
		n := min(len(o.list), len(l.list))
		if !slices.Equal(o.list[:n], l.list[:n]) || len(l.list) < len(o.list) && o.end < l.begin {
			found["ledger-changed"] = true
		}
	}
}

// times judges a key that a read of the ledger has n times.
func (p plain) times(found map[string]bool, l plainCall, key string, n int) {
	all := p.transfers(key)
	if n < 2 || len(all) == 0 {
		return
	}
	if p.records("effect", "expire") {
		found["duplicate-effect"] = found["duplicate-effect"] || n > len(p.recorded("effect", key, l.end))
		return
	}
	last := 0
	for _, c := range all {
		last = max(last, c.end)
	}
	for _, o := range p.calls { // an earlier read tells more about the time
		if o.end < l.end && len(slices.DeleteFunc(slices.Clone(o.list), func(e plainTransfer) bool { return e.Key != key })) > 1 {
			return
		}
	}
	if p.forgot(key, all[0].begin, min(last, l.end)) {
		found["duplicate-after-retention"] = true
	} else {
		found["duplicate-effect"] = true
	}
}

func (p plain) balance(found map[string]bool, c plainCall) {
	sum := 0
	for _, n := range c.balances {
		sum += n
		found["negative-balance"] = found["negative-balance"] || n < 0
	}
	found["money-not-conserved"] = found["money-not-conserved"] || sum != int(p.Initial)
	longest, read := p.longest()
	if !read || c.entries < 0 {
		return
	}
	for _, o := range p.calls {
		at := slices.IndexFunc(longest, func(e plainTransfer) bool { return e.ID != nil && e.ID == o.id() })
		if at < 0 {
			at = slices.IndexFunc(longest, func(e plainTransfer) bool { return e.Key == o.what.Key })
		}
		found["stale-read"] = found["stale-read"] || o.f == "transfer" && o.kind == histories.OK && o.end < c.begin && at >= c.entries
	}
	if c.entries > len(longest) {
		return
	}
	want := map[string]int{"a": int(p.Opening), "b": int(p.Opening)}
	for _, e := range longest[:c.entries] {
		want[e.From] -= e.Amount
		want[e.To] += e.Amount
	}
	found["balance-mismatch"] = found["balance-mismatch"] || c.balances["a"] != want["a"] || c.balances["b"] != want["b"]
}
