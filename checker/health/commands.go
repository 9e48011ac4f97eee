package health

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// administrator is nemesis.Administrator.
var administrator = histories.Named("nemesis/admin")

// commands reports each command of a real system's administrator that never did its part of a fault.
// Otherwise a command that works would hide a broken one of the same kind of fault.
func (s *stats) commands(h histories.History) {
	if len(s.o.Serving) == 0 {
		return
	}
	faults := map[string]timeline.Fault{}
	for _, v := range s.line.Faults {
		faults[v.ID] = v
	}
	type outcome struct {
		worked, sent bool
		anomaly      string
		last         int // completion that the anomaly quotes
	}
	byName := map[string]*outcome{}
	first := map[string]string{} // command of each fault's injection
	for i := range h.Len() {
		if h.Process(i) != administrator || h.Type(i) == histories.Invoke {
			continue
		}
		var id string
		_ = json.Unmarshal(h.At(i).Ext["fault"], &id)
		v, known := faults[id]
		if !known {
			continue
		}
		if first[id] == "" {
			first[id] = h.F(i)
		}
		o := byName[h.F(i)]
		if o == nil {
			o = &outcome{anomaly: "fault-not-verified:" + v.Kind}
			byName[h.F(i)] = o
		}
		if first[id] == h.F(i) {
			o.worked = o.worked || v.Verified
		} else {
			o.worked, o.anomaly = o.worked || v.CuredWell, "fault-not-cured:"+v.Kind
		}
		// A list that fails keeps every removal from being sent. Other commands are unsent only at halted nodes.
		sent := !strings.HasPrefix(h.Error(i), histories.NotSent)
		if sent || !o.sent && v.Kind == "membership" {
			o.last, o.sent = i, sent
		}
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		switch o := byName[name]; {
		case o.worked || o.last == 0:
		case h.Type(o.last) == histories.OK:
			s.Emptyf(o.anomaly, "the command %s succeeded in op %d, but its effect was never confirmed", name, o.last)
		default:
			s.Emptyf(o.anomaly, "the command %s never worked; op %d at %s: %s", name, o.last, h.Node(o.last), h.Error(o.last))
		}
	}
}
