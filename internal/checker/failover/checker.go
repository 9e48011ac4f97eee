package failover

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/corruption"
)

const replicaStuck = "replica-stuck"

// Checker returns the checker of redundancy: each replica that answers must get the run's data after the last
// fault. It also names the addresses that have not returned. A history without surveys is valid.
func Checker(o Options) checker.Checker {
	return checker.Func(func(_ context.Context, h histories.History) checker.Result {
		found := checker.Find(checker.Declaration{Name: "replicas", Kinds: kinds.Names("replicas"), Timely: []string{replicaStuck}, Records: true})
		a := accountOf(h, o)
		hindrance := a.hindrance(h)
		if hindrance != "" && a.Asks && len(a.servers) > 1 {
			found.Skipped("catch-up of replicas: " + hindrance)
			return found.Result()
		}
		var judged []string
		for _, s := range a.judged() {
			switch a.stateOf(s) {
			case leading:
			case caughtUp:
				judged = append(judged, s.Label())
			case stuck:
				found.Addf(replicaStuck, []int{a.latestOp}, "%s: it %.200s, but the primary %s has %.200s; it had %v without faults or requests to catch up",
					a.describe(s), cmp.Or(s.Detached, "has "+s.Digest), s.primary.Label(), s.primary.Digest, a.Patience)
			case advancing, unread:
				found.Undecided(fmt.Sprintf("%s %v after the last request: raise --recovery", a.describe(s), a.Patience))
			default:
				found.Skipped(a.describe(s))
			}
		}
		if judged != nil {
			found.Looked("catch-up of replicas: the primary's data is at " + strings.Join(judged, ", "))
		}
		return found.Result()
	})
}

// hindrance returns why no replica of h needs to catch up, or "".
func (a *Account) hindrance(h histories.History) string {
	damage := corruption.Read(h)
	for node := range damage {
		if damage.Damaged(node, h.Len()) {
			return "a node has a damaged file"
		}
	}
	if a.deadline == 0 {
		return "the run ended too soon"
	}
	return a.faults.Hindrance()
}

// judged returns the servers about whose data there is something to say. Without a built-in client, these are the absent ones.
func (a *Account) judged() (all []*server) {
	for _, s := range a.servers {
		if a.absent[s.Node] || a.Asks && a.deadline > 0 && len(a.servers) > 1 {
			all = append(all, s)
		}
	}
	return all
}

// describe returns a clause about the state of s, which must not lead.
func (a *Account) describe(s *server) string {
	name := s.Label()
	switch a.stateOf(s) {
	case caughtUp:
		return name + " has the primary's data"
	case stuck:
		return name + " stands still"
	case advancing:
		return name + " was still catching up"
	case unread:
		return fmt.Sprintf("%s could not be compared with its primary (%.200s)", name, cmp.Or(s.Error, s.primary.Error))
	case absent:
		if a.Asks && !s.answered && !a.absent[s.Node] {
			return fmt.Sprintf("%s has never told its role (%.200s)", name, s.Error)
		}
		return name + " has not returned"
	case delayed:
		return fmt.Sprintf("%s is configured to lag by %.40s", name, s.Delay)
	case stranger:
		return fmt.Sprintf("%s has not replicated at any time of the run: it %.200s", name, s.Detached)
	case orphaned:
		return name + " has no primary that torture can reach"
	}
	return name + " had not caught up when the run ended"
}
