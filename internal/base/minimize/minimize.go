// Package minimize has the deletion loop of delta debugging (Zeller and Hildebrandt, IEEE TSE 28(2), 2002).
// The caller keeps the items, and decides whether they still fail without some of them.
package minimize

// Ranges offers ranges of n items for deletion: first all items, then halves, and in the end single items.
// It returns the number of items that remain. Sweep describes stopped and remove.
func Ranges(n int, stopped func() bool, remove func(from, to, size int) bool) int {
	for size := n; size > 0; size /= 2 {
		n = Sweep(n, size, stopped, remove)
	}
	return n
}

// Sweep offers each of n items for deletion once, in consecutive ranges of the given size. The last range
// may be shorter. It returns the number of items that remain.
//
// remove reports whether it has deleted the items in [from, to). Later calls index the remaining items.
// Sweep offers no further range once stopped returns true.
func Sweep(n, size int, stopped func() bool, remove func(from, to, size int) bool) int {
	for from := 0; from < n && !stopped(); {
		to := min(from+size, n)
		if remove(from, to, size) {
			n -= to - from
		} else {
			from = to
		}
	}
	return n
}
