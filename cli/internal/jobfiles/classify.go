package jobfiles

import (
	"cmp"
	"strings"

	"github.com/torture-harness/torture/internal/results/classify"
	"github.com/torture-harness/torture/report"
)

// AddClassification adds the result of check --classify, with a test case for each model.
func (j *Files) AddClassification(a classify.Answer) {
	if !j.Enabled() {
		return
	}
	list := func(models []classify.Standing) string {
		return cmp.Or(strings.Join(classify.Names(models), ", "), "none")
	}
	j.job.Cases, j.job.Why, j.job.Output = a.Cases(j.job.Class), a.Why(), a.Text(false)
	j.job.Repeat = j.repeatCommands(report.Input{})
	j.job.Counts = [][2]string{{"strongest satisfied", list(a.Strongest())}, {"weakest violated", list(a.WeakestViolated())}, {"undecided", list(a.With(classify.Undecided))}}
}
