// Package partition checks data that are divided among nodes, by hash or by ranges of
// keys. Each key must have one owner at a time, and none may be lost when shards move.
// Another checker measures how much data moves when nodes join or leave.
package partition

import (
	"context"
	"fmt"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/option"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/histories/recordreader"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// Declarations returns the name, the options and the kinds of anomalies of each checker
// in this package.
func Declarations() []checker.Declaration {
	return []checker.Declaration{declareMovement(), declare()}
}

// Options are the guarantees that the system under test gives for scans, which return all
// keys in a range.
type Options struct {
	// Ordered requires that a scan returns its keys in ascending order.
	Ordered bool `json:"ordered,omitempty"`
	// Atomic requires that a scan returns the keys that existed at one moment. Otherwise, the
	// anomaly scan-not-atomic is permitted.
	Atomic bool `json:"atomic,omitempty"`
	// Answers are errors that answer a request, such as "mismatch". A node that gives
	// another error refuses the request.
	Answers []string `json:"answers,omitempty"`
	// Progress is the time within which a shard must reach its new owner while the nodes that this
	// takes are in contact. A router has a quarter of it to learn a map. Old owners must then serve
	// their keys until the new ones are ready. 0: none of this is judged.
	Progress time.Duration `json:"progress,omitempty"`
}

// UnmarshalJSON accepts durations as numbers of nanoseconds or as text such as "5s".
func (o *Options) UnmarshalJSON(b []byte) error {
	type plain Options
	return option.Decode(b, (*plain)(o))
}

// Check returns the checker of data that are divided into shards. A map assigns the
// shards to nodes, and can change while the nodes serve clients. Each position must have
// one owner at a time, and no key may be lost or duplicated when shards move. The
// position of a key is a whole number: its hash or, if nodes own ranges of keys, the key
// itself.
//
// The checker reads these records, by which nodes report what they do:
//
//	map         {"epoch", "nodes", "assign", "ranges"}
//	            the members, the owner of each shard, and the shard's positions
//	            [from, to): to is excluded, and null for no end. Without ranges,
//	            the shards must be named 0 to P-1, and each has the positions
//	            that leave its name as the remainder when divided by P
//	own         {"shard", "epoch", "range"}
//	            the node starts serving the shard, in the epoch of a map. If range
//	            is given, it replaces the range that the map has for the shard
//	release     {"shard", "epoch"}
//	            the node stops serving the shard
//	serve       {"shard", "epoch", "at", "map"}
//	            the node did an operation at position at, as the shard's owner in
//	            that epoch; map is the epoch of the newest map that it knew
//	final-keys  {"shard", "epoch", "keys"}
//	            all keys of a shard at the end
//
// Instead of writing a serve record, a node can put the same fields into its answer to
// the client. If another node did the operation, the answer's field "by" names that node.
//
// A node must record a release before it tells other nodes, and the next owner must wait
// for that message. So release and own are in the right order, even if nodes' clocks
// differ.
//
// Statements of a node are compared with its earlier ones and with the maps. A map that a
// node once knew stays binding. In the final phase, clients may ask each node with the
// operation final for the epoch of its map. If all know the latest map, each shard must have
// an owner.
//
// Clients insert and delete keys, and scan ranges of them. A scan must return each key
// that existed throughout the scan, and no key that did not exist at any time during it.
// Of the values of keys, only those in answers that name the shard are checked. An owner
// must not return a value that an earlier answer had shown to be replaced. Such a write was
// lost-at-handover if the shard has moved since, and durability-lost if its owner restarted.
//
// While shards move, owners must go on serving the keys that stay. With the field "at" in
// answers, the checker knows which do.
func Check(o Options) checker.Checker {
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		p := check{Findings: checker.Find(declare()), h: h, line: timeline.Of(h), Options: o}
		if !o.Atomic {
			p.Permit("scan-not-atomic")
		}
		for _, step := range []func(context.Context) error{p.readOwnership, p.checkServed, p.checkScans} {
			if err := step(ctx); err != nil {
				return p.Unknown(err)
			}
		}
		p.checkProgress()
		p.summarize()
		return p.Result()
	})
}

func declare() checker.Declaration {
	return checker.Declaration{
		Name:    "partitioning",
		Doc:     "each shard has one owner at a time, and no key is lost or duplicated when shards move",
		Kinds:   kinds.Names("partitioning"),
		Timely:  []string{"unavailable", "stalled"},
		Looks:   "ownership of shards",
		Records: true,
		Fields:  []string{"shard", "epoch", "at", "map", "by"},
		New:     checker.Bind(Check),
		Options: map[string]string{
			"ordered":  "true if scans return keys in ascending order",
			"atomic":   "true if scans return the keys of one moment",
			"answers":  "errors that answer a request; a node that gives another error refuses it",
			"progress": "time within which a shard must reach its new owner while the nodes that this takes are in contact; also judges requests during faults",
		},
		Example: "--option ordered=true",
	}
}

type check struct {
	*checker.Findings
	Options
	h    histories.History
	line *timeline.Timeline
	shardMaps
	owners
	registers
	knowledge
	keys   keys
	finals []finalKeys // final keys of shards, ascending by record
	load   []int       // for each node, the number of operations that it did

	served, forwarded, scans int

	shown []int32 // keys that the current scan returned
	marks number.Marks
}

// summarize adds the statistics to the result. It also adds whether the checker could
// judge if nodes served only keys that they owned. That needs records of what they
// served.
func (p *check) summarize() {
	p.Stats["maps"], p.Stats["owned"], p.Stats["served"], p.Stats["forwarded"] = len(p.all), len(p.ownerships), p.served, p.forwarded
	p.balance()
	if p.served > 0 {
		p.Looked("nodes that serve without ownership")
	} else {
		p.Skipped("nodes that serve without ownership: no node recorded what it served")
	}
	p.Vacuous(records.Unread(p.h, "read", "scan"))
	if p.served == 0 && p.scans == 0 && len(p.finals) == 0 {
		p.Vacuous("there are no served operations, scans or final keys")
	}
}

// readOwnership reads the shard maps, and then the records by which nodes start and stop
// owning a shard. It reports data that two nodes owned in the same epoch.
func (p *check) readOwnership(context.Context) error {
	for i := range p.h.Len() {
		if p.h.F(i) == "map" && p.nodes.Of(p.h.Process(i)) != number.NotNode {
			if err := p.shardMaps.read(p.h, i); err != nil {
				return err
			}
		}
	}
	for k := range p.all {
		m := &p.all[k]
		for _, a := range m.flaws {
			p.Add(a)
		}
		if first := p.of(m.epoch); first != nil && !first.equal(m) {
			for _, kind := range []string{"two-maps-in-epoch", "two-owners"} {
				p.Addf(kind, []int{first.by, m.by}, "op %d: this map of epoch %d differs from that in op %d", m.by, m.epoch, first.by)
			}
		}
	}
	in := recordreader.New(p.h, record.ShardOwn{}, record.ShardRelease{}, record.ShardFinalKeys{})
	for i := range p.h.Len() {
		v, err := in.Read(i)
		if v == nil || p.nodes.Of(p.h.Process(i)) == number.NotNode {
			continue
		}
		if err != nil {
			return err
		}
		var r ownerID
		switch v := v.(type) {
		case *record.ShardOwn:
			r = p.ownerIn(i, v.Shard, v.Epoch)
			err = p.own(i, r, v.Range)
		case *record.ShardRelease:
			r = p.ownerIn(i, v.Shard, v.Epoch)
			p.release(i, r)
		case *record.ShardFinalKeys:
			r = p.ownerIn(i, v.Shard, v.Epoch)
			p.onFinalKeys(i, r, v.Keys)
		}
		if err != nil {
			return err
		}
		p.records = learn(p.records, r.node, i, r.epoch)
	}
	p.register(p.all)
	p.exclusive()
	p.takeovers()
	p.checkEnd()
	p.checkUnserved()
	return nil
}

// ownerIn returns the node of record i as the owner of a shard in an epoch.
func (p *check) ownerIn(i int, shard string, epoch uint64) ownerID {
	return ownerID{p.nodes.Of(p.h.Process(i)), p.shards.Of([]byte(shard)), int64(epoch)}
}

// checkServed judges each operation if the history shows which node did it. The answer to
// the client can show it, or a serve record of the node.
func (p *check) checkServed(ctx context.Context) error {
	in := recordreader.New(p.h, record.ShardServe{})
	for i := range p.h.Len() {
		if i%4096 == 0 && ctx.Err() != nil {
			return ctx.Err()
		}
		if p.h.Process(i).Client() {
			if err := p.onAnswer(i); err != nil {
				return err
			}
			continue
		}
		v, err := in.Read(i)
		served, ok := v.(*record.ShardServe)
		if !ok || p.nodes.Of(p.h.Process(i)) == number.NotNode {
			continue
		}
		if err != nil {
			return err
		}
		s := servedOp{op: i, since: i, ownerID: p.ownerIn(i, served.Shard, served.Epoch)}
		if err := p.serve(s, served.At, in.Text("map")); err != nil {
			return err
		}
	}
	return nil
}

// onAnswer judges the operation that op i completes, a node's answer to a client. An
// answer that names no shard is ignored.
func (p *check) onAnswer(i int) error {
	if p.h.Type(i) != histories.OK {
		return nil
	}
	shard := p.h.Ext(i, "shard")
	if jsontext.Null(shard) {
		return nil
	}
	epoch, ok := jsontext.Integer(p.h.Ext(i, "epoch"))
	if !ok || epoch < 0 {
		return fmt.Errorf("op %d (%s): field epoch %s: want a whole number", i, p.h.F(i), p.h.Ext(i, "epoch"))
	}
	by := p.h.Node(i)
	if raw := p.h.Ext(i, "by"); !jsontext.Null(raw) {
		if by = display.Name(string(raw)); by != p.h.Node(i) {
			p.forwarded++
		}
	}
	n := int32(number.NotNode)
	if by != "" {
		n = p.nodes.Of(histories.Named(by))
	}
	if n == number.NotNode {
		return fmt.Errorf("op %d (%s): the node that served it is missing: want node, or the field by", i, p.h.F(i))
	}
	s := servedOp{op: i, since: i, ownerID: ownerID{n, p.shards.Of(recordreader.Name(shard)), epoch}}
	if begin := p.h.Pair(i); begin >= 0 {
		s.since = begin
	}
	p.checkValue(s)
	return p.serve(s, p.h.Ext(i, "at"), p.h.Ext(i, "map"))
}
