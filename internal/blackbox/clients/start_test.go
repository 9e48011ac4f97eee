package clients

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/system"
)

// A start is one call of Group.Start. Its clients answer by a function, which never runs concurrently.
type start struct {
	answer func(f, node string) error

	mu      sync.Mutex
	calls   []string // such as "read n1"
	failure error
}

type startClient struct {
	*start
	node string
}

func (c startClient) call(f string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.calls = append(c.calls, f+" "+c.node)
	return c.answer(f, c.node)
}

func (c startClient) Do(_ context.Context, op histories.Op) (any, error) { return nil, c.call(op.F) }
func (c startClient) Setup(_ context.Context, key int) error             { return c.call(fmt.Sprint("setup", key)) }
func (c startClient) Close() error                                       { return nil }

func (s *start) group(t *testing.T, nodes ...system.Node) *Group {
	for i := range nodes {
		nodes[i].Name = fmt.Sprint("n", i+1)
	}
	locked := func(err error) error {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.failure = cmp.Or(s.failure, err)
		return s.failure
	}
	return New(Config{
		System: system.System{Nodes: nodes}, Dir: store.Dir(t.TempDir()), First: histories.Op{F: "read"}, FirstKey: 7, Timeout: time.Minute,
		Address: func(node string) string { return node + ":1" },
		Connect: func(_ context.Context, e system.Endpoint) (system.Client, error) { return startClient{s, e.Node}, nil },
		Fail:    func(err error) { locked(err) }, Failure: func() error { return locked(nil) },
	})
}

func TestSetupIsRepeatedAtWritableNodesBeforeTheFirstRead(t *testing.T) {
	answers := []error{system.NotLeader, errors.New("reset"), nil}
	s := &start{answer: func(string, string) (err error) {
		if len(answers) > 0 {
			err, answers = answers[0], answers[1:]
		}
		return err
	}}
	err := s.group(t, system.Node{ReadOnly: true}, system.Node{Internal: true}, system.Node{}, system.Node{}).Start(t.Context())
	got := strings.Join(s.calls, ",")
	if err != nil || !strings.HasPrefix(got, "setup7 n3,setup7 n4,setup7 n3,read") || strings.Count(got, "setup") != 3 {
		t.Errorf("%s: %v", got, err)
	}
}

func TestSetupAfterAnErasurePrefersReadyNodes(t *testing.T) {
	for unready, first := range map[string]string{"n1": "setup7 n2", "n1 n2": "setup7 n1"} {
		s := &start{answer: func(string, string) error { return nil }}
		err := s.group(t, system.Node{}, system.Node{}).Restart(t.Context(), 1, func(node string) bool { return strings.Contains(unready, node) })
		if err != nil || s.calls[0] != first {
			t.Errorf("unready %s: %q: %v", unready, s.calls, err)
		}
	}
}

// A hangingClient never completes its setup.
type hangingClient struct{ startClient }

func (hangingClient) Setup(ctx context.Context, _ int) error {
	<-ctx.Done()
	return ctx.Err()
}

func TestAHangingSetupLeavesTimeForOtherUnreadyNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &start{answer: func(string, string) error { return nil }}
		g := s.group(t, system.Node{}, system.Node{})
		g.cfg.Connect = func(_ context.Context, e system.Endpoint) (system.Client, error) {
			if e.Node == "n1" {
				return hangingClient{startClient{s, e.Node}}, nil
			}
			return startClient{s, e.Node}, nil
		}
		if err := g.Restart(t.Context(), 1, func(string) bool { return true }); err != nil || s.calls[0] != "setup7 n2" {
			t.Errorf("%q: %v", s.calls, err)
		}
	})
}

func TestFailedSetupEndsTheRun(t *testing.T) {
	for want, answer := range map[string]error{"n1 at n1:1: fail: no such database": system.NoEffect("no such database"), "broken": system.ErrBroken} {
		s := &start{answer: func(string, string) error { return answer }}
		g := s.group(t, system.Node{Boot: 1})
		g.patience.setup = 0
		err := g.Start(t.Context())
		if err == nil || s.failure == nil || !strings.Contains(err.Error(), want) || len(s.calls) != 1 {
			t.Errorf("%q: got %v, want %q", s.calls, err, want)
		}
	}
}

func TestARefusedLoginIsToldAtOnceAndDoesNotFailAStart(t *testing.T) {
	var said []string
	var toldBefore []int // by attempt
	answers := []error{
		database.Misconfiguredf("no user app at port 1"), database.Misconfiguredf("no user app at port 22"),
		errors.New("reset"), database.Misconfiguredf("no database"),
	}
	s := &start{answer: func(f, _ string) (err error) {
		if f == "setup7" {
			toldBefore = append(toldBefore, len(said))
		}
		if len(answers) > 0 {
			err, answers = answers[0], answers[1:]
		}
		return err
	}}
	g := s.group(t, system.Node{})
	g.cfg.Say = func(line string) { said = append(said, line) }
	err := g.Start(t.Context())
	if err != nil || !slices.Equal(toldBefore, []int{0, 1, 1, 1, 2}) || !strings.HasPrefix(said[0], "n1 refuses the client: no user app") {
		t.Errorf("got %v, and the notices %q, of which the attempts followed %v", err, said, toldBefore)
	}
}
