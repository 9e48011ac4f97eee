package kit

import (
	"cmp"
	"encoding/json"
	"slices"
	"strconv"

	"github.com/torture-harness/torture/node"
)

// Dot identifies an update by the replica that accepted it and a number. For example,
// Dot{"n1", 5} is the fifth update that n1 accepted.
type Dot struct {
	By node.ID
	N  uint64
}

// Pair returns d as histories store it, for example ["n1", 5].
func (d Dot) Pair() [2]any { return [2]any{d.By, d.N} }

// Vector is a version vector: the set of updates that a replica knows. A dot {n1, 5} in
// it stands for the updates 1 to 5 of n1. The dots are sorted by replica. Methods never
// change a Vector in place.
type Vector []Dot

func byReplica(d Dot, by node.ID) int { return cmp.Compare(d.By, by) }

// Last returns the number of the latest update in v that the given replica accepted, or 0
// if there is none.
func (v Vector) Last(by node.ID) uint64 {
	if i, ok := slices.BinarySearchFunc(v, by, byReplica); ok {
		return v[i].N
	}
	return 0
}

// Has reports whether v contains update d.
func (v Vector) Has(d Dot) bool { return d.N <= v.Last(d.By) }

// Covers reports whether v contains all updates in o.
func (v Vector) Covers(o Vector) bool {
	i := 0
	for _, d := range o {
		for i < len(v) && v[i].By != d.By {
			i++
		}
		if i == len(v) || v[i].N < d.N {
			return false
		}
	}
	return true
}

// With returns the union of v and others. A dot {n1, 5} in others also stands for the
// earlier updates of n1.
func (v Vector) With(others ...Dot) Vector {
	v = slices.Clone(v)
	for _, d := range others {
		if i, ok := slices.BinarySearchFunc(v, d.By, byReplica); !ok {
			v = slices.Insert(v, i, d)
		} else {
			v[i].N = max(v[i].N, d.N)
		}
	}
	return v
}

// Counts returns v as histories store it. For example, {"n1":5} stands for the updates 1
// to 5 of n1.
func (v Vector) Counts() json.RawMessage {
	b := []byte{'{'}
	for i, d := range v {
		if i > 0 {
			b = append(b, ',')
		}
		b = strconv.AppendQuote(b, string(d.By))
		b = strconv.AppendUint(append(b, ':'), d.N, 10)
	}
	return append(b, '}')
}
