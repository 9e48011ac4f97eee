package story

import (
	"cmp"
	"path"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

// A template returns one or two sentences about what happened in an anomaly. If it returns nil, the
// checker's reason is retold: checkers share kinds, and prove them by different ops.
type template func(*scene) []string

// templates has the template of each story but kinds.Retold.
var templates = map[kinds.Story]template{
	kinds.NoOrder:        sequence,
	kinds.Reappeared:     reappeared,
	kinds.Missing:        missing,
	kinds.Revived:        revived,
	kinds.Aborted:        revived,
	kinds.NoneFinished:   stalledWorker,
	kinds.OwnAppend:      ownAppend,
	kinds.Fractured:      fractured,
	kinds.WrongSum:       wrongSum,
	kinds.TwoHolders:     twoHolders,
	kinds.Unrecovered:    unrecovered,
	kinds.ReplicasDiffer: replicasDiffer,
	kinds.Ended:          ended,
	kinds.Logged:         logged,
}

// traits returns the traits of the anomaly's kind.
func (s *scene) traits() kinds.Traits { return kinds.TraitsOf(s.Kind) }

// rule returns the rule that an anomaly of the run breaks, or "" if its kind is unknown.
func (r Run) rule(a checker.Anomaly) string {
	if r.byJudge(a) {
		return ""
	}
	return kinds.Rule(path.Base(cmp.Or(a.Part, r.Checker)), a.Kind)
}
