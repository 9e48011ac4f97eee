package crdt

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/node"
)

// One of 50 replicas is isolated for 5,000 updates. After its return, all replicas know all
// updates after about log₂ n rounds. Each receives hardly more than it lacks.
func TestOffline(t *testing.T) {
	short.Skip(t, "the traffic of 50 replicas")
	for _, kind := range []string{"pn-counter", "g-set"} {
		r := rand.New(rand.NewPCG(1, 1))
		all := make([]*replica, 50)
		for i := range all {
			all[i] = New(node.Options{Flags: map[string]string{"type": kind}}).(*replica)
		}
		update := func(i, value int) {
			m, by := all[i], node.ID(fmt.Sprint("n", i))
			d, err := m.updated(node.Request{F: "add", Value: []byte(fmt.Sprint(value))}, by, 0)
			if err != nil {
				t.Fatal(err)
			}
			m.learn(d)
		}
		messages, bytes := 0, 0
		exchange := func(a, b *replica) {
			for _, way := range [][2]*replica{{a, b}, {b, a}} {
				if from, to := way[0], way[1]; !to.Known.Covers(from.Known) {
					d := from.deltaFor(to.Known)
					messages, bytes = messages+1, bytes+len(Messages.Append(nil, d))
					to.learn(d)
				}
			}
		}
		for n := range 1000 {
			i := 1 + r.IntN(49)
			update(i, n)
			exchange(all[i], all[1+r.IntN(49)])
		}
		for n := range 5_000 {
			update(0, 1000+n)
		}
		messages, bytes = 0, 0
		rounds := 0
		for apart := true; apart; rounds++ {
			for i := range all {
				exchange(all[i], all[r.IntN(50)])
			}
			apart = false
			for _, m := range all {
				apart = apart || !m.Known.Covers(all[0].Known) || !all[0].Known.Covers(m.Known)
			}
		}
		whole := len(Messages.Append(nil, all[0].whole()))
		t.Logf("%s: %d rounds, %d messages, %d kB; a whole state has %d kB", kind, rounds, messages, bytes/1000, whole/1000)
		if rounds > 12 || messages > 10*50 || bytes > 50*(2*whole+10_000) {
			t.Errorf("%s: %d rounds, %d messages and %d bytes, for a state of %d bytes", kind, rounds, messages, bytes, whole)
		}
		for i, m := range all {
			if !slices.EqualFunc(m.after(nil), all[0].after(nil), func(a, b item) bool { return a.dot == b.dot }) {
				t.Errorf("%s: replica %d differs", kind, i)
			}
		}
	}
}
