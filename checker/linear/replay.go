package linear

import "strings"

// The states of collections are strings, so that the search can compare them. Each step copies
// the state, which is too slow for a linearization of a large collection. The functions here
// return steps that change one state in place, for Model.replay.

// replayQueue returns the steps of a first-in-first-out queue.
func replayQueue() func(ObjectCall) bool {
	var held []string
	return func(c ObjectCall) bool {
		element := "null"
		switch {
		case c.f == "enqueue":
			held = append(held, c.arg)
			return true
		case len(held) > 0:
			element, held = held[0], held[1:]
		}
		return c.unknown || c.result == element
	}
}

// replayStack returns the steps of a stack.
func replayStack() func(ObjectCall) bool {
	var held []string
	return func(c ObjectCall) bool {
		element := "null"
		switch {
		case c.f == "push":
			held = append(held, c.arg)
			return true
		case len(held) > 0:
			element, held = held[len(held)-1], held[:len(held)-1]
		}
		return c.unknown || c.result == element
	}
}

// replayUnordered returns the steps of an unordered queue. Dequeues of unknown outcome are owed,
// as in stepUnordered.
func replayUnordered() func(ObjectCall) bool {
	held, size, owes := map[string]int{}, 0, 0
	return func(c ObjectCall) bool {
		switch {
		case c.f == "enqueue":
			held[c.arg]++
			size++
		case c.unknown:
			owes++
		case held[c.result] > 0:
			held[c.result]--
			size--
		case c.result != "null" || size > owes:
			return false
		default:
			held, size, owes = map[string]int{}, 0, owes-size
		}
		return true
	}
}

// replaySet returns the steps of a set that has the given state.
func replaySet(state string) func(SetCall) bool {
	held := map[string]bool{}
	for e := range eachLine(state) {
		held[e] = true
	}
	return func(c SetCall) bool {
		switch {
		case c.f == "read":
			previous := ""
			for e := range eachLine(c.value) {
				if !held[e] || e == previous {
					return false
				}
				previous = e
			}
			return strings.Count(c.value, "\n") == len(held)
		case c.result != "" && c.found() != held[c.value]:
			return false
		case c.f == "add":
			held[c.value] = true
		case c.f == "remove":
			delete(held, c.value)
		}
		return true
	}
}
