package rollout

import "github.com/torture-harness/torture/histories"

// StopRecord is the name of the world's record whose value is a Stop. It ends the run at once.
const StopRecord = "upgrade-stopped"

// A Stop says that an upgrade cannot go on. Either the migration has failed, or a node has not become healthy after its
// step, although it had its whole time without any other fault.
type Stop struct {
	Node   string             `json:"node,omitempty"`   // "": the migration has failed
	Why    string             `json:"why"`              // the migration's error, or the node's last one
	Waited histories.Duration `json:"waited,omitempty"` // for the node, without any other fault
	Exits  int                `json:"exits,omitempty"`  // of the node's process since the step, with a code other than 0, and without any other fault
}

// loopMin is the number of exits that make a crash loop.
const loopMin = 3

// Loops reports whether the node kept exiting. Otherwise its process ran, but failed its probes.
func (s Stop) Loops() bool { return s.Exits >= loopMin }

// Op returns the record of s.
func (s Stop) Op() histories.Op {
	return histories.Op{Process: histories.World, Type: histories.Info, F: StopRecord, Value: histories.Encode(s)}
}

// StopIn returns the record at which the upgrade in h has stopped, and its index. ok is false if there is none.
func StopIn(h histories.History) (s Stop, index int, ok bool) {
	for i := range h.Len() {
		if h.Process(i) == histories.World && h.F(i) == StopRecord {
			s, err := histories.Decode[Stop](h.At(i))
			return s, i, err == nil
		}
	}
	return s, 0, false
}
