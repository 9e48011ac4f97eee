package lawtest

import (
	"math/rand/v2"

	"github.com/torture-harness/torture/histories"
)

// Blind returns histories of a correct store in which no operation could have shown a violation, by their names.
func (e Entry) Blind() map[string]histories.History {
	r := rand.New(rand.NewPCG(0, 0))
	one := newStore(e.only(e.write), Correct, 0)
	one.calls = 1
	all := map[string]histories.History{
		"no ops":             mustBuild(nil),
		"one write":          one.run(),
		"all calls time out": e.Timeouts(e.History(0, Correct), r, func(histories.Op) bool { return true }),
	}
	if e.read == nil {
		return all
	}
	if !e.ReadsTell {
		all["only reads"] = newStore(e.only(e.read), Correct, 0).run()
	}
	all["reads fail"] = e.History(0, AnswersNoRead)
	all["reads time out"] = e.Timeouts(all["reads fail"], r, func(op histories.Op) bool { return op.Type == histories.Fail && op.Error != "" })
	if !e.WritesTell {
		all["only writes"] = e.OnlyWrites()
	}
	return all
}

// OnlyWrites returns a history of a correct store without reads.
func (e Entry) OnlyWrites() histories.History { return newStore(e.only(e.write), Correct, 0).run() }

// only returns w with no other calls than those of next.
func (w workload) only(next func(*client) call) workload {
	w.write, w.read, w.final = next, nil, nil
	return w
}
