package story

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

// byJudge reports whether a user's judge program has found a.
func (r Run) byJudge(a checker.Anomaly) bool {
	return path.Base(cmp.Or(a.Part, r.Checker)) == kinds.Judge
}

// retoldFromJudge explains an anomaly of a judge program. Only that program knows what the operations
// mean, so the explanation quotes it, and adds the calls and the faults.
func (s *scene) retoldFromJudge() []Sentence {
	return slices.Concat(s.judgement(), s.faults(), sentences(s.leader()))
}

// judgement returns the sentences of retoldFromJudge about the anomaly itself.
func (s *scene) judgement() []Sentence {
	why, _, _ := strings.Cut(s.quoted(), "\n")
	told := []string{"The judge reports " + s.Kind + ": " + strings.TrimRight(why, ".")}
	if calls := slices.DeleteFunc(slices.Clone(s.ops), func(i int) bool { return !s.h.Process(i).Client() }); len(calls) > 0 {
		told = append(told, "As clients saw it: "+s.calls(calls[:min(len(calls), callsMax)]))
	}
	return sentences(append(told, s.damages())...)
}
