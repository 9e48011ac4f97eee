package docker

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/docker/internal/agent"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
)

var three = []string{"n1", "n2", "n3"}

func fault(id string, k nemesis.Kind, p nemesis.Params, targets ...string) nemesis.Fault {
	return nemesis.Fault{ID: id, Kind: k, Params: p, Targets: targets}
}

func TestRules(t *testing.T) {
	loss := func(id string, p float64, on ...string) nemesis.Fault {
		return fault(id, nemesis.Loss, nemesis.Params{Probability: p}, on...)
	}
	rate := func(id string, r int64, on ...string) nemesis.Fault {
		return fault(id, nemesis.Bandwidth, nemesis.Params{Rate: r}, on...)
	}
	drop := func(id string, d map[string][]string) nemesis.Fault {
		return fault(id, nemesis.Partition, nemesis.Params{Drop: d})
	}
	for _, c := range []struct {
		name   string
		leases leases
		want   agent.Rules // of n2
	}{
		{"nothing", nil, agent.Rules{}},
		{"another's", leases{loss("a", 0.5, "n1"), fault("b", nemesis.Client, nemesis.Params{}, "n3")}, agent.Rules{}},
		{"two partitions cut the union", leases{drop("a", map[string][]string{"n2": {"n3"}}), drop("b", map[string][]string{"n2": {"n1", "n3"}, "n1": {"n2"}})},
			agent.Rules{Deaf: []string{"n1", "n3"}}},
		{"nobody is cut from itself", leases{drop("a", map[string][]string{"n2": {"n2"}})}, agent.Rules{}},
		{"losses are independent", leases{loss("a", 0.5, "n2"), loss("b", 0.1, "n1", "n2")}, agent.Rules{Loss: []agent.Loss{{Probability: 0.5}, {Probability: 0.1}}}},
		{"the slowest counts", leases{rate("a", 500, "n2"), rate("b", 300, "n2"), rate("c", 900, "n2")}, agent.Rules{Rate: []agent.Rate{{Rate: 300}}}},
		{"the sender repeats", leases{fault("a", nemesis.Duplicate, nemesis.Params{Probability: 0.2}, "n1", "n2")},
			agent.Rules{Duplicate: []agent.Duplicate{{To: "n1", Probability: 0.2}}}},
		{"delay holds all, reorder some", leases{
			fault("a", nemesis.Delay, nemesis.Params{Delay: 5, Jitter: 2}, "n2"),
			fault("b", nemesis.Reorder, nemesis.Params{Probability: 0.3, Delay: 7}, "n2"),
		}, agent.Rules{Hold: []agent.Hold{{Probability: 1, Delay: 5, Jitter: 2}, {Probability: 0.3, Delay: 7}}}},
		{"several links", leases{
			fault("a", nemesis.Loss, nemesis.Params{Probability: 0.5, Links: nemesis.Groups([]string{"n2"}, []string{"n1", "n3"})}),
			fault("b", nemesis.Delay, nemesis.Params{Delay: 5, Links: map[string][]string{"n1": {"n2", "n3"}, "n2": {"n3"}}}),
			fault("c", nemesis.Duplicate, nemesis.Params{Probability: 0.2, Links: nemesis.Groups([]string{"n1", "n2"}, []string{"n3"})}),
			fault("d", nemesis.Bandwidth, nemesis.Params{Rate: 500, Links: nemesis.Groups([]string{"n2"}, []string{"n1", "n3"})}),
		}, agent.Rules{
			Loss:      []agent.Loss{{From: "n1", Probability: 0.5}, {From: "n3", Probability: 0.5}},
			Hold:      []agent.Hold{{From: "n1", Probability: 1, Delay: 5}},
			Duplicate: []agent.Duplicate{{To: "n3", Probability: 0.2}},
			Rate:      []agent.Rate{{To: "n1", Rate: 500}, {To: "n3", Rate: 500}},
		}},
		{"one link each", leases{
			fault("a", nemesis.Loss, nemesis.Params{Probability: 0.5, From: "n1", To: "n2"}),
			fault("b", nemesis.Loss, nemesis.Params{Probability: 0.5, From: "n2", To: "n1"}),
			fault("c", nemesis.Delay, nemesis.Params{Delay: 5, From: "n3", To: "n2"}),
			fault("d", nemesis.Reorder, nemesis.Params{Delay: 7, Probability: 0.3, From: "n1", To: "n2"}),
			fault("e", nemesis.Duplicate, nemesis.Params{Probability: 0.2, From: "n2", To: "n3"}),
			fault("f", nemesis.Bandwidth, nemesis.Params{Rate: 500, From: "n2", To: "n3"}),
			fault("g", nemesis.Bandwidth, nemesis.Params{Rate: 400, From: "n2", To: "n3"}),
			fault("h", nemesis.Bandwidth, nemesis.Params{Rate: 300, From: "n3", To: "n2"}),
			rate("i", 900, "n2"),
		}, agent.Rules{
			Loss:      []agent.Loss{{From: "n1", Probability: 0.5}},
			Hold:      []agent.Hold{{From: "n3", Probability: 1, Delay: 5}, {From: "n1", Probability: 0.3, Delay: 7}},
			Duplicate: []agent.Duplicate{{To: "n3", Probability: 0.2}},
			Rate:      []agent.Rate{{Rate: 900}, {To: "n3", Rate: 400}},
		}},
		{"clients", leases{fault("a", nemesis.Client, nemesis.Params{}, "n2")}, agent.Rules{Client: true}},
	} {
		if got := c.leases.rules("n2", three); !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: rules of n2 are %+v, want %+v", c.name, got, c.want)
		}
	}
}

func TestIntent(t *testing.T) {
	kill, stop, pause := on(nemesis.Kill, "k", "n1"), on(nemesis.Stop, "s", "n1"), on(nemesis.Pause, "p", "n1")
	for _, c := range []struct {
		leases leases
		want   intent
	}{
		{nil, intent{gently: true}},
		{leases{stop}, intent{down: true, gently: true}},
		{leases{stop, kill}, intent{down: true}},
		{leases{pause}, intent{gently: true, paused: true}},
		{leases{pause, kill}, intent{down: true, paused: true}},
	} {
		if got := c.leases.intent("n1"); got != c.want {
			t.Errorf("%v: %+v, want %+v", c.leases, got, c.want)
		}
		if got := c.leases.intent("n2"); got != (intent{gently: true}) {
			t.Errorf("%v: %+v for another node", c.leases, got)
		}
	}
}

func TestHolders(t *testing.T) {
	kill, stop, pause := on(nemesis.Kill, "kill", "n1"), on(nemesis.Stop, "stop", "n1"), on(nemesis.Pause, "pause", "n1")
	jump := fault("jump", nemesis.Clock, nemesis.Params{Shape: "jump"}, "n1")
	cut := fault("cut", nemesis.Partition, nemesis.Params{Drop: map[string][]string{"n1": {"n2"}}})
	for _, c := range []struct {
		over  nemesis.Fault
		still leases
		node  string
		want  string
	}{
		{kill, leases{stop, pause, jump, cut}, "n1", "stop pause"},
		{kill, leases{stop}, "n2", ""},
		{pause, leases{stop}, "n1", "stop"},
		{jump, leases{jump, kill}, "n1", "kill"},
		{on(nemesis.Client, "c", "n1"), leases{kill, cut}, "n1", "kill"},
	} {
		if got := strings.Join(c.still.holders(c.over, c.node), " "); got != c.want {
			t.Errorf("after %s, %v hold at %s: %q, want %q", c.over.ID, c.still, c.node, got, c.want)
		}
	}
}

// An effect that another fault had before, or hides, does not count as evidence of a
// fault.
func TestHidden(t *testing.T) {
	strobe := func(id string, offset histories.Duration) nemesis.Fault {
		return fault(id, nemesis.Clock, nemesis.Params{Shape: "strobe", Offset: offset, Period: ms}, "n1")
	}
	jump := fault("jump", nemesis.Clock, nemesis.Params{Shape: "jump", Offset: 100 * ms}, "n1")
	kill, stop, power, pause := on(nemesis.Kill, "kill", "n1"), on(nemesis.Stop, "stop", "n1"), on(nemesis.Power, "power", "n1"), on(nemesis.Pause, "pause", "n1")
	client, corrupt := on(nemesis.Client, "client", "n1"), on(nemesis.Corrupt, "corrupt", "n1")
	restart := fault("restart", nemesis.Upgrade, nemesis.Params{Shape: "restart"}, "n1")
	again := func(f nemesis.Fault) nemesis.Fault { f.ID += "2"; return f }
	for _, c := range []struct {
		fault  nemesis.Fault
		leases leases // that which follow fault come later
		want   string
	}{
		{kill, leases{stop, kill}, "stop"},
		{kill, leases{kill, stop}, ""},
		{stop, leases{power, stop}, "power"},
		{kill, leases{pause, kill}, ""},
		{power, leases{kill, power}, ""},
		{corrupt, leases{kill, corrupt}, ""},
		{restart, leases{kill, restart}, "kill"},
		{restart, leases{restart, kill}, ""},
		{restart, leases{pause, restart}, ""},
		{pause, leases{pause, kill}, "kill"},
		{again(pause), leases{pause, again(pause)}, "pause"},
		{again(client), leases{client, again(client)}, "client"},
		{client, leases{client, again(client)}, ""},
		{jump, leases{jump, strobe("s", 50*ms)}, ""},
		{jump, leases{jump, strobe("s", 100*ms)}, "s"},
		{strobe("s", 50*ms), leases{strobe("s", 50*ms), strobe("t", 90*ms)}, "t"},
		{jump, leases{pause, jump}, "pause"},
	} {
		if got := strings.Join(c.leases.hidden(c.fault, "n1"), " "); got != c.want {
			t.Errorf("%v hide %s: %q, want %q", c.leases.ids(), c.fault.ID, got, c.want)
		}
		if got := c.leases.hidden(c.fault, "n2"); got != nil {
			t.Errorf("%v hide %s at another node: %v", c.leases.ids(), c.fault.ID, got)
		}
	}
}

// hiddenOnLink does the same for links: it names the other faults that have the same
// effect there, or hide it.
func TestHiddenOnLink(t *testing.T) {
	cut := fault("cut", nemesis.Partition, nemesis.Params{Drop: map[string][]string{"n2": {"n1"}}})
	loss := func(id string, p float64) nemesis.Fault {
		return fault(id, nemesis.Loss, nemesis.Params{Probability: p}, "n2")
	}
	rate := func(id string, r int64) nemesis.Fault {
		return fault(id, nemesis.Bandwidth, nemesis.Params{Rate: r}, "n1")
	}
	delay := func(id string, d, j histories.Duration) nemesis.Fault {
		return fault(id, nemesis.Delay, nemesis.Params{Delay: d, Jitter: j}, "n2")
	}
	reorder := func(id string) nemesis.Fault {
		return fault(id, nemesis.Reorder, nemesis.Params{Probability: 0.2, Delay: 10 * ms}, "n2")
	}
	aimed := fault("aimed", nemesis.Loss, nemesis.Params{Probability: 1, From: "n3", To: "n2"})
	other := cut
	other.ID = "other"
	for _, c := range []struct {
		fault   nemesis.Fault
		leases  leases
		inForce bool
		want    string
	}{
		{cut, leases{other, cut}, true, "other"},
		{cut, leases{cut, other}, true, ""},
		{cut, leases{other}, false, "other"},
		{loss("l", 0.3), leases{loss("m", 0.3), loss("l", 0.3)}, true, ""},
		{loss("l", 0.01), leases{loss("m", 0.5), loss("l", 0.01)}, true, "m"},
		{loss("l", 0.3), leases{loss("m", 0.3)}, false, "m"},
		{loss("l", 0.3), leases{aimed, loss("l", 0.3)}, true, ""},
		{rate("b", 1000), leases{rate("c", 2000), rate("b", 1000)}, true, ""},
		{rate("b", 2000), leases{rate("c", 1000), rate("b", 2000)}, true, "c"},
		{delay("d", 20*ms, 0), leases{delay("e", 100*ms, 9*ms), delay("d", 20*ms, 0)}, true, ""},
		{delay("d", 20*ms, 0), leases{delay("e", 100*ms, 90*ms), delay("d", 20*ms, 0)}, true, "e"},
		{delay("d", 20*ms, 0), leases{delay("e", 100*ms, 0)}, false, ""},
		{reorder("r"), leases{reorder("s"), reorder("r")}, true, "s"},
	} {
		if got := strings.Join(c.leases.hiddenOnLink(c.fault, "n1", "n2", c.inForce), " "); got != c.want {
			t.Errorf("faults %v, observation of %s, in force %v: hidden by %q, want %q", c.leases.ids(), c.fault.ID, c.inForce, got, c.want)
		}
	}
}

// A measurement shows a fault only if the fault itself makes the difference.
func TestJudge(t *testing.T) {
	const hold = time.Millisecond
	at := func(n int, d time.Duration) []time.Duration { return slices.Repeat([]time.Duration{d}, n) }
	loss := fault("f", nemesis.Loss, nemesis.Params{Probability: 0.5}, "n2")
	delay := fault("f", nemesis.Delay, nemesis.Params{Delay: 10 * ms}, "n2")
	reorder := fault("f", nemesis.Reorder, nemesis.Params{Delay: 10 * ms, Probability: 0.5}, "n2")
	dup := fault("f", nemesis.Duplicate, nemesis.Params{Probability: 0.5}, "n2")
	rate := fault("f", nemesis.Bandwidth, nemesis.Params{Rate: 1000}, "n1")
	fast := fault("f", nemesis.Bandwidth, nemesis.Params{Rate: 1 << 30}, "n1")
	other := fault("other", nemesis.Loss, nemesis.Params{Probability: 0.5}, "n2")
	slow := fault("slow", nemesis.Delay, nemesis.Params{Delay: 100 * ms, Jitter: 10 * ms}, "n2")
	for _, c := range []struct {
		name   string
		fault  nemesis.Fault
		others leases
		link   agent.Link
		in     bool // what is to be seen
		seen   bool
	}{
		{"lost half", loss, nil, agent.Link{Sent: 100, Got: 50}, true, true},
		{"lost nothing", loss, nil, agent.Link{Sent: 100, Got: 100}, true, false},
		{"lost all", loss, nil, agent.Link{Sent: 100}, true, false},
		{"lost all, which is no cure", loss, nil, agent.Link{Sent: 100}, false, true},
		{"lost half, which another does", loss, leases{other}, agent.Link{Sent: 100, Got: 50}, true, false},
		{"lost three quarters", loss, leases{other}, agent.Link{Sent: 100, Got: 25}, true, true},
		{"nothing sent", loss, nil, agent.Link{}, true, false},
		{"late", delay, nil, agent.Link{Sent: 9, Got: 9, Delays: at(9, 10*hold)}, true, true},
		{"late, as all on this machine", delay, nil, agent.Link{Sent: 9, Got: 9, Delays: at(9, 10*hold), Back: at(9, 9*hold)}, true, false},
		{"at once", delay, nil, agent.Link{Sent: 9, Got: 9, Delays: at(9, hold)}, true, false},
		{"late, which another does", delay, leases{slow}, agent.Link{Sent: 9, Got: 9, Delays: at(9, 95*hold)}, true, false},
		{"half held", reorder, nil, agent.Link{Sent: 8, Got: 8, Overtaken: 4, Delays: append(at(4, hold), at(4, 10*hold)...)}, true, true},
		{"half late, in order", reorder, nil, agent.Link{Sent: 8, Got: 8, Delays: append(at(4, hold), at(4, 10*hold)...)}, true, false},
		{"none held", reorder, nil, agent.Link{Sent: 8, Got: 8, Delays: at(8, hold)}, true, false},
		{"half held and all late", reorder, leases{slow}, agent.Link{Sent: 8, Got: 8, Overtaken: 4, Delays: append(at(4, 95*hold), at(4, 105*hold)...)}, true, true},
		{"twice", dup, nil, agent.Link{Sent: 100, Got: 100, Duplicates: 48}, true, true},
		{"once", dup, nil, agent.Link{Sent: 100, Got: 100}, true, false},
		{"slow", rate, nil, agent.Link{Sent: 5, Got: 5, Bytes: 1000, Span: time.Second}, true, true},
		{"fast", rate, nil, agent.Link{Sent: 5, Got: 5, Bytes: 1000, Span: time.Second / 2}, true, false},
		{"a rate that nobody can tell, over", fast, nil, agent.Link{Sent: 5, Got: 5, Bytes: 1000, Span: time.Second}, false, false},
	} {
		got, seen := newMeasurement(c.fault, append(c.others, c.fault), "n1", "n2").judge(c.link, c.in)
		if seen != c.seen {
			t.Errorf("%s: seen %v (%s), want %v", c.name, seen, got, c.seen)
		}
	}
}

// The timeout of a probe is long enough for a packet behind the full backlog of a slow
// link.
func TestAnswerTimeout(t *testing.T) {
	for _, rate := range []int64{1000, 10_000, 1_000_000} {
		y := leases{fault("b", nemesis.Bandwidth, nemesis.Params{Rate: rate}, "n1")}.way("n1", "n2")
		if got, want := y.answerTimeout(), agent.Backlog(rate); got < want {
			t.Errorf("at %d bytes/s the timeout is %v, but a probe may take %v", rate, got, want)
		}
	}
}
