package classic

import (
	"context"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/witness"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

// causalRegisterChecker returns the checker of Jepsen's causal register test. For each key,
// one session calls read-init, write 1, read, write 2 and read. Each completion has the fields
// position, its own, and link, the position of the call before it. The checker reports the
// first wrong call of each key:
//
//	bad-read   a read returned another value than the session's latest
//	bad-link   a link is neither "init" nor the position of the call before
//	bad-write  the writes do not count up from 1
//
// Jepsen's checker skips unsuccessful calls, and so rejects some correct histories. Here a read may return
// a write of unknown outcome, and any link may follow an unsuccessful call. A link of null or "init" after
// an unknown outcome ends the session, and the key's remaining calls are not judged.
func causalRegisterChecker() checker.Checker {
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		c := causalRegister{check: begin(ctx, declareCausalRegister(), h)}
		if err := c.objects(c.judge, "read-init", "write", "read"); err != nil {
			return c.Unknown(err)
		}
		c.Stats["keys"], c.Stats["reads"] = c.keys, c.reads
		c.Skipped("causality between keys or between sessions")
		if c.nullReads > 0 {
			c.Skipped(fmt.Sprintf("reads that returned null (%d)", c.nullReads))
		}
		if c.lostSessions > 0 {
			c.Skipped(fmt.Sprintf("the rest of sessions that ended in a call of unknown outcome (%d)", c.lostSessions))
		}
		c.stalled().Report(c)
		if !slices.ContainsFunc(slices.Collect(h.Spans()), func(s histories.Span) bool { return h.F(s.Begin) == "write" }) {
			c.Vacuous("nothing was written")
		}
		if c.reads == 0 {
			c.Vacuous("no read returned a value")
		}
		return c.Result()
	})
}

func declareCausalRegister() checker.Declaration {
	return checker.Declaration{
		Name:   "causal-register",
		Doc:    "one session for each key reads its latest write: read-init → 0, write n, read → n, with the fields position and link",
		Kinds:  kinds.Names("causal-register"),
		Looks:  "the values and links of each key's session",
		New:    checker.Plain(causalRegisterChecker),
		Fields: []string{"position", "link"},
	}
}

type causalRegister struct {
	*check
	keys, reads, nullReads, lostSessions int
}

// linkedSession is the state of one key's session between two calls.
type linkedSession struct {
	value   int64 // that the session wrote or read last
	valueOp int   // that wrote or read value, or none
	// pending counts, by value, the writes of unknown outcome that no read has returned.
	pending map[int64]int

	acknowledged int64 // value of the last successful write
	attempted    int64 // greatest value of a write of any outcome

	position   string // of the last successful call, as JSON
	positionOp int    // that call, or none
	// failed and timedOut report whether a call since positionOp ended in fail, or in info. Such a
	// call may have moved the session to a position that the history lacks.
	failed, timedOut bool
}

// wrongCall is an anomaly of a session. A call that is right has none: its kind is empty.
type wrongCall struct {
	kind string
	ops  []int
	why  string
}

// judge replays the calls of one key until one is wrong.
func (c *causalRegister) judge(calls []histories.Span) error {
	c.keys++
	s := linkedSession{valueOp: none, position: "null", positionOp: none, pending: map[int64]int{}}
	for i, call := range calls {
		if err := c.interrupted(); err != nil {
			return err
		}
		if call.Begin < s.positionOp {
			return fmt.Errorf("op %d begins before op %d ends: want one session for each key. If the values are [key, value], pass --independent", call.Begin, s.positionOp)
		}
		if call.Outcome == histories.OK && s.endedBefore(c.link(call.End)) {
			c.lostSessions++
			return nil
		}
		wrong, err := c.step(&s, call)
		if err != nil {
			return err
		}
		if wrong.kind != "" {
			c.Reportf(wrong.kind, wrong.ops, c.wholeSession(calls[:i+1]), "%s", wrong.why)
			return nil
		}
	}
	return nil
}

// initLink is the link of a session's first call.
const initLink = `"init"`

// link returns the link of an op as canonical JSON.
func (c *causalRegister) link(op int) string { return jsontext.Text(c.h.Ext(op, "link")) }

// endedBefore reports whether a call with this link belongs to a new session. Jepsen replaces a
// client after a call of unknown outcome, and the new client has no position to link to.
func (s *linkedSession) endedBefore(link string) bool {
	return s.timedOut && s.position != "null" && (link == initLink || link == "null")
}

// step applies one call to the session.
func (c *causalRegister) step(s *linkedSession, call histories.Span) (wrongCall, error) {
	writes := c.h.F(call.Begin) == "write"
	if call.Outcome != histories.OK {
		s.failed = s.failed || call.Outcome == histories.Fail
		s.timedOut = s.timedOut || call.Outcome != histories.Fail
		if writes {
			return wrongCall{}, c.attempt(s, call)
		}
		return wrongCall{}, nil
	}
	if wrong := s.move(call.End, c.link(call.End), jsontext.Text(c.h.Ext(call.End, "position"))); wrong.kind != "" {
		return wrong, nil
	}
	if writes {
		value, err := c.written(call)
		return s.write(call.End, value), err
	}
	return c.read(s, call.End)
}

// written returns the value of a write.
func (c *causalRegister) written(call histories.Span) (int64, error) {
	text, err := c.argument(call)
	value, ok := jsontext.Integer(text)
	if err != nil || !ok {
		return 0, c.malformed(call.Begin, "a whole number")
	}
	return value, nil
}

// attempt notes a write that did not succeed.
func (c *causalRegister) attempt(s *linkedSession, call histories.Span) error {
	value, err := c.written(call)
	s.attempted = max(s.attempted, value)
	if call.Outcome != histories.Fail {
		s.pending[value]++
	}
	return err
}

// move verifies the link of a successful call, and takes the session to its position.
func (s *linkedSession) move(op int, link, position string) wrongCall {
	switch {
	case link == initLink, link == s.position, s.failed, s.timedOut:
		s.position, s.positionOp, s.failed, s.timedOut = position, op, false, false
		return wrongCall{}
	case s.positionOp == none:
		return wrongCall{"bad-link", []int{op}, fmt.Sprintf("op %d has the link %.80s, although it is the first call of its session", op, link)}
	}
	return wrongCall{"bad-link", []int{s.positionOp, op},
		fmt.Sprintf("op %d has the link %.80s, although op %d had left its session at the position %.80s", op, link, s.positionOp, s.position)}
}

// write applies a successful write. It may repeat or skip the values of writes that did not succeed.
func (s *linkedSession) write(op int, value int64) wrongCall {
	if value <= s.acknowledged || value-1 > s.attempted {
		return wrongCall{"bad-write", []int{op}, fmt.Sprintf("op %d wrote %d, although the next value of its session was %d", op, value, s.attempted+1)}
	}
	s.value, s.valueOp, s.acknowledged, s.attempted = value, op, value, max(s.attempted, value)
	return wrongCall{}
}

// read applies a successful read or read-init. As in Jepsen, null is a right answer, except from a
// read-init before the first write, which must return 0.
func (c *causalRegister) read(s *linkedSession, op int) (wrongCall, error) {
	text := c.h.Value(op)
	fresh := c.h.F(op) == "read-init" && s.attempted == 0
	if text == nil && !fresh {
		c.nullReads++
		return wrongCall{}, nil
	}
	c.reads++
	value, ok := jsontext.Integer(text)
	switch {
	case !ok && text != nil:
		return wrongCall{}, c.malformed(op, "a whole number or null")
	case ok && value == s.value:
		return wrongCall{}, nil
	case ok && s.pending[value] > 0:
		s.pending[value]--
		s.value, s.valueOp = value, op
		return wrongCall{}, nil
	case s.valueOp == none:
		return wrongCall{"bad-read", []int{op}, fmt.Sprintf("op %d read %s, although the register still had its initial value 0", op, jsontext.Text(text))}, nil
	}
	did := "read"
	if c.h.F(s.valueOp) == "write" {
		did = "written"
	}
	return wrongCall{"bad-read", []int{s.valueOp, op}, fmt.Sprintf("op %d read %s, although op %d of its session had %s %d", op, jsontext.Text(text), s.valueOp, did, s.value)}, nil
}

// wholeSession returns a Detail whose excerpt has all the calls. Without one of them, a link
// would be broken.
func (c *causalRegister) wholeSession(calls []histories.Span) witness.Detail {
	return func(a *checker.Anomaly) {
		ops := slices.Clone(a.Ops)
		for _, call := range calls {
			ops = append(ops, call.Begin)
		}
		a.Excerpt = witness.Calls(c.h, ops)
	}
}
