package health

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
	loads "github.com/torture-harness/torture/internal/checker/overload"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

func TestWhatOverloadExplains(t *testing.T) {
	overload := []histories.Op{{Process: histories.World, Type: histories.Info, F: histories.LoadRecord, Value: histories.Encode(histories.Load{Ready: 40, Processors: 2, For: time.Second / 2})}}
	call := func(op histories.Op, outcome histories.Type) []histories.Op {
		done := op
		op.Type, done.Type = histories.Invoke, outcome
		return []histories.Op{op, done}
	}
	fault := func(f string, verified bool) []histories.Op {
		value := json.RawMessage(fmt.Sprintf(`{"id":"f","kind":"pause","targets":["n1"],"verified":%v}`, verified))
		return call(histories.Op{Process: histories.Named("nemesis/pause"), F: f, Value: value}, histories.OK)
	}
	read := call(histories.Op{F: "read"}, histories.OK)
	inject, unseen, cure, uncured := fault(histories.Inject, true), fault(histories.Inject, false), fault(histories.Cure, true), fault(histories.Cure, false)
	// The words of the errors mislead, since only the evidence counts.
	const refusal, slowness = "node n1: pause: no freezer within 1 cgroup", "node n1: pause: the engine took its time"
	failing := func(f, err string) []histories.Op {
		ops := fault(f, false)
		ops[1].Type, ops[1].Error = histories.Info, err
		ops[1].Value = json.RawMessage(fmt.Sprintf(`{"id":"f","kind":"pause","timed-out":%v}`, err == slowness))
		return slices.Concat(ops[:1], overload, ops[1:])
	}
	for err, want := range map[string]bool{refusal: true, slowness: false} {
		r := Stats(StatsOptions{}).Check(t.Context(), inTurn(t, slices.Concat(failing(histories.Inject, err), read, cure)...))
		if strings.Contains(r.Why, "in force: "+err) != want {
			t.Errorf("result %q, want %q quoted: %v", r.Why, err, want)
		}
	}
	pause := slices.Repeat(read, 10) // 20 seconds
	crash := func(node, kind string) []histories.Op {
		return []histories.Op{{Process: histories.Named(node), Type: histories.Info, F: histories.CrashRecord, Value: histories.Encode(histories.Crash{Kind: kind})}}
	}
	// exits returns n exits of n1, each of which follows a restart and the ops of life.
	exits := func(n int, kind string, life []histories.Op) []histories.Op {
		restart := []histories.Op{{Process: histories.Named("n1"), Type: histories.Info, F: histories.RestartRecord}}
		return slices.Repeat(slices.Concat(restart, life, crash("n1", kind)), n)
	}
	loop := exits(5, histories.CrashSupervised, nil)
	for name, c := range map[string]struct {
		ops  [][]histories.Op
		kind string
		at   []int
		want bool
	}{
		"no fault was injected":          {[][]histories.Op{overload, read}, "fault-not-verified:pause", nil, false},
		"unseen under load":              {[][]histories.Op{unseen, overload, cure}, "fault-not-verified:pause", nil, true},
		"refused by the engine":          {[][]histories.Op{failing(histories.Inject, refusal), cure}, "fault-not-verified:pause", nil, false},
		"the engine was slow":            {[][]histories.Op{failing(histories.Inject, slowness), cure}, "fault-not-verified:pause", nil, true},
		"its cure was refused":           {[][]histories.Op{inject, failing(histories.Cure, refusal)}, "fault-not-cured:pause", nil, false},
		"unseen at another time":         {[][]histories.Op{unseen, cure, read, overload}, "fault-not-verified:pause", nil, false},
		"seen, but it dropped nothing":   {[][]histories.Op{inject, overload, cure}, "fault-not-verified:pause", nil, false},
		"uncured under load":             {[][]histories.Op{inject, uncured[:1], overload, uncured[1:]}, "fault-not-cured:pause", nil, true},
		"uncured at another time":        {[][]histories.Op{overload, inject, uncured}, "fault-not-cured:pause", nil, false},
		"few operations under load":      {[][]histories.Op{inject, read, overload, cure}, "few-operations:pause", nil, true},
		"few operations at another time": {[][]histories.Op{overload, inject, read, cure}, "few-operations:pause", nil, false},
		"no operation at all":            {[][]histories.Op{read, inject, overload, cure, read}, "few-operations:pause", nil, false},
		"every call was refused":         {[][]histories.Op{overload, call(histories.Op{F: "cas"}, histories.Fail)}, "never-ok:cas", nil, false},
		"every call timed out":           {[][]histories.Op{overload, call(histories.Op{F: "cas"}, histories.Info)}, "never-ok:cas", nil, true},
		"an event never occurred":        {[][]histories.Op{overload, read}, "trigger-not-fired:log", nil, false},
		"a backlog of the overload":      {[][]histories.Op{overload, pause}, "no-recovery", []int{5, 20}, true},
		"still missing under load":       {[][]histories.Op{pause, overload}, "no-progress", []int{2}, true},
		"over before the overload":       {[][]histories.Op{pause, overload}, "unavailable", []int{2, 4}, false},
		"a crash loop":                   {[][]histories.Op{overload, read, loop}, "no-recovery", []int{1}, false},
		"a few exits":                    {[][]histories.Op{overload, read, exits(4, histories.CrashSupervised, nil)}, "no-recovery", []int{1}, true},
		"exits after long lives":         {[][]histories.Op{overload, read, exits(5, histories.CrashSupervised, pause)}, "no-recovery", []int{1}, true},
		"many kills":                     {[][]histories.Op{overload, read, exits(5, "kill", nil)}, "no-recovery", []int{1}, true},
		"a crash loop long before":       {[][]histories.Op{loop, pause, pause, overload, read}, "no-recovery", []int{51}, true},
		"a delay beside a crash loop":    {[][]histories.Op{loop, overload, read}, "late-answer", []int{11}, true},
		"too little in a crash loop":     {[][]histories.Op{overload, loop}, "few-operations", nil, false},
		"uncured after an exit":          {[][]histories.Op{inject, uncured[:1], overload, crash("n1", "exit 2"), uncured[1:]}, "fault-not-cured:pause", nil, false},
		"an exit is recorded late":       {[][]histories.Op{inject, uncured[:1], overload, uncured[1:], crash("n1", "exit 2")}, "fault-not-cured:pause", nil, false},
		"an exit long after the heal":    {[][]histories.Op{inject, uncured[:1], overload, uncured[1:], pause, crash("n1", "exit 2")}, "fault-not-cured:pause", nil, true},
		"uncured in a crash loop":        {[][]histories.Op{inject, uncured[:1], overload, loop, uncured[1:]}, "fault-not-cured:pause", nil, false},
		"uncured beside an exit":         {[][]histories.Op{inject, uncured[:1], overload, crash("n2", "exit 2"), uncured[1:]}, "fault-not-cured:pause", nil, true},
		"unseen after an exit":           {[][]histories.Op{crash("n1", "exit 2"), unseen, overload, cure}, "fault-not-verified:pause", nil, false},
		"long after the overload":        {[][]histories.Op{overload, pause}, "no-recovery", []int{15, 20}, false},
	} {
		h := inTurn(t, slices.Concat(c.ops...)...)
		if got := loads.Explains(h, timeline.Of(h), c.kind, c.at); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
