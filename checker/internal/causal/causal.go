// Package causal has the logical clocks of replicated data: dots, version vectors and
// timestamps. They show which earlier updates the client of an update had seen.
package causal

import (
	"cmp"
	"encoding/json"

	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// Dot identifies an update as the N-th that a replica accepted. If N is 0, the dot is
// unknown.
type Dot struct {
	Replica int32 // number that the type Replicas gave to the replica
	N       int64
}

// Compare orders dots by replica, and those of one replica by N.
func (d Dot) Compare(o Dot) int {
	return cmp.Or(cmp.Compare(d.Replica, o.Replica), cmp.Compare(d.N, o.N))
}

// Vector returns the version vector that covers d and all earlier updates of its replica.
// Element i of the vector belongs to replica number i.
func (d Dot) Vector() []int64 {
	vector := make([]int64, d.Replica+1)
	vector[d.Replica] = d.N
	return vector
}

// Stamp is the timestamp of an update. The zero Stamp means that there is none.
type Stamp struct {
	Time int64
	Node string
}

// Compare orders timestamps by time, and equal times by node.
func (s Stamp) Compare(o Stamp) int {
	return cmp.Or(cmp.Compare(s.Time, o.Time), cmp.Compare(s.Node, o.Node))
}

// ReadStamp parses a timestamp [time, node].
func ReadStamp(raw json.RawMessage) (s Stamp, ok bool) {
	part, parts := jsontext.Parts(raw)
	s.Time, ok = jsontext.Integer(part[0])
	s.Node = display.Name(jsontext.Text(part[1]))
	return s, ok && parts == 2
}

// Replicas gives a small number to each replica that dots and version vectors name.
type Replicas struct{ number.Dictionary }

// Dot parses a dot [replica, n]. It returns false if raw has another form.
func (r *Replicas) Dot(raw []byte) (Dot, bool) {
	part, parts := jsontext.Parts(raw)
	if parts != 2 {
		return Dot{}, false
	}
	return r.DotOf(part[0], part[1])
}

// DotOf is like Dot for the JSON texts of a dot's two parts.
func (r *Replicas) DotOf(replica, count []byte) (Dot, bool) {
	n, ok := jsontext.Integer(count)
	if !ok || n < 1 {
		return Dot{}, false
	}
	return Dot{r.Of([]byte(display.Name(jsontext.Text(replica)))), n}, true
}

// Dots parses a list of dots. The result is nil if raw is null or missing. It returns
// false if raw has another form.
func (r *Replicas) Dots(raw json.RawMessage) ([]Dot, bool) {
	if jsontext.Null(raw) {
		return nil, true
	}
	all, well := []Dot{}, true
	list := jsontext.Elements(raw, func(e []byte) {
		d, ok := r.Dot(e)
		well = well && ok
		all = append(all, d)
	})
	return all, list && well
}

// Vector parses a version vector {replica: n}. Element i of the result belongs to replica
// number i. The result is nil if raw is null or missing. Vector returns false if raw has
// another form.
func (r *Replicas) Vector(raw json.RawMessage) ([]int64, bool) {
	if jsontext.Null(raw) {
		return nil, true
	}
	vv, well := []int64{}, true
	object := jsontext.Members(raw, func(name, value []byte) bool {
		n, ok := jsontext.Integer(value)
		well = well && ok && n >= 0
		if n > 0 {
			replica := int(r.Of(name))
			vv = Extend(vv, replica)
			vv[replica] = n
		}
		return well
	})
	return vv, object && well
}

// Entry returns element i of a list by number, such as a version vector. The result is the
// zero value if the list is too short.
func Entry[T any](list []T, i int) (entry T) {
	if i < len(list) {
		return list[i]
	}
	return entry
}

// Extend returns the list, with zero values appended if it is too short to have element i.
func Extend[T any](list []T, i int) []T {
	return append(list, make([]T, max(0, i+1-len(list)))...)
}

// Union returns the smallest version vector that covers a and b. It modifies neither,
// but may return one of them.
func Union(a, b []int64) []int64 {
	if len(a) < len(b) {
		a, b = b, a
	}
	for i, n := range b {
		if n > a[i] {
			a = append([]int64{}, a...)
			for ; i < len(b); i++ {
				a[i] = max(a[i], b[i])
			}
			break
		}
	}
	return a
}
