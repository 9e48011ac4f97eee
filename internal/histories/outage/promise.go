package outage

import (
	"slices"
	"time"

	"github.com/torture-harness/torture/internal/histories/faultkind"
)

// The fields of Op.Ext with which a completion says where its time went, in nanoseconds.
const (
	// TookField is the time that the client has spent on the request. Only a node with a promise gets it.
	TookField = "took"
	// StartField is the time for which the request has waited for the start of a client.
	StartField = "client-start"
)

// Tolerance returns the time that is added to a promise to answer in time, for the client's own work.
func Tolerance(promise time.Duration) time.Duration { return max(100*time.Millisecond, promise/10) }

// LeastTimeout returns the shortest timeout of clients under which a broken promise shows.
func LeastTimeout(promise time.Duration) time.Duration { return promise + 2*Tolerance(promise) }

// Hits reports whether f acts on one of the nodes itself, or on its connections with clients. A partition
// only separates nodes from each other.
func (f Fault) Hits(nodes []string) bool {
	return !faultkind.Of(f.Kind).Cuts && slices.ContainsFunc(f.Victims(), func(n string) bool { return slices.Contains(nodes, n) })
}
