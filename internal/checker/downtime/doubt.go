package downtime

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/timeline"
	"github.com/torture-harness/torture/internal/histories/variant"
)

// This file finds the periods that may be partial outages, although no part with a name was out for certain. It learns
// the class of the unserved requests from these requests themselves. One of them that is served in a similar request,
// for all its keys, clears the period.

const (
	// oddsInDoubt are the least odds against chance for a doubtful period. A flaky system has hundreds of periods.
	oddsInDoubt = 2000
	// A period begins at most startsPerLimit times within the limit, and is up to limitsMax times as long. So the work is linear.
	startsPerLimit, limitsMax = 16, 4
)

var digits = regexp.MustCompile(`\d+`)

// traits are what makes requests similar.
type traits struct {
	class        kinds.Class
	needs, shows []string // the parts that a request names, and those that its success shows to be served
}

// doubtful returns periods longer than the limit in which some requests were unserved again and again, and no similar one
// was answered.
func (o Options) doubtful(h histories.History, limit time.Duration) (all []Outage) {
	requests, _ := o.judged(h, min(Shortest, limit))
	severalNodes := slices.ContainsFunc(requests, func(r request) bool { return r.node != requests[0].node })
	load := slices.DeleteFunc(requests, func(r request) bool { // a request that misses the leader shows nothing
		return r.final || r.outcome == redirected && severalNodes || o.showsNoPart(h, r)
	})
	slices.SortStableFunc(load, func(a, b request) int { return cmp.Compare(a.began, b.began) })
	d := doubts{h: h, load: load, limit: limit, known: map[int]*traits{}, usual: map[string]share{}}
	type cause struct {
		write, slow bool
		err         string
	}
	byCause := map[cause][]request{}
	for _, r := range load {
		usual := d.usual[r.f]
		usual.add(r.unserved())
		d.usual[r.f] = usual
		if r.unserved() {
			c := cause{r.write, r.slow, digits.ReplaceAllString(r.err, "N")}
			byCause[c] = append(byCause[c], r)
		}
	}
	for _, unserved := range slices.SortedFunc(maps.Values(byCause), func(a, b []request) int { return a[0].end - b[0].end }) {
		next := histories.Time(0)
		for i, first := range unserved {
			if first.began < next {
				continue
			}
			next = first.began.Add(limit / startsPerLimit)
			out, found := d.beginningWith(unserved, i)
			if found {
				all, next = append(all, out), first.began.Add(limit)
			}
		}
	}
	return all
}

// doubts has the requests of a load in the order of their starts.
type doubts struct {
	h     histories.History
	load  []request
	limit time.Duration
	known map[int]*traits  // by the op that ends a request
	usual map[string]share // by operation: the unserved requests
}

func (d doubts) traitsOf(r request) *traits {
	if d.known[r.end] == nil {
		key, value := d.h.Key(r.begin), d.h.Value(r.begin)
		t := traits{kinds.ClassOf(r.f, key, value, d.h.Ext(r.begin, variant.SizesField)), kinds.Parts(r.f, key, value, false), kinds.Parts(r.f, key, value, r.write)}
		if len(t.needs) == 0 {
			t.needs, t.shows = []string{"all data"}, []string{"all data"}
		}
		d.known[r.end] = &t
	}
	return d.known[r.end]
}

func startOf(r request) histories.Time { return r.began }

// beginningWith returns the doubtful period that begins with the request i of those with one cause.
func (d doubts) beginningWith(unserved []request, i int) (out Outage, found bool) {
	first := unserved[i]
	if first.slow {
		return d.ofWaits(unserved[i:])
	}
	return d.ofFailures(between(unserved, first.began.Add(-d.limit/strayShare), first.began, startOf), unserved[i:])
}

// ofFailures returns the longest doubtful period that begins with the first of some failures with one error. The earlier
// ones came just before them.
func (d doubts) ofFailures(earlier, failures []request) (out Outage, found bool) {
	for length, n := d.limit, 0; length <= limitsMax*d.limit; length += (d.limit + 1) / 2 {
		members := failures[:min(len(failures), 1+len(between(failures, failures[0].began, failures[0].began.Add(length)+1, startOf)))]
		if len(members) == n {
			continue
		}
		n = len(members)
		p := d.period(earlier, members, members[n-1].began)
		if slices.ContainsFunc(earlier, p.recovered) || slices.ContainsFunc(members, p.recovered) {
			break
		}
		retries, spanned := p.retries()
		if retries == 0 {
			break
		}
		if spanned > d.limit && p.unlikely(retries) {
			out, found = p.outage(members[n-1].began), true
		}
	}
	return out, found
}

// ofWaits returns the wait of the first of some slow requests, if it is doubtful. Requests that wait for one part end together.
func (d doubts) ofWaits(slow []request) (out Outage, found bool) {
	first := slow[0]
	if (first.ended - first.began).Duration() <= d.limit {
		return out, false
	}
	apart := func(r request) bool { return (r.ended - first.ended).Duration().Abs() > Shortest }
	p := d.period(nil, slices.DeleteFunc(slices.Clone(between(slow, first.began, first.ended, startOf)), apart), first.ended.Add(-d.limit/strayShare))
	return p.outage(first.ended), !p.recovered(first) && p.unlikely(p.newWaits())
}

// A period begins with the first of its members, which are unserved requests with one cause.
type period struct {
	doubts
	members  []request
	requests []request       // all that began in it
	answered map[string]bool // the parts for which a request of the members' class was answered in it
}

// period returns that of members until to. The class of the members includes the earlier requests.
func (d doubts) period(earlier, members []request, to histories.Time) period {
	p := period{d, members, between(d.load, members[0].began, to+1, startOf), map[string]bool{}}
	var class kinds.Class
	for _, r := range slices.Concat(earlier, members) {
		class = class.With(d.traitsOf(r).class)
	}
	for _, r := range p.requests {
		if p.serves(r) && r.ended <= to && class.Includes(d.traitsOf(r).class) {
			for _, part := range d.traitsOf(r).shows {
				p.answered[part] = true
			}
		}
	}
	return p
}

// serves reports whether r got a prompt answer, and is a write if the members are.
func (p period) serves(r request) bool { return r.write == p.members[0].write && !r.unserved() }

// open returns the parts of r that were not answered.
func (p period) open(r request) []string {
	return slices.DeleteFunc(slices.Clone(p.traitsOf(r).needs), func(part string) bool { return p.answered[part] })
}

func (p period) recovered(r request) bool { return len(p.open(r)) == 0 }

// retries returns the number of the members that failed for an open part again, although their node had served
// another request meanwhile. It also returns the time between such failures.
func (p period) retries() (n int, spanned time.Duration) {
	failedAt, servedAt, rest := map[string]histories.Time{}, map[string]histories.Time{}, p.members
	var spans []timeline.Period[histories.Time]
	for _, r := range p.requests {
		if p.serves(r) {
			servedAt[r.node] = r.began
		}
		if len(rest) == 0 || r.end != rest[0].end {
			continue
		}
		rest = rest[1:]
		again := false
		for _, part := range p.open(r) {
			if failedAt[part] > 0 {
				spans = append(spans, timeline.Period[histories.Time]{From: failedAt[part], To: r.began})
				again = again || servedAt[r.node] > failedAt[part]
			}
			failedAt[part] = r.began
		}
		if again {
			n++
		}
	}
	for _, span := range timeline.Union(spans) {
		spanned += (span.To - span.From).Duration()
	}
	return n, spanned
}

// newWaits returns the number of the members whose client had been served in the period, and so had no dead connection.
func (p period) newWaits() (n int) {
	for _, r := range p.members {
		servedBefore := func(other request) bool {
			return other.began < r.began && other.node == r.node && p.h.Process(other.begin) == p.h.Process(r.begin) && p.serves(other)
		}
		if slices.ContainsFunc(p.requests, servedBefore) {
			n++
		}
	}
	return n
}

// unlikely reports whether chance hardly leaves n certain requests unserved. It assumes the share of such requests in the
// period, or the usual one of their operation if that is greater.
func (p period) unlikely(n int) bool {
	f := p.members[0].f
	var within share
	usual := p.usual[f]
	for _, r := range p.requests {
		within.add(r.unserved())
		if r.f == f {
			usual.remove(r.unserved())
		}
	}
	return math.Pow(max(within.some/within.all, usual.some/(usual.all+1)), float64(n))*oddsInDoubt <= 1
}

func (p period) outage(to histories.Time) Outage {
	first := p.members[0]
	o := Outage{Requests: "reads", Part: fmt.Sprintf("those like op %d", first.begin), From: first.began, Duration: (to - first.began).Duration()}
	if first.write {
		o.Requests = "writes"
	}
	return o.with(p.members)
}
