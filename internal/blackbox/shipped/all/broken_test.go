package all

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/testaid/lawtest"
)

// midway is a time after the cure, and in the middle of the load.
const midway = histories.Time(3 * time.Second)

// losing returns the behaviour of a store that loses the writes between some replicas from a time on.
func losing(since histories.Time, between func(from, to string) bool) behaviour {
	return behaviour{loses: func(from, to string, now histories.Time) bool { return now >= since && between(from, to) }}
}

func everywhere(_, _ string) bool   { return true }
func toOthers(from, to string) bool { return from != to }
func aroundN3(from, to string) bool { return (from == "n3") != (to == "n3") }
func toN3(_, to string) bool        { return to == "n3" }
func fromN3(from, to string) bool   { return from == "n3" && to != "n3" }

// withPrimary returns b for a store whose nodes forward writes to n1, and serve reads themselves.
func (b behaviour) withPrimary() behaviour {
	b.replica = func(op histories.Op) string {
		if gen.ReadOnly(op) {
			return op.Node
		}
		return "n1"
	}
	return b
}

func returnsData(op histories.Op) bool {
	return gen.ReadOnly(op) || op.F == "dequeue" || op.F == "generate"
}

// withoutLocalReads has the workloads in which the replica of a follower decides no answer that is judged.
var withoutLocalReads = map[string]string{
	"queue":      "a dequeue is a write, which the primary performs",
	"unique-ids": "the primary draws all ids",
	"lock":       "the primary grants all locks, and a read only shows that its node answers",
}

// brokenStores are the stores that must not be valid.
var brokenStores = []struct {
	name string
	behaviour
	ofReplication bool              // the defect shows only if clients use several nodes
	exempt        map[string]string // reasons, by workload
}{
	{"drops all writes", losing(0, everywhere), false, nil},
	{"freezes", losing(midway, everywhere), false, nil},
	{"never replicates", losing(0, toOthers), true, nil},
	{"stops replicating", losing(midway, toOthers), true, nil},
	{"one node never joins", losing(0, aroundN3), true, nil},
	{"one node leaves", losing(midway, aroundN3), true, nil},
	{"one node stops sending", losing(midway, fromN3), true, nil},
	{"one follower stays empty", losing(0, toN3).withPrimary(), true, withoutLocalReads},
	{"one follower freezes", losing(midway, toN3).withPrimary(), true, withoutLocalReads},
	{"loses all data in the end", behaviour{forgets: true}, false, map[string]string{"lock": "all leases have expired by then"}},
	{"invents values", behaviour{invents: true}, false, map[string]string{"unique-ids": "any new value is a correct id"}},
	{"answers no read", behaviour{answer: answering(histories.Info, "timeout", returnsData)}, false, nil},
	{"redirects all reads", behaviour{answer: answering(histories.Fail, "not-leader", returnsData)}, false, nil},
}

func (s subject) usesOnlyPrimary() bool {
	return s.target.Name == "postgres" || s.target.Name == "redis"
}

// A store that answers all requests has been tested enough, so its run is not vacuous either.
func TestBrokenStoreIsNeverValid(t *testing.T) {
	eachSubject(t, func(t *testing.T, s subject) {
		for _, broken := range brokenStores {
			if broken.exempt[s.Workload] != "" || broken.ofReplication && s.usesOnlyPrimary() {
				continue
			}
			o := s.run(t, broken.behaviour)
			if o.Verdict == checker.Valid || o.Verdict == checker.Vacuous && broken.answer == nil {
				t.Errorf("%s: %v", broken.name, o)
			}
		}
	})
}

func TestAccidentsDecideNothing(t *testing.T) {
	eachSubject(t, func(t *testing.T, s subject) {
		s.Recovery = []time.Duration{s.Recovery, 0}[s.Seed%2] // with the default, final reads are provisional
		missesSome := behaviour{loses: func(from, to string, now histories.Time) bool {
			return from != to && to == "n3" && midway < now && now < midway.Add(time.Second/4)
		}}
		for name, b := range map[string]behaviour{"a correct store": {}, "one follower misses some writes": missesSome.withPrimary()} {
			o := s.run(t, b)
			c := o.trial.Workload.Checker(o.trial.Params())
			want := outcome{Result: c.Check(t.Context(), o.history), trial: o.trial}
			for _, a := range lawtest.Accidents(o.history, rand.New(rand.NewPCG(s.Seed, 3))) {
				if got := (outcome{Result: c.Check(t.Context(), a.History), trial: o.trial}); got.Verdict != want.Verdict {
					t.Errorf("%s: %v, but %s %v", name, want, a.Name, got)
				}
			}
		}
	})
}

func TestRefusedWritesAreQuoted(t *testing.T) {
	const refusal = "the table is read-only"
	eachSubject(t, func(t *testing.T, s subject) {
		o := s.run(t, behaviour{faultless: true, answer: answering(histories.Fail, refusal, func(op histories.Op) bool { return !gen.ReadOnly(op) && op.F != "dequeue" })})
		if !strings.Contains(o.String(), refusal) {
			t.Error(o)
		}
	})
}
