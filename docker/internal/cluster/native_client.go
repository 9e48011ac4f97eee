package cluster

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"

	"github.com/torture-harness/torture/docker/internal/host/wire"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/node"
)

// Invoke sends a client's operation to the node. It returns the completion, and the
// Lamport time of the node's answer. It never sends an operation twice.
func (m native) Invoke(ctx context.Context, op histories.Op) (done histories.Op, after uint64) {
	done = op
	done.Lamport = 0
	fail := func(t histories.Type, why string) (histories.Op, uint64) {
		done.Type, done.Error = t, why
		return done, after
	}
	m.cl.Stamp(&op) // so that the effects follow the invocation, whatever the node's clock shows
	body, err := json.Marshal(wire.Operation{F: op.F, Key: op.Key, Value: op.Value, Lamport: op.Lamport})
	if err != nil {
		panic(fmt.Sprintf("op %d: encode: %v", op.Index, err)) // never happens: generators create only valid values
	}
	ctx, cancel := context.WithTimeout(ctx, m.cl.Config.Timeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+m.Address+wire.Op, bytes.NewReader(body))
	if err != nil {
		return fail(histories.Fail, err.Error())
	}
	req.Header.Set("Content-Type", "application/json")
	resp, err := m.cl.http.Do(req)
	var answer []byte
	if err == nil {
		defer resp.Body.Close()
		answer, err = io.ReadAll(resp.Body)
	}
	var dial *net.OpError
	switch {
	case err != nil && ctx.Err() != nil:
		return fail(histories.Info, "timeout")
	case errors.As(err, &dial) && dial.Op == "dial":
		return fail(histories.Fail, histories.NotReceived)
	case err != nil:
		return fail(histories.Info, "connection reset")
	case resp.StatusCode == http.StatusBadRequest:
		return fail(histories.Fail, "not understood: "+string(bytes.TrimSpace(answer)))
	case resp.StatusCode != http.StatusOK:
		return fail(histories.Info, resp.Status)
	}
	if after, err = CompleteOp(&done, answer); err != nil {
		return fail(histories.Info, err.Error())
	}
	return done, after
}

// CompleteOp sets type, value and error of op from answer, the JSON object with which a
// node answered the operation. It returns the Lamport time in the answer. Unknown fields
// of the answer become op.Ext.
func CompleteOp(op *histories.Op, answer []byte) (after uint64, err error) {
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(answer, &fields); err != nil {
		return 0, fmt.Errorf("invalid answer %.80q: %w", answer, err)
	}
	var kind string
	for name, v := range map[string]any{"type": &kind, "error": &op.Error, "lamport": &after} {
		if raw, ok := fields[name]; ok {
			if err := json.Unmarshal(raw, v); err != nil {
				return 0, fmt.Errorf("invalid answer %.80q: field %s: %w", answer, name, err)
			}
		}
		delete(fields, name)
	}
	switch kind {
	case "ok":
		op.Type = histories.OK
		if op.Value, err = node.Canon(fields["value"]); err != nil {
			return 0, fmt.Errorf("invalid answer %.80q: field value: %w", answer, err)
		}
	case "fail":
		op.Type = histories.Fail
	default:
		return 0, fmt.Errorf("invalid answer %.80q: the field type is neither ok nor fail", answer)
	}
	delete(fields, "value")
	op.Ext = nil
	if len(fields) > 0 {
		op.Ext = fields
	}
	return after, nil
}
