package report

import (
	"hash/fnv"
	"slices"
)

// colouredKinds are the kinds of faults in the order of their colours, --k0 and so on in page.css.
var colouredKinds = []string{
	"partition", "kill", "power", "pause", "stop", "clock", "disk", "corrupt", "loss",
	"delay", "duplicate", "reorder", "bandwidth", "client", "membership", "maintenance", "asynchrony",
}

// kindColour returns the number of the colour that a kind of fault has in every page.
func kindColour(kind string) int {
	if i := slices.Index(colouredKinds, kind); i >= 0 {
		return i
	}
	return hashed(kind, len(colouredKinds))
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
