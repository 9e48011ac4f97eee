package clients

import (
	"context"
	"encoding/json"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/system/padding"
	"github.com/torture-harness/torture/system"
)

// do calls c.Do, and pads the values for a client in Go under the variant large-values. Package
// program does so itself, since it must validate the unpadded answers.
func (g *Group) do(ctx context.Context, c system.Client, op histories.Op) (any, error) {
	if g.cfg.System.Client != nil || !padding.InEffect(g.cfg.Requests, g.supports) {
		return c.Do(ctx, op)
	}
	op.Value = g.padded.Pad(op)
	result, err := c.Do(ctx, op)
	text, malformed := json.Marshal(result)
	if err != nil || malformed != nil { // system.Complete reports either
		return result, err
	}
	plain, _ := g.padded.Unpad(op, text)
	return plain, nil
}
