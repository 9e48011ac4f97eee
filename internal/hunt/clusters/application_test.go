package clusters

import (
	"fmt"
	"slices"
	"testing"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/hunt/hunts"
)

const idempotency = "idempotency"

var withConnections = []string{"blackhole", "kill", "partition", "pause", "power", "reply-loss", "reset", "stop"}

func TestApplicationsBeginBetweenTheirServices(t *testing.T) {
	p, check := planOfServices(t, store.Manifest{Workload: idempotency, Nemesis: withConnections}, "lb", "app", "app", "db", "bank")
	q := NewQueue(p, hunts.Share{Stride: 1, Seeds: 300})
	for _, want := range []string{
		"[reply-loss reset] all []", "[partition pause] app,db,bank []", "[reset] app,db,bank []",
		"[kill]  [send]", "[blackhole reply-loss] app,db,bank []", "[kill stop] app,db,bank []",
	} {
		m := p.Manifest(q.Next())
		if p.leads[p.leadOf(m.Seed)].survey {
			m = p.Manifest(q.Next())
		}
		if got := fmt.Sprint(m.Nemesis, " ", m.Aim, " ", m.Triggers); got != want || m.Budget != "" {
			t.Errorf("seed %d has %s with the budget %q, want %s", m.Seed, got, m.Budget, want)
		}
		if m.Interval == outageInterval && m.Clients < min(int(m.Rate), openLoopClients) {
			t.Errorf("seed %d: %d clients cannot keep up %v requests a second in an outage", m.Seed, m.Clients, m.Rate)
		}
	}
	for seed := range uint64(300) {
		m := p.Manifest(seed)
		if err := check(m); err != nil || m.Rate > 100 || slices.Contains([]string{"lag", "churn", "failover"}, m.Sequence) {
			t.Fatalf("seed %d: %+v, %v", seed, m, err)
		}
	}
}

func TestClustersKeepTheirLeadsFirst(t *testing.T) {
	given := store.Manifest{Nemesis: withConnections}
	p, _ := planOfServices(t, given, "kafka", "kafka", "kafka", "zk")
	if first, last := p.leads[0], p.leads[len(p.leads)-1]; first.defect != allLeads[0].defect || !last.behind {
		t.Errorf("the leads begin with %+v, and end with %+v", first, last)
	}
	if slices.ContainsFunc(p.leads, func(l lead) bool { return l.defect == applicationLeads[0].defect }) {
		t.Error("a hunt of registers aims at a defect of idempotency")
	}
	p, _ = planOf(t, given)
	if BreaksConnections(p.target, p.given) {
		t.Error("a plain cluster gets faults of connections unasked")
	}
}
