package story

import (
	"encoding/json"
	"fmt"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/histories/catchup"
)

// lostAtNodes returns a sentence about a write that some nodes still lack in their last final read,
// while others return it. It returns "" if the anomaly's set or register has no such write.
func (s *scene) lostAtNodes() string {
	if !s.Foreign || !s.onlyClients() || catchup.IsCanary(s.h, s.last) {
		return ""
	}
	if element, ok := fact.Missing.In(s.Facts); ok && s.reads(s.last) {
		return s.lostElement(element)
	}
	if fact.NoLinearization.In(s.Facts) {
		return s.lostWrite()
	}
	return ""
}

// lastFinalReads returns each node's last successful final read of the anomaly's key.
func (s *scene) lastFinalReads() (reads []int) {
	asked := map[string]bool{"": true}
	for i := s.h.Len() - 1; i >= 0; i-- {
		if catchup.AtRest(s.h, i) && s.reads(i) && s.h.KeyID(i) == s.h.KeyID(s.last) && !asked[s.node(i)] {
			asked[s.node(i)] = true
			reads = append(reads, i)
		}
	}
	return reads
}

// contains reports whether a read of a set has returned the element e.
func (s *scene) contains(read int, e fact.Text) (found bool) {
	jsontext.Elements(s.h.Value(read), func(v []byte) { found = found || jsontext.Text(v) == string(e) })
	return found
}

func (s *scene) lostElement(e fact.Text) string {
	var lacking []string
	kept := false
	for _, read := range s.lastFinalReads() {
		if s.contains(read, e) {
			kept = true
		} else if s.ops[0] < s.begin(read) {
			lacking = append(lacking, s.node(read))
		}
	}
	if !kept || lacking == nil {
		return ""
	}
	return fmt.Sprintf("So %s is lost at %s, where the last read after the recovery still lacks it", value(json.RawMessage(e)), list(sorted(lacking)))
}

// lostWrite looks at the register's last acknowledged update. A node lacks it if only earlier
// updates can have left the value that the node returns.
func (s *scene) lostWrite() string {
	update := -1
	lastEnd := map[string]int{"null": -1} // by value: the latest completion of an update that leaves it
	for call := range s.h.Spans() {
		if s.h.KeyID(call.Begin) != s.h.KeyID(s.last) || call.Outcome == histories.Fail || catchup.IsCanary(s.h, call.Begin) {
			continue
		}
		switch v := s.written(call.Begin); {
		case v == "":
		case call.Outcome == histories.OK:
			update, lastEnd[v] = max(update, call.End), max(lastEnd[v], call.End)
		default:
			lastEnd[v] = histories.Never
		}
	}
	if update < 0 {
		return ""
	}
	var lacking, having []string
	for _, read := range s.lastFinalReads() {
		v := jsontext.Text(s.h.Value(read))
		switch end, known := lastEnd[v]; {
		case v == s.written(s.begin(update)):
			having = append(having, s.node(read))
		case known && end < s.begin(update) && update < s.begin(read):
			lacking = append(lacking, s.node(read))
		}
	}
	if lacking == nil || having == nil {
		return ""
	}
	return fmt.Sprintf("The %s is lost at %s: after the recovery, it shows only at %s", s.request(update), list(sorted(lacking)), list(sorted(having)))
}

// written returns the value that the invocation i leaves in a register, or "" if it is no update.
func (s *scene) written(i int) string {
	switch f, argument := s.h.F(i), s.h.Value(i); {
	case f == "write":
		return jsontext.Text(argument)
	case f == "delete":
		return "null"
	case f == "cas" && len(parts(argument)) == 2:
		return jsontext.Text(parts(argument)[1])
	}
	return ""
}
