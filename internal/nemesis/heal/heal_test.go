package heal

import (
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
)

const second = histories.Time(time.Second)

func TestUnconfirmedHealIsRepeated(t *testing.T) {
	for _, c := range []struct {
		failed         bool
		ifFailed, want int
	}{{false, 1, AttemptsMax}, {true, 1, 1}, {true, 2, 2}} {
		s, nodes := Injecting(), []histories.Player{{Failed: c.failed}}
		state := func(int) State { return s }
		s.Release(0)
		if due, wake := Due(0, 1, state); due != nil || wake != 0 {
			t.Fatal("a heal is planned during the injection")
		}
		s.Complete(histories.Op{F: histories.Inject, Type: histories.Info})
		for now := second; !s.Exhausted(nodes, c.ifFailed); now += 4 * second {
			if due, _ := Due(now, 1, state); len(due) != 1 {
				t.Fatalf("%+v: no attempt is due at %v", c, now)
			}
			if s.Attempt(); s.Exhausted(nodes, c.ifFailed) {
				t.Fatalf("%+v: given up during attempt %d", c, s.Attempts)
			}
			s.Complete(histories.Op{F: histories.Cure, Type: histories.Info, Time: now + 3*second})
			s.Release(now)
			if _, wake := Due(now+3*second, 1, state); wake != now+4*second {
				t.Fatalf("%+v: an attempt has ended at %v, and the next is at %v", c, now+3*second, wake)
			}
		}
		if s.Attempts != c.want {
			t.Errorf("%+v: %d attempts", c, s.Attempts)
		}
	}
}

func TestLongestOverdueComesFirst(t *testing.T) {
	states := []State{{}, {Open: true}}
	for _, at := range []histories.Time{5, 9, 3, 7} {
		s := State{Open: true}
		s.Release(at)
		states = append(states, s)
	}
	if due, wake := Due(5, len(states), func(i int) State { return states[i] }); !slices.Equal(due, []int{4, 2}) || wake != 7 {
		t.Errorf("due %v, wake %v", due, wake)
	}
}
