package clients

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/system"
)

// The keys of the test for new keys. No run writes enough keys to reach them. They differ only in the
// last character, so a store that truncates keys fails the test.
const writtenKey, absentKey = `"k99999999"`, `"k99999998"`

// inferKeyVariants adds the variants that need new keys to those of a client without a setup. If the run
// has such a variant and the client has not declared it, the client must first pass a test. The reason
// is that a script may have created the only five keys that the client can use.
func (g *Group) inferKeyVariants(ctx context.Context) error {
	if !slices.Contains(g.supports, variant.NoSetup) {
		return nil
	}
	undeclared := slices.ContainsFunc(g.cfg.Requests, func(r system.Request) bool {
		return variant.Named(r.Variant).OwnKeys && !slices.Contains(g.supports, r.Variant)
	})
	// With a FirstKey, even the plain workload has new keys, and the run must not write any others.
	if !undeclared || g.cfg.FirstKey != 0 || g.servesNewKeys(ctx) {
		g.supports = append(slices.Clip(g.supports), variant.WriteOnce, variant.ManyKeys)
	}
	return cmp.Or(g.cfg.Failure(), ctx.Err())
}

// servesNewKeys reports whether a write creates a register, and whether the read of an absent one returns null.
// Its requests are not part of the history.
func (g *Group) servesNewKeys(ctx context.Context) bool {
	serving := g.cfg.System.Serving()
	return g.succeeds(ctx, g.writable(), histories.Op{F: "write", Key: []byte(writtenKey), Value: []byte("1")}, "") &&
		g.succeeds(ctx, serving, histories.Op{F: "read", Key: []byte(writtenKey)}, "1") &&
		g.succeeds(ctx, serving, histories.Op{F: "read", Key: []byte(absentKey)}, "null")
}

// succeeds reports whether op returns want at one of the nodes. An empty want accepts any result. It asks
// the nodes repeatedly, since they may lag or lack a leader. A client that op breaks does not end the run.
func (g *Group) succeeds(ctx context.Context, nodes []string, op histories.Op, want string) bool {
	for giveUp := time.Now().Add(g.patience.newKey); ; {
		for _, node := range nodes {
			op.Type, op.Node = histories.Invoke, node
			done, err := g.tryWithNewClient(ctx, op)
			if err != nil {
				return false
			}
			if done.Type == histories.OK && (want == "" || string(done.Value) == want) {
				return true
			}
		}
		if time.Now().After(giveUp) || g.rest(ctx) != nil {
			return false
		}
	}
}

// tryWithNewClient returns the completion of op, or an error if the client does not start or is broken.
func (g *Group) tryWithNewClient(ctx context.Context, op histories.Op) (histories.Op, error) {
	c, err := g.connect(ctx, op.Node)
	if err != nil {
		return op, err
	}
	limited, cancel := context.WithTimeout(ctx, g.cfg.Timeout)
	defer cancel()
	result, err := c.Do(limited, op)
	done, broken := system.Complete(op, result, err)
	return done, errors.Join(broken, closeClient(c))
}
