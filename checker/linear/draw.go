package linear

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"hash/maphash"
	"html"
	"maps"
	"slices"

	"github.com/anishathalye/porcupine"
)

// The library porcupine draws the calls of a violation. It searches for their longest orders
// first. Its own limit is a time, so drawings would depend on the machine. Instead the number
// of steps is limited: all further steps fail, so that it soon gives up.

const (
	drawingMax   = 400     // maximum number of calls in the drawing of a violation
	drawingSteps = 1 << 17 // steps that porcupine may take to draw a violation
)

// stepper converts a Model for porcupine, a library that checks linearizability, and
// limits the number of steps.
type stepper[S comparable, C any] struct {
	m        Model[S, C]
	ctx      context.Context
	limit    int  // maximum number of steps; negative: no limit
	steps    int  // steps taken so far
	exceeded bool // the limit was exceeded, or ctx has ended: no further step is allowed
}

func (t *stepper[S, C]) model() porcupine.Model {
	return porcupine.Model{
		Init: func() any { return t.m.Init },
		Equal: func(a, b any) bool {
			if t.m.Equal == nil {
				return a == b
			}
			t.steps++
			return t.m.Equal(stateOf[S](a), stateOf[S](b))
		},
		Hash: func(state any) uint64 {
			switch {
			case t.m.Equal == nil:
				return hashOf(state)
			case t.m.Hash == nil:
				return 0
			}
			return t.m.Hash(stateOf[S](state))
		},
		Step: func(state, input, _ any) (bool, any) {
			if t.limit >= 0 {
				if t.exceeded = t.exceeded || t.steps > t.limit || t.ctx.Err() != nil; t.exceeded {
					return false, state
				}
				t.steps += 1 + t.m.size(stateOf[S](state))/256
			}
			p := input.(span[C])
			next, ok := t.m.Step(stateOf[S](state), p.call)
			if !ok && p.open() {
				return true, state // it never took effect
			}
			return ok, next
		},
		DescribeOperation: func(input, _ any) string { return t.m.describe(input.(span[C]).call) },
		// Porcupine's page takes the description of a state for HTML, that of an
		// operation for text.
		DescribeState: func(state any) string { return html.EscapeString(t.m.describeState(stateOf[S](state))) },
		DescribeOperationMetadata: func(m any) string {
			s, _ := m.(string)
			return s
		},
	}
}

// operations converts calls for porcupine. Calls of unknown outcome end after all
// others, so that they may take effect at any time.
func operations[C any](part []span[C]) []porcupine.Operation {
	last := 0
	rows := map[int]int{}
	for _, p := range part {
		last = max(last, p.begin+1)
		if !p.open() {
			last = max(last, p.end+1)
		}
		rows[int(p.process)] = 0
	}
	for row, process := range slices.Sorted(maps.Keys(rows)) {
		rows[process] = row
	}
	ops := make([]porcupine.Operation, len(part))
	for i, p := range part {
		end, meta := p.end, fmt.Sprintf("process %s, ops %d and %d", p.process, p.begin, p.end)
		if p.open() {
			end, meta = last+i, fmt.Sprintf("process %s, op %d, outcome unknown", p.process, p.begin)
		}
		ops[i] = porcupine.Operation{ClientId: rows[int(p.process)], Input: p, Call: int64(p.begin), Return: int64(end), Metadata: meta}
	}
	return ops
}

// stateOf returns a state that porcupine held. If S is an interface, the state may be nil.
func stateOf[S any](state any) S {
	s, _ := state.(S)
	return s
}

var hashSeed = maphash.MakeSeed()

// hashOf returns a hash of a value that == can compare. It differs from run to run, so no result
// may depend on it.
func hashOf(v any) uint64 { return maphash.Comparable(hashSeed, v) }

// picture returns the calls to draw for a witness: all that began before the last of its calls
// ended. If that is too much for a drawing, picture returns only calls of the witness.
func picture[C any](part []span[C], w *witness) (all []span[C]) {
	last := 0
	for _, i := range w.spans {
		last = max(last, part[i].op())
	}
	for _, s := range part {
		if s.begin > last || len(all) > drawingMax {
			break
		}
		if s.end > last {
			s.end = never
		}
		all = append(all, s)
	}
	if len(all) <= drawingMax {
		return all
	}
	return pick(part, lastOf(w.calls(), drawingMax))
}

// draw returns porcupine's HTML page of some calls. It shows the longest orders of calls
// that are possible, and where they end. The result is nil if the calls cannot be drawn.
func draw[S comparable, C any](ctx context.Context, m Model[S, C], part []span[C], limit int) []byte {
	t := &stepper[S, C]{m: m, ctx: ctx, limit: limit}
	_, info := porcupine.CheckOperationsVerbose(t.model(), operations(part), 0)
	// Porcupine lists partial orders as its maps have them.
	for _, partial := range info.PartialLinearizations() {
		slices.SortFunc(partial, func(a, b []int) int {
			return cmp.Or(cmp.Compare(len(b), len(a)), slices.Compare(a, b))
		})
	}
	unlimited := &stepper[S, C]{m: m, ctx: ctx, limit: -1}
	var page bytes.Buffer
	if porcupine.Visualize(unlimited.model(), info, &page) != nil {
		return nil // a part that cannot be drawn is still judged
	}
	return bytes.Replace(page.Bytes(), []byte("<head>"), []byte("<head>\n"+drawingPolicy), 1)
}

// drawingPolicy is the content security policy of the HTML page on which porcupine draws
// calls. The page's script may run, but has no access to the network.
const drawingPolicy = `<meta http-equiv="Content-Security-Policy" content="default-src 'none'; script-src 'unsafe-inline'; style-src 'unsafe-inline'; base-uri 'none'; form-action 'none'">`
