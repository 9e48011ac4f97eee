package maelstrom

import (
	"context"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/object"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/data/catchup"
	"github.com/torture-harness/torture/internal/workloads/rounds"
	"github.com/torture-harness/torture/targets"
)

// counter returns a workload that adds numbers from least to 4.
func counter(name, doc string, least int) workload {
	add := gen.Func("add", func(ctx gen.Context) any { return least + ctx.Rand().IntN(5-least) })
	read := gen.Op{F: "read"}
	return workload{targets.Workload{
		Name: name, Doc: doc, Rate: 2 * calmRate,
		Ops:     func(targets.Params) gen.Generator { return gen.Mix(add, gen.Repeat(gen.Of(read))) },
		Final:   finally(provisional(read)),
		CatchUp: rereadCounter,
		Checker: func(targets.Params) checker.Checker { return checker.Func(checkCounter) },
	}, "in the end, every node has the sum of the adds"}
}

// rereadCounter repeats the final read at each node that does not return the sum of the acknowledged adds.
// The last round is overdue.
func rereadCounter(p targets.Params) gen.Generator {
	type state struct {
		sum     int64
		overdue bool
	}
	summarize := func(s state, events []gen.Op) state {
		for _, ev := range events {
			if n, _ := jsontext.Integer(ev.Value); ev.F == "add" && ev.Type == histories.OK {
				s.sum += n
			}
		}
		return s
	}
	next := func(s state, past rounds.Past) (gen.Generator, state) {
		lags := map[string]bool{}
		for _, ev := range past.Finals {
			if n, _ := jsontext.Integer(ev.Value); ev.Type == histories.OK {
				lags[ev.Node] = n != s.sum
			}
		}
		nodes := slices.DeleteFunc(slices.Clone(p.Nodes), func(node string) bool { return !lags[node] })
		if s.overdue || len(nodes) == 0 {
			return nil, s
		}
		s.overdue = past.Waited >= patience(p)
		var reads []gen.Generator
		for _, node := range nodes {
			read := gen.Of(catchup.With(gen.Op{F: "read", Node: node}, catchup.Overdue, s.overdue))
			if s.overdue {
				read = gen.Until(func(done gen.Op) bool { return done.Type == histories.OK }, gen.Delay(rereadPause, gen.Repeat(read)))
			}
			reads = append(reads, read)
		}
		return gen.Seq(gen.Sleep(rereadPause), gen.Any(reads...)), s
	}
	return rounds.Plan[state]{Summarize: summarize, Next: next}.Generator()
}

// checkCounter is the checker counter, for which a final read may lag if it is provisional, or if its node answers a later one.
// The second rule is for schedules whose reads have no marks.
func checkCounter(ctx context.Context, h histories.History) checker.Result {
	var sum int64
	var finals []histories.Span
	for s := range h.Spans() {
		switch {
		case s.Outcome != histories.OK:
		case h.F(s.Begin) == "add":
			n, _ := jsontext.Integer(h.Value(s.Begin))
			sum += n
		case h.Final(s.Begin):
			finals = append(finals, s)
		}
	}
	early, readLater, judged := map[int]bool{}, map[string]bool{}, false
	for _, s := range slices.Backward(finals) {
		n, _ := jsontext.Integer(h.Value(s.End))
		lags := n != sum && (catchup.Provisional(h, s.Begin) || readLater[h.Node(s.Begin)])
		early[s.Begin], early[s.End], readLater[h.Node(s.Begin)], judged = lags, lags, true, judged || !lags
	}
	if !judged { // the checker would allow no read to lag
		return checker.Result{Checker: "counter", Verdict: checker.Vacuous, Why: "no final read succeeded after the time that adds have to spread"}
	}
	h, err := rewritten(h, func(i int, op *histories.Op) { op.Final = op.Final && !early[i] })
	if err != nil {
		return checker.Result{Checker: "counter", Why: err.Error()}
	}
	return object.Counter(object.CounterOptions{}).Check(ctx, h)
}
