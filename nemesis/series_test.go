package nemesis

import (
	"fmt"
	"strings"
	"testing"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/nemesis/heal"
)

// injected returns the faults of 20 schedules.
func injected(t *testing.T, p Plan) (all []Fault) {
	p.Interval, p.Cluster, p.TimeLimit = time.Second, group(5), time.Minute
	for seed := range uint64(20) {
		for _, op := range newWorld(t, seed, p).run(p.Generator(), time.Hour) {
			if op.F == histories.Inject && op.Type == histories.Invoke {
				all = append(all, must(Decode(op)))
			}
		}
	}
	return all
}

// Series of crashes occur only if a plan may use both kinds on the same victims.
func TestSeries(t *testing.T) {
	both := []Kind{Kill, Power}
	for name, test := range map[string]struct {
		plan Plan
		want int // different series
	}{
		"both":       {Plan{Kinds: both}, 5},
		"kill":       {Plan{Kinds: []Kind{Kill, Stop}}, 0},
		"power":      {Plan{Kinds: []Kind{Power, Stop}}, 0},
		"aimed":      {Plan{Kinds: both, Aim: must(ParseAim("power=n1", group(5)))}, 0},
		"containers": {Plan{Kinds: both, Containers: true}, 0},
	} {
		seen := map[string]bool{}
		for _, f := range injected(t, test.plan) {
			if f.Params.Then != nil {
				seen[fmt.Sprint(f.Kind, f.Params.Then)] = true
			}
		}
		if len(seen) != test.want {
			t.Errorf("%s: the series are %v, want %d", name, seen, test.want)
		}
	}
}

// In containers, a kill and a power loss follow each other as faults of their own.
func TestContainersFollowUpWithTheOtherCrash(t *testing.T) {
	p := Plan{Kinds: []Kind{Kill, Pause, Power}, Containers: true, Interval: time.Second, Cluster: group(5), TimeLimit: time.Minute}
	followed := 0
	for seed := range uint64(100) {
		ctx := gen.NewContext(seed, p.Nodes, 1, p.Processes(), nil)
		s := p.Generator().(*schedule).begin(ctx)
		s.states[0].State, s.states[0].fault = heal.State{Open: true, Busy: true, Attempts: 1}, Fault{Kind: Kill, Targets: []string{"n2"}}
		s.planFollowUp(ctx, 0)
		if s.states[1].victim != "" {
			t.Fatalf("seed %d: a pause follows the kill", seed)
		}
		if s.states[2].victim == "n2" {
			followed++
		}
	}
	if followed < 20 {
		t.Errorf("a power loss follows %d of 100 kills, want about 30", followed)
	}
}

func TestThenIsValidated(t *testing.T) {
	at := map[string][]Place{"n1": {{Within: 1}, {Within: 1}, {Within: 1}}}
	for _, test := range []struct {
		kind   Kind
		params Params
		want   string
	}{
		{Kill, Params{Then: []Kind{Kill, Power}, At: at}, ""},
		{Kill, Params{Then: []Kind{Power}, At: at}, "3 crash points"},
		{Kill, Params{Then: []Kind{Stop}}, "each kill or power"},
		{Power, Params{Then: []Kind{Kill, Kill, Kill, Kill}}, "at most 3"},
		{Stop, Params{Then: []Kind{Power}}, "has no params.then"},
	} {
		err := Fault{ID: "f", Kind: test.kind, Targets: []string{"n1"}, Params: test.params}.Validate()
		if (err == nil) != (test.want == "") || err != nil && !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s %+v: error %v, want %q", test.kind, test.params, err, test.want)
		}
	}
}
