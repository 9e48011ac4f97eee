package all

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/idempotent"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/system"
)

// refusals has the verdict of a store that refuses a share of the requests without cause, by workload,
// request and error. A declared refusal without an entry fails the test of the law. Invalid means that
// a single refusal breaks a guarantee.
var refusals = map[string]checker.Verdict{
	"cas cas mismatch":              checker.Invalid,
	"idempotency submit key-in-use": checker.Unknown,
	"kafka-txn txn aborted":         checker.Unknown,
	"lock acquire held":             checker.Unknown,
	"lock release not-holder":       checker.Unknown,
	"lock write not-holder":         checker.Unknown,
	"watch delete absent":           checker.Unknown,
	"watch watch compacted":         checker.Unknown,
}

// settled is a time at which the kill no longer explains a refusal.
const settled = cured + histories.Time(3*time.Second)

func TestRefusalsNeedAnExplanation(t *testing.T) {
	short.Skip(t, "runs of every workload")
	tested := map[string]bool{}
	eachSubject(t, func(t *testing.T, s subject) {
		if slices.Equal(s.Variants, []string{variant.LargeValues}) { // it adds no refusal
			return
		}
		s.TimeLimit = 20 * time.Second
		tr, _ := s.prepare(t, behaviour{})
		var names []string
		for _, r := range tr.Workload.Requests {
			for _, err := range r.Refusals {
				if name := strings.Join([]string{s.Workload, r.F, string(err)}, " "); !slices.Contains(names, name) {
					names, tested[name] = append(names, name), true
					testRefusal(t, s, name, r.F, string(err))
				}
			}
		}
	})
	for name := range refusals {
		if !tested[name] {
			t.Errorf("no workload declares %q", name)
		}
	}
}

func testRefusal(t *testing.T, s subject, name, f, err string) {
	want, ok := refusals[name]
	if !ok {
		t.Fatalf("%q is not held to the law: give it a rule, and add it to refusals", name)
	}
	refusing := func(when func(histories.Time) bool) outcome {
		return s.run(t, behaviour{answer: answering(histories.Fail, err, func(op histories.Op) bool { return op.F == f && when(op.Time) })})
	}
	if o := refusing(func(now histories.Time) bool { return now > settled }); o.Verdict == checker.Valid {
		t.Errorf("%s persists: %v", name, o)
	}
	r := rand.New(rand.NewPCG(s.Seed, 3))
	o := refusing(func(histories.Time) bool { return r.IntN(5) == 0 })
	if o.Verdict != want || want == checker.Unknown && !strings.Contains(o.Why, "failed with "+err) {
		t.Errorf("%s is a steady share: %v, want %s", name, o, want)
	}
	if want == checker.Invalid {
		return
	}
	next := settled
	every4s := func(now histories.Time) bool {
		due := now > next
		if due {
			next = now.Add(4 * time.Second)
		}
		return due
	}
	if o := refusing(every4s); o.Verdict != checker.Valid {
		t.Errorf("%s is rare: %v", name, o)
	}
	// Such a run may be vacuous, since few operations succeed during its fault.
	o = refusing(func(now histories.Time) bool { return killed < now && now < cured.Add(time.Second) })
	if o.Verdict == checker.Unknown || o.Verdict == checker.Invalid {
		t.Errorf("%s accompanies a fault: %v", name, o)
	}
}

// A proxy sends some requests twice, and returns the second answer.
func TestHiddenRetriesExplainRefusals(t *testing.T) {
	retrying := func(serve service, f, err string, when func() bool) behaviour {
		return behaviour{service: func(tx *transaction, op histories.Op) any {
			result := serve(tx, op)
			if len(tx.writes) == 0 || op.F != f || tx.now < settled || !when() {
				return result
			}
			// The store discards the writes of a refused operation.
			for _, node := range tx.nodes {
				tx.replicas[node].apply(tx.writes)
			}
			return system.NoEffect(err)
		}}
	}
	n := 0
	s := applicationSubject(1)
	s.TimeLimit = 15 * time.Second
	if o := s.run(t, retrying(application{}.serve, idempotent.Submit, idempotent.KeyInUse, func() bool { n++; return n%5 == 0 })); o.Verdict != checker.Valid {
		t.Errorf("refused requests have their effects: %v", o)
	}
	n, s = 0, subjectOf(anySystem(), "lock", "", 1)
	s.TimeLimit = 15 * time.Second
	if o := s.run(t, retrying(serveLocks, "acquire", "held", func() bool { n++; return n == 1 })); o.Verdict != checker.Valid {
		t.Errorf("a refused acquire holds its lock for a lease: %v", o)
	}
}

func TestAnswersThatStayEmptyAreNeverValid(t *testing.T) {
	for _, workload := range []string{"queue", "kafka", "kafka-txn"} {
		s := subjectOf(anySystem(), workload, "", 1)
		s.TimeLimit = 12 * time.Second
		empty := func(tx *transaction, op histories.Op) any {
			if tx.now > midway { // it still stores what it gets
				tx.data = replica{}
			}
			return services[workload](tx, op)
		}
		if o := s.run(t, behaviour{service: empty}); o.Verdict == checker.Valid {
			t.Errorf("%s: %v", workload, o)
		}
	}
}

func TestValueWithoutItsPaddingIsInvalid(t *testing.T) {
	eachSubject(t, func(t *testing.T, s subject) {
		if !slices.Contains(s.Variants, variant.LargeValues) {
			return
		}
		o := s.run(t, behaviour{strips: true})
		if o.Verdict != checker.Invalid || !o.has("unexpected") && !o.has("garbage-read") {
			t.Error(o)
		}
	})
}
