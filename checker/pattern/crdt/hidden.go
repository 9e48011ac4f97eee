package crdt

import "slices"

// overwriting are the kinds of objects in which an update can replace others without a trace in the value.
var overwriting = []string{"lww-counter", "lww-register", "mv-register", "or-set"}

// hidesLoss reports whether updates without a dot are missing at the end, in an object whose updates
// overwrite each other. Either the vv of a final read counts too few updates, or a counter has never changed.
// No rule reports these: without dots, a concurrent update can explain any missing one.
func (x *object) hidesLoss(kind string) bool {
	if !slices.Contains(overwriting, kind) {
		return false
	}
	acknowledged, withoutDot := int64(0), false
	removalsHaveDots := slices.ContainsFunc(x.updates, func(u *update) bool { return u.f == "remove" && u.dot.N > 0 })
	for _, u := range x.updates {
		if inVectors := u.f != "remove" || removalsHaveDots; inVectors && u.ok && u.end < x.end.From {
			acknowledged++
			withoutDot = withoutDot || u.dot.N == 0
		}
	}
	unchanged := kind == "lww-counter" && !slices.ContainsFunc(x.reads, func(r *read) bool { return r.total != 0 })
	return withoutDot && slices.ContainsFunc(x.reads, func(r *read) bool {
		included := int64(0)
		for _, n := range r.vv {
			included += n
		}
		return r.final && (unchanged || r.vv != nil && included < acknowledged)
	})
}
