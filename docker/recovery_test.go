package docker

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/torture-harness/torture/docker/internal/agent"
	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/docker/internal/host/wire"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
)

// A node that does not answer within its time counts as failed, until it answers.
func TestNodeFailsToRecover(t *testing.T) {
	var ready atomic.Bool
	w := fakeWorld(t, nil, func(node string, _ agent.Request) agent.Response {
		return agent.Response{Answer: &agent.Answer{Status: 200, Body: histories.Encode(wire.State{ID: "n1", Ready: ready.Load()})}}
	})
	m := w.cluster.ByName["n1"]
	*w.recovery.since["n1"] = time.Now().Add(-time.Hour) // by earlier attempts to cure
	if w.recovery.await(t.Context(), m); !w.Roles()[0].Failed {
		t.Error("a node that is silent for an hour has not failed")
	}
	ready.Store(true)
	if w.recovery.await(t.Context(), m); w.Roles()[0].Failed || !w.recovery.since["n1"].IsZero() {
		t.Error("a node that answers has failed")
	}
}

// A cure does not wait for a node that the next fault has halted.
func TestFollowUpEndsTheWait(t *testing.T) {
	defer func(d time.Duration) { cluster.DefaultRecovery = d }(cluster.DefaultRecovery)
	cluster.DefaultRecovery = time.Hour
	asked := make(chan struct{}, 1)
	w := fakeWorld(t, nil, func(string, agent.Request) agent.Response {
		select {
		case asked <- struct{}{}:
		default:
		}
		return agent.Response{Error: "connection refused"}
	})
	go func() {
		<-asked
		if _, err := w.begin(nemesis.InjectOp(on(nemesis.Pause, "p", "n1"))); err != nil {
			t.Error(err)
		}
	}()
	if w.recovery.await(t.Context(), w.cluster.ByName["n1"]); w.Roles()[0].Failed {
		t.Error("a paused node has failed")
	}
}

// n1 waits for its peer n2, which has ended for good. The cure does not use up n1's boot time.
func TestEndedVictimShortensTheWait(t *testing.T) {
	w := fakeWorld(t, nil, func(string, agent.Request) agent.Response { return agent.Response{Error: "connection refused"} })
	m := w.cluster.ByName["n1"]
	m.Guest = slowGuest{m.Guest}
	*w.recovery.since["n1"], m.FirstBoot = time.Now().Add(-3*time.Minute), time.Minute
	assume(w.cluster.ByName["n2"], cluster.Broken)
	if w.recovery.await(t.Context(), m, "n1", "n2"); w.Roles()[0].Failed {
		t.Error("a node has failed within its boot time")
	}
}

// slowGuest may take longer to start than any test runs.
type slowGuest struct{ cluster.Guest }

func (g slowGuest) Traits() cluster.Traits {
	t := g.Guest.Traits()
	t.Recovery = 24 * time.Hour
	return t
}
