package replica

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/plural"
)

// SurveyRecord is the name of a survey's record.
const SurveyRecord = "servers"

// AbsentField is true in the completion of a request that a drill has not sent, since its address takes no connection.
const AbsentField = "absent"

// A Survey has the state of a database's servers, as its built-in client sees them. For any other
// system, it has only the addresses of the nodes. Package failover judges surveys.
type Survey struct {
	Began   histories.Time `json:"began"`
	Clock   time.Time      `json:"clock"`           // the time of day at Began
	Final   bool           `json:"final,omitempty"` // it began after the clients' last request, and has digests
	Servers []Server       `json:"servers"`
}

// A Role is the part of a server in the replication. It is "" if the server has not answered.
type Role string

// The roles.
const (
	Primary Role = "primary"
	Replica Role = "replica"
)

// A Server is the state of one server in a Survey.
type Server struct {
	Node    string `json:"node,omitempty"`    // "": a Sentinel or a cluster has led there
	Address string `json:"address,omitempty"` // "": torture has started the server
	Name    string `json:"name,omitempty"`    // the server's name for itself; it changes if the address leads to another server
	Role    Role   `json:"role,omitempty"`
	Shard   string `json:"shard,omitempty"` // equal for the servers that must have the same data

	// Position grows with each change that the server applies, also with those of other users. 0: it is unknown.
	Position uint64 `json:"position,omitempty"`
	// Behind means that a replica has not reached the position that its primary had in the survey before.
	Behind bool `json:"behind,omitempty"`
	// Digest describes the run's data at the server. Only a final survey has it.
	Digest string `json:"digest,omitempty"`

	Detached string `json:"detached,omitempty"` // why the server cannot have the run's data, such as "lacks the table of the run"
	Copying  bool   `json:"copying,omitempty"`  // it loads a whole copy of its primary's data
	Delay    string `json:"delay,omitempty"`    // by which it is configured to lag
	Error    string `json:"error,omitempty"`    // why the role or the digest is missing
}

// Label returns the address of s, or else its node. It is the same in all surveys of a run.
func (s Server) Label() string { return cmp.Or(s.Address, s.Node) }

// Digest returns the value of Server.Digest for that many items, such as rows. data must have them in a fixed order.
func Digest(items int, noun string, data []byte) string {
	sum := sha256.Sum256(data)
	return fmt.Sprintf("%s with the hash %x", plural.Count(items, noun), sum[:6])
}

// Op returns the record of s.
func (s Survey) Op() histories.Op {
	return histories.Op{Process: histories.World, Type: histories.Info, F: SurveyRecord, Value: histories.Encode(s)}
}

// SurveyOf returns the survey that op records, and whether it records one.
func SurveyOf(op histories.Op) (Survey, bool) {
	if op.Process != histories.World || op.F != SurveyRecord {
		return Survey{}, false
	}
	s, err := histories.Decode[Survey](op)
	return s, err == nil && !s.Clock.IsZero()
}
