package all

import (
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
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

func TestBrokenStoreIsNeverValid(t *testing.T) {
	eachSubject(t, func(t *testing.T, s subject) {
		for _, broken := range brokenStores {
			if broken.exempt[s.Workload] != "" || broken.ofReplication && s.usesOnlyPrimary() {
				continue
			}
			if o := s.run(t, broken.behaviour); o.Verdict == checker.Valid {
				t.Errorf("%s: %v", broken.name, o)
			}
		}
	})
}
