package synth

import (
	"fmt"

	"github.com/torture-harness/torture/histories"
)

// A register is a linearizable register. Its values count from 1, and 0 stands for null.
type register struct {
	*driver
	cas    bool
	value  int
	issued int // number of fresh values so far
}

func (r *register) next(*client) *call {
	operations := 2
	if r.cas {
		operations = 3
	}
	operation := r.rand.IntN(operations)
	if operation == 0 {
		return r.read()
	}
	var expected, v int
	if r.Values > 0 {
		expected, v = 1+r.rand.IntN(r.Values), 1+r.rand.IntN(r.Values)
	} else {
		expected, v = r.value, r.fresh()
	}
	if operation == 1 || expected == 0 {
		return r.write(v)
	}
	return atomic("cas", fmt.Appendf(nil, "[%d,%d]", expected, v), func(c *call) {
		if r.value == expected {
			r.value = v
		} else {
			c.refusal = "mismatch"
		}
	})
}

// fresh returns a value that no other call writes.
func (r *register) fresh() int {
	r.issued++
	return r.Values + r.issued
}

func (r *register) write(v int) *call {
	return atomic("write", number(v), func(*call) { r.value = v })
}

func (r *register) read() *call {
	return atomic("read", nil, func(c *call) {
		if r.value != 0 {
			c.result = appendInt(c.result, r.value)
		}
	})
}

// plant uses fresh values, so no call of unknown outcome explains the anomaly.
func (r *register) plant(anomaly string) {
	a, b := r.fresh(), r.fresh()
	readA := &call{f: "read", result: number(a)}
	switch anomaly {
	case "stale-read":
		r.alone(r.write(a))
		r.alone(r.write(b))
		r.alone(readA)
		r.alone(r.read())
	case "lost-write":
		r.alone(r.write(a))
		r.pretend(histories.OK, r.write(b))
		r.alone(r.read())
	case "garbage":
		r.alone(readA)
	case "aborted-read":
		r.pretend(histories.Fail, r.write(a))
		r.alone(readA)
	case "future-read":
		r.alone(readA)
		r.alone(r.write(a))
	}
}

// A counter is a linearizable counter that clients increment by 1.
type counter struct {
	*driver
	value                  int
	attempts, acknowledged int // numbers of invoked and of acknowledged increments
}

func (n *counter) next(*client) *call {
	if n.rand.IntN(2) == 0 {
		return atomic("read", nil, func(c *call) { c.result = appendInt(c.result, n.value) })
	}
	return n.add()
}

func (n *counter) add() *call {
	n.attempts++
	return atomic("add", number(1), func(c *call) {
		if n.value++; c.fate == answered {
			n.acknowledged++
		}
	})
}

// plant reads a number beyond the bounds that calls of unknown outcome leave.
func (n *counter) plant(anomaly string) {
	n.alone(n.add())
	value := n.attempts + 1
	if anomaly == "stale-read" {
		value = n.acknowledged - 1
	}
	n.alone(&call{f: "read", result: number(value)})
}
