package program

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strconv"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/system"
)

// destination is part of every request, so that a program needs no state.
type destination struct {
	Node    string `json:"node"`
	Address string `json:"address"`
	Host    string `json:"host"`
	Port    int    `json:"port"`
}

type hello struct {
	F string `json:"f"`
	destination
	Nodes    map[string]string `json:"nodes"`
	Ports    map[string]string `json:"ports,omitempty"`
	Workload string            `json:"workload"`
}

type request struct {
	F       string          `json:"f"`
	Key     json.RawMessage `json:"key"`
	Value   json.RawMessage `json:"value"`
	Process int             `json:"process"`
	destination
	Timeout float64 `json:"timeout"`
	Final   bool    `json:"final,omitempty"`
}

type answer struct {
	Type  string          `json:"type"`
	Value json.RawMessage `json:"value,omitempty"`
	Error string          `json:"error,omitempty"`
}

// Example returns a line that a program reads for r, and lines with which it can answer.
// They are those of success and of r's refusals. The examples in r must be JSON.
func Example(r system.Request) (line string, answers []string) {
	text := func(v any) string {
		b, err := json.Marshal(v)
		if err != nil {
			panic(fmt.Sprintf("an example of request %s is not JSON: %v", r.F, err))
		}
		return string(b)
	}
	if len(r.Results) == 0 {
		answers = append(answers, text(answer{Type: "ok"}))
	}
	for _, result := range r.Results {
		answers = append(answers, text(answer{Type: "ok", Value: result}))
	}
	for _, refusal := range r.Refusals {
		answers = append(answers, text(answer{Type: "fail", Error: string(refusal)}))
	}
	return text(request{r.F, r.Key, r.Value, 0, destination{"n1", "127.0.0.1:8000", "127.0.0.1", 8000}, 0.999, false}), answers
}

func destinationOf(e system.Endpoint) (destination, error) {
	host, port, _ := net.SplitHostPort(e.Address)
	number, err := strconv.Atoi(port)
	if err != nil {
		return destination{}, fmt.Errorf("node %s has the address %q: want host:port", e.Node, e.Address)
	}
	return destination{e.Node, e.Address, host, number}, nil
}

// secondsLeft returns the time until the deadline of ctx, or an hour if it has none. The result
// is never 0, which many libraries take for "no limit".
func secondsLeft(ctx context.Context) float64 {
	deadline, ok := ctx.Deadline()
	if !ok {
		return time.Hour.Seconds()
	}
	return float64(max(1, time.Until(deadline).Milliseconds())) / 1000
}

// object returns the members of the JSON object in line, in canonical form.
func object(line []byte) (members map[string]json.RawMessage, err error) {
	text, err := node.Canon(bytes.TrimPrefix(line, []byte("\ufeff")))
	if err != nil || json.Unmarshal(text, &members) != nil || members == nil {
		return nil, errors.New("printed a line that is not a JSON object. " + adviceLog)
	}
	return members, nil
}

// parse returns the answer in line to op, a request r. It has a Value only if r has a result, which may be optional. The text of an
// error continues a sentence about the program.
func parse(line []byte, op histories.Op, r system.Request) (a answer, err error) {
	members, err := object(line)
	if err != nil {
		return a, err
	}
	if json.Unmarshal(members["type"], &a.Type) != nil || a.Type != "ok" && a.Type != "fail" && a.Type != "info" {
		return a, fmt.Errorf(`answered %s without a known "type". Use "ok", "fail" or "info", and log to stderr`, r.F)
	}
	if text := members["error"]; json.Unmarshal(text, &a.Error) != nil {
		a.Error = string(text) // such as a number
	}
	if err := a.contradiction(members, op, r); err != nil {
		return a, err
	}
	if a.Type == "ok" && r.OptionalResult && string(members["value"]) != "null" {
		a.Value = members["value"]
	}
	if a.Type != "ok" || len(r.Results) == 0 {
		return a, nil
	}
	if a.Value = members["value"]; a.Value == nil {
		return a, fmt.Errorf(`answered %s without a "value". Return a value such as %s`, r.F, alternatives(r.Results))
	}
	if !resembles(a.Value, r.Results) {
		return a, fmt.Errorf(`answered %s with a "value" of the wrong JSON type. Return a value such as %s`, r.F, alternatives(r.Results))
	}
	if r.Validate != nil {
		if err := r.Validate(op.Value, a.Value); err != nil {
			return a, fmt.Errorf(`answered %s with a wrong "value": %w. Return a value such as %s`, r.F, err, alternatives(r.Results))
		}
	}
	return a, nil
}

// noErrors are the values with which programs say that there is no error.
var noErrors = []string{"", `null`, `""`, `false`, `0`, `[]`}

// registerName matches the keys of registers. An answer may have the system's own name for a key.
var registerName = regexp.MustCompile(`^"k\d+"$`)

// contradiction returns an error if the members of a contradict its type, or op. A
// checker would blame the system for the client's mistake.
func (a answer) contradiction(members map[string]json.RawMessage, op histories.Op, r system.Request) error {
	value, key := string(members["value"]), members["key"]
	compares := slices.Contains(r.Refusals, system.Mismatch) && len(r.Results) == 0
	refuses := func(e system.NoEffect) bool { return value == strconv.Quote(string(e)) }
	switch ok := a.Type == "ok"; {
	case ok && !slices.Contains(noErrors, string(members["error"])):
		return fmt.Errorf(`answered %s with "ok" and an "error". Use "fail" if it had no effect, "info" if it may have one, and else leave the error out`, r.F)
	case ok && compares && (value == `false` || value == `"false"`):
		return fmt.Errorf(`answered %s with "ok" and false. Answer {"type":"fail","error":%q} if the comparison fails`, r.F, system.Mismatch)
	case ok && len(r.Results) == 0 && (refuses(system.NotLeader) || slices.ContainsFunc(r.Refusals, refuses)):
		return fmt.Errorf(`answered %s with "ok" and a refusal as its "value". Answer {"type":"fail","error":%s}`, r.F, value)
	case a.Type == "fail" && compares && value == `true`:
		return fmt.Errorf(`answered %s with "fail" and true. Use "ok" if it has set the value`, r.F)
	case registerName.Match(key) && registerName.Match(op.Key) && !bytes.Equal(key, op.Key):
		return fmt.Errorf(`answered %s with the "key" of another request. Give each request its own answer`, r.F)
	}
	return nil
}

// outcome returns a as the results of system.Client.Do.
func (a answer) outcome(op histories.Op) (any, error) {
	reason := cmp.Or(a.Error, "no reason given")
	switch {
	case a.Type == "fail":
		return nil, system.NoEffect(reason)
	case a.Type == "info":
		return nil, errors.New(reason)
	case a.Value == nil:
		return op.Value, nil
	}
	return a.Value, nil
}
