package all

import (
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/txn"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/targets/raft"
)

// Only a check of all lists together finds the planted bug fractured-read.
func TestFracturedReadSparesEachList(t *testing.T) {
	m := store.Manifest{Seed: 1, Bug: "fractured-read", Nemesis: []string{"partition"}, TimeLimit: 10 * time.Second}
	h, all := simulate(t, raft.Target, run.Draw(raft.Target, m))
	if !slices.ContainsFunc(all.Anomalies, func(a checker.Anomaly) bool { return a.Kind == "fractured-read" }) {
		t.Errorf("all lists together: %s without a fractured-read%s", all.Verdict, anomalies(all))
	}
	if each := txn.Appends(txn.AppendsOptions{EachList: true}).Check(t.Context(), h); each.Verdict != checker.Valid {
		t.Errorf("each list by itself: %s %s%s", each.Verdict, each.Why, anomalies(each))
	}
}
