package object

import (
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/witness"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// A proof names the events of watches that an anomaly needs.
type proof struct {
	subject    change     // the change that the anomaly is about
	revisions  []int64    // of further changes
	besides    []sighting // further changes in ops that the anomaly does not name
	progressOf int        // the watch whose progress events matter; 0: none
}

func about(subject change, revisions ...int64) proof {
	return proof{subject: subject, revisions: revisions}
}

// report adds an anomaly, with an excerpt in which the watches have only the events of p.
func (d *feed) report(kind string, ops []int, p proof, format string, args ...any) {
	slices.Sort(ops)
	detail := witness.Detail(func(a *checker.Anomaly) { a.Excerpt = d.excerpt(a.Ops, p) }).With(fact.Revision.Is(p.subject.revision))
	if p.subject.isDelete() {
		detail = detail.With(fact.Deleted.Holds())
	}
	d.Key = p.subject.key.name()
	d.Reportf(kind, slices.Compact(ops), detail, format, args...)
}

// excerpt returns the calls of ops, and the writes of the changes that remain in them. The watches
// keep each revision that the excerpt shows anywhere, so that the cut makes no new gap.
func (d *feed) excerpt(ops []int, p proof) []histories.Op {
	calls, kept := slices.Clone(ops), append(slices.Clone(p.revisions), p.subject.revision)
	for _, s := range p.besides {
		calls, kept = append(calls, s.op), append(kept, s.revision)
	}
	otherKey := func(op int) bool { return d.h.KeyID(op) != d.h.KeyID(ops[0]) }
	if slices.ContainsFunc(ops, otherKey) && !slices.ContainsFunc(ops, d.sharesRevisions) {
		calls = append(calls, d.sharedBy)
	}
	for size := 0; size < len(calls)+len(kept); {
		size = len(calls) + len(kept)
		for _, op := range calls {
			a := d.answerOf(op)
			for _, e := range a.events {
				if !a.isWatch {
					kept = appendNew(kept, e.revision)
				}
				if e.progress || !slices.Contains(kept, e.revision) {
					continue
				}
				if write, ok := e.key.writes[e.value]; ok {
					calls = appendNew(calls, witness.Op(write))
				} else if a.byPrefix { // the watch covers only keys that clients change
					calls = appendNew(calls, e.key.firstUpdate)
				}
			}
		}
	}
	excerpt := witness.Calls(d.h, calls)
	for i, op := range excerpt {
		if op.F != "watch" || op.Type != histories.OK {
			continue
		}
		var events []string
		a := d.answerOf(op.Index)
		for _, e := range a.events {
			switch {
			case e.progress && op.Index == p.progressOf:
				events = append(events, fmt.Sprintf(`{"progress":%d}`, e.revision))
			case !e.progress && slices.Contains(kept, e.revision):
				events = append(events, e.encode(a.byPrefix))
			}
		}
		excerpt[i].Value = []byte("[" + strings.Join(events, ",") + "]")
	}
	return excerpt
}

// encode returns c as an event of a watch.
func (c change) encode(withKey bool) string {
	key, value := "", c.value
	if withKey {
		key = `"key":` + c.key.text + ","
	}
	if c.isDelete() {
		value = "null"
	}
	return fmt.Sprintf(`{%s"revision":%d,"value":%s}`, key, c.revision, value)
}

func appendNew[T comparable](list []T, v T) []T {
	if slices.Contains(list, v) {
		return list
	}
	return append(list, v)
}
