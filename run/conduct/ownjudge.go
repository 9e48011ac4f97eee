package conduct

import (
	"context"
	"path"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/kinds"
	"github.com/torture-harness/torture/internal/ownwork"
	"github.com/torture-harness/torture/internal/realsystem"
	"github.com/torture-harness/torture/run"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// withJudge returns a copy of tr whose workload is judged by a program too; judge may be nil. Unless that
// program finds anomalies itself, the run keeps those of an earlier one. Another program may check other
// guarantees, so its silence refutes nothing.
func (o *Outcome) withJudge(tr *run.Trial, judge *system.Program) *run.Trial {
	earlier := o.earlierJudgement()
	if judge == nil && len(earlier.Anomalies) == 0 {
		return tr
	}
	asks := func(targets.Params) checker.Checker {
		return checker.Func(func(ctx context.Context, h histories.History) (r checker.Result) {
			if judge != nil {
				r = o.ask(ctx, *judge, h)
			}
			o.upheld = r.Verdict != checker.Invalid && len(earlier.Anomalies) > 0
			if !o.upheld {
				return r
			}
			for i, a := range earlier.Anomalies { // the history may have lost its end since then
				earlier.Anomalies[i].Ops = slices.DeleteFunc(a.Ops, func(op int) bool { return op < 0 || op >= h.Len() })
			}
			return earlier
		})
	}
	judged := *tr
	if judged.Workload = tr.Workload.Beside(asks); realsystem.GeneratorOf(tr.System) != nil {
		judged.Workload.Checker = asks
	}
	return &judged
}

// ask returns the result of a judge program, whose failure goes to o.misjudged. A program judges only a
// complete run, since it could take missing final operations for a loss.
func (o *Outcome) ask(ctx context.Context, judge system.Program, h histories.History) (r checker.Result) {
	if o.State != store.Complete {
		return checker.Result{Checker: kinds.Judge, Why: "the program judges only complete runs"}
	}
	if r, o.misjudged = ownwork.Judge(ctx, judge, h, store.Dir(o.Run)); o.misjudged != nil {
		o.Error = o.misjudged.Error()
	}
	return r
}

// earlierJudgement returns the anomalies of a judge program in the run's stored result. There may be none.
func (o *Outcome) earlierJudgement() checker.Result {
	r := checker.Result{Checker: kinds.Judge, Truncated: map[string]int{}}
	var stored struct{ Result checker.Result }
	usersSystem := o.Manifest.Services != nil // no other run can have a judge
	if !usersSystem || store.Dir(o.Run).Load(store.ResultName, &stored) != nil {
		return r
	}
	for _, a := range stored.Result.Anomalies {
		if path.Base(a.Part) != kinds.Judge {
			continue
		}
		a.Part = ""
		r.Verdict, r.Anomalies = checker.Invalid, append(r.Anomalies, a)
		if n := stored.Result.Truncated[a.Kind]; n > 0 {
			r.Truncated[a.Kind] = n
		}
	}
	return r
}
