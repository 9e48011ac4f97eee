package nodetest

import (
	"crypto/sha256"

	"github.com/torture-harness/torture/internal/base/fingerprint"
	"github.com/torture-harness/torture/node"
)

// Fingerprint returns a hash of a node's state. Nodes with the same state have the same
// hash, also in another run of the program. The parameter opaque lists parts of the node
// that are not plain data. Fingerprint ignores them, and fails on all other such parts,
// as Copy does.
//
// These differences count:
//
//   - whether two pointers or maps are the same or only have equal contents
//   - whether a slice or map is nil or empty, since their JSON differs
//
// These do not count: the order of maps, capacities, and whether slices share an array.
func Fingerprint(n node.Node, opaque Opaque) ([sha256.Size]byte, error) {
	if s := newSurvey(valueOf(&n), opaque); s.err != nil {
		return digest{}, s.err
	}
	return (&fingerprint.Hasher{Opaque: opaque}).Sum(n)
}
