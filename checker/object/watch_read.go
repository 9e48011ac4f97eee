package object

import (
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/checker/internal/witness"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/jsontext"
)

// A feedAnswer is a successful watch, or a successful write with its change as the only event.
type feedAnswer struct {
	op      int // the completion
	isWatch bool
	after   int64 // revision after which a watch begins
	events  []event
}

// An event is a change, or a claim of progress up to a revision.
type event struct {
	change
	progress bool
}

// reach returns the greatest revision that a has arrived at.
func (a feedAnswer) reach() int64 {
	reach := a.after
	for _, e := range a.events {
		reach = max(reach, e.revision)
	}
	return reach
}

// A finalWatch is the last final watch of a key at a node.
type finalWatch struct {
	op    int
	reach int64
}

// watchRefusals are the errors of a node that need not serve a watch.
var watchRefusals = []string{compacted, records.NotLeader}

// readFeeds returns the feed of each key, in the order of their first calls.
func readFeeds(ctx context.Context, h histories.History, f *witness.Findings) (feeds []*feed, err error) {
	byKey, calls := map[int]*feed{}, 0
	for c := range h.Spans() {
		if calls++; calls%1024 == 0 && ctx.Err() != nil {
			return nil, ctx.Err()
		}
		name, key := h.F(c.Begin), h.KeyID(c.Begin)
		finalRead := name == "read" && c.Outcome == histories.OK && h.Final(c.Begin)
		if name != "write" && name != "watch" && !finalRead {
			continue
		}
		d := byKey[key]
		if d == nil {
			d = &feed{Findings: f, h: h, key: h.Key(c.Begin), writes: map[string]histories.Span{}, finals: map[string]finalWatch{}, refusals: map[string][]refusal{},
				byRevision: map[int64]sighting{}, byValue: map[string]sighting{}, sighted: map[change]bool{},
				revived: map[string]bool{}, unexpected: map[string]bool{}, watched: map[string]bool{}}
			byKey[key], feeds = d, append(feeds, d)
		}
		switch {
		case finalRead:
			d.reads = append(d.reads, c)
		case c.Begin == c.End && c.Outcome == histories.OK:
			err = fmt.Errorf("op %d (%s) has no invocation: want one with the argument", c.End, name)
		case name == "write":
			err = d.readWrite(c)
		default:
			err = d.readWatch(c)
		}
		if err != nil {
			return nil, err
		}
	}
	for _, d := range feeds {
		slices.SortFunc(d.answers, func(a, b feedAnswer) int { return a.op - b.op })
	}
	return feeds, nil
}

func (d *feed) readWrite(c histories.Span) error {
	value := jsontext.Text(d.h.Value(c.Begin))
	earlier, again := d.writes[value]
	switch {
	case !again || earlier.Outcome == histories.Fail:
		d.writes[value] = c
	case c.Outcome != histories.Fail:
		return fmt.Errorf("op %d writes %.80s, as op %d did: want a new value in each write of a key", c.Begin, value, earlier.Begin)
	}
	if c.Outcome != histories.OK {
		return nil
	}
	revision, ok := jsontext.Integer(d.h.Value(c.End))
	if !ok {
		return d.malformed(c.End, "a whole number as the revision")
	}
	d.answers = append(d.answers, feedAnswer{op: c.End, after: math.MinInt64, events: []event{{change: change{revision, value}}}})
	return nil
}

func (d *feed) readWatch(c histories.Span) error {
	after, ok := jsontext.Integer(jsontext.Field(d.h.Value(c.Begin), "after"))
	if !ok {
		return d.malformed(c.Begin, `the revision after which the watch begins, such as {"after":12}`)
	}
	a := feedAnswer{op: witness.Op(c), isWatch: true, after: after}
	if c.Outcome == histories.OK {
		if a.events, ok = eventsIn(d.h.Value(c.End)); !ok {
			return d.malformed(c.End, `a list of events such as {"revision":13,"value":7} and {"progress":17}`)
		}
		d.answers = append(d.answers, a)
	}
	d.noteCompaction(c, a)
	refused := c.Outcome == histories.Fail && slices.Contains(watchRefusals, d.h.Error(c.End))
	if d.h.Final(c.Begin) && !refused {
		d.finals[d.h.Node(c.Begin)] = finalWatch{a.op, a.reach()}
	}
	return nil
}

// eventsIn returns the events in the result of a watch. null has none.
func eventsIn(list []byte) (events []event, ok bool) {
	if jsontext.Null(list) {
		return nil, true
	}
	ok = true
	isList := jsontext.Elements(list, func(text []byte) {
		var e event
		revision, value, progress := jsontext.Field(text, "revision"), jsontext.Field(text, "value"), jsontext.Field(text, "progress")
		if e.progress = progress != nil && value == nil; e.progress {
			revision = progress
		} else {
			e.value = string(value)
		}
		var whole bool
		e.revision, whole = jsontext.Integer(revision)
		ok, events = ok && whole && (e.progress || value != nil), append(events, e)
	})
	return events, ok && isList
}

func (d *feed) malformed(op int, want string) error {
	return fmt.Errorf("op %d (%s): value %.80s: want %s", op, d.h.F(op), jsontext.Text(d.h.Value(op)), want)
}
