package sim

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
)

// crowd has clients ask n1 for something, all at once, and returns what came of it in
// some time.
func (b *bench) crowd(f string, clients int, within time.Duration) (done []histories.Op) {
	b.Helper()
	for range clients {
		b.process++
		b.Invoke(histories.Op{Process: b.process, Type: histories.Invoke, F: f, Node: "n1", Value: histories.Encode(int(b.process))})
	}
	from := len(b.log)
	b.run(within)
	for _, op := range b.log[from:] {
		if op.Process.Client() {
			done = append(done, op)
		}
	}
	return done
}

// A node does one thing at a time, in the order in which it comes, and what it syncs
// before it answers keeps the answer.
func TestServiceTime(t *testing.T) {
	b := cluster(t, 1, 1, func(c *Config) { c.Service, c.Sync, c.Timeout = 10*time.Millisecond, 30*time.Millisecond, time.Second })
	b.run(time.Second)
	began := b.Now()
	done := b.crowd("synced", 10, time.Second)
	for i, op := range done {
		want := time.Duration(i+1) * 40 * time.Millisecond // it ticks meanwhile
		if took := (op.Time - began).Duration(); op.Type != histories.OK || took < want || took > want+100*time.Millisecond {
			t.Errorf("answer %d came after %v: %s %s, want about %v", i, took, op.Type, op.Error, want)
		}
	}
	if len(done) != 10 {
		t.Errorf("got %d answers, want 10", len(done))
	}
}

// Who asks too much of a node is refused, also by one that is paused and wakes, and
// what waits when a process ends goes with it.
func TestFullInbox(t *testing.T) {
	b := cluster(t, 1, 1, func(c *Config) { c.Service, c.Timeout = time.Millisecond, 4*time.Second })
	b.run(time.Second)
	outcomes := func(ops []histories.Op) string {
		count := map[string]int{}
		for _, op := range ops {
			count[fmt.Sprintf("%s %s", op.Type, op.Error)]++
		}
		return fmt.Sprint(count)
	}
	if got, want := outcomes(b.crowd("write", inboxMax+50, 3*time.Second)), fmt.Sprintf("map[fail the node's queue is full:50 ok :%d]", inboxMax); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	from := len(b.log)
	b.crowd("write", 10, 0)
	b.inject(nemesis.Fault{ID: "k", Kind: nemesis.Stop, Targets: []string{"n1"}})
	lost := slices.DeleteFunc(slices.Clone(b.log[from:]), func(op histories.Op) bool { return op.Error != "connection reset" })
	if len(lost) < 5 {
		t.Errorf("%d requests were reset, want most of 10", len(lost))
	}
}
