package historytest

import (
	"fmt"
	"math/rand/v2"
	"strings"

	"github.com/torture-harness/torture/histories"
)

// Appends returns the ops of n transactions of list-append, with canonical values. Three
// clients use a few keys at a time, and retire each after 256 appends. If odd is true, elements
// are of all kinds, and reads may be stale or diverge.
func Appends(r *rand.Rand, n int, odd bool) []histories.Op {
	var (
		ops   []histories.Op
		keys  = []int{0, 1, 2, 3}
		lists [4][]string
		open  [3]*histories.Op // completions that are due
	)
	add := func(op histories.Op) {
		op.Index, op.Time = len(ops), histories.Time(len(ops))*12345
		ops = append(ops, op)
	}
	for range n {
		var asked, done []string
		for range 1 + r.IntN(4) {
			k := r.IntN(len(keys))
			if len(lists[k]) == 256 {
				keys[k], lists[k] = keys[k]+len(keys), nil
			}
			if r.IntN(2) == 0 {
				lists[k] = append(lists[k], element(r, len(lists[k]), odd))
				mop := fmt.Sprintf(`["append",%d,%s]`, keys[k], lists[k][len(lists[k])-1])
				asked, done = append(asked, mop), append(done, mop)
				continue
			}
			seen := lists[k]
			if odd && r.IntN(4) == 0 {
				seen = seen[:r.IntN(len(seen)+1)]
			}
			if odd && len(seen) > 0 && r.IntN(8) == 0 {
				seen = append([]string(nil), seen...)
				seen[r.IntN(len(seen))] = element(r, r.IntN(300), odd)
			}
			asked = append(asked, fmt.Sprintf(`["r",%d,null]`, keys[k]))
			done = append(done, fmt.Sprintf(`["r",%d,[%s]]`, keys[k], strings.Join(seen, ",")))
		}
		p := r.IntN(len(open))
		if open[p] != nil {
			add(*open[p])
		}
		op := histories.Op{Process: histories.Process(p), Type: histories.Invoke, F: "txn", Value: Raw("[" + strings.Join(asked, ",") + "]")}
		add(op)
		if op.Type = histories.OK; r.IntN(10) == 0 {
			op.Type = histories.Fail + histories.Type(r.IntN(2))
		}
		if op.Type == histories.OK || odd && r.IntN(2) == 0 {
			op.Value = Raw("[" + strings.Join(done, ",") + "]")
		}
		open[p] = &op
	}
	return ops
}

func element(r *rand.Rand, n int, odd bool) string {
	if !odd || r.IntN(6) > 0 {
		return fmt.Sprint(n + 1)
	}
	forms := []string{`-%d`, `"%d"`, `":k%d"`, `"],%d ["`, `[%d,[]]`, `{"a":%d}`}
	if r.IntN(20) == 0 { // not in the usual form of transactions
		forms = []string{`%d.5`, `"\n%d"`}
	}
	return fmt.Sprintf(forms[r.IntN(len(forms))], n+1)
}
