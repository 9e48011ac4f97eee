package classic

import (
	"context"
	"fmt"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

// G2 returns a checker of Adya's write skew on predicates. The operation insert is a
// transaction that searches two tables for rows with its key, and inserts one if it finds
// none. The checker reports
//
//	G2  two inserts with the same key succeeded
//
// The key is that of the op. If the op has none, the value is Jepsen's [key, [a, b]], in
// which a and b are the ids of rows.
func G2() checker.Checker {
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		g := g2{check: begin(ctx, declareG2(), h)}
		if err := g.objects(g.judge, "insert"); err != nil {
			return g.Unknown(err)
		}
		g.Stats["keys"], g.Stats["contested"], g.Stats["illegal"] = g.keys, g.contested, g.illegal
		if g.contested == 0 {
			g.Vacuous("no key had a successful insert and a second attempt")
		}
		return g.Result()
	})
}

func declareG2() checker.Declaration {
	return checker.Declaration{
		Name:  "g2",
		Doc:   "of the transactions that insert a row if their key has none, at most one commits: insert [key, [a, b]]",
		Kinds: kinds.Names("g2"),
		Looks: "the successful inserts of each key",
		New:   checker.Plain(G2),
	}
}

type g2 struct {
	*check
	keys, contested, illegal int
}

func (g *g2) judge(calls []histories.Span) error {
	if g.keyID(calls[0]) >= 0 {
		g.contest(calls)
		return nil
	}
	var keys number.Values
	var byKey [][]histories.Span
	for _, s := range calls {
		if err := g.interrupted(); err != nil {
			return err
		}
		part, n := jsontext.Parts(g.h.Value(s.Begin))
		if n != 2 || part[1][0] != '[' {
			return g.malformed(s.Begin, "[key, [a, b]], or an op with the field key")
		}
		id := keys.Of(part[0])
		if int(id) == len(byKey) {
			byKey = append(byKey, nil)
		}
		byKey[id] = append(byKey[id], s)
	}
	for id, calls := range byKey {
		g.Key = display.Name(keys.Texts[id])
		g.contest(calls)
	}
	return nil
}

// contest judges the inserts of one key.
func (g *g2) contest(calls []histories.Span) {
	g.keys++
	var won []int
	for _, s := range calls {
		if s.Outcome == histories.OK {
			won = append(won, s.End)
		}
	}
	if len(won) > 0 && len(calls) > 1 {
		g.contested++
	}
	if len(won) < 2 {
		return
	}
	g.illegal++
	g.Reportf("G2", won[:2], func(a *checker.Anomaly) {
		const step = "op %d searched for rows without finding the one that op %d inserted"
		a.Steps = []string{fmt.Sprintf(step, won[0], won[1]), fmt.Sprintf(step, won[1], won[0])}
	}, "op %d and op %d both inserted a row, although each does so only if there is none", won[0], won[1])
}
