package story

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

// sighting is a call that found the value of a write which was reported as failed.
type sighting struct {
	write, read int
	value       string
}

// left returns the value that the call of op i leaves in a register if it succeeds, or nil.
func (c *cluster) left(i int) json.RawMessage {
	switch v := c.h.Value(c.begin(i)); {
	case c.reads(i):
		return c.h.Value(i)
	case c.h.F(i) == "write":
		return v
	case c.h.F(i) == "cas" && len(parts(v)) == 2:
		return parts(v)[1]
	}
	return nil
}

// found returns the value that op i found in a register, or nil.
func (c *cluster) found(i int) json.RawMessage {
	switch v := c.h.Value(c.begin(i)); {
	case c.reads(i):
		return c.h.Value(i)
	case c.acknowledges(i) && c.h.F(i) == "cas" && len(parts(v)) == 2:
		return parts(v)[0]
	}
	return nil
}

// failedWrite returns the anomaly's sighting, or nil. sole reports whether the sighting is the
// anomaly, because no other write has its value.
func (s *scene) failedWrite() (_ *sighting, sole bool) {
	if !s.onlyClients() {
		return nil, false
	}
	if element, ok := fact.Revived.In(s.Facts); ok && len(s.ops) == 2 {
		write, read := s.ops[0], s.ops[1]
		if s.h.Type(read) == histories.Fail { // the failure was reported after the read
			write, read = read, write
		}
		return &sighting{write, read, value(json.RawMessage(element))}, true
	}
	_, sole = fact.Unwritten.In(s.Facts)
	for _, read := range slices.Backward(s.ops[max(0, len(s.ops)-callsMax):]) {
		v := s.found(read)
		if null(v) {
			continue
		}
		for _, w := range slices.Backward(s.failed) {
			if !sole && len(s.ops) > 1 && w < s.first {
				break // the anomaly's own writes came later
			}
			if s.h.KeyID(w) == s.h.KeyID(read) && s.begin(w) < read && bytes.Contains(s.h.Value(s.begin(w)), v) && bytes.Equal(s.left(w), v) {
				return &sighting{w, read, value(v)}, sole
			}
		}
	}
	return nil, false
}

// revived tells a write that was reported as failed, and the node that showed its value.
func revived(s *scene) []string {
	f, _ := s.failedWrite()
	if f == nil {
		return nil
	}
	s.ops = slices.Sorted(slices.Values([]int{f.write, f.read}))
	s.first, s.last, s.nodes = min(s.first, s.begin(f.write)), s.ops[1], appendSome(s.nodes, s.node(f.write))
	return []string{
		capital(s.call(f.write)),
		fmt.Sprintf("Yet %s %s found %s %s", s.request(f.read), s.party(f.read, "on"), f.value, s.at(f.read)),
	}
}

// doubt returns a sentence about foreign clients if one of the anomalies rests on a write that
// was reported as failed, or "".
func (s *scene) doubt(anomalies []checker.Anomaly) string {
	if !s.Foreign {
		return ""
	}
	const or = ", or the client reports outcomes wrongly: “fail” means that nothing was done, and an uncertain outcome is “info”"
	for i, a := range anomalies {
		o := newScene(s.cluster, a)
		switch f, sole := o.failedWrite(); {
		case i == 0 && (sole || o.traits().FailedWrite), a.Kind == "failed-effect":
			return "Either the system applied a write that it refused" + or
		case f != nil:
			return fmt.Sprintf("A client found %s %s, and %s was reported as failed %s; either the system is at fault%s",
				f.value, s.at(f.read), s.request(f.write), s.at(f.write), or)
		case o.traits().Measure == kinds.Increments && len(o.ops) > 0 && slices.ContainsFunc(s.failed, o.failedAdd) && !o.lacksAdds():
			return "Adds to the counter were reported as failed; either the system is at fault" + or
		}
	}
	return ""
}

// lacksAdds reports whether the anomaly's read of a counter that only grows returned less than the
// adds acknowledged before it. An add that took effect although it failed cannot explain that.
func (s *scene) lacksAdds() bool {
	acknowledged := int64(0)
	for i := range s.last {
		if s.h.F(i) != "add" || s.h.KeyID(i) != s.h.KeyID(s.last) {
			continue
		}
		n := decode[int64](s.h.Value(s.begin(i)))
		if n < 0 {
			return false
		}
		if s.h.Type(i) == histories.OK && i < s.begin(s.last) {
			acknowledged += n
		}
	}
	return decode[int64](s.h.Value(s.last)) < acknowledged
}

// failedAdd reports whether op i is a failed add that began before the anomaly's read of its key ended.
func (s *scene) failedAdd(i int) bool {
	return s.h.Type(i) == histories.Fail && s.h.F(i) == "add" && s.h.KeyID(i) == s.h.KeyID(s.last) && s.begin(i) < s.last
}
