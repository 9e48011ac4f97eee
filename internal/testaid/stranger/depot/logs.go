package main

import (
	"encoding/json"
	"slices"
)

// The defects of the logs.
const (
	dropsMessages = "drops-messages" // every tenth message gets an offset, but is not stored
	keepsAborted  = "keeps-aborted"  // the messages of aborted transactions can be polled
)

// pollMax is the greatest number of messages that a poll returns.
const pollMax = 20

func init() {
	services["kafka"] = service{start: startLogs, defects: []string{dropsMessages}}
	services["kafka-txn"] = service{start: startLogs, defects: []string{keepsAborted}}
}

// startLogs returns a machine of logs. Aborted messages leave gaps between the offsets.
func startLogs() machine {
	logs := map[string][]json.RawMessage{} // by key and offset; nil: a gap
	return func(r request) answer {
		var steps [][]json.RawMessage
		if json.Unmarshal(r.Value, &steps) != nil {
			return fail("no list of steps")
		}
		aborts := slices.ContainsFunc(steps, func(step []json.RawMessage) bool { return string(step[0]) == `"abort"` })
		for _, step := range steps { // polls come first, so that they see only committed messages
			if string(step[0]) == `"poll"` {
				var from int
				check(json.Unmarshal(step[2], &from))
				step[2] = ok(pollLog(logs[string(step[1])], from)).Value
			}
		}
		for _, step := range steps {
			if string(step[0]) != `"send"` {
				continue
			}
			key, stored := string(step[1]), step[2]
			offset := len(logs[key])
			if aborts && *defect != keepsAborted || offset%10 == 9 && *defect == dropsMessages {
				stored = nil
			}
			logs[key], step[2] = append(logs[key], stored), ok([]any{offset, step[2]}).Value
		}
		if aborts {
			return fail("aborted")
		}
		return ok(steps)
	}
}

// pollLog returns the next messages from an offset on, each with its offset.
func pollLog(messages []json.RawMessage, from int) [][]any {
	records := [][]any{}
	for offset := from; offset < len(messages) && len(records) < pollMax; offset++ {
		if messages[offset] != nil {
			records = append(records, []any{offset, messages[offset]})
		}
	}
	return records
}
