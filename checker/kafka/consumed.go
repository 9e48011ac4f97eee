package kafka

import (
	"fmt"

	"github.com/torture-harness/torture/histories"
)

// membership is what decides whether the polls of a client consume their messages.
type membership struct {
	subscription int32 // the subscribe that is in force, or none
	rewound      bool  // the consumer went back to the beginning on purpose
}

// after returns the membership after call n, which may have replaced the keys or the client.
func (before membership) after(n int32, c *call) membership {
	switch c.verb {
	case subscribe:
		return membership{n, c.seeks}
	case assign:
		return membership{none, before.rewound || c.seeks}
	}
	return membership{subscription: none}
}

// judgeConsumed reports messages that two committed transactions consumed, if ExactlyOnce is set.
//
// A txn consumes what it polls. So does a poll of a subscriber, since Jepsen gives that name to
// a transaction without sends. Final polls and polls after a rewind only inspect the log.
func (a *analysis) judgeConsumed() {
	if !a.ExactlyOnce {
		return
	}
	type consumption struct {
		item         int32 // by which the first transaction polled the message
		subscription int32 // the subscribe that makes its call a transaction, or none
		reported     bool
	}
	consumers := make([]membership, a.clients)
	for n := range consumers {
		consumers[n].subscription = none
	}
	consumed := map[int32]consumption{}
	for n := range a.calls {
		c := &a.calls[n]
		by := consumers[c.client]
		if c.verb != transact && c.outcome != histories.Fail {
			consumers[c.client] = by.after(int32(n), c)
		}
		if isTxn := a.h.F(int(c.begin)) == "txn"; isTxn {
			by.subscription = none
		} else if by.subscription == none {
			continue
		}
		if !c.committed() || by.rewound || a.h.Final(int(c.op)) {
			continue
		}
		for i := c.items.from; i < c.items.to; i++ {
			it := a.items[i]
			switch first, again := consumed[it.message]; {
			case it.send:
			case !again:
				consumed[it.message] = consumption{item: i, subscription: by.subscription}
			case !first.reported && a.items[first.item].call != it.call:
				first.reported = true
				consumed[it.message] = first
				a.reportConsumed([2]int32{first.item, i}, [2]int32{first.subscription, by.subscription})
			}
		}
	}
	a.Looked("messages that two transactions consumed")
	if len(consumed) == 0 {
		a.Vacuous("exactly-once is set, but no committed transaction polled a message")
	}
}

// reportConsumed reports two polls of one message. Each of the subscriptions is a call, or none.
func (a *analysis) reportConsumed(polls, subscriptions [2]int32) {
	w := a.witness(polls[:]...)
	for n, i := range polls {
		a.addProof(&w, a.items[i].call)
		if subscriptions[n] != none {
			w.calls = append(w.calls, subscriptions[n])
		}
	}
	a.report("consumed-twice", a.items[polls[0]].key, w, func() string {
		return fmt.Sprintf("%s, and so did op %d, although both transactions committed", a.tell(polls[0]), a.calls[a.items[polls[1]].call].op)
	})
}
