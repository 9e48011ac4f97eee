package nemesis

import (
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	appoutage "github.com/torture-harness/torture/internal/histories/outage"
)

// baselineOps is the number of successes for which the first fault of an application waits. The service
// after the last cure is compared with them, and fewer would not show that a tenth of the requests fail.
const baselineOps = 150

// takesServiceAway reports whether f takes a whole service away from the application under test.
func (s *schedule) takesServiceAway(f Fault) bool {
	pace := s.rules.pace
	if pace == nil || pace.Dependencies == nil {
		return false
	}
	app := appoutage.Application{Entry: pace.Serving, Dependencies: pace.Dependencies}
	return app.TakenAway(f.extent()) != nil
}

// extent returns f as package outage reads it.
func (f Fault) extent() (r appoutage.Fault) {
	r.Kind, r.Targets = string(f.Kind), f.Targets
	r.Params.Drop, r.Params.Links, r.Params.From, r.Params.To = f.Params.Drop, f.Params.Links, f.Params.From, f.Params.To
	return r
}

// noteRequest returns s after the invocation or completion ev of a client's operation.
func (s *schedule) noteRequest(ev gen.Op) *schedule {
	if s.rules.pace == nil || s.rules.pace.Dependencies == nil {
		return s
	}
	next := *s
	if ev.Type == histories.Invoke {
		next.progress.open++
	} else {
		next.progress.open--
	}
	return next.creditOutages()
}

// creditOutages returns s with enough operations for each kind whose fault takes a service away while a
// request is in progress. The checker also demands successes after the cure. The load of an application
// goes on until it has them.
func (s *schedule) creditOutages() *schedule {
	for _, l := range s.states {
		if l.outage && l.Active() && s.progress.open > 0 {
			s = s.withExposure(s.exposure.Waived(string(l.kind)))
		}
	}
	return s
}

// Expired reports whether the time limit and the overtime have passed, so that only cures remain. Package
// run calls it after Op, to continue the load of an application without a gap.
func (a *accompanied) Expired(now histories.Time) bool { return a.work == nil && a.faults.expired(now) }
