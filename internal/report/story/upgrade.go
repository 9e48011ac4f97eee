package story

import (
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/extent"
	"github.com/torture-harness/torture/internal/histories/rollout"
	"github.com/torture-harness/torture/internal/histories/timeline"
	"github.com/torture-harness/torture/nemesis"
)

// versionsMax is the greatest length of the list of versions.
const versionsMax = 400

// versionsThen returns a sentence with the version of each node at the anomaly, or "" if the run had no upgrade.
// If versions changed between the anomaly's first and last op, it tells both: a final read may reveal a loss by the old version.
func (s *scene) versionsThen() string {
	if len(s.versions) == 0 {
		return ""
	}
	m, migrated := s.migration()
	at := func(i int) string {
		versions := s.versions.At(i)
		if migrated && m.From <= i && i < m.To { // its jobs have neither version
			if versions = slices.DeleteFunc(versions, func(v rollout.Version) bool { return v.Job }); len(versions) == 0 {
				return ""
			}
			return "Versions " + s.at(i) + ", during the migration: " + clip(versions.String(), versionsMax)
		}
		return "Versions " + s.at(i) + ": " + clip(versions.String(), versionsMax)
	}
	if len(s.ops) == 0 || slices.Equal(s.versions.At(s.ops[0]), s.versions.At(s.last)) {
		return at(s.last)
	}
	return strings.Join(appendSome(appendSome(nil, at(s.ops[0])), at(s.last)), ". ")
}

// upgradedIn returns the version that the node has got during the outage o, or "" if it has kept its version.
func (s *scene) upgradedIn(o outage) string {
	for _, v := range s.versions {
		if v.Name == o.node && v.Next == "" && o.crash < v.Index && v.Index < o.restart {
			return clip(v.Version, 80)
		}
	}
	return ""
}

// A migration is the period in which the jobs ran in their next version. It lasts until histories.Never if the history ends first.
type migration struct {
	timeline.Period[int]
	failed bool
}

// migrates reports whether f is the step of an upgrade that only runs the jobs.
func migrates(f nemesis.Fault) bool {
	return f.Kind == nemesis.Upgrade && f.Params.Shape == rollout.Migrate
}

// migration returns the migration of the run, if it has begun. In a schedule without that step, the first replacement of a node begins with it.
func (c *cluster) migration() (_ migration, ok bool) {
	for _, f := range c.line.Faults.OfKind(rollout.Kind) {
		m, own := migration{Period: timeline.Period[int]{From: f.Inject, To: histories.Never}}, migrates(specOf(f))
		for _, v := range c.versions {
			if v.Job && v.Next == "" && f.Possibly.Contains(v.Index) {
				m.To = v.Index
			}
		}
		if done := c.h.Pair(f.Inject); own && done >= 0 && (!f.Verified || m.To == histories.Never) {
			m.To, m.failed = done, !f.Verified
		}
		if own || m.To != histories.Never {
			return m, true
		}
	}
	return migration{}, false
}

// migrationName returns the words for the migration, with its jobs.
func (c *cluster) migrationName() string {
	var jobs []string
	for _, v := range c.versions.At(0) {
		if v.Job {
			jobs = append(jobs, clip(v.Name, 60))
		}
	}
	return "the migration" + optional(jobs != nil, " ("+byNumber(len(jobs), "job ", "jobs ")+list(jobs)+")")
}

// course returns a predicate with the start and the end of m. It has the end even if that follows the anomaly.
func (s *scene) course(m migration) string {
	switch {
	case m.To == histories.Never:
		return "began " + s.at(m.From) + " and did not end in the run"
	case m.failed:
		return "began " + s.at(m.From) + " and failed " + s.at(m.To)
	}
	return "ran from " + s.time(m.From) + " to " + s.time(m.To)
}

// migrated returns the migration as a disturbance, if it began early enough to bear on the anomaly.
// Its effect has the times too, since a drawing may end before the migration does.
func (s *scene) migrated() []disturbance {
	m, ok := s.migration()
	if !ok || !s.matters(m.From) {
		return nil
	}
	text := func() string { return s.migrationName() + " " + s.course(m) }
	return []disturbance{{from: m.From, to: m.To, nodes: s.nodes, lasting: true, kind: rollout.Kind, effect: text, text: text}}
}

// duringMigration returns a sentence about the missing writes or the failed request that the migration overlaps, or "".
func (s *scene) duringMigration() string {
	m, ok := s.migration()
	if !ok {
		return ""
	}
	during := " during the migration"
	if !slices.ContainsFunc(s.chooseFaults().told, func(d disturbance) bool { return d.from == m.From }) {
		during += ", which " + s.course(m)
	}
	overlaps := func(i int) bool { return s.h.Process(i).Client() && m.Overlaps(s.begin(i), max(i, s.h.Pair(i))) }
	if all := s.harm.Stretches; all != nil {
		switch {
		case overlaps(all[0].From) && overlaps(all[len(all)-1].To):
			return byNumber(s.harm.Missing, "The missing write was", "All missing writes were") + " made" + during
		case slices.ContainsFunc(all, func(st extent.Stretch) bool { return overlaps(st.From) || overlaps(st.To) }):
			return "Some of the missing writes were made" + during
		}
	}
	ofRequests := s.traits().FailedRequests && len(s.ops) > 0
	for i := s.first; i <= s.last; i++ {
		if end := max(i, s.h.Pair(i)); overlaps(i) && s.h.Type(end) != histories.OK && (ofRequests || s.proves(i)) {
			return "The request " + s.request(i) + " failed " + s.at(end) + s.quotedError(end) + ". It was under way" + during
		}
	}
	if i := slices.IndexFunc(s.ops, overlaps); i >= 0 && ofRequests { // its answer came late
		return "The request " + s.request(s.ops[i]) + " was under way" + during
	}
	return ""
}
