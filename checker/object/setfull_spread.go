package object

import (
	"fmt"

	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/internal/catchup"
	"github.com/torture-harness/torture/internal/reason"
)

// judgeDivergence makes the verdict Vacuous if the last final read of a node lacks an element that another
// node returned later. Such an element counts as stale, but no read shows that it ever reaches the node. If
// that read is provisional, the verdict is Unknown.
func (t *timelines) judgeDivergence(times spread.Timeline) {
	last := t.lastReads()
	for i, id := range t.order {
		if t.absent[i] == noRead || t.present[i] == noRead {
			continue
		}
		lacking, having, known := t.reads[t.absent[i]], t.reads[t.present[i]], t.known[i]
		node := t.h.Node(lacking.begin)
		hadTime := known < lacking.begin && (known < 0 || !t.h.Final(known)) && times.Settled(lacking.begin)
		if hadTime && last[node] == lacking.begin && lacking.begin < having.begin {
			why := fmt.Sprintf("%sthe final read%s (op %d) lacks %s, which op %d returned%s",
				display.Object(t.key), spread.At(node), lacking.end, t.ids.Texts[id], having.end, spread.At(t.h.Node(having.begin)))
			if catchup.Provisional(t.h, lacking.begin) {
				t.Undecided(reason.Independent(t.Stats, why+catchup.Advice("--timeout")))
			} else {
				t.Vacuous(why + ". Either the node no longer replicates, or it needs a longer --recovery")
			}
			return
		}
	}
}
