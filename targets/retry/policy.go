package retry

import (
	"time"

	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets/internal/resilience"
)

// policyOf returns the policy that the flags describe. With --backoff fixed-steps, the delays
// before retries are 1, 2, 4 and 8 s.
func policyOf(o node.Options) resilience.Policy {
	p := resilience.Policy{
		Bug: o.Bug, Kind: o.Flag("jitter"), Base: o.Duration("base"), Cap: o.Duration("cap"),
		Attempts: o.Int("attempts"), Timeout: o.Duration("attempt-timeout"), Deadline: o.Duration("deadline"), Tokens: o.Int("tokens"),
	}
	if o.Flag("backoff") == "fixed-steps" {
		p.Base, p.Cap, p.Attempts, p.Deadline = time.Second, 8*time.Second, 5, 25*time.Second
	}
	p.Jitter = p.Base
	return p
}
