package lawtest

import (
	"fmt"
	"slices"
)

// keys is the number of objects in workloads that have several.
const keys = 2

// lagging returns w for a guarantee that allows stale reads.
func (w workload) lagging() workload {
	w.lags = true
	return w
}

// readInTheEnd returns w with a final read at each node.
func (w workload) readInTheEnd() workload {
	w.final = w.read
	return w
}

// registers returns reads and writes of unique values. answer makes the result of either.
func registers(answer func(value any, version int) any) workload {
	return workload{
		stretch: 2,
		write: func(c *client) call {
			k := c.IntN(keys)
			return call{"write", k, c.n, func(s state) any { s.add(k, c.n); return answer(c.n, len(s[k])) }}
		},
		read: func(c *client) call {
			k := c.IntN(keys)
			return call{"read", k, nil, func(s state) any {
				if len(s[k]) == 0 {
					return nil
				}
				return answer(s.last(k), len(s[k]))
			}}
		},
	}
}

func valueAlone(value any, _ int) any           { return value }
func versionInValue(value any, version int) any { return []any{value, version} }
func versionInField(value any, version int) any {
	return annotated{value, map[string]any{"version": version}}
}

// deletedRegisters returns registers of which a quarter of the updates are deletes.
func deletedRegisters() workload {
	deletes := func(n int) bool { return n%4 == 0 }
	w := registers(func(value any, _ int) any {
		if deletes(value.(int)) {
			return nil
		}
		return value
	})
	write := w.write
	w.write = func(c *client) call {
		if !deletes(c.n) {
			return write(c)
		}
		k := c.IntN(keys)
		return call{"delete", k, nil, func(s state) any { s.add(k, c.n); return nil }}
	}
	return w
}

// casRegisters returns registers of which half of the updates are cas.
func casRegisters() workload {
	w := registers(valueAlone)
	write := w.write
	w.write = func(c *client) call {
		if c.IntN(2) == 0 {
			return write(c)
		}
		k, pair := c.IntN(keys), []int{c.n - 1 - c.IntN(4), c.n}
		return call{"cas", k, pair, func(s state) any {
			if s.last(k) != pair[0] {
				return refusal{}
			}
			s.add(k, c.n)
			return pair
		}}
	}
	return w
}

// adding returns calls of f that add a unique element.
func adding(f string) func(*client) call {
	return func(c *client) call {
		return call{f, nil, c.n, func(s state) any { s.add(0, c.n); return c.n }}
	}
}

// asking returns calls of f without an argument.
func asking(f string, do func(state) any) func(*client) call {
	return func(*client) call { return call{f: f, do: do} }
}

func allElements(s state) any { return s.list(0) }

// sequence returns a collection whose reads keep the order of the operations add.
func sequence(add string) workload {
	return workload{write: adding(add), read: asking("read", allElements)}
}

// set returns a collection whose reads have any order.
func set(add string) workload {
	return workload{write: adding(add), read: func(c *client) call {
		return call{f: "read", do: func(s state) any {
			all := s.list(0)
			c.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
			return all
		}}
	}}
}

func offsetLog() workload {
	return workload{read: asking("read", allElements), write: func(c *client) call {
		return call{"append", nil, c.n, func(s state) any { s.add(0, c.n); return []int{c.n, len(s[0]) - 1} }}
	}}
}

// counter returns a number to which the operation add adds 1. It reads as null before the first add.
func counter(add string, result func(before int) any) workload {
	return workload{
		write: func(*client) call {
			return call{add, nil, 1, func(s state) any { s.add(0, len(s[0])+1); return result(len(s[0]) - 1) }}
		},
		read: asking("read", func(s state) any { return s.last(0) }),
	}
}

// container returns a queue or stack. choose returns the index of the element that leaves.
func container(put, take string, choose func(c *client, held []int) int) workload {
	invent := asking(put, func(s state) any { s.add(0, -1); return nil }) // leaves a priority queue first
	return workload{consumes: true, invent: invent, write: adding(put), read: func(c *client) call {
		return call{f: take, do: func(s state) any {
			held := s[0]
			if len(held) == 0 {
				return nil
			}
			i := choose(c, held)
			s[0] = slices.Concat(held[:i], held[i+1:])
			return held[i]
		}}
	}}
}

func oldest(*client, []int) int           { return 0 }
func newest(_ *client, held []int) int    { return len(held) - 1 }
func least(_ *client, held []int) int     { return slices.Index(held, slices.Min(held)) }
func arbitrary(c *client, held []int) int { return c.IntN(len(held)) }

func drainedQueue() workload {
	w := container("enqueue", "dequeue", arbitrary)
	w.final = asking("drain", func(s state) any {
		defer delete(s, 0)
		return s.list(0)
	})
	return w
}

// Keys of the state of a lock. A client remembers under holders whether it is one.
const holders, grants = 0, 1

// lock returns a lock with a number of permits. If it is fenced, an acquire returns a token.
func lock(permits int, fenced bool) workload {
	return workload{owned: true, write: func(c *client) call {
		if c.memory[holders] > 0 {
			return call{f: "release", do: func(s state) any {
				c.memory[holders] = 0
				s[holders] = slices.DeleteFunc(s.list(holders), func(node int) bool { return node == c.node })
				return nil
			}}
		}
		return call{f: "acquire", do: func(s state) any {
			if len(s[holders]) >= permits {
				return refusal{}
			}
			c.memory[holders] = 1
			s.add(holders, c.node)
			s.add(grants, c.node)
			if fenced {
				return len(s[grants])
			}
			return nil
		}}
	}}
}

// fencedWrites returns clients that take a lock over, as after the end of a lease, and write with its
// token. The store refuses a write after it has granted a later token.
func fencedWrites() workload {
	return workload{write: func(c *client) call {
		token := c.memory[grants]
		if token == 0 || c.IntN(2) == 0 {
			return call{f: "acquire", do: func(s state) any {
				s.add(grants, c.node)
				c.memory[grants] = len(s[grants])
				return len(s[grants])
			}}
		}
		return call{f: "write", do: func(s state) any {
			if token < len(s[grants]) {
				return refusal{}
			}
			return token
		}}
	}}
}

// elections returns clients that make their node the leader of the next term, and ask for the leader.
func elections() workload {
	leader := func(s state) any {
		if len(s[0]) == 0 {
			return refusal{}
		}
		return map[string]any{"term": len(s[0]), "node": fmt.Sprint("n", s.last(0))}
	}
	return workload{write: func(c *client) call {
		return call{f: "leader", do: func(s state) any { s.add(0, c.node+1); return leader(s) }}
	}}
}

func uniqueIDs() workload {
	return workload{write: asking("generate", func(s state) any { s.add(0, 0); return len(s[0]) })}
}

// offsetPolls returns a log whose clients each read on from their own position. If named is true, a
// poll names that position.
func offsetPolls(named bool) workload {
	return workload{
		lags: true,
		write: func(c *client) call {
			return call{"send", nil, mop("send", 0, c.n), func(s state) any {
				s.add(0, c.n)
				return mop("send", 0, []int{2 * len(s[0]), c.n}) // offsets may have gaps
			}}
		},
		read: func(c *client) call {
			next := func(s state) [][]int {
				pairs := [][]int{}
				for ; c.memory[0] < len(s[0]); c.memory[0]++ {
					pairs = append(pairs, []int{2*c.memory[0] + 2, s[0][c.memory[0]]})
				}
				return pairs
			}
			if named {
				return call{"poll", nil, mop("poll", 0, 2*c.memory[0]+1), func(s state) any { return mop("poll", 0, next(s)) }}
			}
			return call{"poll", nil, mop("poll"), func(s state) any { return mop("poll", map[int]any{0: next(s)}) }}
		},
	}
}

// repeatedPolls returns a log whose polls begin a little before the client's position.
func repeatedPolls() workload {
	w := offsetPolls(true)
	poll := w.read
	w.read = func(c *client) call {
		c.memory[0] = max(0, c.memory[0]-2)
		return poll(c)
	}
	return w
}

func watches() workload {
	return workload{
		lags: true,
		write: func(c *client) call {
			return call{"write", 0, c.n, func(s state) any { s.add(0, c.n); return len(s[0]) }}
		},
		read: func(c *client) call {
			return call{"watch", 0, map[string]int{"after": c.memory[0]}, func(s state) any {
				events := []map[string]int{}
				for ; c.memory[0] < len(s[0]); c.memory[0]++ {
					events = append(events, map[string]int{"revision": c.memory[0] + 1, "value": s[0][c.memory[0]]})
				}
				return events
			}}
		},
	}
}

// prefixWatches writes, deletes and compacts two keys, and follows both in one watch. The number of
// a call decides its key, and whether it deletes.
func prefixWatches() workload {
	changeOf := func(n int) (f, key string, value any) {
		key = []string{"k0", "k1"}[n%2]
		if n%3 == 0 {
			return "delete", key, nil
		}
		return "write", key, n
	}
	return workload{
		lags: true,
		write: func(c *client) call {
			if before := c.memory[0]; c.n%11 == 0 {
				return call{"compact-before", nil, before, func(state) any { return before }}
			}
			f, key, value := changeOf(c.n)
			return call{f, key, value, func(s state) any { s.add(0, c.n); return len(s[0]) }}
		},
		read: func(c *client) call {
			return call{"watch", nil, map[string]any{"after": c.memory[0], "prefix": "k"}, func(s state) any {
				events := []map[string]any{}
				for ; c.memory[0] < len(s[0]); c.memory[0]++ {
					_, key, value := changeOf(s[0][c.memory[0]])
					events = append(events, map[string]any{"key": key, "revision": c.memory[0] + 1, "value": value})
				}
				return events
			}}
		},
	}
}
