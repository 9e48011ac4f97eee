package linear

import (
	"encoding/json"
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// container describes a queue or stack. Its state is the JSON text of the elements, each
// followed by a newline.
type container struct {
	name        string // name of the model
	noun        string // "queue" or "stack"
	put, take   string // names of the operations, such as push and pop
	given, took string // their past tenses

	// step is the model's Step.
	step func(s string, c ObjectCall) (string, bool)
	// replay is the Model.replay of an empty container; it is needed with decide.
	replay func() func(ObjectCall) bool
	// decide is the polynomial algorithm for distinct elements.
	decide func(c *contents) (d decision, fits bool)
}

// model returns the model of the container after the elements of init were put in.
func (k container) model(init []string) Model[string, ObjectCall] {
	m := Model[string, ObjectCall]{
		Name:          k.name,
		Decode:        decodeObject(k.name, k.put, k.take),
		Step:          k.step,
		Describe:      ObjectCall.String,
		DescribeState: describeLines,
		queries:       spread.Reads(k.take),
		stalled:       func(h histories.History) spread.Finding { return spread.SplitQueue(h, k.put, k.take) },
		guessInit:     func(part []span[ObjectCall]) json.RawMessage { return list(neverPut(part, k.put)) },
		withInit: func(raw json.RawMessage) (Model[string, ObjectCall], error) {
			var held []string
			if !jsontext.Elements(raw, func(e []byte) { held = append(held, jsontext.Text(e)) }) {
				return k.model(init), fmt.Errorf("init %s: want the elements of a %s, oldest first, such as [1,2]", raw, k.noun)
			}
			return k.model(held), nil
		},
		evident: func(part []span[ObjectCall]) *witness { return k.overdrawn(part, init) },
		values: &values[ObjectCall]{
			initial: append([]string{"null"}, init...),
			finds: func(to []string, c ObjectCall) []string {
				if c.f == k.take {
					to = append(to, c.result)
				}
				return to
			},
			writes: func(to []string, c ObjectCall) []string {
				if c.f == k.put {
					to = append(to, c.arg)
				}
				return to
			},
		},
	}
	for _, e := range init {
		m.Init, _ = k.step(m.Init, ObjectCall{f: k.put, arg: e})
	}
	if k.decide != nil {
		m.replay = func() func(ObjectCall) bool {
			step := k.replay()
			for _, e := range init {
				step(ObjectCall{f: k.put, arg: e})
			}
			return step
		}
		m.fast = func(part []span[ObjectCall]) (decision, bool) {
			c := &contents{container: k, part: part}
			if d, fits := c.match(init); !fits || d.found != nil {
				return d, fits
			}
			return k.decide(c)
		}
	}
	return m
}

// neverPut returns the elements that were taken but never put, in the order in which their
// takes began.
func neverPut(part []span[ObjectCall], put string) (all []string) {
	there := map[string]bool{"null": true}
	for _, s := range part {
		if s.call.f == put {
			there[s.call.arg] = true
		}
	}
	for _, s := range part {
		if c := s.call; c.f != put && !c.unknown && !there[c.result] {
			all = append(all, c.result)
		}
	}
	return all
}

// describeLines returns a text for a state that has an element in each line: "[1 2]".
func describeLines(s string) string {
	return "[" + strings.ReplaceAll(strings.TrimSuffix(s, "\n"), "\n", " ") + "]"
}

// joinLines returns the state that has the given elements.
func joinLines(elements []string) string {
	if len(elements) == 0 {
		return ""
	}
	return strings.Join(elements, "\n") + "\n"
}

// eachLine returns the elements of a state.
func eachLine(s string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for line := range strings.Lines(s) {
			if !yield(line[:len(line)-1]) {
				return
			}
		}
	}
}

// findLine returns where an element is in a state whose lines are sorted by compare, or
// where it belongs.
func findLine(s, element string, compare func(a, b string) int) (at int, found bool) {
	for end := len(s); at < end; {
		from := at + strings.LastIndexByte(s[at:(at+end)/2], '\n') + 1
		line, _, _ := strings.Cut(s[from:], "\n")
		switch c := compare(line, element); {
		case c == 0:
			return from, true
		case c < 0:
			at = from + len(line) + 1
		default:
			end = from
		}
	}
	return at, false
}

// reversed returns all in reverse order. It reuses the memory of all.
func reversed[T any](all []T) []T {
	slices.Reverse(all)
	return all
}
