package clusters

import (
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/internal/nemesis/sequence"
	"github.com/torture-harness/torture/internal/targets/workload"
	"github.com/torture-harness/torture/system"
)

func TestEverySequenceIsALead(t *testing.T) {
	for _, name := range sequence.Names() {
		if !slices.ContainsFunc(allLeads, func(l lead) bool { return l.sequence == name }) {
			t.Errorf("no hunt draws the sequence %s", name)
		}
	}
}

func TestSeedsFollowTheirLeads(t *testing.T) {
	p, _ := planOf(t, store.Manifest{})
	losing, keeping := 0, 0
	for seed := range uint64(300) {
		if p.leadOf(seed) < 0 {
			continue
		}
		l, m := p.leads[p.leadOf(seed)], p.Manifest(seed)
		if m.Sequence != l.sequence || l.points && m.Triggers == nil || l.tears && m.Writeback == "none" || m.Clients > programsMax {
			t.Fatalf("seed %d has the lead %+v, but the run %+v", seed, l, m)
		}
		if l.peeks && (m.SyncTime != slowSync || m.Clients < 2*clientsMin || slices.Contains(m.Variants, variant.ManyKeys)) {
			t.Errorf("seed %d aims at reads during a sync, but has the run %+v", seed, m)
		}
		if l.loses {
			losing++
			if slices.Contains(m.Variants, variant.ManyKeys) || slices.Contains(m.Variants, variant.WriteOnce) {
				keeping++
			}
		}
	}
	if keeping < losing*3/4 || keeping == losing {
		t.Errorf("%d of %d runs that aim at lost writes have many keys: want most of them", keeping, losing)
	}
}

func TestRunsThatAimAtLostWritesHaveEnoughWrites(t *testing.T) {
	p, _ := planOf(t, store.Manifest{})
	peeks := 0
	for seed := range uint64(600) {
		i, m := p.leadOf(seed), p.Manifest(seed)
		if i < 0 || !p.leads[i].loses && p.leads[i].defect != workload.NoSync || m.ReadShare == nil {
			continue
		}
		if writes := m.Rate * (1 - *m.ReadShare); writes < min(writesMin, m.Rate/2)-0.01 {
			t.Errorf("seed %d has %.0f writes a second, at the rate %v", seed, writes, m.Rate)
		}
		if p.leads[i].peeks && *m.ReadShare >= 0.7 {
			peeks++
		}
	}
	if peeks == 0 {
		t.Error("no run that aims at reads during a sync has mostly reads")
	}
	p, _ = planOf(t, store.Manifest{ReadShare: new(0.99)})
	for seed := range uint64(50) {
		if share := *p.Manifest(seed).ReadShare; share != 0.99 {
			t.Errorf("seed %d has changed the given share of reads to %v", seed, share)
		}
	}
}

func TestRunsThatAimAtMissingSyncsAddStrictIfTheSystemListsIt(t *testing.T) {
	for _, c := range []struct {
		listed      []system.Writeback
		given, want string
	}{
		{nil, "", "none"},
		{[]system.Writeback{system.WritebackPages}, "", "none"},
		{system.Writebacks, "", "none strict"},
		{system.Writebacks, "none", "none"},
	} {
		node := system.Node{Name: "n1", Role: "store", Image: system.Image{Ref: "store"}, Port: 1, Data: []string{"/data"}, Writebacks: c.listed}
		s := system.System{Name: "store", Client: &system.Program{Command: "client", Dir: t.TempDir()}, Nodes: []system.Node{node}}
		p, _ := planOfSystem(t, store.Manifest{Nemesis: []string{"power"}, Budget: atAll, Writeback: c.given}, s, Variables{})
		var models []string
		for seed := range uint64(100) {
			if i := p.leadOf(seed); i >= 0 && p.leads[i].defect == workload.NoSync {
				models = append(models, p.Manifest(seed).Writeback)
			}
		}
		if models = slices.Compact(slices.Sorted(slices.Values(models))); !slices.Equal(models, strings.Fields(c.want)) {
			t.Errorf("with writebacks %v and --writeback %q, the runs have the models %v; want %s", c.listed, c.given, models, c.want)
		}
	}
}

func TestRunsThatAimAtDamageOverwriteNothing(t *testing.T) {
	p, _ := planOf(t, store.Manifest{Nemesis: []string{"corrupt", "kill"}})
	aimed := map[string]bool{}
	for seed := range uint64(100) {
		if m := p.Manifest(seed); p.leadOf(seed) >= 0 && slices.Contains(m.Nemesis, "corrupt") {
			aimed[m.Sequence] = true
			if !slices.Contains(m.Variants, variant.WriteOnce) {
				t.Errorf("seed %d aims at damage, but has the variants %v", seed, m.Variants)
			}
		}
	}
	if !aimed[""] || !aimed["damaged-leads"] {
		t.Errorf("the seeds that aim at damage have the sequences %v: want none in some, and damaged-leads in others", aimed)
	}
}

func TestLeadsGetTheirVariantsAndKinds(t *testing.T) {
	p, _ := planOf(t, store.Manifest{Workload: "register,watch"})
	runs := 0
	for seed := range uint64(300) {
		if p.leadOf(seed) < 0 || p.leads[p.leadOf(seed)].variants == nil {
			continue
		}
		runs++
		l, m := p.leads[p.leadOf(seed)], p.Manifest(seed)
		lacksVariant := slices.ContainsFunc(l.variants, func(name string) bool { return !slices.Contains(m.Variants, name) })
		if m.Workload != "watch" || lacksVariant || !m.VariantsDrawn || !slices.Equal(slices.Sorted(slices.Values(m.Nemesis)), []string{"kill", "partition"}) {
			t.Errorf("seed %d has the lead %+v, but the run %+v", seed, l, m)
		}
	}
	if runs == 0 {
		t.Error("no seed follows a lead with variants")
	}
}

func TestGivenWorkloadsTakeTurnsWithinALead(t *testing.T) {
	p, _ := planOf(t, store.Manifest{Workload: "register,set,queue"})
	drawn := make([][]string, len(p.leads))
	for seed := uint64(1000); seed < 1300; seed++ {
		if l := p.leadOf(seed); l >= 0 {
			drawn[l] = append(drawn[l], p.Manifest(seed).Workload)
		}
	}
	for l, names := range drawn {
		if len(names) < 3 {
			t.Fatalf("the lead %+v has only %d seeds", p.leads[l], len(names))
		}
		for i := range names[2:] {
			if !slices.Equal(slices.Sorted(slices.Values(names[i:i+3])), []string{"queue", "register", "set"}) {
				t.Fatalf("the seeds of the lead %+v have the workloads %v: want all three in any three consecutive seeds", p.leads[l], names)
			}
		}
	}
}

func TestGivenSettingsRuleOutLeadsWithVariants(t *testing.T) {
	for _, given := range []store.Manifest{
		{},
		{Workload: "set"},
		{Workload: "watch", Variants: []string{variant.None}},
		{Workload: "watch", Nemesis: []string{"partition", "pause"}},
	} {
		p, _ := planOf(t, given)
		if slices.ContainsFunc(p.leads, func(l lead) bool { return l.variants != nil }) {
			t.Errorf("%+v has the leads %+v", given, p.leads)
		}
	}
}

func TestGivenSequenceAndRequestsStay(t *testing.T) {
	given := store.Manifest{Sequence: "lag", Nemesis: []string{"kill", "partition"}, Variants: []string{variant.None}, Keys: "uniform:7", Clients: 5}
	p, check := planOf(t, given)
	for seed := range uint64(50) {
		m := p.Manifest(seed)
		if err := check(m); err != nil || m.Sequence != "lag" || !slices.Equal(m.Variants, given.Variants) || m.Keys != given.Keys || m.Clients != 5 {
			t.Fatalf("seed %d: %+v, %v", seed, m, err)
		}
	}
}
