package object

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/checker/internal/witness"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// A feedAnswer is a successful watch, or a successful write or delete with its change as the only event.
type feedAnswer struct {
	op       int // the completion
	isWatch  bool
	byPrefix bool
	keys     []*watchedKey // those that a watch covers
	after    int64         // revision after which a watch begins
	events   []event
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

// hasChange reports whether a has an event other than progress.
func (a feedAnswer) hasChange() bool {
	return slices.ContainsFunc(a.events, func(e event) bool { return !e.progress })
}

// A finalWatch is the last final watch of a key at a node.
type finalWatch struct {
	op       int
	reach    int64
	advanced bool // it has got beyond the revision that it named
	stalled  bool // the node has answered a watch from reach on without an event
}

// watchRefusals are the errors of a node that need not serve a watch.
var watchRefusals = []string{compacted, records.NotLeader}

const compactBefore = "compact-before"

// prefixOf returns the prefix that the call of an op watches, as JSON, or nil.
func (d *feed) prefixOf(op int) []byte {
	if d.h.F(op) != "watch" {
		return nil
	}
	if d.h.Type(op) != histories.Invoke && d.h.Pair(op) >= 0 {
		op = d.h.Pair(op)
	}
	return jsontext.Field(d.h.Value(op), "prefix")
}

// sharesRevisions reports whether the call of an op names one revision for several keys.
func (d *feed) sharesRevisions(op int) bool {
	return d.h.F(op) == compactBefore || d.prefixOf(op) != nil
}

// readFeeds returns the feed of each key, in the order of their first changes, or one feed of all keys.
func readFeeds(ctx context.Context, h histories.History, f *witness.Findings) (feeds []*feed, err error) {
	newFeed := func() *feed { return &feed{Findings: f, h: h, sharedBy: -1, sighted: map[change]bool{}} }
	shared, byID := newFeed(), map[int]*watchedKey{}
	keyOf := func(c histories.Span) *watchedKey {
		id := h.KeyID(c.Begin)
		if byID[id] == nil {
			if shared.sharedBy < 0 {
				feeds = append(feeds, newFeed())
			}
			byID[id] = feeds[len(feeds)-1].addKey(h.Key(c.Begin))
		}
		return byID[id]
	}
	for c := range h.Spans() {
		if shared.sharesRevisions(c.Begin) {
			shared.sharedBy, feeds = witness.Op(c), []*feed{shared}
			break
		}
	}
	for c := range h.Spans() { // a watch of a prefix also covers keys that are first changed after its invocation
		if name := h.F(c.Begin); (name == "write" || name == "delete") && keyOf(c).firstUpdate < 0 {
			keyOf(c).firstUpdate = witness.Op(c)
		}
	}
	calls := 0
	for c := range h.Spans() {
		if calls++; calls%1024 == 0 && ctx.Err() != nil {
			return nil, ctx.Err()
		}
		switch name := h.F(c.Begin); {
		case name == "read" && c.Outcome == histories.OK && h.Final(c.Begin):
			keyOf(c).reads = append(keyOf(c).reads, c)
		case name == compactBefore:
			err = shared.readCompaction(c)
		case name == "delete":
			keyOf(c).readDelete(c)
		case name != "write" && name != "watch":
		case c.Begin == c.End && c.Outcome == histories.OK:
			err = fmt.Errorf("op %d (%s) has no invocation: want one with the argument", c.End, name)
		case name == "write":
			err = keyOf(c).readWrite(c)
		case shared.prefixOf(c.Begin) != nil:
			err = shared.readPrefixWatch(c)
		default:
			err = keyOf(c).feed.readWatch(c, []*watchedKey{keyOf(c)})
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

func (k *watchedKey) readWrite(c histories.Span) error {
	d := k.feed
	value := jsontext.Text(d.h.Value(c.Begin))
	earlier, again := k.writes[value]
	switch {
	case !again || earlier.Outcome == histories.Fail:
		k.writes[value] = c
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
	d.addUpdate(c, change{k, revision, value})
	return nil
}

// readDelete reads a delete. If it returned no revision, it counts as one of unknown outcome.
func (k *watchedKey) readDelete(c histories.Span) {
	if c.Outcome == histories.Fail {
		return
	}
	revision, known := int64(0), false
	if c.Outcome == histories.OK {
		if answer := k.feed.h.Value(c.End); jsontext.IsNumber(bytes.Trim(answer, `"`)) {
			revision, known = records.Optional(k.feed.Findings.Findings, c.End, "revision", answer)
		} else if answer != nil { // such as "done"
			k.feed.Skipped("the answers of deletes that are no revisions")
		}
	}
	if known {
		if _, taken := k.deletedAt[revision]; !taken {
			k.deletedAt[revision] = c
		}
		k.feed.addUpdate(c, change{k, revision, deleteID(c)})
	} else {
		c.Outcome = histories.Info
		k.unknown = append(k.unknown, c)
	}
	k.writes[deleteID(c)] = c
}

func (d *feed) addUpdate(c histories.Span, made change) {
	d.answers = append(d.answers, feedAnswer{op: c.End, after: math.MinInt64, events: []event{{change: made}}})
}

// readPrefixWatch reads a watch of a prefix. It covers only the keys that clients of this history change,
// since a running system may have other users.
func (d *feed) readPrefixWatch(c histories.Span) error {
	opening, isString := strings.CutSuffix(string(d.prefixOf(c.Begin)), `"`)
	if !isString {
		return d.malformed(c.Begin, `a string as the prefix, such as {"after":12,"prefix":"k"}`)
	}
	outside := func(k *watchedKey) bool { return k.firstUpdate < 0 || !strings.HasPrefix(k.text, opening) }
	return d.readWatch(c, slices.DeleteFunc(slices.Clone(d.keys), outside))
}

func (d *feed) readWatch(c histories.Span, keys []*watchedKey) error {
	after, ok := jsontext.Integer(jsontext.Field(d.h.Value(c.Begin), "after"))
	if !ok {
		return d.malformed(c.Begin, `the revision after which the watch begins, such as {"after":12}`)
	}
	a := feedAnswer{op: witness.Op(c), isWatch: true, byPrefix: d.prefixOf(c.Begin) != nil, keys: keys, after: after}
	if c.Outcome == histories.OK {
		a.events, ok = a.eventsIn(d.h.Value(c.End))
		switch {
		case !ok && a.byPrefix:
			return d.malformed(c.End, `a list of events such as {"key":"k0","revision":13,"value":7} and {"progress":17}`)
		case !ok:
			return d.malformed(c.End, `a list of events such as {"revision":13,"value":7} and {"progress":17}`)
		}
		d.answers = append(d.answers, a)
	}
	d.watches = append(d.watches, watchCall{c, after, a.reach(), a.hasChange()})
	refused := c.Outcome == histories.Fail && slices.Contains(watchRefusals, d.h.Error(c.End))
	for _, k := range keys {
		k.noteCompaction(c, a)
		if d.h.Final(c.Begin) {
			k.noteFinal(c, a, refused)
		}
	}
	return nil
}

// noteFinal keeps k.finals up to date with the final watch c, whose answer is a. A refusal excuses the watch
// that it continues, unless that stream had stalled before. A stream that hangs may be compacted in the end.
func (k *watchedKey) noteFinal(c histories.Span, a feedAnswer, refused bool) {
	node := k.feed.h.Node(c.Begin)
	last := k.finals[node]
	continues := last.reach == a.after
	switch {
	case c.Begin < last.op && last.reach < a.reach() && !refused: // of two watches that overlap, the one that is behind counts
	case !refused:
		stalled := a.reach() == a.after && (c.Outcome == histories.OK || continues && last.stalled)
		k.finals[node] = finalWatch{a.op, a.reach(), a.reach() > a.after, stalled}
	case continues && !last.stalled:
		delete(k.finals, node)
	}
}

// eventsIn returns the events in the result of the watch a, without changes of other keys than a.keys.
// null has none.
func (a feedAnswer) eventsIn(list []byte) (events []event, ok bool) {
	if jsontext.Null(list) {
		return nil, true
	}
	ok = true
	isList := jsontext.Elements(list, func(text []byte) {
		revision, value, progress := jsontext.Field(text, "revision"), jsontext.Field(text, "value"), jsontext.Field(text, "progress")
		e := event{change{value: string(value)}, progress != nil && value == nil}
		switch {
		case e.progress:
			revision = progress
		case a.byPrefix:
			key := jsontext.Field(text, "key")
			ok = ok && key != nil
			i := slices.IndexFunc(a.keys, func(k *watchedKey) bool { return k.text == string(key) })
			if i < 0 {
				return
			}
			e.key = a.keys[i]
		default:
			e.key = a.keys[0]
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
