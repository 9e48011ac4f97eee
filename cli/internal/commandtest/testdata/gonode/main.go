// Gonode is a correct node for most of Maelstrom's challenges, with one goroutine for each request. Its argument is
// the workload. With the argument racy, it generates ids by an increment without a lock.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"log"
	"maps"
	"os"
	"slices"
	"sync"
	"time"
)

type body = map[string]any

type message struct {
	Src  string `json:"src"`
	Dest string `json:"dest"`
	Body body   `json:"body"`
}

var (
	me    string
	nodes []any

	mu       sync.Mutex
	count    int
	known    = map[float64]bool{}
	unacked  = map[string]map[float64]bool{}
	logs     = map[string][]any{}
	state    = map[float64]any{}
	awaiting = map[float64]chan body{}
)

func send(dest string, b body) {
	line, _ := json.Marshal(message{me, dest, b})
	os.Stdout.Write(append(line, '\n'))
}

// call returns the reply of a service or a node.
func call(dest string, b body) body {
	reply := make(chan body, 1)
	mu.Lock()
	count++
	b["msg_id"], awaiting[float64(count)] = count, reply
	mu.Unlock()
	send(dest, b)
	return <-reply
}

// learn adds numbers, and keeps the new ones for the neighbours in a star around n0.
func learn(from string, numbers ...any) {
	for _, n := range numbers {
		if known[n.(float64)] {
			continue
		}
		known[n.(float64)] = true
		for peer, pending := range unacked {
			if peer != from {
				pending[n.(float64)] = true
			}
		}
	}
}

func gossip() {
	for range time.Tick(250 * time.Millisecond) {
		mu.Lock()
		for peer, pending := range unacked {
			if len(pending) > 0 {
				send(peer, body{"type": "gossip", "numbers": slices.Collect(maps.Keys(pending))})
			}
		}
		mu.Unlock()
	}
}

// counter serves a request of g-counter. Each node keeps its own sum in seq-kv.
func counter(b body) body {
	sum := func(node any) float64 {
		n, _ := call("seq-kv", body{"type": "read", "key": node})["value"].(float64)
		return n
	}
	for b["type"] == "add" {
		old := sum(me)
		if call("seq-kv", body{"type": "cas", "key": me, "from": old, "to": old + b["delta"].(float64), "create_if_not_exists": true})["type"] != "error" {
			return body{}
		}
	}
	total := 0.0
	call("seq-kv", body{"type": "write", "key": "barrier", "value": fmt.Sprint(me, time.Now())})
	for _, node := range nodes {
		total += sum(node)
	}
	return body{"value": total}
}

func handle(workload, from string, b body) body {
	switch {
	case b["type"] == "generate" && workload == "racy":
		n := count
		log.Print("generating ", n)
		count = n + 1
		return body{"id": fmt.Sprint(me, "-", n)}
	case workload == "g-counter":
		return counter(b)
	case workload == "kafka" && me != "n0":
		return call("n0", maps.Clone(b))
	}
	mu.Lock()
	defer mu.Unlock()
	switch b["type"] {
	case "echo":
		return body{"echo": b["echo"]}
	case "generate":
		count++
		return body{"id": fmt.Sprint(me, "-", count)}
	case "topology":
		for _, node := range nodes {
			if node != me && (me == "n0" || node == "n0") {
				unacked[node.(string)] = map[float64]bool{}
			}
		}
		go gossip()
	case "broadcast":
		learn(from, b["message"])
	case "gossip":
		learn(from, b["numbers"].([]any)...)
		send(from, body{"type": "heard", "numbers": b["numbers"]})
		return nil
	case "heard":
		for _, n := range b["numbers"].([]any) {
			delete(unacked[from], n.(float64))
		}
		return nil
	case "read":
		return body{"messages": slices.Collect(maps.Keys(known))}
	case "send":
		key := b["key"].(string)
		logs[key] = append(logs[key], []any{len(logs[key]), b["msg"]})
		return body{"offset": len(logs[key]) - 1}
	case "poll":
		msgs := body{}
		for key, offset := range b["offsets"].(body) {
			msgs[key] = logs[key][min(int(offset.(float64)), len(logs[key])):]
		}
		return body{"msgs": msgs}
	case "list_committed_offsets":
		return body{"offsets": body{}}
	case "txn", "replicate":
		for _, step := range b["txn"].([]any) {
			if s := step.([]any); s[0] == "r" {
				s[2] = state[s[1].(float64)]
			} else {
				state[s[1].(float64)] = s[2]
			}
		}
		if b["type"] == "replicate" {
			return nil
		}
		for _, node := range nodes {
			if node != me {
				send(node.(string), body{"type": "replicate", "txn": b["txn"]})
			}
		}
		return body{"txn": b["txn"]}
	}
	return body{}
}

func main() {
	lines := bufio.NewScanner(os.Stdin)
	for lines.Buffer(nil, 1<<24); lines.Scan(); {
		var m message
		if err := json.Unmarshal(lines.Bytes(), &m); err != nil {
			log.Fatal(err)
		}
		if id, isReply := m.Body["in_reply_to"].(float64); isReply {
			mu.Lock()
			awaiting[id] <- m.Body
			delete(awaiting, id)
			mu.Unlock()
		} else if m.Body["type"] == "init" {
			me, nodes = m.Body["node_id"].(string), m.Body["node_ids"].([]any)
			send(m.Src, body{"type": "init_ok", "in_reply_to": m.Body["msg_id"]})
		} else {
			go func() {
				if reply := handle(os.Args[1], m.Src, m.Body); reply != nil {
					reply["type"], reply["in_reply_to"] = fmt.Sprint(m.Body["type"], "_ok"), m.Body["msg_id"]
					send(m.Src, reply)
				}
			}()
		}
	}
}
