package synth

import "github.com/torture-harness/torture/histories"

// patience is the mean number of steps for which an acquisition waits before it fails.
const patience = 64

// A mutex is a linearizable lock. A client that may hold it releases it next.
//
// After an unknown outcome the client is a new process. Without owners, that process
// releases the lock until it has an answer. With owners it cannot. Then an acquisition of
// unknown outcome never takes effect, and a release always does.
type mutex struct {
	*driver
	owned   bool
	holder  *claim
	claims  []*claim // for each client, the claim that it must release, or nil
	surplus int      // releases that may have taken effect, minus acknowledged acquisitions
}

// A claim is one attempt of a client to hold the lock.
type claim struct {
	released bool // a delayed acquisition has no effect any more
}

func newMutex(d *driver, owned bool) *mutex {
	return &mutex{driver: d, owned: owned, claims: make([]*claim, d.Clients)}
}

func (m *mutex) next(cl *client) *call {
	if m.claims[cl.id] == nil {
		return m.acquire(&m.claims[cl.id])
	}
	return m.release(&m.claims[cl.id])
}

func (m *mutex) acquire(held **claim) *call {
	mine := new(claim)
	c := &call{f: "acquire"}
	c.step = func(c *call) bool {
		switch {
		case m.holder == nil && !mine.released:
			m.holder = mine
		case m.rand.IntN(patience) == 0:
			c.refusal = "held"
		default:
			return false
		}
		return true
	}
	c.ended = func(outcome histories.Type) {
		if outcome == histories.OK {
			m.surplus--
		}
		if outcome == histories.OK || outcome == histories.Info && !m.owned {
			*held = mine
		}
	}
	if m.owned {
		c.fates = []fate{never}
	}
	return c
}

func (m *mutex) release(held **claim) *call {
	mine := *held
	c := atomic("release", nil, func(c *call) {
		if mine.released = true; m.holder == mine {
			m.holder = nil
		} else {
			c.refusal = "not held"
		}
	})
	c.ended = func(outcome histories.Type) {
		if outcome != histories.Fail {
			m.surplus++
		}
		if c.fate == answered || outcome == histories.Info && m.owned {
			*held = nil
		}
	}
	if m.owned {
		c.fates = []fate{atOnce, later}
	}
	return c
}

// plant grants the lock more often than all releases can explain.
func (m *mutex) plant(string) {
	for range m.surplus + 2 {
		m.alone(&call{f: "acquire"})
	}
}
