// Package versions checks that the versions which operations return agree with the order
// of time.
package versions

import (
	"cmp"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/histories"
)

// Call is a successful operation that returned the version of a value.
type Call struct {
	Key        int  // number that the history gives to the key: see History.KeyID
	Begin, End int  // indices of the ops at which the call began and ended
	Write      bool // the call created the version
	Version    int64
	Value      string // text of the value; empty if values are not to be compared
}

// rank orders calls by version. The reads of a version come after its write.
func (v Call) rank() int64 {
	if v.Write {
		return 2 * v.Version
	}
	return 2*v.Version + 1
}

// Check reports calls whose versions contradict the order of time, separately for each
// key. The kinds of anomalies are version-conflict, version-order and stale-read. Check
// sorts the calls.
func Check(f *checker.Findings, h histories.History, all []Call) {
	defer func() { f.Key = "" }()
	type object struct {
		newest *Call           // of the calls that have ended, the one of the highest rank
		seen   map[int64]*Call // of a version, its write, or else the first call
	}
	slices.SortFunc(all, func(a, b Call) int { return cmp.Compare(a.Begin, b.Begin) })
	ends := make([]*Call, len(all))
	for i := range all {
		ends[i] = &all[i]
	}
	slices.SortFunc(ends, func(a, b *Call) int { return cmp.Compare(a.End, b.End) })
	objects := map[int]*object{}
	done := 0
	for i := range all {
		v := &all[i]
		f.Key = display.Name(string(h.Key(v.Begin)))
		for ; ends[done].End < v.Begin; done++ {
			e := ends[done]
			if o := objects[e.Key]; o.newest == nil || e.rank() > o.newest.rank() {
				o.newest = e
			}
		}
		o := objects[v.Key]
		if o == nil {
			o = &object{seen: map[int64]*Call{}}
			objects[v.Key] = o
		}
		switch first := o.seen[v.Version]; {
		case first == nil:
			o.seen[v.Version] = v
		case first.Value != v.Value:
			f.Addf("version-conflict", []int{first.End, v.End}, "op %d shows version %d as %s, but op %d shows it as %s",
				first.End, v.Version, first.Value, v.End, v.Value)
		case first.Write && v.Write:
			f.Addf("version-conflict", []int{first.End, v.End}, "op %d and op %d both wrote version %d", first.End, v.End, v.Version)
		case v.Write:
			o.seen[v.Version] = v
		}
		switch n := o.newest; {
		case n == nil || n.rank() < v.rank() || !v.Write && n.Version == v.Version:
		case v.Write:
			f.Addf("version-order", []int{n.End, v.End}, "op %d wrote version %d, although op %d had shown version %d before op %[1]d began",
				v.End, v.Version, n.End, n.Version)
		default:
			f.Addf("stale-read", []int{n.End, v.End}, "op %d read version %d, although op %d had shown version %d before op %[1]d began",
				v.End, v.Version, n.End, n.Version)
		}
	}
}
