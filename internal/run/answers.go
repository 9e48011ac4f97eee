package run

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/health"
	"github.com/torture-harness/torture/internal/histories/outage"
	"github.com/torture-harness/torture/system"
)

// A timelyService is a service that promises to answer or refuse in time.
type timelyService struct {
	role string
	health.AnswersOptions
}

// timelyServices returns the services of the nodes that have such a promise.
func timelyServices(nodes []system.Node) (all []timelyService) {
	for _, n := range nodes {
		within := time.Duration(n.AnswersWithin)
		if within == 0 {
			continue
		}
		i := slices.IndexFunc(all, func(s timelyService) bool { return s.role == n.Role && s.Within == within })
		if i < 0 {
			i, all = len(all), append(all, timelyService{n.Role, health.AnswersOptions{Within: within}})
		}
		all[i].Nodes = append(all[i].Nodes, n.Name)
	}
	return all
}

// checkAnswers returns an error for each promise to answer in time that the trial's clients cannot observe.
func (tr *Trial) checkAnswers() error {
	var errs []error
	s := tr.System
	takesClients := func(node string) bool { return slices.Contains(s.Serving(), node) }
	for _, p := range timelyServices(slices.Concat(s.Nodes, s.Jobs, s.Bystanders)) {
		switch least := outage.LeastTimeout(p.Within); {
		case !slices.ContainsFunc(p.Nodes, takesClients):
			errs = append(errs, fmt.Errorf("service %s has answers-within, but serves no clients, so torture cannot time its answers: "+
				"move the key to the service that serves clients", p.role))
		case tr.Manifest.Timeout < least:
			errs = append(errs, fmt.Errorf("service %s promises answers within %v, but clients give up after %v, so a late answer would not show: "+
				"pass --timeout %v or more", p.role, p.Within, tr.Manifest.Timeout, least))
		}
	}
	return errors.Join(errs...)
}

// answerCheckers returns a checker for each promise to answer in time.
func (tr *Trial) answerCheckers() (all []checker.Checker) {
	if tr.System == nil {
		return nil
	}
	for _, p := range timelyServices(tr.System.Nodes) {
		all = append(all, health.Answers(p.AnswersOptions))
	}
	return all
}
