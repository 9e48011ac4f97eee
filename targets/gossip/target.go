package gossip

import (
	"encoding/json"
	"fmt"
	"math"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/health"
	"github.com/torture-harness/torture/checker/linear"
	"github.com/torture-harness/torture/checker/pattern/gossip"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/targets/registers"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
	"github.com/torture-harness/torture/targets/internal/timing"
)

const keys = 10 // number of keys; some are written so rarely that their tombstones are collected in between

// Target declares leaderless replication by gossip to the harness: its nodes, workload,
// guarantees and planted bugs.
var Target = targets.Target{
	Name:   "gossip",
	Doc:    "Leaderless replication of keys and values: every replica accepts reads and writes, and gossip spreads the versions.",
	Source: "Demers et al.: Epidemic algorithms for replicated database maintenance, PODC 1987; Preguiça et al.: Dotted version vectors, arXiv:1011.5808, 2010",
	Nodes: []targets.Role{
		{Name: "coordinator", Doc: "forwards clients' operations to replicas, and remembers the versions that it has seen", Count: 1, New: NewCoordinator},
		{Name: "replica", Doc: "accepts reads and writes, and exchanges versions with other replicas", Count: 5, Min: 2, Grows: true, New: New},
	},

	Messages: Messages,
	Flags: []targets.Flag{
		targets.Enum("resolve", "treatment of concurrent versions; siblings keeps all, lww the last by a hybrid logical clock, and lww-wall the last by the time of day", "siblings", "lww", "lww-wall"),
	},
	Route:        route,
	Faults:       targets.Misfortunes,
	BriefRestart: time.Second, // no node counts a silent one as failed
	WriteAhead:   true,

	Serves: []targets.Service{
		{Service: health.Service{Doc: "every request at a replica that is up", At: []string{"replica"}}},
		{Service: health.Service{
			Doc: "every request at a coordinator in contact with a third of the replicas", At: []string{"coordinator"},
			Needs: map[string]string{"replica": "third"}, Settles: time.Second, // it asks only three of them
		}},
	},
	Workloads: []targets.Workload{workload()},

	Promises: []targets.Promise{
		promised("siblings", "an acknowledged write stays until a write that had seen it replaces it"),
		promised("lww", "the last write wins, and no write is lost to one that it had seen"),
		promised("lww-wall", "the last write wins, by wall clocks"),
	},

	Permits: []targets.Permit{
		{Anomaly: "stale-read", Doc: "A replica answers reads alone, and may lack a write that another replica has already acknowledged."},
		{Anomaly: "lost-to-concurrent", When: map[string]string{"resolve": "lww"}, Doc: concurrent},
		{Anomaly: "lost-to-concurrent", When: map[string]string{"resolve": "lww-wall"}, Doc: concurrent},
		{
			Anomaly: "lost-to-seen", When: map[string]string{"resolve": "lww-wall"},
			Doc: "A write may be lost to one that it had seen, if the seen write's clock was ahead.",
		},
	},

	Bugs: []targets.Bug{{
		Name: "drop-sibling", Workload: "register", Anomalies: []string{"dropped-sibling", "lost-acknowledged-write"}, Within: 5,
		Doc: "Of two versions from one replica, the later one replaces the earlier, although its writer had not seen it. Version vectors without dots have this defect.",
	}, {
		Name: "vector-compare-swapped", Workload: "register", Anomalies: []string{"unresolved-ancestor", "wrong-value"}, Within: 5,
		Doc: "A replaced version takes the place of the one that had replaced it.",
	}, {
		Name: "no-transitive-gossip", Workload: "register", Anomalies: []string{"divergence"}, Within: 5,
		Doc:      "A replica forwards only versions that it accepted from clients, but tells its peers that they now have everything.",
		Explored: targets.Scope{Nodes: 4, Ops: new(1), Faults: new(0)},
	}, {
		Name: "early-tombstone-gc", Workload: "register", Under: []nemesis.Kind{nemesis.Kill, nemesis.Partition}, Anomalies: []string{"resurrected-delete"}, Within: 20,
		Doc:      "A replica removes a tombstone once all peers that it has heard from have it. After a restart it has heard from none.",
		Explored: targets.Scope{Faults: new(0)},
	}, {
		Name: "lww-tie-by-arrival", Workload: "register", Flags: map[string]string{"resolve": "lww"}, Anomalies: []string{"strong-convergence", "divergence"}, Within: 20,
		Doc: "Of two writes with the same timestamp, each replica keeps the one that arrived first. Replicas then differ.",
	}, {
		Name: "forget-own-counter", Workload: "register", Under: []nemesis.Kind{nemesis.Kill}, Anomalies: []string{"dot-reused"}, Within: 20,
		Doc: "A restarted replica reuses the names of its earlier updates. Other replicas then ignore the new updates.",
	}, {
		Name: "ack-before-sync", Workload: "register", Under: []nemesis.Kind{nemesis.Power}, Anomalies: []string{"dot-reused", "lost-acknowledged-write"}, Within: 20,
		Doc: "A replica acknowledges writes, and reports them to its peers, before they are durable. A power loss undoes them.",
	}, {
		Name: "clock-unmoved-by-reads", Workload: "register", Flags: map[string]string{"resolve": "lww"}, Anomalies: []string{"lost-to-seen"}, Within: 20,
		Doc:      "The coordinator's clock ignores the timestamps that it reads. A write may then be older than the one that it replaces.",
		Explored: targets.Scope{Ops: new(4), Faults: new(0)},
	}, {
		// Found by 9 of 5,000 seeds.
		Name: "floor-written-apart", Workload: "register", Flags: map[string]string{"resolve": "lww"}, Under: []nemesis.Kind{nemesis.Kill, nemesis.Power},
		Anomalies: []string{"resurrected-delete", "strong-convergence", "divergence"}, Within: 3000,
		Doc: "A replica removes a tombstone and stores its timestamp in two separate steps. After a crash in between, it accepts a write that is older than the delete. Replicas that still have the tombstone do not.",
	}},

	Exploration: targets.Exploration{
		Limits: []string{
			"With --resolve lww or lww-wall, nodes read the time of day, so no search is exhaustive.",
		},
		Unordered: []string{"update", "tombstone", "collected", "role", "restart"},
	},

	Uses:     uses,
	Measures: measures,
}

// workload returns the workload register. A model is judged beside the target's own guarantees.
// Under a model of sessions there are no deletes, since a read of null would not tell which one it saw.
func workload() targets.Workload {
	w := targets.Registers(0)
	sessions := w.Ops
	w.Doc, w.Requests = "reads, writes and deletes of a few keys; each value is written once", nil
	w.Menu, w.Final, w.Clients = menu, final, modelChecker
	w.Ops = func(p targets.Params) gen.Generator {
		if registers.OfSessions(p.Model) {
			return sessions(p)
		}
		return gen.Map(deletes, gen.Register(p.KeyDist(gen.Exponential(keys, keys/3.)), 0))
	}
	w.Checker = func(p targets.Params) checker.Checker {
		if model := modelChecker(p); model != nil {
			return checker.All(w.Name, gossipChecker(p), model)
		}
		return gossipChecker(p)
	}
	return w
}

func gossipChecker(p targets.Params) checker.Checker {
	rounds := 2*math.Log2(float64(len(p.Cast.Of("replica")))) + 10
	return gossip.Check(gossip.Options{
		Resolve: p.Options.Flag("resolve"), Durable: true, Round: round, Bound: time.Duration(rounds * float64(round)),
		Progress: timing.Pull(round, len(p.Cast.Of("replica"))-1),
		// Half of the replica's memory is a margin, since one exchange can bring many updates at once.
		Remembers: recentMax / 2,
	})
}

// modelChecker returns the checker of p.Model, or nil if the run names none.
func modelChecker(p targets.Params) checker.Checker {
	switch p.Model {
	case "":
		return nil
	case registers.Linearizable:
		register := linear.Register(linear.RegisterOptions{Siblings: p.Options.Flag("resolve") == "siblings"})
		return checker.Without("final", linear.Linearizable(register, linear.Options{}))
	}
	return registers.Checker(p.Model)
}

const concurrent = "Of several concurrent writes, the last one wins and the others are lost."

// promised returns what the target guarantees if the flag resolve has the given value.
// The parameter guarantee is the part that depends on this value. The function adds the
// part that always holds.
func promised(resolve, guarantee string) targets.Promise {
	const always = "; deletes stay deleted; a client sees its own writes and reads again at the same replica, also after a crash; 2·log₂(n)+10 rounds after the last fault, all n replicas hold the same data"
	return targets.Promise{Workload: "register", Guarantee: guarantee + always, When: map[string]string{"resolve": resolve}, Under: targets.Misfortunes}
}

// deletes turns every fourth write into a delete.
func deletes(op gen.Op) gen.Op {
	var n int
	if op.F == "write" && json.Unmarshal(op.Value, &n) == nil && n%4 == 0 {
		op.F, op.Value = "delete", nil
	}
	return op
}

// menu returns the operations of an exploration: a write, a delete and a read of one key.
func menu(_ targets.Params, _ string, unique int) []gen.Op {
	key := histories.Encode("k0")
	return []gen.Op{{F: "write", Key: key, Value: histories.Encode(unique)}, {F: "delete", Key: key}, {F: "read", Key: key}}
}

// final returns the operations that end a run on the given node. They read all keys. On a
// replica, a last operation also records which versions the replica stores.
func final(p targets.Params, node string) (all []targets.FinalOp) {
	for k := range keys {
		all = append(all, targets.FinalOp{Op: gen.Op{F: "read", Key: histories.Encode(fmt.Sprint("k", k))}})
	}
	if p.Cast.Is(node, "replica") {
		all = append(all, targets.FinalOp{Op: gen.Op{F: "final"}})
	}
	return all
}

// route sends a third of the operations to the coordinator. The others of each client go
// to one replica. Under a model of sessions all of them do: the coordinator asks a random replica,
// and so keeps no session.
func route(p targets.Params) gen.Route {
	coordinator, replicas := p.Cast.Of("coordinator")[0], p.Cast.Of("replica")
	return func(ctx gen.Context, op gen.Op) string {
		if !registers.OfSessions(p.Model) && ctx.Rand().IntN(3) == 0 {
			return coordinator
		}
		return replicas[int(op.Process)%len(replicas)]
	}
}
