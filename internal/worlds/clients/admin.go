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
