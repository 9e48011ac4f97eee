package report

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

var timedOut = regexp.MustCompile(`(?i)timed?[ _-]?out|deadline[ _-]?exceeded`)

// Timeouts returns a sentence for each write of an anomaly that was recorded as fail with a
// timeout. Such an anomaly may be a mistake of the client that recorded the history. The
// clients of torture's own targets do not make it, so their runs have no such sentences.
func Timeouts(in Input, a checker.Anomaly) (sentences []string) {
	const most = 3
	h := in.History
	if t := kinds.TraitsOf(a.Kind); !foreignClients(in.Manifest) || t.OutOfService && t.Unserved {
		return nil // such an anomaly is about failed requests, not about their effects
	}
	calls := callsOf(h, a)
	for _, c := range calls {
		if c.Outcome != histories.Fail || kinds.Reads(h.F(c.End)) || len(calls) == 1 || len(sentences) == most {
			continue
		}
		if timeout := timeoutOf(h, c.End); timeout != "" {
			call := histories.Span{Begin: c.Begin, End: c.Begin}
			if c.Begin == c.End || h.Value(c.Begin) == nil {
				call = c
			}
			sentences = append(sentences, fmt.Sprintf("op %d, %s, is recorded as fail with a timeout (%s). A timeout is info, not fail: the write may still take effect. Record it as info, and check again",
				c.End, clip(requestText(h, call), textValue), plain(clip(timeout, 80))))
		}
	}
	return sentences
}

// requestText returns the name, key and argument of a call.
func requestText(h histories.History, c histories.Span) string {
	op := h.At(c.End)
	op.Error, op.Final = "", false
	return opText(op, textValue)
}

// timeoutOf returns the text in the error or the exception of op i that tells of a timeout,
// or "".
func timeoutOf(h histories.History, i int) string {
	var exception, structured any
	_ = json.Unmarshal(h.Ext(i, "exception"), &exception) // most ops have none
	if json.Unmarshal([]byte(h.Error(i)), &structured) != nil {
		structured = h.Error(i)
	}
	return timeoutIn([]any{structured, exception})
}

// timeoutIn returns the first string in a decoded JSON value that tells of a timeout, or "".
// It skips stack traces, whose frames may be called timeout under any exception.
func timeoutIn(v any) string {
	switch v := v.(type) {
	case string:
		if timedOut.MatchString(v) {
			return v
		}
	case []any:
		for _, e := range v {
			if s := timeoutIn(e); s != "" {
				return s
			}
		}
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(v)) {
			if name == "trace" || name == "at" {
				continue
			}
			if s := timeoutIn(v[name]); s != "" {
				return s
			}
		}
	}
	return ""
}
