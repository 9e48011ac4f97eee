package story

import (
	"cmp"
	"fmt"
	"path"

	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/meaning"
)

// stalledWorker tells since when no job has finished, and for how long a new one has waited.
func stalledWorker(s *scene) []string {
	if !s.onlyClients() || len(s.ops) != 2 || !s.timed() {
		return nil
	}
	workers := "The workers"
	if nodes := fact.Nodes.In(s.Facts); len(nodes) > 0 {
		workers = s.names(nodes, s.last)
	}
	stall := workers + " finished no job in the whole run"
	if op, ok := fact.LastProgress.In(s.Facts); ok && 0 <= op && op < s.h.Len() {
		stall = workers + " finished no job after " + s.time(op)
	}
	probe := s.ops[0]
	return []string{stall, capital(fmt.Sprintf("%s acknowledged a new job %s, after the load, and that job had not finished %s later",
		s.actor(probe), s.at(probe), brief(s.between(probe, s.last))))}
}

// neverFinished reports whether e is a job that no read of the run lists as finished.
func (s *scene) neverFinished(e fact.Text) bool {
	if !kinds.CheckerNamed(path.Base(cmp.Or(s.Part, s.Checker))).Operations.Is(meaning.Deferred) {
		return false
	}
	for i := range s.h.Len() {
		if s.reads(i) && s.h.KeyID(i) == s.h.KeyID(s.last) && s.contains(i, e) {
			return false
		}
	}
	return true
}
