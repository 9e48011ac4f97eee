package object

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/internal/histories/jobs"
)

// A jobCall is a submit, or a successful read. The job of a submit is the position of the call.
type jobCall struct {
	read, final, overdue bool
	node                 string
	outcome              histories.Type
	listed               []int
}

func randomJobCalls(r *rand.Rand) []jobCall {
	calls := make([]jobCall, r.IntN(10))
	load := r.IntN(len(calls) + 1)
	for i := range calls {
		c := jobCall{read: r.IntN(3) == 0 || i == len(calls)-1, final: i >= load, node: []string{"n1", "n2"}[r.IntN(2)], outcome: histories.OK}
		if c.overdue = c.final && r.IntN(3) > 0; !c.read && r.IntN(3) == 0 {
			c.outcome = []histories.Type{histories.Fail, histories.Info}[r.IntN(2)]
		}
		for job, submit := range calls {
			if job < i && !submit.read && submit.outcome != histories.Fail && r.IntN(4) > 0 {
				c.listed = append(c.listed, job)
			}
			if r.IntN(40) == 0 {
				c.listed = append(c.listed, job)
			}
		}
		calls[i] = c
	}
	return calls
}

func jobHistory(t *testing.T, calls []jobCall) histories.History {
	var ops []histories.Op
	for i, c := range calls {
		asked := histories.Op{Index: 2 * i, Process: histories.Process(i), Type: histories.Invoke, Node: c.node, Final: c.final, F: jobs.Submit, Value: histories.Encode(i)}
		done := asked
		if done.Index, done.Type = 2*i+1, c.outcome; c.read {
			asked.F, asked.Value, done.F, done.Value = "read", nil, "read", histories.Encode(c.listed)
			asked = catchup.With(asked, catchup.Overdue, c.overdue)
		}
		ops = append(ops, asked, done)
	}
	return checkertest.History(t, ops)
}

// jobsByDefinition returns the kinds of anomalies under exactly-once. complete reports whether some job was
// acknowledged, and neither the last read nor a node's last final read lacks such a job.
func jobsByDefinition(calls []jobCall) (kinds []string, complete bool) {
	found := map[string]bool{}
	var acknowledged, waiting, missing, probed, probeMissing, probeFinished bool
	for job, submit := range calls {
		probe, owed := !submit.read && submit.final, !submit.read && submit.outcome == histories.OK
		probed, acknowledged = probed || probe, acknowledged || owed
		waiting = waiting || owed && !slices.Contains(calls[len(calls)-1].listed, job)
		seen := false
		for i, read := range calls {
			if !read.read {
				continue
			}
			times := len(slices.DeleteFunc(slices.Clone(read.listed), func(other int) bool { return other != job }))
			last := !slices.ContainsFunc(calls[i+1:], func(c jobCall) bool { return c.read && c.node == read.node })
			switch {
			case times == 0 && owed && job < i && last && read.overdue:
				missing, probeMissing = true, probeMissing || probe
			case times == 0 && owed && job < i && last && read.final:
				waiting = true
			case times == 0 || seen:
			case submit.read || job > i:
				found["unexpected"] = true
			case submit.outcome == histories.Fail:
				found["revived"] = true
			}
			if seen = seen || times > 0; times > 1 && !submit.read {
				found["applied-twice"] = true
			}
		}
		probeFinished = probeFinished || probe && seen && submit.outcome != histories.Fail
	}
	if missing && (probeFinished || !probed) {
		found["lost"] = true
	} else if probeMissing {
		found[jobs.Stalled] = true
	}
	return slices.Sorted(maps.Keys(found)), acknowledged && !waiting && !missing
}

func TestJobsAgreesWithItsDefinition(t *testing.T) {
	seen := map[string]bool{}
	for seed := range uint64(4000) {
		calls := randomJobCalls(checkertest.Rand(seed))
		h := jobHistory(t, calls)
		got := jobsFrom(jobsOptions{ExactlyOnce: true}).Check(t.Context(), h)
		want, complete := jobsByDefinition(calls)
		kinds := slices.Compact(slices.Sorted(slices.Values(checkertest.Kinds(got))))
		if !slices.Equal(kinds, want) || (got.Verdict == checker.Valid) != (complete && want == nil) {
			t.Fatalf("seed %d is %v with %v: want %v, complete: %v\n%s", seed, got.Verdict, kinds, want, complete, checkertest.ShowJSON(h))
		}
		seen[got.Verdict.String()] = true
		for _, a := range got.Anomalies {
			seen[a.Kind] = true
			checkertest.CheckAnomaly(t, got, a, h)
		}
	}
	if verdicts := 4; len(seen) != verdicts+len(declareJobs().Kinds) {
		t.Errorf("the histories show only %v", seen)
	}
}

func TestUncuredFaultIsNoStall(t *testing.T) {
	stall := jobHistory(t, []jobCall{{final: true, outcome: histories.OK}, {read: true, final: true, overdue: true, outcome: histories.OK}})
	for cure, want := range map[histories.Type]checker.Verdict{histories.OK: checker.Invalid, histories.Info: checker.Vacuous} {
		var ops []histories.Op
		for i, outcome := range []histories.Type{histories.Invoke, histories.OK, histories.Invoke, cure} {
			ops = append(ops, histories.Op{
				Index: i, Process: histories.Named("nemesis/pause"), Type: outcome, F: []string{histories.Inject, histories.Cure}[i/2],
				Value: histories.Encode(map[string]any{"id": "pause-1", "kind": "pause", "verified": outcome == histories.OK}),
			})
		}
		for _, op := range stall.All() {
			op.Index = len(ops)
			ops = append(ops, op)
		}
		if r := jobsFrom(jobsOptions{}).Check(t.Context(), checkertest.History(t, ops)); r.Verdict != want {
			t.Errorf("after a cure with the outcome %v: %v, want %v", cure, r.Verdict, want)
		}
	}
}

func TestDrainHasADurationOnlyWithTimes(t *testing.T) {
	untimed := jobHistory(t, []jobCall{{outcome: histories.OK}, {read: true, final: true, outcome: histories.OK, listed: []int{0}}})
	for step, want := range map[time.Duration]string{0: "", time.Nanosecond: "", time.Second: " (within 2.1s after the load ended)"} {
		var ops []histories.Op
		for i, op := range untimed.All() {
			op.Time = histories.Time(time.Duration(i) * step)
			ops = append(ops, op)
		}
		r := jobsFrom(jobsOptions{}).Check(t.Context(), checkertest.History(t, ops))
		if want = "that the backlog drained" + want; !slices.Contains(r.Checked, want) {
			t.Errorf("ops %v apart: checked %q, want %q", step, r.Checked, want)
		}
	}
}

func TestJobsWithoutEvidenceIsVacuous(t *testing.T) {
	for _, text := range []string{"0 read []", "0 submit! 1; 0 read []", "0 submit 1", "0 submit 1; 0 submit 2; 0 read [1]"} {
		if r := jobsFrom(jobsOptions{}).Check(t.Context(), checkertest.Compactly(t, text)); r.Verdict != checker.Vacuous || len(r.Checked) > 0 {
			t.Errorf("%s: %v, and checked %q", text, r.Verdict, r.Checked)
		}
	}
}
