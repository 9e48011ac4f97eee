package sim

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/node"
)

// BenchmarkEvents is the simulator's own speed: nodes that do next to nothing.
func BenchmarkEvents(b *testing.B) {
	for _, record := range []bool{false, true} {
		b.Run(fmt.Sprintf("records=%v", record), func(b *testing.B) {
			cfg := sized(5)
			cfg.New = func(string) node.Node { return &player{record: record} }
			w := New(cfg)
			defer w.Close()
			b.ReportAllocs()
			b.ResetTimer()
			for begin := w.Steps(); w.Steps()-begin < uint64(b.N); {
				if _, _, err := w.Wait(context.Background(), w.Now().Add(time.Millisecond)); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "events/s")
		})
	}
}

// BenchmarkNodes is what an event costs in clusters of some sizes, ten messages under way
// for each node: no more where there are more nodes, but for the depth of the agenda and
// what the processor's caches make of it.
func BenchmarkNodes(b *testing.B) {
	for _, n := range []int{5, 10, 20, 50} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			w := New(sized(n))
			defer w.Close()
			b.ReportAllocs()
			b.ResetTimer()
			for begin := w.Steps(); w.Steps()-begin < uint64(b.N); {
				if _, _, err := w.Wait(context.Background(), w.Now().Add(time.Millisecond)); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// BenchmarkFaults is what it costs to pause a node and to wake it while other faults are
// in force on all links. Of these there are as many as the square of the nodes: they must
// cost little each, so as not to count for more than what happens between two faults.
func BenchmarkFaults(b *testing.B) {
	for _, n := range []int{5, 10, 20, 50} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			cfg := sized(n)
			cfg.New = func(string) node.Node { return &still{} }
			w := New(cfg)
			defer w.Close()
			play := func(op histories.Op) {
				w.Invoke(op)
				if op, _, err := w.Wait(context.Background(), w.Now().Add(time.Second)); err != nil || op.Type != histories.OK {
					b.Fatal(op, err)
				}
			}
			for _, id := range []string{"a", "b", "c", "d", "e"} {
				play(nemesis.InjectOp(nemesis.Fault{ID: id, Kind: nemesis.Delay, Targets: cfg.Nodes, Params: nemesis.Params{Delay: histories.Duration(time.Millisecond)}}))
			}
			pause := nemesis.Fault{ID: "pause", Kind: nemesis.Pause, Targets: []string{"n1"}}
			b.ResetTimer()
			for range b.N {
				play(nemesis.InjectOp(pause))
				play(nemesis.CureOp(pause))
			}
		})
	}
}

// sized is a cluster of n nodes.
func sized(n int) Config {
	cfg := Config{Seed: 1, Messages: node.Messages(ball(0)), New: func(string) node.Node { return &player{} }, MessagesMax: 1 << 30}
	for i := range n {
		cfg.Nodes = append(cfg.Nodes, fmt.Sprint("n", i+1))
	}
	return cfg
}

// still does nothing.
type still struct{ player }

func (still) Start(*node.Env) {}

// player passes each ball on to the next node.
type player struct{ record bool }

type ball uint8

func (b ball) AppendBinary(dst []byte) ([]byte, error) { return append(dst, byte(b)), nil }
func (b *ball) UnmarshalBinary(p []byte) error         { *b = ball(p[0]); return nil }

func (p *player) Start(env *node.Env) {
	for i := range 10 {
		env.Send(env.Peers[0], ball(i))
	}
}
func (p *player) Request(*node.Env, node.Request) {}
func (p *player) Receive(env *node.Env, _ node.ID, m any) {
	if p.record {
		env.Record("ball", int(m.(ball)))
	}
	env.Send(env.Peers[(slices.Index(env.Peers, env.ID)+1)%len(env.Peers)], m)
}
func (p *player) Timer(*node.Env, string) {}
