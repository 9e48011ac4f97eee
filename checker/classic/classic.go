// Package classic has the checkers of Jepsen's classic workloads: queues, unique ids, and
// the tests of databases for single anomalies, such as long fork.
//
// Each key of a history is an object of its own. A checker ignores operations that its
// workload does not have, and names them in Result.Unchecked.
package classic

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/initial"
	"github.com/torture-harness/torture/checker/internal/witness"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// Declarations returns the declarations of this package's checkers.
func Declarations() []checker.Declaration {
	return []checker.Declaration{declareQueue(), declareTotalQueue(), declareUniqueIDs(), declareG2(), declareLongFork(),
		declareCausalReverse(), declareCausalRegister(), declareMonotonic(), declareSubkeys(), declareDirtyReads()}
}

// check is the state that all checkers have while they judge a history.
type check struct {
	*witness.Findings
	ctx   context.Context
	h     histories.History
	steps int
	init  initial.Values
	key   []byte // of the current object
}

func begin(ctx context.Context, d checker.Declaration, h histories.History) *check {
	return &check{Findings: witness.Find(ctx, d, h), ctx: ctx, h: h}
}

// from sets the initial values of the objects, and returns c.
func (c *check) from(o initial.Option) *check {
	c.init = o.Init
	return c
}

const initialElements = "the initial elements: a list, or an object with a list for each key"

// withoutInitial returns a function that passes to yield all values but the initial elements of
// the current object.
func (c *check) withoutInitial(yield func(value []byte)) func([]byte) {
	elements := c.init.Elements(c.key)
	if len(elements) == 0 {
		return yield
	}
	isInitial := map[string]bool{}
	for _, e := range elements {
		isInitial[string(e)] = true
	}
	return func(value []byte) {
		if !isInitial[string(value)] {
			yield(value)
		}
	}
}

// interrupted returns the error of the context. It looks at the context only now and
// then, so a loop can call it for every op.
func (c *check) interrupted() error {
	if c.steps++; c.steps%1024 != 1 {
		return nil
	}
	return c.ctx.Err()
}

// objects calls judge with the calls on each key, in the order of their invocations. It
// leaves out calls of other operations than fs. It stops at the first error.
func (c *check) objects(judge func(calls []histories.Span) error, fs ...string) error {
	h := c.h
	others := map[string]bool{}
	next := make([]int, len(h.Keys())+2) // by KeyID + 1: where the key's next call belongs
	for s := range h.Spans() {
		if err := c.interrupted(); err != nil {
			return err
		}
		if f := h.F(s.Begin); slices.Contains(fs, f) {
			next[c.keyID(s)+2]++
		} else {
			others[f] = true
		}
	}
	if len(others) > 0 {
		c.Skipped("operations other than " + strings.Join(fs, ", ") + ": " + strings.Join(slices.Sorted(maps.Keys(others)), ", "))
	}
	for k := 1; k < len(next); k++ {
		next[k] += next[k-1]
	}
	calls := make([]histories.Span, next[len(next)-1])
	for s := range h.Spans() {
		if slices.Contains(fs, h.F(s.Begin)) {
			k := c.keyID(s) + 1
			calls[next[k]] = s
			next[k]++
		}
	}
	from := 0
	for _, to := range next {
		if to == from {
			continue
		}
		c.key = h.Key(witness.Op(calls[from]))
		c.Key = display.Name(string(c.key))
		if err := judge(calls[from:to]); err != nil {
			return err
		}
		from = to
	}
	return c.ctx.Err()
}

// keyID returns the key of a call as History.KeyID does. A completion inherits the key of
// its invocation, but may also be the only one that has it.
func (c *check) keyID(s histories.Span) int { return c.h.KeyID(witness.Op(s)) }

// malformed returns the error for an op whose value is not what the workload has.
func (c *check) malformed(op int, want string) error {
	return fmt.Errorf("op %d (%s): value %.80s: want %s", op, c.h.F(op), jsontext.Text(c.h.Value(op)), want)
}

// argument returns the value with which a call was invoked. Some clients choose the value
// later, so that only the completion has it.
func (c *check) argument(s histories.Span) ([]byte, error) {
	if v := c.h.Value(s.Begin); v != nil {
		return v, nil
	}
	if s.Outcome == histories.OK && c.h.Value(s.End) != nil {
		return c.h.Value(s.End), nil
	}
	return nil, c.malformed(s.Begin, "a value other than null")
}

// elements calls yield with each element of the list that an op returned. null is the
// empty list.
func (c *check) elements(op int, yield func([]byte)) error {
	if v := c.h.Value(op); v != nil && !jsontext.Elements(v, yield) {
		return c.malformed(op, "a list")
	}
	return nil
}

// never is later than every op.
const never = histories.Never

// none stands in the place of an op that does not exist.
const none = -1
