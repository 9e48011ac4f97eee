package report

import (
	"hash/fnv"
	"slices"

	"github.com/torture-harness/torture/nemesis"
)

// kindColours is the number of colours for kinds of faults, --k0 and so on in page.css.
const kindColours = 21

// fixedKinds are the kinds of faults that have the first colours, in that order.
var fixedKinds = []string{
	"partition", "kill", "power", "pause", "stop", "clock", "disk", "corrupt", "loss",
	"delay", "duplicate", "reorder", "bandwidth", "client", "membership", "maintenance", "asynchrony",
}

// colouredKinds are fixedKinds, followed by the other kinds of package nemesis.
var colouredKinds = func() []string {
	kinds := slices.Clone(fixedKinds)
	for _, k := range slices.Concat(nemesis.Kinds, nemesis.RealKinds) {
		if !slices.Contains(kinds, string(k)) {
			kinds = append(kinds, string(k))
		}
	}
	return kinds
}()

// kindColour returns the number of the colour that a kind of fault has in every page.
func kindColour(kind string) int {
	if i := slices.Index(colouredKinds, kind); i >= 0 {
		return i % kindColours
	}
	return hashed(kind, len(fixedKinds))
}

// roleColours is the number of colours for roles, --r0 and so on in page.css.
const roleColours = 7

// roleColour returns the number of the colour that a role has in every page.
func roleColour(role string) int {
	switch role {
	case "leader", "primary", "master", "sequencer", "head":
		return 0
	case "follower", "replica", "backup", "standby", "middle":
		return 1
	case "candidate":
		return 2
	}
	return 3 + hashed(role, roleColours-3)
}

// hashed returns a number below n that depends only on name.
func hashed(name string, n int) int {
	h := fnv.New32a()
	h.Write([]byte(name))
	return int(h.Sum32() % uint32(n))
}
