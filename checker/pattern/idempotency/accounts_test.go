package idempotency

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

type listed struct {
	ID  int    `json:"id"`
	Key string `json:"idempotency-key"`
}

// A shop makes the history of a service with accounts and an outbox that nearly follows the rules.
type shop struct {
	*rand.Rand
	wild int // one in wild decisions is wrong; 0: none
	ops  []histories.Op

	open      map[int]histories.Op // invocations, by client
	process   int
	ids       int
	effects   map[string][]listed // by account
	delivered map[string][]int
	late      []histories.Op // attempts of unknown outcome that may still take effect
}

func (s *shop) wrong() bool { return s.wild > 0 && s.IntN(s.wild) == 0 }

func (s *shop) add(op histories.Op) {
	op.Time = histories.Time(len(s.ops)) * 1e8
	s.ops = append(s.ops, op)
}

func (s *shop) begin(client int, f, account string, overdue bool) {
	s.process++
	op := histories.Op{Process: histories.Process(s.process), Type: histories.Invoke, F: f, Key: histories.Encode(account), Node: fmt.Sprint("n", 1+client%2)}
	if f == "submit" {
		op.Value = checkertest.Raw(`{"idempotency-key":"%s-%d"}`, account, s.IntN(3))
	}
	if overdue {
		op.Ext = map[string]json.RawMessage{"overdue": json.RawMessage("true")}
	}
	s.add(op)
	s.open[client] = op
}

func decoded[T any](text []byte) (v T) {
	json.Unmarshal(text, &v)
	return v
}

// apply performs an attempt, and returns the id of its effect.
func (s *shop) apply(op histories.Op) int {
	account, key := decoded[string](op.Key), decoded[listed](op.Value).Key
	if i := slices.IndexFunc(s.effects[account], func(e listed) bool { return e.Key == key }); i >= 0 && !s.wrong() {
		return s.effects[account][i].ID
	}
	if s.ids == 0 || !s.wrong() {
		s.ids++
	}
	if !s.wrong() {
		s.effects[account] = append(s.effects[account], listed{s.ids, key})
	}
	return s.ids
}

func (s *shop) finish(client int) {
	op := s.open[client]
	delete(s.open, client)
	account := decoded[string](op.Key)
	op.Type, op.Ext = histories.OK, nil
	switch outcome := s.IntN(10); {
	case outcome == 0:
		if op.Type = histories.Info; op.F == "submit" {
			s.late = append(s.late, op)
		}
	case op.F == "effects":
		op.Value = histories.Encode(s.effects[account])
	case op.F == "downstream":
		op.Value = histories.Encode(s.delivered[account])
	case outcome < 4:
		op.Type, op.Error = histories.Fail, []string{"key-in-use", "busy"}[s.IntN(2)]
		if s.wrong() {
			s.apply(op)
		}
	default:
		op.Value = histories.Encode(s.apply(op))
	}
	s.add(op)
}

// work lets the service do something by itself: it applies a late attempt, and drains the outbox of an account.
func (s *shop) work(account string) {
	if len(s.late) > 0 && s.IntN(2) == 0 {
		s.apply(s.late[0])
		s.late = s.late[1:]
	}
	for _, e := range s.effects[account] {
		if sent := slices.Contains(s.delivered[account], e.ID); sent == s.wrong() {
			s.delivered[account] = append(s.delivered[account], e.ID)
		}
	}
	switch all := s.effects[account]; {
	case !s.wrong():
	case s.IntN(3) == 0:
		s.delivered[account] = append(s.delivered[account], 99)
	case s.IntN(2) == 0:
		s.effects[account] = append(all, listed{98, account + "-9"})
	case len(all) > 0:
		s.effects[account] = all[1:]
	}
}

func shopHistory(t *testing.T, r *rand.Rand, wild int) histories.History {
	s := &shop{Rand: r, wild: wild, open: map[int]histories.Op{}, effects: map[string][]listed{}, delivered: map[string][]int{}}
	accounts, reads := []string{"k0", "k1"}, []string{"effects", "downstream"}[:1+r.IntN(2)]
	for range 4 + r.IntN(30) {
		client, account := r.IntN(3), accounts[r.IntN(2)]
		switch _, busy := s.open[client]; {
		case busy:
			s.finish(client)
		case r.IntN(5) == 0:
			s.begin(client, reads[r.IntN(len(reads))], account, false)
		case r.IntN(5) == 0:
			s.work(account)
		default:
			s.begin(client, "submit", account, false)
		}
	}
	for _, client := range slices.Sorted(maps.Keys(s.open)) {
		s.finish(client)
	}
	for round := range r.IntN(4) {
		overdue := round == 2
		if overdue { // a correct service has caught up
			s.late = nil
			s.work("k0")
			s.work("k1")
		}
		for _, account := range accounts {
			for _, f := range reads {
				s.begin(r.IntN(2), f, account, overdue)
				s.finish(slices.Collect(maps.Keys(s.open))[0])
				if r.IntN(2) == 0 {
					s.work(account)
				}
			}
		}
	}
	return checkertest.History(t, s.ops)
}

// A sighting is one thing that one op says about an effect.
type sighting struct {
	histories.Span
	f, account, key string
	id              int
	place           int // in the result of a read
}

// plainKinds returns the kinds of the anomalies of h, by comparing everything with everything.
func plainKinds(h histories.History) []string {
	var attempts, acks, listings, deliveries, overdue []sighting
	due := histories.Never
	for c := range h.Spans() {
		s := sighting{Span: c, f: h.F(c.Begin), account: string(h.Key(c.Begin)), key: decoded[listed](h.Value(c.Begin)).Key}
		if h.Ext(c.Begin, "overdue") != nil {
			if due = min(due, c.Begin); c.Outcome == histories.OK {
				overdue = append(overdue, s)
			}
		}
		if s.f == "submit" {
			attempts = append(attempts, s)
		}
		switch {
		case c.Outcome != histories.OK:
		case s.f == "submit":
			s.id = decoded[int](h.Value(c.End))
			acks = append(acks, s)
		case s.f == "effects":
			for i, e := range decoded[[]listed](h.Value(c.End)) {
				s.key, s.id, s.place = e.Key, e.ID, i
				listings = append(listings, s)
			}
		default:
			for s.place, s.id = range decoded[[]int](h.Value(c.End)) {
				deliveries = append(deliveries, s)
			}
		}
	}
	found, known := map[string]bool{}, slices.Concat(acks, listings)
	// count returns the number of sightings in the account of a that fit.
	count := func(all []sighting, a sighting, fits func(b sighting) bool) (n int) {
		for _, b := range all {
			if a.account == b.account && fits(b) {
				n++
			}
		}
		return n
	}
	some := func(all []sighting, a sighting, fits func(b sighting) bool) bool { return count(all, a, fits) > 0 }
	lackedBy := func(f string, all []sighting, a sighting, same func(b sighting) bool) bool {
		return a.End < due && some(overdue, a, func(read sighting) bool {
			return read.f == f && !some(all, a, func(b sighting) bool { return b.End == read.End && same(b) })
		})
	}
	note := func(kind string, holds bool) { found[kind] = found[kind] || holds }
	for _, a := range known {
		note("id-reused", some(known, a, func(b sighting) bool { return a.id == b.id && a.key != b.key }))
	}
	for _, a := range acks {
		sameKey := func(b sighting) bool { return a.key == b.key }
		note("different-reply", some(acks, a, func(b sighting) bool { return sameKey(b) && a.id != b.id }))
		onlyAnother := some(listings, a, func(b sighting) bool {
			return sameKey(b) && a.id != b.id && !some(listings, a, func(c sighting) bool { return sameKey(c) && c.id != b.id })
		})
		note("lost-acknowledged-effect", onlyAnother || lackedBy("effects", listings, a, sameKey))
	}
	for _, a := range listings {
		sameKey := func(b sighting) bool { return a.key == b.key }
		sent := func(b sighting) bool { return sameKey(b) && b.Begin < a.End }
		requested := some(attempts, a, sameKey)
		note("duplicate-effect", requested && some(listings, a, func(b sighting) bool {
			return sameKey(b) && (a.id != b.id || a.End == b.End && a.place != b.place)
		}))
		note("effect-from-nowhere", !some(attempts, a, sent))
		mayHaveWorked := func(b sighting) bool {
			return sent(b) && (b.Outcome != histories.Fail || h.Error(b.End) == "key-in-use")
		}
		note("failed-effect", some(attempts, a, sent) && !some(attempts, a, mayHaveWorked))
		acknowledged := some(acks, a, func(b sighting) bool { return sameKey(b) && b.End < due })
		note("ledger-changed", requested && !acknowledged && lackedBy("effects", listings, a, sameKey))
		note("undelivered-effect", lackedBy("downstream", deliveries, a, func(b sighting) bool { return a.id == b.id }))
	}
	for _, a := range deliveries {
		sameID := func(b sighting) bool { return a.id == b.id }
		copies := map[string]int{} // the most that a listing has of this id, by key
		for _, b := range listings {
			if b.account == a.account && sameID(b) {
				copies[b.key] = max(copies[b.key], count(listings, b, func(c sighting) bool { return c.End == b.End && c.key == b.key && sameID(c) }))
			}
		}
		effects := 0
		for _, n := range copies {
			effects += n
		}
		note("duplicate-delivery", count(deliveries, a, func(b sighting) bool { return a.End == b.End && sameID(b) }) > max(1, effects))
		note("delivery-from-nowhere", !some(known, a, sameID) && lackedBy("effects", listings, a, sameID))
	}
	maps.DeleteFunc(found, func(_ string, holds bool) bool { return !holds })
	return slices.Sorted(maps.Keys(found))
}

func TestAccountsAgreeWithThePlainChecker(t *testing.T) {
	seen := map[string]int{}
	checkertest.Random(t, 6000, func(t *testing.T, r *rand.Rand) {
		wild := []int{0, 6, 15, 40}[r.IntN(4)]
		h := shopHistory(t, r, wild)
		if h.Len() == 0 {
			return
		}
		res := Check(Options{}).Check(t.Context(), h)
		got, want := slices.Compact(slices.Sorted(slices.Values(checkertest.Kinds(res)))), plainKinds(h)
		if !slices.Equal(got, want) || wild == 0 && res.Verdict == checker.Invalid {
			t.Errorf("%s %v %s, want %v:\n%s", res.Verdict, got, res.Why, want, checkertest.ShowJSON(h))
		}
		for _, a := range res.Anomalies {
			checkertest.CheckAnomaly(t, res, a, h)
			seen[a.Kind]++
		}
		seen[res.Verdict.String()]++
	})
	all := strings.Fields(`valid invalid unknown vacuous duplicate-effect lost-acknowledged-effect failed-effect effect-from-nowhere
		ledger-changed id-reused different-reply duplicate-delivery undelivered-effect delivery-from-nowhere`)
	for _, name := range all {
		if seen[name] == 0 && checkertest.Many() {
			t.Errorf("no history has %s: %v", name, seen)
		}
	}
}

// No prefix of a history without anomalies has one, nor does the history with timeouts in place of answers.
func TestAccountsWithLessEvidence(t *testing.T) {
	checkertest.Random(t, 2000, func(t *testing.T, r *rand.Rand) {
		h := shopHistory(t, r, []int{0, 30}[r.IntN(2)])
		if h.Len() == 0 || Check(Options{}).Check(t.Context(), h).Verdict != checker.Valid {
			return
		}
		var ops []histories.Op
		for i := range 1 + r.IntN(h.Len()) {
			op := h.At(i)
			if op.Type != histories.Invoke && r.IntN(4) == 0 {
				op.Type, op.Value = histories.Info, h.Value(h.Pair(i))
			}
			ops = append(ops, op)
		}
		less := checkertest.History(t, ops)
		if res := Check(Options{}).Check(t.Context(), less); res.Verdict == checker.Invalid {
			t.Errorf("%s:\n%s", res.Anomalies[0].Why, checkertest.ShowJSON(less))
		}
	})
}

// calls returns the history of sequential calls on one account. Each has the form "F ARGUMENT RESULT". The
// argument of a submit is its idempotency key, and that of a read is - or overdue.
func calls(t *testing.T, all ...string) histories.History {
	var ops []histories.Op
	for i, call := range all {
		words := strings.Fields(call)
		op := histories.Op{Process: histories.Process(i), Type: histories.Invoke, F: words[0], Key: histories.Encode("k0")}
		done := op
		if words[1] == "overdue" {
			op.Ext = map[string]json.RawMessage{"overdue": json.RawMessage("true")}
		} else if words[1] != "-" {
			op.Value = checkertest.Raw(`{"idempotency-key":%q}`, words[1])
		}
		if done.Type, done.Value = histories.OK, json.RawMessage(words[2]); words[2] == "?" {
			done.Type, done.Value = histories.Info, op.Value
		}
		ops = append(ops, op, done)
	}
	return checkertest.History(t, ops)
}

func TestVerdictsOnAccounts(t *testing.T) {
	const a, ab = `[{"id":1,"idempotency-key":"a"}]`, `[{"id":1,"idempotency-key":"a"},{"id":2,"idempotency-key":"b"}]`
	twice := func(more ...string) []string { return append([]string{"submit a 1", "submit a 1"}, more...) }
	for _, c := range []struct {
		name  string
		calls []string
		want  checker.Verdict
		why   string
	}{
		{"an id may be a number or its text", []string{`submit a {"id":"1"}`, `submit a {"id":"1"}`, "effects - " + a, `downstream - ["1"]`}, checker.Valid, ""},
		{"no repeat", []string{"submit a 1", "effects - " + a}, checker.Vacuous, "no repeat"},
		{"the read precedes the repeat", []string{"submit a 1", "effects - " + a, "submit a 1"}, checker.Vacuous, "no read of effects"},
		{"no read downstream succeeds", twice("effects - "+a, "downstream - ?"), checker.Vacuous, "no read of downstream"},
		{"a delivery lags", twice("effects - "+a, "downstream - []"), checker.Unknown, "has not arrived downstream"},
		{"a listing lags", twice("effects - []"), checker.Unknown, "lacks the effect of"},
		{"an effect between the reads", twice("submit b ?", "effects - "+a, "downstream - [1,2]"), checker.Unknown, "lacks the effect 2"},
		{"it is listed later", twice("submit b ?", "effects - "+a, "downstream - [1,2]", "effects - "+ab), checker.Valid, ""},
		{"an effect among the overdue reads", twice("submit b ?", "effects overdue "+ab, "downstream overdue [1]"), checker.Unknown, "has not arrived"},
		{"a result without an id", []string{"submit a true"}, checker.Unknown, "op 1 (submit by 0): value true: want the id"},
		{"an attempt without a key", []string{"submit - 1"}, checker.Unknown, `op 0 (submit by 0): value null: want an invocation`},
		{"an effect without a key", twice(`effects - [{"id":1}]`), checker.Unknown, `the element {"id":1} is not an object with "id" and "idempotency-key"`},
		{"deliveries that are no list", twice(`downstream - 1`), checker.Unknown, "want a list"},
		{"another operation", twice("refund a 1"), checker.Unknown, `op 4 is "refund"`},
		{"other ids downstream", twice("effects - "+a, "downstream - [11,12,13,14,15,16,17,18,19,20]", "downstream overdue []"), checker.Unknown, "use the same ids"},
	} {
		if r := Check(Options{}).Check(t.Context(), calls(t, c.calls...)); r.Verdict != c.want || !strings.Contains(r.Why, c.why) {
			t.Errorf("%s: %s (%s), want %s (%s)", c.name, r.Verdict, r.Why, c.want, c.why)
		}
	}
	if r := Check(Options{Retention: 1}).Check(t.Context(), calls(t, twice("effects - "+a)...)); r.Verdict != checker.Unknown {
		t.Errorf("an option that does not apply: %s", r.Verdict)
	}
}
