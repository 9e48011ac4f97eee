package histories

import (
	"bytes"
	"encoding/json"

	"github.com/torture-harness/torture/internal/base/jsontext"
)

// Interval is a fault in a history, from its injection to its cure. Inject, InForce, Cure
// and Over are indices of ops, or -1 if the history has no such op.
type Interval struct {
	ID   string // id of the fault, unique in the run
	Kind string // kind of fault: partition, kill, …

	Inject    int  // index of the op that begins the injection: the fault may be in force from here on
	InForce   int  // index of the op that reports the injection's success: the fault is in force from here on
	Cure      int  // index of the op that begins the first cure: the fault may be over from here on
	Over      int  // index of the op that completes the last cure: if that succeeded, the fault is over from here on
	Verified  bool // the fault was observed in force at its victims
	CuredWell bool // the last cure succeeded: after it, the victims were observed to be free of the fault

	Value json.RawMessage // the fault as JSON, from the invocation of its injection
}

// Verified reports whether evidence, the value of a completed injection or cure, has the
// member "verified": true.
func Verified(evidence json.RawMessage) bool {
	if evidence = bytes.TrimSpace(evidence); !jsontext.Valid(evidence) || evidence[0] != '{' {
		return false
	}
	members := evidence[jsontext.SkipSpace(evidence, 1) : len(evidence)-1]
	return string(jsontext.Member(members, "verified")) == "true"
}

// Intervals returns the faults of h in the order of their injection.
//
// A nemesis process injects a fault by the operation Inject, and ends it by Cure. The
// value of the invocation must have the fields of a FaultHead. The value of the
// completion has the member "verified". After an injection, it reports whether the fault
// was observed at its victims. After a cure, it reports whether the victims were observed
// to be free of the fault.
func (h History) Intervals() []Interval {
	var all []Interval
	byID := map[string]int{}
	for i := range h.Len() {
		if h.Type(i) != Invoke || h.F(i) != Inject && h.F(i) != Cure || !h.Process(i).Nemesis() {
			continue
		}
		v, done := faultHead(h.Value(i)), h.Pair(i)
		succeeded := done >= 0 && h.Type(done) == OK
		verified := succeeded && Verified(h.Value(done))
		switch k, known := byID[v.ID]; {
		case v.ID == "":
		case h.F(i) == Inject:
			byID[v.ID] = len(all)
			iv := Interval{ID: v.ID, Kind: v.Kind, Inject: i, InForce: -1, Cure: -1, Over: -1, Verified: verified, Value: h.Value(i)}
			if succeeded {
				iv.InForce = done
			}
			all = append(all, iv)
		case known:
			if all[k].Cure < 0 {
				all[k].Cure = i
			}
			all[k].Over, all[k].CuredWell = done, verified
		}
	}
	return all
}

// faultHead returns the head of an encoded fault, or the zero FaultHead if that is malformed. It
// avoids package json for the usual form, since many checkers read the faults of each history.
func faultHead(fault json.RawMessage) FaultHead {
	id, kind := jsontext.Field(fault, "id"), jsontext.Field(fault, "kind")
	if len(id) > 0 && id[0] == '"' && len(kind) > 0 && kind[0] == '"' {
		return FaultHead{ID: string(jsontext.Unquote(id)), Kind: string(jsontext.Unquote(kind))}
	}
	var v FaultHead
	if decode(fault, &v) != nil {
		return FaultHead{}
	}
	return v
}
