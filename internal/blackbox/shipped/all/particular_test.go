package all

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/reason"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/system"
)

func TestLaggingStoreIsValidUnderWeakModels(t *testing.T) {
	short.Skip(t, "many whole runs")
	lagging := behaviour{lag: 700 * time.Millisecond}
	for _, c := range []struct {
		workload, model string
		behaviour
	}{
		{"register", "causal", lagging},
		{"eventual-set", "", lagging},
		{"rw-register", "read-committed", lagging},
		{"list-append", "serializable", lagging.withPrimary()},
		{"long-fork", "", lagging.withPrimary()},
		{"bank", "", lagging.withPrimary()},
		{"watch", "", lagging.withPrimary()},
		{"kafka", "", lagging.withPrimary()},
	} {
		for seed := range uint64(max(1, *rounds)) {
			s := subjectOf(anySystem(), c.workload, c.model, seed+1)
			if o := s.run(t, c.behaviour); o.Verdict != checker.Valid {
				t.Errorf("%s %s: %v", c.workload, c.model, o)
			}
			if c.workload == "eventual-set" || c.workload == "watch" { // these demand that the lag ends within the time for recovery
				continue
			}
			s.Recovery = 100 * time.Millisecond
			if o := s.run(t, c.behaviour); o.Verdict != checker.Valid {
				t.Errorf("%s %s, without a pause: %v", c.workload, c.model, o)
			}
		}
	}
}

func TestReleaseOfAnExpiredToken(t *testing.T) {
	for seed := range uint64(max(3, *rounds)) {
		s := subjectOf(anySystem(), "lock", "", seed+1)
		s.TimeLimit = 10 * time.Second
		if o := s.run(t, behaviour{releasesAny: true}); o.Verdict != checker.Invalid || o.Anomalies[0].Kind != "mutual-exclusion" {
			t.Errorf("it frees the lock: %v", o)
		}
		if o := s.run(t, behaviour{hidesStale: true}); o.Verdict != checker.Valid {
			t.Errorf("it succeeds without an effect: %v", o)
		}
		late := func(op histories.Op) bool { return op.F == "release" && string(op.Key) == `"k0"` }
		s.TimeLimit = 30 * time.Second
		if o := s.run(t, behaviour{answer: answering(histories.Info, "timeout", late)}); o.Verdict != checker.Valid {
			t.Errorf("it times out: %v", o)
		}
	}
}

func TestExcuseOfCompaction(t *testing.T) {
	s := subjectOf(anySystem(), "watch", "", 1)
	s.Rate = 200
	refusing := func(matches func(histories.Op) bool) outcome {
		return s.run(t, behaviour{answer: answering(histories.Fail, "compacted", func(op histories.Op) bool { return op.F == "watch" && op.Node == "n3" && matches(op) })})
	}
	if o := refusing(func(op histories.Op) bool { return op.Time > midway }); !o.standsStill() || !strings.Contains(o.Why, "at n3") {
		t.Errorf("n3 refuses all watches: %v", o)
	}
	o := refusing(func(op histories.Op) bool { return op.Final })
	if o.Verdict != checker.Valid || !slices.Contains(o.Unchecked, "final watches at n3 that were refused as compacted") {
		t.Errorf("n3 compacts after the load: %v, and skips %q", o, o.Unchecked)
	}
	var horizon int64
	var next histories.Time
	eachSecond := func(op histories.Op) bool {
		after := as[struct{ After int64 }](op.Value).After
		if op.Time >= next {
			horizon, next = max(horizon, after+1), op.Time.Add(time.Second)
		}
		return after < horizon
	}
	if o := refusing(eachSecond); o.Verdict != checker.Valid {
		t.Errorf("n3 compacts each second: %v", o)
	}
}

func TestOneKeyThatDropsWritesStandsStill(t *testing.T) {
	if o := subjectOf(anySystem(), "register", "monotonic-reads", 1).run(t, behaviour{stuck: `"k1"`}); !o.standsStill() {
		t.Error(o)
	}
}

func TestOneKeyThatCannotBeReadInTheEndStandsStill(t *testing.T) {
	unserved := func(op histories.Op) bool { return op.Final && string(op.Key) == `"k20"` }
	if o := varied("register", variant.WriteOnce).run(t, behaviour{answer: answering(histories.Fail, string(system.NotLeader), unserved)}); !o.standsStill() {
		t.Error(o)
	}
}

// All nodes agree, so no read is repeated.
func TestShardThatLosesItsDataStandsStill(t *testing.T) {
	wiped := func(tx *transaction, op histories.Op) any {
		for key := range tx.data {
			if op.Final && as[int](raw(key))%8 == 0 {
				delete(tx.data, key)
			}
		}
		return services["long-fork"](tx, op)
	}
	s := subjectOf(anySystem(), "long-fork", "read-committed", 1)
	s.TimeLimit = 3 * time.Second
	if o := s.run(t, behaviour{service: wiped}); !o.standsStill() {
		t.Error(o)
	}
}

// standsStill reports whether the run is unknown because of a standstill.
func (o outcome) standsStill() bool {
	return o.Verdict == checker.Unknown && slices.ContainsFunc(o.Reasons, func(r reason.Reason) bool { return r.Code == reason.Standstill })
}

func TestInventedFinalReadOfAWatchedKey(t *testing.T) {
	if o := subjectOf(anySystem(), "watch", "", 1).run(t, behaviour{misreads: true}); o.Verdict != checker.Invalid || o.Anomalies[0].Kind != "unexpected" {
		t.Error(o)
	}
}
