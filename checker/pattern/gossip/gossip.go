// Package gossip judges leaderless replication: every replica accepts updates, and replicas
// exchange them in the background.
package gossip

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/causal"
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/option"
	"github.com/torture-harness/torture/checker/internal/progress"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/histories/recordreader"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// Declarations returns the description of the checker gossip: its name, options and kinds
// of anomalies.
func Declarations() []checker.Declaration {
	return []checker.Declaration{declare()}
}

// Options are the guarantees of the replicas under test.
type Options struct {
	// Resolve says what happens to concurrent versions of a key. With siblings, all are kept.
	// With lww, the last write wins: the one with the greatest timestamp of a hybrid logical
	// clock. With lww-wall, the timestamps are those of wall clocks. Empty: siblings.
	Resolve string `json:"resolve,omitempty"`
	// Bound is the time in which an update must reach all replicas. It counts from the
	// update, or from the end of the last fault if that was later. 0: not judged.
	Bound time.Duration `json:"bound,omitempty"`
	// Round is the time between two rounds of anti-entropy. If it is set, the result also has
	// convergence times as numbers of rounds.
	Round time.Duration `json:"round,omitempty"`
	// Remembers is for replicas that apply requests forwarded by other nodes. A replica
	// must recognise a repeated request until it has learnt of this many further updates.
	// 0: not judged.
	Remembers int `json:"remembers,omitempty"`
	// Durable: after a crash, reads at a replica still include every update that they
	// included before. Otherwise they may lack updates of other replicas, but never those
	// that the replica acknowledged itself.
	Durable bool `json:"durable,omitempty"`
	// Progress is the time within which a replica must get an update while it is in contact with
	// a replica that has it. The times with several such replicas add up. 0: not judged.
	Progress time.Duration `json:"progress,omitempty"`
}

// UnmarshalJSON accepts durations as numbers of nanoseconds or as text such as "5s".
func (o *Options) UnmarshalJSON(b []byte) error {
	type plain Options
	return option.Decode(b, (*plain)(o))
}

// resolves are the values that Options.Resolve can have.
var resolves = []string{"siblings", "lww", "lww-wall"}

// Check returns a checker of leaderless replication by gossip, as in Demers et al., "Epidemic
// algorithms for replicated database maintenance", PODC 1987. Clients write, delete and read
// keys.
//
// Each update makes a version of its key; a delete makes one without a value. The version is
// named by a dot [replica, n]: it is the n-th update that the replica accepted, over all keys.
// A new version replaces those that its writer had seen. See Preguiça, Baquero, Almeida, Fonte
// and Gonçalves, "Brief announcement: Efficient causality tracking in distributed storage
// systems with dotted version vectors", PODC 2012.
//
// Answers to clients have these fields:
//
//	write, delete  dot  [replica, n]
//	               ctx  {replica: n}   the writer had seen the first n updates of the replica
//	               ts   [time, node]   the timestamp, if the last write wins
//	read           dots [dot, …]       the versions that the read returns; its value is a list,
//	                                   or one value or null if the last write wins
//	               ctx  {replica: n}   all updates that the replica ever knew
//	any            by   replica        the replica that answered, if the client asked another node
//
// Replicas write these records, which must be durable:
//
//	update       {f, key, value, dot, ctx, ts, op?}
//	                                   it accepted an update; op: the name of the request, if
//	                                   another node forwarded it, the same for each attempt
//	state        {key, live, covered}  live: dots of its current versions; covered: all updates
//	                                   that it ever knew, as a ctx or a list of dots
//	tombstone    {key, dots}           versions that are deletes or were deleted
//	collected    {key, dots}           deletes that it garbage-collects; covered must still
//	                                   include them
//	final-state  {key, live, covered}  its state at the end, without deletes
//
// A client's operation final returns {replica: n}, all updates that the replica ever knew. Keys
// without a final-state record then count as empty. Records of different replicas may be out of
// order: only dots show what one replica knows of another.
//
// Some anomalies depend on the option Resolve:
//   - If the last write wins, lost-to-concurrent is a version that lost to a concurrent one.
//     That is how it should be, and permitted.
//   - If the last write wins, lost-to-seen is a version that lost to one that its writer had
//     seen. The winner may also be a repetition of that one, with a newer timestamp. A hybrid
//     clock prevents both, so only lww-wall permits them.
//   - With siblings, lost-to-concurrent is an acknowledged version that a coordinator replaced
//     without having seen it. A coordinator is a node that forwards requests and stores
//     nothing. It has seen the versions that reads returned through it, and those that it
//     wrote.
//
// The anomaly stale-read is always permitted: a read lacks an update that another replica had
// acknowledged before.
//
// The anomaly applied-twice means that one update took effect twice:
//   - A replica applied a forwarded request again, although it should still know of it.
//   - One write of a client was forwarded under two names.
//   - The replica that a client asked accepted the write as two updates.
//
// The claims of a replica are compared with what it had shown before. Reads must
// include what the replica had recorded. A write must replace what its client had read just
// before at the same node; otherwise the anomaly is writes-follow-reads. Only deletes can be
// garbage-collected; a current value among them is the anomaly collected-value.
func Check(o Options) checker.Checker {
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		end := checker.EndingOf(h)
		g := gossip{Findings: checker.Find(declare()), Options: o, h: h, reader: recordreader.New(h, record.GossipUpdate{}), end: end, from: end.From,
			byRequest: map[string][]*version{}, tombstones: map[causal.Dot]bool{}, recorders: map[int32]bool{}, served: map[int32]bool{}, executors: map[int32]*executor{}, finalVectors: map[int32]finalVector{}, byVersions: map[string]firstView{}, reported: map[reportKey]bool{}, unsupported: map[string]bool{}}
		if err := option.OneOf("resolve", cmp.Or(o.Resolve, resolves[0]), resolves); err != nil {
			return g.Unknown(err)
		}
		g.lww = strings.HasPrefix(o.Resolve, "lww")
		g.Permit("stale-read")
		if g.lww {
			g.Permit("lost-to-concurrent")
		}
		if o.Resolve == "lww-wall" {
			g.Permit("lost-to-seen")
		}
		g.stalled, _ = histories.Stalls(h)
		line := timeline.Of(h)
		healed, ok := line.Healed()
		g.crashes, g.healed, g.uncured = line.Lives, line.Time(healed), !ok
		for _, step := range []func(context.Context) error{g.readUpdates, g.readRecords, g.readAnswers} {
			if err := step(ctx); err != nil {
				return g.Unknown(err)
			}
		}
		for _, k := range g.all {
			if err := ctx.Err(); err != nil {
				return g.Unknown(err)
			}
			g.Key = k.name
			g.sessions(k)
			g.checkWithoutDots(k)
			g.checkUnrecorded(k)
			g.checkCoordinators(k)
			g.checkStale(k)
			g.checkRequestNames(k)
			g.checkAcceptedTwice(k)
			g.checkWritesFollowReads(k)
			g.finish(k)
		}
		g.Key = ""
		g.measureDelivery()
		g.spread.Judge(g.Findings, h, g.replicas.Texts, o.Progress)
		g.conclude()
		return g.Result()
	})
}

func declare() checker.Declaration {
	return checker.Declaration{
		Name:    "gossip",
		Doc:     "replicas exchange all updates, lose none and become equal",
		Kinds:   kinds.Names("gossip"),
		Timely:  []string{"undelivered", "divergence", "stalled"},
		Looks:   "whether each update has a unique ID (a replica's name and a counter, such as n5.1)",
		Records: true,
		Fields:  []string{"dot", "dots", "ctx", "ts", "by"},
		New:     checker.Bind(Check),
		Options: map[string]string{
			"resolve":   "concurrent versions: siblings keeps all (default), lww the one with the greatest timestamp, lww-wall the same with wall clocks",
			"bound":     `time in which an update must reach all replicas, such as "5s"; without it, not judged`,
			"progress":  `time within which a replica must get an update from replicas in contact with it, even during faults, such as "5s"`,
			"remembers": "updates after which a replica may forget that it applied a forwarded request; without it, repeated requests are not judged",
			"durable":   "true if a replica still knows after a crash what it had shown",
			"round":     `time between two rounds of anti-entropy, such as "100ms", to count convergence in rounds, too`,
		},
		Example: "--option resolve=lww",
	}
}

// A gossip is one run of the checker on a history.
type gossip struct {
	*checker.Findings
	Options
	h       histories.History
	reader  *recordreader.Reader
	end     checker.Ending
	lww     bool           // the option resolve is lww or lww-wall: the last write wins
	healed  histories.Time // time when the last fault was cured, or 0
	uncured bool           // some fault was never cured
	stalled time.Duration  // total time for which the harness stood still
	crashes timeline.Lives // crashes of all nodes

	replicas       causal.Replicas
	keys           number.Dictionary
	all            []*key // by the number of the key in the dictionary keys
	versions       versions
	byRequest      map[string][]*version // versions by the name of the forwarded request that made them
	recordsUpdates bool                  // some replica wrote update records
	tombstones     map[causal.Dot]bool   // dots of deletes that only tombstone and collected records mention

	recorders    map[int32]bool        // replicas that wrote state records
	served       map[int32]bool        // nodes that answered clients
	executors    map[int32]*executor   // by replica: the forwarded requests that it applied
	finalVectors map[int32]finalVector // by replica: its answer to the operation final
	from         int                   // index of the first op of the final phase
	byVersions   map[string]firstView  // by key and known versions: the first state or read that knew exactly these
	reported     map[reportKey]bool
	spread       progress.Vectors // what the state records show of each replica, if the option Progress is set

	updates, reads, contexts, states int             // numbers of ops; contexts counts the reads with the field ctx
	forwarded                        int             // number of forwarded writes that were judged
	hasRequests                      bool            // some updates have the name of a forwarded request
	hasWrites                        bool            // some client wrote a value
	incomplete, updatedLate          int             // number of states and reads judged only in part, and of keys updated in the final phase
	ended                            bool            // some key has a final state or a final read
	unsupported                      map[string]bool // names of operations that the checker does not know
}

// A reportKey identifies an anomaly of one version. Many states and reads may show it, but it
// is reported once.
type reportKey struct {
	kind string
	dot  causal.Dot
}

// once reports an anomaly of version d at a replica, unless one of the same kind was reported
// for d before. The argument ops has the indices of the ops that prove it.
func (g *gossip) once(kind string, d causal.Dot, replica string, ops []int, format string, args ...any) {
	if g.firstReport(kind, d) {
		g.With(fact.Nodes.Are(replica)).With(fact.IDs.Are(g.name(d))).Addf(kind, ops, format, args...)
	}
}

// firstReport reports whether it is called for the first time with this kind and version.
func (g *gossip) firstReport(kind string, d causal.Dot) bool {
	at := reportKey{kind, d}
	if g.reported[at] {
		return false
	}
	g.reported[at] = true
	return true
}

// name returns the name of version d, such as n1.3 for the third update that n1 accepted.
func (g *gossip) name(d causal.Dot) string {
	return fmt.Sprintf("%s.%d", g.replicas.Texts[d.Replica], d.N)
}

// key returns the key whose name is the JSON text raw, and adds it if it is new.
func (g *gossip) key(raw json.RawMessage) *key {
	id := g.keys.Of([]byte(jsontext.Text(raw)))
	if int(id) == len(g.all) {
		k := &key{id: id, writesOf: map[string][]int{}, recorded: map[string]bool{}, unknownReads: map[int32]int{}, lastUpdate: -1}
		if !jsontext.Null(raw) {
			k.name = g.keys.Name(id)
		}
		g.all = append(g.all, k)
	}
	return g.all[id]
}

// conclude adds the statistics to the result, and the lists of checked and unchecked
// properties.
func (g *gossip) conclude() {
	for _, k := range g.all {
		for _, log := range k.logs {
			g.updates += len(log.versions)
		}
	}
	g.Stats["updates"], g.Stats["reads"], g.Stats["states"], g.Stats["end-judged"] = g.updates, g.reads, g.states, g.ended && g.judgesEnd()
	if g.states > 0 {
		g.Looked("whether each replica's state agrees with the updates that it has received")
	} else {
		g.Skipped("states of replicas: none is on record")
	}
	if g.contexts > 0 {
		g.Looked("whether each read agrees with the updates that its replica had received")
	} else if g.reads > 0 {
		g.Skipped("missing versions in reads: none has ctx")
	}
	if g.forwarded > 0 {
		g.Looked("lost updates: whether a write that one node passed to another overwrote an acknowledged value that the first node had not seen")
	}
	if g.hasRequests && g.Remembers == 0 {
		g.Skipped("repeated requests: the option remembers is not set")
	}
	if !g.ended {
		g.Skipped("equality of replicas at the end: there is no final state or final read")
	} else if !g.judgesEnd() {
		g.Skipped("equality of replicas at the end: a fault was not healed, or there is no final phase")
	} else if g.Looked("equality of replicas at the end, with every acknowledged update"); g.updatedLate > 0 {
		g.Skipped(fmt.Sprintf("equality of %d keys that were updated in the final phase", g.updatedLate))
	}
	if g.incomplete > 0 {
		g.Skipped(fmt.Sprintf("missing versions in states and reads that include updates of unknown dot, ctx or ts: %d", g.incomplete))
	}
	if len(g.unsupported) > 0 {
		g.Skipped("operations other than write, delete, read and final: " + strings.Join(slices.Sorted(maps.Keys(g.unsupported)), ", "))
	}
	g.Vacuous(records.Unread(g.h, "read"))
	switch {
	case g.updates == 0:
		g.Vacuous("no update was accepted")
	case g.reads == 0 && g.states == 0 && len(g.finalVectors) == 0:
		g.Vacuous("no read succeeded, and no replica recorded its state")
	case g.states == 0 && !slices.ContainsFunc(g.all, (*key).showsUpdate):
		g.Vacuous("no read returned a value, and no update has a dot: a store that drops all writes would pass")
	}
}
