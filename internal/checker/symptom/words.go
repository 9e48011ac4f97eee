package symptom

import (
	"cmp"
	"strings"

	"github.com/torture-harness/torture/internal/checker/extent"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

// damages has the plain words for each shape. The words for the lost writes replace WRITES.
var damages = map[extent.Shape]string{
	extent.Tail:           "nearly all WRITES from some time on are lost",
	extent.Gaps:           "WRITES are lost",
	extent.OneNode:        "one node contradicts the others or itself",
	extent.Unacknowledged: "a client reads a write that was never acknowledged",
	extent.Deletes:        "a watch skips deletes",
	extent.Updates:        "a watch skips writes",
	extent.Duplicates:     "a watch repeats changes",
	extent.Future:         "a watch returns changes from before the revision that it awaits",
}

// Words returns plain words for a kind of anomaly of a checker, whose damage has that shape. The checker may be "".
// telling is false if they are only a name, which says little without the kind's rule.
func Words(checker, kind string, shape extent.Shape) (words string, telling bool) {
	switch traits := kinds.TraitsOf(kind); {
	case checker == kinds.Judge: // its kinds are the user's own
		return kind, false
	case damages[shape] != "" && (traits.Undoes || traits.Noun == ""):
		writes := cmp.Or(kinds.CheckerNamed(checker).Operations.Loss.Noun, "acknowledged writes")
		return strings.Replace(damages[shape], "WRITES", writes, 1), true
	case traits.Noun != "":
		return traits.Noun, true
	}
	return cmp.Or(kinds.CommonName(checker, kind), strings.ReplaceAll(kind, "-", " ")), false
}
