package targets

import (
	"bytes"
	"encoding/json"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
)

// staleReleases adds late releases to g, whose holders never release the lock key. Once another process
// has acquired that lock, the former holder releases its expired token. A system that does not check the
// token then frees the lock, and grants it again within the new holder's lease.
// The response to the late release is not checked.
type staleReleases struct {
	g      gen.Generator // it never ends
	key    json.RawMessage
	holder *gen.Op // the latest successful acquire of key
	former *gen.Op // the one before, until its process has released it
}

func (s *staleReleases) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	next := *s
	op, rest, at := s.g.Op(ctx)
	// The release precedes an acquire, when its process holds no other lock. A timeout would end the
	// process, and its successor could not release that lock in its name.
	if op != nil && op.F == "acquire" && s.former != nil && op.Process == s.former.Process {
		next.former = nil
		return ctx.FillFor(gen.Op{F: "release", Key: s.key, Value: s.former.Value}, op.Process), &next, 0
	}
	next.g = rest
	return op, &next, at
}

func (s *staleReleases) Update(ctx gen.Context, ev gen.Op) gen.Generator {
	next := *s
	switch {
	case !bytes.Equal(ev.Key, s.key):
	case ev.F == "release": // g has not asked for it
		return s
	case ev.Type == histories.OK:
		next.holder, next.former = &ev, nil
		// A reused token is an anomaly of its own, and its release would be in order.
		if s.holder != nil && s.holder.Process != ev.Process && !bytes.Equal(s.holder.Value, ev.Value) {
			next.former = s.holder
		}
	}
	next.g = s.g.Update(ctx, ev)
	return &next
}

func (s *staleReleases) String() string { return "StaleReleases(" + gen.Describe(s.g) + ")" }
