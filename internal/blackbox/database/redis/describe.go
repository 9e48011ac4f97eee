package redis

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/histories/replica"
)

// Describe implements database.Describer. A Sentinel leads to its primary, that primary to its replicas, and a node
// of a cluster to all others. Servers that torture has started are all nodes, so they lead nowhere.
func (c *client) Describe(ctx context.Context, advertised string, withDigest bool) (seen database.Sighting, err error) {
	seen.Guide = c.follows && advertised == ""
	if seen.Guide {
		primary, err := c.askSentinel(ctx, "")
		if err == nil && !c.Disposable {
			seen.Neighbours = []string{primary}
		}
		return seen, nil
	}
	l, err := c.open(ctx, route{to: advertised, anyRole: true})
	if err == nil {
		err = l.refresh(ctx)
	}
	if err != nil {
		return seen, brief(err)
	}
	seen.Role = replica.Primary
	if l.isReplica() {
		seen.Role = replica.Replica
	}
	if l.askRole == nil { // a proxy hides its servers
		return seen, nil
	}
	reply, _ := l.call(ctx, "INFO") // without it, the digest decides alone
	state := infoIn(reply)
	seen.ID, seen.Position = state["run_id"], uint64(state.number("master_repl_offset"))
	seen.Copying = state["master_sync_in_progress"] == "1" || state["loading"] == "1"
	if l.mode == "cluster" {
		seen.Shard = state["master_replid"]
	}
	switch {
	case c.Disposable:
	case l.mode == "cluster":
		_, all, _ := l.members(ctx) // the next survey asks again
		seen.Neighbours = slices.DeleteFunc(all, func(address string) bool { return address == "" })
	case c.URL.Sentinel:
		seen.Neighbours = state.replicas()
	}
	if state["master_link_status"] == "down" {
		seen.Detached = "has no link to a primary"
	} else if withDigest {
		seen.Digest, err = c.digest(ctx, l)
	}
	return seen, cmp.Or(l.Err(), err)
}

// noteKeys makes later digests cover the keys that r may write.
func (d *driver) noteKeys(r request) {
	if r.reads {
		return
	}
	for _, key := range r.keys {
		d.written.Store(key, true)
	}
}

// readers has the command that returns a whole value, by its type. The key follows the command's name.
var readers = map[string]command{
	"string": {"GET"}, "list": {"LRANGE", 0, -1}, "set": {"SMEMBERS"}, "hash": {"HGETALL"}, "stream": {"XRANGE", "-", "+"},
}

// digest returns the digest of the run's keys at the server of l. It asks for the keys that clients have
// written, since a scan would take as long as the user's data is large.
func (c *client) digest(ctx context.Context, l *link) (string, error) {
	batch := 256
	if c.Guard != nil && c.Guard.Padding > 0 { // the server has room for only so many large replies
		batch = readersMax
	}
	var keys []string
	for key := range c.written.Range {
		keys = append(keys, key.(string))
	}
	slices.Sort(keys)
	if l.mode == "cluster" {
		_, _ = l.call(ctx, "READONLY") // without it, the digest lacks all keys
	}
	var data []byte
	items := 0
	for some := range slices.Chunk(keys, batch) {
		values, err := l.values(ctx, some)
		if err != nil {
			return "", err
		}
		for i, value := range values {
			if value != nil {
				data, items = fmt.Appendf(data, "%q%q", some[i], value), items+len(value)
			}
		}
	}
	return replica.Digest(items, "value", data), nil
}

// values returns the elements of each key in a fixed order. They are nil for a key that the server lacks, or that belongs to another shard.
func (l *link) values(ctx context.Context, keys []string) ([][]string, error) {
	commands := make([]command, len(keys))
	for i, key := range keys {
		commands[i] = command{"TYPE", key}
	}
	types, err := l.exchange(ctx, commands...)
	if err != nil {
		return nil, err
	}
	for i, key := range keys {
		if reader := readers[text(types[i])]; reader != nil {
			commands[i] = slices.Insert(slices.Clone(reader), 1, any(key))
		}
	}
	replies, err := l.exchange(ctx, commands...)
	values := make([][]string, len(keys))
	for i, reply := range replies {
		kind := text(types[i])
		if refusal, refused := reply.(error); refused && code(refusal) != "MOVED" && code(refusal) != "ASK" {
			return nil, refusal
		} else if refused || readers[kind] == nil {
			continue
		}
		elements, isList := reply.([]any)
		if !isList {
			elements = []any{reply}
		}
		for j := 0; j < len(elements); j++ {
			element := elements[j : j+1]
			if kind == "hash" { // a field and its value
				element, j = elements[j:min(j+2, len(elements))], j+1
			}
			values[i] = append(values[i], fmt.Sprintf("%s", element))
		}
		if kind == "set" || kind == "hash" {
			slices.Sort(values[i])
		}
	}
	return values, err
}
