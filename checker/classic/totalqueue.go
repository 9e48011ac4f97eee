package classic

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/initial"
	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/checker/reason"
)

// TotalQueueOptions says how often a queue may deliver an element.
type TotalQueueOptions struct {
	// ExactlyOnce, if true, forbids all duplicates. If false, it permits them all: delivery
	// is at least once. If it is nil, a client may get an element again, because it can
	// recognise it. A second client may not, because neither knows of the other.
	ExactlyOnce *bool `json:"exactly-once,omitempty"`
	// Destructive declares that a dequeue removes its element at once, without waiting for an
	// acknowledgement. Elements that dequeues of unknown outcome may have removed are then expected
	// to be missing, and do not make the verdict Unknown.
	Destructive bool `json:"destructive,omitempty"`
}

// TotalQueue returns a checker of queues that are emptied in the end, with the operations
// enqueue(v), dequeue() → v and drain() → [v, …]. It counts each element, and reports
//
//	revived        an element came out, although all its enqueues failed
//	unexpected     an element came out that no client enqueued
//	lost           an element came out less often than its enqueues succeeded
//	two-consumers  more clients got an element than there were enqueues of it; only if
//	               ExactlyOnce is nil
//	duplicated     an element came out more often than it was enqueued; permitted unless
//	               ExactlyOnce is true
//
// The verdict is Unknown if elements are missing that need not be lost. A dequeue of
// unknown outcome may have removed one, and such a drain all. An element may still be in
// the queue if its enqueue had not ended when the last drain began. So a history without a
// finished drain proves no loss. Dequeues that are marked as final count as a drain once they
// have found the queue empty at each node, unless the history was cut short.
//
// Jepsen's checker accepts revived elements, calls every missing element lost, and throws an exception for
// a drain of unknown outcome.
func TotalQueue(o TotalQueueOptions) checker.Checker { return totalQueueFrom(o, initial.Option{}) }

// totalQueueFlags are the options of the checker total-queue, as --option names them.
type totalQueueFlags struct {
	TotalQueueOptions
	initial.Option
}

// takes are the operations that show what a queue holds.
var takes = spread.Reads("dequeue", "drain")

func totalQueueFrom(o TotalQueueOptions, init initial.Option) checker.Checker {
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		t := totalQueue{check: begin(ctx, declareTotalQueue(), h).from(init), TotalQueueOptions: o}
		if o.ExactlyOnce == nil || !*o.ExactlyOnce {
			t.Permit("duplicated")
		}
		if err := t.objects(t.judge, queueOperations...); err != nil {
			return t.Unknown(err)
		}
		s := t.Stats
		s["attempts"], s["acknowledged"], s["dequeued"], s["recovered"] = t.attempts, t.acknowledged, t.dequeued, t.recovered
		s["missing"], s["duplicated"], s["unexpected"] = t.missing, t.duplicated, t.unexpected
		t.Skipped(reason.QueueOrder)
		if !takes.Answered(h) {
			t.Vacuous("no dequeue or drain succeeded")
			return t.Result()
		}
		t.Undecided(t.doubt)
		spread.SplitQueue(h, "enqueue", "dequeue").Report(t)
		if t.acknowledged+t.dequeued == 0 {
			t.Vacuous("no enqueue succeeded, and no element was dequeued")
		}
		return t.Result()
	})
}

func declareTotalQueue() checker.Declaration {
	return checker.Declaration{
		Name:  "total-queue",
		Doc:   "every element enqueued comes out, and no other: enqueue v, dequeue → v, drain → [v, …]",
		Kinds: kinds.Names("total-queue"),
		Looks: "how often each element was enqueued and dequeued",
		New:   checker.Bind(func(o totalQueueFlags) checker.Checker { return totalQueueFrom(o.TotalQueueOptions, o.Option) }),
		Options: map[string]string{
			"init":         initialElements,
			"destructive":  "a dequeue removes its element at once, so one of unknown outcome explains a missing element",
			"exactly-once": "true forbids duplicates, false permits them; without it, only the same client may get an element again",
		},
		Example: "--option exactly-once=false",
	}
}

type totalQueue struct {
	*check
	TotalQueueOptions
	attempts, acknowledged, dequeued, recovered, missing, duplicated, unexpected int

	doubt string // why the first queue with missing elements has no verdict
}

// shortfall is an element that came out less often than it had to.
type shortfall struct {
	name string
	due  []int // completions of the enqueues that the last drain had to reflect
	out  []int
}

func (t *totalQueue) judge(calls []histories.Span) error {
	q, err := t.readQueue(calls)
	if err != nil {
		return err
	}
	if q.drains == 0 {
		t.readFinalDequeues(q, calls)
	} else if node := t.undrainedNode(calls); node != "" {
		q.drain, q.undrained = histories.Span{}, "no drain succeeded at "+node
	}
	emptied := none // elements enqueued before this op had to come out
	if q.drain.Outcome == histories.OK {
		emptied = q.drain.Begin
	}
	var short []shortfall
	var missing []string
	var due []int
	for id, e := range q.elements {
		acknowledged := 0
		due = due[:0]
		for _, s := range e.in {
			if s.Outcome == histories.OK {
				if acknowledged++; s.End < emptied {
					due = append(due, s.End)
				}
			}
		}
		t.attempts, t.acknowledged, t.dequeued = t.attempts+e.attempts, t.acknowledged+acknowledged, t.dequeued+len(e.out)
		t.recovered += max(0, min(len(e.out), len(e.in))-acknowledged)
		if len(e.out) > len(e.in) {
			t.surplus(q.Texts[id], e)
		}
		if len(e.out) < acknowledged {
			t.missing += acknowledged - len(e.out)
			missing = append(missing, q.Texts[id])
		}
		if len(e.out) < len(due) {
			short = append(short, shortfall{q.Texts[id], sorted(due), e.out})
		}
	}
	switch {
	case len(missing) == 0 || t.lost(q, short):
	case t.Destructive && q.unknownDrain == none && len(short) == len(missing):
		t.Skipped(display.Object(t.Key) + "whether " + plural.Count(len(missing), "element") + " got lost: dequeues of unknown outcome may have removed them")
	default:
		t.doubt = cmp.Or(t.doubt, display.Object(t.Key)+"possibly lost: "+some(missing)+"; "+q.excuse(len(short) > 0))
	}
	return nil
}

// surplus reports an element that came out more often than it was enqueued.
func (t *totalQueue) surplus(name string, e element) {
	n := len(e.in)
	if n == 0 {
		if t.unexpected += len(e.out); e.failed != none {
			t.Reportf("revived", []int{e.failed, e.out[0]}, t.Only(name), "op %d dequeued %s, but its enqueue failed (op %d)", e.out[0], name, e.failed)
		} else {
			t.Reportf("unexpected", []int{e.out[0]}, t.Only(name), "op %d dequeued %s, which nobody enqueued", e.out[0], name)
		}
		return
	}
	t.duplicated += len(e.out) - n
	t.Reportf("duplicated", sorted(opsOf(e.in), e.out[:n+1]), t.Only(name), "%s was enqueued %s, but had come out %s with op %d", name, times(n), times(n+1), e.out[n])
	if t.ExactlyOnce != nil {
		return
	}
	var firsts []int // of each client
	seen := map[histories.Process]bool{}
	for _, out := range e.out {
		if p := t.h.Process(out); !seen[p] {
			seen[p], firsts = true, append(firsts, out)
		}
	}
	if len(firsts) > n {
		t.Reportf("two-consumers", sorted(opsOf(e.in), firsts[:n+1]), t.Only(name),
			"%s was enqueued %s, but op %d gave it to another client than op %d did (--option exactly-once=false permits that)", name, times(n), firsts[n], firsts[n-1])
	}
}

// lost reports the elements that are certainly lost. The result is false if there are none.
func (t *totalQueue) lost(q *queue, short []shortfall) bool {
	if q.unknownDrain != none || q.drain.Outcome != histories.OK {
		return false
	}
	drain := []int{q.drain.End}
	byDequeues := t.h.F(q.drain.End) == "dequeue"
	end := fmt.Sprintf("although op %d drained the queue", q.drain.End)
	if byDequeues {
		end = fmt.Sprintf("although op %d found the queue empty in the end", q.drain.End)
	}
	if len(q.unknown) == 0 {
		for _, s := range short {
			if n := len(s.out); s.due[n] == initial.Op {
				t.Reportf("lost", sorted([]int{q.last}, s.out, drain), t.Only(s.name).With(fact.AtEnd.Holds()),
					"%s is an initial element, but it did not come out, %s", s.name, end)
			} else if n == 0 {
				t.Reportf("lost", sorted(s.due[:1], drain), t.Only(s.name).With(fact.AtEnd.Holds()),
					"op %d enqueued %s, but it did not come out, %s", s.due[0], s.name, end)
			} else {
				t.Reportf("lost", sorted(s.due[:n+1], s.out, drain), t.Only(s.name).With(fact.AtEnd.Holds()),
					"op %d enqueued %s again, but it came out only %s, %s", s.due[n], s.name, times(n), end)
			}
		}
		return len(short) > 0
	}
	// Nobody can tell which elements are lost. One more than the unknown dequeues proves that some are.
	var ops []int
	var names []string
	isShort := map[string]bool{}
	count := 0
	for _, s := range short {
		n := min(len(s.due)-len(s.out), len(q.unknown)+1-count)
		ops, names, isShort[s.name] = append(append(ops, s.due[:len(s.out)+n]...), s.out...), append(names, s.name), true
		if count += n; count > len(q.unknown) {
			if byDequeues { // a run tells the whole loss, and not only the part that proves it
				for _, other := range short[len(names):] {
					names, count = append(names, other.name), count+len(other.due)-len(other.out)
				}
			}
			t.Reportf("lost", sorted(ops, q.unknown, drain), t.Keep(func(_ int, e []byte) bool { return isShort[string(e)] }).With(fact.AtEnd.Holds()),
				"%d enqueued elements (%s) did not come out, %s; dequeues of unknown outcome, such as op %d, explain at most %d", count, some(names), end, q.unknown[0], len(q.unknown))
			return true
		}
	}
	return false
}

// excuse returns why missing elements need not be lost. due reports whether some of them
// were enqueued before the last drain.
func (q *queue) excuse(due bool) string {
	switch {
	case q.unknownDrain != none:
		return fmt.Sprintf("op %d, a drain of unknown outcome, may have removed them", q.unknownDrain)
	case q.undrained != "":
		return q.undrained + ", so they may still be in the queue"
	case due:
		return fmt.Sprintf("dequeues of unknown outcome, such as op %d, may have removed them", q.unknown[0])
	}
	return "no successful drain began after their enqueues, so they may still be in the queue"
}

// some returns the first few of a list of values, for a sentence.
func some(values []string) string {
	const most = 8
	if len(values) > most {
		return fmt.Sprintf("%s and %d more", strings.Join(values[:most], ", "), len(values)-most)
	}
	return strings.Join(values, ", ")
}

func times(n int) string {
	if n == 1 {
		return "once"
	}
	return fmt.Sprintf("%d times", n)
}
