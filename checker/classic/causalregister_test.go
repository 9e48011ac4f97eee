package classic

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

func TestCausalRegisterAgreesWithDefinition(t *testing.T) {
	agree(t, declareCausalRegister().Kinds, func(*rand.Rand) subject {
		return subject{Checker: causalRegisterChecker(), simulate: simulateLinkedSession, define: defineLinkedSession}
	})
}

// simulateLinkedSession returns the calls of one session. A write of unknown outcome takes effect
// before some later call, or never.
func simulateLinkedSession(r *rand.Rand, wrong func() bool) (ops []histories.Op) {
	var process histories.Process
	var delayed []int
	value, next, link := 0, 1, raw(initLink)
	for i := range r.IntN(9) {
		if len(delayed) > 0 && r.IntN(2) == 0 {
			at := r.IntN(len(delayed))
			value = delayed[at]
			delayed = slices.Delete(delayed, at, at+1)
		}
		invoke := histories.Op{Process: process, Type: histories.Invoke, F: "read"}
		end := histories.Op{Process: process, Type: []histories.Type{ok, ok, ok, ok, fail, info}[r.IntN(6)]}
		switch {
		case i%2 == 1:
			written := next
			if r.IntN(3) == 0 && wrong() {
				written = r.IntN(4)
			}
			invoke.F, invoke.Value = "write", raw("%d", written)
			end.Value = invoke.Value
			if end.Type == ok {
				value = written
			} else if end.Type == info {
				delayed = append(delayed, written)
			}
			if end.Type == ok || r.IntN(2) == 0 {
				next++
			}
		case end.Type == ok && wrong():
			end.Value = raw("%s", []string{"null", "0", "1", "2"}[r.IntN(4)])
		case end.Type == ok:
			end.Value = raw("%d", value)
		}
		if i == 0 {
			invoke.F = "read-init"
		}
		if end.Type == ok {
			if r.IntN(4) == 0 && wrong() {
				link = raw("%d", r.IntN(9))
			}
			end.Ext = map[string]json.RawMessage{"position": raw("%d", i), "link": link}
		}
		if end.Type == ok || r.IntN(2) == 0 {
			link = raw("%d", i)
		}
		if end.Type == info {
			process++
		}
		end.F = invoke.F
		ops = append(ops, invoke, end)
	}
	return ops
}

// defineLinkedSession looks for the shortest prefix of the calls that no register explains.
func defineLinkedSession(calls []histories.Call, o *outcome) {
	o.vacuous, o.unwritten = true, len(where(calls, "write", ok, fail, info)) == 0
	number := func(value json.RawMessage) int { n, _ := strconv.Atoi(string(value)); return n }
	for i, c := range calls {
		if c.Complete.Type != ok {
			continue
		}
		before := calls[:i]
		greatest := func(outcomes ...histories.Type) (most int) {
			for _, w := range where(before, "write", outcomes...) {
				most = max(most, number(w.Invoke.Value))
			}
			return most
		}
		link := string(c.Complete.Ext["link"])
		if link != initLink && (i == 0 || calls[i-1].Complete.Type == ok && link != string(calls[i-1].Complete.Ext["position"])) {
			o.report("bad-link", calls[max(i-1, 0):i+1]...)
			return
		}
		value := c.Complete.Value
		if c.Invoke.F == "write" {
			if number(value) <= greatest(ok) || number(value) > greatest()+1 {
				o.report("bad-write", c)
				return
			}
			continue
		}
		o.vacuous = o.vacuous && value == nil
		if value == nil && i == 0 || !registerExplains(calls[:i+1], "0", nil) {
			o.report("bad-read", append(lastChange(before), c)...)
			return
		}
	}
}

// registerExplains reports whether a register with the value can answer the calls, if each delayed
// write takes effect at any moment or never.
func registerExplains(calls []histories.Call, value string, delayed []string) bool {
	if len(calls) == 0 {
		return true
	}
	for i, v := range delayed {
		if registerExplains(calls, v, slices.Delete(slices.Clone(delayed), i, i+1)) {
			return true
		}
	}
	switch c := calls[0]; {
	case c.Invoke.F == "write" && c.Complete.Type == ok:
		value = string(c.Invoke.Value)
	case c.Invoke.F == "write" && c.Complete.Type == info:
		delayed = append(slices.Clone(delayed), string(c.Invoke.Value))
	case c.Complete.Type == ok && c.Complete.Value != nil && string(c.Complete.Value) != value:
		return false
	}
	return registerExplains(calls[1:], value, delayed)
}

// lastChange returns the last successful call that wrote, or that read a new value, if there is one.
func lastChange(calls []histories.Call) (last []histories.Call) {
	value := "0"
	for _, c := range calls {
		if c.Complete.Type == ok && c.Complete.Value != nil && (c.Invoke.F == "write" || string(c.Complete.Value) != value) {
			value, last = string(c.Complete.Value), []histories.Call{c}
		}
	}
	return last
}

func TestCausalRegisterJudgesOneSessionForEachKey(t *testing.T) {
	lost := causalRegisterChecker().Check(t.Context(), checkertest.ReadJSON(t, `
		{"process":0,"type":"ok","f":"read-init","value":0,"position":1,"link":"init"}
		{"process":0,"type":"ok","f":"write","value":1,"position":2,"link":1}
		{"process":0,"type":"info","f":"read"}
		{"process":1,"type":"ok","f":"read","value":0,"position":1,"link":null}`))
	if lost.Verdict != checker.Valid || !slices.Contains(lost.Unchecked, "the rest of sessions that ended in a call of unknown outcome (1)") {
		t.Errorf("a new session reads an old value: %+v", lost)
	}
	concurrent := causalRegisterChecker().Check(t.Context(), checkertest.ReadJSON(t, `
		{"process":0,"type":"invoke","f":"write","value":1}
		{"process":1,"type":"ok","f":"read","value":0}
		{"process":0,"type":"ok","f":"write","value":1}`))
	if concurrent.Verdict != checker.Unknown || !strings.Contains(concurrent.Why, "op 1 begins before op 2 ends") {
		t.Errorf("concurrent calls: %+v", concurrent)
	}
}
