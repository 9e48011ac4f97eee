package conduct

import (
	"cmp"
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/blackbox/runlog"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/histories/timeline"
	"github.com/torture-harness/torture/internal/results/crashlog"
)

// A surge is an error that is frequent during an anomaly, and was rare or absent in the calm times before. A time is calm if
// clients send requests, no fault is in force and no node is down. Other times say nothing about an error's usual rate.
const (
	// surgeMin is the least number of an error's occurrences during the anomaly. The calm times before must also be
	// long enough for that many at this rate, or their lack of the error is no evidence.
	surgeMin = 3
	// surgeRatio is the least ratio of its rate during the anomaly to its rate in those times.
	surgeRatio = 5
	// echoWithin is the time within which an error follows its cause: a fault, a request or another error.
	echoWithin = time.Second
)

type periods = timeline.Periods[histories.Time]

// A trouble is the time of an anomaly.
type trouble struct {
	timeline.Period[histories.Time]
	calmOnly bool // errors during faults do not count, since the anomaly need not involve any error
}

// troubleBetween returns the trouble from the invocation of op from to op to, which may be histories.Never.
func (r *logReader) troubleBetween(from, to int) (t trouble) {
	if begin := r.h.Pair(from); begin >= 0 {
		from = min(from, begin)
	}
	t.From, t.To = r.line.Time(from), r.line.Time(to)+lateOutput // nodes log errors while the cluster is removed
	return t
}

// An occurrence is one report of an error in a log.
type occurrence struct {
	crashlog.Report
	log  *nodeLog
	at   histories.Time
	calm bool
}

// A series has the occurrences of one error in the logs of a service's replicas, in the order of time.
type series struct {
	all  []occurrence
	calm periods // without the times whose lines were cut out of these logs
}

// readErrors returns a series for each error in the logs of all nodes. A log without times has none.
func (r *logReader) readErrors() (errors []series) {
	var requests periods
	for c := range r.h.Spans() {
		if r.h.Process(c.Begin).Client() {
			end := c.End
			if end == histories.Never {
				end = c.Begin
			}
			requests = append(requests, timeline.Period[histories.Time]{From: r.h.Time(c.Begin), To: r.h.Time(end).Add(echoWithin)})
		}
	}
	calm := without(timeline.Union(requests), r.line.Times(r.line.Disturbed(), echoWithin))
	index := map[[2]string]int{}
	for _, m := range r.roster {
		log := r.log(m.name)
		if !log.timed {
			continue
		}
		texts := make([]string, len(log.lines))
		for i := range texts {
			texts[i] = log.text(i)
		}
		var own []int // the series that this log has a part in
		for _, report := range crashlog.Errors(texts) {
			key, at := [2]string{m.service, report.Name()}, log.lines[report.Message[0]].Time
			if _, known := index[key]; !known {
				index[key], errors = len(errors), append(errors, series{calm: calm})
			}
			s := &errors[index[key]]
			if len(s.all) == 0 || s.all[len(s.all)-1].log != log {
				own = append(own, index[key])
			}
			s.all = append(s.all, occurrence{report, log, at, calm.Contains(at)})
		}
		if from, to, ok := runlog.Omitted(log.lines); ok {
			for _, i := range own {
				errors[i].calm = without(errors[i].calm, periods{{From: from, To: to}})
			}
		}
	}
	for _, s := range errors {
		slices.SortStableFunc(s.all, func(a, b occurrence) int { return cmp.Compare(a.at, b.at) })
	}
	return errors
}

// without returns the times of all that are not in the gaps.
func without(all, gaps periods) (rest periods) {
	for _, p := range all {
		for _, gap := range gaps {
			if gap.Overlaps(p.From, p.To) {
				rest, p.From = append(rest, timeline.Period[histories.Time]{From: p.From, To: gap.From - 1}), gap.To+1
			}
		}
		rest = append(rest, p)
	}
	return timeline.Union(rest)
}

// An episode is the part of a series that reaches into a trouble.
type episode struct {
	series
	from, to int            // it is all[from:to]
	count    int            // the number of occurrences that count for the trouble
	lasts    histories.Time // the time from its first occurrence in the trouble to the last of these
	expected float64        // the number that the calm times before would have had at the rate of the trouble
	usual    int            // the number that they had
}

// episode returns the part of s that reaches into t. It begins as early as the error has kept a share of 1/surgeRatio of its rate,
// since an anomaly may cite only the last of many failed requests.
func (s series) episode(t trouble) episode {
	e, first := episode{series: s}, slices.IndexFunc(s.all, func(o occurrence) bool { return t.Contains(o.at) })
	for i, o := range s.all {
		if t.Contains(o.at) && (o.calm || !t.calmOnly) {
			e.count, e.to, e.lasts = e.count+1, i+1, o.at-s.all[first].at
		}
	}
	length := t.To - t.From
	if t.calmOnly {
		length = s.calm.Within(t.From, t.To)
	}
	if e.from = first; e.count == 0 {
		return e
	}
	rate := float64(e.count) / float64(max(length, lateOutput))
	// This is Page's cumulative sum (Biometrika, 1954), backwards. A tolerance of 1 lets it cross into an adjacent fault.
	for i, sum, best := first-1, 0.0, 0.0; i >= 0; i-- {
		if sum -= rate / surgeRatio * float64(s.calm.Within(s.all[i].at, s.all[i+1].at)); sum >= best-1 {
			e.from = i
		}
		if s.all[i].calm {
			sum++
		}
		best = max(best, sum)
	}
	before := min(s.all[e.from].at, t.From)
	e.expected = rate * float64(s.calm.Within(0, before))
	for _, o := range s.all[:e.from] {
		if o.calm && o.at < before {
			e.usual++
		}
	}
	return e
}

func (e episode) surges() bool {
	return e.count >= surgeMin && e.expected >= float64(surgeMin+surgeRatio*e.usual)
}

// rank is greater for an error that is likelier to be a cause than its echo. An exception comes before a mere message, and
// then an internal service before one that clients ask.
func (e episode) rank() (rank int) {
	first := e.all[e.from]
	if first.Raised() {
		rank += 2
	}
	if first.log.roster.member(first.log.node).internal {
		rank++
	}
	return rank
}

// surge returns the error whose surge best explains a trouble, or nil. An error does not count if it lasts less than half as long as another.
// Of those with the highest rank, surge takes the most frequent one, unless another began just before it.
func (r *logReader) surge(t trouble) *fact.LogSurge {
	if known, ok := r.surges[t]; ok {
		return known
	}
	var all []episode
	var longest histories.Time
	for _, s := range r.errors() {
		if e := s.episode(t); e.surges() {
			all, longest = append(all, e), max(longest, e.lasts)
		}
	}
	if r.surges[t] = nil; all == nil {
		return nil
	}
	all = slices.DeleteFunc(all, func(e episode) bool { return 2*e.lasts < longest })
	start := func(e episode) histories.Time { return e.all[e.from].at }
	frequent := slices.MaxFunc(all, func(a, b episode) int { return cmp.Or(a.rank()-b.rank(), a.count-b.count) })
	all = slices.DeleteFunc(all, func(e episode) bool { return e.rank() < frequent.rank() || start(e).Add(echoWithin) < start(frequent) })
	r.surges[t] = slices.MinFunc(all, func(a, b episode) int { return cmp.Compare(start(a), start(b)) }).fact()
	return r.surges[t]
}

func (e episode) fact() *fact.LogSurge {
	first := e.all[e.from]
	line := first.log.quoteLine(first.Message[len(first.Message)-1], fact.SignError)
	s := &fact.LogSurge{Number: line.Number, Text: line.Text, From: line.Time, To: e.all[e.to-1].at.Duration(), Count: e.to - e.from, Earlier: e.from}
	if len(first.Frames) > 0 {
		s.Frame = first.log.quoteLine(first.Frames[0], fact.SignFrame).Text
	}
	for _, o := range e.all[e.from:e.to] {
		if !slices.Contains(s.Nodes, o.log.node) {
			s.Nodes = append(s.Nodes, o.log.node)
		}
	}
	return s
}

// routine reports whether the node has logged an error in calm times before the trouble, and at a similar rate.
func (r *logReader) routine(t trouble, node string, report crashlog.Report) bool {
	name := report.Name()
	return slices.ContainsFunc(r.errors(), func(s series) bool {
		earlier := func(o occurrence) bool { return o.log.node == node && o.calm && o.at < t.From }
		return s.all[0].Name() == name && slices.ContainsFunc(s.all, earlier) && !s.episode(t).surges()
	})
}
