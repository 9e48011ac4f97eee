package verdict

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/health"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/reason"
	"github.com/torture-harness/torture/internal/checker/recovery"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/internal/histories/loadend"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
)

// call returns an invocation and its completion.
func call(op histories.Op, outcome histories.Type, err string) []histories.Op {
	done := op
	op.Type, done.Type, done.Error = histories.Invoke, outcome, err
	return []histories.Op{op, done}
}

// step returns an injection or a heal. evidence has further members of its value.
func step(f, kind string, verified bool, evidence string) []histories.Op {
	value := fmt.Sprintf(`{"id":"%s-1","kind":%[1]q,"targets":["n1"],"verified":%v%s}`, kind, verified, evidence)
	op := histories.Op{Process: histories.Named("nemesis/" + kind), F: f, Value: json.RawMessage(value)}
	if verified {
		return call(op, histories.OK, "")
	}
	return call(op, histories.Info, "some error")
}

// enqueueThenCanary returns an enqueue of 7 into k0, and the record of a canary that dequeues.
func enqueueThenCanary(queue string, dequeued int) [][]histories.Op {
	request := recovery.Request{F: "dequeue", Outcome: "ok", Dequeued: histories.Encode(dequeued)}
	return [][]histories.Op{
		call(histories.Op{F: "enqueue", Node: "n1", Key: histories.Encode("k0"), Value: histories.Encode(7)}, histories.OK, ""),
		{{Process: histories.World, Type: histories.Info, F: recovery.CanaryRecord, Key: histories.Encode(queue), Value: histories.Encode(request)}},
	}
}

// finds returns a checker that reports anomalies of a kind at these ops. Only lost-object and stale-read are not timely.
func finds(name, kind string, flag fact.Flag, ops ...int) checker.Checker {
	return checker.Func(func(context.Context, histories.History) checker.Result {
		f := checker.Find(checker.Declaration{Name: name, Kinds: []string{kind}, Timely: []string{"no-recovery"}})
		for _, op := range ops {
			if flag != "" {
				f.With(flag.Holds())
			}
			f.Addf(kind, []int{op}, "op %d failed (Lock wait timeout exceeded; try restarting transaction)", op)
		}
		return f.Result()
	})
}

// An example is a run whose verdict a rule decides, or must leave alone.
type example struct {
	name     string
	c        Circumstances
	state    store.State
	ops      [][]histories.Op // one a second
	workload checker.Checker
	health   checker.Checker
	whole    string // the name of the result, if not run

	want checker.Verdict
	rule string // the first rule that changes the result; "" for none
	says string // a part of the reasons, the anomalies or the unchecked properties
}

// unproven returns a checker that finds every history valid, without a proof.
func unproven(stats map[string]any) checker.Checker {
	return checker.Func(func(context.Context, histories.History) checker.Result {
		return checker.Result{Checker: "search", Verdict: checker.Valid, Unproven: "out of budget", Stats: stats}
	})
}

func examples() []example {
	load := histories.Encode(histories.Load{Ready: 40, Processors: 2, For: 20 * time.Second})
	busy := []histories.Op{{Process: histories.World, Type: histories.Info, F: histories.LoadRecord, Value: load}}
	read := call(histories.Op{F: "read", Node: "n1"}, histories.OK, "")
	final := call(histories.Op{F: "read", Node: "n2", Final: true}, histories.Fail, "down")
	reads := slices.Repeat(read, 40)
	stuck, stats := finds("recovery", "no-recovery", "", 0), health.Stats(health.StatsOptions{})
	const unseen = `,"checks":[{"node":"n1","got":"exited with code 1"},{"node":"n2","ok":true}]`
	real, external := Circumstances{RealTime: true}, Circumstances{External: true, Manifest: store.Manifest{Rate: 100}}
	underKill := Circumstances{Permits: []targets.Permit{{Anomaly: "stale-read", Under: []nemesis.Kind{nemesis.Kill}}}}
	killed := [][]histories.Op{read, step(histories.Inject, "kill", true, `,"checks":[{"node":"n1","ok":true}]`), reads}
	removal := [][]histories.Op{step(histories.Inject, "membership", false, unseen), busy, step(histories.Cure, "membership", true, ""), read}
	system := Circumstances{Nodes: []string{"n1"}, Manifest: store.Manifest{System: true}}
	reread := histories.Op{F: "read", Node: "n1", Final: true}
	rereads := [][]histories.Op{read, call(catchup.With(reread, catchup.Overdue, false), histories.OK, ""), call(catchup.With(reread, catchup.Overdue, true), histories.OK, "")}
	ended := [][]histories.Op{read, {{Process: histories.World, Type: histories.Info, F: loadend.Record, Value: histories.Encode("lost")}}}
	noKill := health.Stats(health.StatsOptions{Faults: []string{"kill"}})
	idle := checker.Func(func(context.Context, histories.History) checker.Result { return checker.Result{Verdict: checker.Valid} })
	var late []int
	for op := 4; op < 80; op++ {
		late = append(late, op)
	}
	queue := Circumstances{Nodes: []string{"n1"}, Manifest: store.Manifest{System: true, Workload: "queue"}}
	return []example{
		{name: "after the fault", c: underKill, ops: killed, workload: finds("work", "stale-read", "", late...), want: checker.Valid, rule: "permitted"},
		{name: "before the fault", c: underKill, ops: killed, workload: finds("work", "stale-read", "", 1), want: checker.Invalid},
		{name: "not of the workload", c: underKill, ops: killed, health: finds("other", "stale-read", "", 5), want: checker.Invalid},
		{name: "impatient clients", c: Circumstances{RoundTrips: time.Second, NodeTimeout: time.Minute}, health: stuck, want: checker.Vacuous, rule: "short-timeout", says: "raise --timeout"},
		{name: "impatient nodes", c: Circumstances{RoundTrips: time.Second, Manifest: store.Manifest{Timeout: time.Minute}}, health: stuck, want: checker.Vacuous, rule: "short-timeout", says: "raise these timeouts"},
		{name: "interrupted early", c: Circumstances{FinalTimeout: time.Minute}, state: store.Interrupted, ops: [][]histories.Op{final}, health: stuck, want: checker.Unknown, rule: "early-end"},
		{name: "interrupted late", c: Circumstances{FinalTimeout: time.Minute}, state: store.Interrupted, ops: [][]histories.Op{final, reads}, health: stuck, want: checker.Invalid},
		{name: "partly served", c: external, health: finds("service", "no-recovery", fact.PartlyServed, 0), want: checker.Unknown, rule: RateLimit, says: "lower --rate"},
		{name: "not served", c: external, health: stuck, want: checker.Unknown, rule: "external"},
		{name: "an object is gone", c: external, health: finds("recovery", "lost-object", "", 0), want: checker.Invalid},
		{name: "still running", c: Circumstances{Ongoing: true}, health: stuck, want: checker.Unknown, rule: "ongoing"},
		{name: "the load ended for a violation", c: real, ops: ended, workload: finds("work", "lost", "", 1), health: noKill, want: checker.Invalid, rule: "load-ended"},
		{name: "a search gave up", workload: unproven(nil), want: checker.Unknown, rule: "unproven", says: "out of budget"},
		{name: "the user needs no proof", workload: unproven(map[string]any{reason.WaivedStat: true}), want: checker.Valid},
		{name: "nothing else is amiss", c: real, ops: ended, want: checker.Vacuous, rule: "violation-gone"},
		{name: "the file of such a run", c: Circumstances{File: true}, ops: ended, want: checker.Vacuous, rule: "violation-gone"},
		{name: "the violation is gone", c: real, ops: ended, health: noKill, want: checker.Vacuous, says: "no kill fault was injected"},
		{name: "overloaded", c: real, ops: [][]histories.Op{read, busy}, health: stuck, want: checker.Unknown, rule: "overload"},
		{name: "the seventeenth outlasts the overload", c: real, ops: [][]histories.Op{slices.Repeat(read, 10), busy, slices.Repeat(read, 10)},
			health: finds("recovery", "no-recovery", "", append(late[:checker.CasesMax:checker.CasesMax], 40)...), want: checker.Invalid, rule: "overload", says: "op 40"},
		{name: "a removal under load", c: real, ops: removal, health: stats, want: checker.Vacuous, rule: "overload"},
		{name: "a removal under load and a partition", c: real, health: stats, want: checker.Vacuous, rule: "obstacle", says: "in the way: partition",
			ops: slices.Concat([][]histories.Op{step(histories.Inject, "partition", true, "")}, removal)},
		{name: "no leader", c: Circumstances{LeaderProbe: true, Manifest: store.Manifest{Aim: "leader"}}, health: health.Stats(health.StatsOptions{Faults: []string{"kill"}}),
			want: checker.Vacuous, rule: "no-leader", says: "no kill fault was injected; " + noLeader},
		{name: "no restart", c: real, ops: append(killed[:3:3], step(histories.Cure, "kill", false, unseen), final), health: stats,
			want: checker.Vacuous, rule: "unhealed", says: "the healing of kill-1 was not verified (after kill-1, n1: exited with code 1)"},
		{name: "a mute service", c: Circumstances{Nodes: []string{"n1", "n2"}, Manifest: store.Manifest{Services: []string{"db", "ui"}}}, ops: [][]histories.Op{final, read},
			health: stuck, want: checker.Invalid, rule: "mute-service", says: "--treat ui=bystander"},
		{name: "a service that has answered", c: Circumstances{Nodes: []string{"n1", "n2"}, Manifest: store.Manifest{Services: []string{"db", "db"}}}, ops: [][]histories.Op{final, read},
			health: stuck, want: checker.Invalid},
		{name: "a follower", c: Circumstances{Nodes: []string{"n1", "n2"}, Manifest: store.Manifest{Services: []string{"db", "follower"}}},
			ops: [][]histories.Op{call(final[0], histories.Fail, "not-leader"), read}, health: stuck, want: checker.Invalid},
		{name: "still missing at the limit", c: system, ops: rereads,
			workload: finds("work", "lost", "", 5), want: checker.Invalid, rule: "overdue", says: "the final reads waited 3s for it"},
		{name: "missing before the limit", c: system, ops: rereads,
			workload: finds("work", "lost", "", 3), want: checker.Invalid},
		{name: "a canary gets the lost element", c: queue, ops: enqueueThenCanary("k0", 7),
			workload: finds("work", "lost", "", 1), want: checker.Invalid, rule: "stuck-element", says: "7 was only stuck or late"},
		{name: "a canary gets another element", c: queue, ops: enqueueThenCanary("k0", 8),
			workload: finds("work", "lost", "", 1), want: checker.Invalid},
		{name: "a canary gets it from another queue", c: queue, ops: enqueueThenCanary("k1", 7),
			workload: finds("work", "lost", "", 1), want: checker.Invalid},
		{name: "fixed keys", c: Circumstances{RealTime: true, Manifest: store.Manifest{Workload: "register", Variants: []string{variant.WriteOnce}}},
			ops:    [][]histories.Op{call(histories.Op{F: "read", Key: histories.Encode("k4"), Value: histories.Encode(1)}, histories.OK, "")},
			health: stuck, want: checker.Invalid, rule: "fixed-keys", says: "--variants none"},
		{name: "a crash before any new key", c: Circumstances{RealTime: true, Manifest: store.Manifest{Workload: "register", Variants: []string{variant.WriteOnce}}},
			ops:    [][]histories.Op{call(histories.Op{F: "read", Key: histories.Encode("k4"), Value: histories.Encode(1)}, histories.OK, "")},
			health: finds("panics", "unplanned-crash", "", 0), want: checker.Invalid},
		{name: "no key is served", c: Circumstances{RealTime: true, Manifest: store.Manifest{Workload: "register", Variants: []string{variant.WriteOnce}}},
			ops:    [][]histories.Op{call(histories.Op{F: "read", Key: histories.Encode("k5")}, histories.Fail, "not-leader")},
			health: stuck, want: checker.Invalid},
		{name: "new keys", c: Circumstances{RealTime: true, Manifest: store.Manifest{Workload: "register", Variants: []string{variant.WriteOnce}}},
			ops:    [][]histories.Op{call(histories.Op{F: "read", Key: histories.Encode("k5"), Value: histories.Encode(1)}, histories.OK, "")},
			health: stuck, want: checker.Invalid},
		{name: "a broken client", c: Circumstances{BrokenClient: true}, state: store.Failed, health: stuck, want: checker.Unknown, rule: "broken-client"},
		{name: "a failed command", c: Circumstances{Manifest: store.Manifest{Drill: &store.Drill{Fault: "false"}}}, state: store.Failed,
			ops:    [][]histories.Op{call(histories.Op{Process: histories.Named("nemesis/drill"), F: histories.Inject}, histories.Info, "exit status 1")},
			health: stuck, want: checker.Unknown, rule: "failed-command", says: "op 1: exit status 1"},
		{name: "answers of a dead node", c: Circumstances{Nodes: []string{"n1"}, Manifest: store.Manifest{System: true}}, ops: killed, health: stuck, want: checker.Unknown, rule: "stray-client"},
		{name: "killed", state: store.Killed, want: checker.Unknown, rule: "incomplete"},
		{name: "a failed run", state: store.Failed, health: stuck, want: checker.Invalid},
		{name: "its file", c: Circumstances{File: true}, state: store.Failed, health: stuck, want: checker.Unknown, rule: "incomplete", says: "only the run's directory can tell"},
		{name: "a file without counts of messages", c: Circumstances{File: true, ReadsRecords: true}, whole: "storm", workload: idle, health: idle, want: checker.Vacuous, rule: "nothing-checked"},
		{name: "a user's checker that lists no check", c: Circumstances{File: true, ReadsRecords: true}, workload: idle, health: idle, want: checker.Valid},
		{name: "an empty file", c: Circumstances{File: true}, ops: [][]histories.Op{}, want: checker.Vacuous, rule: "no-ops"},
	}
}

// checked returns the history of x, and the result of its checkers.
func (x *example) checked(t *testing.T) (histories.History, checker.Result) {
	ops := slices.Concat(x.ops...)
	if x.ops == nil {
		ops = call(histories.Op{F: "read"}, histories.OK, "")
	}
	for i := range ops {
		ops[i].Time = histories.Time(i) * histories.Time(time.Second)
	}
	h, err := histories.Of(ops...)
	if err != nil {
		t.Fatal(x.name, err)
	}
	h, x.c.WithHealth = h.WithCompleteness(histories.Completeness(x.state)), true
	parts := []checker.Checker{x.workload, x.health}
	for i, part := range parts {
		if part == nil {
			parts[i] = finds(fmt.Sprint("part", i), "none", "")
		}
	}
	return h, checker.All(cmp.Or(x.whole, "run"), parts...).Check(t.Context(), h)
}

func TestRules(t *testing.T) {
	changed := map[string]bool{}
	for _, x := range examples() {
		h, checked := x.checked(t)
		before := string(histories.Encode(checked))
		r := Decide(checked, h, x.c)
		if text := fmt.Sprint(r.Why, r.Anomalies, r.Unchecked); r.Verdict != x.want || !strings.Contains(text, x.says) {
			t.Errorf("%s: %v %s, want %v %s", x.name, r.Verdict, text, x.want, x.says)
		}
		if string(histories.Encode(checked)) != before {
			t.Errorf("%s: Decide has modified its argument", x.name)
		}
		e, first := &evidence{Circumstances: x.c, h: h, r: checked}, ""
		for _, rule := range rules {
			if was := string(histories.Encode(e.r)); rule.when(e) {
				if e.apply(rule); string(histories.Encode(e.r)) != was {
					if changed[rule.code] = true; first == "" {
						first = rule.code
					}
				}
			}
		}
		if first != x.rule {
			t.Errorf("%s: the first rule is %q, want %q", x.name, first, x.rule)
		}
	}
	for _, rule := range rules {
		if !changed[rule.code] {
			t.Errorf("the rule %s has no example", rule.code)
		}
	}
}

// decisions returns all that programs may read of a result.
func decisions(r checker.Result) (all []any) {
	all = append(all, r.Verdict, r.ExcusedKinds, r.Truncated, len(r.Permitted))
	for _, why := range Reasons(r) {
		all = append(all, why.Code)
	}
	for _, a := range r.Anomalies {
		all = append(all, a.Kind, a.Ops, a.Facts)
	}
	for _, part := range r.Parts {
		all = append(all, decisions(part))
	}
	return all
}

// The other words are those that code once looked for.
func TestLawWordingDecidesNothing(t *testing.T) {
	const words = "timeout; not seen: the client is broken; deadline exceeded"
	original := rules
	t.Cleanup(func() { rules = original })
	reworded := slices.Clone(rules)
	for i := range reworded {
		reworded[i].says = fixed(words + reworded[i].code)
	}
	for i, x := range examples() {
		h, checked := x.checked(t)
		rules = original
		want := decisions(Decide(checked, h, x.c))

		x = examples()[i]
		for _, ops := range x.ops {
			for k := range ops {
				if ops[k].Error == "some error" || ops[k].Error == "down" {
					ops[k].Error = words
				}
			}
		}
		h, checked = x.checked(t)
		for k := range checked.Anomalies {
			checked.Anomalies[k].Why = words
		}
		rules = reworded
		if got := decisions(Decide(checked, h, x.c)); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: in other words %v, want %v", x.name, got, want)
		}
	}
}

func TestTheDocumentHasTheTable(t *testing.T) {
	page, err := os.ReadFile("../../../docs/internals/verdicts.md")
	if err != nil {
		t.Fatal(err)
	}
	var got, want []string
	for _, row := range regexp.MustCompile("(?m)^\\| `([a-z-]+)` \\|.*\\| ([a-z]+) \\|$").FindAllStringSubmatch(string(page), -1) {
		got = append(got, row[1]+" "+row[2])
	}
	for _, rule := range rules {
		want = append(want, rule.code+" "+string(rule.effect))
	}
	if !slices.Equal(got, want) {
		t.Errorf("the page has the rules\n%q, want\n%q", got, want)
	}
}
