package classic

import (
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
		o.count("off-order-ts", i > 0 && rows[i-1][1] > b[1])
		if slices.ContainsFunc(rows, func(a plainRow) bool { return a[1] < b[1] && a[0] > b[0] && (scope == 0 || a[scope] == b[scope]) }) {
			o.kinds["off-order-value"] = 1
		}
	}
	for value := -2; value < 14; value++ {
		there := slices.DeleteFunc(slices.Clone(rows), func(r plainRow) bool { return r[0] != value })
		of := slices.DeleteFunc(where(calls, "add"), func(c histories.Call) bool { return c.Complete.Value == nil || decoded[plainRow](c)[0] != value })
		unnamed := slices.ContainsFunc(where(calls, "add", info), func(c histories.Call) bool { return c.Complete.Value == nil })
		o.count("duplicate", len(there) > 1)
		o.count("lost", endedBy(where(of, "add", ok), read.Invoke.Index) > len(there))
		failed := where(of, "add", fail)
		o.count("revived", len(there) > 0 && len(failed) == len(of) && slices.ContainsFunc(failed, func(c histories.Call) bool {
			return !unnamed || slices.ContainsFunc(there, func(r plainRow) bool { return r[1] == decoded[plainRow](c)[1] })
		}))
	}
}

func TestMonotonicAgreesWithDefinition(t *testing.T) {
	agree(t, declareMonotonic().Kinds, func(r *rand.Rand) subject {
		scope := []int{0, 1, 2, 3, 4}[r.IntN(5)]
		order := []string{"", "global", "node", "process", "table"}[scope]
		if scope == 1 {
			scope = 0
		}
		return subject{Checker: Monotonic(MonotonicOptions{Order: order}), simulate: simulateRows, atLeast: "off-order-value", define: func(calls []histories.Call, o *outcome) {
			reads := where(calls, "read", ok)
			o.vacuous, o.stats["acknowledged"] = true, len(where(calls, "add", ok))
			for _, read := range reads {
				if read.Complete.Final || endedBy(reads, read.Complete.Index) == len(reads)-1 {
					defineMonotonic(calls, read, scope, o)
				}
			}
		}}
	})
}
