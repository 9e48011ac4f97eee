package clients

import (
	"context"
	"encoding/json"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
)

// Administer performs an administrator's operation at op.Node, with a client of its own. It returns the
// result as JSON. It may be called concurrently with Invoke.
func (g *Group) Administer(ctx context.Context, op histories.Op) (string, error) {
	c, err := g.connect(ctx, op.Node)
	if err != nil {
		return "", system.NoEffect(histories.NotReceived)
	}
	defer c.Close()
	op.Type = histories.Invoke
	result, err := c.Do(ctx, op)
	if err != nil {
		return "", err
	}
	text, err := json.Marshal(result)
	return string(text), err
}

// Probe performs the operation f of a probe at a node, and reports whether it has returned true. It keeps its client for the
// next call, since a login may cost the server a process. Calls for one node must not overlap.
func (g *Group) Probe(ctx context.Context, node, f string) (bool, error) {
	c, ok := g.probes.LoadAndDelete(node)
	if !ok {
		var err error
		if c, err = g.connect(ctx, node); err != nil {
			return false, err
		}
	}
	defer g.probes.Store(node, c)
	result, err := c.(system.Client).Do(ctx, histories.Op{Type: histories.Invoke, Node: node, F: f})
	return result == true, err
}
