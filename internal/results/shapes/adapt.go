package shapes

import (
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/histories/meaning"
)

// adapted is a history in the terms of a checker. Its ops have the indices of the original ones.
type adapted struct {
	*survey
	hidden  []string // administrative operations that were left out
	split   bool     // values were pairs, and have become keys and values
	leftOut string   // a phrase for other calls that were left out, or ""
	lockNames
}

// adapt returns h with the known names of other test suites replaced by those of a workload, and
// without administrative operations. A workload without operations stands for any.
func adapt(h histories.History, w meaning.Set) (a adapted, err error) {
	s := surveyOf(h)
	a.survey = s
	finals, hidden := map[string]string{}, map[string]bool{}
	for _, c := range s.ops {
		switch f := s.finalForm(c, w); {
		case w.Has(c.name):
		case f != "":
			finals[c.name] = f
		case s.isAdministrative(c) && w.Number != "term": // any operation may show a term
			a.hidden, hidden[c.name] = append(a.hidden, c.name), true
		}
	}
	if len(finals) > 0 || len(hidden) > 0 || s.lateKeys {
		raw := h
		if h, _, err = rewrite(raw, false, func(op *histories.Op) error {
			if !op.Process.Client() {
				return nil
			}
			if end := raw.Pair(op.Index); op.Key == nil && end > op.Index {
				op.Key = raw.Key(end)
			}
			if f, ok := finals[op.F]; ok {
				// The mark would make a counter eventual, and so excuse its earlier reads. It would
				// also take a read of a register out of its session.
				op.F, op.Final = f, op.Final || s.of(op.F).answered != number && !w.Is(meaning.JoinsKeys)
			} else if hidden[op.F] {
				hide(op)
			}
			return nil
		}); err != nil {
			return a, err
		}
		a.survey = s.ofEdited(h)
	}
	if w.Is(meaning.Locks) || w.Ops == nil && a.of("acquire").succeeded {
		err = a.adaptLock(w)
	}
	if w.Is(meaning.NullIsEmpty) {
		err = a.adaptBank()
	}
	if w.Is(meaning.JoinsKeys) && a.ofRun {
		a.adaptSiblings()
	}
	if w.Is(meaning.HasSessions) && !a.ofRun {
		err = a.adaptSessions()
	}
	return a, err
}

// adaptSessions gives all calls of a session one process, if reads name their session in a field.
func (a *adapted) adaptSessions() error {
	reads := a.of("read")
	if !reads.succeeded {
		return nil
	}
	names := a.additional(reads.latest.End).names()
	i := slices.IndexFunc(names, func(name string) bool { return among([]string{"session", "session-id"}, name) })
	if i < 0 {
		return nil
	}
	a.owner = names[i]
	processes := a.processesOfOwners()
	if processes == nil {
		return nil
	}
	h, _, err := rewrite(a.h, false, func(op *histories.Op) error {
		moveTo(processes, op)
		return nil
	})
	a.survey = a.ofEdited(h)
	return err
}

// ofEdited returns the survey of an edited form of the history, whose hidden ops look like records.
func (s *survey) ofEdited(h histories.History) *survey {
	edited := surveyOf(h)
	edited.ofRun = s.ofRun
	return edited
}

// finalForm returns the operation of a workload for which a name such as final-read stands, or "".
func (s *survey) finalForm(c *calls, w meaning.Set) string {
	f, ok := finalOf(c.name)
	returnsAllAtLast := f == "read" && c.answered == list && s.of("read").answered&structured == 0 && s.of("write").succeeded
	switch anyWorkload := w.Ops == nil; {
	case !ok:
	case returnsAllAtLast && (w.Has("strong-read") || anyWorkload && s.of("read").answered != 0):
		return "strong-read"
	case anyWorkload, w.Has(f), f == "read" && w.Has("txn"): // a read of micro-operations becomes a txn
		return f
	}
	return ""
}

func (s *survey) isAdministrative(c *calls) bool {
	hasValues := slices.ContainsFunc(c.sample, func(call histories.Span) bool {
		return !isBlank(s.h.Value(call.Begin)) || !isBlank(s.h.Value(call.End))
	})
	if s.returnsData(c) {
		return false
	}
	return among(administrative, c.name) ||
		c.answered&list == 0 && consistsOf(c.name, administrative) ||
		!hasValues && consistsOf(c.name, administrative, bareAdministrative)
}

// returnsData reports whether the calls c have no argument, and their last answer is a list that
// may hold what other operations wrote.
func (s *survey) returnsData(c *calls) bool {
	if c.asked != 0 || c.answered != list {
		return false
	}
	element, n := jsontext.Parts(s.h.Value(c.latest.End))
	return slices.ContainsFunc([]string{"add", "write", "enqueue", "broadcast"}, func(update string) bool {
		written := s.of(update).asked
		return written&kindOf(element[0]) != 0 || n == 0 && written != 0
	})
}

// isBlank reports whether a value is null, or only says that a call succeeded.
func isBlank(value []byte) bool {
	return jsontext.Null(value) || len(value) <= len(`":success"`) && slices.Contains([]string{"ok", "OK", "done", "success"}, strings.Trim(string(value), `":`))
}
