package gossip

import (
	"context"
	"encoding/json"
	"slices"
	"sort"

	"github.com/torture-harness/torture/checker/internal/causal"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/histories/recordreader"
)

// A view has the versions of a key that one replica had at some moment. It comes from the
// replica's record of its state, or from a client's read.
type view struct {
	op           int // index of the state record, or of the read's completion
	replica      int32
	live         []causal.Dot // current versions: the replica knows none that replaces them
	hidesDeletes bool         // live leaves out deletes
	hasContext   bool         // the op has the field covered or ctx, so that versions is complete
	versions     versionSet   // all versions that the replica ever knew, including live
	incomplete   bool         // versions includes an update that no op describes

	withoutDots bool     // it is a read without the field dots
	final       bool     // it is a read in the final phase
	values      []string // the values that a read returned, sorted, or the value of a write
}

// knowledge is a set of versions that a replica knows, together with the versions that
// these replace.
type knowledge struct {
	versions versionSet
	effect   effect
}

// and returns the union of m and o.
func (m knowledge) and(o knowledge) knowledge {
	return knowledge{m.versions.and(o.versions), m.effect.and(o.effect)}
}

// A replicaState sums up what one replica has recorded about one key so far. That is its
// last state, its deletes, and every version that it ever knew.
type replicaState struct {
	last int          // index of the last state record, or -1
	live []causal.Dot // current versions in that record
	knowledge
	collected map[causal.Dot]bool // deletes that the replica garbage-collected
	deleted   []causal.Dot        // current versions that a tombstone record calls deleted
	vanished  map[causal.Dot]bool // versions that were in deleted, and that a later state record no longer has
	recorded  []recorded          // what the replica knew after each state record
}

// A recorded says which versions a replica knew after it had recorded a state in an op.
type recorded struct {
	op       int
	versions versionSet
}

// before returns the last element of c.recorded whose op has an index below i. Without one, the
// result has no versions.
func (c *replicaState) before(i int) recorded {
	n := sort.Search(len(c.recorded), func(j int) bool { return c.recorded[j].op >= i })
	if n == 0 {
		return recorded{}
	}
	return c.recorded[n-1]
}

// replica returns what the replica with that number has recorded about the key so far. It
// is never nil.
func (k *key) replica(replica int32) *replicaState {
	for int(replica) >= len(k.replicas) {
		k.replicas = append(k.replicas, &replicaState{last: -1, collected: map[causal.Dot]bool{}, vanished: map[causal.Dot]bool{}})
	}
	return k.replicas[replica]
}

// readRecords reads the states that the replicas recorded, and judges each by the earlier
// ones of the same replica.
func (g *gossip) readRecords(ctx context.Context) error {
	for i := range g.h.Len() {
		if i%4096 == 0 && ctx.Err() != nil {
			return ctx.Err()
		}
		if g.h.Process(i).Client() {
			continue
		}
		var err error
		switch f := g.h.F(i); f {
		case "state", "final-state":
			err = g.readState(i, f == "final-state")
		case histories.CrashRecord:
			if r := g.executors[g.replicas.Of([]byte(g.h.Process(i).String()))]; r != nil {
				clear(r.applied)
			}
		case "tombstone", "collected":
			err = g.readMarked(i, f == "collected")
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// stateOf returns the key that record i of the history is about, and the number of the
// replica that wrote it. The replicaState has what this replica had recorded about the
// key before.
func (g *gossip) stateOf(i int, name []byte) (*key, *replicaState, int32) {
	k, replica := g.key(name), g.replicas.Of([]byte(g.h.Process(i).String()))
	g.Key = k.name
	return k, k.replica(replica), replica
}

// readState reads record i of the history, in which a replica lists its current versions
// of a key. It judges them by the earlier records of the replica. If final is set, the
// record shows the state at the end of the history.
func (g *gossip) readState(i int, final bool) error {
	r, err := recordreader.As[record.GossipState](g.reader, i)
	if err != nil {
		return err
	}
	k, c, replica := g.stateOf(i, r.Key)
	v, err := g.parseView(k, i, replica, r.Live, r.Covered)
	if err != nil {
		return err
	}
	v.hidesDeletes = final
	g.states++
	g.recorders[replica] = true
	g.judgeState(k, c, v)
	if !final && g.Remembers > 0 {
		g.checkRepeated(v)
	}
	if final {
		if g.end.From == g.h.Len() { // no client began a final phase
			g.from = min(g.from, i)
		}
		k.finals = append(slices.DeleteFunc(k.finals, func(o view) bool { return o.replica == replica }), v)
	}
	return nil
}

// parseView parses the state of the key k that a replica recorded in op i. The argument
// live is the list of the current versions, and covered identifies all updates that the
// replica ever knew.
func (g *gossip) parseView(k *key, i int, replica int32, live []record.Pair, covered json.RawMessage) (view, error) {
	v := view{op: i, replica: replica, hasContext: !jsontext.Null(covered)}
	var ok bool
	if v.live, ok = g.dotsOf(live); !ok {
		return v, records.Missing(g.h.At(i), "want an object with live, a list of dots, [replica, n]")
	}
	vector, ok := g.replicas.Vector(covered)
	var dots []causal.Dot
	if !ok {
		if dots, ok = g.replicas.Dots(covered); !ok {
			return v, records.Missing(g.h.At(i), "want covered to be {replica: n} or a list of dots")
		}
	}
	if g.Progress > 0 && len(vector) > 0 {
		// The field covered may include updates that only the writer of a version had seen.
		g.spread.HasOnly(i, replica, slices.Clone(vector))
		for _, d := range v.live {
			g.spread.Has(i, replica, d)
		}
	}
	v.versions, v.incomplete = g.normalize(k, vector, slices.Concat(dots, v.live))
	return v, nil
}

// dotsOf returns the dots in a record. It does not use Pair.Dot, which takes a malformed number for 0.
func (g *gossip) dotsOf(pairs []record.Pair) (dots []causal.Dot, ok bool) {
	dots = make([]causal.Dot, len(pairs))
	for k, p := range pairs {
		if dots[k], ok = g.replicas.DotOf(p[0], p[1]); !ok {
			return nil, false
		}
	}
	return dots, true
}

// readMarked reads record i of the history, in which a replica lists versions of a key.
// If collected is set, they are deletes that it garbage-collected. Otherwise they are
// deletes and deleted versions.
func (g *gossip) readMarked(i int, collected bool) error {
	r, err := recordreader.As[record.GossipTombstone](g.reader, i)
	if err != nil {
		return err
	}
	k, c, replica := g.stateOf(i, r.Key)
	dots, ok := g.dotsOf(r.Dots)
	if !ok {
		return records.Missing(g.h.At(i), "want an object with dots, a list of [replica, n]")
	}
	for _, d := range dots {
		v := g.versions.of(d)
		switch {
		case collected && g.isValue(k, c, d):
			g.once("collected-value", d, g.replicas.Texts[replica], records.Compact([]int{v.op, i}), "%s garbage-collected %s in op %d, but op %d is no delete, and the replica knows nothing that replaces it", g.replicas.Texts[replica], v, i, v.op)
		case collected:
			c.collected[d] = true
			if v != nil && v.key == k {
				k.collected = k.collected.and(v.effect())
			}
		case v != nil && v.deletes:
		case slices.Contains(c.live, d):
			c.deleted = append(c.deleted, d)
		}
		if v == nil {
			g.tombstones[d] = true
		}
	}
	return nil
}

// isValue reports whether version d of the key k is a value that a replica must keep. The
// argument c sums up what the replica has recorded: d is current, and it was not deleted.
func (g *gossip) isValue(k *key, c *replicaState, d causal.Dot) bool {
	v := g.versions.of(d)
	return v != nil && v.key == k && !v.deletes && !v.dotReused && slices.Contains(c.live, d) && !slices.Contains(c.deleted, d) && g.replacementOf(k, d, c.knowledge) == nil
}

// judgeState judges v, the state of the key k that a replica recorded. It compares v with
// c, which sums up the earlier records of the replica, and then adds v to c.
func (g *gossip) judgeState(k *key, c *replicaState, v view) {
	if d, lacks := g.forgotten(k, c.versions, v.versions, c.collected); lacks && v.hasContext {
		g.once("non-monotonic-visibility", d, g.replicas.Texts[v.replica], []int{c.last, v.op}, "%s forgot %s: op %d knew it, but op %d does not", g.replicas.Texts[v.replica], g.name(d), c.last, v.op)
	}
	g.noteArrivals(k, c.knowledge, v)
	sum := g.effectOf(k, v.versions)
	c.knowledge = c.and(knowledge{v.versions, sum})
	for _, d := range v.live {
		if c.vanished[d] && !c.collected[d] {
			g.once("resurrected-delete", d, g.replicas.Texts[v.replica], []int{c.last, v.op}, "%s had deleted %s by op %d, but has it again in op %d", g.replicas.Texts[v.replica], g.name(d), c.last, v.op)
		}
	}
	c.deleted = slices.DeleteFunc(c.deleted, func(d causal.Dot) bool {
		c.vanished[d] = c.vanished[d] || !slices.Contains(v.live, d)
		return c.vanished[d]
	})
	g.judge(k, v, sum, c)
	c.last, c.live = v.op, v.live
	c.recorded = append(c.recorded, recorded{v.op, c.versions})
}
