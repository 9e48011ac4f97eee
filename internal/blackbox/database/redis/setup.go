package redis

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	redigo "github.com/gomodule/redigo/redis"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/blackbox/database"
)

// rehearsals has operations that use each command of a workload. Any other workload has registers.
var rehearsals = map[string][]string{
	"set":          {"add 1", "read"},
	"eventual-set": {"add 1", "read"},
	"counter":      {"add 1", "read"},
	"cas":          {"write 1", "cas [1,2]", "read"},
	"unique-ids":   {"generate"},
	"queue":        {"enqueue 1", "dequeue"},
	"lock":         {`acquire {"lease":1}`, "locked", "release 1"},
	"bank":         {`transfer {"amount":1,"from":0,"to":1}`, "read [0]"},
	"list-append":  {`txn [["append",1,1],["r",1,null]]`},
	"append":       {`txn [["append",1,1],["r",1,null]]`},
	"rw-register":  {`txn [["w",1,1],["r",1,null]]`},
	"long-fork":    {`txn [["w",1,1],["r",1,null]]`},
	"watch":        {"write 1", "read", `watch {"after":0}`, "delete", "compact-before 1"},
	"register":     {"write 1", "read"},
}

// singleSlot has the workloads whose data lies in one slot of a cluster.
var singleSlot = []string{"queue", "unique-ids", "list-append", "append", "rw-register", "long-fork", "bank", "watch"}

// Setup rehearses the workload and the removal on keys of its own. Redis needs no other preparation.
func (c *client) Setup(ctx context.Context, _ int) error {
	l, err := c.rehearse(ctx)
	if err == nil {
		err = c.takeSurvey(ctx, l)
	}
	if err == nil && l.mode == "cluster" {
		err = c.learnSpares(ctx, l)
	}
	if err == nil && l.mode == "cluster" && !slices.Contains(singleSlot, c.endpoint.Workload) {
		c.survey.Spread, err = l.spread(ctx)
	}
	if err == nil {
		return nil
	}
	if mistake := c.explain(err); mistake != nil {
		return mistake
	}
	return cmp.Or(c.diagnose(ctx, err), err)
}

// rehearse performs the workload's operations, and deletes their keys. It returns the link of the client's node.
func (c *client) rehearse(ctx context.Context) (*link, error) {
	greeting, cancel := context.WithTimeout(ctx, 3*time.Second) // a server of another protocol may stay silent
	defer cancel()
	l, err := c.open(greeting, route{})
	if err != nil {
		return nil, err
	}
	ops, ok := rehearsals[c.endpoint.Workload]
	if !ok {
		ops = rehearsals["register"]
	}
	var keys []string
	for i := 0; i < len(ops) && err == nil; i++ {
		f, value, _ := strings.Cut(ops[i], " ")
		var r request
		if r, err = plan(c.prefix()+"setup:", c.endpoint.Workload, histories.Op{F: f, Value: json.RawMessage(value)}); err == nil {
			r.result = first // an earlier attempt may have left a cause for a refusal
			_, err = c.perform(ctx, r)
		}
		keys = append(keys, r.keys...)
	}
	removal := request{keys: keys, result: first}
	removal.add(redigo.Args{c.deletion()}.AddFlat(keys)...)
	_, notRemoved := c.perform(ctx, removal)
	return l, cmp.Or(err, notRemoved)
}

// deletion returns the command that removes the run's keys. DEL blocks a server while it frees a large set, but not
// every proxy knows UNLINK.
func (c *client) deletion() string {
	if l := c.links[route{}]; l == nil || l.askRole == nil {
		return "DEL"
	}
	return "UNLINK"
}

// takeSurvey describes the server of l, and tests the rights that Remove needs.
func (c *client) takeSurvey(ctx context.Context, l *link) error {
	var info info
	if l.askRole != nil {
		reply, err := l.call(ctx, "INFO")
		if err != nil && code(err) == "" {
			return err
		}
		info = infoIn(reply)
	}
	name := cmp.Or(info["server_name"], l.product, "redis")
	product := strings.TrimSpace(strings.ToUpper(name[:1]) + name[1:] + " " + cmp.Or(info[name+"_version"], l.version))
	switch {
	case l.askRole == nil:
		product = "A proxy of Redis, which does not tell whether a primary or a replica answers"
	case l.mode == "cluster":
		product += " in cluster mode"
	case c.URL.Sentinel:
		product += " with Sentinel"
	}
	c.survey = database.Survey{Notes: []string{product}, Model: "strict-serializable"}
	note := func(format string, args ...any) {
		c.survey.Notes = append(c.survey.Notes, fmt.Sprintf(format, args...))
	}
	switch limit, policy := info["maxmemory"], info["maxmemory_policy"]; {
	case c.Guard != nil: // it ends the run before the server evicts a key
		note("%s", c.Guard.Note())
	case policy == "":
		note("Without the command INFO, torture cannot tell whether the server evicts keys, which would count as lost writes")
	case limit != "0" && (strings.HasPrefix(policy, "allkeys") || strings.HasPrefix(policy, "volatile") && c.endpoint.Workload == "lock"):
		note("The server evicts keys when it reaches maxmemory %s, since maxmemory-policy is %s. An evicted key counts as a lost write", cmp.Or(info["maxmemory_human"], limit), policy)
	}
	if l.mode == "cluster" && slices.Contains(singleSlot, c.endpoint.Workload) {
		note("The data of the workload %s lies in a single slot, so the run tests only one shard", c.endpoint.Workload)
	}
	if c.URL.ReadsAnywhere() {
		if c.survey.Model = "serializable"; c.follows {
			note("Sentinel leads all reads to the primary. To test the reads of replicas, name the servers in a URL that begins with redis://")
		}
	}
	if l.askRole == nil {
		return nil
	}
	return c.atPrimaries(ctx, func(l *link) error {
		_, err := l.call(ctx, "SCAN", 0, "MATCH", c.prefix()+"*")
		return err
	})
}

// Survey implements database.Client.
func (c *client) Survey() database.Survey { return c.survey }

// Remove scans each primary for the run's keys, and deletes them.
func (c *client) Remove(ctx context.Context) error {
	return c.atPrimaries(ctx, func(l *link) error {
		if l.askRole == nil {
			return c.removeBehindProxy(ctx, l)
		}
		for cursor := "0"; ; {
			reply, err := l.call(ctx, "SCAN", cursor, "MATCH", c.prefix()+"*", "COUNT", 1000)
			if err != nil {
				return err
			}
			var deletes []command
			keys, _ := element(reply, 1).([]any)
			for _, key := range keys {
				if l.mode == "cluster" { // the key may be in a slot that the node imports
					deletes = append(deletes, command{"ASKING"})
				}
				deletes = append(deletes, command{c.deletion(), key})
			}
			if len(deletes) > 0 {
				replies, err := l.exchange(ctx, deletes...)
				if err = cmp.Or(err, firstError(replies)); err != nil {
					return err
				}
			}
			if cursor = cmp.Or(text(element(reply, 0)), "0"); cursor == "0" {
				return nil
			}
		}
	})
}

// atPrimaries calls f for the primary, or in a cluster for each node that owns slots.
func (c *client) atPrimaries(ctx context.Context, f func(*link) error) error {
	if l := c.links[route{}]; l != nil {
		l.admitted = false // its role may have changed
	}
	own, err := c.open(ctx, route{})
	if err != nil {
		return err
	}
	if own.mode != "cluster" {
		return f(own)
	}
	owners, _, err := own.members(ctx)
	for _, owner := range owners {
		l, err := c.open(ctx, route{to: owner})
		if err == nil {
			err = f(l)
		}
		if err != nil {
			return fmt.Errorf("the primary %s: %w", cmp.Or(owner, own.address), err)
		}
	}
	return err
}
