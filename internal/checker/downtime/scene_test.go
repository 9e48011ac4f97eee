package downtime

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/rollout"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/nemesis"
)

const (
	ms, second = time.Millisecond, time.Second
	timeout    = second
)

var options = Options{Declares: OfFile("held").Declares, Redirects: []string{"unavailable"}}

// A call is a request as a store sees it.
type call struct {
	*rand.Rand
	at      time.Duration
	node, f string
	key     int
}

func (c call) in(from, to time.Duration) bool { return from <= c.at && c.at < to }

// A store returns the latency of a call beyond the usual one, and its error.
type store func(call) (time.Duration, string)

// A scene describes a run.
type scene struct {
	nodes  []string
	rate   float64
	load   time.Duration
	store  store
	faults []fault
}

type fault struct {
	from, to time.Duration
	nemesis.Fault
}

func faultAt(from, to time.Duration, kind nemesis.Kind, targets ...string) fault {
	return fault{from, to, nemesis.Fault{ID: fmt.Sprintf("%s-%.0f", kind, from.Seconds()), Kind: kind, Targets: targets}}
}

var one, three = []string{"n1"}, []string{"n1", "n2", "n3"}

// history returns a run in which up to ten clients send reads and writes at random times to random nodes.
func (s scene) history(t testing.TB, seed uint64) histories.History {
	return s.historyOf(t, seed, []string{"read", "write"}, nil)
}

// historyOf is history for the operations fs. Unless pick is nil, it draws their keys.
func (s scene) historyOf(t testing.TB, seed uint64, fs []string, pick func(*rand.Rand) int) histories.History {
	var ops []histories.Op
	add := func(at time.Duration, op histories.Op) {
		op.Time = histories.Time(at)
		ops = append(ops, op)
	}
	for _, f := range s.faults {
		evidence := histories.Encode(nemesis.Evidence{ID: f.ID, Kind: f.Kind, Checks: []nemesis.Check{{OK: true}}}.Conclude())
		for i, op := range []histories.Op{nemesis.InjectOp(f.Fault), nemesis.CureOp(f.Fault)} {
			at := []time.Duration{f.from, f.to}[i]
			if add(at, op); f.Kind == nemesis.Upgrade && i == 0 {
				add(0, rollout.Version{Name: f.Targets[0], Version: "v1", Next: "v2"}.Op())
				add(at, rollout.Version{Name: f.Targets[0], Version: "v2"}.Op())
			}
			op.Type, op.Value = histories.OK, evidence
			add(at, op)
		}
	}
	random := rand.New(rand.NewPCG(seed, 0))
	var free [10]time.Duration
	process := 0
	for at := ms; at < s.load; at += time.Duration(random.Float64() * 2 / s.rate * float64(second)) {
		client := slices.Index(free[:], slices.Min(free[:]))
		at = max(at, free[client])
		c := call{random, at, s.nodes[random.IntN(len(s.nodes))], fs[random.IntN(len(fs))], 0}
		process++
		op := histories.Op{Process: histories.Process(process), Type: histories.Invoke, F: c.f, Node: c.node}
		if pick != nil {
			c.key = pick(random)
			op.Key = histories.Encode(c.key)
		}
		took, err := s.store(c)
		add(at, op)
		switch took += ms + time.Duration(random.Int64N(int64(ms))); {
		case took > timeout:
			took, op.Type, op.Error = timeout, histories.Info, "timeout"
		case err != "":
			op.Type, op.Error = histories.Fail, err
		default:
			op.Type = histories.OK
		}
		free[client] = at + took
		add(at+took, op)
	}
	return byTime(t, ops)
}

func byTime(t testing.TB, ops []histories.Op) histories.History {
	slices.SortStableFunc(ops, func(a, b histories.Op) int { return cmp.Compare(a.Time, b.Time) })
	for i := range ops {
		ops[i].Index = i
	}
	h, err := histories.Of(ops...)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

// failing returns a store that fails the calls that it selects.
func failing(err string, selects func(call) bool) store {
	return func(c call) (time.Duration, string) {
		if selects(c) {
			return 0, err
		}
		return 0, ""
	}
}

func down(from, to time.Duration) store {
	return failing("refused", func(c call) bool { return c.in(from, to) })
}

func paused(from, to time.Duration) store {
	return func(c call) (time.Duration, string) {
		if c.in(from, to) {
			return to - c.at, ""
		}
		return 0, ""
	}
}

func judge(c checker.Checker, h histories.History) checker.Result {
	return checker.All("test", c).Check(context.Background(), h)
}

func kindsOf(r checker.Result) string {
	var all []string
	for _, a := range r.Anomalies {
		all = append(all, a.Kind)
	}
	return strings.Join(slices.Compact(all), " ")
}

// A scripted call has the value of its invocation, and the result or the error of its completion.
type scripted struct {
	took                   time.Duration
	node, f, value, result string
	err                    string
	size                   int                        // of its padded value
	ext                    map[string]json.RawMessage // of the completion
}

// everyTenMs returns a history of 6 s, in which script describes the call that begins at each time.
func everyTenMs(t *testing.T, script func(at time.Duration) scripted) histories.History {
	var ops []histories.Op
	for at := 10 * ms; at < 6*second; at += 10 * ms {
		c := script(at)
		op := histories.Op{Time: histories.Time(at), Process: histories.Process(at / ms), Type: histories.Invoke, F: c.f, Node: cmp.Or(c.node, "n1"), Value: []byte(cmp.Or(c.value, "null"))}
		if c.size > 0 {
			op.Ext = map[string]json.RawMessage{variant.SizesField: histories.Encode([]int{c.size})}
		}
		end := op
		end.Time, end.Type, end.Value, end.Error, end.Ext = op.Time.Add(ms+c.took), histories.OK, []byte(cmp.Or(c.result, "null")), c.err, c.ext
		if c.err != "" {
			end.Type = histories.Fail
		}
		if c.f != "" {
			ops = append(ops, op, end)
		}
	}
	return byTime(t, ops)
}
