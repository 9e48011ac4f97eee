package verdict

import (
	"cmp"
	"context"
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/health"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/recovery"
)

// A reply is how a node answers a write. An empty error stands for a success.
type reply struct {
	err  string
	took time.Duration
}

// writesUnderOverload returns a history with a write at n2 and one at n1 in each second. Those of the later half are canaries.
func writesUnderOverload(t *testing.T, seconds int, answer func(node string, second int) reply) histories.History {
	end := time.Duration(seconds+2) * time.Second
	ops := []histories.Op{{Time: histories.Time(end), Process: histories.World, Type: histories.Info, F: histories.LoadRecord, Value: histories.Encode(histories.Load{Ready: 40, Processors: 2, For: end})}}
	for i := range 2 * seconds {
		node, began := []string{"n2", "n1"}[i%2], histories.Time(time.Duration(i)*time.Second/2)
		r, outcome := answer(node, i/2), histories.Info
		if r.err == "" {
			outcome = histories.OK
		}
		pair := call(histories.Op{Time: began, Process: histories.Process(i), F: "write", Node: node}, outcome, r.err)
		if pair[1].Time = began.Add(r.took + time.Millisecond); i >= seconds {
			pair = pair[1:]
			pair[0].Process, pair[0].Type, pair[0].F = histories.World, histories.Info, recovery.CanaryRecord
			pair[0].Value = histories.Encode(recovery.Request{F: "write", Began: began, Outcome: outcome.String()})
		}
		ops = append(ops, pair...)
	}
	slices.SortStableFunc(ops, func(a, b histories.Op) int { return cmp.Compare(a.Time, b.Time) })
	h, err := histories.Of(ops...)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func TestOverloadExcusesNoLastingPromptErrors(t *testing.T) {
	served, prompt, slow := reply{}, reply{"HTTP 500", 40 * time.Millisecond}, reply{"HTTP 500", 900 * time.Millisecond}
	byNode := func(n1, n2 reply) func(string, int) reply {
		return func(node string, _ int) reply { return map[string]reply{"n1": n1, "n2": n2}[node] }
	}
	every := func(n int, exception reply) func(string, int) reply {
		return func(_ string, second int) reply {
			if second%n == 0 {
				return exception
			}
			return prompt
		}
	}
	for name, c := range map[string]struct {
		seconds, recovery int
		answer            func(string, int) reply
		ofNode, ofAll     bool // overload excuses an anomaly of n1, and one of the whole system
	}{
		"a minute of errors":       {60, 10, byNode(prompt, prompt), false, false},
		"with a few slow ones":     {60, 10, every(20, slow), false, false},
		"at one node":              {60, 10, byNode(prompt, served), false, false},
		"at the leader":            {60, 10, byNode(prompt, reply{err: "not-leader"}), false, false},
		"beside a slow node":       {60, 10, byNode(prompt, slow), false, true},
		"half a minute":            {30, 10, byNode(prompt, prompt), true, true},
		"a system that needs long": {60, 30, byNode(prompt, prompt), true, true},
		"timeouts":                 {60, 10, byNode(slow, slow), true, true},
		"a breaker":                {60, 10, every(4, slow), true, true},
		"load is shed":             {60, 10, every(20, served), true, true},
		"no leader":                {60, 10, byNode(reply{err: "not-leader"}, reply{err: "not-leader"}), true, true},
	} {
		h := writesUnderOverload(t, c.seconds, c.answer)
		last := h.Len() - 1
		for h.Node(last) != "n1" {
			last--
		}
		for kind, want := range map[string]bool{"no-recovery": c.ofNode, "unavailable": c.ofNode, "whole": c.ofAll, "few-operations": c.ofAll, "final-never-ok:write": c.ofAll, "late-answer": true} {
			judge := Judge{Checker: checker.Func(func(context.Context, histories.History) checker.Result {
				names := []string{"no-recovery", "unavailable", "few-operations", "final-never-ok", "late-answer"}
				f := checker.Find(checker.Declaration{Name: "health", Kinds: names, Timely: names})
				switch kind {
				case "whole":
					f.With(fact.WholeSystem.Holds()).Addf("no-recovery", []int{last}, "so")
				case "few-operations", "final-never-ok:write":
					f.Emptyf(kind, "so")
				default:
					f.Addf(kind, []int{last}, "so")
				}
				return f.Result()
			})}
			judge.RealTime, judge.NodeTimeout, judge.Manifest = true, time.Second, store.Manifest{Timeout: time.Second, Recovery: time.Duration(c.recovery) * time.Second}
			if r := judge.Check(t.Context(), h); r.Excused() != want {
				t.Errorf("%s, %s: %v, with the excused kinds %q", name, kind, r.Verdict, r.ExcusedKinds)
			}
		}
	}
}

func TestOverloadExcusesNoOperationThatAlwaysFailedPromptly(t *testing.T) {
	for took, want := range map[time.Duration]bool{40 * time.Millisecond: false, 900 * time.Millisecond: true} {
		h := writesUnderOverload(t, 10, func(string, int) reply { return reply{"HTTP 500", took} })
		judge := Judge{Checker: health.Stats(health.StatsOptions{}), Circumstances: Circumstances{RealTime: true}}
		if r := judge.Check(t.Context(), h); slices.Contains(r.ExcusedKinds, "never-ok:write") != want {
			t.Errorf("errors after %v: the excused kinds are %q", took, r.ExcusedKinds)
		}
	}
}
