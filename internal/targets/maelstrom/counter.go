package maelstrom

import (
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/object"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/internal/targets/rounds"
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
		Checker: func(targets.Params) checker.Checker { return object.Counter(object.CounterOptions{}) },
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
		s.overdue = past.Waited >= rereadTimeout(p)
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
