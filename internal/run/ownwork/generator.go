package ownwork

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/node"
)

// The times in which a generator must answer. The run stands still while it waits for an answer.
const (
	helloPatience  = 30 * time.Second
	answerPatience = 10 * time.Second
)

type helloRequest struct {
	F        string   `json:"f"`
	Seed     uint64   `json:"seed"`
	FirstKey int      `json:"first-key"`
	Clients  int      `json:"clients"`
	Nodes    []string `json:"nodes"`
}

type nextRequest struct {
	F         string       `json:"f"`
	Process   int          `json:"process"`
	Node      string       `json:"node"`
	ReadOnly  bool         `json:"read-only"`
	Completed []completion `json:"completed"`
}

type finalRequest struct {
	F         string       `json:"f"`
	Completed []completion `json:"completed"`
}

type completion struct {
	Process int             `json:"process"`
	Type    string          `json:"type"`
	F       string          `json:"f"`
	Key     json.RawMessage `json:"key"`
	Value   json.RawMessage `json:"value"`
	Error   string          `json:"error,omitempty"`
}

// An operation is the answer of a generator.
type operation struct {
	F        string          `json:"f"`
	Key      json.RawMessage `json:"key"`
	Value    json.RawMessage `json:"value"`
	ReadOnly bool            `json:"read-only"`
}

const exampleOperation = `{"f":"read","key":7,"value":null,"read-only":true}`

// check returns an error unless a client can be sent o. Its text continues a sentence about the program.
func (o operation) check() error {
	switch o.F {
	case "":
		return errors.New(`printed an operation without "f". Print one like ` + exampleOperation)
	case "hello", "setup":
		return fmt.Errorf("printed the operation %s, which has a meaning for clients. Choose another name", o.F)
	}
	for _, v := range []json.RawMessage{o.Key, o.Value} {
		if _, err := canonical(v); err != nil {
			return fmt.Errorf("printed an operation that a history cannot hold: %w", err)
		}
	}
	return nil
}

// op returns o, which check has accepted, for the history.
func (o operation) op() histories.Op {
	op := histories.Op{F: o.F}
	op.Key, _ = canonical(o.Key)
	op.Value, _ = canonical(o.Value)
	return op
}

// canonical returns v in the form in which clients' results are recorded, or nil for null.
func canonical(v json.RawMessage) (json.RawMessage, error) {
	if v == nil || string(v) == "null" {
		return nil, nil
	}
	return node.Canon(v)
}

// A generator is the conversation with a generator program. After an error the process has ended.
type generator struct {
	*program
	ctx       context.Context
	patience  time.Duration // for the next answer
	completed []completion  // since the last request
	last      []byte        // the latest request
}

// hello returns the operation that changes nothing, with which the run begins and ends.
func (g *generator) hello(r helloRequest) (histories.Op, error) {
	var o operation
	r.F = "hello"
	err := g.ask(r, &o, "an operation that changes nothing, like "+exampleOperation, func() error { return o.check() })
	g.patience = min(g.patience, answerPatience)
	return o.op(), err
}

// next returns the next operation of a process, or nil if it has none now.
func (g *generator) next(p histories.Process, at string, readOnly bool) (o *operation, err error) {
	check := func() error {
		switch {
		case o == nil:
			return nil
		case readOnly && !o.ReadOnly:
			return fmt.Errorf(`answered with an operation for the read-only node %s that lacks "read-only":true. Print one that changes nothing, or null`, at)
		}
		return o.check()
	}
	err = g.ask(nextRequest{"next", int(p), at, readOnly, g.news()}, &o, "null, or an operation like "+exampleOperation, check)
	return o, err
}

// final returns the final operations.
func (g *generator) final() (ops []operation, err error) {
	check := func() error {
		for _, o := range ops {
			if err := o.check(); err != nil {
				return err
			}
		}
		return nil
	}
	err = g.ask(finalRequest{"final", g.news()}, &ops, "a list of operations like ["+exampleOperation+"], or []", check)
	return ops, err
}

// note keeps the completion of an operation for the next request.
func (g *generator) note(done histories.Op) {
	g.completed = append(g.completed, completion{int(done.Process), done.Type.String(), done.F, done.Key, done.Value, done.Error})
}

// news returns the completions that the program does not know yet. The list is not nil.
func (g *generator) news() []completion {
	news := append([]completion{}, g.completed...)
	g.completed = g.completed[:0]
	return news
}

// ask sends a request, decodes the answer, and calls check. want describes a right answer.
func (g *generator) ask(request, answer any, want string, check func() error) error {
	select {
	case line, open := <-g.Lines:
		if open {
			return g.broken("printed a surplus line. Answer each request with one line, and log to stderr", g.last, line)
		}
	default:
	}
	g.last = histories.Encode(request)
	go g.Stdin.Write(append(slices.Clip(g.last), '\n')) // a program that does not read would block it
	expired := time.NewTimer(g.patience)
	defer expired.Stop()
	select {
	case line, open := <-g.Lines:
		if !open {
			return g.broken(g.ended("without an answer")+". Read requests until stdin ends, and answer null if no operation is left", g.last, nil)
		}
		err := decode(line, answer, want)
		if err == nil {
			err = check()
		}
		if err != nil {
			return g.broken(err.Error(), g.last, line)
		}
		return nil
	case <-expired.C:
		return g.broken(fmt.Sprintf("did not answer within %v. Answer each request with one line, and flush stdout after it", g.patience), g.last, nil)
	case <-g.ctx.Done():
		g.Stop()
		return g.ctx.Err()
	}
}
