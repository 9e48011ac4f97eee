package maelstrom_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/targets/maelstrom"
	"github.com/torture-harness/torture/node"
)

type body = maelstrom.Body

// A program serves all workloads. Its mode selects a defect, or an unusual but correct behavior.
type program struct {
	*cluster
	self  node.ID
	began time.Duration
	ids   int
	added map[string]int // elements or deltas, by a unique name
	own   map[string]any // registers, in the modes without a shared store
}

// A cluster has what the programs of a run share.
type cluster struct {
	workload, mode string
	services       *maelstrom.Services
	messages       int
}

type gossip struct{ JSON string }

type request struct {
	Type                         string
	Key, Value, From, To, Echo   any
	Message, Element, Delta, Msg int
	Txn                          [][]any
	Offsets                      map[string]int
	Keys                         []string
}

func (p *program) Start(env *node.Env) {
	p.self, p.began, p.added, p.own = env.ID, env.Now, map[string]int{}, map[string]any{}
	env.After(time.Second, "gossip")
}

func (p *program) Timer(env *node.Env, _ string) {
	if p.mode != "once" {
		p.gossip(env, p.added)
	}
	env.Record(maelstrom.TrafficRecord, maelstrom.Traffic{Messages: p.messages})
	env.After(time.Second, "gossip")
}

func (p *program) gossip(env *node.Env, added map[string]int) {
	if len(added) > 0 {
		p.messages += len(env.Peers) - 1
		env.BroadcastOthers(gossip{string(histories.Encode(added))})
	}
}

func (p *program) second(env *node.Env) bool { return slices.Index(env.Peers, p.self) == 1 }

// behind reports whether the node does not see the writes of others. The load lasts 10 s, and the recovery as long.
func (p *program) behind(env *node.Env) bool {
	return p.second(env) && env.Now-p.began > 5*time.Second && (p.mode == "deaf" || p.mode == "late" && env.Now-p.began < 28*time.Second)
}

func (p *program) Receive(env *node.Env, _ node.ID, m any) {
	if p.behind(env) {
		return
	}
	var got map[string]int
	json.Unmarshal([]byte(m.(gossip).JSON), &got)
	if p.mode == "arrival" {
		for _, name := range slices.Sorted(maps.Keys(got)) {
			if _, known := p.added[name]; !known {
				p.own[strings.Fields(name)[2]] = got[name]
			}
		}
	}
	maps.Copy(p.added, got)
}

func (p *program) Request(env *node.Env, r node.Request) {
	var in request
	if err := json.Unmarshal(histories.Encode(maelstrom.Request(p.workload, r)), &in); err != nil {
		panic(err)
	}
	reply := body{"type": "error", "code": 11, "text": "not the leader"}
	if p.mode != "follower" || !p.second(env) {
		reply = body{"type": in.Type + "_ok", "extra": true}
		maps.Copy(reply, p.serve(env, in))
	}
	switch c, err := maelstrom.Complete(p.workload, r, histories.Encode(reply)); {
	case err != nil:
		panic(err)
	case c.Type == histories.OK:
		env.Reply(r, c.Value)
	case c.Type == histories.Fail:
		env.Fail(r, c.Error)
	}
}

func (p *program) call(env *node.Env, request body) (reply body) {
	service := "lin-kv"
	if p.mode == "seq-kv" {
		service = p.mode
	}
	p.messages += 2
	json.Unmarshal(histories.Encode(p.services.Handle(service, string(p.self), histories.Encode(request), env.Rand("service"))), &reply)
	return reply
}

func (p *program) get(env *node.Env, key any) any {
	if p.mode == "alone" {
		return p.own[fmt.Sprint(key)]
	}
	return p.call(env, body{"type": "read", "key": key})["value"]
}

func (p *program) put(env *node.Env, key, value any) {
	p.own[fmt.Sprint(key)] = value
	p.call(env, body{"type": "write", "key": key, "value": value})
}

func (p *program) list(env *node.Env, key any) []any {
	list, _ := p.get(env, key).([]any)
	return slices.Clip(list)
}

func (p *program) serve(env *node.Env, in request) body {
	p.ids++
	switch {
	case p.mode == "flaky" && p.ids%5 == 0:
		return body{"type": "error", "code": 14}
	case p.mode == "mute" && p.second(env) && env.Now-p.began > 5*time.Second:
		return body{"type": "error", "code": 13}
	case p.mode == "refuses" && in.Type == "cas" && p.ids%3 == 0:
		return body{"type": "error", "code": 22}
	case p.workload == "lin-kv":
		return p.call(env, body{"type": in.Type, "key": in.Key, "value": in.Value, "from": in.From, "to": in.To})
	case p.workload == "kafka":
		return p.serveLog(env, in)
	case in.Type == "echo" && p.mode == "constant":
		return body{"echo": "Please echo 1"}
	case in.Type == "echo":
		return body{"echo": in.Echo}
	case in.Type == "generate" && p.mode == "alone":
		return body{"id": p.ids}
	case in.Type == "generate":
		return body{"id": []any{p.self, p.ids}}
	case in.Type == "txn" && (p.mode == "available" || p.mode == "arrival"):
		return p.serveLocally(env, in.Txn)
	case in.Type == "txn":
		for _, s := range in.Txn {
			switch s[0] {
			case "append":
				p.put(env, s[1], append(p.list(env, s[1]), s[2]))
			case "w":
				p.put(env, s[1], s[2])
			default:
				if s[2] = p.get(env, s[1]); s[2] == nil && p.mode == "zero" {
					s[2] = 0
				}
			}
		}
		return body{"txn": in.Txn}
	case in.Type == "read":
		values, sum := slices.Sorted(maps.Values(p.added)), 0
		for _, n := range values {
			sum += n
		}
		switch {
		case p.mode == "twice" && p.workload == "broadcast":
			return body{"messages": append(values, values...)}
		case p.workload == "broadcast":
			return body{"messages": values}
		case p.workload == "g-set":
			return body{"value": values}
		case p.mode == "twice" && env.Now-p.began < 10*time.Second:
			return body{"value": 2 * sum}
		}
		return body{"value": sum}
	}
	add := map[string]int{fmt.Sprint(p.self, "/", p.ids): in.Message + in.Element + in.Delta}
	maps.Copy(p.added, add)
	p.gossip(env, add)
	if p.mode == "unsure" && p.ids%4 == 0 {
		return body{"type": "error", "code": 1000}
	}
	return nil
}

// serveLocally executes a transaction on registers without waiting for other nodes. The write with the greatest Lamport time wins,
// or in the mode arrival the one that came last.
func (p *program) serveLocally(env *node.Env, txn [][]any) body {
	clock, writes := 0, map[string]int{}
	latest := map[string]int{}
	for _, name := range slices.Sorted(maps.Keys(p.added)) {
		var at, key string
		fmt.Sscanf(name, "%d %s %s", &clock, &at, &key)
		latest[key] = p.added[name]
	}
	for _, s := range txn {
		key := fmt.Sprint(s[1])
		if s[0] == "w" {
			latest[key] = int(s[2].(float64))
			p.own[key] = latest[key]
			writes[fmt.Sprintf("%d %s %s", max(clock+1, 100_000), p.self, key)] = latest[key]
		} else if p.mode == "arrival" {
			s[2] = p.own[key]
		} else if n, ok := latest[key]; ok {
			s[2] = n
		}
	}
	maps.Copy(p.added, writes)
	p.gossip(env, writes)
	return body{"txn": txn}
}

// serveLog gives messages the offsets 100, 110, 120, …, and returns at most two of each key.
func (p *program) serveLog(env *node.Env, in request) body {
	offset := func(i int) int { return 100 + 10*i }
	switch in.Type {
	case "send":
		log := p.list(env, in.Key.(string))
		p.put(env, in.Key, append(log, in.Msg))
		if p.mode == "eager" {
			p.put(env, "committed "+in.Key.(string), offset(len(log)))
		}
		return body{"offset": offset(len(log))}
	case "poll":
		msgs := map[string][][]any{}
		for _, key := range slices.Sorted(maps.Keys(in.Offsets)) {
			for i, m := range p.list(env, key) {
				if offset(i) >= in.Offsets[key] && len(msgs[key]) < 2 && !p.behind(env) {
					msgs[key] = append(msgs[key], []any{offset(i), m})
				}
			}
		}
		return body{"msgs": msgs}
	case "commit_offsets":
		for _, key := range slices.Sorted(maps.Keys(in.Offsets)) {
			p.put(env, "committed "+key, in.Offsets[key])
		}
		return nil
	}
	offsets := body{}
	for _, key := range in.Keys {
		if offsets[key] = p.get(env, "committed "+key); offsets[key] == nil {
			offsets[key] = 0
		}
	}
	return body{"offsets": offsets}
}
