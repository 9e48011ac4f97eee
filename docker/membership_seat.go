package docker

import (
	"sync/atomic"

	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
)

// A seat is the standing of a foreign node in its group.
type seat struct {
	// vacatedBy is the ID of the fault that has asked for the node's removal, until its cure is verified.
	vacatedBy atomic.Pointer[string]
	// doubted means that a removal was given up, although it may still take effect.
	doubted atomic.Bool
	parked  atomic.Bool // the process has ended, and only the cure of that fault may start it
	listing atomic.Bool // readLists is asking the node
}

// vacant reports whether a fault has asked for the node's removal, and its cure is not verified yet.
func (mf *membershipFaults) vacant(m *cluster.Member) bool {
	return mf.seats[m.Name].vacatedBy.Load() != nil
}

// parked reports whether only the cure of a removal may start the node's process.
func (mf *membershipFaults) parked(m *cluster.Member) bool { return mf.seats[m.Name].parked.Load() }

// parkIfRemoved reports whether a removal explains the end of the process with the number life, and parks
// the node if so. A doubted removal ends the run, so a damaged file or a failing disk prevails over it.
func (mf *membershipFaults) parkIfRemoved(m *cluster.Member, life int) bool {
	s := mf.seats[m.Name]
	removed := mf.vacant(m) || s.doubted.Load() && !mf.w.corrupt.damaged(m) && !mf.w.disk.excuses(mf.cluster.Ctx, m, life)
	if removed {
		s.parked.Store(true)
	}
	return removed
}

// absence returns the ID of the membership fault because of which the named node has no process. It
// hides the effect of f there, unless f acts on links.
func (mf *membershipFaults) absence(f nemesis.Fault, node string) []string {
	if m := mf.cluster.ByName[node]; m != nil && !linked(f.Kind) && mf.parked(m) {
		if fault := mf.seats[m.Name].vacatedBy.Load(); fault != nil {
			return []string{*fault}
		}
	}
	return nil
}

// refuseFinal returns the error of a final operation at a node whose return has failed, or "". The
// checkers would take the old data of such a node for that of a member.
func (mf *membershipFaults) refuseFinal(m *cluster.Member, op histories.Op) string {
	if op.Final && mf.vacant(m) {
		return histories.NotReceived + ": the node has not returned to its group"
	}
	return ""
}
