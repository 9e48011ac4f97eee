package failover

import (
	"cmp"
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/downtime"
	"github.com/torture-harness/torture/internal/checker/extent"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/replica"
)

// Stat is the name under which Result.Stats has the Summary.
const Stat = "failover"

// A Summary tells a failover. Its times are times of day, to compare with the servers' logs.
type Summary struct {
	Start time.Time `json:"start"` // the time 0 of the history

	// Before are the primaries at the start of the run.
	Before []string `json:"before"`
	After  []string `json:"after"` // the primaries at its end
	// ByWrites means that torture knows no roles. Before and After are then the nodes that acknowledged writes
	// before the first fault and after the last one.
	ByWrites bool `json:"by-writes,omitempty"`
	// Promotions are the times ("seen") at which torture saw that a "server" had become a primary.
	Promotions []Promotion `json:"promotions,omitempty"`

	Loss     *Loss  `json:"loss,omitempty"`     // nil: the workload is not valid, and torture cannot count its lost writes
	Replicas []Copy `json:"replicas,omitempty"` // the state of each replica at the end
}

// A Promotion is the first sight of a server as a primary, after it was none.
type Promotion struct {
	Server string    `json:"server"`
	Seen   time.Time `json:"seen"`
}

// A Loss counts acknowledged writes.
type Loss struct {
	Writes int       `json:"writes"`        // number of acknowledged writes that were lost
	From   time.Time `json:"from,omitzero"` // when the first of them was acknowledged
	To     time.Time `json:"to,omitzero"`   // when the last was
}

// A Copy is a server that is no primary in the end.
type Copy struct {
	Server   string    `json:"server"`             // name of the replica
	State    string    `json:"state"`              // a clause for the user
	CaughtUp time.Time `json:"caught-up,omitzero"` // since when it has not lagged; zero unless it has the primary's data
	Missing  bool      `json:"missing,omitempty"`  // it has had the run's data or served clients, and is now absent or behind
}

// At returns the time of day of a time of the history.
func (s Summary) At(t histories.Time) time.Time { return s.Start.Add(t.Duration()) }

// SummaryIn returns the Summary in the Stats of a result, also of one that was read from a file.
func SummaryIn(stats map[string]any) (s Summary, found bool) {
	return downtime.StatOf[Summary](stats, Stat)
}

// Summarize returns the Summary of h, whose result is r. ok is false if h has no survey.
func Summarize(h histories.History, r checker.Result, o Options) (s Summary, ok bool) {
	surveys := surveysIn(h)
	if surveys == nil {
		return Summary{}, false
	}
	s.Start = surveys[0].Clock.Add(-surveys[0].Began.Duration())
	a := accountOf(h, o)
	s.ByWrites = !a.surveyed()
	if s.ByWrites {
		s.Before, s.After = a.writers(h)
	} else {
		s.followPrimaries(surveys)
	}
	s.Loss = s.lossIn(h, r)
	for _, server := range a.judged() {
		c := Copy{Server: server.Label(), State: a.describe(server)}
		switch a.stateOf(server) {
		case leading:
			continue
		case caughtUp:
			c.CaughtUp = s.At(server.currentSince)
		case delayed, stranger, orphaned:
		default:
			c.Missing = server.answered || a.absent[server.Node]
		}
		s.Replicas = append(s.Replicas, c)
	}
	return s, true
}

// Addresses returns the address of each surveyed node of h that torture has not started.
func Addresses(h histories.History) map[string]string {
	addresses := map[string]string{}
	for _, survey := range surveysIn(h) {
		for _, s := range survey.Servers {
			if s.Address != "" {
				addresses[s.Node] = s.Address
			}
		}
	}
	return addresses
}

// A taken survey has the time of its end.
type taken struct {
	replica.Survey
	ended histories.Time
}

func surveysIn(h histories.History) (all []taken) {
	for i := range h.Len() {
		if h.Process(i) != histories.World || h.F(i) != replica.SurveyRecord {
			continue
		}
		survey, ok := replica.SurveyOf(h.At(i))
		if ok {
			all = append(all, taken{survey, h.Time(i)})
		}
	}
	return all
}

// followPrimaries sets Before, After and Promotions. A server that does not answer keeps its role until it tells
// another, so a restart is no promotion. If one address leads to several primaries, each also gets its own name.
func (s *Summary) followPrimaries(surveys []taken) {
	names, shared := map[string]string{}, map[string]bool{} // by label
	for _, survey := range surveys {
		for _, server := range survey.Servers {
			if label := server.Label(); server.Role == replica.Primary && server.Name != "" {
				names[label] = cmp.Or(names[label], server.Name)
				shared[label] = shared[label] || names[label] != server.Name
			}
		}
	}
	led := map[string]string{} // by label: the primary of its latest answer, or ""
	for _, survey := range surveys {
		s.After = nil
		for _, server := range survey.Servers {
			label, primary := server.Label(), server.Label()
			if shared[label] {
				primary += " (" + cmp.Or(server.Name, names[label]) + ")"
			}
			switch server.Role {
			case replica.Replica:
				led[label] = ""
			case replica.Primary:
				if s.Before != nil && led[label] != primary {
					s.Promotions = append(s.Promotions, Promotion{primary, s.At(survey.ended)})
				}
				led[label], s.After = primary, append(s.After, primary)
			}
		}
		if s.Before == nil {
			s.Before = s.After
		}
	}
}

// writers returns the servers that have acknowledged a write before the first fault, and those that have done so after the last one.
func (a *Account) writers(h histories.History) (before, after []string) {
	early, late, faulted := map[string]bool{}, map[string]bool{}, false
	for i := range h.Len() {
		switch {
		case h.Process(i).Nemesis():
			faulted = true
		case !h.Process(i).Client() || h.Type(i) != histories.OK || faulted && !h.Final(i) || kinds.ReadOnly(h.F(i), h.Value(i)):
		case faulted:
			late[h.Node(i)] = true
		default:
			early[h.Node(i)] = true
		}
	}
	for _, s := range a.servers {
		if early[s.Node] {
			before = append(before, s.Label())
		}
		if late[s.Node] {
			after = append(after, s.Label())
		}
	}
	return before, after
}

// counted are the units of damage that are acknowledged writes.
var counted = []extent.Unit{extent.Elements, extent.Enqueued, extent.Messages, extent.Effects, extent.Writes}

// lossIn returns the greatest loss that an anomaly of r is part of. The first part of r is the workload's checker.
func (s Summary) lossIn(h histories.History, r checker.Result) (loss *Loss) {
	if len(r.Parts) > 0 && r.Parts[0].Verdict == checker.Valid {
		return &Loss{}
	}
	index := extent.NewIndex(h, r.Anomalies)
	for _, a := range r.Anomalies {
		d := index.Of(a)
		lost := len(d.Stretches) > 0 && slices.Contains(counted, d.Unit) && (d.Shape == extent.Gaps || d.Shape == extent.Tail)
		if lost && (loss == nil || d.Missing > loss.Writes) {
			loss = &Loss{d.Missing, s.At(h.Time(d.Stretches[0].From)), s.At(h.Time(d.Stretches[len(d.Stretches)-1].To))}
		}
	}
	return loss
}
