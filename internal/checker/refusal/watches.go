package refusal

import (
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// AnyKey stands for the keys that a watch of a prefix follows.
const AnyKey = "*"

// StreamOf returns the key that the invocation i of a watch follows, or AnyKey.
func StreamOf(h histories.History, i int) string {
	if jsontext.Field(h.Value(i), "prefix") != nil {
		return AnyKey
	}
	return string(h.Key(i))
}

// IdleWatches has the completion of each watch of the load that returns no change that is new to the run. Its value is true
// if the watch returns none at all although one waits. That change must have waited twice as long as any before the first fault.
func IdleWatches(h histories.History) (withheld map[int]bool) {
	type change struct {
		revision     int64
		acknowledged histories.Time
	}
	withheld = map[int]bool{}
	newest, waiting := map[string]int64{}, map[string][]change{} // by stream: the greatest delivered revision, and the later changes
	faults, usual := timeline.Of(h).Faults, histories.Time(0)
	for i := range h.Len() {
		begin := h.Pair(i)
		if len(faults) == 0 || h.Type(i) != histories.OK || begin < 0 || h.Final(begin) || h.F(i) != "write" && h.F(i) != "watch" {
			continue
		}
		if h.F(i) == "write" {
			revision, _ := jsontext.Integer(h.Value(i))
			for _, stream := range []string{string(h.Key(i)), AnyKey} {
				if 0 < newest[stream] && newest[stream] < revision {
					waiting[stream] = append(waiting[stream], change{revision, h.Time(i)})
				}
			}
			continue
		}
		stream, reach := StreamOf(h, begin), reachOf(h.Value(i))
		if reach > newest[stream] {
			newest[stream], waiting[stream] = reach, slices.DeleteFunc(waiting[stream], func(c change) bool { return c.revision <= reach })
			continue
		}
		withheld[i] = false
		after, _ := jsontext.Integer(jsontext.Field(h.Value(begin), "after"))
		due := slices.IndexFunc(waiting[stream], func(c change) bool { return c.revision > after })
		switch {
		case reach > 0 || due < 0:
		case i < faults[0].Inject:
			usual = max(usual, h.Time(begin)-waiting[stream][due].acknowledged)
		default:
			withheld[i] = h.Time(begin)-waiting[stream][due].acknowledged > 2*usual
		}
	}
	return withheld
}

// reachOf returns the greatest revision of the changes that a watch has returned, or 0.
func reachOf(events []byte) (reach int64) {
	jsontext.Elements(events, func(event []byte) {
		revision, _ := jsontext.Integer(jsontext.Field(event, "revision"))
		reach = max(reach, revision)
	})
	return reach
}
