package story

import (
	"encoding/json"
	"slices"
	"strings"
)

// onLogs reports whether op i belongs to a call that sends to logs with offsets, or polls them.
func (c *cluster) onLogs(i int) bool {
	return slices.Contains([]string{"send", "poll", "txn"}, c.h.F(i)) && logSteps(c.h.Value(c.begin(i))) != ""
}

// logSteps returns the sends and polls of a request in words, or "" if it is something else.
func logSteps(request json.RawMessage) string {
	var all []string
	for _, step := range decode[[][3]json.RawMessage](request) {
		switch f, key := string(step[0]), strings.Trim(value(step[1]), `"`); {
		case f == `"send"`:
			all = append(all, "send "+value(step[2])+" to key "+key)
		case f == `"poll"` && step[2] != nil:
			all = append(all, "poll key "+key+" from offset "+value(step[2]))
		case f == `"poll"`, f == `"abort"`:
			all = append(all, strings.Trim(f, `"`))
		default:
			return ""
		}
	}
	return clip(strings.Join(all, ", "), 160)
}
