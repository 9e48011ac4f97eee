package rollout_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/health"
	"github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/recovery"
	"github.com/torture-harness/torture/internal/histories/rollout"
	"github.com/torture-harness/torture/internal/report/story"
	"github.com/torture-harness/torture/nemesis"
)

// history returns the run of two nodes that the words describe. Each op takes a second.
//
//	write, read   a request succeeds at n1
//	up:NODES      a step replaces the nodes
//	kill:NODES    they restart
//	hang:NODES    like up, but the cure waits for an answer
//	stall:NODES   like kill, but the cure waits for an answer
//	give-up       that cure fails
//	exit:NODE     the node exits, and its policy restarts it
//	stop:NODE     the upgrade stops at that node, or without a node at the migration
//	wait          twenty seconds pass
func history(t *testing.T, words string) histories.History {
	var b histories.Builder
	var now histories.Time
	index := 0
	add := func(op histories.Op) {
		op.Index, op.Time, index, now = index, now, index+1, now.Add(time.Second)
		if err := b.Add(op); err != nil {
			t.Fatal(err)
		}
	}
	record := func(node, f string, value any) {
		add(histories.Op{Process: histories.Named(node), Type: histories.Info, F: f, Value: histories.Encode(value)})
	}
	complete := func(op histories.Op, f nemesis.Fault, outcome histories.Type) {
		check := nemesis.Check{Node: f.Targets[0], Want: "not down", OK: outcome == histories.OK}
		op.Type, op.Value = outcome, histories.Encode(nemesis.Evidence{ID: f.ID, Kind: f.Kind, Checks: []nemesis.Check{check}}.Conclude())
		add(op)
	}
	add(rollout.Version{Name: "n1", Version: "v1", Next: "v2"}.Op())
	add(rollout.Version{Name: "n2", Version: "v1", Next: "v2"}.Op())
	var hanging nemesis.Fault
	exits := 0
	for i, word := range strings.Fields(words) {
		switch verb, nodes, _ := strings.Cut(word, ":"); verb {
		case "write", "read":
			add(histories.Op{Type: histories.Invoke, F: verb, Node: "n1"})
			add(histories.Op{Type: histories.OK, F: verb, Node: "n1"})
		case "wait":
			now = now.Add(20 * time.Second)
		case "exit":
			exits++
			record(nodes, histories.CrashRecord, histories.Crash{Kind: histories.CrashSupervised})
			record(nodes, histories.RestartRecord, histories.Restart{Life: 2 + i})
		case "stop":
			add(rollout.Stop{Node: nodes, Why: "the last error", Exits: exits}.Op())
		case "give-up":
			complete(nemesis.CureOp(hanging), hanging, histories.Info)
		default:
			f, crash := nemesis.Fault{ID: fmt.Sprint("f", i), Kind: nemesis.Upgrade, Targets: strings.Split(nodes, ",")}, "stop"
			if verb == "kill" || verb == "stall" {
				f.Kind, crash = nemesis.Kill, "kill"
			}
			add(nemesis.InjectOp(f))
			for _, n := range f.Targets {
				if record(n, histories.CrashRecord, histories.Crash{Kind: crash}); f.Kind == nemesis.Upgrade {
					add(rollout.Version{Name: n, Version: "v2"}.Op())
				}
			}
			complete(nemesis.InjectOp(f), f, histories.OK)
			add(nemesis.CureOp(f))
			for _, n := range f.Targets {
				record(n, histories.RestartRecord, histories.Restart{Life: 2 + i})
			}
			if verb == "hang" || verb == "stall" {
				hanging = f
			} else {
				complete(nemesis.CureOp(f), f, histories.OK)
			}
		}
	}
	return b.History()
}

func TestEachMissingPartIsAGap(t *testing.T) {
	for words, want := range map[string]string{
		"write up:n1 write kill:n2 up:n2 kill:n1 write": "",
		"read up:n1 read kill:n2 up:n2 kill:n1 read":    "",
		"write up:n1,n2 kill:n1 write":                  "",
		"write kill:n1 write":                           "the upgrade did not reach n1 and n2",
		"write up:n1 write kill:n2":                     "the upgrade did not reach n2",
		"read up:n1 write kill:n2 up:n2 kill:n1 write":  "no write succeeded in the old cluster",
		"write up:n1 read kill:n2 up:n2 kill:n1 write":  "no write succeeded in the mixed cluster",
		"write up:n1 write kill:n2 up:n2 kill:n1":       "only 0 of the required 1 operations succeeded in the new cluster",
		"write kill:n1 up:n1 write up:n2 kill:n1 write": "no node was restarted in the mixed cluster",
		"write up:n1 write kill:n2 up:n2 write":         "no node was restarted in the new cluster",
	} {
		if got := strings.Join(rollout.CoverageOf(history(t, words), generators.ReadOnly).Gaps(1), "; "); got != want {
			t.Errorf("%s: got %q, want %q", words, got, want)
		}
	}
}

func judge(t *testing.T, h histories.History) checker.Result {
	return recovery.Checker(recovery.Options{Nodes: []string{"n1", "n2"}, Recovery: 10 * time.Second}).Check(t.Context(), h)
}

func TestSilentNewVersionNeedsItsTime(t *testing.T) {
	for words, blamed := range map[string]bool{
		"write hang:n1 wait give-up":                  true,
		"write hang:n1 kill:n2 wait give-up":          true,
		"write hang:n1 give-up hang:n2 wait give-up":  true,
		"write stall:n2 give-up hang:n1 wait give-up": false,
		"write hang:n1 give-up":                       false,
		"write hang:n1 wait":                          false,
		"write hang:n1 wait kill:n2 give-up":          false,
		"write hang:n1 wait give-up read":             false,
	} {
		if r := judge(t, history(t, words)); (r.Verdict == checker.Invalid) != blamed {
			t.Errorf("%s: %s %v", words, r.Verdict, r.Anomalies)
		}
	}
}

func TestExplanationNamesTheVersions(t *testing.T) {
	h := history(t, "write hang:n1 wait give-up")
	told := fmt.Sprint(story.Explain(story.Run{History: h, Checker: "recovery", Foreign: true}, judge(t, h).Anomalies))
	for _, want := range []string{"n1 did not answer the probe alive", "n1 was shut down for the upgrade to v2", "n1 on v2 (new); n2 on v1 (old)"} {
		if !strings.Contains(told, want) {
			t.Errorf("the explanation lacks %q: %s", want, told)
		}
	}
	h = history(t, "write up:n1,n2 read")
	told = fmt.Sprint(story.Explain(story.Run{History: h, Foreign: true}, []checker.Anomaly{{Kind: "lost", Ops: []int{3, h.Len() - 1}}}))
	if !strings.Contains(told, "n1 and n2 on v1 (old)") || !strings.Contains(told, "n1 and n2 on v2 (new)") {
		t.Errorf("want the versions at the write and at the read: %s", told)
	}
}

func TestVerdictOfAStoppedUpgrade(t *testing.T) {
	for words, want := range map[string]string{
		"write hang:n1 stop:n1":                       "invalid [no-recovery]",
		"write hang:n1 exit:n1 stop:n1":               "invalid [no-recovery]",
		"write up:n1 exit:n1 exit:n1 exit:n1 stop:n1": "invalid [unplanned-crash]",
		"write up:n1 exit:n1 exit:n1 exit:n1 read":    "valid []",
		"write stop": "unknown []",
	} {
		r := checker.All("run", health.Panics(), recovery.Checker(recovery.Options{Nodes: []string{"n1", "n2"}})).Check(t.Context(), history(t, words))
		var kinds []string
		for _, a := range r.Anomalies {
			kinds = append(kinds, a.Kind)
		}
		if got := fmt.Sprint(r.Verdict, " ", kinds); got != want {
			t.Errorf("%s: got %s, want %s", words, got, want)
		}
	}
}
