package clients

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/system"
)

var oneNode = system.System{Nodes: []system.Node{{Name: "n1"}}}

// answering is a client that answers with err, and counts how often it is opened and closed.
type answering struct {
	err            error
	opened, closed int
}

func (c *answering) Do(context.Context, histories.Op) (any, error) { return nil, c.err }
func (c *answering) Close() error                                  { c.closed++; return nil }

func TestClientLifetime(t *testing.T) {
	for name, c := range map[string]struct {
		err     error
		final   bool
		opened  int
		failure string
	}{
		"ok":           {opened: 1},
		"fail":         {err: system.Mismatch, opened: 1},
		"info":         {err: errors.New("reset"), opened: silencesMax},
		"final fail":   {err: system.NoEffect("broken pipe"), final: true, opened: silencesMax},
		"silent":       {err: system.ErrSilent, opened: silencesMax},
		"final silent": {err: system.ErrSilent, final: true, opened: silencesMax, failure: "answered none of"},
		"broken":       {err: system.ErrBroken, opened: silencesMax, failure: "broken"},
	} {
		client := &answering{err: c.err}
		var failure error
		g := New(Config{
			System: oneNode, Dir: store.Dir(t.TempDir()), Address: func(string) string { return "" },
			Connect: func(context.Context, system.Endpoint) (system.Client, error) { client.opened++; return client, nil },
			Fail:    func(err error) { failure = cmp.Or(failure, err) },
		})
		for range silencesMax {
			g.Invoke(t.Context(), histories.Op{Node: "n1", F: "read", Final: c.final})
		}
		if err := g.Close(); err != nil || client.opened != c.opened || client.closed != c.opened {
			t.Errorf("%s: %+v, %v: want %d clients", name, client, err, c.opened)
		}
		if err := failure; (err != nil) != (c.failure != "") || err != nil && !strings.Contains(err.Error(), c.failure) {
			t.Errorf("%s: failure %v, want %q", name, err, c.failure)
		}
	}
}

func TestProcessesShareAStatelessClientUntilItHangs(t *testing.T) {
	const processes = 3
	for answer, want := range map[error]int{nil: 1, errors.New("reset"): 1, system.NoEffect("refused"): 1, system.ErrSilent: processes} {
		client := &answering{err: answer}
		g := New(Config{
			System: oneNode, Address: func(string) string { return "" },
			Connect: func(context.Context, system.Endpoint) (system.Client, error) { client.opened++; return client, nil },
		})
		g.supports = []string{stateless}
		for p := range histories.Process(processes) {
			g.Invoke(t.Context(), histories.Op{Process: p, Node: "n1", F: "read", Final: true})
		}
		if err := g.Close(); err != nil || client.opened != want || client.closed != want {
			t.Errorf("%+v, %v: want %d clients", client, err, want)
		}
	}
}

func TestOnlyASuccessAtRemovedNodesIsAnError(t *testing.T) {
	for _, answer := range []error{nil, system.NoEffect("refused"), system.ErrSilent, system.ErrBroken} {
		g := New(Config{System: oneNode})
		client := &answering{err: answer}
		g.pools["n1"].keep(4, client)
		if err := g.AskRemovedNodes(t.Context()); errors.Is(err, system.ErrBroken) != (answer == nil) || client.closed != 1 {
			t.Errorf("the client answers %v, and is closed %d times: %v", answer, client.closed, err)
		}
	}
}
