package partition

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// A symptom is a way to refuse requests, with the limits above which lost messages do not explain it.
type symptom struct {
	unanswered bool    // only requests without an answer count
	least      int     // least length of a row that is reported
	floor      float64 // least share of the requests that lost messages are taken to hit
	chance     float64 // greatest probability of such a row in a run, at that share
}

// One lost message can cause an error. A request stays unanswered only if each attempt is lost.
var symptoms = []symptom{{false, refusedMin, 0.01, 1e-6}, {true, 3, 0.002, 1e-4}}

// A request is a client's call that an owner has served, or had to serve.
type request struct {
	histories.Span
	router   int
	owner    ownership
	position uint64
	refused  bool
	// repeats says that the request was refused soon after another write of its key. One lost
	// message can cause both.
	repeats bool
}

// requests returns the requests that owners have served or had to serve, in the order of their
// invocations. A router sends the writes of a key one after the other. So a write is excused for a
// while after an unanswered one that no owner had to serve.
func (c *cluster) requests() (all []request) {
	type queue struct {
		router   int
		position uint64
	}
	at, kinds := c.positions()
	excused, counted, hung := map[queue]histories.Time{}, map[queue]histories.Time{}, map[queue]histories.Time{} // until when
	for call := range c.h.Spans() {
		position, known := at[string(c.h.Key(call.Begin))]
		router := slices.Index(c.names, c.h.Node(call.Begin))
		if !known || router < 0 || !kinds[c.h.F(call.Begin)] || c.h.Final(call.Begin) {
			continue
		}
		r := request{Span: call, router: router, position: position}
		r.refused = call.Outcome != histories.OK && (call.Outcome != histories.Fail || !slices.Contains(c.Answers, c.h.Error(call.End)))
		due := call.End != histories.Never && (call.Outcome != histories.Info || c.between(call.Begin, call.End) >= patience)
		if due {
			r.owner, due = c.holder(position, call)
		}
		due = due && (!r.refused || c.reaches(router, r.owner, position, call))
		if q, now := (queue{router, position}), c.h.Clock(call.Begin); c.h.F(call.Begin) != "read" {
			if call.Outcome != histories.Fail && call.Outcome != histories.OK && !due {
				excused[q] = now.Add(settling)
			}
			due = due && !(r.refused && now < excused[q])
			unanswered := call.Outcome == histories.Info
			if r.repeats = r.refused && (now < hung[q] || !unanswered && now < counted[q]); due && r.refused && !r.repeats {
				if counted[q] = now.Add(settling); unanswered {
					hung[q] = now.Add(patience)
				}
			}
		}
		if due {
			all = append(all, r)
		}
	}
	return all
}

// A class identifies requests that a defect may hit while it spares all others.
type class struct {
	f      string // "read", or "write" for all other operations
	router int    // -1: any
	owner  int32  // -1: any
	shard  int32  // -1: any
	next   int32  // the node that the newest map names; -1: any
	key    string // "": any
}

// next returns the node to which the newest map assigned the key of a request when it began.
func (c *cluster) next(r request) int32 {
	k, _ := slices.BinarySearchFunc(c.all, r.Begin, func(m shardMap, op int) int { return m.by - op })
	return c.assigned(max(k-1, 0), r.position)
}

// classes returns the classes of a request, the widest first.
func (c *cluster) classes(r request) (all []class) {
	f := "write"
	if c.h.F(r.Begin) == "read" {
		f = "read"
	}
	next := c.next(r)
	for _, router := range []int{-1, r.router} {
		all = append(all,
			class{f, router, -1, -1, -1, ""},
			class{f, router, r.owner.node, -1, next, ""},
			class{f, router, r.owner.node, -1, -1, ""},
			class{f, router, r.owner.node, r.owner.shard, next, ""},
			class{f, router, r.owner.node, -1, -1, string(c.h.Key(r.Begin))})
	}
	return all
}

// longestRow returns the longest row of requests with the symptom in any class, as indices in all.
// It returns nil if lost messages explain that row. The refusals of keys that are not about to move
// show how often messages are lost, unless they are in long rows themselves.
func (c *cluster) longestRow(all []request, s symptom) (worst []int) {
	rows, single := map[class][]int{}, map[int]bool{}
	for i, r := range all {
		if r.repeats || r.refused && s.unanswered && r.Outcome != histories.Info {
			continue
		}
		if r.refused && c.next(r) == r.owner.node {
			single[i] = true
		}
		for _, k := range c.classes(r) {
			if !r.refused {
				delete(rows, k)
				continue
			}
			row := append(rows[k], i)
			if rows[k] = row; len(row) >= s.least {
				for _, j := range row[len(row)-s.least:] {
					delete(single, j)
				}
			}
			if len(row) > len(worst) {
				worst = row
			}
		}
	}
	lost := max(s.floor, redirected*float64(len(single))/float64(len(all)))
	if len(worst) < s.least || float64(len(all))*math.Pow(lost, float64(len(worst))) > s.chance {
		return nil
	}
	return worst
}

// redirected is how many times as often lost messages hit a request that is redirected.
const redirected = 5

// checkRequests reports a row of refused requests that owners had to serve.
func (c *cluster) checkRequests() {
	all := c.requests()
	if !slices.ContainsFunc(all, func(r request) bool { return r.refused }) {
		return
	}
	for _, s := range symptoms {
		if worst := c.longestRow(all, s); worst != nil {
			c.reportRow(all, worst)
			return
		}
	}
}

// reportRow adds the anomaly for the requests with the indices worst.
func (c *cluster) reportRow(all []request, worst []int) {
	var ends []int
	var owners []string
	for _, i := range worst {
		ends, owners = append(ends, all[i].End), append(owners, c.names[all[i].owner.node])
	}
	slices.Sort(owners)
	first := all[slices.MinFunc(worst, func(a, b int) int { return cmp.Compare(all[a].End, all[b].End) })]
	example := fmt.Sprintf("%s owned key %s since op %d, and %s could reach it", c.names[first.owner.node], c.h.Key(first.Begin), first.owner.from, c.names[first.router])
	c.With(fact.Nodes.Are(slices.Compact(owners)...)).
		Addf("unavailable", []int{first.owner.from, first.End, slices.Max(ends)}, "op %d to op %d: %d %ss in a row were refused (%s), although the owners of their keys were up. At the first, %s",
			first.End, slices.Max(ends), len(ends), c.classes(first)[0].f, c.errors(ends), example)
}
