package all

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/recovery"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/internal/histories/idempotent"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

func init() { services["idempotency"] = application{}.serve }

// An application is a service with idempotency keys and an outbox. The zero application is correct, and
// delivers at once. Each field may be nil.
type application struct {
	// misses reports whether an attempt overlooks the effect that an earlier one had at a time.
	misses func(attempt histories.Op, earlier histories.Time) bool
	// refuses reports whether an attempt with a known key fails as key-in-use.
	refuses func(attempt histories.Op) bool
	// arrivals returns the times at which an effect arrives downstream.
	arrivals func(e storedEffect) []histories.Time
	// stray is an id that arrives downstream of each account without an effect; 0: none.
	stray int64
}

type storedEffect struct {
	ID  int64          `json:"id"`
	Key string         `json:"idempotency-key"`
	At  histories.Time `json:"at"`
}

func (a application) serve(tx *transaction, op histories.Op) any {
	if op.F == idempotent.Effects {
		return tx.values(op.Key)
	}
	key, delivered := idempotent.KeyOf(op.Value), []int64{}
	op.Time = tx.now
	for _, stored := range tx.values(op.Key) {
		e := as[storedEffect](stored)
		switch {
		case op.F == idempotent.Downstream:
			arrivals := []histories.Time{e.At}
			if a.arrivals != nil {
				arrivals = a.arrivals(e)
			}
			for _, at := range arrivals {
				if at <= tx.now {
					delivered = append(delivered, e.ID)
				}
			}
		case e.Key != key, a.misses != nil && a.misses(op, e.At):
		case a.refuses != nil && a.refuses(op):
			return system.NoEffect(idempotent.KeyInUse)
		default:
			return e.ID
		}
	}
	if op.F == idempotent.Submit {
		return tx.put(op.Key, histories.Encode(storedEffect{tx.revision + 1, key, tx.now}))
	}
	if a.stray != 0 {
		delivered = append(delivered, a.stray)
	}
	return delivered
}

func (a application) run(t *testing.T, s subject, b behaviour) outcome {
	t.Helper()
	b.service = a.serve
	return s.run(t, b)
}

func applicationSubject(seed uint64) subject { return subjectOf(anySystem(), "idempotency", "", seed) }

// finalPhase returns the time from the first final operation to the last.
func (o outcome) finalPhase() time.Duration {
	last := o.history.Len() - 1
	for !catchup.AtRest(o.history, last) {
		last--
	}
	return (o.history.Time(last) - o.history.Time(checker.EndingOf(o.history).From)).Duration()
}

func TestDefectsOfApplications(t *testing.T) {
	short.Skip(t, "many whole runs")
	inOutage := func(at histories.Time) bool { return killed < at && at < killed.Add(time.Second/4) }
	missesWithin := func(d time.Duration) application {
		return application{misses: func(op histories.Op, earlier histories.Time) bool { return op.Time < earlier.Add(d) }}
	}
	arriving := func(times int) application {
		return application{arrivals: func(e storedEffect) []histories.Time {
			if inOutage(e.At) {
				return slices.Repeat([]histories.Time{e.At}, times)
			}
			return []histories.Time{e.At}
		}}
	}
	for _, c := range []struct {
		name, kind string
		application
		behaviour
	}{
		{"it stores a key a millisecond after its lookup", "duplicate-effect", missesWithin(time.Millisecond), behaviour{}},
		{"it forgets keys after 5 s", "duplicate-effect", application{misses: func(op histories.Op, earlier histories.Time) bool {
			return op.Time > earlier.Add(5*time.Second)
		}}, behaviour{}},
		{"it loses the keys of interrupted requests", "duplicate-effect",
			application{misses: func(op histories.Op, earlier histories.Time) bool { return inOutage(earlier) && !inOutage(op.Time) }},
			behaviour{answer: answering(histories.Info, "timeout", func(op histories.Op) bool { return inOutage(op.Time) })}},
		{"it loses the keys of requests that the last fault interrupts", "duplicate-effect",
			application{misses: func(op histories.Op, earlier histories.Time) bool {
				return op.Final && earlier.Duration() > 5500*time.Millisecond
			}},
			behaviour{answer: answering(histories.Info, "timeout", func(op histories.Op) bool {
				return !op.Final && op.Time.Duration() > 5500*time.Millisecond && op.Time.Duration() < 7*time.Second
			})}},
		{"it loses all effects", "lost-acknowledged-effect", application{}, behaviour{forgets: true}},
		{"it drops deliveries", "undelivered-effect", arriving(0), behaviour{}},
		{"it repeats deliveries", "duplicate-delivery", arriving(2), behaviour{}},
		{"it delivers what it has not committed", "delivery-from-nowhere", application{stray: 1e9}, behaviour{}},
		{"it repeats an early delivery behind its backlog", "duplicate-delivery", application{arrivals: func(e storedEffect) []histories.Time {
			switch late := histories.Time(10 * time.Second); {
			case e.ID == 1:
				return []histories.Time{e.At, late}
			case e.At > midway+midway/2:
				return []histories.Time{late}
			}
			return []histories.Time{e.At}
		}}, behaviour{}},
	} {
		for seed := range uint64(max(2, *rounds)) {
			if o := c.run(t, applicationSubject(seed+1), c.behaviour); !o.has(c.kind) {
				t.Errorf("%s: %v, want %s", c.name, o, c.kind)
			}
		}
	}
}

func TestBacklogOfAnOutboxIsNeverInvalid(t *testing.T) {
	short.Skip(t, "many whole runs")
	const mainPhase = histories.Time(6 * time.Second)
	draining := func(perEffect time.Duration) application {
		return application{arrivals: func(e storedEffect) []histories.Time {
			return []histories.Time{max(e.At, mainPhase.Add(time.Duration(e.ID)*perEffect))}
		}}
	}
	s := applicationSubject(1)
	if o := draining(0).run(t, s, behaviour{}); o.Verdict != checker.Valid || o.finalPhase() > time.Second/4 {
		t.Errorf("no backlog: %v after %v", o, o.finalPhase())
	}
	o := draining(25*time.Millisecond).run(t, s, behaviour{})
	if o.Verdict != checker.Valid || o.finalPhase() < 2*time.Second {
		t.Errorf("a backlog: %v after %v", o, o.finalPhase())
	}
	withholdEvidence(t, o)
	if o := draining(time.Second).run(t, s, behaviour{}); o.Verdict != checker.Unknown || !strings.Contains(o.Why, "raise --recovery") {
		t.Errorf("a backlog that outlasts the limit: %v", o)
	}
	if o := (application{}).run(t, s, behaviour{lag: 4 * time.Second}.withPrimaryForSubmits()); o.Verdict != checker.Valid {
		t.Errorf("lagging listings: %v", o)
	}
}

// withPrimaryForSubmits returns b for a service whose replicas list effects themselves, and leave all else to n1.
func (b behaviour) withPrimaryForSubmits() behaviour {
	b.replica = func(op histories.Op) string {
		if op.F == idempotent.Effects {
			return op.Node
		}
		return "n1"
	}
	return b
}

// The last repeats time out, and some take effect while the accounts are read.
func TestLateEffectsAreValid(t *testing.T) {
	for seed := range uint64(max(5, *rounds)) {
		late := func(op histories.Op) bool {
			return op.F == idempotent.Submit && (op.Final || midway < op.Time && op.Time.Duration() < 7*time.Second)
		}
		o := application{}.run(t, applicationSubject(seed+1), behaviour{latency: 100 * time.Millisecond, answer: answering(histories.Info, "timeout", late)})
		if o.Verdict != checker.Valid {
			t.Error(o)
		}
	}
}

// The load of an application goes on with canaries, whose effects the final reads then list.
func TestApplicationIsReadOnce(t *testing.T) {
	s := system.System{Name: "any", Client: &system.Program{Command: "client"}}
	for i, role := range []string{"app", "db", "db"} {
		s.Nodes = append(s.Nodes, system.Node{Name: fmt.Sprint("n", i+1), Role: role, Image: system.Image{Ref: role}, Port: 1, Internal: i > 0})
	}
	subject := subjectOf(targets.OfSystem(s), "idempotency", "", 1)
	subject.TimeLimit = (cured + cured/100).Duration()
	o := subject.run(t, behaviour{})
	log, err := idempotent.LogOf(o.history)
	if err != nil || o.Verdict != checker.Valid || o.finalPhase() > time.Second/4 || log.Accounts[0].Request("k0-canary0") == nil {
		t.Errorf("%v after %v: %v", o, o.finalPhase(), err)
	}
}

func TestKeysThatStayInUseAreNoOutage(t *testing.T) {
	o := application{refuses: func(histories.Op) bool { return true }}.run(t, applicationSubject(1), behaviour{})
	if o.Verdict != checker.Valid {
		t.Fatal(o)
	}
	for _, op := range o.history.All() {
		if recovery.IsCanary(op) && op.Error != "" {
			t.Fatalf("the canary %d has no fresh key: %s", op.Index, op.Error)
		}
	}
}

// requests returns the requests of all accounts.
func (o outcome) requests(t *testing.T) (all []*idempotent.Request) {
	t.Helper()
	log, err := idempotent.LogOf(o.history)
	if err != nil {
		t.Fatal(err)
	}
	for _, account := range log.Accounts {
		all = append(all, account.Requests...)
	}
	return all
}

// Quick retries of stored refusals would leave few new requests. Those of unknown outcomes must stay quick.
func TestOnlyInterruptedRequestsAreRetriedQuickly(t *testing.T) {
	earlyAttempts := func(outcome histories.Type) float64 {
		unlucky := func(key string) bool { return strings.HasSuffix(key, "0") }
		o := application{}.run(t, applicationSubject(1), behaviour{answer: answering(outcome, "declined", func(op histories.Op) bool {
			return op.F == idempotent.Submit && unlucky(idempotent.KeyOf(op.Value))
		})})
		requests, attempts := 0, 0
		for _, r := range o.requests(t) {
			if !unlucky(r.Key) {
				continue
			}
			requests++
			for _, a := range r.Attempts {
				if o.history.Time(a.Begin) < o.history.Time(r.Attempts[0].Begin).Add(3*time.Second) {
					attempts++
				}
			}
		}
		return float64(attempts) / float64(requests)
	}
	if declined, interrupted := earlyAttempts(histories.Fail), earlyAttempts(histories.Info); declined < 2 || declined > 3 || interrupted < 4 {
		t.Errorf("within 3 s, a declined request has %.1f attempts, and an interrupted one %.1f; want 2 to 3, and at least 4", declined, interrupted)
	}
}

// Retries of refused repeats would leave no room for those of interrupted requests.
func TestRefusedRepeatsAreNotRetried(t *testing.T) {
	shareOfNew := func(a application) float64 {
		requests, attempts := 0, 0
		for _, r := range a.run(t, applicationSubject(1), behaviour{}).requests(t) {
			requests, attempts = requests+1, attempts+len(r.Attempts)
		}
		return float64(requests) / float64(attempts)
	}
	replaying, refusing := shareOfNew(application{}), shareOfNew(application{refuses: func(histories.Op) bool { return true }})
	if refusing < 0.8*replaying {
		t.Errorf("%.2f of the attempts are new requests, against %.2f at a service that replays its results", refusing, replaying)
	}
}

func TestResultNamesTheRepeatsAndTheDownstream(t *testing.T) {
	const delivery = "whether each applied request reaches the downstream service exactly once"
	s := applicationSubject(1)
	o := s.run(t, behaviour{})
	if !slices.Contains(o.Checked, "idempotency of requests that are sent again after a success, during another attempt, to another node or long after the first attempt") || !slices.Contains(o.Checked, delivery) ||
		!slices.Contains(o.Unchecked, "idempotency of requests that are sent again after an unknown outcome: the history has no such repeat with a reply") {
		t.Errorf("checked %q, skipped %q", o.Checked, o.Unchecked)
	}
	s.Variants = []string{variant.None}
	o = s.run(t, behaviour{})
	s.Manifest = o.trial.Manifest // as in a replay
	for _, o := range []outcome{o, s.run(t, behaviour{})} {
		if o.Verdict != checker.Valid || slices.Contains(o.Checked, delivery) {
			t.Errorf("--variants none: %v, and checked %q", o, o.Checked)
		}
	}
	sent := map[string]bool{}
	repeats := func(op histories.Op) bool {
		key := idempotent.KeyOf(op.Value)
		defer func() { sent[key] = true }()
		return key != "" && sent[key]
	}
	if o := s.run(t, behaviour{answer: answering(histories.Fail, "conflict", repeats)}); o.Verdict != checker.Vacuous {
		t.Errorf("no repeat is answered: %v", o)
	}
}

func TestClientWithoutDownstreamStaysWithoutItInAReplay(t *testing.T) {
	s := applicationSubject(1)
	tr := s.run(t, behaviour{}).trial
	if err := tr.FitClient(nil); err != nil || len(tr.Params().Variants) > 0 {
		t.Fatalf("variants %v: %v", tr.Params().Variants, err)
	}
	s.Manifest = tr.Manifest
	if got := s.run(t, behaviour{}).trial.Params().Variants; len(got) > 0 {
		t.Errorf("the replay has the variants %v", got)
	}
}

func TestAccountsAreSmallAndFresh(t *testing.T) {
	short.Skip(t, "many whole runs")
	s := applicationSubject(1)
	s.Rate, s.FirstKey = 300, 7000
	o := s.run(t, behaviour{})
	read, _ := catchup.BeforeCanaries(o.history) // no read lists the effects of the recovery check
	log, err := idempotent.LogOf(read)
	if err != nil || o.Verdict != checker.Valid || len(log.Accounts) < 10 {
		t.Fatalf("%v, %d accounts: %v", o, len(log.Accounts), err)
	}
	for _, a := range log.Accounts {
		if !strings.HasPrefix(a.Name, "k70") || len(a.Requests) > 100 || !strings.HasPrefix(a.Requests[0].Key, a.Name+"-") {
			t.Errorf("the account %s has %d requests, such as %s", a.Name, len(a.Requests), a.Requests[0].Key)
		}
	}
}

func TestOverloadExcusesOnlyLateDeliveries(t *testing.T) {
	s := applicationSubject(1)
	s.Timeout = 2 * time.Second // the reads are overdue after about 42 s
	o := application{arrivals: func(e storedEffect) []histories.Time {
		return slices.Repeat([]histories.Time{e.At}, min(1, int(e.ID-1)))
	}}.run(t, s, behaviour{})
	if got := overloadedUntil(t, o, histories.Time(10*time.Second)); !got.has("undelivered-effect") {
		t.Errorf("overloaded long before: %v", got)
	}
	if got := overloaded(t, o); got.Verdict != checker.Unknown {
		t.Errorf("overloaded throughout: %v", got)
	}
}

func TestNodeThatConfusesTheKeysOfAnAccountAfterTheLoadIsFound(t *testing.T) {
	confusing := func(tx *transaction, op histories.Op) any {
		if known := tx.values(op.Key); op.F == idempotent.Submit && op.Node == "n2" && len(known) > 0 && as[storedEffect](known[0]).At > afterLoad {
			return as[storedEffect](known[0]).ID
		}
		return application{}.serve(tx, op)
	}
	if o := applicationSubject(1).run(t, behaviour{service: confusing}); o.Verdict != checker.Invalid {
		t.Error(o)
	}
}
