package clusters

import (
	"fmt"
	"slices"
	"testing"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/jobs"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

func TestAUsersWorkloadJobsBreaksNoConnections(t *testing.T) {
	offered, given := targets.OfSystem(system.System{}), store.Manifest{Workload: jobs.Name}
	own := offered
	own.Workloads = []targets.Workload{{Name: jobs.Name}}
	if ofOffered, ofOwn := BreaksConnections(offered, given), BreaksConnections(own, given); !ofOffered || ofOwn {
		t.Errorf("connections break for the built-in workload: %v, and for the user's: %v", ofOffered, ofOwn)
	}
}

func TestHuntsOfJobsBeginAtBrokersAndWorkers(t *testing.T) {
	for _, c := range []struct{ roles, want []string }{
		{[]string{"web", "worker", "worker", "broker", "db"},
			[]string{"[kill] broker []", "[kill] db []", "[reply-loss reset] worker []", "[kill stop] worker []", "[kill] worker [send]", "[pause] worker []"}},
		{[]string{"app", "db"}, []string{"[kill] db []", "[reply-loss reset] app,db []", "[kill stop] app,db []"}},
		{[]string{"broker", "worker"}, []string{"[kill] broker []", "[reply-loss reset] worker []"}},
	} {
		s := system.System{Name: "app", Client: &system.Program{Command: "client", Dir: t.TempDir()}}
		for i, role := range c.roles {
			s.Nodes = append(s.Nodes, system.Node{Name: fmt.Sprint("n", i+1), Role: role, Internal: i > 0, Portless: role == "worker", Image: system.Image{Ref: "app"}})
		}
		p, check := planOfSystem(t, store.Manifest{Workload: jobs.Name, Nemesis: withConnections, Budget: "1"}, s, Variables{})
		var got []string
		for q := NewQueue(p, hunts.Share{Stride: 1, Seeds: 300}); len(got) < len(c.want); {
			if m := p.Manifest(q.Next()); !p.leads[p.leadOf(m.Seed)].survey {
				got = append(got, fmt.Sprint(m.Nemesis, " ", m.Aim, " ", m.Triggers))
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%v: the hunt begins with %q, want %q", c.roles, got, c.want)
		}
		for seed := range uint64(100) {
			if err := check(p.Manifest(seed)); err != nil {
				t.Fatalf("%v, seed %d: %v", c.roles, seed, err)
			}
		}
	}
}
