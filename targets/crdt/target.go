package crdt

import (
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/health"
	"github.com/torture-harness/torture/checker/pattern/crdt"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
	"github.com/torture-harness/torture/targets/internal/timing"
)

// Target declares conflict-free replicated data types to the harness: their nodes,
// workload, guarantee and planted bugs.
var Target = targets.Target{
	Name:   "crdt",
	Doc:    "Conflict-free replicated data types: counters, sets, registers and a sequence, whose replicas accept updates alone and merge them.",
	Source: "Almeida, Shoker, Baquero: Delta state replicated data types, JPDC 111, 2018; Shapiro et al., INRIA RR-7506, 2011",
	Nodes:  []targets.Role{{Name: "replica", Doc: "accepts updates, and exchanges them with other replicas", Count: 5, Grows: true, New: New}},

	Messages: Messages,
	Flags: []targets.Flag{
		targets.Enum("type", "type of the replicated object", "pn-counter", "g-counter", "g-set", "or-set", "lww-register", "mv-register", "rga"),
		targets.Enum("counter", "representation of a counter; parts has one part for each replica, and lww one total where the last write wins", "parts", "lww"),
	},
	Faults:       targets.Misfortunes,
	BriefRestart: time.Second, // no node counts a silent one as failed
	WriteAhead:   true,

	Serves:  []targets.Service{{Service: health.Service{Doc: "every request at a replica that is up"}}},
	Answers: []string{errNoElement.Error()},
	Workloads: []targets.Workload{{
		Name: "updates",
		Doc:  "updates and reads of one object that all replicas have",
		Ops: func(p targets.Params) gen.Generator {
			read := gen.Func("read", func(gen.Context) any { return nil })
			return gen.MixWeighted(gen.Weighted{Weight: 4, Generator: gen.Mix(updates[kindOf(p.Options)]...)}, gen.Weighted{Weight: 1, Generator: read})
		},
		Final: targets.Asked(gen.Op{F: "read"}),
		Checker: func(p targets.Params) checker.Checker {
			return crdt.Check(crdt.Options{Kind: kindOf(p.Options), Durable: true, Missing: errNoElement.Error(), Progress: timing.Pull(tick, len(p.Nodes)-1)})
		},
		Grows: true, // the types g-set and rga
	}},

	Promises: []targets.Promise{{
		Workload:  "updates",
		Guarantee: "strong eventual consistency: replicas that know the same updates give the same answers, and never forget an update, even in a crash; in the end all replicas know all acknowledged updates; a counter is the sum of its additions; an element stays in a set unless a removal had seen its addition; in a sequence, each element stays behind the one after which it was inserted",
		Under:     targets.Misfortunes,
	}},

	Permits: []targets.Permit{{
		Anomaly: "stale-read",
		Doc:     "A replica answers reads alone, and may lack an update that another replica has already acknowledged.",
	}, {
		Anomaly: "lost-to-concurrent",
		Doc:     "An increment is lost if a replica that does not know it writes a later total.",
		When:    map[string]string{"counter": "lww"},
	}},

	Compared: []map[string]string{{"type": "lww-register"}},

	Bugs: []targets.Bug{{
		Name: "merge-adds", Workload: "updates", Anomalies: []string{"wrong-total", "wrong-value"}, Within: 5,
		Doc: "A replica adds a peer's new count to the peer's old one, instead of replacing it.",
	}, {
		Name: "orset-remove-unseen", Workload: "updates", Flags: map[string]string{"type": "or-set"}, Anomalies: []string{"wrong-value"}, Within: 20,
		Doc: "A removal at another replica also removes additions of the element that it had not seen.",
	}, {
		Name: "lww-tie-by-arrival", Workload: "updates", Flags: map[string]string{"type": "lww-register"}, Anomalies: []string{"strong-convergence"}, Within: 20,
		Doc: "Of two writes with the same timestamp, each replica keeps the one that arrived first. Replicas then differ.",
	}, {
		Name: "forget-own-slot", Workload: "updates", Under: []nemesis.Kind{nemesis.Kill}, Anomalies: []string{"wrong-total", "wrong-value"}, Within: 20,
		Doc: "A restarted replica reuses the names of its earlier updates. Other replicas then ignore the new updates.",
	}, {
		Name: "delta-lost", Workload: "updates", Under: []nemesis.Kind{nemesis.Kill, nemesis.Partition}, Anomalies: []string{"wrong-value", "strong-convergence"}, Within: 20,
		Doc: "A replica sends only later updates if it no longer has the first ones that the peer lacks.",
	}, {
		Name: "rga-order-by-arrival", Workload: "updates", Flags: map[string]string{"type": "rga"}, Anomalies: []string{"order-disagreement"}, Within: 5,
		Doc: "Among elements inserted at the same place, each replica puts its own first.",
	}, {
		Name: "ack-before-sync", Workload: "updates", Under: []nemesis.Kind{nemesis.Power}, Anomalies: []string{"dot-reused", "wrong-value", "strong-convergence"},
		Within: 20,
		Doc:    "A replica acknowledges an update, and sends it to its peers, before it is durable. After a power loss, another update gets the same name.",
	}, {
		Name: "clock-starts-anew", Workload: "updates", Flags: map[string]string{"type": "lww-register"}, Under: []nemesis.Kind{nemesis.Clock, nemesis.Kill},
		Anomalies: []string{"wrong-value"}, Within: 20,
		Doc: "A restarted replica's clock may be behind timestamps that it had seen. Its next write is then older than the one that it replaces.",
	}, {
		Name: "one-peer", Workload: "updates", Under: []nemesis.Kind{nemesis.Partition, nemesis.Kill}, Anomalies: []string{"stalled"}, Within: 100,
		Doc: "All replicas exchange updates with the first one only. While it is down or cut off, no update spreads.",
	}, {
		// Found by 31 of 5,000 seeds under all faults. A replica must be away until its peers
		// discard updates that it lacks, and the last discarded one must be the first it lacks.
		Name: "interval-too-long", Workload: "updates", Under: []nemesis.Kind{nemesis.Partition, nemesis.Pause, nemesis.Stop},
		Anomalies: []string{"wrong-value", "strong-convergence", "wrong-total", "divergence"}, Within: 3000,
		Doc: "A delta claims to contain one update more than it does, at its beginning. A peer that lacks just this update never learns what it removed.",
	}, {
		// Found by 56 of 5,000 seeds under all faults. A process must die between a write and
		// its sync, and the power must fail before the next sync.
		Name: "start-before-sync", Workload: "updates", Under: []nemesis.Kind{nemesis.Kill, nemesis.Power},
		Anomalies: []string{"dot-reused", "wrong-value", "strong-convergence", "wrong-total"}, Within: 200,
		Doc: "A restarted replica treats updates that it had not synced as durable, and sends them to its peers. After a power loss, other updates get the same names.",
	}},

	Exploration: targets.Exploration{Refused: "its data types have no menus of operations"},

	Uses: uses, Measures: measures,
}

// updates holds the generators of clients' updates, by the type of the object.
var updates = map[string][]gen.Generator{
	"g-counter":    {gen.Func("add", func(ctx gen.Context) any { return 1 + ctx.Rand().IntN(5) })},
	"pn-counter":   {gen.Func("add", func(ctx gen.Context) any { return ctx.Rand().IntN(11) - 5 })},
	"lww-counter":  {gen.Func("add", func(ctx gen.Context) any { return 1 + ctx.Rand().IntN(5) })},
	"g-set":        {gen.Count("add", 1)},
	"or-set":       {gen.Func("add", few), gen.Func("remove", few)},
	"lww-register": {gen.Count("write", 1)},
	"mv-register":  {gen.Count("write", 1)},
	"rga": {gen.MixWeighted(
		gen.Weighted{Weight: 3, Generator: gen.Map(inserted, gen.Count("insert", 1))},
		gen.Weighted{Weight: 1, Generator: gen.Map(deleted, gen.Count("delete", 1))},
	)},
}

// inserted turns op, whose value is a number n, into the insertion of element n. Elements
// 101 to 149 come after element 50, elements 151 to 199 after element 100, and so on. All
// others come first. Thus replicas know the element after which they insert, and many
// insertions compete for one place.
func inserted(op gen.Op) gen.Op {
	n := number(op.Value)
	v := struct {
		ID    int64  `json:"id"`
		After *int64 `json:"after"`
	}{ID: n}
	if after := (n/50 - 1) * 50; after > 0 && n%50 != 0 {
		v.After = &after
	}
	op.Value = histories.Encode(v)
	return op
}

// deleted turns op, whose value is a number n, into the deletion of element 2n. Clients
// insert about three elements for each one that they delete. So element 2n was inserted
// some time before.
func deleted(op gen.Op) gen.Op {
	op.Value = histories.Encode(2 * number(op.Value))
	return op
}

// few returns one of eight elements, so that additions and removals of an element are
// often concurrent.
func few(ctx gen.Context) any { return ctx.Rand().IntN(8) }
