package conduct

import (
	"maps"
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/reach"
	"github.com/torture-harness/torture/internal/run"
)

// reached returns the situations that h has reached, if torture ran a real system in containers.
func reached(tr *run.Trial, h histories.History) reach.Counts {
	if tr.System == nil || tr.Place.External {
		return reach.Counts{}
	}
	var events []string
	for _, n := range tr.System.Nodes {
		events = slices.AppendSeq(events, maps.Keys(n.Events))
	}
	return reach.Of(h, events)
}

// reachedPhrases returns the phrases of the report about c, or nil if the system declares no events.
func reachedPhrases(c reach.Counts) (phrases []string) {
	if len(c.Events) == 0 {
		return nil
	}
	some, never := c.Phrases()
	if some != "" {
		phrases = append(phrases, some)
	}
	if never != "" {
		phrases = append(phrases, "never seen: "+never)
	}
	return phrases
}
