package campaign

import (
	"context"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/spf13/pflag"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/worldkind"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/run/containers"
	"github.com/torture-harness/torture/targets/all"
)

// scripted is an Executor whose runs end at once, with the verdict of a function.
type scripted struct {
	verdict func(seed uint64) checker.Verdict
	abortAt uint64 // 0: never
}

func (e scripted) Equip(_ context.Context, h *hunt.Hunt) {
	h.Workers = hunt.Workers{Count: 4, Start: func() (hunt.Worker, error) { return e, nil }}
}

func (e scripted) Simulate(_ context.Context, r hunt.Request) (hunt.Seed, error) {
	runtime.Gosched() // an idle worker could now take a seed
	return hunt.Seed{Seed: r.Manifest.Seed, Verdict: e.verdict(r.Manifest.Seed)}, nil
}

func (e scripted) Judged(s hunt.Seed) (*conduct.Outcome, bool) {
	return &conduct.Outcome{Verdict: s.Verdict}, e.abortAt != 0 && s.Seed == e.abortAt
}

func (scripted) Close()                                               {}
func (scripted) Capacity() int                                        { return 1 }
func (scripted) Finish(context.Context, *hunt.Tally, *hunts.Recorder) {}

func always(v checker.Verdict) scripted {
	return scripted{verdict: func(uint64) checker.Verdict { return v }}
}

// inContainers returns a hunt of raft in containers with these flags, whose runs e performs.
func inContainers(t *testing.T, e Executor, flags string) *Campaign {
	raft, _ := all.Targets().Named("raft")
	form := spec.Form{Command: spec.Hunt, Target: raft}
	s, fs := form.New(), new(pflag.FlagSet)
	for _, f := range form.Flags() {
		fs.AddFlag(f.Define(&s))
	}
	if err := fs.Parse(append(strings.Fields(flags), "--world", worldkind.Containers.Name, "--store", t.TempDir())); err != nil {
		t.Fatal(err)
	}
	fs.Visit(func(f *pflag.Flag) { s = s.Giving(f.Name) })
	engine := Engine{Place: containers.Options{}.Place(), Ready: func() error { return nil }}
	c, err := engine.Plan(Env{Conductor: &conduct.Conductor{Targets: all.Targets(), Places: []run.Place{engine.Place}}}, raft, s)
	if err != nil {
		t.Fatal(err)
	}
	c.Executor = e
	return c
}

func drive(t *testing.T, c *Campaign) hunts.Result {
	if _, err := c.Begin(); err != nil {
		t.Fatal(err)
	}
	tally, err := c.Run(t.Context(), Progress{})
	if err != nil {
		t.Fatal(err)
	}
	r, err := c.End(tally)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestShardsInContainersMergeByTheirValues(t *testing.T) {
	for second, want := range map[string]checker.Verdict{
		"--time-limit=12000ms --rate 30": checker.Valid,
		"--rate 31 --time-limit 12s":     checker.Unknown,
	} {
		var stores []string
		for _, flags := range []string{"--shard 1/2 --rate 30 --time-limit 12s", second + " --shard 2/2"} {
			c := inContainers(t, always(checker.Valid), flags+" --seeds 4")
			drive(t, c)
			stores = append(stores, c.Spec.Common.Store)
		}
		if r, err := hunts.Merge(stores, "torture", store.Limits{}); err != nil || r.Verdict != want {
			t.Errorf("%s: %v, %v; want %s", second, r, err, want)
		}
	}
}

// In containers, the seeds do not come in their order, and their draw is not that of the simulator.
func TestSeedInContainersHasItsOwnManifest(t *testing.T) {
	c := inContainers(t, always(checker.Invalid), "--first 5 --seeds 30 --keep-going")
	found := drive(t, c).Found
	if len(found) != 30 {
		t.Fatalf("%d seeds are found", len(found))
	}
	for _, s := range found {
		if want := c.Source.Manifest(s.Seed); !reflect.DeepEqual(s.Manifest, want) {
			t.Errorf("seed %d has %+v, want %+v", s.Seed, s.Manifest, want)
		}
	}
}

// bisection is a Source that searches the lowest invalid seed in [low, high).
type bisection struct {
	Source
	low, high uint64
	tried     []uint64
}

func (b *bisection) Next() uint64 {
	b.tried = append(b.tried, (b.low+b.high)/2)
	return (b.low + b.high) / 2
}

func (b *bisection) Done(s hunt.Seed, o *conduct.Outcome) {
	if o.Verdict == checker.Invalid {
		b.high = s.Seed
	} else {
		b.low = s.Seed + 1
	}
}

// With a capacity of 1, each choice follows all earlier results, although there are four workers.
func TestSourceSteersByResults(t *testing.T) {
	c := inContainers(t, scripted{abortAt: 21, verdict: func(seed uint64) checker.Verdict {
		if seed >= 21 {
			return checker.Invalid
		}
		return checker.Valid
	}}, "--seeds 64 --keep-going")
	b := &bisection{Source: c.Source, high: 64}
	c.Source = b
	drive(t, c)
	if want := []uint64{32, 16, 24, 20, 22, 21}; !slices.Equal(b.tried, want) {
		t.Errorf("the seeds are %v, want %v", b.tried, want)
	}
}

// watching is an Executor that keeps the context of its runs.
type watching struct {
	scripted
	ctx context.Context
}

func (e *watching) Equip(ctx context.Context, h *hunt.Hunt) {
	e.ctx = ctx
	e.scripted.Equip(ctx, h)
}

// A run that the time limit has spared watches only the context of Equip. A find ends the search, and must end that run.
func TestContextOfTheExecutorEndsWithTheSearch(t *testing.T) {
	e := &watching{scripted: always(checker.Valid)}
	drive(t, inContainers(t, e, "--seeds 4"))
	if e.ctx.Err() == nil {
		t.Error("the context outlasts the search")
	}
}

// growing is an Executor whose capacity rises after both of its workers have asked for it. Its two runs wait
// for each other.
type growing struct {
	scripted
	asked *atomic.Int32
	meet  chan struct{}
}

func (e growing) Equip(_ context.Context, h *hunt.Hunt) {
	h.Workers = hunt.Workers{Count: 2, Start: func() (hunt.Worker, error) { return e, nil }}
}

func (e growing) Capacity() int { return 1 + int(e.asked.Add(1)/3) }

func (e growing) Simulate(ctx context.Context, r hunt.Request) (hunt.Seed, error) {
	select {
	case e.meet <- struct{}{}:
	case <-e.meet:
	case <-ctx.Done():
		return hunt.Seed{}, ctx.Err()
	}
	return e.scripted.Simulate(ctx, r)
}

func TestCapacityRisesDuringARun(t *testing.T) {
	e := growing{always(checker.Valid), new(atomic.Int32), make(chan struct{})}
	if r := drive(t, inContainers(t, e, "--seeds 2")); r.Valid != 2 {
		t.Error(r.Tally)
	}
}
