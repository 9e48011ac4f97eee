package clients

import (
	"context"
	"encoding/json"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/outage"
	"github.com/torture-harness/torture/system"
)

// A launcher is a client program that starts slowly. All its operations end with an unknown outcome.
type launcher struct {
	start, latency time.Duration
	started, alive atomic.Int32
	mostAlive      atomic.Int32
}

func (l *launcher) connect(ctx context.Context, _ system.Endpoint) (system.Client, error) {
	l.started.Add(1)
	l.mostAlive.Store(max(l.mostAlive.Load(), l.alive.Add(1)))
	select {
	case <-time.After(l.start):
		return l, nil
	case <-ctx.Done():
		l.alive.Add(-1)
		return nil, ctx.Err()
	}
}

func (l *launcher) Do(context.Context, histories.Op) (any, error) {
	time.Sleep(l.latency)
	return nil, errors.New("503")
}

func (l *launcher) Close() error { l.alive.Add(-1); return nil }

func (l *launcher) group(n system.Node) *Group {
	g := New(Config{
		System: system.System{Nodes: []system.Node{n}}, Address: func(string) string { return "" },
		Connect: l.connect, Timeout: 2 * time.Second,
	})
	g.reserve.open(1, l.start)
	return g
}

func TestUnknownOutcomesDoNotLowerTheLoad(t *testing.T) {
	const clients, gap, duration = 4, 200 * time.Millisecond, 30 * time.Second // 600 requests
	for name, c := range map[string]struct {
		start, latency     time.Duration
		requests, programs int32 // the least, and the most at once
	}{
		"quick refusals":    {time.Second / 2, 0, 570, clients + reserveMax},
		"a very slow start": {5 * time.Second, 0, 24, clients + 1}, // more starts at once could exceed connectTimeout
		"timeouts":          {time.Second / 2, 2 * time.Second, 40, clients},
	} {
		synctest.Test(t, func(t *testing.T) {
			l := &launcher{start: c.start, latency: c.latency}
			g := l.group(system.Node{Name: "n1"})
			var requests atomic.Int32
			var all sync.WaitGroup
			for thread := range histories.Process(clients) {
				all.Go(func() {
					tick := time.NewTicker(gap)
					defer tick.Stop()
					for p, end := thread, time.Now().Add(duration); time.Now().Before(end); p += clients {
						g.Invoke(t.Context(), histories.Op{Process: p, Node: "n1", F: "add"})
						requests.Add(1)
						<-tick.C
					}
				})
			}
			all.Wait()
			if err := g.Close(); err != nil || l.alive.Load() != 0 {
				t.Errorf("%s: %d programs outlive Close: %v", name, l.alive.Load(), err)
			}
			if n := requests.Load(); n < c.requests || l.mostAlive.Load() > c.programs || l.started.Load() > n+reserveMax {
				t.Errorf("%s: %d requests took %d programs, %d at once", name, n, l.started.Load(), l.mostAlive.Load())
			}
		})
	}
}

func TestCompletionSaysWhereItsTimeWent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := &launcher{start: 3 * time.Second, latency: time.Millisecond}
		g := l.group(system.Node{Name: "n1", AnswersWithin: histories.Duration(time.Second)})
		defer g.Close()
		invoked := histories.Op{Node: "n1", F: "add", Ext: map[string]json.RawMessage{"arrival": json.RawMessage("1")}}
		done := g.Invoke(t.Context(), invoked)
		if string(done.Ext[outage.TookField]) != "1000000" || string(done.Ext[outage.StartField]) != "3000000000" || len(invoked.Ext) != 1 {
			t.Errorf("the completion has %s, and the invocation %s", done.Ext, invoked.Ext)
		}
	})
}
