package redis

import (
	"encoding/json"
	"fmt"
	"math"
	"strconv"
	"strings"

	redigo "github.com/gomodule/redigo/redis"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
)

// A request has the commands that perform an operation atomically.
type request struct {
	prefix   string
	keys     []string // all have the same hash tag
	commands []command
	reads    bool    // the commands change nothing
	final    bool    // it must begin at the client's own node, to show that this node has recovered
	wait     command // if not nil, it blocks before the commands, and its reply is ignored
	// result returns the operation's result, given a reply for each command.
	result func(replies []any) (any, error)
}

// key adds a key of the named object to r, and returns it. In a cluster, the keys of an object share a slot.
func (r *request) key(object, suffix string) string {
	r.keys = append(r.keys, r.prefix+tagged(object)+suffix)
	return r.keys[len(r.keys)-1]
}

func (r *request) add(c ...any) { r.commands = append(r.commands, c) }

// read adds the only command of an operation that returns what is stored.
func (r *request) read(c ...any) {
	r.add(c...)
	r.reads, r.result = true, first
}

func first(replies []any) (any, error) { return stored(replies[0]), nil }

// script adds a script that changes nothing if it returns nil. The operation then gets the refusal.
func (r *request) script(source string, refusal system.NoEffect, args ...any) {
	r.add(redigo.Args{"EVAL", source, len(r.keys)}.AddFlat(r.keys).Add(args...)...)
	result := r.result
	r.result = func(replies []any) (any, error) {
		if replies[0] == nil && refusal != "" {
			return nil, refusal
		}
		return result(replies)
	}
}

const (
	casScript     = `return redis.call('GET', KEYS[1]) == ARGV[1] and redis.call('SET', KEYS[1], ARGV[2])`
	releaseScript = `return redis.call('GET', KEYS[1]) == ARGV[1] and redis.call('DEL', KEYS[1])`
	acquireScript = `if redis.call('EXISTS', KEYS[1]) == 1 then return false end
local token = redis.call('INCR', KEYS[2])
redis.call('SET', KEYS[1], token, 'PX', ARGV[1])
return token`
)

// plan returns the request for an operation of a workload. Its keys begin with prefix.
func plan(prefix, workload string, op histories.Op) (request, error) {
	r := request{prefix: prefix, final: op.Final, result: func([]any) (any, error) { return op.Value, nil }}
	name, value := strings.Trim(string(op.Key), `"`), string(op.Value)
	if name == "" || name == "null" {
		name = "all"
	}
	var err error
	switch isSet := workload == "set" || workload == "eventual-set"; {
	case workload == "watch":
		err = r.planWatch(name, op)
	case workload == "bank":
		err = r.planBank(op)
	case op.F == "txn":
		err = r.planTxn(op, workload == "list-append" || workload == "append")
	case op.F == "read" && isSet:
		r.read("SMEMBERS", r.key(name, ""))
	case op.F == "add" && isSet:
		r.add("SADD", r.key(name, ""), value)
	case op.F == "read":
		r.read("GET", r.key(name, ""))
	case op.F == "write":
		r.add("SET", r.key(name, ""), value)
	case op.F == "delete":
		r.add("DEL", r.key(name, ""))
	case op.F == "cas":
		var pair [2]json.RawMessage
		pair, err = histories.Decode[[2]json.RawMessage](op)
		r.key(name, "")
		r.script(casScript, system.Mismatch, string(pair[0]), string(pair[1]))
	case op.F == "add":
		r.add("INCRBY", r.key(name, ""), value)
		r.result = first
	case op.F == "generate":
		r.add("INCR", r.key(name, ""))
		r.result = first
	case op.F == "enqueue":
		r.add("RPUSH", r.key(name, ""), value)
	case op.F == "dequeue":
		r.add("LPOP", r.key(name, ""))
		r.result = first
	case op.F == "acquire":
		var lock struct{ Lease float64 }
		err = json.Unmarshal(op.Value, &lock)
		r.key(name, "")
		r.key(name, ":tokens")
		r.result = first
		r.script(acquireScript, "held", int64(math.Ceil(lock.Lease*1000)))
	case op.F == "release":
		r.key(name, "")
		r.script(releaseScript, "not-holder", value)
	case op.F == "locked":
		r.read("EXISTS", r.key(name, ""))
		r.result = func(replies []any) (any, error) { return replies[0] == int64(1), nil }
	}
	if err == nil && len(r.commands) == 0 {
		err = fmt.Errorf("the client of Redis has no operation %q for the workload %s", op.F, workload)
	}
	return r, err
}

// planTxn adds a command for each step of a transaction on lists or registers.
func (r *request) planTxn(op histories.Op, lists bool) error {
	steps, err := histories.Decode[[][3]json.RawMessage](op)
	r.reads = true
	for _, step := range steps {
		switch key := r.key("txn", ":"+string(step[1])); {
		case string(step[0]) == `"append"`:
			r.add("RPUSH", key, string(step[2]))
		case string(step[0]) == `"w"`:
			r.add("SET", key, string(step[2]))
		case lists:
			r.add("LRANGE", key, 0, -1)
		default:
			r.add("GET", key)
		}
		r.reads = r.reads && string(step[0]) == `"r"`
	}
	r.result = func(replies []any) (any, error) {
		done := make([][3]any, len(steps))
		for i, step := range steps {
			if done[i] = [3]any{step[0], step[1], step[2]}; string(step[0]) == `"r"` {
				done[i][2] = stored(replies[i])
			}
		}
		return done, nil
	}
	return err
}

// planBank adds the commands of a transfer, or of a read of balances.
func (r *request) planBank(op histories.Op) error {
	if op.F == "transfer" {
		t, err := histories.Decode[struct{ Amount, From, To int64 }](op)
		r.add("INCRBY", r.key("bank", fmt.Sprint(":", t.From)), -t.Amount)
		r.add("INCRBY", r.key("bank", fmt.Sprint(":", t.To)), t.Amount)
		return err
	}
	accounts, err := histories.Decode[[]int64](op)
	for _, account := range accounts {
		r.read("GET", r.key("bank", fmt.Sprint(":", account)))
	}
	r.result = func(replies []any) (any, error) {
		balances := map[int64]any{}
		for i, account := range accounts {
			if replies[i] != nil {
				balances[account] = stored(replies[i])
			}
		}
		return balances, nil
	}
	return err
}

// stored returns the values in a reply as numbers or JSON strings. No client wrote any other text,
// which is for the checker to report.
func stored(reply any) any {
	switch reply := reply.(type) {
	case []any:
		for i, element := range reply {
			reply[i] = stored(element)
		}
	case []byte:
		if n, err := strconv.ParseInt(string(reply), 10, 64); err == nil && strconv.FormatInt(n, 10) == string(reply) {
			return n
		}
		if json.Valid(reply) && reply[0] == '"' {
			return json.RawMessage(reply)
		}
		return string(reply)
	}
	return reply
}
