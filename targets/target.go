// Package targets defines how a system under test is declared. A Target has nodes,
// workloads, guarantees, deliberate defects that torture must find, and benchmarks. Each
// pattern, such as raft, has a package below this one, which exports one Target or
// several.
package targets

import (
	"cmp"
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/system"
)

// Target is a system under test: the implementation of a pattern, such as raft, with what
// it guarantees.
type Target struct {
	Name   string // on the command line: "raft"
	Doc    string // one sentence on how it works
	Source string // the paper or manual that it implements
	// Builtin marks the elements of torture's own lists of targets. Such a target and its checkers give way to
	// those of a user that have the same names. A user's target leaves it false.
	Builtin bool
	// Nodes are the roles that a cluster has, with the number of nodes in each. Nodes are
	// numbered in this order.
	Nodes []Role

	// System declares the containers of a system that was not written for torture, one for
	// each node of Params.Cast. Such a target runs only in containers, and its roles have no
	// New. Its nodes play the role Primary while their probe Leader succeeds.
	System func(Params) system.System
	// Connect returns a client of the System. A client program can take its place.
	Connect system.Connect
	// SendsLastWrites makes runs of the System send the operations of Workload.LastWrites. Writes then follow the first
	// final reads, so set it only if no checker expects every final read to include all writes. A built-in checker then
	// also judges the results of the recovery check, unless the target has Permits.
	SendsLastWrites bool
	// NodeCounts are the numbers of nodes among which hunts of the System draw. nil: only the default.
	NodeCounts []int
	// Findings are published defects of the System.
	Findings []Published

	// Programs marks the built-in target of --bin. Its nodes are processes of the user's program, and are named from n0.
	// Other targets leave it false.
	Programs bool

	Messages node.Codec // codec of the messages between nodes
	Traffic  Traffic
	// Traffics are other limits for clusters whose flags select another algorithm.
	Traffics []FlaggedTraffic
	// Logs are regular expressions of log lines that no healthy node writes. They add to
	// health.LogPatterns, which apply to all targets without a System.
	Logs  []string
	Flags []Flag

	// Route is the rule by which clients select a node. If it is nil, client process p
	// asks the node with index p modulo the number of nodes.
	Route func(Params) gen.Route

	// Timeout returns how long clients wait for an answer, for a target whose operations take
	// long. It applies if it is longer than the default of the world. nil: the default does.
	// For a System it always applies.
	Timeout func(node.Options) time.Duration

	// Patience returns how long a node waits for a round trip to another node before it gives a
	// request up. Time that the other node spends working is already deducted. If links are too slow
	// for that, missing answers make a run vacuous instead of invalid. nil: nodes give nothing up.
	Patience func(node.Options) time.Duration

	// Apart has other defaults of flags for distant regions, by the value of --latency: a node that
	// waits for less than a round trip never gets an answer. nil: the defaults suit any distance.
	Apart map[string]map[string]string

	// Faults are the kinds of faults that the target can be run with. A real system can be
	// given more by name, see Offered. Others are usage errors.
	Faults []nemesis.Kind
	// Writebacks are the models of a real system's disks for which its promises under power losses
	// hold. nil: all models.
	Writebacks []system.Writeback
	// BriefRestart is the longest restart that the target tolerates at any nodes at any time,
	// even at all of them at once: the guarantees hold, and the cluster recovers by itself.
	// Restarts up to this length strike nodes that the budget would spare. 0: there are none.
	BriefRestart time.Duration
	// WriteAhead declares that a node syncs its writes before it sends a message or answers a
	// client. After a restart it also syncs first, unless it stores nothing. In runs with power
	// faults, the simulator reports a node that breaks this rule, even if no write is lost.
	WriteAhead bool
	// Lazy reports whether a change is exempt from WriteAhead, because its loss does no harm. Notes
	// are never exempt. nil: no change is.
	Lazy func(node.Change) bool
	// Primary is the role of a node that leads, such as "leader". It can be a declared
	// role, or one that nodes take on while they run.
	Primary string
	// Admin are the administrative operations of the target, such as removing a node.
	// Faults of the kinds membership and maintenance request them.
	Admin []nemesis.Admin
	// Members is the read-only operation by which a node lists the names of the members that it
	// knows. A target needs it if nodes can leave the cluster.
	Members string

	Workloads []Workload // the first is the default
	// Serves are the requests that nodes must serve although others are out of service.
	// A node that refuses them is unavailable, which is an anomaly.
	Serves []Service
	// Answers are errors that answer a request, such as "mismatch". A node that gives
	// another error refuses the request.
	Answers []string
	// Checkers are the target's own checkers, which package checker/all does not have. They can be
	// used by name too: torture check FILE --checker NAME. Each hides a built-in checker of its name.
	Checkers checker.Registry
	Promises []Promise
	Permits  []Permit
	Bugs     []Bug
	// Compared are sets of flags with which torture matrix compares the target, besides those
	// that Promises, Permits and Serves tell apart.
	Compared []map[string]string
	// Exploration is for torture explore, which tries all orders of events in a small cluster.
	Exploration Exploration

	Uses     []Use
	Measures []Measure
	Measured []Measured // results of the benchmarks in Measures, as torture bench recorded them
}

// Misfortunes are the kinds of faults that happen by accident: all except those that an
// administrator requests. The slice must not be changed.
var Misfortunes = []nemesis.Kind{
	nemesis.Partition, nemesis.Kill, nemesis.Stop, nemesis.Power, nemesis.Pause, nemesis.Clock, nemesis.Loss,
	nemesis.Delay, nemesis.Duplicate, nemesis.Reorder, nemesis.Bandwidth, nemesis.Client,
}

// Traffic limits the messages that a node sends in any ten seconds. The limit is PerOperation for
// each operation under way plus PerSecond for each second. A node that sends more is in a
// message storm. 0 means the default.
type Traffic struct{ PerOperation, PerSecond float64 }

// FlaggedTraffic is the limit of messages in clusters with certain flags.
type FlaggedTraffic struct {
	Traffic
	When map[string]string // values of flags, such as order=raft
}

// OrDefault returns t with the default in place of 0. The defaults suffice if all nodes send each
// other several messages for each operation, and for each timer tick of about 100 ms.
func (t Traffic) OrDefault() Traffic {
	return Traffic{cmp.Or(t.PerOperation, 20), cmp.Or(t.PerSecond, 100)}
}

// Params are the parameters of a run, for the functions of a Target.
type Params struct {
	Options node.Options
	Nodes   []string
	Cast    Cast // the declared role of each node
	Clients int
	Rate    float64 // operations per second of all clients together
	// time after the end of the last fault in which the cluster must serve normally again
	Recovery time.Duration
	Keys     string // name of the distribution of keys; "": the workload's own
	// FirstKey is the number of the workload's first key. It is not 0 at a system that already runs,
	// so that a run does not meet the data of earlier ones.
	FirstKey int
	// Spread is the number of consecutive keys that reach each shard of the system, or 0 if that is unknown.
	Spread int
	// Model is the consistency model that the system must satisfy, if the workload has a Model.
	// "" stands for the target's own guarantees.
	Model string
	// Variants are those of Workload.Variants that are in effect.
	Variants []string
	// CatchUpLimit is the time for which the generator of Workload.CatchUp is asked for operations.
	// Workload.LastWrites gets the same time, or 0 if the run's guarantee allows no lag. It is 0 for all other functions.
	CatchUpLimit time.Duration
}

// has reports whether the named variant is in effect.
func (p Params) has(variant string) bool { return slices.Contains(p.Variants, variant) }

// objects returns the number of registers, sets, counters or locks that clients use at the same time.
func (p Params) objects() int { return max(objects, p.Spread) }

// KeyDist returns the distribution of keys that p.Keys names, such as zipfian. The
// argument own is the workload's own distribution. The result has as many keys, unless
// p.Keys sets their number, as zipfian:100 does. It is own itself if p.Keys is empty.
// KeyDist panics if the name is unknown: a run must validate the name before it starts.
func (p Params) KeyDist(own gen.KeyDist) gen.KeyDist {
	if p.Keys == "" {
		return own
	}
	d, err := gen.Distribution(p.Keys, own.N)
	if err != nil {
		panic(err) // the run did not validate the name
	}
	return d
}

// Workload is what clients do with a target, and the checker of the result.
type Workload struct {
	Name, Doc string
	// Requests describe the operations. A client program can serve only a workload that has them.
	Requests []system.Request
	// Variants has the variants that the workload offers to a real system, each with the requests
	// that it adds. If Requests has one of the same name, the variant's only serves as an example.
	Variants map[string][]system.Request
	// Ops returns the operations of the clients until the run ends. It does not limit their rate.
	Ops func(Params) gen.Generator
	// Menu has the operations from which an exploration chooses; nil: the workload cannot be explored.
	Menu Menu
	// Final returns the operations that a node must answer at the end of the run, after
	// all faults, in this order. A node is excused only if it is down or has left the
	// cluster. If Final is nil, the recovery of nodes is not checked.
	//
	// If one of them is a read with a key, or a txn of reads, the run repeats it for every other
	// key that clients tried to write. A run in which such a key stays unread is vacuous.
	//
	// A System needs Final, and its first operation must change nothing. That operation must
	// also succeed once before the run begins, which is not recorded.
	Final func(p Params, node string) []FinalOp
	// CatchUp returns final operations that depend on the results of the run, such as watches up to
	// the last write. Its generator learns of all events of clients from the start. It is asked for
	// operations only after those of Final, and for a limited time. nil, or a nil result: there are none.
	CatchUp func(Params) gen.Generator
	// LastWrites returns further final operations for a real system: writes at each node, and the reads that verify
	// them. They follow those of CatchUp, so they overwrite no evidence. Its generator learns of all events of clients
	// from the start, and has a time limit of its own. nil: there are none. A run uses it only with Target.SendsLastWrites.
	LastWrites func(Params) gen.Generator
	// Canaries returns the requests that test whether a real system serves again after the final
	// operations. nil: the generator of Ops goes on.
	Canaries func(Params) gen.Generator
	// Checker judges the target's guarantees. Each run is also judged by the checkers that apply to
	// every target, such as panics and stats.
	Checker func(Params) checker.Checker
	// Clients judges only what clients saw. It reads neither records of nodes nor additional
	// fields of answers. nil, or a nil result, means that such a history proves nothing.
	Clients func(Params) checker.Checker
	// MinOps is the number of operations that must succeed, in the whole run and while
	// each kind of fault is in force. A run with fewer proves nothing, and its verdict is
	// vacuous.
	MinOps MinOps
	// Grows means that a read returns a whole collection, which grows throughout a run. A long run
	// then skips some reads of Ops, so that its history grows linearly. It skips none of Final,
	// and none if the user has chosen the share of reads.
	Grows bool
	// Model returns the default of Params.Model, such as serializable. The user can choose any
	// other of Models. With the default "", the target's promises and permits apply. nil: the
	// workload has a fixed guarantee.
	Model func(Params) string
	// Models are the possible values of Params.Model. nil: those of txn.Models.
	Models []string
	// Rate is the default number of operations per second of all clients together. 0 means 100.
	Rate float64
	// ClientsPerNode is the default number of clients for each node. 0 means 2. A target whose
	// clients wait long for answers gets more.
	ClientsPerNode int

	offeredAs string // the name under which OfSystem or SystemWorkload has returned it
	noLag     bool   // see withoutLag
}

// Builtin reports whether w comes from OfSystem or SystemWorkload, and still has its name.
// Such a workload gives way to a user's workload of that name: see Catalogue.Unambiguous.
func (w Workload) Builtin() bool { return w.offeredAs != "" && w.offeredAs == w.Name }

// MinOps is how many operations must succeed so that a run can prove anything, separately
// for the simulator and for containers. 0 means 100 in the simulator, and 20 in
// containers, which are slower. A target that refuses many operations during faults needs
// less.
type MinOps struct {
	Sim        int `json:"sim"`
	Containers int `json:"containers"`
}

// OrDefault returns m with the defaults in place of 0: 100 in the simulator and 20 in
// containers.
func (m MinOps) OrDefault() MinOps {
	return MinOps{cmp.Or(m.Sim, 100), cmp.Or(m.Containers, 20)}
}

// Promise is a guarantee of a target: the workload's checker must find the history valid, whichever
// of the faults in Under occur, alone or together.
type Promise struct {
	Workload  string            `json:"workload"`
	Guarantee string            `json:"guarantee"`       // such as "linearizable per key"
	When      map[string]string `json:"when,omitempty"`  // flags with which it holds, such as reads=primary; nil: always
	Under     []nemesis.Kind    `json:"under,omitempty"` // faults with which it holds; nil: only without faults
	// NoLag means that the final operations of a real system must be right as soon as its nodes answer
	// reads. The recovery may then end early, unless the run's model allows stale reads.
	NoLag bool `json:"-"`

	offeredFor string // the workload for which OfSystem has made the promise
}

// Permit is an anomaly that the pattern's definition allows. A run with permitted anomalies alone is
// valid, and its report names them. Permit the most specific kind: a general one, such as
// lost-acknowledged-write, would also hide real bugs.
type Permit struct {
	// kind of the anomaly, such as "stale-read", as a checker declares it
	Anomaly string            `json:"anomaly"`
	Doc     string            `json:"doc"`
	When    map[string]string `json:"when,omitempty"`  // flags with which it is allowed; nil: always
	Under   []nemesis.Kind    `json:"under,omitempty"` // allowed only after a fault of one of these kinds; nil: always
}

// Bug is a defect that is planted to test the harness: torture must find it. A node that is created
// with the bug's name has the defect.
type Bug struct {
	Name      string            `json:"name"`
	Doc       string            `json:"doc"` // the defect and its effect
	Workload  string            `json:"workload"`
	Flags     map[string]string `json:"flags,omitempty"`   // flags that it needs; nil: the defaults
	Under     []nemesis.Kind    `json:"under,omitempty"`   // kinds of faults that provoke it
	Anomalies []string          `json:"anomalies"`         // anomalies that reveal the defect: one of them is enough
	Within    int               `json:"within"`            // number of simulated runs, with successive seeds, in which it must be found
	Clients   *Symptom          `json:"clients,omitempty"` // how clients notice it; nil: not declared
	Explored  Scope             `json:"explored,omitzero"` // bounds within which an exploration finds it
}

// Symptom is what clients notice of a planted bug, if nodes record nothing.
type Symptom struct {
	Workload string            `json:"workload,omitempty"` // in which they notice it; "": that of the bug
	Flags    map[string]string `json:"flags,omitempty"`    // further flags that it needs
	Within   int               `json:"within,omitempty"`   // number of simulated runs in which they must notice it
	Hidden   string            `json:"hidden,omitempty"`   // why clients do not notice it; "": they do
}
