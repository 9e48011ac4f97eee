// Package chain judges chain replication by the logs of the nodes and their answers to clients.
package chain

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/leases"
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/option"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/histories/recordreader"
)

// Declarations returns the description of the checker chain: its name, options and kinds
// of anomalies.
func Declarations() []checker.Declaration {
	return []checker.Declaration{declare()}
}

// Options are the guarantees of the chain under test.
type Options struct {
	// Reads is tail if only the tail answers reads, or craq if every node of the chain does. A
	// node other than the tail then serves only entries that have reached a tail. Empty: tail.
	Reads string `json:"reads,omitempty"`
	// Rejoin is the time after the end of the last fault within which every running node
	// must be back in the chain. 0: not judged.
	Rejoin time.Duration `json:"rejoin,omitempty"`
	// Lease is the duration of a lease, if the configuration node keeps no record on disk of the
	// leases that it has granted. After its restart it must then remove no node for that long. 0:
	// not judged.
	Lease time.Duration `json:"lease,omitempty"`
	// Progress is the time within which a node must join the chain while it is in contact with
	// all of its nodes and with the node that defines it. The node has as long again for each
	// 10,000 updates that it may have to copy. 0: not judged.
	Progress time.Duration `json:"progress,omitempty"`
}

// UnmarshalJSON accepts durations as numbers of nanoseconds or as text such as "5s".
func (o *Options) UnmarshalJSON(b []byte) error {
	type plain Options
	return option.Decode(b, (*plain)(o))
}

// Check returns a checker of chain replication. The head of the chain passes updates on, node
// by node, and the tail answers clients. So each node's log is a prefix of its predecessor's.
// See van Renesse and Schneider, "Chain Replication for Supporting High Throughput and
// Availability", OSDI 2004. For reads at every node, see Terrace and Freedman, "Object Storage
// on CRAQ", USENIX ATC 2009.
//
// The checker reads these records of the nodes, and their crash and restart records:
//
//	chain     {"epoch", "chain"}      a new epoch with this chain begins, head first
//	append    {"epoch", "seq", "op", "f"?, "key"?, "value"?}
//	                                  the node appends op at position seq of its log; a
//	                                  client requested it as the operation f
//	snapshot  {"epoch", "seqs"}       it replaces its log by a copy of the first seqs
//	                                  entries of another node's log
//	lease     {"epoch", "left"}       until left has passed, such as "500ms", it
//	                                  answers reads without asking again whether it
//	                                  is in the chain
//	answer    {"epoch", "op"}         it answers the client that requested the update op
//	answer    {"epoch", "seq", "inv"?}
//	                                  it answers a read from its log up to seq; the request
//	                                  came after op inv, or without inv, just before this op
//
// In place of the record answer, the answer to a client may have the fields epoch and op, or
// epoch and seq. A read counts as answered by the node that the field by names, or else by the
// node that the client asked. Results are judged if append records show the requests.
//
// Two things are not anomalies:
//   - A node may learn of a new chain late. Until then its records name the old epoch, and are
//     judged by the chain of that epoch.
//   - A node may crash after it appended an entry and before it recorded that. So after a crash
//     its log may be longer than its records show.
func Check(o Options) checker.Checker {
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		c := check{Findings: checker.Find(declare()), Options: o, h: h, byEpoch: map[uint64]int32{}, tail: number.NotNode, leases: leases.New(h)}
		c.reader = recordreader.New(h, record.ChainAppend{}, record.ChainAnswer{}, record.ChainLease{}, record.ChainSnapshot{}, record.Chain{}).Judging(c.Findings)
		if err := option.OneOf("reads", o.Reads, []string{"", "tail", "craq"}); err != nil {
			return c.Unknown(err)
		}
		if err := c.readChains(); err != nil {
			return c.Unknown(err)
		}
		if err := c.read(ctx); err != nil {
			return c.Unknown(err)
		}
		if c.unrecorded == 0 {
			c.Looked("agreement of each log with its predecessor's")
		} else {
			c.Skipped("logs of the chain: no node recorded its entries")
		}
		c.finish()
		c.checkProgress()
		c.checkValues()
		c.Stats["chains"], c.Stats["updates"], c.Stats["appends"], c.Stats["answers"] = len(c.chains), len(c.ops.Texts), c.appends, c.answers
		if c.answers > 0 {
			c.Looked("role and epoch of the nodes that answered")
		} else {
			c.Skipped("which node answered: no answer names its epoch")
		}
		c.Vacuous(records.Unread(h, "read", "txn"))
		if c.propagated == 0 {
			c.Vacuous("no node recorded an update from its predecessor")
		}
		return c.Result()
	})
}

func declare() checker.Declaration {
	return checker.Declaration{
		Name:    "chain",
		Doc:     "each node's log is a prefix of its predecessor's, and the tail answers",
		Kinds:   kinds.Names("chain"),
		Timely:  []string{"no-convergence", "no-rejoin", "stalled"},
		Records: true,
		Fields:  []string{"epoch", "op", "seq", "by"},
		New:     checker.Bind(Check),
		Options: map[string]string{
			"reads":    "tail if only the tail answers reads, craq if every node of the chain does",
			"rejoin":   `time in which every node must be back in the chain after all faults are healed, such as "10s"; without it, not judged`,
			"lease":    `duration of a lease, such as "700ms"; a restarted configuration node must remove no node for that long; without it, not judged`,
			"progress": "time within which a node in contact with the whole chain must join it, even during faults; as long again for each 10,000 updates",
		},
		Example: "--option reads=craq",
	}
}

// A check is one run of the checker on a history.
type check struct {
	*checker.Findings
	Options
	h           histories.History
	reader      *recordreader.Reader
	nodes       number.Nodes
	ops         number.Dictionary // numbers the updates
	logs        []*log            // by the number of the node
	formerTails []*log            // logs of tails, as they were before a copy replaced them; only with craq
	chains      []chainEpoch      // all chains, in the order of their records
	byEpoch     map[uint64]int32  // by epoch: index of its chain in chains
	unrecorded  uint64            // up to this position, every log may have unrecorded entries: 0, or math.MaxUint64 if no node records appends

	identity
	leases    leases.Leases
	ackedUpTo []records.Progress // over time: the highest position of an acknowledged update

	appends, propagated, answers int   // numbers of records; propagated counts the appends of nodes that have a predecessor
	tail                         int32 // number of the tail of the current chain, or number.NotNode
	unknownEpochs                int   // number of ops that name an epoch without a chain record
}

// A chainEpoch is an epoch with its chain of nodes.
type chainEpoch struct {
	epoch   uint64
	members []int32 // numbers of the nodes, head first
	record  int     // index of its chain record
}

// after returns the successor of node n in the chain, or number.NotNode if there is none.
func (e chainEpoch) after(n int32) int32 {
	if k := slices.Index(e.members, n); k >= 0 && k+1 < len(e.members) {
		return e.members[k+1]
	}
	return number.NotNode
}

// moved reports whether node n has moved towards the tail. That is so if it is now behind
// a node that it preceded in an earlier chain, the argument before.
func (e chainEpoch) moved(n int32, before chainEpoch) bool {
	k := slices.Index(before.members, n)
	return slices.ContainsFunc(e.members[:max(slices.Index(e.members, n), 0)], func(m int32) bool {
		return k >= 0 && slices.Index(before.members, m) > k
	})
}

// readChains reads the records of all new chains in advance. Nodes may name an epoch
// before the record of its chain appears in the history.
func (c *check) readChains() error {
	c.unrecorded = math.MaxUint64 // unless nodes tell of their logs
	for i := range c.h.Len() {
		if !c.compared && c.h.F(i) == "append" && !c.h.Process(i).Client() {
			_, _ = c.reader.Read(i) // read reports the error
			c.compared, c.unrecorded = c.reader.Has("f"), 0
		}
		if c.h.F(i) != "chain" || c.nodes.Of(c.h.Process(i)) == number.NotNode {
			continue
		}
		v, err := recordreader.As[record.Chain](c.reader, i)
		if err != nil {
			return err
		}
		e := chainEpoch{epoch: v.Epoch, record: i}
		for _, who := range v.Chain {
			n := c.nodes.OfName(string(who))
			if n == number.NotNode || slices.Contains(e.members, n) {
				return records.Missing(c.h.At(i), "want a chain of different nodes")
			}
			e.members = append(e.members, n)
		}
		if k, known := c.byEpoch[e.epoch]; !known {
			c.byEpoch[e.epoch] = int32(len(c.chains))
			c.chains = append(c.chains, e)
		} else if first := c.chains[k]; !slices.Equal(first.members, e.members) {
			c.Addf("two-chains-in-epoch", []int{first.record, i}, "epoch %d has one chain in op %d and another in op %d", e.epoch, first.record, i)
		}
	}
	for n := range c.nodes.Names {
		c.logOf(int32(n))
	}
	return nil
}

// logOf returns the log of node n. It adds empty logs as needed.
func (c *check) logOf(n int32) *log {
	for int(n) >= len(c.logs) {
		c.logs = append(c.logs, &log{unrecorded: c.unrecorded, compared: map[peer]int{}})
	}
	return c.logs[n]
}

// read judges the records and the answers to clients, in the order of the history.
func (c *check) read(ctx context.Context) error {
	next := 0 // index in c.chains of the next epoch to start
	for i := range c.h.Len() {
		if i%4096 == 0 && ctx.Err() != nil {
			return ctx.Err()
		}
		if c.h.Process(i).Client() {
			c.invoked(i)
			if err := c.readAnswer(i); err != nil {
				return err
			}
			continue
		}
		n := c.nodes.Of(c.h.Process(i))
		if n == number.NotNode {
			continue
		}
		m := c.logOf(n)
		if f := c.h.F(i); f == histories.CrashRecord || f == histories.RestartRecord {
			m.down = f == histories.CrashRecord
			m.interrupted, m.crashed = i+1, i+1
			c.leases.Crash(n)
			if !m.down {
				c.leases.Restart(i, n)
			}
		}
		v, err := c.reader.Read(i)
		if err != nil {
			return err
		}
		switch v := v.(type) {
		case *record.ChainLease:
			err = c.lease(i, n, v.Epoch, v.Left)
		case *record.Chain:
			c.checkEpoch(i, n, v.Epoch)
			if next < len(c.chains) && c.chains[next].record == i {
				c.waited(n, next)
				c.startEpoch(next)
				next++
			}
		case *record.ChainSnapshot:
			c.onSnapshot(i, n, v)
		case *record.ChainAppend:
			c.onAppend(i, n, v)
		case *record.ChainAnswer:
			err = c.onAnswer(i, n, v)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// onSnapshot processes record i, by which node n replaces its log with a copy of another.
func (c *check) onSnapshot(i int, n int32, v *record.ChainSnapshot) {
	m := c.logs[n]
	m.epochs = records.Further(m.epochs, i, v.Epoch)
	c.checkEpoch(i, n, v.Epoch)
	if m.tailEpoch > 0 && c.Reads == "craq" {
		was := *m
		c.formerTails = append(c.formerTails, &was)
	}
	m.reset(i, v.Epoch, uint64(v.Seqs))
	m.unrecorded = max(m.unrecorded, c.unrecorded)
}

// onAppend processes record i, by which node n adds an entry to its log.
func (c *check) onAppend(i int, n int32, v *record.ChainAppend) {
	m := c.logs[n]
	m.epochs = records.Further(m.epochs, i, v.Epoch)
	c.checkEpoch(i, n, v.Epoch)
	in, known := c.byEpoch[v.Epoch]
	if !known {
		m.interrupted = i + 1
		c.unknownEpoch(i)
		return
	}
	op := c.ops.Of([]byte(v.Op))
	c.identify(i, op, v)
	c.append(i, n, in, uint64(v.Seq), op)
}

// onAnswer processes record i, by which node n answers a client.
func (c *check) onAnswer(i int, n int32, v *record.ChainAnswer) error {
	c.logs[n].epochs = records.Further(c.logs[n].epochs, i, v.Epoch)
	in, known := c.byEpoch[v.Epoch]
	if !known {
		c.unknownEpoch(i)
		return nil
	}
	a := answer{op: i, requested: i, node: n, chain: in}
	if v.Inv != nil {
		if a.requested = *v.Inv; a.requested < 0 || a.requested > i {
			return records.Missing(c.h.At(i), "want inv to be an op before this one")
		}
	}
	return c.judgeAnswer(a, c.reader.Text("op"), c.reader.Text("seq"))
}

// unknownEpoch notes that op i names an epoch, but that no record says which chain the
// epoch has. The verdict is then unknown, unless there are anomalies.
func (c *check) unknownEpoch(i int) {
	if c.unknownEpochs++; c.unknownEpochs == 1 {
		c.Undecided(fmt.Sprintf("op %d names an epoch without a chain record", i))
	}
}

// checkEpoch reports the anomaly epoch-regressed if node n has recorded a later epoch than that
// of its record i.
func (c *check) checkEpoch(i int, n int32, epoch uint64) {
	m := c.logOf(n)
	if _, known := c.byEpoch[epoch]; !known {
		return
	}
	if records.Before(m.known, i) > epoch {
		by := records.Passed(m.known, epoch)
		c.With(fact.Nodes.Are(c.nodes.Names[n])).
			Addf("epoch-regressed", []int{by, i}, "%s went back to epoch %d in op %d, after it had recorded a later one in op %d", c.nodes.Names[n], epoch, i, by)
	}
	m.known = records.Further(m.known, i, epoch)
}

// startEpoch makes c.chains[next] the current chain. Nodes may have new predecessors in
// this chain, so the log of each node is compared with that of its predecessor.
func (c *check) startEpoch(next int) {
	e := c.chains[next]
	c.endLeases(e)
	for n, m := range c.logs {
		m.outdated = m.outdated || next > 0 && e.moved(int32(n), c.chains[next-1])
		if !slices.Contains(e.members, int32(n)) {
			m.outdated, m.epochs = true, records.Further(m.epochs, e.record, e.epoch)
		}
	}
	for k, n := range e.members {
		m := c.logs[n]
		if k == len(e.members)-1 {
			m.tailEpoch = max(m.tailEpoch, e.epoch+1)
			c.promote(n)
		}
		if k > 0 && !m.outdated && !c.logs[e.members[k-1]].outdated {
			c.compare(e.record, e, e.members[k-1], n)
		}
	}
}

// append judges record i, by which node n appended the update op at position seq, and adds it
// to the node's log. The argument in is the index of the epoch in c.chains.
func (c *check) append(i int, n, in int32, seq uint64, op int32) {
	m, e, who := c.logOf(n), c.chains[in], c.nodes.Names[n]
	c.appends++
	place := slices.Index(e.members, n)
	if place < 0 {
		c.Addf("append-outside-chain", []int{e.record, i}, "%s appended %s at log position %d in op %d, but is not in the chain of epoch %d",
			who, c.entryName(op), seq, i, e.epoch)
	}
	c.checkPosition(i, e, n, place, seq, op)
	c.checkKept(i, n, seq, op)
	if had := m.entries.Get(seq); had.record > 0 {
		if had.op != op {
			c.Addf("overwrite", []int{had.record - 1, i}, "%s replaced entry %d of its log: it was %s (op %d) and became %s (op %d)", who, seq, c.ops.Name(had.op), had.record-1, c.ops.Name(op), i)
		}
		return
	}
	if seq <= m.unrecorded {
		return // part of its copy, or appended before a crash
	}
	if seq > m.last+1 && (m.interrupted == 0 || place > 0 && c.logs[e.members[place-1]].entries.Get(seq-1).record > m.interrupted) {
		c.reportSkipped(i, n, e, place, seq, op)
	}
	if place >= 0 && place == len(e.members)-1 || n == c.tail && !m.outdated {
		c.commit(n, seq, entry{op: op, chain: in, record: i + 1})
	}
	m.put(seq, entry{op: op, chain: in, record: i + 1})
	if place > 0 {
		c.propagated++
		c.compare(i, e, e.members[place-1], n)
	}
}

// checkKept judges record i, by which node n appended the update op at seq, if the log of the
// node had reached this position before. After a crash this is the anomaly durability-lost.
// Without one it is overwrite, if the entry belongs to a copy.
func (c *check) checkKept(i int, n int32, seq uint64, op int32) {
	m, who := c.logs[n], c.nodes.Names[n]
	since, had := m.entries.Get(seq).record, "had recorded an entry there"
	if since == 0 && 0 < seq && seq <= m.copiedUpTo {
		since, had = m.copied, fmt.Sprintf("had copied the log up to %d", m.copiedUpTo)
	}
	switch {
	case since == 0:
	case m.crashed > since:
		c.Addf("durability-lost", []int{since - 1, i}, "%s lost entry %d of its log in a crash: it %s in op %d, but appended %s at log position %[2]d in op %[6]d", who, seq, had, since-1, c.entryName(op), i)
	case since == m.copied:
		c.Addf("overwrite", []int{since - 1, i}, "%s appended %s at log position %d in op %d, but it %s in op %d", who, c.entryName(op), seq, i, had, since-1)
	}
}

// reportSkipped reports that node n skipped entries of its log. In record i, it appended
// the update with the number op at position seq. But it lacks the entry directly after
// its last one. The argument place is the node's index in the chain e. The anomaly is
// lost-inflight if the predecessor of n had appended the first skipped entry before n
// became its successor. Otherwise it is gap.
func (c *check) reportSkipped(i int, n int32, e chainEpoch, place int, seq uint64, op int32) {
	m, who := c.logs[n], c.nodes.Names[n]
	if place > 0 {
		predecessor := e.members[place-1]
		if lost := c.logs[predecessor].entries.Get(m.last + 1); c.precedesLink(lost, predecessor, n) {
			c.Addf("lost-inflight", []int{lost.record - 1, i}, "%s skipped entry %d (%s) in op %d: %s appended it in op %d, before %s became its successor",
				who, m.last+1, c.ops.Name(lost.op), i, c.nodes.Names[predecessor], lost.record-1, who)
			return
		}
	}
	c.Addf("gap", []int{i}, "%s appended %s at log position %d in op %d, but its log ended at log position %d", who, c.entryName(op), seq, i, m.last)
}

// precedesLink reports whether the node predecessor appended the entry e while node n did
// not directly follow it in the chain. So it may never have sent the entry to n.
func (c *check) precedesLink(e entry, predecessor, n int32) bool {
	return e.record > 0 && c.chains[e.chain].after(predecessor) != n
}

// compare reports the anomaly update-propagation if node n has an entry that its
// predecessor in the chain e lacks. Each entry is compared once with each predecessor. If
// a crash leaves open whether the predecessor has the entry, that entry is compared again
// later.
func (c *check) compare(i int, e chainEpoch, predecessor, n int32) {
	m, p := c.logs[n], c.logs[predecessor]
	if p.replaced(e, false) {
		return
	}
	peer := peer{int(predecessor), p.copied}
	done := m.compared[peer]
	m.compared[peer] = len(m.positions)
	todo := m.positions[done:]
	if k := slices.IndexFunc(todo, func(seq uint64) bool { return p.interrupted > 0 && seq > p.last }); k >= 0 {
		m.compared[peer] = done + k // the next append of p shows whether it had this entry
		todo = append(todo[:k:k], todo[len(todo)-1])
	}
	for _, seq := range todo {
		if p.lacks(seq, m.entries.Get(seq)) {
			c.reportAhead(i, e, predecessor, n, seq)
			return
		}
	}
}

// reportAhead reports the anomaly update-propagation: node n has an entry at seq, and its
// predecessor has no entry or another one at seq.
func (c *check) reportAhead(i int, e chainEpoch, predecessor, n int32, seq uint64) {
	ops := []int{e.record}
	mine, theirs := c.logs[n].entries.Get(seq), c.logs[predecessor].entries.Get(seq)
	has, lacks := fmt.Sprintf("copied %d entries", seq), "does not have the last of them"
	if mine.record > 0 {
		ops = append(ops, mine.record-1)
		has, lacks = fmt.Sprintf("has %s at log position %d (op %d)", c.entryName(mine.op), seq, mine.record-1), "did not have it yet"
	}
	if theirs.record > 0 {
		ops = append(ops, theirs.record-1)
		lacks = fmt.Sprintf("has %s there (op %d)", c.entryName(theirs.op), theirs.record-1)
	}
	ops = append(ops, i)
	slices.Sort(ops)
	c.With(fact.Nodes.Are(c.nodes.Names[n], c.nodes.Names[predecessor])).
		Addf("update-propagation", slices.Compact(ops), "%s %s, but %s, its predecessor in epoch %d, %s",
			c.nodes.Names[n], has, c.nodes.Names[predecessor], e.epoch, lacks)
}

// entryName returns the name of the update op in a sentence about a position of a log.
func (c *check) entryName(op int32) string {
	if name := c.ops.Name(op); name != "skipped" {
		return "entry " + name
	}
	return "a skipped entry"
}
