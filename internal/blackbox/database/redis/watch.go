package redis

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/system"
)

// The workload watch has two keys. A hash has the registers, the latest revision, and the revision of the latest
// compaction. A stream has an entry for each change, whose ID is its revision.
const (
	// changeScript sets the register ARGV[1] to ARGV[2], or deletes it if there is no ARGV[2].
	changeScript = `if not ARGV[2] and redis.call('HEXISTS', KEYS[1], ARGV[1]) == 0 then return false end
local revision = redis.call('HINCRBY', KEYS[1], 'revision', 1)
redis.call('XADD', KEYS[2], revision .. '-0', ARGV[1], ARGV[2] or '')
if ARGV[2] then redis.call('HSET', KEYS[1], ARGV[1], ARGV[2]) else redis.call('HDEL', KEYS[1], ARGV[1]) end
return revision`
	// compactScript trims by length, since MINID needs Redis 6.2.
	compactScript = `local state = redis.call('HMGET', KEYS[1], 'revision', 'compacted')
local before, latest = tonumber(ARGV[1]), tonumber(state[1] or 0)
if before <= tonumber(state[2] or 0) or before > latest then return end
redis.call('HSET', KEYS[1], 'compacted', before)
redis.call('XTRIM', KEYS[2], 'MAXLEN', latest - before + 1)`
)

// A watch is the argument of the operation watch.
type watch struct {
	After       int64
	Prefix      string
	ChangesOnly bool `json:"changes-only"`
}

// planWatch adds the commands for an operation of the workload watch on the register name.
func (r *request) planWatch(name string, op histories.Op) error {
	state, changes := r.key("watch", ""), r.key("watch", ":changes")
	switch op.F {
	case "read":
		r.read("HGET", state, name)
	case "write":
		r.result = first
		r.script(changeScript, "", name, string(op.Value))
	case "delete":
		r.result = first
		r.script(changeScript, "absent", name)
	case variant.CompactBefore:
		r.script(compactScript, "", string(op.Value))
	case "watch":
		w, err := histories.Decode[watch](op)
		after := fmt.Sprint(w.After, "-0")
		r.wait = command{"XREAD", "COUNT", 1, "BLOCK", 200, "STREAMS", changes, after} // a transaction cannot block
		r.read("HGET", state, "compacted")
		r.read("XREAD", "STREAMS", changes, after)
		r.result = func(replies []any) (any, error) {
			if oldest, _ := stored(replies[0]).(int64); w.After+1 < oldest {
				return nil, system.NoEffect("compacted")
			}
			return w.events(name, replies[1]), nil
		}
		return err
	}
	return nil
}

// events returns the changes of the watched registers in a reply to XREAD. If the reply ends with
// a change of another register, a progress event follows.
func (w watch) events(name string, reply any) []map[string]any {
	events, progress := []map[string]any{}, int64(0)
	entries, _ := element(reply, 0, 1).([]any)
	for _, entry := range entries {
		revision, _ := strconv.ParseInt(strings.TrimSuffix(text(element(entry, 0)), "-0"), 10, 64)
		key, value := text(element(entry, 1, 0)), stored(element(entry, 1, 1))
		if value == "" {
			value = nil
		}
		switch progress = 0; {
		case w.Prefix != "" && strings.HasPrefix(key, w.Prefix):
			events = append(events, map[string]any{"key": key, "revision": revision, "value": value})
		case key == name:
			events = append(events, map[string]any{"revision": revision, "value": value})
		default:
			progress = revision
		}
	}
	if progress != 0 && !w.ChangesOnly {
		events = append(events, map[string]any{"progress": progress})
	}
	return events
}

// element returns the part of nested lists at a path of indexes, or nil.
func element(reply any, path ...int) any {
	for _, i := range path {
		list, _ := reply.([]any)
		if i >= len(list) {
			return nil
		}
		reply = list[i]
	}
	return reply
}
