package commit

import (
	"context"
	"encoding/json"
	"maps"
	"slices"

	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/jsontext"
)

// read collects the records of the nodes and the answers to clients. It reports nodes that
// contradict themselves, and locks that were released too early.
func (c *check) read(ctx context.Context) error {
	for i := range c.h.Len() {
		if i%4096 == 0 && ctx.Err() != nil {
			return ctx.Err()
		}
		if c.h.Process(i).Client() {
			c.readAnswer(i)
			continue
		}
		n := c.nodes.Of(c.h.Process(i))
		if n == number.NotNode {
			continue
		}
		s := c.site(n)
		switch f := c.h.F(i); f {
		case histories.CrashRecord, histories.RestartRecord:
			for _, m := range s.waiting {
				m.waits = nil
			}
			s.waiting = nil
		case "begin", "wait", "locked", "vote", "decide", "apply":
			name := jsontext.Field(c.h.Value(i), "tx")
			if jsontext.Null(name) {
				return records.Missing(c.h.At(i), "want an object with tx, the name of a transaction")
			}
			if err := c.readRecord(i, n, f, c.txn(name)); err != nil {
				return err
			}
		}
	}
	return nil
}

// site returns the state of node n.
func (c *check) site(n int32) *site {
	for int(n) >= len(c.sites) {
		c.sites = append(c.sites, site{})
	}
	return &c.sites[n]
}

// readAnswer reads an answer to a client.
func (c *check) readAnswer(i int) {
	kind := c.h.Type(i)
	if kind != histories.OK && kind != histories.Fail {
		return
	}
	if c.h.F(i) == "final" && kind == histories.OK {
		begin := c.h.Pair(i)
		if begin < 0 {
			begin = i
		}
		c.finals = append(c.finals, final{i, begin})
	}
	name := c.h.Ext(i, "tx")
	if jsontext.Null(name) {
		return
	}
	t := c.txn(name)
	if t.told >= 0 {
		c.Addf("id-reused", []int{t.told, i}, "op %d and op %d are answers to different operations, but both name the transaction %s", t.told, i, t.name)
		return
	}
	t.told = i
}

// readRecord reads record i of node n about t. Its kind is f.
func (c *check) readRecord(i int, n int32, f string, t *transaction) error {
	switch f {
	case "begin":
		return c.readBegin(i, n, t)
	case "wait":
		other := jsontext.Field(c.h.Value(i), "for")
		if jsontext.Null(other) {
			return records.Missing(c.h.At(i), "want the field for to be the name of another transaction")
		}
		c.wait(i, n, t, c.txn(other))
	case "locked":
		return c.readLocks(i, n, t)
	case "vote":
		vote := display.Name(string(jsontext.Field(c.h.Value(i), "vote")))
		if !slices.Contains([]string{"yes", "no", "read-only"}, vote) {
			return records.Missing(c.h.At(i), "want the field vote to be yes, no or read-only")
		}
		c.vote(i, n, t, vote)
	case "decide":
		decision := display.Name(string(jsontext.Field(c.h.Value(i), "decision")))
		if decision != "commit" && decision != "abort" {
			return records.Missing(c.h.At(i), "want the field decision to be commit or abort")
		}
		c.decide(i, n, t, decision == "commit")
	case "apply":
		c.applies = true
		if m := t.member(n); m.applied < 0 {
			m.applied = i
			m.unchanged = missing(m.keys, jsontext.Field(c.h.Value(i), "keys"))
		}
	}
	return nil
}

func (c *check) readBegin(i int, n int32, t *transaction) error {
	var names []histories.Process
	if err := json.Unmarshal(jsontext.Field(c.h.Value(i), "participants"), &names); err != nil || len(names) == 0 {
		return records.Missing(c.h.At(i), "want the field participants to be a list of nodes")
	}
	if t.begin >= 0 {
		c.Addf("id-reused", []int{t.begin, i}, "%s began the transaction %s in op %d, but op %d had begun one of that name", c.nodes.Names[n], t.name, i, t.begin)
		return nil
	}
	t.begin, t.coordinator = i, n
	for _, p := range names {
		k := c.nodes.Of(p)
		if k == number.NotNode {
			return records.Missing(c.h.At(i), "want the field participants to be a list of nodes")
		}
		t.member(k).participant = true
	}
	return nil
}

// readLocks reads the record of locks that t has got at node n. If they conflict with those
// of a prepared transaction, the node has released these before it knew the decision.
func (c *check) readLocks(i int, n int32, t *transaction) error {
	m := t.member(n)
	m.participant, m.waits = true, nil
	if m.keys == nil {
		m.keys = map[string]bool{}
	}
	listed := false
	for field, exclusive := range map[string]bool{"keys": true, "shared": false} { // the order makes no difference
		listed = jsontext.Elements(jsontext.Field(c.h.Value(i), field), func(key []byte) {
			m.keys[string(key)] = m.keys[string(key)] || exclusive
		}) || listed
	}
	if !listed {
		return records.Missing(c.h.At(i), "want the field keys or shared to be a list of locked objects")
	}
	for _, other := range c.site(n).prepared {
		if o := other.member(n); other != t {
			if key, found := conflict(m.keys, o.keys); found {
				c.Addf("early-release", []int{o.voted, i}, "%s gave %s a lock on key %s in op %d, although %s has one. %[1]s voted yes on that transaction in op %[6]d, and does not know the decision",
					c.nodes.Names[n], t.name, key, i, other.name, o.voted)
			}
		}
	}
	return nil
}

// conflict returns an object that a and b lock, one of them exclusively. Of several, it
// returns the one whose key sorts first.
func conflict(a, b map[string]bool) (first string, found bool) {
	for key, exclusive := range a { // the order makes no difference
		if also, locked := b[key]; locked && (exclusive || also) && (!found || key < first) {
			first, found = key, true
		}
	}
	return display.Name(first), found
}

// missing returns an object that is locked exclusively, but that the list changed lacks. The
// result is "" if there is none, or no list.
func missing(locked map[string]bool, changed []byte) string {
	has := map[string]bool{}
	if !jsontext.Elements(changed, func(key []byte) { has[string(key)] = true }) {
		return ""
	}
	for _, key := range slices.Sorted(maps.Keys(locked)) {
		if locked[key] && !has[key] {
			return display.Name(key)
		}
	}
	return ""
}

// vote reads a vote of node n. Only its first vote on t counts.
func (c *check) vote(i int, n int32, t *transaction, vote string) {
	m := t.member(n)
	m.participant = true
	if m.vote != "" {
		if m.vote != vote {
			c.Addf("vote-reversed", []int{m.voted, i}, "%s voted %s on %s in op %d, and %s in op %d", c.nodes.Names[n], m.vote, t.name, m.voted, vote, i)
		}
		return
	}
	m.vote, m.voted = vote, i
	if vote == "yes" && m.decided < 0 {
		s := c.site(n)
		s.prepared = append(s.prepared, t)
	}
}

// decide reads a decision of node n. Only its first decision on t counts.
func (c *check) decide(i int, n int32, t *transaction, commits bool) {
	if commits && t.commit < 0 {
		t.commit = i
	}
	if !commits && t.abort < 0 {
		t.abort = i
	}
	m := t.member(n)
	if m.decided >= 0 {
		if m.commits != commits {
			c.Addf("AC2-reversed", []int{m.decided, i}, "%s decided to %s %s in op %d, and to %s it in op %d", c.nodes.Names[n], verb(m.commits), t.name, m.decided, verb(commits), i)
		}
		return
	}
	m.decided, m.commits = i, commits
	s := c.site(n)
	s.prepared = slices.DeleteFunc(s.prepared, func(o *transaction) bool { return o == t })
}

// verb returns the decision as a verb: commit or abort.
func verb(commits bool) string {
	if commits {
		return "commit"
	}
	return "abort"
}
