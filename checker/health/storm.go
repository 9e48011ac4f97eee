package health

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// StormOptions limits the number of messages that nodes send to each other in any ten
// seconds. If Operations is 20 and Seconds is 100, for example, the limit has two parts.
// Each node may send 20 messages for each operation in progress in that time, plus 100
// for each second.
type StormOptions struct {
	Nodes      int     `json:"nodes"` // number of nodes
	Operations float64 `json:"operations"`
	Seconds    float64 `json:"seconds"`
}

const (
	stormWindow = int64(10 * time.Second)
	// stormLinger is the time for which an operation counts as in progress after its
	// client has timed out. Nodes may still work on it.
	stormLinger = int64(10 * time.Second)
)

// Storm returns a checker for message storms: nodes send more messages than their work
// explains, for example because every answer causes another message. It reads two kinds
// of ops that are not operations of clients:
//
//	sent {"messages"}  the number of messages that a node sent since its previous such op
//	message-storm      the harness ended the run because of a storm
//
// The checker needs the time of each op. If the nodes ran in containers, it takes the
// timestamps of their hybrid logical clocks, which are nanoseconds close to the time of
// day.
func Storm(o StormOptions) checker.Checker {
	return checker.Func(func(_ context.Context, h histories.History) checker.Result {
		s := storm{Findings: checker.Find(declareStorm()), o: o, h: h}
		s.read()
		if len(s.sent) > 0 {
			s.holding = timeline.Of(h).Faults.Where(s.holds)
		}
		s.judge()
		return s.Result()
	})
}

func declareStorm() checker.Declaration {
	return checker.Declaration{
		Name:    "storm",
		Doc:     "nodes send no more messages in any ten seconds than the options allow",
		Kinds:   kinds.Names("storm"),
		Records: true,
		New:     checker.Bind(Storm),
		Options: map[string]string{
			"nodes":      "number of nodes",
			"operations": "messages that a node may send per operation",
			"seconds":    "messages that a node may send per second",
		},
		Example: `--option nodes=3 --option operations=20 --option seconds=100`,
	}
}

type storm struct {
	*checker.Findings
	o            StormOptions
	h            histories.History
	sent         []sentRecord    // records of sent messages, sorted by time
	begins, ends []int64         // times at which operations began and ended, each sorted
	holding      timeline.Faults // those that keep messages
	ended        bool            // the world ended the run because of a storm
}

// sentRecord is an op by which a node reports how many messages it sent since its
// previous report.
type sentRecord struct {
	at       int64 // time of the record, ns
	op       int   // index of the record
	node     string
	messages int64
}

// read collects the times of operations and the numbers of messages that nodes reported.
// It also reports a storm because of which the harness ended the run.
func (s *storm) read() {
	for i := range s.h.Len() {
		p := s.h.Process(i)
		if p.Client() || p.Nemesis() {
			continue
		}
		switch s.h.F(i) {
		case histories.SentRecord:
			if n, ok := records.Optional(s.Findings, i, "messages", jsontext.Field(s.h.Value(i), "messages")); ok {
				s.sent = append(s.sent, sentRecord{int64(s.h.Clock(i)), i, p.String(), n})
			}
		case histories.StormRecord:
			s.ended = true
			op := s.h.At(i)
			n, _ := jsontext.Integer(jsontext.Field(op.Value, "messages"))
			size := ""
			if bytes, ok := jsontext.Integer(jsontext.Field(op.Value, "bytes")); ok {
				size = fmt.Sprintf(" (%d bytes)", bytes)
			}
			s.Addf("message-storm", []int{i}, "op %d: the world ended the run, since nodes sent %d messages%s within a second; most were %s",
				i, n, size, display.Name(string(jsontext.Field(op.Value, "most"))))
		}
	}
	for c := range s.h.Spans() {
		s.begins = append(s.begins, int64(s.h.Clock(c.Begin)))
		switch {
		case c.End == histories.Never:
		case c.Outcome == histories.Info:
			s.ends = append(s.ends, int64(s.h.Clock(c.End))+stormLinger)
		default:
			s.ends = append(s.ends, int64(s.h.Clock(c.End)))
		}
	}
	slices.SortStableFunc(s.sent, func(a, b sentRecord) int { return int(a.at - b.at) })
	slices.Sort(s.begins)
	slices.Sort(s.ends)
}

// judge compares the messages that nodes sent in ten seconds with the limit, for each ten
// seconds that end with a node's report. Of several consecutive windows above the limit,
// it reports only the worst one.
func (s *storm) judge() {
	if len(s.sent) == 0 && !s.ended {
		s.Skipped("message storms: the history has no counts of network messages")
		return
	}
	s.Looked("message storms (nodes that flood the network)")
	var worst window
	peak := 0.0
	first, sum := 0, int64(0)
	for i, p := range s.sent {
		sum += p.messages
		for s.sent[first].at <= p.at-stormWindow {
			sum -= s.sent[first].messages
			first++
		}
		from := s.backlog(p.at-stormWindow, p.at)
		w := window{first, i, sum, s.inProgress(from, p.at), time.Duration(p.at - from)}
		share := float64(w.messages) / s.most(w)
		peak = max(peak, share)
		switch {
		case share <= 1:
			s.report(worst)
			worst = window{}
		case worst.messages == 0 || share > float64(worst.messages)/s.most(worst):
			worst = w
		}
	}
	s.report(worst)
	s.Stats["peak"] = float64(int(peak*1000)) / 1000
}

// window is a period of ten seconds with the messages that nodes sent in it.
type window struct {
	first, last int           // indices in storm.sent of the first and the last record in the window
	messages    int64         // messages sent in the window
	operations  int           // operations in progress during the window, or while its backlog grew
	period      time.Duration // ten seconds, and the time before in which that backlog grew
}

// holds reports whether f keeps messages until it heals: it is a pause, or a partition that holds
// messages. In containers, TCP does so in any partition.
func (s *storm) holds(f timeline.Fault) bool {
	return f.Kind == "pause" || f.Kind == "partition" && (s.h.Lamport(f.Inject) > 0 || string(f.Param("held")) == "true")
}

// backlog returns the time since which nodes have sent the messages that are answered in a period.
// That is the period's start, unless the cure of an earlier fault releases messages in it. Nodes
// report their answers up to a second later.
func (s *storm) backlog(from, to int64) int64 {
	since := from
	clock := func(op int) int64 { return int64(s.h.Clock(min(op, s.h.Len()-1))) }
	for _, f := range s.holding {
		if f.Cure >= 0 && clock(f.Cure) <= to && clock(f.Possibly.To)+int64(time.Second) > from {
			since = min(since, clock(f.Inject))
		}
	}
	return since
}

// inProgress returns the number of operations that were in progress at some time in a
// period. The parameters are its bounds in nanoseconds.
func (s *storm) inProgress(from, to int64) int {
	begun, _ := slices.BinarySearch(s.begins, to+1)
	ended, _ := slices.BinarySearch(s.ends, from)
	return begun - ended
}

// most returns how many messages the nodes may send in a window before it counts as a
// storm. Nodes report now and then how many messages they sent. So the first report in a
// window may include messages sent before it. To be safe, the limit is raised by the
// number in that report, times the number of nodes.
func (s *storm) most(w window) float64 {
	nodes := float64(max(s.o.Nodes, 1))
	var early int64
	if w.first < len(s.sent) {
		early = s.sent[w.first].messages
	}
	return nodes * (s.o.Operations*float64(w.operations) + s.o.Seconds*w.period.Seconds() + float64(early))
}

// report reports w as a storm, unless no messages were sent in w.
func (s *storm) report(w window) {
	if w.messages == 0 {
		return
	}
	by := map[string]int64{}
	for _, p := range s.sent[w.first : w.last+1] {
		by[p.node] += p.messages
	}
	busiest := ""
	for _, n := range slices.Sorted(maps.Keys(by)) {
		if by[n] > by[busiest] {
			busiest = n
		}
	}
	first, last := s.sent[w.first], s.sent[w.last]
	s.With(fact.Nodes.Are(busiest)).
		Addf("message-storm", []int{first.op, last.op}, "op %d to op %d: nodes sent %d messages in %v, with %d operations in progress, where the rule requires %.0f at most; %s sent the most, %d",
			first.op, last.op, w.messages, time.Duration(last.at-first.at).Round(time.Millisecond), w.operations, s.most(w), busiest, by[busiest])
}
