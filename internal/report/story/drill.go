package story

import (
	"fmt"

	"github.com/torture-harness/torture/internal/histories/timeline"
)

// commandMax is the number of characters of a user's command that an explanation quotes.
const commandMax = 100

// drill returns the disturbance of a fault that is a command of the user. Its effect is unknown, so it counts as severe.
func (s *scene) drill(f timeline.Fault) disturbance {
	ran := func(i int) string {
		command := decode[struct{ Params struct{ Command string } }](s.h.Value(i)).Params.Command
		if command == "" {
			return ""
		}
		clause := fmt.Sprintf("the command “%s” ran ", clip(command, commandMax))
		if end := s.h.Pair(i); end >= 0 {
			return clause + "from " + s.time(i) + " to " + s.time(end)
		}
		return clause + "from " + s.time(i) + " on"
	}
	text := ran(f.Inject)
	if f.Cure >= 0 && s.matters(f.Cure) && ran(f.Cure) != "" {
		text += ", and to heal it, " + ran(f.Cure)
	}
	return disturbance{
		from: f.Possibly.From, to: f.Possibly.To, kind: f.Kind, lasting: true,
		text:   func() string { return text },
		effect: func() string { return "the command of the drill ran" },
	}
}
