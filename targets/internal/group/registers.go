package group

import (
	"cmp"
	"encoding/json"
)

// registers is a key-value store on top of a broadcast. Each write is a message, which a node
// applies when it delivers it. Of the writes to a key, the one with the greatest Lamport timestamp
// wins, so all nodes converge. If the broadcast is causal, the store is causally consistent for
// a client that stays at one node.
type registers struct {
	winners map[string]entry // by key
	// clock is the greatest timestamp of all writes. A clock for each key would not do: the order
	// of conflicting writes must agree with causality across keys.
	clock uint64
}

// apply enters the delivered message e, if it is a write. The sender's name breaks a tie.
func (s *registers) apply(e entry) {
	if e.Key == nil {
		return
	}
	if s.winners == nil {
		s.winners = map[string]entry{}
	}
	s.clock = max(s.clock, e.Time)
	winner := s.winners[string(e.Key)]
	if cmp.Or(cmp.Compare(e.Time, winner.Time), cmp.Compare(e.By, winner.By)) > 0 {
		s.winners[string(e.Key)] = e
	}
}

// read returns the value of a key, or null if no write to it was delivered.
func (s *registers) read(key json.RawMessage) json.RawMessage {
	if e, written := s.winners[string(key)]; written {
		return e.Value
	}
	return json.RawMessage("null")
}
