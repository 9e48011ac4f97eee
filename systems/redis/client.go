package redis

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"

	redigo "github.com/gomodule/redigo/redis"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/data/variant"
	"github.com/torture-harness/torture/system"
)

// client sends each operation as one command. Its library never retries.
type client struct {
	address string
	sets    bool        // keys name sets, not registers
	conn    redigo.Conn // nil: not connected
}

func connect(_ context.Context, e system.Endpoint) (system.Client, error) {
	return &client{address: e.Address, sets: e.Workload == "set"}, nil
}

// Supports implements system.VariantClient.
func (*client) Supports() []string {
	return []string{variant.WriteOnce, variant.ManyKeys, variant.Deletes, variant.LargeValues, variant.SeveralSets}
}

// Do performs op at the client's node.
func (c *client) Do(ctx context.Context, op histories.Op) (any, error) {
	name, args, err := c.command(op)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", system.ErrBroken, err)
	}
	if c.conn == nil || c.conn.Err() != nil { // the library has closed a connection with an error
		if c.conn, err = redigo.DialContext(ctx, "tcp", c.address); err != nil {
			return nil, system.NoEffect(err.Error())
		}
	}
	reply, err := redigo.DoContext(c.conn, ctx, name, args...)
	if err != nil {
		return nil, classify(err)
	}
	return result(op, reply)
}

// Close closes the connection.
func (c *client) Close() error {
	if c.conn == nil || c.conn.Err() != nil {
		return nil
	}
	return c.conn.Close()
}

// casScript begins with a line that makes a replica refuse it before it compares.
const casScript = `#!lua
if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
redis.call('SET', KEYS[1], ARGV[2])
return 1`

// command returns the command for op. A replica would answer GET and SMEMBERS with stale data.
// It refuses GETEX and SORT, although they only read with these arguments.
func (c *client) command(op histories.Op) (name string, args []any, err error) {
	key, value := strings.Trim(string(op.Key), `"`), string(op.Value)
	switch op.F {
	case "read":
		if c.sets || key == "" {
			return "SORT", []any{"elements" + key, "ALPHA"}, nil // as numbers, a corrupt element would fail the read
		}
		return "GETEX", []any{key}, nil
	case "write":
		return "SET", []any{key, value}, nil
	case "delete":
		return "DEL", []any{key}, nil
	case "add":
		return "SADD", []any{"elements" + key, value}, nil
	case "cas":
		pair, err := histories.Decode[[2]json.RawMessage](op)
		return "EVAL", []any{casScript, 1, key, string(pair[0]), string(pair[1])}, err
	}
	return "", nil, fmt.Errorf("redis has no operation %q: want read, write, delete, cas or add", op.F)
}

// result returns the result of op, given the reply to its command.
func result(op histories.Op, reply any) (any, error) {
	elements, isSet := reply.([]any)
	switch {
	case op.F == "cas" && reply == int64(0):
		return nil, system.Mismatch
	case op.F != "read":
		return op.Value, nil
	case isSet:
		for i, e := range elements {
			elements[i] = stored(e)
		}
		return elements, nil
	}
	return stored(reply), nil
}

// stored returns a value of the server as a number or a JSON string. No client wrote any other text,
// which is for the checker to report.
func stored(reply any) any {
	text, ok := reply.([]byte)
	if !ok {
		return reply
	}
	if n, err := strconv.ParseInt(string(text), 10, 64); err == nil && strconv.FormatInt(n, 10) == string(text) {
		return n
	}
	if json.Valid(text) && text[0] == '"' {
		return json.RawMessage(text)
	}
	return string(text)
}

// classify returns a NoEffect for the errors that a server gives before it executes a command,
// and otherwise err.
func classify(err error) error {
	refusal, _ := errors.AsType[redigo.Error](err)
	switch code, _, _ := strings.Cut(string(refusal), " "); code {
	case "READONLY":
		return system.NotLeader
	case "LOADING":
		return system.NoEffect(refusal)
	}
	return err
}
