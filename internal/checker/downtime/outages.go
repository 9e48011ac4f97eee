// Package downtime measures what clients suffered during a run: the outages, and the failed requests in each
// stage of a deployment. It also has the checkers that limit both.
package downtime

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"math/bits"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/refusal"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// OutagesStat is the name under which Result.Stats has the outages.
const OutagesStat = "outages"

const (
	// Shortest is the length of the shortest outage that a result lists, unless the run's limit is lower.
	Shortest = 250 * time.Millisecond
	// shortestPartial takes its place for a partial outage, since healthy systems keep a contended key waiting at times.
	shortestPartial = time.Second
	// slowFactor is the multiple of an operation's usual latency from which a success has waited for the system.
	slowFactor = 10
	// A gap between two successes is no accident if it is unusualGaps times as long as their mean distance,
	// and has unusualRequests of the load.
	unusualGaps, unusualRequests = 30, 5
	// Clients have stopped trying if no request is open for idleGaps times that distance, and at least for idleMin.
	idleGaps, idleMin = 10, 2 * time.Second
	// aftermath is the time after its end in which a fault may still begin an outage, unless it changes its victims for good.
	// A user's command has no such limit, since it may only request a failover.
	aftermath = 30 * time.Second
)

// An Outage is a period in which no read succeeded, or no write took effect, at any node, although clients tried.
// A partial one concerns only one kind of operation, or only some keys.
type Outage struct {
	Requests string `json:"requests"` // "reads" or "writes"
	// Part names the requests of a partial outage, such as "enqueue" or "key k3".
	Part string `json:"part,omitempty"`
	// Others is the number of further such parts that were out during all of it.
	Others int `json:"other-parts,omitempty"`

	From     histories.Time `json:"from"`     // when its first request began, since the start of the run
	Duration time.Duration  `json:"duration"` // until the end of its last request, or the next success
	// Open means that clients stopped trying, or were still starting, before a request succeeded. So the outage may have lasted longer.
	Open bool `json:"open,omitempty"`
	// Ops are the first and the last op of its requests.
	Ops [2]int `json:"ops"`

	// Fault is the id of the fault at its start, or "".
	Fault   string   `json:"fault,omitempty"`
	Kind    string   `json:"kind,omitempty"`    // the kind of that fault
	Targets []string `json:"targets,omitempty"` // the victims of that fault
	// After means that the fault had ended before the outage began.
	After bool `json:"after,omitempty"`

	Failures
	// Delayed is the number of requests that waited during the outage, and then succeeded.
	Delayed int `json:"delayed,omitempty"`

	resumed histories.Time // of an open outage: the next success of its requests, or never
	endless bool           // it is open, and no accident such as a timeout of the last request
}

const never = histories.Time(math.MaxInt64)

// Subject returns the requests for display, such as "writes" or "writes (partial: key k3 and 4 more)".
func (o Outage) Subject() string {
	switch {
	case o.Part == "":
		return o.Requests
	case o.Others == 0:
		return fmt.Sprintf("%s (partial: %s)", o.Requests, o.Part)
	}
	return fmt.Sprintf("%s (partial: %s and %d more)", o.Requests, o.Part, o.Others)
}

// To returns the end of the outage.
func (o Outage) To() histories.Time { return o.From.Add(o.Duration) }

// covers reports whether o concerns the same requests as other, is no shorter, and overlaps most of it.
func (o Outage) covers(other Outage) bool {
	overlap := (min(o.To(), other.To()) - max(o.From, other.From)).Duration()
	return o.Requests == other.Requests && o.Duration >= other.Duration && 2*overlap > other.Duration
}

// ops returns Ops for an anomaly, which names no op twice.
func (o Outage) ops() []int { return slices.Compact(o.Ops[:]) }

// Length returns the duration for display, such as "4.02s" or "at least 12.5s".
func (o Outage) Length() string {
	if o.Open {
		return "at least " + Brief(o.Duration)
	}
	return Brief(o.Duration)
}

// Cause returns a phrase such as "under kill-1 of n1", "after kill-1 of n1", or "without a fault".
func (o Outage) Cause() string {
	if o.Fault == "" {
		return "without a fault"
	}
	phrase := "under " + o.Fault
	if o.After {
		phrase = "after " + o.Fault
	}
	if len(o.Targets) > 0 {
		phrase += " of " + strings.Join(o.Targets, ", ")
	}
	return phrase
}

// Outcomes returns the results of the requests, such as "timeout ×10, 3 succeeded late". It names at most that many errors.
func (o Outage) Outcomes(most int) string {
	if o.Delayed == 0 {
		return o.Causes(most)
	}
	return strings.TrimPrefix(fmt.Sprintf("%s, %d succeeded late", o.Causes(most), o.Delayed), ", ")
}

// String returns a clause such as "no writes succeeded for 4.02s from 10.1s on, under kill-1 of n1: timeout ×10".
func (o Outage) String() string {
	return fmt.Sprintf("no %s succeeded for %s from %s on, %s: %s", o.Subject(), o.Length(), Brief(o.From.Duration()), o.Cause(), o.Outcomes(2))
}

// Brief returns d in seconds for display, such as "0.52s".
func Brief(d time.Duration) string { return fmt.Sprintf("%.2fs", d.Seconds()) }

// OutagesIn returns the outages in the Stats of a result, also of one that was read from a file. measured is false if
// the result says nothing about outages.
func OutagesIn(stats map[string]any) (all []Outage, measured bool) {
	return StatOf[[]Outage](stats, OutagesStat)
}

// StatOf returns the figure of that name, which has the type T or was decoded from the JSON of a T.
func StatOf[T any](stats map[string]any, name string) (value T, found bool) {
	if value, found = stats[name].(T); found || stats[name] == nil {
		return value, found
	}
	text, err := json.Marshal(stats[name])
	return value, err == nil && json.Unmarshal(text, &value) == nil
}

// Outages returns the outages of h in the order of their starts. The result is not nil. limit is the longest outage that
// the run allows, or nil.
//
// An outage reaches from the first request that did not get a prompt success to the last. So it may be shorter than
// the time for which the system was away, by the distance of two requests at most. It may also be longer, by up to the
// clients' timeout, if all clients hang in requests that began in that time. Package relief prevents that in some runs.
func Outages(h histories.History, o Options, limit *time.Duration) []Outage {
	shortest, shortestPart := Shortest, shortestPartial
	if limit != nil && *limit > 0 {
		shortest, shortestPart = min(shortest, *limit), min(shortestPart, *limit)
	}
	requests, usual := o.judged(h, shortest)
	reads, writes, both := meter{requests: "reads", shortest: shortest}, meter{requests: "writes", shortest: shortest}, meter{shortest: shortest}
	for _, r := range requests {
		m := &reads
		if r.write {
			m = &writes
		}
		if r.outcome != refused || usual.serving[server{r.node, r.write}] {
			m.add(r)
			both.add(r)
		}
	}
	total := both.outages(nil)
	unasked := func(o Outage) bool { return usual.hidesReader(o, reads.unserved, writes.unserved) }
	all := append(append([]Outage{}, slices.DeleteFunc(reads.outages(total), unasked)...), writes.outages(total)...)
	partial := o.partialOutages(h, requests, all, shortestPart)
	insistent := func(o Outage) bool { // final operations may ask for nothing but the part that is out
		return h.Final(o.Ops[0]) && slices.ContainsFunc(partial, func(p Outage) bool { return p.covers(o) })
	}
	all = append(slices.DeleteFunc(all, insistent), partial...)
	slices.SortStableFunc(all, func(a, b Outage) int { return cmp.Compare(a.From, b.From) })
	if len(all) > 0 {
		line := timeline.Of(h)
		for i := range all {
			all[i].blame(line)
		}
	}
	return all
}

// judged returns the requests of h, with what only the whole history tells: which refusals have no grounds, and which
// successes have waited. It also returns the usual service. shortest is the length of the shortest outage.
func (o Options) judged(h histories.History, shortest time.Duration) ([]request, service) {
	requests := slices.Collect(o.requests(h))
	usual, groundless, idle := usualService(requests), refusal.Groundless(h), refusal.IdleWatches(h)
	var started request // the latest success that had to wait for its client
	for i := range requests {
		r := &requests[i]
		withheld, isIdle := idle[r.end]
		if isIdle {
			r.outcome = refused
		}
		if groundless[r.end] || withheld {
			r.outcome, r.err = failed, cmp.Or(r.err, "empty although messages wait")
		}
		if r.outcome == succeeded && r.starting > 0 {
			started = *r
		} else if started.starting > 0 && r.began >= started.ended && r.ended < started.ended.Add(Shortest) { // that client may have sent r too
			r.starting = started.starting
		}
		took := (r.ended - r.began).Duration()
		r.slow = r.outcome == succeeded && took >= shortest/2 && took >= slowFactor*usual.latency[r.f].median()
	}
	return requests, usual
}

// A server is a node with regard to reads or to writes.
type server struct {
	node  string
	write bool
}

// service describes the successes of a whole history.
type service struct {
	serving map[server]bool // a refusal shows service only at these, since a replica may refuse all writes
	latency map[string]*latencies
}

func usualService(requests []request) service {
	s := service{serving: map[server]bool{}, latency: map[string]*latencies{}}
	for _, r := range requests {
		if r.outcome != succeeded && r.outcome != refused {
			continue
		}
		if s.latency[r.f] == nil {
			s.latency[r.f] = new(latencies)
		}
		s.latency[r.f][bits.Len64(uint64(max(0, r.ended-r.began)))]++
		if r.outcome == succeeded {
			s.serving[server{r.node, r.write}] = true
		}
	}
	return s
}

// hidesReader reports whether the outage of reads o may be the work of the clients: no read has waited for its end, and
// a node that serves reads got none, since its clients were busy with writes. The requests are the unserved ones.
func (s service) hidesReader(o Outage, reads, writes []request) bool {
	during := func(r request) bool { return r.began < o.To() && r.ended > o.From }
	asked := map[string]bool{}
	for _, r := range reads {
		if r.slow && during(r) && (r.ended-r.began).Duration() >= Shortest {
			return false
		}
		asked[r.node] = asked[r.node] || !r.slow && during(r)
	}
	return slices.ContainsFunc(writes, func(w request) bool { return during(w) && s.serving[server{node: w.node}] && !asked[w.node] })
}

// latencies counts requests by the number of binary digits of their latency.
type latencies [64]int

// median returns the power of two that is at least the median.
func (l *latencies) median() time.Duration {
	left := 0
	for _, n := range l {
		left += n
	}
	left /= 2
	for digits, n := range l {
		if left -= n; left < 0 {
			return 1 << min(digits, 56) // so that a multiple of it does not overflow
		}
	}
	return 0
}

// A meter finds the outages of some requests in the gaps between their successes.
type meter struct {
	requests string
	shortest time.Duration

	first, last success
	successes   int
	gaps        []gap     // those that are long enough for an outage
	unserved    []request // those that failed, or succeeded only after a long wait
	refusal     request   // the latest one since the last success, unless its node has failed since; else zero
}

// A success is the end of a request that was served. The zero success stands for none.
type success struct {
	op   int
	at   histories.Time
	node string

	starting histories.Time // see request
}

// A gap lies between two successes. The time before the first is none, since the system is still starting.
type gap struct {
	last, next success
	refused    histories.Time // the end of meter.refusal at the next success
}

// add takes the next request. A refusal neither begins nor ends an outage. But while a node has nothing to do except
// to refuse, the failures at other nodes show no outage either.
func (m *meter) add(r request) {
	switch {
	case r.outcome == refused:
		m.refusal = r
	case r.slow:
		m.unserved = append(m.unserved, r)
	case r.unserved() && (m.refusal.outcome != refused || m.refusal.node == r.node):
		m.unserved, m.refusal = append(m.unserved, r), request{}
	}
	if r.outcome != succeeded {
		return
	}
	next := success{r.end, r.ended, r.node, r.starting}
	if m.successes++; m.successes == 1 {
		m.first = next
	} else if (next.at - m.last.at).Duration() >= m.shortest {
		m.gaps = append(m.gaps, gap{m.last, next, m.refusal.ended})
	}
	m.last, m.refusal = next, request{}
}

// outages returns the outages, once the meter has seen all requests.
//
// total has the periods in which no request of any kind succeeded. Clients may hang in requests of the other kind then,
// and send few of this kind. So a request that begins in such a period is taken to last for all of it.
func (m *meter) outages(total []Outage) (all []Outage) {
	if m.successes == 0 {
		return nil
	}
	pace := (m.last.at - m.first.at).Duration() / time.Duration(m.successes)
	idle := max(idleMin, idleGaps*pace)
	began, ended := startOf, func(r request) histories.Time { return r.ended }
	byBegin := slices.SortedStableFunc(slices.Values(m.unserved), func(a, b request) int { return cmp.Compare(a.began, b.began) })
	inTotal := map[int]bool{}
	for _, o := range total {
		within := between(byBegin, o.From, o.To(), began)
		for i, r := range within {
			within[i].began, within[i].ended, inTotal[r.end] = o.From, max(r.ended, o.To()), true
		}
	}
	for _, g := range append(m.gaps, gap{last: m.last, refused: m.refusal.ended}) {
		end := cmp.Or(g.next.at, never)
		inFlight := slices.DeleteFunc(slices.Clone(between(m.unserved, g.last.at, end, ended)), func(r request) bool { return r.began >= g.last.at })
		for tried := between(byBegin, g.last.at, end, began); len(tried) > 0; inFlight = nil {
			n, to := 1, tried[0].ended
			for ; n < len(tried) && tried[n].began <= to.Add(idle); n++ {
				to = max(to, tried[n].ended)
			}
			o := Outage{Requests: m.requests, From: tried[0].began, Duration: (min(to, end) - tried[0].began).Duration(), resumed: end}
			o.Open = end > to.Add(idle) && (n < len(tried) || g.refused <= to.Add(idle))
			// The next success might have come sooner, if its client had been ready.
			ready := max(end-g.next.starting, tried[n-1].began)
			if g.next.starting.Duration() >= Shortest && ready.Add(Shortest) <= o.To() && !slices.ContainsFunc(tried[:n], func(r request) bool { return r.slow }) {
				o.Duration, o.Open = (ready - o.From).Duration(), true
			}
			o.endless = o.Open && (o.To() < min(to, end) || n >= unusualRequests)
			certain := g.metServers(tried[:n]) || ofLoad(tried[:n]) >= unusualRequests && o.Duration >= unusualGaps*pace ||
				slices.ContainsFunc(tried[:n], func(r request) bool { return inTotal[r.end] })
			if certain && o.Duration >= m.shortest {
				all = append(all, o.with(slices.Concat(tried[:n], inFlight)))
			}
			tried = tried[n:]
		}
	}
	return all
}

// ofLoad returns the number of the requests that are not final. A final one may insist on a node that never serves it.
func ofLoad(all []request) (n int) {
	for _, r := range all {
		if !r.final {
			n++
		}
	}
	return n
}

// between returns the requests whose time is at least from, and less than to. They must be sorted by that time.
func between(sorted []request, from, to histories.Time, timeOf func(request) histories.Time) []request {
	first := func(t histories.Time) int {
		return sort.Search(len(sorted), func(i int) bool { return timeOf(sorted[i]) >= t })
	}
	return sorted[first(from):max(first(from), first(to))]
}

// metServers reports whether some of the requests went to the node that served last, and some to the node that served
// next. Otherwise clients may only have picked a bad node several times in a row.
func (g gap) metServers(tried []request) bool {
	met := func(s success) bool {
		return s.op == 0 || slices.ContainsFunc(tried, func(r request) bool { return r.node == s.node })
	}
	return met(g.last) && met(g.next)
}

// with returns o with the ops and the numbers of its requests.
func (o Outage) with(unserved []request) Outage {
	o.Failures, o.Ops = failuresOf(unserved), [2]int{unserved[0].begin, unserved[0].end}
	o.Delayed = len(unserved) - o.Failed
	for _, r := range unserved {
		o.Ops = [2]int{min(o.Ops[0], r.begin), max(o.Ops[1], r.end)}
	}
	return o
}

// blame names the fault at the start of o. Faults in force come before those that have ended, and among them those that
// obstruct requests come first. Of equals, the latest is named.
func (o *Outage) blame(line *timeline.Timeline) {
	const ended, inForce, obstructing = 1, 2, 3
	start := o.From.Add(min(o.Duration, Shortest) / 2) // a request that hangs may have begun just before its fault
	bestRank, latest := 0, histories.Time(0)
	for _, f := range line.Faults {
		rank, at, t := inForce, line.Time(f.Inject), f.Traits()
		switch end := line.Time(f.Possibly.To); {
		case f.Failed || at > start || !t.Lasts && !t.UserCommand && end.Add(aftermath) < o.From:
			continue
		case end < o.From:
			rank, at = ended, end
		case t.Disables() || t.Degrades || t.Connections || t.Clients:
			rank = obstructing
		}
		if rank > bestRank || rank == bestRank && at >= latest {
			o.Fault, o.Kind, o.Targets, o.After, bestRank, latest = f.ID, f.Kind, f.Targets, rank == ended, rank, at
		}
	}
	if len(line.Faults) == 0 && line.Times(line.Faulty(), aftermath).Contains(start) { // the faults of another tool have no ids
		o.Fault, o.After = "a fault of the nemesis", !line.Times(line.Faulty(), 0).Contains(start)
	}
}
