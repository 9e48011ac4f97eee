package cluster

import (
	"time"
)

const (
	// SilenceTimeout is how long a node must not answer to count as cut or paused.
	SilenceTimeout = 300 * time.Millisecond
	// Attempts is how often an action is tried before it counts as failed. On a busy
	// machine, a single attempt can fail without a reason.
	Attempts = 3
)

// CallTimeout limits one attempt to connect to a node.
const CallTimeout = time.Second

// AskEvery is the pause between two questions to a foreign node that does not serve yet.
const AskEvery = 100 * time.Millisecond

// DefaultRecovery is how long one of torture's own nodes may take to answer again after a cure. Some waits
// for foreign nodes use it too. Tests change it.
var DefaultRecovery = 10 * time.Second
