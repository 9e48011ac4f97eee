package all

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/idempotent"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/system"
)

// atOwnNode, atFollowers and atView are values of behaviour.replica for stores that lag. In the last two, n1
// performs all writes. atView serves all reads from n2, so that no node shows what the others lack.
func atOwnNode(op histories.Op) string   { return op.Node }
func atFollowers(op histories.Op) string { return behaviour{}.withPrimary().replica(op) }
func atView(op histories.Op) string {
	if returnsData(op) {
		return "n2"
	}
	return "n1"
}

// withLag has the workloads that allow a lag.
var withLag = map[string]struct {
	replica func(histories.Op) string
	models  []string // those that the lagging store satisfies; nil: all
	loss    string   // the anomaly of lost data; "": the model allows it
}{
	"eventual-set": {atView, nil, "lost"},
	"jobs":         {atView, nil, "lost"},
	"queue":        {atView, nil, "lost"},
	"kafka":        {atView, nil, "lost-write"},
	"kafka-txn":    {atView, nil, "unseen"},
	"watch":        {atView, nil, "lost-write"},
	"idempotency":  {atView, nil, "lost-acknowledged-effect"},
	"register":     {atOwnNode, []string{"monotonic-reads", "read-your-writes", "pram"}, ""},
	"list-append":  {atView, []string{"read-committed", "snapshot-isolation", "serializable"}, ""},
	"rw-register":  {atView, []string{"read-committed", "snapshot-isolation", "serializable"}, ""},
	"long-fork":    {atFollowers, []string{"", "read-committed", "serializable"}, ""},
	"bank":         {atFollowers, nil, ""},
}

// withoutLag has the reason why each other workload allows none.
var withoutLag = map[string]string{
	"cas": "it is linearizable", "compact": "it is linearizable", "set": "it is linearizable", "append": "it is linearizable",
	"counter":    "every read must have all acknowledged adds",
	"lock":       "each grant must follow the previous release",
	"unique-ids": "it reads no data",
}

// eachLagging runs test for the subjects that allow a lag, with the default recovery time. It passes a store
// whose replicas take slowdown times as long as the load for their backlog.
func eachLagging(t *testing.T, slowdown float64, test func(*testing.T, subject, behaviour)) {
	eachSubject(t, func(t *testing.T, s subject) {
		entry, lags := withLag[s.Workload]
		if lags == (withoutLag[s.Workload] != "") {
			t.Fatal("add the workload to either withLag or withoutLag")
		}
		// The shipped systems have their own models. An empty queue is not linearizable while it has a backlog.
		linearizable := s.Model == "fifo" || entry.models != nil && !slices.Contains(entry.models, s.Model)
		if !lags || linearizable || s.target.Name != anySystem().Name {
			return
		}
		s.Recovery = 0
		test(t, s, s.withBacklog(entry.replica, slowdown))
	})
}

// withBacklog returns a store whose replicas take slowdown times as long as the load of s for its writes.
func (s subject) withBacklog(replica func(histories.Op) string, slowdown float64) behaviour {
	return behaviour{replica: replica, arrives: func(written histories.Time) histories.Time {
		return max(written, histories.Time(slowdown*float64(min(written, histories.Time(s.TimeLimit)))))
	}}
}

// The load takes 6 s, so its last write arrives 5 s after the recovery time.
const outlastsRecovery = 3.5

func TestLateIsNotLost(t *testing.T) {
	eachLagging(t, outlastsRecovery, func(t *testing.T, s subject, b behaviour) {
		o := s.run(t, b)
		if o.Verdict != checker.Valid {
			t.Fatal(o)
		}
		withholdEvidence(t, o)
	})
}

func TestBacklogAtTheLimitIsUnknown(t *testing.T) {
	eachLagging(t, 12, func(t *testing.T, s subject, b behaviour) {
		if o := s.run(t, b); o.Verdict != checker.Unknown || !strings.Contains(o.Why, " or lower --rate") {
			t.Error(o)
		}
	})
}

// A worker was killed with a few jobs, which its broker delivers again 100 s after the load.
func TestLateRedeliveryOfJobsIsNoLoss(t *testing.T) {
	s := subjectOf(anySystem(), "eventual-set", "", 1)
	s.Recovery, s.Timeout = 0, 0
	o := s.run(t, behaviour{replica: atView, arrives: func(written histories.Time) histories.Time {
		if midway < written && written < midway.Add(time.Second/4) {
			return histories.Time(s.TimeLimit + 100*time.Second)
		}
		return written
	}})
	if o.Verdict != checker.Valid {
		t.Error(o)
	}
}

// withLoss returns b for a store whose replicas never get the writes of the last second of the load.
func (b behaviour) withLoss() behaviour {
	b.loses = func(from, to string, now histories.Time) bool {
		return from != to && 5*time.Second < now.Duration() && now.Duration() < 6500*time.Millisecond
	}
	return b
}

func TestLossBesideABacklog(t *testing.T) {
	eachLagging(t, outlastsRecovery, func(t *testing.T, s subject, b behaviour) {
		kind := withLag[s.Workload].loss
		if kind == "" {
			return
		}
		if o := s.run(t, b.withLoss()); !o.has(kind) {
			t.Errorf("%v, want %s", o, kind)
		}
	})
}

// With this seed, the data is overdue less than one usual pause before the time limit.
func TestOverdueReadsBeginBeforeTheLimit(t *testing.T) {
	s := subjectOf(anySystem(), "idempotency", "", 2)
	s.Recovery = 0
	if o := s.run(t, s.withBacklog(atView, outlastsRecovery).withLoss()); !o.has("lost-acknowledged-effect") {
		t.Error(o)
	}
}

func TestLossIsReportedWithoutTheBacklog(t *testing.T) {
	eachLagging(t, outlastsRecovery, func(t *testing.T, s subject, b behaviour) {
		if s.Workload != "eventual-set" {
			return
		}
		for _, s.Recovery = range []time.Duration{0, 5 * time.Second} {
			s.Timeout = time.Second
			o := s.run(t, b.withLoss())
			early := func(a checker.Anomaly) bool { return o.history.Time(a.Ops[0]).Duration() < 5*time.Second }
			if !o.has("lost") || slices.ContainsFunc(o.Anomalies, early) {
				t.Errorf("--recovery %v: %v", s.Recovery, o)
			}
		}
	})
}

// The queue withholds its newest element until it gets another one, which only a canary sends.
func TestStuckElementIsToldFromALostOne(t *testing.T) {
	withholds := func(tx *transaction, op histories.Op) any {
		if waiting := len(tx.data[string(op.Key)]) - len(tx.data["dequeues of "+string(op.Key)]); op.F == "dequeue" && waiting == 1 {
			return raw("null")
		}
		return serveQueue(tx, op)
	}
	stuck := func(a checker.Anomaly) bool { return strings.Contains(a.Why, "was only stuck or late") }
	for _, s := range []subject{subjectOf(anySystem(), "queue", "", 1), varied("queue", variant.LargeValues)} {
		for s.Seed = 1; s.Seed <= 10; s.Seed++ {
			if o := s.run(t, behaviour{service: withholds}); !o.has("lost") || !slices.ContainsFunc(o.Anomalies, stuck) {
				t.Errorf("a stuck element, seed %d: %v", s.Seed, o)
			}
		}
		if o := s.run(t, behaviour{replica: atView}.withLoss()); !o.has("lost") || slices.ContainsFunc(o.Anomalies, stuck) {
			t.Errorf("lost elements: %v", o)
		}
	}
}

func TestChosenRecoveryIsADeadline(t *testing.T) {
	eachLagging(t, outlastsRecovery, func(t *testing.T, s subject, b behaviour) {
		s.Recovery = defaultRecovery
		o := s.run(t, b)
		if s.Workload != "eventual-set" && s.Workload != "watch" {
			if o.Verdict != checker.Valid {
				t.Errorf("the workload has no deadline: %v", o)
			}
		} else if !o.has(withLag[s.Workload].loss) || !strings.Contains(o.Anomalies[0].Why, "it came late") {
			t.Error(o)
		}
	})
}

func TestStoreWithoutABacklogIsNotWaitedFor(t *testing.T) {
	eachLagging(t, 1, func(t *testing.T, s subject, b behaviour) {
		if s.Workload == "jobs" && s.Model == "exactly-once" { // see TestJobsAreWatchedForRepeatsBeyondTheRecoveryTime
			return
		}
		if o := s.run(t, b); o.Verdict != checker.Valid || o.finalPhase() > time.Second {
			t.Errorf("%v after %v", o, o.finalPhase())
		}
	})
}

// Only the last repeats take effect again. They return the stored reply, so nothing but a later read shows that.
func TestLateEffectsOfTheLastRepeatsAreAwaited(t *testing.T) {
	forgetful := func(tx *transaction, op histories.Op) any {
		result := application{}.serve(tx, op)
		if op.Final && op.F == idempotent.Submit && tx.writes == nil {
			tx.put(op.Key, histories.Encode(storedEffect{result.(int64), idempotent.KeyOf(op.Value), tx.now}))
		}
		return result
	}
	for _, delay := range []time.Duration{time.Millisecond, 300 * time.Millisecond, 1500 * time.Millisecond} {
		if o := applicationSubject(1).run(t, behaviour{service: forgetful, replica: atView, lag: delay}); !o.has("duplicate-effect") {
			t.Errorf("a lag of %v: %v", delay, o)
		}
	}
}

func TestShardsAreReadBackWithoutPauses(t *testing.T) {
	for name, owner := range map[string]func(key int) int{
		"by hash":  func(key int) int { return key % 3 },
		"by range": func(key int) int { return min(key/40, 2) },
	} {
		elsewhere := func(op histories.Op) bool {
			key := 0
			fmt.Sscanf(string(op.Key), `"k%d"`, &key)
			return op.Node != fmt.Sprint("n", 1+owner(key))
		}
		s := varied("register", variant.WriteOnce)
		s.Recovery = time.Minute
		o := s.run(t, behaviour{answer: answering(histories.Fail, string(system.NotLeader), elsewhere)})
		if o.Verdict != checker.Valid || o.finalPhase() >= s.Recovery {
			t.Errorf("%s: %v after %v", name, o, o.finalPhase())
		}
	}
}

func TestAccountsOfShardsAreRead(t *testing.T) {
	for _, first := range []int{0, 2} { // the killed node must not own the first account, or the run is vacuous
		elsewhere := func(op histories.Op) bool {
			account := 0
			fmt.Sscanf(string(op.Key), `"k%d"`, &account)
			return op.Node != fmt.Sprint("n", 1+account%3)
		}
		for _, rate := range []float64{50, 150} {
			s := applicationSubject(1)
			s.FirstKey, s.Rate = first, rate
			if o := s.run(t, behaviour{answer: answering(histories.Fail, string(system.NotLeader), elsewhere)}); o.Verdict != checker.Valid {
				t.Errorf("from the account %d on, at the rate %v: %v", first, rate, o)
			}
		}
	}
}
