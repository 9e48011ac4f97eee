package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/object"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// wantBugs tries the predicates of all systems on r. want has the ids of those that must hold, sorted.
func wantBugs(t *testing.T, what string, r *run, want string) {
	t.Helper()
	wantBugsOf(t, releases, what, r, want)
}

func wantBugsOf(t *testing.T, releases []release, what string, r *run, want string) {
	t.Helper()
	var ids []string
	causes := map[string]string{}
	for _, rel := range releases {
		for _, b := range rel.bugs {
			if _, tried := causes[b.id]; tried {
				continue
			}
			if causes[b.id] = b.cause(r); causes[b.id] != "" {
				ids = append(ids, b.id)
			}
		}
	}
	slices.Sort(ids)
	if got := strings.Join(ids, " "); got != want {
		t.Errorf("%s shows the bugs %q, want %q: %q", what, got, want, causes)
	}
}

func TestRecordedRuns(t *testing.T) {
	for _, test := range []struct{ name, want, withoutLogs string }{
		{"etcd-13766", "13766", "13766"},
		{"etcd-14370", "14370", "14370"},
		{"etcd-14685", "14685 15220", "15220"},
		{"etcd-15271", "15220 15271", "15220"},
		{"etcd-17529", "17529", ""},
		{"etcd-17780", "17780", ""},
		{"etcd-18089", "18089", ""},
		{"etcd-20221", "15271 20221", ""},
		{"nats-6888", "6888", ""},
		{"nats-7549", "7549", ""},
		{"raft-696", "696", ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			r, err := openRun("testdata/" + test.name)
			must(t, err)
			wantBugs(t, "the run", r, test.want)
			silent, valid := *r, *r
			silent.log, valid.result = nil, checker.Result{}
			wantBugs(t, "the run without logs", &silent, test.withoutLogs)
			wantBugs(t, "the run without anomalies", &valid, "")
		})
	}
}

func TestRecordedFindings(t *testing.T) {
	checkers := map[string]checker.Checker{"set": object.SetFull(object.SetFullOptions{Linearizable: true}), "watch": object.Watch()}
	for _, test := range []struct{ name, workload, want, withoutFaults string }{
		{"skipped-entry", "set", "13766", ""},
		{"skipped-entry-control", "set", "", ""},
		{"early-progress", "watch", "15220", "15220"},
		{"early-progress-control", "watch", "", ""},
	} {
		h, _, err := store.ReadFile("../../../internal/blackbox/shipped/etcd/testdata/"+test.name+".jsonl.zst", histories.ReadOptions{})
		must(t, err)
		r := &run{manifest: store.Manifest{Nodes: 3, Workload: test.workload}, history: h, result: checkers[test.workload].Check(t.Context(), h)}
		wantBugs(t, test.name+" without faults", r, test.withoutFaults)
		r.faults, err = faultsOf(h)
		must(t, err)
		wantBugs(t, test.name, r, test.want)
	}
}

func TestEarlierLossIsNoUnsyncedWrite(t *testing.T) {
	r, err := openRun("testdata/etcd-14370")
	must(t, err)
	for _, a := range r.result.Anomalies {
		a.Ops[0] = r.history.Calls()[0].Complete.Index
	}
	wantBugs(t, "the loss of the first write", r, "")
}
