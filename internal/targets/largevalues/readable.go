package largevalues

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/histories/variant"
)

// chanceMax is the greatest probability at which bad luck is ruled out.
const chanceMax = 1e-5

// A stored is an acknowledged value of a register, with the results of its reads.
type stored struct {
	size     int
	returned bool // some read has returned it
	failed   int  // the end of a read that failed while it was the latest value; 0: there is none
}

// Readable returns a checker that withholds the verdict if registers accept large values, but fail to return them.
// Linearizability allows any read to fail, and a small value may replace the large one before the final reads.
func Readable() checker.Checker {
	return checker.Func(func(_ context.Context, h histories.History) checker.Result {
		f := checker.Find(checker.Declaration{Name: "large-values"})
		values := askedValues(h)
		slices.SortStableFunc(values, func(a, b *stored) int { return cmp.Compare(b.size, a.size) })
		unread := len(slices.DeleteFunc(slices.Clone(values), func(v *stored) bool { return v.returned }))

		// Sizes are random and independent of faults. So chance is the probability that the n largest values are among the unread ones.
		n, chance := 0, 1.0
		for ; n < len(values) && !values[n].returned && values[n].size > 0; n++ {
			chance *= float64(unread-n) / float64(len(values)-n)
		}
		if chance < chanceMax {
			f.Undecided(fmt.Sprintf("no read returned a value of more than %d bytes. The reads of %d larger ones failed, such as op %d (%.200s)",
				values[n].size, n, values[0].failed, h.Error(values[0].failed)))
		}
		return f.Result()
	})
}

// askedValues returns the acknowledged values that a read has returned or has failed on, in the order of their writes.
func askedValues(h histories.History) []*stored {
	type entry struct{ key, name string }
	var all []*stored
	byEntry, latest := map[entry]*stored{}, map[string]*stored{}
	returned := map[entry]bool{}
	for i := range h.Len() {
		if !h.Process(i).Client() || h.Type(i) == histories.Invoke || h.Pair(i) < 0 {
			continue
		}
		key, asked, ok := string(h.Key(i)), h.Pair(i), h.Type(i) == histories.OK
		switch f := h.F(i); {
		case f == "read" && ok:
			returned[entry{key, jsontext.Text(h.Value(i))}] = true
		case f == "read" && latest[key] != nil:
			latest[key].failed = i
		case f == "write" && ok:
			e := entry{key, jsontext.Text(h.Value(asked))}
			if byEntry[e] == nil {
				var sizes [1]int
				_ = json.Unmarshal(h.Ext(asked, variant.SizesField), &sizes) // a small value has no size
				byEntry[e] = &stored{size: sizes[0]}
				all = append(all, byEntry[e])
			}
			latest[key] = byEntry[e]
		case ok: // a delete or a compare-and-set
			delete(latest, key)
		}
	}
	for e, v := range byEntry {
		v.returned = returned[e]
	}
	return slices.DeleteFunc(all, func(v *stored) bool { return !v.returned && v.failed == 0 })
}
