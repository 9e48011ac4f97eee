package all

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

func (s subject) limited(limit time.Duration) subject {
	s.MaxOutage = &limit
	return s
}

// behindOneAddress returns the target of a user's system with the only node n1.
func behindOneAddress() targets.Target {
	s := anySystem().System(targets.Params{})
	s.Nodes = s.Nodes[:1]
	return realsystem.OfSystem(s)
}

func TestLoadGoesOnUntilALimitedOutageHasEnded(t *testing.T) {
	down := behaviour{answer: answering(histories.Fail, "no quorum", func(op histories.Op) bool {
		return 5*time.Second < op.Time.Duration() && op.Time.Duration() < 9*time.Second
	})}
	for limit, want := range map[time.Duration]checker.Verdict{3 * time.Second: checker.Invalid, 5 * time.Second: checker.Valid} {
		s := subjectOf(anySystem(), "register", "", 1).limited(limit)
		s.Recovery = 4 * time.Second
		if o := s.run(t, down); o.Verdict != want {
			t.Errorf("limit %v: %v", limit, o)
		}
	}
}

func TestEveryWorkloadShowsAnOutageOfEffects(t *testing.T) {
	eachSubject(t, func(t *testing.T, s subject) {
		s = s.limited(1500 * time.Millisecond)
		if o := s.run(t, behaviour{}); o.Verdict != checker.Valid && !o.has("long-outage") || o.has("long-outage") && s.target.Name == anySystem().Name {
			t.Errorf("a correct store: %v", o)
		}
		if s.target.Name != anySystem().Name {
			return
		}
		noCommits := func(op histories.Op) bool {
			return midway < op.Time && op.Time < midway.Add(2500*time.Millisecond) && !gen.ReadOnly(op) && op.F != "dequeue"
		}
		if o := s.run(t, behaviour{answer: answering(histories.Fail, "no quorum", noCommits)}); !o.has("long-outage") {
			t.Error(o)
		}
	})
}

func TestRefusalsWithoutGroundsAreAnOutage(t *testing.T) {
	for _, c := range []struct{ workload, f, err string }{{"lock", "acquire", "held"}, {"kafka-txn", "txn", "aborted"}, {"idempotency", "submit", "key-in-use"}} {
		refuses := func(op histories.Op) bool {
			return op.F == c.f && !gen.ReadOnly(op) && midway < op.Time && op.Time < midway.Add(2500*time.Millisecond)
		}
		s := subjectOf(anySystem(), c.workload, "", 1).limited(1500 * time.Millisecond)
		if o := s.run(t, behaviour{answer: answering(histories.Fail, c.err, refuses)}); !o.has("long-outage") {
			t.Errorf("%s: %v", c.workload, o)
		}
	}
}

// A drillWorld has connections that hang from the fault on. Those of later processes hang only until it has lasted for outage.
type drillWorld struct {
	*world
	outage time.Duration
	hang   time.Duration // after which an old connection succeeds; 0: it times out
	fault  histories.Time
	old    map[histories.Process]bool
}

func (w *drillWorld) Invoke(op histories.Op) {
	if op.F == histories.Inject {
		w.fault = w.now
	}
	if op.Process.Client() && w.outage > 0 && (w.fault == 0 || w.now < w.fault.Add(w.outage)) {
		w.old[op.Process] = true
	}
	switch {
	case w.fault == 0 || !w.old[op.Process]:
		w.world.Invoke(op)
	case w.hang > 0:
		delete(w.old, op.Process)
		w.after(w.hang, func() { w.world.Invoke(op) })
	default:
		op.Type, op.Error = histories.Info, "timeout"
		w.after(w.timeout, func() { w.ready = append(w.ready, op) })
	}
}

// drill performs a drill of s behind one address, with the limit 1 s.
func (s subject) drill(t *testing.T, w drillWorld, b behaviour) outcome {
	sys, place := behindOneAddress().System(targets.Params{}), run.Place{Name: "external", External: true, Timeout: time.Second, Interval: time.Second}
	sys.Nodes[0].Address = "store:1"
	s = s.limited(time.Second)
	s.Services = []string{"store"}
	s.World, s.Drill, s.Timeout, s.Recovery = place.Name, &store.Drill{Fault: "fail over"}, 3*time.Second, time.Second
	tr, err := run.NewTrial(realsystem.OfSystem(sys), s.Manifest, nil, place)
	if err != nil {
		t.Fatal(err)
	}
	w.world = &world{serve: services[s.Workload], nodes: tr.Nodes, timeout: s.Timeout, rand: rand.New(rand.NewPCG(s.Seed, 0)), replicas: map[string]replica{"n1": {}}}
	w.behaviour, w.old = b, map[histories.Process]bool{}
	if b.service != nil {
		w.serve = b.service
	}
	if b.replica != nil {
		w.nodes, w.replicas["n2"] = []string{"n1", "n2"}, replica{}
	}
	return perform(t, tr, &w)
}

func TestOldConnectionsThatHangAreNoOutage(t *testing.T) {
	eachSubject(t, func(t *testing.T, s subject) {
		if s.target.Name != anySystem().Name || s.Variants != nil {
			return
		}
		s.Clients = 2
		for _, hang := range []time.Duration{0, 2500 * time.Millisecond} {
			if o := s.drill(t, drillWorld{outage: 200 * time.Millisecond, hang: hang}, behaviour{}); o.Verdict != checker.Valid {
				t.Errorf("a brief failover, after which old connections hang for %v: %v", hang, o)
			}
			if o := s.drill(t, drillWorld{outage: 1500 * time.Millisecond, hang: hang}, behaviour{}); !o.has("long-outage") {
				t.Errorf("a long failover, after which old connections hang for %v: %v", hang, o)
			}
		}
	})
}

// shardsOf returns the shards to which op writes, in a store with that many.
func shardsOf(op histories.Op, shards int) map[int]bool {
	written := map[int]bool{}
	for _, key := range kinds.Keys(op.F, op.Key, op.Value, true) {
		n, _ := strconv.Atoi(strings.Trim(key, `"k`))
		if !gen.ReadOnly(op) {
			written[n%shards] = true
		}
	}
	return written
}

func TestOutageOfASmallPartIsFoundAtALowRate(t *testing.T) {
	short.Skip(t, "many whole runs")
	inShard := func(op histories.Op) bool { return shardsOf(op, 4)[1] }
	for _, c := range []struct {
		workload, keys, f string
		rate              float64
		variants          []string
	}{
		{"register", "uniform:16", "write", 30, nil}, {"cas", "", "cas", 50, nil}, {"bank", "", "transfer", 30, nil}, {"list-append", "", "txn", 50, nil},
		{"rw-register", "", "txn", 100, nil}, {"long-fork", "", "txn", 50, nil}, {"register", "", "write", 50, []string{"write-once"}},
		{"register", "", "write", 50, []string{"many-keys"}},
	} {
		for seed := range uint64(20) {
			r := rand.New(rand.NewPCG(seed, 5))
			for name, store := range map[string]struct {
				length time.Duration
				fails  func(histories.Op) bool
			}{
				"long": {3 * time.Second, inShard}, "brief": {900 * time.Millisecond, inShard},
				"flaky": {3 * time.Second, func(histories.Op) bool { return r.IntN(5) == 0 }},
			} {
				s := subjectOf(anySystem(), c.workload, "", seed+1)
				s.Keys, s.Rate, s.Clients, s.Variants = c.keys, c.rate, 3, c.variants
				o := s.drill(t, drillWorld{}, behaviour{answer: answering(histories.Fail, "read-only", func(op histories.Op) bool {
					since := op.Time.Duration() - 2*time.Second
					return op.F == c.f && !gen.ReadOnly(op) && 0 < since && since < store.length && store.fails(op)
				})})
				if (o.Verdict == checker.Valid) == (name == "long") {
					t.Errorf("%v, %s: %v", c, name, o)
				}
			}
		}
	}
}

func TestOutageOfMostOfManyKeysIsFound(t *testing.T) {
	for seed := range short.Seeds(10) {
		s := subjectOf(anySystem(), "cas", "", seed+1)
		s.Rate, s.Clients, s.Variants = 100, 3, []string{variant.ManyKeys}
		o := s.drill(t, drillWorld{}, behaviour{answer: answering(histories.Fail, "read-only", func(op histories.Op) bool {
			since := op.Time.Duration() - 2*time.Second
			return 0 < since && since < 3*time.Second && !gen.ReadOnly(op) && !shardsOf(op, 8)[0]
		})})
		if o.Verdict == checker.Valid {
			t.Error(o)
		}
	}
}

func TestOutageOfLargeWritesIsFound(t *testing.T) {
	for seed := range short.Seeds(20) {
		for length, long := range map[time.Duration]bool{900 * time.Millisecond: false, 3 * time.Second: true} {
			s := subjectOf(anySystem(), "register", "", seed+1)
			s.Rate, s.Clients, s.Variants = 100, 3, []string{variant.LargeValues}
			o := s.drill(t, drillWorld{}, behaviour{answer: answering(histories.Fail, "no space", func(op histories.Op) bool {
				since := op.Time.Duration() - 2*time.Second
				return 0 < since && since < length && len(op.Value) > 1000
			})})
			if o.has("long-outage") != long {
				t.Errorf("for %v: %v", length, o)
			}
		}
	}
}

func TestMessagesThatAreWithheldAreAnOutage(t *testing.T) {
	for _, workload := range []string{"queue", "kafka", "kafka-txn", "watch"} {
		for _, length := range []time.Duration{500 * time.Millisecond, 3 * time.Second} {
			withholding := func(tx *transaction, op histories.Op) any {
				switch since := tx.now.Duration() - 2*time.Second; {
				case since < 0 || since > length || op.F == "enqueue" || op.F == "write" || op.F == "read":
					return services[workload](tx, op)
				case op.F == "watch":
					return raw("[]")
				case op.F == "dequeue":
					return raw("null")
				}
				result := services[workload](tx, op)
				if _, aborted := result.(system.NoEffect); aborted {
					return result
				}
				steps := as[[][]any](histories.Encode(result))
				for _, step := range steps {
					if step[0] == "poll" {
						step[2] = []any{}
					}
				}
				return steps
			}
			s := subjectOf(anySystem(), workload, "", 1)
			s.Rate = 150
			if o := s.drill(t, drillWorld{}, behaviour{service: withholding}); o.has("long-outage") != (length > time.Second) {
				t.Errorf("%s, for %v: %v", workload, length, o)
			}
		}
	}
}

func TestMessagesThatAlwaysLagAreNoOutage(t *testing.T) {
	for seed := range short.Seeds(20) {
		for _, lag := range []time.Duration{700 * time.Millisecond, 1300 * time.Millisecond, 2500 * time.Millisecond} {
			s := subjectOf(anySystem(), "kafka", "", seed+1)
			s.Rate, s.TimeLimit = []float64{10, 50}[seed%2], 12*time.Second
			b := behaviour{lag: lag, replica: func(op histories.Op) string { return map[bool]string{true: "n2", false: "n1"}[op.F == "poll"] }}
			if o := s.drill(t, drillWorld{}, b); o.has("long-outage") {
				t.Errorf("lag %v: %v", lag, o)
			}
		}
	}
}

func TestPartThatIsNeverServedAgainIsNotValid(t *testing.T) {
	for _, c := range []struct{ workload, keys, part, err string }{
		{"register", "uniform:32", `"k27"`, "read-only"},
		{"kafka", "", `["send",1,`, string(system.NotLeader)},
		{"kafka-txn", "", `["send",1,`, string(system.NotLeader)},
	} {
		for seed := range uint64(3) {
			s := subjectOf(anySystem(), c.workload, "", seed+1)
			s.Keys, s.Rate = c.keys, 150
			stuck := func(op histories.Op) bool {
				return op.Time > midway && !gen.ReadOnly(op) && (string(op.Key) == c.part || strings.Contains(string(op.Value), c.part))
			}
			if o := s.run(t, behaviour{answer: answering(histories.Fail, c.err, stuck)}); o.Verdict == checker.Valid || o.Verdict == checker.Vacuous {
				t.Errorf("%s: %v", c.workload, o)
			}
		}
	}
}

// The last writes go to a few new keys, which may all belong to other shards.
func TestShardOfKeysThatAreWrittenOnceMustRecover(t *testing.T) {
	short.Skip(t, "many whole runs")
	for workload, variants := range map[string][]string{"register": {variant.WriteOnce}, "long-fork": nil} {
		for seed := range uint64(8) {
			for end, want := range map[histories.Time]checker.Verdict{cured: checker.Valid, histories.Time(time.Hour): checker.Unknown} {
				s := subjectOf(anySystem(), workload, "", seed+1)
				s.Variants, s.Rate = variants, 150
				stuck := func(op histories.Op) bool { return killed < op.Time && op.Time < end && shardsOf(op, 16)[int(seed)] }
				if o := s.run(t, behaviour{answer: answering([]histories.Type{histories.Fail, histories.Info}[seed%2], "disk full", stuck)}); o.Verdict != want {
					t.Errorf("%s, out until %v: %v", workload, end, o)
				}
			}
		}
	}
}

func TestOutageOfWritesAcrossShardsIsFound(t *testing.T) {
	short.Skip(t, "many whole runs")
	for _, c := range []struct {
		workload string
		shards   int
	}{{"list-append", 2}, {"list-append", 1000}, {"bank", 2}} {
		for seed := range uint64(10) {
			for length, long := range map[time.Duration]bool{900 * time.Millisecond: false, 3 * time.Second: true} {
				s := subjectOf(anySystem(), c.workload, "", seed+1)
				s.Rate, s.Clients = 100, 3
				o := s.drill(t, drillWorld{}, behaviour{answer: answering(histories.Fail, "no coordinator", func(op histories.Op) bool {
					since := op.Time.Duration() - 2*time.Second
					return 0 < since && since < length && len(shardsOf(op, c.shards)) > 1
				})})
				if (o.Verdict == checker.Valid) == long {
					t.Errorf("%v, for %v: %v", c, length, o)
				}
			}
		}
	}
}

func TestOutageOfOneDirectionOrOfPrefixesIsFound(t *testing.T) {
	during := func(at histories.Time, length time.Duration) bool {
		return 2*time.Second < at.Duration() && at.Duration() < 2*time.Second+length
	}
	for seed := range short.Seeds(10) {
		for length, long := range map[time.Duration]bool{900 * time.Millisecond: false, 3 * time.Second: true} {
			s := subjectOf(anySystem(), "bank", "", seed+1)
			s.Rate, s.Clients = 100, 3
			debits := func(op histories.Op) bool {
				return during(op.Time, length) && strings.Contains(string(op.Value), `"from":1,`)
			}
			if o := s.drill(t, drillWorld{}, behaviour{answer: answering(histories.Fail, "frozen", debits)}); (o.Verdict == checker.Valid) == long {
				t.Errorf("no debits for %v: %v", length, o)
			}
			s = subjectOf(anySystem(), "watch", "", seed+1)
			s.Rate, s.Clients, s.Variants = 100, 6, []string{variant.PrefixWatches}
			stalling := func(tx *transaction, op histories.Op) any {
				if during(tx.now, length) && strings.Contains(string(op.Value), `"prefix"`) {
					return raw("[]")
				}
				return services["watch"](tx, op)
			}
			if o := s.drill(t, drillWorld{}, behaviour{service: stalling}); (o.Verdict == checker.Valid) == long {
				t.Errorf("no events of prefixes for %v: %v", length, o)
			}
		}
	}
}

// No checker knows these classes of requests.
func TestOutageOfAnUnnamedClassIsNotValid(t *testing.T) {
	for name, c := range map[string]struct {
		workload string
		variants []string
		fails    func(histories.Op) bool
	}{
		"large writes in a shard":             {"register", []string{variant.ManyKeys, variant.LargeValues}, func(op histories.Op) bool { return len(op.Value) > 700 && shardsOf(op, 4)[1] }},
		"large writes of new keys in a shard": {"register", []string{variant.WriteOnce, variant.LargeValues}, func(op histories.Op) bool { return len(op.Value) > 700 && shardsOf(op, 4)[1] }},
		"small enqueues":                      {"queue", []string{variant.LargeValues}, func(op histories.Op) bool { return op.F == "enqueue" && len(op.Value) < 300 }},
		"upgrades of read locks in a shard": {"list-append", nil, func(op histories.Op) bool {
			return slices.ContainsFunc(kinds.Keys(op.F, op.Key, op.Value, true), func(key string) bool {
				return strings.ContainsAny(key[len(key)-1:], "13579") && strings.Contains(string(op.Value), `["r",`+key+",")
			})
		}},
		"long transactions": {"rw-register", nil, func(op histories.Op) bool { return !gen.ReadOnly(op) && len(as[[]any](op.Value)) > 3 }},
		"large transfers":   {"bank", nil, func(op histories.Op) bool { return op.F == "transfer" && as[map[string]int](op.Value)["amount"] > 80 }},
		"deletes in a shard": {"register", []string{variant.Deletes}, func(op histories.Op) bool {
			return op.F == "delete" && shardsOf(op, 2)[1]
		}},
		"releases of a lock": {"lock", nil, func(op histories.Op) bool { return op.F == "release" && shardsOf(op, 2)[1] }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			undecided := 0
			for seed := range short.Seeds(20) {
				r := rand.New(rand.NewPCG(seed, 8))
				for kind, store := range map[string]struct {
					length time.Duration
					fails  func(histories.Op) bool
				}{
					"long": {3 * time.Second, c.fails}, "brief": {800 * time.Millisecond, c.fails},
					"flaky": {4 * time.Second, func(histories.Op) bool { return r.IntN(5+30*int(seed%3)) == 0 }},
					"each shard in turn": {4 * time.Second, func(op histories.Op) bool {
						since := op.Time.Duration() - 2*time.Second
						return since%time.Second < 600*time.Millisecond && shardsOf(op, 4)[int(since/time.Second)]
					}},
				} {
					s := subjectOf(anySystem(), c.workload, "", seed+1)
					s.Rate, s.Clients, s.Variants = 100, 3, c.variants
					o := s.drill(t, drillWorld{}, behaviour{answer: answering(histories.Fail, "read-only", func(op histories.Op) bool {
						since := op.Time.Duration() - 2*time.Second
						return 0 < since && since < store.length && store.fails(op)
					})})
					// A transaction may fail at two shards in turn, and its retry may miss the gap between them. One run in twenty may lack a verdict.
					if kind == "each shard in turn" && o.Verdict == checker.Unknown && undecided == 0 {
						undecided++
					} else if (o.Verdict == checker.Valid) == (kind == "long") {
						t.Errorf("%s: %v", kind, o)
					}
				}
			}
		})
	}
}

func TestKeysThatAreWrittenAgainAfterTimeoutsStayValid(t *testing.T) {
	for workload, variants := range map[string][]string{"register": {variant.WriteOnce, variant.LargeValues}, "long-fork": nil} {
		for seed := range short.Seeds(20) {
			s, r := subjectOf(anySystem(), workload, "", seed+1), rand.New(rand.NewPCG(seed, 6))
			s.Rate, s.Clients, s.Variants = 100, 20, variants
			timesOut := func(op histories.Op) bool {
				return !gen.ReadOnly(op) && op.Time.Duration() < 2500*time.Millisecond && r.IntN(20) == 0
			}
			o := s.drill(t, drillWorld{}, behaviour{answer: answering(histories.Info, "timeout", timesOut)})
			if o.Verdict != checker.Valid {
				t.Errorf("%s: %v", workload, o)
			}
			written := map[string]bool{}
			for _, op := range o.history.All() {
				if op.Type != histories.OK || !op.Process.Client() || gen.ReadOnly(op) || op.Time.Duration() > 2500*time.Millisecond {
					continue
				}
				key := kinds.Keys(op.F, op.Key, op.Value, true)[0]
				if written[key] {
					t.Errorf("%s, seed %d: op %d overwrites an acknowledged value", workload, seed+1, op.Index)
				}
				written[key] = true
			}
		}
	}
}

// A compare-and-set pads its expected value to the size that belongs to its key.
func TestFollowUpsKeepTheSizesOfValues(t *testing.T) {
	for seed := range short.Seeds(20) {
		s, r := subjectOf(anySystem(), "cas", "", seed+1), rand.New(rand.NewPCG(seed, 7))
		s.Rate, s.Clients, s.Variants = 300, 3, []string{variant.ManyKeys, variant.LargeValues}
		flaky := func(op histories.Op) bool {
			return op.F == "write" && op.Time.Duration() < 5*time.Second && r.IntN(5) == 0
		}
		if o := s.drill(t, drillWorld{}, behaviour{answer: answering(histories.Fail, "busy", flaky)}); o.Verdict != checker.Valid {
			t.Error(o)
		}
	}
}

func TestEachClientGetsAFinalRead(t *testing.T) {
	const clients = 10
	s := subjectOf(behindOneAddress(), "bank", "", 1)
	s.Clients = clients
	h, readers := s.run(t, behaviour{faultless: true}).history, map[histories.Process]bool{}
	for _, op := range h.All() {
		if op.Ext[catchup.Confirms] != nil {
			readers[op.Process%clients] = true
		}
	}
	if len(readers) != clients {
		t.Errorf("only the clients %v have confirmed the final read", readers)
	}
}

func TestOneLuckyReadHidesNoReplica(t *testing.T) {
	for _, c := range []struct{ workload, model, only string }{
		{"eventual-set", "", ""}, {"list-append", "serializable", ""}, {"bank", "", ""}, {"long-fork", "", ""}, {"jobs", "", ""}, {"jobs", "exactly-once", ""},
		{"idempotency", "", ""}, {"kafka", "", ""}, {"kafka-txn", "", ""}, {"watch", "", "read"}, {"watch", "", "watch"},
	} {
		for seed := range short.Seeds(8) {
			for _, stops := range []bool{false, true} {
				s, r := subjectOf(behindOneAddress(), c.workload, c.model, seed+1), rand.New(rand.NewPCG(seed, 4))
				s.Recovery = []time.Duration{0, 2 * time.Second}[seed%2]
				b := behaviour{faultless: true, lag: []time.Duration{50 * time.Millisecond, 1500 * time.Millisecond}[seed/2%2], replica: func(op histories.Op) string {
					if returnsData(op) && (c.only == "" || op.F == c.only) {
						return []string{"n1", "n2", "n3"}[r.IntN(3)]
					}
					return "n1"
				}}
				if stops {
					b.loses = losing(midway, toN3).loses
				}
				tr, w := s.prepare(t, b)
				w.nodes, w.replicas["n2"], w.replicas["n3"] = []string{"n1", "n2", "n3"}, replica{}, replica{}
				if o := perform(t, tr, w); (o.Verdict == checker.Valid) == stops {
					t.Errorf("%v, a replica stops: %t: %v", c, stops, o)
				}
			}
		}
	}
}

// The final reads cannot tell this store from one that orders concurrent writes in its own way.
func TestOverdueReadsThatProveNothingAreFollowedByTestRequests(t *testing.T) {
	dropping := func(tx *transaction, op histories.Op) any {
		if tx.now > histories.Time(5800*time.Millisecond) && op.F == "write" && op.Node == "n3" && len(tx.data[string(op.Key)]) > 0 {
			return nil
		}
		return serveRegisters(tx, op)
	}
	for seed := range uint64(8) {
		if o := subjectOf(anySystem(), "register", "monotonic-reads", seed+1).run(t, behaviour{service: dropping}); !o.standsStill() {
			t.Error(o)
		}
	}
}
