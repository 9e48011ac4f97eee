package report

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/trace"
	"github.com/torture-harness/torture/internal/testaid/browser"
)

// replicatedRun has a write that n1 acknowledges at once, and a stale read at n2. Between the two, n1 replicates the write
// in some rounds of messages, and sends 100 heartbeats. A partition drops those to n5.
func replicatedRun(t testing.TB, rounds int) Input {
	in := runOf(t, checker.Anomaly{Kind: "stale-read", Ops: []int{1, 3}}, slices.Concat(call(0, "n1", "write", "7", ""), call(1, "n2", "read", "", ""))...)
	var events []trace.Event
	now, ops, messages := in.History.Time(0), 1, 0
	note := func(e trace.Event) {
		e.Time, e.Ops = now, ops
		events = append(events, e)
	}
	send := func(from, to, text string) trace.Event {
		messages++
		note(trace.Event{Kind: trace.Send, Node: from, To: to, Message: messages, Text: text})
		return trace.Event{Kind: trace.Deliver, Node: from, To: to, Message: messages}
	}
	arrive := func(e trace.Event) {
		now, ops = max(now, in.History.Time(1))+histories.Time(time.Microsecond), 2
		if e.To == "n5" {
			e.Kind, e.Fault = trace.Drop, "partition-1"
		}
		note(e)
	}
	for round := range rounds {
		var appends []trace.Event
		for _, to := range []string{"n2", "n3", "n4", "n5"} {
			appends = append(appends, send("n1", to, fmt.Sprint("append ", round)))
		}
		arrive(appends[3])
		for _, e := range appends[:3] {
			arrive(e)
			note(trace.Event{Kind: trace.Write, Node: e.To})
			note(trace.Event{Kind: trace.Sync, Node: e.To})
			arrive(send(e.To, "n1", fmt.Sprint("ack ", round)))
		}
	}
	for range 100 {
		now += histories.Time(time.Microsecond)
		arrive(send("n1", "n5", "heartbeat <b>"))
	}
	return withTrace(t, in, events)
}

func testMessages(t *testing.T, b *browser.Browser) {
	open(t, b, stored(t, replicatedRun(t, 3)))
	drawn := browser.Eval[string](b, `[...document.querySelectorAll(".space-time text")].map(e => e.textContent).join("|")`)
	for want, times := range map[string]int{
		"n1 → n2, n3, n4, n5: append": 3, "n2 → n1: ack": 3, "n3 → n1: ack": 3, "n4 → n1: ack": 3, "writes and syncs": 9, "partition-1 drops append": 3, "heartbeat": 0,
	} {
		if got := strings.Count(drawn, want); got != times {
			t.Errorf("the diagram has %q %d times, want %d: %s", want, got, times, drawn)
		}
	}
	wantTexts(t, b, map[string]string{
		"#caption": "has every message that", "#unshown summary": "100 more messages", "#unshown pre": "n1 → n5: heartbeat <b> (dropped by partition-1)",
	})
	if flaws := b.Flaws(); len(flaws) > 0 {
		t.Errorf("flaws: %q", flaws)
	}

	open(t, b, stored(t, replicatedRun(t, 100)))
	wantTexts(t, b, map[string]string{"#caption": "of the 700 messages that", "#unshown summary": "(the last 500)"})
}
