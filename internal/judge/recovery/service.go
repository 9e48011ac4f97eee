package recovery

import (
	"context"
	"maps"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/judge/reason"
)

// Service returns the checker service, which is the share of Checker that judges a real system as a whole.
// Results list it for programs that select it by name. Checker reports the same anomalies and reasons, so the
// result has the statistic reason.ShareOfStat.
func Service(o Options) checker.Checker {
	d := Declaration()
	whole := d.Name
	d.Name = "service"
	return checker.Func(func(_ context.Context, h histories.History) checker.Result {
		j, ended := newJudge(d, o, h)
		if ended {
			j.judgeService()
		}
		maps.DeleteFunc(j.Stats, func(name string, _ any) bool {
			return name == byClassStat || name == reason.UndecidedStat || name == reason.TestedStat
		})
		j.Stats[reason.ShareOfStat] = whole
		return j.Result()
	})
}
