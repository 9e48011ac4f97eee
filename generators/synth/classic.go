package synth

import "fmt"

// A drainedQueue is a queue whose history ends with a call that takes all its values.
type drainedQueue struct{ collection }

func (q *drainedQueue) finish() {
	var text []byte
	for _, v := range q.items {
		text = appendElement(text, v)
	}
	q.alone(&call{f: "drain", result: bracketed(text), final: true})
}

// An idSource hands out consecutive numbers.
type idSource struct {
	*driver
	last int
}

func (s *idSource) next(*client) *call {
	return atomic("generate", nil, func(c *call) {
		s.last++
		c.result = appendInt(c.result, s.last)
	})
}

func (s *idSource) plant(string) {
	s.alone(s.next(nil))
	s.alone(&call{f: "generate", result: number(s.last)})
}

// A bank executes transfers serially, and refuses those that would overdraw an account.
type bank struct {
	*driver
	balances [8]int
}

func newBank(d *driver) *bank {
	return &bank{d, [...]int{13, 13, 13, 13, 12, 12, 12, 12}}
}

func (b *bank) next(*client) *call {
	if b.rand.IntN(2) == 0 {
		return b.read()
	}
	n := len(b.balances)
	from, amount := b.rand.IntN(n), 1+b.rand.IntN(5)
	to := (from + 1 + b.rand.IntN(n-1)) % n
	return atomic("transfer", fmt.Appendf(nil, `{"from":%d,"to":%d,"amount":%d}`, from, to, amount), func(c *call) {
		if b.balances[from] < amount {
			c.refusal = "insufficient funds"
			return
		}
		b.balances[from] -= amount
		b.balances[to] += amount
	})
}

func (b *bank) read() *call {
	return atomic("read", nil, func(c *call) {
		opening := byte('{')
		for account, balance := range b.balances {
			c.result = appendInt(append(appendInt(append(c.result, opening, '"'), account), `":`...), balance)
			opening = ','
		}
		c.result = append(c.result, '}')
	})
}

// plant shows one read of wrong balances.
func (b *bank) plant(anomaly string) {
	wrong := *b
	if wrong.balances[0]++; anomaly == "negative-value" {
		wrong.balances[0] += wrong.balances[1]
		wrong.balances[1] = -1
	}
	b.alone(wrong.read())
}

// A pairStore executes the workload long-fork serially. Clients write 1 to each key once,
// and read the keys in pairs: 0 and 1, 2 and 3, and so on.
type pairStore struct {
	*driver
	written []bool // by key
}

func (s *pairStore) next(*client) *call {
	if s.rand.IntN(3) == 0 {
		return s.write()
	}
	// Reads go to the keys whose writes are likely to be in progress.
	first := max(0, len(s.written)-1-s.rand.IntN(1+s.Clients/4)) &^ 1
	return atomic("read", pair(nil, first, false, false), func(c *call) {
		has := func(key int) bool { return key < len(s.written) && s.written[key] }
		c.result = pair(c.result, first, has(first), has(first+1))
	})
}

func (s *pairStore) write() *call {
	key := len(s.written)
	s.written = append(s.written, false)
	return atomic("write", append(openMop(nil, "w", key), "1]]"...), func(*call) { s.written[key] = true })
}

// pair appends to an empty dst a read of the keys from first on.
func pair(dst []byte, first int, written ...bool) []byte {
	for i, w := range written {
		if dst = openMop(dst, "r", first+i); w {
			dst = append(dst, "1]"...)
		} else {
			dst = append(dst, "null]"...)
		}
	}
	return append(dst, ']')
}

func (s *pairStore) plant(string) {
	if len(s.written)%2 == 1 {
		s.alone(s.write())
	}
	first := len(s.written)
	s.alone(s.write())
	s.alone(s.write())
	for _, w := range []bool{true, false} {
		s.alone(&call{f: "read", arg: pair(nil, first, false, false), result: pair(nil, first, w, !w)})
	}
}
