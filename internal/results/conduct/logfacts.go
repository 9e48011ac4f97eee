package conduct

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/runlog"
	"github.com/torture-harness/torture/internal/checker/extent"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/secret"
	"github.com/torture-harness/torture/internal/histories/timeline"
	"github.com/torture-harness/torture/internal/results/crashlog"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/system/envsecret"
)

const (
	// lastWordsWithin is the time before its exit within which a process reports the cause.
	lastWordsWithin = histories.Time(10 * time.Second)
	// nearDamage is the time by which a crash may lie outside the damage, and is still quoted for it.
	nearDamage = histories.Time(2 * time.Second)
	// witnessesMax is the number of nodes whose logs one anomaly quotes.
	witnessesMax = 2
)

// quoteLogs adds to the anomalies what the nodes' logs say about them: the field Log, and the facts Crash,
// Service, Quotes and Surge. A stall of workers also gets the fact Nodes. These change no verdict.
func quoteLogs(dir string, tr *run.Trial, h histories.History, anomalies []checker.Anomaly, secrets *secret.Set) {
	logged, _ := store.Dir(dir).Nodes() // the checker of logs reports an error
	if len(anomalies) == 0 || len(logged) == 0 && tr.System == nil {
		return
	}
	r := newLogReader(store.Dir(dir), newRoster(tr), h, cmp.Or(secrets, envsecret.Set()))
	damage := extent.NewIndex(h, anomalies)
	for i, a := range anomalies {
		if len(a.Ops) == 0 || slices.Min(a.Ops) < 0 || slices.Max(a.Ops) >= h.Len() {
			continue
		}
		facts := fact.Builder{Map: maps.Clone(a.Facts)} // the parts of a result share the map
		traits := kinds.TraitsOf(a.Kind)
		if traits.InBackground && tr.System != nil {
			facts.Add(fact.Nodes.Are(workersOf(tr)...))
			a.Facts = facts.Map
		}
		var t testimony
		switch {
		case traits.Crash == kinds.Panic:
			anomalies[i].Log = r.tail(a)
		case traits.Crash == kinds.Exit:
			anomalies[i].Log, t = r.tail(a), r.ofCrash(slices.Max(a.Ops))
			if first := slices.Min(a.Ops); len(a.Ops) > 1 { // in a crash loop, the last words may be those of a supervisor that gives up
				t.surge = r.surge(r.troubleBetween(r.line.Started(h.Process(first).String(), first), slices.Max(a.Ops)))
			}
		case traits.OutOfService:
			t = r.ofOutage(a)
		case traits.FailedRequests:
			if h.Process(a.Ops[0]).Client() {
				t = r.ofDamage(a, damage.Of(a))
			}
			t.surge = r.surge(r.troubleBetween(slices.Min(a.Ops), slices.Max(a.Ops)))
		case h.Process(a.Ops[0]).Client():
			d := damage.Of(a)
			if t = r.ofDamage(a, d); d.Missing > 0 {
				t.surge = r.surge(trouble{Period: r.troubleBetween(d.From, d.To).Period, calmOnly: true})
			}
		}
		if traits.Crash == kinds.Exit {
			facts.Add(fact.Crash.Is(t.crash))
		}
		if service := r.roster.distinctService(t.culprit); service != "" {
			facts.Add(fact.Service.Is(service))
		}
		if len(t.quotes) > 0 {
			facts.Add(fact.Quotes.Is(t.quotes))
		}
		repeats := func(q fact.Quote) bool { return q.Shows == fact.SignCrash && q.Text == t.surge.Text }
		if t.surge != nil && !slices.ContainsFunc(t.quotes, repeats) {
			facts.Add(fact.Surge.Is(*t.surge))
		}
		anomalies[i].Facts = facts.Map
	}
}

// A testimony is what the logs say about one anomaly.
type testimony struct {
	culprit string // the node that crashed, fell silent or does not recover, or ""
	crash   string // the name of its crash, or ""
	quotes  []fact.Quote
	surge   *fact.LogSurge
}

// A logReader reads the logs of one run. It reads each at most once, and only if an anomaly needs it.
type logReader struct {
	dir     store.Dir
	roster  roster
	h       histories.History
	line    *timeline.Timeline
	secrets *secret.Set

	logs    map[string]*nodeLog
	crashes map[int]testimony          // the results of ofCrash, which many anomalies may share
	surges  map[trouble]*fact.LogSurge // those of surge
	writes  func() []calmWrite
	errors  func() []series
}

func newLogReader(dir store.Dir, nodes roster, h histories.History, secrets *secret.Set) *logReader {
	r := &logReader{dir: dir, roster: nodes, h: h, line: timeline.Of(h), secrets: secrets, logs: map[string]*nodeLog{}, crashes: map[int]testimony{}}
	r.writes = sync.OnceValue(func() []calmWrite { return calmWrites(h, r.line) })
	r.errors, r.surges = sync.OnceValue(r.readErrors), map[trouble]*fact.LogSurge{}
	return r
}

// tail returns the end of the log of the node whose crash a reports, if that is the node's last crash. The
// log of a node that has restarted since ends with other events, unless the node keeps crashing.
func (r *logReader) tail(a checker.Anomaly) []string {
	node, keepsCrashing := r.h.Process(a.Ops[0]).String(), len(a.Ops) > 1
	if restarted := r.line.Started(node, r.h.Len()) > a.Ops[0]; restarted && !keepsCrashing {
		return nil
	}
	return runlog.Tail(r.dir, node, store.NodeLogName)
}

// ofCrash returns the testimony about the crash that op i records.
func (r *logReader) ofCrash(i int) testimony {
	t, known := r.crashes[i]
	if !known {
		t = r.readCrash(i)
		r.crashes[i] = t
	}
	return t
}

func (r *logReader) readCrash(i int) testimony {
	node := r.h.Process(i).String()
	crash, _ := r.line.CrashAt(node, i)
	code, _ := strconv.Atoi(strings.TrimPrefix(crash.Kind, "exit ")) // other kinds have no code
	p := r.log(node).incarnation(i).since(r.h.Time(i) - lastWordsWithin)
	texts := p.texts()
	t := testimony{culprit: node}
	if report, ok := crashlog.Cause(texts, code); ok {
		t.crash, t.quotes = report.Name(), p.quote(report, fact.SignCrash)
	}
	return t
}

// ofOutage returns the testimony about nodes that run, but do not do their work. The reason may lie in
// such a node, or in an internal service behind it.
func (r *logReader) ofOutage(a checker.Anomaly) testimony {
	last := r.h.Len() - 1
	if kinds.TraitsOf(a.Kind).Overload.EndsWithLastOp() {
		last = slices.Max(a.Ops)
	}
	stuck, from, to := r.involved(a), r.h.Time(slices.Min(a.Ops)), r.h.Time(last)
	if fact.WholeSystem.In(a.Facts) {
		stuck = r.roster.names(func(member) bool { return true })
	}
	trouble := r.troubleBetween(slices.Min(a.Ops), last)
	t, witnesses := testimony{surge: r.surge(trouble)}, 0
	for _, node := range r.withInternal(stuck) {
		log := r.log(node)
		silence := log.silence()
		if silence != nil && !slices.Contains(stuck, node) && r.relieved(node, histories.Time(silence[0].Time)) {
			silence = nil
		}
		if quotes := slices.Concat(begunBy(to, log.incarnation(slices.Max(a.Ops)).uncaught()), begunBy(to, silence)); len(quotes) > 0 && witnesses < witnessesMax {
			if witnesses++; witnesses == 1 {
				t.culprit = node
			}
			t.quotes = append(t.quotes, quotes...)
		}
	}
	if witnesses > 0 || len(stuck) == 0 || fact.WholeSystem.In(a.Facts) {
		return t
	}
	// Errors are usual during faults, so only one from the time of the anomaly matters.
	p := r.log(stuck[0]).incarnation(slices.Max(a.Ops)).since(from).until(to + lateOutput)
	if report, ok := crashlog.LastError(p.texts()); ok && p.log.timed && t.surge == nil && !r.routine(trouble, stuck[0], report) {
		t.quotes = p.quote(report, fact.SignError)
	}
	t.culprit = stuck[0]
	return t
}

// ofDamage returns the testimony about an anomaly in the operations of clients, which is a part of the damage d.
// It is about a service that is silent during the damage, or else about one that has crashed then and was restarted.
// A silent service must be internal or take part in the anomaly. Unlike in an outage, it does not count if a replica has
// taken over its work.
func (r *logReader) ofDamage(a checker.Anomaly, d extent.Damage) testimony {
	// Without a measure, only the first op is known to belong to the damage. The last may be a final read.
	from, to := r.h.Time(slices.Min(a.Ops)), r.h.Time(slices.Min(a.Ops))
	if d.Missing > 0 {
		from, to = r.h.Time(d.From), r.h.Time(min(d.To, r.h.Len()-1))
	}
	suspects := r.withInternal(r.involved(a))
	for _, node := range suspects {
		log := r.log(node)
		last, since := begunBy(to, log.silence()), from
		if last != nil {
			since = histories.Time(last[0].Time)
		} else if d.Shape == extent.Tail {
			last = log.silenceAfter(from)
		}
		if last != nil && !r.relieved(node, since) {
			return testimony{culprit: node, quotes: append(log.incarnation(r.h.Len()-1).uncaught(), last...)}
		}
	}
	for _, c := range r.line.Crashes {
		at := r.h.Time(c.From)
		if c.Kind == histories.CrashSupervised && slices.Contains(suspects, c.Node) && from-nearDamage <= at && at <= to+nearDamage {
			return testimony{quotes: r.ofCrash(c.From).quotes} // a restart is the service's right, so it is no culprit
		}
	}
	return testimony{}
}

// begunBy returns the quotes of one passage, or nil if it begins after the time t. It then explains nothing that ended at t.
func begunBy(t histories.Time, quotes []fact.Quote) []fact.Quote {
	if len(quotes) == 0 || histories.Time(quotes[0].Time) > t {
		return nil
	}
	return quotes
}

// involved returns the nodes that take part in a, beginning with those of its ops.
func (r *logReader) involved(a checker.Anomaly) (nodes []string) {
	for _, i := range a.Ops {
		nodes = append(nodes, r.h.Node(i), r.h.Process(i).String())
	}
	return r.roster.among(append(nodes, fact.Nodes.In(a.Facts)...))
}

// withInternal returns the nodes, followed by the internal ones. No op names those, although any request may depend on them.
func (r *logReader) withInternal(nodes []string) []string {
	return r.roster.among(slices.Concat(nodes, r.roster.names(func(m member) bool { return m.internal })))
}

// workersOf returns the nodes of a real system that listen at no port. They can only work in the background.
func workersOf(tr *run.Trial) (nodes []string) {
	for _, n := range tr.System.Nodes {
		if n.Portless {
			nodes = append(nodes, n.Name)
		}
	}
	return nodes
}
