package targets

import (
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/internal/targets/rounds"
)

// rereads repeats the final reads of sets, lists, registers and accounts while their results lack something.
type rereads struct {
	converges bool // the checker reports what an overdue read lacks
	revisions bool // a write returns its revision, which orders it better than its times do
	compares  bool // a read lags if another node returns something else, and the writes are not followed
}

// quietMin is the least time without an arrival after which rereads end.
const quietMin = 3 * time.Second

// catchUp is the Workload.CatchUp of r.
func (r rereads) catchUp(p Params) gen.Generator {
	plan := rounds.Plan[awaited]{Next: func(a awaited, past rounds.Past) (gen.Generator, awaited) { return r.next(p, a, past) }}
	if !r.compares {
		plan.Summarize = r.summarize
	}
	return plan.Generator()
}

// next returns the next round of reads. The rounds end if nothing has been missing for long enough, or after an overdue
// round in which something is missing and nothing has arrived.
// If stale reads are allowed, the nodes agree and nothing has arrived at all, a round is overdue after quietMin.
func (r rereads) next(p Params, a awaited, past rounds.Past) (gen.Generator, awaited) {
	if a = a.afterFinals(past.Latest); past.Rounds == 0 {
		a.arrived = past.Now // the first reads may all be empty
	}
	var again, complete []gen.Op
	agree := true
	for _, read := range finalReadsIn(past.Finals) {
		served := slices.DeleteFunc(slices.Clone(read.answers), refused)
		differ := slices.ContainsFunc(served, func(done gen.Op) bool { return jsontext.Text(done.Value) != jsontext.Text(served[0].Value) })
		switch {
		case len(served) == 0 && read.succeeded: // an election is under way
			again = append(again, read.repeats(read.answers)...)
		case differ && r.compares, slices.ContainsFunc(served, a.lacks):
			again, agree = append(again, read.repeats(served)...), agree && !differ
		default:
			complete = append(complete, read.repeats(served)...)
		}
	}
	if again == nil {
		if r.compares || r.revisions || complete == nil || a.suffices(p, past.Now) { // Workload.steady confirms the first two kinds
			return nil, a
		}
		return a.round(p, past, complete, a.overdue, connections(r.converges)), a // other models may promise something for each connection
	}
	a.complete = 0
	quiet, nothingArrived := (past.Now - a.arrived).Duration(), a.arrived.Add(past.Waited) <= past.Now
	overdue := quiet >= max(p.Recovery, quietMin)
	switch provesLoss := r.converges && past.Finals[0].Ext[catchup.Overdue] != nil; { // without the mark, the first reads had the deadline
	case provesLoss:
		overdue = p.overdue(past, a.arrived)
	case !r.converges && agree && nothingArrived: // a store without real time may order any of the last writes last
		overdue = quiet >= quietMin
	}
	unanswered := slices.ContainsFunc(past.Latest, func(ev gen.Op) bool { return ev.Type == histories.Fail || ev.Type == histories.Info })
	if overdue && a.overdue && !(unanswered && r.converges) {
		return nil, a
	}
	a.overdue = overdue
	return gen.Seq(gen.Sleep(p.pause(past)), p.marked(past, overdue, p.spreadFrom(a.turn, past, again))), a
}

// A finalRead is a request of the final phase, with each node's latest answer: a result or a refusal.
type finalRead struct {
	asked     gen.Op
	answers   []gen.Op
	succeeded bool // some node has returned a result at some time
}

// repeats returns the request for the node of each answer.
func (r *finalRead) repeats(answers []gen.Op) (reads []gen.Op) {
	for _, done := range answers {
		reads = append(reads, gen.Op{F: r.asked.F, Key: r.asked.Key, Value: r.asked.Value, Node: done.Node})
	}
	return reads
}

func finalReadsIn(finals []gen.Op) (reads []*finalRead) {
	byRequest, open := map[[3]string]*finalRead{}, map[histories.Process]*finalRead{}
	for _, ev := range finals {
		switch read := open[ev.Process]; {
		case ev.Type == histories.Invoke:
			request := [3]string{ev.F, string(ev.Key), string(ev.Value)}
			if byRequest[request] == nil {
				byRequest[request] = &finalRead{asked: ev}
				reads = append(reads, byRequest[request])
			}
			open[ev.Process] = byRequest[request]
		case ev.Type == histories.OK || refused(ev):
			read.answers = append(slices.DeleteFunc(read.answers, func(done gen.Op) bool { return done.Node == ev.Node }), ev)
			read.succeeded = read.succeeded || ev.Type == histories.OK
		}
	}
	return reads
}
