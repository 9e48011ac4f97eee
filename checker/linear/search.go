package linear

// diveSteps is the number of steps a call that the first depth-first search may take.
const diveSteps = 1 << 10

// narrowWidth is the width of the first breadth-first search.
const narrowWidth = 2

// search decides whether the calls of part are linearizable, within the budget of t.
//
// A short depth-first search finds an order of most valid histories. Then a narrow breadth-first
// search looks for an order with few calls of unknown outcome, and a complete one decides. If
// these exceed their share of the budget, the depth-first search has the rest.
func (m Model[S, C]) search(part []span[C], t *meter) (out outcome[S]) {
	calls, all := useful(part)
	p := newPlan(m, calls, true, t)
	exhausted := false
	t.within(min(t.left()/4, diveSteps*len(calls)), func() { out, exhausted = p.dive(t) })
	if !out.decided {
		share := t.left()
		if !exhausted {
			share -= share / 4
		}
		t.within(share, func() {
			if out = p.sweep(t, narrowWidth); !out.decided {
				out = p.sweep(t, 0)
			}
		})
	}
	if !out.decided && !exhausted {
		out, _ = p.dive(t)
	}
	if out.order != nil && all {
		m.mustVerify(part, out.order, t)
	}
	return out
}

// useful returns the calls of part that a search must consider. Of equal reads that begin before
// everything else, only the one that ends first matters. all reports whether no call was left out.
func useful[C any](part []span[C]) (calls []entry[C], all bool) {
	all = true
	early := map[any]int{} // places in calls
	every := entries(part)
	calls = every[:0]
	for i, c := range every {
		if c.begin < 0 && part[i].stale {
			if key, ok := asKey(c.call); ok {
				if k, again := early[key]; again {
					if all = false; c.end < calls[k].end {
						calls[k] = c
					}
					continue
				}
				early[key] = len(calls)
			}
		}
		calls = append(calls, c)
	}
	return calls, all
}
