package classic

import (
	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// The functions of this file return a Finding if the store has stopped to show writes.

func stalledQueue(h histories.History) spread.Finding {
	return spread.Drought(h, false, "dequeues found nothing, although enqueues went on", func(s histories.Span) spread.Supply {
		switch f := h.F(s.Begin); {
		case f == "enqueue" && s.Outcome == histories.OK:
			return spread.Puts
		case f != "dequeue" && f != "drain":
			return 0
		case s.Outcome == histories.OK && h.Value(s.End) != nil && string(h.Value(s.End)) != "[]":
			return spread.Gets
		}
		return spread.GetsNothing
	})
}

func (c *causalRegister) stalled() spread.Finding {
	h := c.h
	drought := spread.Drought(h, false, "reads returned no value, although writes went on", func(s histories.Span) spread.Supply {
		switch f := h.F(s.Begin); {
		case f == "write" && s.Outcome == histories.OK:
			return spread.Puts
		case f != "read":
			return 0
		case s.Outcome == histories.OK && h.Value(s.End) != nil:
			return spread.Gets
		}
		return spread.GetsNothing
	})
	reads := spread.Reads("read", "read-init")
	if !reads.Answered(h) {
		return spread.TooLittle("no read succeeded")
	}
	return spread.Gravest(spread.TooLittle(reads.Unserved(h)), drought)
}

func (l *longFork) stalled() spread.Finding {
	each := func(kind histories.MopKind) func(histories.Span, func(object, value []byte)) {
		return func(s histories.Span, yield func(object, value []byte)) {
			op := s.Begin
			if s.Outcome == histories.OK {
				op = s.End
			}
			l.mops, _ = l.h.AppendMops(l.mops[:0], op)
			for _, m := range l.mops {
				if m.Kind == kind {
					yield(m.Key, l.unlessInitial(m.Key, m.Value))
				}
			}
		}
	}
	return spread.Shape{Written: each(histories.WriteMop), Read: each(histories.ReadMop), Complete: true, BeginsEmpty: true}.Stalled(l.h)
}

// unlessInitial returns the value of an object, or nil if it stands for "not written yet".
func (c *check) unlessInitial(object, value []byte) []byte {
	if c.init.Is(object, value) {
		return nil
	}
	return jsontext.NotNull(value)
}

// stalled takes each key or named subkey for a register, which holds its own name once it is written.
func (c *subkeys) stalled() spread.Finding {
	written := func(s histories.Span, yield func(object, value []byte)) {
		if c.h.F(s.Begin) != "write" {
			return
		}
		key := spread.Argument(c.h, s)
		if !jsontext.Elements(key, func(subkey []byte) { yield(subkey, subkey) }) {
			yield(key, key)
		}
	}
	read := func(s histories.Span, yield func(object, value []byte)) {
		if c.h.F(s.Begin) != "read" {
			return
		}
		show := func(object []byte, found bool) {
			if found {
				yield(object, object)
			} else {
				yield(object, nil)
			}
		}
		if part, n := jsontext.Parts(c.h.Value(s.End)); n == 2 && part[0][0] != '[' && part[1][0] == '[' {
			found, missed := false, false
			jsontext.Elements(part[1], func(subkey []byte) {
				isThere := c.unlessInitial(subkey, subkey) != nil
				found, missed = found || isThere, missed || !isThere
			})
			if found != missed { // a write that fails may leave some of its subkeys
				show(part[0], found)
			}
			return
		}
		jsontext.Elements(c.h.Value(s.End), func(entry []byte) {
			if part, n := jsontext.Parts(entry); n == 2 {
				show(part[0], c.unlessInitial(part[0], part[1]) != nil)
			}
		})
	}
	return spread.Shape{Written: written, Read: read, Complete: true, BeginsEmpty: true}.Stalled(c.h)
}
