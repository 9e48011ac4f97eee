package compare

import (
	"fmt"
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/outage"
	"github.com/torture-harness/torture/internal/histories/tally"
	"github.com/torture-harness/torture/internal/histories/timeline"
	"github.com/torture-harness/torture/targets"
)

// answersShare is the least ratio between the share of requests that a node serves during a
// partition and the usual share, so that the node counts as available.
const answersShare = 0.9

// askedMin is the least number of requests from which the availability of a node or a side
// follows. It is small, since clients of a silent node wait for their timeouts.
const askedMin = 4

// readOnly reports whether the request that begins with op i changes nothing.
func readOnly(h histories.History, i int) bool {
	return gen.ReadOnly(gen.Op{F: h.F(i), Value: h.Value(i)})
}

// settles is the least time that a cluster gets to adapt to a partition.
const settles = 2 * time.Second

// Settles returns the time that a cluster of t may take to adapt to a partition, for example by
// an election. The caller has selected the services of t by [targets.Target.With].
func Settles(t targets.Target) time.Duration {
	longest := settles
	for _, s := range t.Serves {
		longest = max(longest, s.Settles)
	}
	return longest
}

// split is the time of a partition in which the cluster has adapted to it, with the nodes that
// still hear a majority.
type split struct {
	from, to histories.Time // requests in this time are judged
	majority map[string]bool
}

// splits returns the partitions of h that last long enough to be judged.
func splits(h histories.History, o Options) (all []split) {
	line := timeline.Of(h)
	for _, v := range line.Faults.OfKind("partition") {
		if v.Certainly.Empty() {
			continue
		}
		drop := outage.Decode(v.Value).Params.Drop
		// The answer must fall into the partition, too.
		s := split{from: line.Time(v.Certainly.From).Add(o.Settle), to: line.Time(v.Certainly.To).Add(-o.Timeout), majority: map[string]bool{}}
		for _, n := range o.Nodes {
			hears := 0
			for _, m := range o.Nodes {
				if !slices.Contains(drop[n], m) && !slices.Contains(drop[m], n) {
					hears++
				}
			}
			s.majority[n] = 2*hears > len(o.Nodes)
		}
		if s.from < s.to {
			all = append(all, s)
		}
	}
	return all
}

// served counts requests, and those of them that succeeded.
type served struct{ asked, ok int }

func (s *served) add(c histories.Span) {
	if s.asked++; c.Outcome == histories.OK {
		s.ok++
	}
}

// share returns the share of requests that succeeded.
func (s served) share() float64 { return float64(s.ok) / float64(max(s.asked, 1)) }

// requests counts the requests of one kind, such as reads, on one side of partitions.
type requests struct {
	kind string
	all  served
	by   map[string]*served // by node
	lost string             // example of a request that did not succeed
}

func (r *requests) add(h histories.History, c histories.Span) {
	node := h.Node(c.Begin)
	if r.by[node] == nil {
		r.by[node] = &served{}
	}
	r.all.add(c)
	r.by[node].add(c)
	if c.Outcome != histories.OK && r.lost == "" {
		r.lost = fmt.Sprintf("op %d (%s) at %s", c.Begin, h.F(c.Begin), node)
	}
}

// available answers whether clients on this side can have their requests served. It suffices that
// one node serves nearly as great a share of them as all nodes do without faults, which is usual.
func (r *requests) available(usual float64) Holds {
	unsure := r.all.asked < askedMin
	for _, s := range r.by { // the order makes no difference
		if s.share() < answersShare*usual {
			continue
		}
		if s.asked >= askedMin {
			return Yes
		}
		unsure = true // it served the few requests that it got
	}
	switch {
	case r.all.asked == 0:
		return Absent
	case unsure:
		return Unknown
	}
	return No
}

// sides counts the requests on both sides of the partitions, and answers which side is available.
func (r *Result) sides(h histories.History, o Options) {
	all, faulty := splits(h, o), timeline.Of(h).Faulty()
	kinds := []string{"reads", "writes"}
	var usual [2]served    // by kind
	var of [2][2]*requests // by side, with the majority first, and by kind
	for side := range of {
		for k, kind := range kinds {
			of[side][k] = &requests{kind: kind, by: map[string]*served{}}
		}
	}
	for c := range h.Spans() {
		if h.Final(c.Begin) {
			continue
		}
		kind := 1
		if readOnly(h, c.Begin) {
			kind = 0
		}
		if !faulty.Contains(c.Begin) {
			usual[kind].add(c)
		}
		i := slices.IndexFunc(all, func(s split) bool { return s.from <= h.Time(c.Begin) && h.Time(c.Begin) < s.to })
		if i < 0 {
			continue
		}
		side := 1
		if all[i].majority[h.Node(c.Begin)] {
			side = 0
		}
		of[side][kind].add(h, c)
	}
	for i, s := range []*Side{&r.Majority, &r.Minority} {
		reads, writes := of[i][0].all, of[i][1].all
		*s = Side{reads.asked, reads.ok, writes.asked, writes.ok}
	}
	r.Answers[Majority] = available(usual, of[0][:]...)
	r.Answers[Minority] = available(usual, of[1][:]...)
	r.Answers[MinorityRead] = available(usual, of[1][0])
}

// available answers whether all kinds of requests on one side are served.
func available(usual [2]served, kinds ...*requests) Answer {
	a := Answer{Holds: Absent, Why: "clients sent no such requests to this side of a partition"}
	for i, r := range kinds {
		a.Ops += r.all.asked
		switch holds := r.available(usual[i].share()); {
		case holds == No && a.Holds != No:
			a.Holds, a.Why = No, fmt.Sprintf("%d of %d %s on this side succeeded; %s did not", r.all.ok, r.all.asked, r.kind, r.lost)
		case holds == Unknown && a.Holds != No:
			a.Holds, a.Why = Unknown, fmt.Sprintf("clients sent only %d %s to this side", r.all.asked, r.kind)
		case holds == Yes && a.Holds == Absent:
			a.Holds, a.Why = Yes, ""
		}
	}
	return a
}

// phases measures the requests while a fault is in force, and while none is.
func (r *Result) phases(h histories.History) {
	faulty := timeline.Of(h).Faulty()
	var sums [2]tally.Sum
	for c := range h.Spans() {
		if h.Final(c.Begin) {
			continue
		}
		phase, took := &sums[0], time.Duration(0)
		if faulty.Contains(c.Begin) {
			phase = &sums[1]
		}
		if c.End != histories.Never {
			took = (h.Time(c.End) - h.Time(c.Begin)).Duration()
		}
		phase.Add(c.Outcome, took)
	}
	for i, p := range []*Phase{&r.Healthy, &r.Faulty} {
		s := &sums[i]
		*p = Phase{Asked: s.All(), OK: s.OK, P50: s.Took(0.5), P99: s.Took(0.99)}
		r.Ops += s.OK
	}
}

// recovery returns the time from each cure until every node that serves clients has answered a
// request which began later. It leaves out cures after which the next fault, or the end of the
// load, came before that.
func recovery(h histories.History) (all []time.Duration) {
	serving := map[string]bool{}
	var served []histories.Span
	for c := range h.Spans() {
		if c.Outcome == histories.OK && !h.Final(c.Begin) && h.Node(c.Begin) != "" {
			serving[h.Node(c.Begin)] = true
			served = append(served, c)
		}
	}
	faulty := timeline.Of(h).Faults.Where(func(f timeline.Fault) bool { return !f.Failed }).Possibly()
	for k, f := range faulty {
		next := h.Len()
		if k+1 < len(faulty) {
			next = faulty[k+1].From
		}
		back := map[string]histories.Time{}
		for _, c := range served {
			if c.Begin > f.To && c.Begin < next {
				at, seen := back[h.Node(c.Begin)]
				if !seen || h.Time(c.End) < at {
					back[h.Node(c.Begin)] = h.Time(c.End)
				}
			}
		}
		if len(back) < len(serving) || len(back) == 0 {
			continue
		}
		last := histories.Time(0)
		for _, at := range back { // the order makes no difference
			last = max(last, at)
		}
		all = append(all, (last - h.Time(f.To)).Duration())
	}
	return all
}
