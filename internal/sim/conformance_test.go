package sim

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/testaid/conformance"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/node"
)

func TestConformance(t *testing.T) {
	conformance.Run(t, 10*time.Second, func(t *testing.T, c conformance.Cluster) conformance.World {
		return conforming{cluster(t, uint64(c.Round), len(conformance.Nodes), func(cfg *Config) {
			cfg.New, cfg.Messages, cfg.Timeout = func(string) node.Node { return c.New() }, c.Messages, conformance.Never
		})}
	})
}

// conforming is the simulator as a conformance.World.
type conforming struct{ *bench }

func (w conforming) Call(key json.RawMessage, crash *conformance.Crash) {
	if crash != nil {
		f := nemesis.Fault{ID: "crash-" + string(key), Kind: nemesis.Kill, Targets: []string{"n1"}}
		if crash.Power {
			f.Kind = nemesis.Power
		}
		f.Params.At = map[string][]nemesis.Place{"n1": {{
			Handler: "request " + conformance.F, After: "send", Before: "send", Nth: 1, Within: histories.Duration(time.Second),
		}}}
		w.Invoke(nemesis.InjectOp(f))
		defer w.cureFault(f)
	}
	w.Invoke(histories.Op{Process: w.process, Type: histories.Invoke, F: conformance.F, Key: key, Node: "n1"})
	w.process++
	w.run(100 * time.Millisecond)
}

func (w conforming) Settle(func([]histories.Op) bool) { w.run(conformance.Never / 10) }

func (w conforming) End() []histories.Op {
	_ = w.Close()
	return w.log
}
