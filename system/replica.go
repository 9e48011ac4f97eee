package system

import (
	"strings"

	"github.com/torture-harness/torture/internal/histories/replica"
)

// Replica is a probe for the position up to which a node has applied the replicated log, and optionally
// for a digest of its state there. Exactly one of Path, Send, Exec and Op is set. With Send, Want marks
// the end of the answer. docs/reference/recovery.md#replicas has the rules that the answers must keep.
type Replica struct {
	Probe
	// Op is an operation of the system's Client in Go. Its result is the answer.
	Op string `json:"op,omitempty"`
	// Match is a regular expression with the named group position, and optionally digest and stream.
	// Without it, the answer must be a JSON object with these members, or a list of such objects.
	Match string `json:"match,omitempty"`
	// Group names the nodes that hold the same data, such as the replicas of one shard.
	Group string `json:"group,omitempty"`
	// Rewinds means that the system may discard applied writes and reuse their positions, as after an
	// asynchronous failover. Digests must then agree only at the end of the run.
	Rewinds bool `json:"rewinds,omitempty"`
}

// replicaMistakes returns the mistakes in n.Replica.
func (s System) replicaMistakes(n Node) (all []string) {
	p := n.Replica
	if p == nil {
		return nil
	}
	wrong := func(text string) { all = append(all, "probe replica: "+text) }
	ways := 0
	for _, set := range []bool{p.Path != "", p.Send != "", len(p.Exec) > 0, p.Op != ""} {
		if set {
			ways++
		}
	}
	switch {
	case ways != 1:
		wrong("want exactly one of path, send, exec and op")
	case p.Path != "" && !strings.HasPrefix(p.Path, "/"):
		wrong("the path must begin with a slash")
	case p.Send != "" && p.Want == "":
		wrong("send needs want, the text that ends the answer")
	}
	if _, err := replica.Compile(p.Match); err != nil {
		wrong("match: " + err.Error())
	}
	for _, other := range s.Nodes {
		if o := other.Replica; o != nil && o.Group == p.Group && o.Rewinds && !p.Rewinds {
			wrong(other.Name + " of the same group rewinds: set rewinds for all of its nodes")
			break
		}
	}
	return all
}
