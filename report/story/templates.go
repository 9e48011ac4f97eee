package story

import (
	"cmp"
	"path"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/judge/kinds"
)

// A template returns one or two sentences about what happened in an anomaly. If it returns nil, the
// checker's reason is retold: checkers share kinds, and prove them by different ops.
type template func(*scene) []string

// templates has the kinds of anomalies that have a template.
var templates = map[string]template{
	"stale-read":             sequence,
	"nonlinearizable":        sequence,
	"unexpected":             sequence,
	"applied-twice":          reappeared,
	"lost":                   missing,
	"stale":                  missing,
	"revived":                revived,
	"stalled-worker":         stalledWorker,
	"lost-append":            missing,
	"internal":               ownAppend,
	"G1a":                    revived,
	"G-single-item":          fractured,
	"G-single-item-process":  missing,
	"G-single-item-realtime": missing,
	"fractured-read":         fractured,
	"wrong-total":            wrongSum,
	"two-holders":            twoHolders,
	"no-recovery":            unrecovered,
	"replica-divergence":     replicasDiffer,
	"replica-stuck":          replicasDiffer,
	"unplanned-crash":        ended,
	"node-panic":             ended,
	"log-pattern":            logged,
}

// sideKinds are kinds that checkers tend to report beside a plainer one for the same defect, such
// as G-cursor beside G-single-item. An explanation prefers the plainer one.
var sideKinds = []string{
	"G-cursor", "dirty-update", "non-repeatable-read", "causality-violation-process", "long-fork-process",
	"prefix-cycle", "prefix-cycle-process", "two-maps-in-epoch",
}

// rule returns the rule that an anomaly of the run breaks, or "" if its kind is unknown.
func (r Run) rule(a checker.Anomaly) string {
	if r.byJudge(a) {
		return ""
	}
	return kinds.Rule(path.Base(cmp.Or(a.Part, r.Checker)), a.Kind)
}
