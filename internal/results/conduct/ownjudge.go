package conduct

import (
	"context"
	"path"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/targetkind"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/run/ownwork"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// withJudge returns a copy of tr whose workload is judged by a program too; judge may be nil. Unless that
// program finds anomalies itself, the run keeps the result of earlierJudgement. Another program may check
// other guarantees, so its silence refutes nothing.
func (o *Outcome) withJudge(tr *run.Trial, judge *system.Program) *run.Trial {
	own := realsystem.JudgeOf(tr.System)
	substitute := own != nil && (judge == nil || o.secrets.Command(judge.Command) != o.secrets.Command(own.Command))
	earlier, stands := o.earlierJudgement(substitute)
	if judge == nil && !stands {
		return tr
	}
	asks := func(targets.Params) checker.Checker {
		return checker.Func(func(ctx context.Context, h histories.History) (r checker.Result) {
			if judge != nil {
				r = o.ask(ctx, *judge, h)
			}
			if substitute && undecided(r) {
				r.Stats = map[string]any{substituteMark: true}
			}
			o.upheld = stands && r.Verdict != checker.Invalid
			if !o.upheld {
				return r
			}
			if undecided(earlier) {
				earlier.Stats = map[string]any{upheldMark: true}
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
	if o.Cut() != "" {
		return checker.Result{Checker: kinds.Judge, Why: "the program judges only complete runs"}
	}
	if r, o.misjudged = ownwork.Judge(ctx, judge, h, store.Dir(o.Run)); o.misjudged != nil {
		o.Error = o.misjudged.Error()
	}
	return r
}

// earlierJudgement returns the stored result of a judge program, and whether it stands against a later
// one. Anomalies always stand. A vacuous or unknown verdict of the run's own judge stands against a substitute.
func (o *Outcome) earlierJudgement(substitute bool) (r checker.Result, stands bool) {
	r = checker.Result{Checker: kinds.Judge, Truncated: map[string]int{}}
	var stored struct {
		Result checker.Result
		Error  string // of a complete run: the failure of the latest judge program
	}
	if !targetkind.Of(o.Manifest).TakesJudge || store.Dir(o.Run).Load(store.ResultName, &stored) != nil {
		return r, false
	}
	if part := judgePart(stored.Result); part != nil && undecided(*part) {
		answered := stored.Error == "" || part.Stats[upheldMark] != nil
		return *part, answered && substitute && o.State == store.Complete && part.Stats[substituteMark] == nil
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
	return r, len(r.Anomalies) > 0
}

// Marks among the Stats of a judge.
const (
	substituteMark = "substitute" // its command was not the run's own
	upheldMark     = "upheld"     // its verdict has stood against a later judge
)

// undecided reports whether the verdict of a judge program is vacuous or unknown.
func undecided(r checker.Result) bool {
	return r.Verdict == checker.Vacuous || r.Verdict == checker.Unknown
}

// judgePart returns the result of the judge program within r, or nil.
func judgePart(r checker.Result) *checker.Result {
	if r.Checker == kinds.Judge && len(r.Parts) == 0 {
		return &r
	}
	for _, part := range r.Parts {
		if found := judgePart(part); found != nil {
			return found
		}
	}
	return nil
}
