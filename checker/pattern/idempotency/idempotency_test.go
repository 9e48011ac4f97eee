package idempotency

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

// service makes the history of a service that nearly follows the rules.
type service struct {
	*rand.Rand
	o       Options
	wild    int  // one in wild decisions is wrong; 0: none
	records bool // the service records what it does
	ops     []histories.Op
	now     int

	open   map[int]string // transfers under way, by client
	begun  map[string]int // requests under way or without an outcome, by key
	known  map[string]kept
	ledger []string
	money  [2]int
}

// kept is what the service knows about a key.
type kept struct {
	payload string
	reply   int    // ID of the transfer
	err     string // instead of a reply
	at      int
}

func (s *service) wrong() bool { return s.wild > 0 && s.IntN(s.wild) == 0 }

func (s *service) add(op histories.Op) {
	op.Time = histories.Time(s.now)
	s.ops = append(s.ops, op)
}

func (s *service) note(f, key, more string) {
	if s.records {
		s.add(histories.Op{Process: histories.Named("s"), Type: histories.Info, F: f, Value: checkertest.Raw(`{"key":%q%s}`, key, more)})
	}
}

// begin lets a client request a transfer, of which there are few different ones.
func (s *service) begin(client int) {
	key := fmt.Sprint("k", s.IntN(3))
	amount := 1 + int(key[1]-'0')
	if s.IntN(8) == 0 {
		amount = 4
	}
	value := fmt.Sprintf(`{"key":%q,"from":"a","to":"b","amount":%d}`, key, amount)
	s.add(histories.Op{Process: histories.Process(client), Type: histories.Invoke, F: "transfer", Value: checkertest.Raw("%s", value)})
	s.open[client] = value
	s.begun[key]++
}

// finish answers a client.
func (s *service) finish(client int) {
	value := s.open[client]
	delete(s.open, client)
	key, payload := value[8:10], value[12:]
	amount := int(payload[len(payload)-2] - '0')
	done := histories.Op{Process: histories.Process(client), Type: histories.Fail, F: "transfer", Value: checkertest.Raw("%s", value)}
	k, known := s.known[key]
	switch {
	case s.IntN(12) == 0:
		done.Error = histories.NotReceived
	case known && k.payload != payload && !s.wrong():
		done.Error = "conflict"
	case !known && s.begun[key] > 1 && s.IntN(2) == 0, s.wrong():
		done.Error = "in progress"
	case s.wrong():
		done.Error = []string{"internal error", "conflict"}[s.IntN(2)]
	case known && k.err != "" && !s.wrong():
		done.Error = k.err
	case !known && (s.money[0] < amount || s.IntN(5) == 0):
		s.note("execute", key, "")
		if done.Error = "busy"; s.money[0] < amount {
			done.Error = "overdrawn"
		}
		if s.o.Repeats {
			s.known[key] = kept{payload: payload, err: done.Error, at: s.now}
		}
	default:
		done.Type = histories.OK
		if !known || s.wrong() {
			k = kept{payload: payload, reply: len(s.ops), at: s.now}
			if s.wrong() {
				k.reply = 1
			}
			s.effect(key, payload, amount, k.reply)
			if s.wrong() {
				k.at += 1000 // the service does not forget it
			}
			s.known[key] = k
		}
		if s.wrong() {
			k.reply++
		}
		if s.wrong() {
			done.Type, done.Error = histories.Fail, "overdrawn"
		}
	}
	if done.Type == histories.OK {
		done.Ext = map[string]json.RawMessage{"reply": checkertest.Raw(`{"id":%d}`, k.reply)}
	}
	if s.begun[key]--; s.IntN(6) == 0 { // nobody hears of it
		done.Type, done.Error, done.Ext = histories.Info, "", nil
		s.begun[key]++
	}
	s.add(done)
}

// effect moves the money.
func (s *service) effect(key, payload string, amount, id int) {
	if s.wrong() {
		return
	}
	s.note("execute", key, "")
	s.note("effect", key, "")
	if s.wrong() {
		amount++
	}
	if s.wrong() {
		key = fmt.Sprint("k", s.IntN(3))
	}
	s.money[0] -= amount
	s.money[1] += amount
	s.ledger = append(s.ledger, fmt.Sprintf(`{"id":%d,"key":%q,%s`, id, key, payload))
}

// forget lets the service forget old keys.
func (s *service) forget() {
	for _, key := range slices.Sorted(maps.Keys(s.known)) {
		if age := s.now - s.known[key].at; s.o.Retention > 0 && (age > int(s.o.Retention) || s.wild > 0 && s.IntN(s.wild*s.wild) == 0) {
			delete(s.known, key)
			if s.IntN(2) == 0 {
				age = max(age, int(s.o.Retention)) // it believes that it is time
			}
			s.note("expire", key, fmt.Sprintf(`,"age":%d`, age))
		}
	}
}

// read lets a client read the ledger or the balances.
func (s *service) read() {
	op := histories.Op{Process: 9, Type: histories.OK, F: "ledger"}
	if s.IntN(2) == 0 {
		op.F, op.Ext = "balances", map[string]json.RawMessage{"entries": checkertest.Raw("%d", len(s.ledger))}
		if n := len(s.ledger); n > 0 && s.wrong() {
			op.Ext["entries"] = checkertest.Raw("%d", n-1)
		}
		if s.wrong() {
			s.money[s.IntN(2)] -= 60
		}
		op.Value = checkertest.Raw(`{"a":%d,"b":%d}`, s.money[0], s.money[1])
	} else {
		if n := len(s.ledger); n > 0 && s.wrong() {
			s.ledger = slices.Concat(s.ledger[:n-1], slices.Repeat(s.ledger[n-1:], s.IntN(3)))
		}
		op.Value = checkertest.Raw("[%s]", strings.Join(s.ledger, ","))
	}
	if n := len(s.ops); n > 0 && s.ops[n-1].Process != op.Process && s.IntN(3) == 0 { // the read began before the latest op
		invoked := op
		invoked.Type, invoked.Value, invoked.Ext = histories.Invoke, nil, nil
		invoked.Time = s.ops[len(s.ops)-1].Time
		s.ops = slices.Insert(s.ops, len(s.ops)-1, invoked)
	}
	s.add(op)
}

// history returns the ops of some clients.
func (s *service) history() []histories.Op {
	s.open, s.begun, s.known, s.money = map[int]string{}, map[string]int{}, map[string]kept{}, [2]int{int(s.o.Opening), int(s.o.Opening)}
	for range 5 + s.IntN(25) {
		s.now += s.IntN(30)
		switch client := s.IntN(4); {
		case s.IntN(8) == 0:
			s.read()
		case s.records && s.IntN(20) == 0:
			s.add(histories.Op{Process: histories.Named("s"), Type: histories.Info, F: histories.CrashRecord})
			s.now += s.IntN(200)
			s.add(histories.Op{Process: histories.Named("s"), Type: histories.Info, F: histories.RestartRecord})
		case s.open[client] == "":
			s.begin(client)
		default:
			s.finish(client)
		}
		s.forget()
	}
	return s.ops
}

func TestAgreesWithDefinition(t *testing.T) {
	seen := map[string]int{}
	checkertest.Random(t, 4000, func(t *testing.T, r *rand.Rand) {
		s := service{Rand: r, records: r.IntN(2) == 0, wild: []int{0, 8, 20}[r.IntN(3)], o: Options{Initial: 12, Opening: 6, Errors: []string{"overdrawn", "busy"}, Overdrawn: "overdrawn", Repeats: r.IntN(2) == 0, Takeover: 40, Sweep: 30}}
		if r.IntN(2) == 0 {
			s.o.Retention = time.Duration(50 + r.IntN(150))
		}
		b := histories.Builder{Compact: true}
		for _, op := range s.history() {
			if err := b.Add(op); err != nil {
				t.Fatal(err)
			}
		}
		h := b.History()
		res := Check(s.o).Check(t.Context(), h)
		if res.Verdict == checker.Unknown {
			t.Fatalf("%v %s%s", res.Verdict, res.Why, checkertest.ShowJSON(h))
		}
		for _, a := range slices.Concat(res.Anomalies, res.Permitted) {
			checkertest.CheckAnomaly(t, res, a, h)
		}
		want := newPlain(h, s.o).kinds()
		maps.DeleteFunc(want, func(_ string, is bool) bool { return !is })
		for kind := range want {
			seen[kind]++
		}
		if got := checkertest.KindsOf(slices.Concat(res.Anomalies, res.Permitted)); !slices.Equal(got, slices.Sorted(maps.Keys(want))) {
			t.Fatalf("%+v: found %v, want %v%s", s.o, got, slices.Sorted(maps.Keys(want)), checkertest.ShowJSON(h))
		}
		delete(want, "duplicate-after-retention")
		delete(want, "stuck-in-progress") // this service executes no request that another has abandoned
		if s.o.Repeats {
			delete(want, "cached-error")
		}
		if s.wild == 0 && len(want) > 0 {
			t.Fatalf("%+v: a service that follows the rules breaks them: %v%s", s.o, want, checkertest.ShowJSON(h))
		}
	})
	// A golden history shows misclassified. Only real systems have deliveries: see TestAccountsAgreeWithThePlainChecker.
	elsewhere := []string{"misclassified", "duplicate-delivery", "undelivered-effect", "delivery-from-nowhere"}
	if all := len(declare().Kinds) - len(elsewhere); checkertest.Many() && len(seen) != all {
		t.Errorf("%d kinds of anomalies were seen, want %d: %v", len(seen), all, seen)
	}
}
