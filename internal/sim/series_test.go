package sim

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/node"
)

// ticker stores a new number in each tick, and then sends it. After a restart it sends the stored
// number again. Its fields leave out the sync at either place.
type ticker struct {
	trustsDisk, neverSyncs bool
	n                      int
}

func (c *ticker) Start(env *node.Env) {
	if !c.trustsDisk {
		env.Sync()
	}
	if env.Read("n", &c.n) {
		env.Record("found", c.n)
		env.BroadcastOthers(told{c.n})
	}
	env.After(30*time.Millisecond, "tick")
}

func (c *ticker) Timer(env *node.Env, name string) {
	c.n++
	env.Write("n", c.n)
	if !c.neverSyncs {
		env.Sync()
	}
	env.BroadcastOthers(told{c.n})
	env.After(30*time.Millisecond, name)
}

func (*ticker) Request(env *node.Env, r node.Request) { env.Reply(r, nil) }
func (*ticker) Receive(*node.Env, node.ID, any)       {}

// tickers returns a cluster of n1, a copy of c, and n2, which stores nothing.
func tickers(t *testing.T, seed uint64, c ticker, mustSync func(node.Change) bool) *bench {
	return cluster(t, seed, 2, func(cfg *Config) {
		cfg.MustSync = mustSync
		cfg.New = func(name string) node.Node {
			if name == "n2" {
				return &echo{}
			}
			return new(c)
		}
	})
}

// crashes returns the kinds and the points of a node's crashes.
func (b *bench) crashes(name string) (kinds []nemesis.Kind, places []nemesis.Place) {
	for _, op := range b.log {
		if op.F == histories.CrashRecord && op.Process.String() == name {
			c, _ := histories.Decode[histories.Crash](op)
			at, _ := histories.Decode[nemesis.Place](histories.Op{Value: c.At})
			kinds, places = append(kinds, nemesis.Kind(c.Kind)), append(places, at)
		}
	}
	return kinds, places
}

// A write stays unsynced through kills. So the power loss of a series can undo a write that the
// restarted node has sent. The cure waits for the whole series, and its crash points replay it.
func TestSeriesOfCrashes(t *testing.T) {
	for _, series := range [][]nemesis.Kind{
		{nemesis.Kill, nemesis.Power}, {nemesis.Kill, nemesis.Kill, nemesis.Power}, {nemesis.Power, nemesis.Kill, nemesis.Power},
	} {
		wentBack := 0
		for seed := range uint64(30) {
			f := fault(series[0], "n1", "n2")
			f.Params.Then = series[1:]
			play := func() *bench {
				b := tickers(t, seed, ticker{trustsDisk: true}, nil)
				b.inject(f)
				if e := b.cureFault(f); !e.Verified {
					t.Fatalf("%v, seed %d: the cure is not verified: %s", series, seed, short(e))
				}
				return b
			}
			b := play()
			kinds, places := b.crashes("n1")
			stateless, place := b.crashes("n2")
			if !slices.Equal(kinds, series) || len(stateless) != 1 {
				t.Fatalf("%v, seed %d: n1 crashed by %v, and n2 by %v", series, seed, kinds, stateless)
			}
			found := b.records("n1", "found")
			if last := len(found) - 1; found[last] < found[last-1] {
				wentBack++
			}
			f.Params.At = map[string][]nemesis.Place{"n1": places, "n2": place}
			again := play()
			if _, got := again.crashes("n1"); !slices.Equal(got, places) || !slices.Equal(again.records("n1", "found"), found) || again.Now() != b.Now() {
				t.Fatalf("%v, seed %d: the replay crashed at %v, want %v", series, seed, got, places)
			}
		}
		if wentBack < 3 {
			t.Errorf("%v: n1 lost a number that it had found on its disk in %d of 30 runs", series, wentBack)
		}
	}
}

func TestActsBeforeSync(t *testing.T) {
	all, none := func(node.Change) bool { return true }, func(node.Change) bool { return false }
	const unsynced, killed = `{"message":"told","to":"n2","key":"n"}`, `{"message":"told","to":"n2"}`
	for name, test := range map[string]struct {
		node     ticker
		mustSync func(node.Change) bool
		crash    nemesis.Kind
		want     string
	}{
		"correct":                {ticker{}, all, nemesis.Kill, ""},
		"once for each process":  {ticker{neverSyncs: true}, all, nemesis.Kill, unsynced + unsynced},
		"exempt write":           {ticker{neverSyncs: true}, none, nemesis.Kill, ""},
		"no rule":                {ticker{neverSyncs: true, trustsDisk: true}, nil, nemesis.Kill, ""},
		"start after a kill":     {ticker{trustsDisk: true}, none, nemesis.Kill, killed},
		"start after power loss": {ticker{trustsDisk: true}, all, nemesis.Power, ""},
	} {
		b := tickers(t, 1, test.node, test.mustSync)
		f := fault(test.crash, "n1", "n2")
		f.Params.At = map[string][]nemesis.Place{}
		b.inject(f)
		b.cureFault(f)
		b.ask("n2", "read", 0)
		if got := strings.Join(append(b.records("n1", histories.UnsyncedRecord), b.records("n2", histories.UnsyncedRecord)...), ""); got != test.want {
			t.Errorf("%s: records %s, want %s", name, got, test.want)
		}
	}
}
