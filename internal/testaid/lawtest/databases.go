package lawtest

import (
	"fmt"
	"slices"
)

// mop returns a transaction of one micro-operation.
func mop(parts ...any) [][]any { return [][]any{parts} }

// reading returns a transaction that reads two keys, from first on.
func reading(f string, first int, value func(s state, key int) any) call {
	return call{f, nil, [][]any{{"r", first, nil}, {"r", first + 1, nil}}, func(s state) any {
		return [][]any{{"r", first, value(s, first)}, {"r", first + 1, value(s, first+1)}}
	}}
}

// transactions returns transactions that apply the micro-operation write to one key, or read two.
func transactions(write string, value func(s state, key int) any) workload {
	return workload{
		stretch: 2,
		write: func(c *client) call {
			k := c.IntN(keys)
			return call{"txn", nil, mop(write, k, c.n), func(s state) any { s.add(k, c.n); return mop(write, k, c.n) }}
		},
		read: func(*client) call { return reading("txn", 0, value) },
	}
}

// recent returns the number of one of the latest calls.
func (c *client) recent() int { return max(0, c.n%(10*calls)-c.IntN(10)) }

// forks returns writes of the register with the call's number, and reads of recent pairs.
func forks() workload {
	write := func(k int) call {
		return call{"write", nil, mop("w", k, 1), func(s state) any { s.add(k, 1); return mop("w", k, 1) }}
	}
	return workload{
		lags:    true,
		stretch: 4,
		write:   func(c *client) call { return write(c.n) },
		invent:  func(c *client) call { return write(c.recent()) },
		read:    func(c *client) call { return reading("read", c.recent()/2*2, state.last) },
	}
}

// subkeys returns writes of the key with the call's number, and reads of recent keys.
func subkeys() workload {
	write := func(k int) call {
		return call{"write", nil, k, func(s state) any { s.add(k, 1); return k }}
	}
	return workload{
		lags:    true,
		stretch: 4,
		write:   func(c *client) call { return write(c.n) },
		invent:  func(c *client) call { return write(c.recent()) },
		read: func(c *client) call {
			k := c.recent()
			return call{"read", nil, k, func(s state) any {
				if len(s[k]) == 0 {
					return []any{k, []any{nil, nil}}
				}
				return []any{k, []string{fmt.Sprint(k, "_1"), fmt.Sprint(k, "_0")}}
			}}
		},
	}
}

func bank() workload {
	const accounts, opening = 3, 1000
	return workload{
		lags: true,
		write: func(c *client) call {
			from, amount := c.IntN(accounts), 1+c.IntN(5)
			transfer := map[string]int{"from": from, "to": (from + 1) % accounts, "amount": amount}
			return call{"transfer", nil, transfer, func(s state) any {
				s.add(from, -amount)
				s.add(transfer["to"], amount)
				return transfer
			}}
		},
		invent: adding("deposit"),
		read: asking("read", func(s state) any {
			balances := map[int]int{}
			for account := range accounts {
				balances[account] = opening
				for _, amount := range s[account] {
					balances[account] += amount
				}
			}
			return balances
		}),
	}
}

// growingKeys returns increments of one key, and reads of all.
func growingKeys() workload {
	return workload{
		write: func(c *client) call {
			k := c.IntN(keys)
			return call{"inc", nil, []int{k}, func(s state) any { s.add(k, 0); return map[int]int{k: len(s[k])} }}
		},
		read: asking("read", func(s state) any { return map[int]int{0: len(s[0]), 1: len(s[1])} }),
	}
}

// inserts returns transactions that insert a row if its key has none. Three contend for each key.
func inserts() workload {
	return workload{write: func(c *client) call {
		k := c.n / 3
		row := []any{k, []any{c.n, nil}}
		return call{"insert", nil, row, func(s state) any {
			if len(s[k]) > 0 {
				return refusal{}
			}
			s.add(k, c.n)
			return row
		}}
	}}
}

// timestampedRows returns adds of rows with increasing values and timestamps.
func timestampedRows() workload {
	return workload{
		write: asking("add", func(s state) any { s.add(0, len(s[0])+1); return []int{len(s[0]), 10 * len(s[0])} }),
		read: asking("read", func(s state) any {
			rows := [][]int{}
			for _, value := range s[0] {
				rows = append(rows, []int{value, 10 * value})
			}
			return rows
		}),
	}
}

// linkedSessions returns a register for each client, whose writes count up.
func linkedSessions() workload {
	const written, position = 0, 1 // keys of the memory
	linked := func(c *client, value any) any {
		fields := map[string]any{"position": c.n, "link": c.memory[position]}
		if c.memory[position] == 0 {
			fields["link"] = "init"
		}
		c.memory[position] = c.n
		return annotated{value, fields}
	}
	return workload{
		write: func(c *client) call {
			c.memory[written]++
			n := c.memory[written]
			return call{"write", c.node, n, func(s state) any { s.add(c.node, n); return linked(c, n) }}
		},
		read: func(c *client) call {
			if c.memory[written] == 0 {
				return call{"read-init", c.node, nil, func(s state) any { return linked(c, slices.Max(append(s.list(c.node), 0))) }}
			}
			return call{"read", c.node, nil, func(s state) any { return linked(c, s.last(c.node)) }}
		},
	}
}

func stronglyRead() workload {
	w := set("write").lagging()
	w.final = asking("strong-read", allElements)
	return w
}
