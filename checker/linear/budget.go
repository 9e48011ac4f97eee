package linear

import "context"

// The budget of a search is a number of configurations. A meter converts it to steps and to
// bytes, so that neither large states nor many open calls escape it.
const (
	budgetBase    = 1 << 20 // default budget for an object without calls
	budgetPerCall = 64      // what each call adds to the default budget
	kindPerCall   = 8       // the same for a search that only tells the kind of a violation, if that needed no search

	stepsPerConfig = 128 // a step takes about as long as a look into a hash table
	bytesPerConfig = 256
	bytesPerStep   = 32 // bytes that a step copies or compares

	// The memory of a default budget grows more slowly than its steps.
	bytesPerCall = 1 << 10
	bytesMin     = 1 << 20
)

// defaultBudget returns the budget for an object with n calls, if the user has set none.
func defaultBudget(n int) int { return budgetBase + budgetPerCall*n }

// meter counts the work of a search. It never reads a clock.
type meter struct {
	ctx     context.Context
	steps   int // steps taken
	limit   int // steps allowed
	room    int // bytes that the search may hold at one time
	visited int // configurations created
	poll    int // number of steps at which ctx is asked next
	ended   bool
}

// newMeter returns a meter for a search of n calls. A budget of 0 is the default.
func newMeter(ctx context.Context, budget, n int) *meter {
	if budget <= 0 {
		return &meter{ctx: ctx, limit: defaultBudget(n) * stepsPerConfig, room: budgetBase*bytesPerConfig + bytesPerCall*n}
	}
	budget = min(budget, 1<<48)
	return &meter{ctx: ctx, limit: budget * stepsPerConfig, room: max(budget*bytesPerConfig, bytesMin)}
}

// left returns the number of steps that remain.
func (t *meter) left() int { return t.limit - t.steps }

// allows reports whether a search that holds so many bytes may go on.
func (t *meter) allows(bytes int) bool {
	if t.steps >= t.poll {
		t.poll, t.ended = t.steps+1<<12, t.ctx.Err() != nil
	}
	return t.steps <= t.limit && bytes <= t.room && !t.ended
}

// within calls f while at most so many further steps are allowed.
func (t *meter) within(steps int, f func()) {
	limit := t.limit
	t.limit = min(limit, t.steps+steps)
	f()
	t.limit = limit
}
