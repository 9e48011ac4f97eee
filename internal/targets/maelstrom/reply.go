package maelstrom

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strconv"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/node"
)

// Completion is the end of a client's operation.
type Completion struct {
	Type  histories.Type // OK, Fail or Info
	Value json.RawMessage
	Error string
}

// Maelstrom's error codes that have a meaning here.
const (
	codeNotSupported = 10
	codeUnavailable  = 11
	codeMalformed    = 12
	codeNoKey        = 20
	codePrecondition = 22
)

// Errors that checkers compare, and which therefore lack the node's text.
const (
	mismatch    = "mismatch"
	unavailable = "temporarily-unavailable"
)

// errorCodes has Maelstrom's errors. After a definite one, the operation has certainly had no effect. Other codes are indefinite.
var errorCodes = map[int64]struct {
	name     string
	definite bool
}{
	0:                {"timeout", false},
	1:                {"node-not-found", true},
	codeNotSupported: {"not-supported", true},
	codeUnavailable:  {unavailable, true},
	codeMalformed:    {"malformed-request", true},
	13:               {"crash", false},
	14:               {"abort", true},
	codeNoKey:        {"key-does-not-exist", true},
	21:               {"key-already-exists", true},
	codePrecondition: {"precondition-failed", true},
	30:               {"txn-conflict", true},
}

// fields are the members of a body. A member that is null has the text null, and a missing one is nil.
type fields map[string]json.RawMessage

// text returns a member that is a string, or "".
func (f fields) text(name string) (s string) {
	json.Unmarshal(f[name], &s)
	return s
}

// CheckReply returns an error unless reply is the _ok of request. The error is a clause about the node.
func CheckReply(request Body, reply json.RawMessage) error {
	var f fields
	json.Unmarshal(reply, &f) // a body other than an object leaves the type empty
	return f.checkType(request, reply)
}

func (f fields) checkType(request Body, reply json.RawMessage) error {
	if want := fmt.Sprint(request["type"], "_ok"); f["type"] == nil {
		return wrongReply(request, reply, fmt.Sprintf("which lacks the type %q", want))
	} else if f.text("type") != want {
		return wrongReply(request, reply, fmt.Sprintf("whose type is not %q", want))
	}
	return nil
}

func wrongReply(request Body, reply json.RawMessage, clause string) error {
	const shown = 200
	text := fmt.Sprintf("%.*s", shown, []byte(reply))
	if len(text) < len(reply) {
		text += "…"
	}
	return fmt.Errorf("answered %s with %s, %s", request["type"], text, clause)
}

// Complete returns the completion for the body of the reply to r. An error means that the reply has
// the wrong type or shape. It is a clause about the node.
func Complete(workload string, r node.Request, reply json.RawMessage) (Completion, error) {
	var f fields
	json.Unmarshal(reply, &f) // a body other than an object leaves the type empty
	if f.text("type") == "error" {
		return f.failure(workload, r), nil
	}
	request := Request(workload, r)
	if err := f.checkType(request, reply); err != nil {
		return Completion{}, err
	}
	value, lacks := f.result(workload, r)
	if lacks != "" {
		return Completion{}, wrongReply(request, reply, "which lacks "+lacks)
	}
	value, err := node.Canon(value)
	if err != nil {
		return Completion{}, wrongReply(request, reply, "which torture cannot record: "+err.Error())
	}
	return Completion{Type: histories.OK, Value: value}, nil
}

// failure returns the completion for a body of the type error.
func (f fields) failure(workload string, r node.Request) Completion {
	code, ok := integer(f["code"])
	if !ok {
		code = -1
	}
	switch {
	case workload == linKV && r.F == "read" && code == codeNoKey:
		return Completion{Type: histories.OK}
	case workload == linKV && r.F == "cas" && (code == codeNoKey || code == codePrecondition):
		return Completion{Type: histories.Fail, Error: mismatch}
	}
	e, known := errorCodes[code]
	c := Completion{Type: histories.Info, Error: e.name}
	if !known {
		c.Error = fmt.Sprintf("error %.20s", jsontext.Text(f["code"]))
	}
	if text := f.text("text"); text != "" && code != codeUnavailable {
		c.Error += fmt.Sprintf(": %.200s", text)
	}
	if e.definite || r.F == "read" || r.F == "poll" || r.F == listOffsets {
		c.Type = histories.Fail
	}
	return c
}

// result returns the value of a successful operation, or else what the reply lacks.
func (f fields) result(workload string, r node.Request) (value json.RawMessage, lacks string) {
	member := func(name, what string, fits func(json.RawMessage) bool) (json.RawMessage, string) {
		if f[name] == nil || !fits(f[name]) {
			return nil, fmt.Sprintf("the %s %q", what, name)
		}
		return f[name], ""
	}
	anything := func(json.RawMessage) bool { return true }
	isInteger := func(v json.RawMessage) bool { _, ok := integer(v); return ok }
	switch r.F {
	case "echo":
		return member("echo", "field", anything)
	case "generate":
		if string(f["id"]) == "null" { // Maelstrom accepts this id, but a history takes null for no value
			return json.RawMessage(`"null"`), ""
		}
		return member("id", "field", anything)
	case "read":
		switch workload {
		case linKV:
			return member("value", "field", anything)
		case gCounter, pnCounter:
			return member("value", "integer", isInteger)
		case broadcast:
			value, lacks = member("messages", "list", isList)
		default:
			value, lacks = member("value", "list", isList)
		}
		return orEmpty(value), lacks
	case "txn":
		if !completes(stepsOf(r), f["txn"], workload == listAppend) {
			return nil, fmt.Sprintf(`a list "txn" that repeats the request's steps %.200s, with the results of its reads`, []byte(r.Value))
		}
		return f["txn"], ""
	case "send":
		offset, lacks := member("offset", "integer", isInteger)
		var steps [][]any
		for _, s := range stepsOf(r) {
			steps = append(steps, []any{s[0], s[1], []any{offset, s[2]}})
		}
		return histories.Encode(steps), lacks
	case "poll":
		return polled(stepsOf(r), f["msgs"])
	case listOffsets:
		return member("offsets", "object of integers", func(v json.RawMessage) bool { _, ok := objectOf(v, isInteger); return ok })
	}
	return r.Value, ""
}

// integer returns the value of a number that is written without a fraction or an exponent.
func integer(v json.RawMessage) (int64, bool) {
	n, err := strconv.ParseInt(string(v), 10, 64)
	return n, err == nil
}

// isList reports whether v is a list. Maelstrom's schemas take null for an empty one.
func isList(v json.RawMessage) bool { return string(v) == "null" || bytes.HasPrefix(v, []byte("[")) }

func orEmpty(list json.RawMessage) json.RawMessage {
	if jsontext.Null(list) {
		return json.RawMessage("[]")
	}
	return list
}

// objectOf returns the members of v, and reports whether it is an object all of whose values fit.
func objectOf(v json.RawMessage, fits func(json.RawMessage) bool) (members fields, ok bool) {
	ok = json.Unmarshal(v, &members) == nil && members != nil
	for _, value := range members { // the order makes no difference
		ok = ok && fits(value)
	}
	return members, ok
}

// completes reports whether txn has the steps of asked, and differs only in the values of reads.
func completes(asked [][3]json.RawMessage, txn json.RawMessage, lists bool) bool {
	var steps [][]json.RawMessage
	if json.Unmarshal(txn, &steps) != nil || len(steps) != len(asked) {
		return false
	}
	for i, s := range steps {
		if len(s) != 3 || !equal(s[0], asked[i][0]) || !equal(s[1], asked[i][1]) {
			return false
		}
		if read := string(asked[i][0]) == `"r"`; read && lists && !isList(s[2]) || !read && !equal(s[2], asked[i][2]) {
			return false
		}
	}
	return true
}

// equal reports whether two texts are the same JSON value.
func equal(a, b json.RawMessage) bool {
	if bytes.Equal(a, b) {
		return true
	}
	x, errX := node.Canon(a)
	y, errY := node.Canon(b)
	return errX == nil && errY == nil && bytes.Equal(x, y)
}

// polled returns the steps of a poll with their messages, or else what the reply lacks.
func polled(steps [][3]json.RawMessage, msgs json.RawMessage) (value json.RawMessage, lacks string) {
	byKey, ok := objectOf(msgs, func(list json.RawMessage) bool {
		var pairs [][]json.RawMessage
		ok := json.Unmarshal(list, &pairs) == nil
		for _, pair := range pairs {
			if ok = ok && len(pair) == 2; ok {
				_, ok = integer(pair[0])
			}
		}
		return ok
	})
	if !ok {
		return nil, `the object "msgs" with a list of [offset, message] for each key`
	}
	for i, s := range steps {
		steps[i][2] = orEmpty(byKey[string(s[1])])
	}
	return histories.Encode(steps), ""
}
