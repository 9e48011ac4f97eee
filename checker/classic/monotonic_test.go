package classic

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

// plainRow has value, timestamp, node, process and table.
type plainRow [5]int

// simulateRows runs a database whose clock may stand still. If it is wrong, the clock runs
// backwards, an add misses a row, or a read is not sorted. Some adds that do not succeed
// still say their rows.
func simulateRows(r *rand.Rand, wrong func() bool) []histories.Op {
	var rows []plainRow
	var tried []json.RawMessage // rows of the adds, by the numbers that their invocations have
	now, value := 98, 1
	calls, begun := 1+r.IntN(12), 0
	ops := checkertest.Clients(r, calls, func() (string, json.RawMessage) {
		if begun++; begun == calls || r.IntN(4) == 0 {
			return "read", nil
		}
		tried = append(tried, nil)
		return "add", raw("%d", len(tried)-1)
	}, func(f string, v json.RawMessage) (json.RawMessage, bool) {
		if f == "read" {
			seen := slices.Clone(rows)
			r.Shuffle(len(seen), func(i, j int) { seen[i], seen[j] = seen[j], seen[i] })
			if r.IntN(2) == 0 || !wrong() {
				slices.SortStableFunc(seen, func(a, b plainRow) int { return a[1] - b[1] })
			}
			return histories.Encode(seen), true
		}
		now += r.IntN(3)
		row, succeeds := plainRow{value, now, r.IntN(2), r.IntN(2), r.IntN(2)}, r.IntN(4) > 0
		if wrong() {
			row[r.IntN(2)] -= 1 + r.IntN(2)
		}
		if !succeeds {
			now++
		}
		if succeeds != wrong() {
			rows, value = append(rows, row), value+1
		}
		tried[atoi(v)] = histories.Encode(row)
		return histories.Encode(row), succeeds
	})
	for i, op := range ops {
		if op.F == "add" && op.Type != ok {
			if ops[i].Value = nil; op.Type != histories.Invoke && r.IntN(3) > 0 {
				ops[i].Value = tried[atoi(op.Value)]
			}
		}
	}
	checkertest.Finish(ops, r.IntN(2*len(ops)+1))
	return ops
}

func atoi(v json.RawMessage) (n int) {
	if _, err := fmt.Sscan(string(v), &n); err != nil {
		panic(err)
	}
	return n
}

func decoded[T any](c histories.Call) T {
	v, err := histories.Decode[T](c.Complete)
	if err != nil {
		panic(err)
	}
	return v
}

// defineMonotonic judges one read. scope is the column in which rows must be equal to be
// compared, or 0.
func defineMonotonic(calls []histories.Call, read histories.Call, scope int, o *outcome) {
	rows := decoded[[]plainRow](read)
	o.stats["rows"] += len(rows)
	o.vacuous = o.vacuous && len(rows) < 2
	for i, b := range rows {
		if i > 0 && rows[i-1][1] > b[1] {
			o.report("off-order-ts", read)
		}
	}
	// Rows are out of order if two that follow each other in a scope are.
	byTime := slices.Clone(rows)
	slices.SortStableFunc(byTime, func(a, b plainRow) int { return cmp.Or(a[1]-b[1], a[0]-b[0]) })
	for column, name := range map[int]string{0: "global", 2: "node", 3: "process", 4: "table"} {
		o.stats["reorders."+name] += 0
		for i, b := range byTime {
			before := slices.DeleteFunc(slices.Clone(byTime[:i]), func(a plainRow) bool { return column != 0 && a[column] != b[column] })
			if len(before) > 0 && before[len(before)-1][0] > b[0] {
				if o.stats["reorders."+name]++; column == scope {
					o.report("off-order-value", read)
				}
			}
		}
	}
	adds := map[int][]histories.Call{} // by value
	for _, c := range where(calls, "add") {
		if c.Complete.Value != nil {
			value := decoded[plainRow](c)[0]
			adds[value] = append(adds[value], c)
		}
	}
	unnamed := slices.ContainsFunc(where(calls, "add", info), func(c histories.Call) bool { return c.Complete.Value == nil })
	for value := -2; value < 14; value++ {
		there := slices.DeleteFunc(slices.Clone(rows), func(r plainRow) bool { return r[0] != value })
		of := adds[value]
		if len(there) > 1 {
			o.report("duplicate", read)
		}
		if acked := byEnd(where(of, "add", ok)); endedBy(acked, read.Invoke.Index) > len(there) {
			o.report("lost", append(acked[:len(there)+1], read)...)
		}
		for _, r := range there {
			its := slices.DeleteFunc(slices.Clone(of), func(c histories.Call) bool { return unnamed && r[1] != decoded[plainRow](c)[1] })
			if len(its) > 0 && len(where(of, "add", fail)) == len(of) {
				o.report("revived", lastOf(its)[0], read)
				break
			}
		}
	}
}

func TestMonotonicAgreesWithDefinition(t *testing.T) {
	agree(t, declareMonotonic().Kinds, func(r *rand.Rand) subject {
		scope := []int{0, 1, 2, 3, 4}[r.IntN(5)]
		order := []string{"", "global", "node", "process", "table"}[scope]
		if scope == 1 {
			scope = 0
		}
		return subject{Checker: Monotonic(MonotonicOptions{Order: order}), simulate: simulateRows, define: func(calls []histories.Call, o *outcome) {
			reads := where(calls, "read", ok)
			o.vacuous, o.stats["acknowledged"] = true, len(where(calls, "add", ok))
			o.unread = len(reads) == 0 && o.stats["acknowledged"] > 0
			for _, read := range reads {
				if read.Complete.Final || endedBy(reads, read.Complete.Index) == len(reads)-1 {
					defineMonotonic(calls, read, scope, o)
				}
			}
		}}
	})
}
