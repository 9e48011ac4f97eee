package report

import (
	"bytes"
	"fmt"
	"hash/fnv"
	"slices"

	"github.com/torture-harness/torture/internal/histories/faultkind"
)

// colouredKinds are the kinds of faults in the order of their colours, --k0 and so on.
var colouredKinds = faultkind.All()

// borrowedColours is the number of colours that unknown kinds share. It is fixed, so that a new kind changes no other colour.
const borrowedColours = 17

// kindColour returns the number of the colour that a kind of fault has in every page.
func kindColour(kind string) int {
	if i := slices.IndexFunc(colouredKinds, func(t faultkind.Traits) bool { return t.Name == kind }); i >= 0 {
		return i
	}
	return hashed(kind, borrowedColours)
}

// styles is the style sheet of every page: page.css, with a variable and a class for the colour of each kind of fault.
var styles = func() []byte {
	var rules []byte
	for i, t := range colouredKinds {
		rules = fmt.Appendf(rules, ":root { --k%d: %s; } .k%[1]d { --c: var(--k%[1]d); }\n", i, t.Colour)
	}
	return bytes.Replace(asset("page.css"), []byte("/* colours of faults */\n"), rules, 1)
}()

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
