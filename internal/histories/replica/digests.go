package replica

// A Divergence consists of two readings with different digests at one position. Both may be of one node.
type Divergence struct {
	First, Second Reading
	Agreed        int // index of the latest earlier record in which the two nodes agreed, or -1
}

// A place is a position in a stream.
type place struct {
	stream
	position uint64
}

// A pair consists of two nodes of a stream, in the order of their names.
type pair struct {
	stream
	a, b string
}

// compare compares the digest of r with all earlier ones at its position. If the system rewinds, another
// digest is no Divergence; Lags reports it if it lasts.
func (a *Account) compare(in stream, r Reading, rewinds bool) {
	at := place{in, r.Position}
	repeated, compared := false, false
	for _, earlier := range a.readings[at] {
		nodes := pair{in, min(earlier.Node, r.Node), max(earlier.Node, r.Node)}
		switch {
		case r.contradicts(earlier):
			if !rewinds {
				a.diverge(nodes, earlier, r)
			}
		case earlier.Node == r.Node:
			repeated = true
		default:
			a.agreed[nodes] = r.Op
			a.node(earlier.Node).Compared, a.node(r.Node).Compared = true, true
			compared = true
		}
	}
	if repeated {
		return
	}
	a.readings[at] = append(a.readings[at], r)
	if compared {
		a.Comparisons++
	}
}

func (a *Account) diverge(nodes pair, first, second Reading) {
	if a.diverged[nodes] {
		return
	}
	a.diverged[nodes] = true
	agreed, ok := a.agreed[nodes]
	if !ok || agreed >= first.Op {
		agreed = -1
	}
	a.Divergences = append(a.Divergences, Divergence{first, second, agreed})
}
