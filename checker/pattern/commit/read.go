package commit

import (
	"context"
	"maps"
	"slices"

	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/histories/recordreader"
)

// read collects the records of the nodes and the answers to clients. It reports nodes that
// contradict themselves, and locks that were released too early.
func (c *check) read(ctx context.Context) error {
	in := recordreader.New(c.h, record.CommitBegin{}, record.CommitWait{}, record.CommitLocked{}, record.CommitVote{}, record.CommitDecide{}, record.CommitApply{}).Judging(c.Findings)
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
		if f := c.h.F(i); f == histories.CrashRecord || f == histories.RestartRecord {
			for _, m := range s.waiting {
				m.waits = nil
			}
			s.waiting = nil
		}
		if err := c.readRecord(in, i, n); err != nil {
			return err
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
	t := c.txn(string(name))
	if t.told >= 0 {
		c.Addf("id-reused", []int{t.told, i}, "op %d and op %d are answers to different operations, but both name the transaction %s", t.told, i, t.name)
		return
	}
	t.told = i
}

// readRecord reads op i of node n, if it is a record about a transaction.
func (c *check) readRecord(in *recordreader.Reader, i int, n int32) error {
	v, err := in.Read(i)
	if err != nil {
		return err
	}
	switch v := v.(type) {
	case *record.CommitBegin:
		return c.readBegin(i, n, v)
	case *record.CommitWait:
		c.wait(i, n, c.txn(v.Tx), c.txn(v.For))
	case *record.CommitLocked:
		return c.readLocks(i, n, v)
	case *record.CommitVote:
		c.vote(i, n, c.txn(v.Tx), v.Vote)
	case *record.CommitDecide:
		c.decide(i, n, c.txn(v.Tx), v.Decision == "commit")
	case *record.CommitApply:
		c.applies = true
		if m := c.txn(v.Tx).member(n); m.applied < 0 {
			m.applied, m.unchanged = i, missing(m.keys, v.Keys)
		}
	}
	return nil
}

func (c *check) readBegin(i int, n int32, v *record.CommitBegin) error {
	t := c.txn(v.Tx)
	if len(v.Participants) == 0 {
		return records.Missing(c.h.At(i), "want the field participants to be a list of nodes")
	}
	if t.begin >= 0 {
		c.Addf("id-reused", []int{t.begin, i}, "%s began the transaction %s in op %d, but op %d had begun one of that name", c.nodes.Names[n], t.name, i, t.begin)
		return nil
	}
	t.begin, t.coordinator = i, n
	for _, p := range v.Participants {
		k := c.nodes.OfName(string(p))
		if k == number.NotNode {
			return records.Missing(c.h.At(i), "want the field participants to be a list of nodes")
		}
		t.member(k).participant = true
	}
	return nil
}

// readLocks reads the record of locks that a transaction has got at node n. If they conflict with those
// of a prepared transaction, the node has released these before it knew the decision.
func (c *check) readLocks(i int, n int32, v *record.CommitLocked) error {
	t := c.txn(v.Tx)
	m := t.member(n)
	m.participant, m.waits = true, nil
	if m.keys == nil {
		m.keys = map[string]bool{}
	}
	for k, key := range append(v.Keys, v.Shared...) {
		m.keys[key] = m.keys[key] || k < len(v.Keys)
	}
	if v.Keys == nil && v.Shared == nil {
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
func missing(locked map[string]bool, changed []string) string {
	if changed == nil {
		return ""
	}
	slices.Sort(changed)
	for _, key := range slices.Sorted(maps.Keys(locked)) {
		if _, has := slices.BinarySearch(changed, key); locked[key] && !has {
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
