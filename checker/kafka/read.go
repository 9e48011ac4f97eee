package kafka

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"

	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// reader fills an analysis with the calls of a history.
type reader struct {
	*analysis
	keyNumbers, messageNumbers number.Dictionary

	scope   int     // KeyID of the current call
	invoked []int32 // messages that the invocation of the current call sends
	pending int     // index of the current call's first fetch without a result
	text    []byte  // scratch for the dictionaries
	err     error   // the first error
}

// read reads the clients' calls. The error names the first op that has none of the known forms.
func (a *analysis) read(ctx context.Context) error {
	r, h := reader{analysis: a}, a.h
	a.calls, a.items = make([]call, 0, h.Len()/2), make([]item, 0, h.Len())
	clients := map[[2]int]int32{}
	for s := range h.Spans() {
		if len(a.calls)%4096 == 0 && ctx.Err() != nil {
			return ctx.Err()
		}
		c := call{begin: int32(s.Begin), op: int32(s.Begin), outcome: s.Outcome, proof: none}
		if s.End != histories.Never {
			c.op = int32(s.End)
		}
		r.scope = h.KeyID(s.Begin)
		c.items.from, c.listed.from = int32(len(a.items)), int32(len(a.listed))
		var err error
		switch f := h.F(s.Begin); f {
		case "send", "poll", "txn":
			err = r.transaction(&c)
		case "assign":
			err = r.assignment(&c, assign)
		case "subscribe":
			err = r.assignment(&c, subscribe)
		case "crash":
			c.verb = crash
		case "debug-topic-partitions":
			continue
		default:
			return fmt.Errorf("op %d: f is %q: want send, poll, txn, assign, subscribe or crash", s.Begin, f)
		}
		if err != nil {
			return err
		}
		c.items.to, c.listed.to = int32(len(a.items)), int32(len(a.listed))
		id := [2]int{int(h.Process(s.Begin)), r.scope}
		client, known := clients[id]
		if !known {
			client = int32(len(clients))
			clients[id] = client
		}
		c.client = client
		a.calls = append(a.calls, c)
	}
	a.clients = len(clients)
	return nil
}

func (r *reader) failf(format string, args ...any) {
	if r.err == nil {
		r.err = fmt.Errorf(format, args...)
	}
}

// errorAt returns the reader's error, if any, as one of op i.
func (r *reader) errorAt(i int32) error {
	if r.err == nil {
		return nil
	}
	return fmt.Errorf("op %d (%s): %w", i, r.h.F(int(i)), r.err)
}

// assignment reads an assign or a subscribe.
func (r *reader) assignment(c *call, v verb) error {
	c.verb = v
	at := c.begin
	if r.h.Value(int(at)) == nil && c.outcome == histories.OK {
		at = c.op
	}
	r.list(r.h.Value(int(at)))
	for _, name := range []string{seekField, plainSeekField} {
		c.seeks = c.seeks || string(r.h.Ext(int(c.begin), name)) == "true" || string(r.h.Ext(int(c.op), name)) == "true"
	}
	return r.errorAt(at)
}

// list reads a list of keys. Null is an empty list.
func (r *reader) list(keys []byte) {
	if !jsontext.Null(keys) && !jsontext.Elements(keys, func(k []byte) { r.listed = append(r.listed, r.key(k)) }) {
		r.failf("%.80s is no list of keys", keys)
	}
}

// transaction reads a send, a poll or a txn. Only a successful completion must repeat the
// sends of its invocation.
func (r *reader) transaction(c *call) error {
	asked, value := r.h.Value(int(c.begin)), r.h.Value(int(c.op))
	compare := c.begin != c.op && asked != nil
	r.invoked, r.pending = r.invoked[:0], len(r.fetches)
	if compare {
		r.mops(asked, func(m int32, _ int64) { r.invoked = append(r.invoked, m) }, func(key, offset []byte) {
			if c.polls = true; key != nil {
				c.fetches = true
				r.askFetch(key, offset)
			}
		})
		if r.err != nil {
			return r.errorAt(c.begin)
		}
	}
	sends, answered := 0, false
	if c.outcome == histories.OK || bytes.HasPrefix(value, []byte("[[")) || c.begin == c.op && value != nil {
		r.mops(value, func(m int32, offset int64) {
			if compare && (sends >= len(r.invoked) || r.invoked[sends] != m) {
				r.failf("it sends %.80s, which op %d did not invoke in that place", r.messages[m].value, c.begin)
			}
			sends++
			r.send(c, m, offset)
		}, func(key, result []byte) {
			answered = true
			if c.polls = true; key != nil {
				r.answerFetch(c, key, result)
			} else {
				c.blank = c.blank || result == nil
				r.poll(result)
			}
		})
	}
	c.blank = c.blank || c.polls && !answered
	if c.outcome == histories.OK && r.pending < len(r.fetches) {
		r.failf("it lacks the poll of key %s, which op %d invoked", r.keys[r.fetches[r.pending].key].name, c.begin)
	}
	for _, m := range r.invoked[min(sends, len(r.invoked)):] {
		if c.outcome == histories.OK {
			r.failf("it lacks the send of %.80s, which op %d invoked", r.messages[m].value, c.begin)
		}
		r.send(c, m, none)
	}
	log := r.h.Ext(int(c.op), rebalanceField)
	if !jsontext.Null(log) && !jsontext.Elements(log, func(event []byte) { r.list(jsontext.Field(event, "keys")) }) {
		r.failf(`%s is %.80s: want [{"keys":[…]},…]`, rebalanceField, log)
	}
	return r.errorAt(c.op)
}

var errForm = errors.New(`want a list of ["send",key,value], ["send",key,[offset,value]], ["poll"] and ["poll",{key:[[offset,value],…]}]`)

// mops calls send or poll for each micro-operation in value. poll gets a key only for a fetch.
func (r *reader) mops(value []byte, send func(message int32, offset int64), poll func(key, result []byte)) {
	if !jsontext.Elements(value, func(mop []byte) {
		part, n := jsontext.Parts(mop)
		switch name := string(unquote(part[0])); {
		case name == "send" && n == 3:
			k := r.key(part[1])
			r.keys[k].text = part[1]
			offset, v, ok := pair(part[2])
			if !ok {
				offset, v = none, part[2]
			}
			send(r.message(k, v), offset)
		case name == "poll" && n <= 2:
			poll(nil, part[1])
		case name == "poll" && n == 3 && part[1][0] != '{':
			poll(part[1], part[2])
		case name == "abort" && n == 1: // the outcome of the call says all
		default:
			r.failf("%.80s: %w", mop, errForm)
		}
	}) {
		r.failf("%.80s: %w", jsontext.Text(value), errForm)
	}
}

// send adds the item by which the current call c sends the message m.
func (r *reader) send(c *call, m int32, offset int64) {
	sent := &r.messages[m]
	if sent.send != none {
		other := c.op
		if by := r.items[sent.send].call; int(by) < len(r.calls) {
			other = r.calls[by].op
		}
		r.failf("it sends %.80s to key %s, as op %d did before: the values of a key must be unique", sent.value, r.keys[sent.key].name, other)
	}
	sent.send = int32(len(r.items))
	r.items = append(r.items, item{offset: offset, call: int32(len(r.calls)), message: m, key: sent.key, send: true})
}

// poll adds the items of a poll's result.
func (r *reader) poll(result []byte) {
	if !jsontext.Null(result) && !jsontext.Members(result, func(name, pairs []byte) bool {
		return r.polled(r.member(name), pairs, 0) || r.badPoll(result)
	}) {
		r.badPoll(result)
	}
}

// polled adds an item for each of the pairs that a poll returned for the key k, and reports whether
// they are a list. fetch becomes item.fetch.
func (r *reader) polled(k int32, pairs []byte, fetch int32) bool {
	return jsontext.Null(pairs) || jsontext.Elements(pairs, func(p []byte) {
		offset, v, ok := pair(p)
		if !ok {
			r.failf("the poll of key %s returned %.80s: want [offset,value]", r.keys[k].member, p)
			return
		}
		r.items = append(r.items, item{offset: offset, call: int32(len(r.calls)), message: r.message(k, v), key: k, fetch: fetch})
	})
}

// badPoll notes that a poll's result is malformed, and returns false.
func (r *reader) badPoll(result []byte) bool {
	r.failf("the poll returned %.80s: want {key:[[offset,value],…]}", result)
	return false
}

// pair reads [offset, value]. An unknown offset is null, or negative as in Kafka's clients.
func pair(raw []byte) (offset int64, value []byte, ok bool) {
	part, n := jsontext.Parts(raw)
	if n != 2 {
		return none, nil, false
	}
	if jsontext.Null(part[0]) {
		return none, part[1], true
	}
	offset, ok = jsontext.Integer(part[0])
	return max(offset, none), part[1], ok
}

// unquote returns a string without its quotes and without the colon of an EDN keyword.
func unquote(raw []byte) []byte {
	if len(raw) < 2 || raw[0] != '"' {
		return raw
	}
	return bytes.TrimPrefix(raw[1:len(raw)-1], []byte(":"))
}

// key returns the number of a key. In a poll's result all keys are strings, so 1 and "1" are
// the same key.
func (r *reader) key(raw []byte) int32 {
	if raw[0] == '[' || raw[0] == '{' {
		r.failf("the key %.80s: want a number or a string", raw)
	}
	return r.member(unquote(raw))
}

// member returns the number of the key with that name in a poll's result.
func (r *reader) member(name []byte) int32 {
	k := r.keyNumbers.Of(r.prefixed(int32(r.scope), name))
	if int(k) == len(r.keys) {
		member := r.keyNumbers.Texts[k][4:]
		r.keys = append(r.keys, key{name: member, member: member})
		if r.scope >= 0 {
			r.keys[k].name = strings.Trim(string(r.h.Keys()[r.scope]), `"`) + "/" + member
		}
	}
	return k
}

// message returns the number of a value of the key k.
func (r *reader) message(k int32, value []byte) int32 {
	m := r.messageNumbers.Of(r.prefixed(k, value))
	if int(m) == len(r.messages) {
		r.messages = append(r.messages, message{value: r.messageNumbers.Texts[m][4:], key: k, send: none, poll: none, first: none, last: none, slot: none})
	}
	return m
}

// prefixed returns the four bytes of n, followed by text. The next call overwrites the result.
func (r *reader) prefixed(n int32, text []byte) []byte {
	r.text = append(binary.LittleEndian.AppendUint32(r.text[:0], uint32(n)), text...)
	return r.text
}
