// Package crdt judges conflict-free replicated data types: counters, sets, registers and
// sequences. Every node updates its own copy, and copies merge without conflict.
package crdt

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/exact"
	"github.com/torture-harness/torture/checker/internal/option"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

// Declarations returns the description of the checker crdt: its name, options and kinds
// of anomalies.
func Declarations() []checker.Declaration {
	return []checker.Declaration{declare()}
}

// Options describe the object under test and its guarantees.
type Options struct {
	// Kind is the data type: g-counter, pn-counter, lww-counter, g-set, or-set,
	// lww-register, mv-register or rga. Empty: g-counter.
	Kind string `json:"kind"`
	// Durable: after a crash, reads at a node still include every update that they
	// included before. Otherwise they may lack updates of other nodes, but never those
	// that the node acknowledged itself.
	Durable bool `json:"durable,omitempty"`
	// Progress is the time within which a replica must get an update while it is in contact with
	// a replica that has it. The times with several such replicas add up. 0: not judged.
	Progress time.Duration `json:"progress,omitempty"`
	// Missing is the error with which a replica of an rga refuses an update of an element that it
	// lacks. It is judged only with Durable.
	Missing string `json:"missing,omitempty"`
}

// UnmarshalJSON accepts durations as numbers of nanoseconds or as text such as "5s".
func (o *Options) UnmarshalJSON(b []byte) error {
	type plain Options
	return option.Decode(b, (*plain)(o))
}

// dataTypes are the values that Options.Kind can have.
var dataTypes = []string{"g-counter", "pn-counter", "lww-counter", "g-set", "or-set", "lww-register", "mv-register", "rga"}

// Check returns a checker of strong eventual consistency: replicas that received the same
// updates are equal, and all receive every update in the end. See Shapiro, Preguiça, Baquero
// and Zawirski, "Conflict-free replicated data types", 2011. Each key is an object of its own.
//
//	g-counter, pn-counter  add n, read → n; a g-counter only grows
//	lww-counter            the same, but add writes a new total, and the last write wins
//	g-set, or-set          add v, read → [v, …]; an or-set also has remove v
//	lww-register           write v, read → v: the write with the greatest timestamp
//	mv-register            write v, read → [v, …]: all writes that no other write had seen
//	rga                    insert {id, after}, delete id, read → [id, …]: a sequence
//
// The checker can work with these operations alone. Answers may have further fields:
//
//	dot       [replica, n]  of an update: it is the n-th that the replica accepted
//	vv        {replica: n}  of a read: it includes the first n updates of the replica
//	observed  [dot, …]      of a remove: the adds that it cancels
//	ts        [time, node]  of a write or an insert: its timestamp, which must be unique
//	ctx       {replica: n}  of a write: the updates that its node had seen
//
// With them, the checker recomputes each read from the updates in its vv. If the outcome of an
// update is unknown, a client does not get these fields. A replica can record them instead:
// update {f, value, key, dot, …}. Without that record, the checker only judges the part of a
// read that such an update cannot have changed.
//
// Some anomalies are permitted:
//   - stale-read, always: a read does not include an update that another replica had
//     acknowledged before.
//   - lost-to-concurrent, for an lww-counter: a concurrent add with a greater timestamp
//     replaced the total. No add may be lost otherwise.
//
// The fields of an answer are compared with what its node had shown before:
//   - The vv of a read and the ctx of a write must include it; otherwise the anomaly is
//     non-monotonic-visibility.
//   - A remove must cancel every add that the node knew and that no other remove had cancelled;
//     otherwise the anomaly is remove-ignored.
//   - A timestamp must be greater than all that the ctx includes; otherwise the anomaly is
//     timestamp-regressed.
//
// An lww-register may lose a write to a concurrent one. It must not lose a write to one that
// the writer had seen: that is lost-to-seen.
//
// Convergence is judged only if clients read the final state after all faults have ended. This
// concerns divergence, undelivered, lost-add, lost-write, remove-ignored, resurrected and
// wrong-total. The verdict is Unknown if the updates of a counter have too many sums to try.
func Check(o Options) checker.Checker { return checkBy(flags{Options: o}) }

// flags are the options of the checker, as --option names them.
type flags struct {
	Options
	exact.Option
}

// UnmarshalJSON reads both parts. The method of Options would skip the other one.
func (f *flags) UnmarshalJSON(b []byte) error {
	return cmp.Or(json.Unmarshal(b, &f.Options), json.Unmarshal(b, &f.Option))
}

func checkBy(given flags) checker.Checker {
	o := given.Options
	return checker.Func(func(_ context.Context, h histories.History) checker.Result {
		f := checker.Find(declare())
		f.Permit("stale-read")
		if o.Kind == "" {
			o.Kind = dataTypes[0]
		}
		if o.Kind == "lww-counter" {
			f.Permit("lost-to-concurrent")
		}
		if err := option.OneOf("kind", o.Kind, dataTypes); err != nil {
			return f.Unknown(err)
		}
		end := checker.EndingOf(h)
		objects, err := readObjects(f, h, o, end)
		if err != nil {
			return f.Unknown(err)
		}
		judgeRefusals(f, h, o)
		updates, reads, final, vectors, incomplete, late := 0, 0, 0, 0, 0, false
		doubt := ""
		for _, x := range objects {
			f.Key = x.key
			x.judgeClients(f)
			x.judgeVectors(f)
			x.judgeProgress(f, h, o.Progress)
			if x.hidesLoss(o.Kind) {
				f.Stalled("acknowledged updates have no dot, and a final read does not include them all: a replica that drops updates would pass")
			}
			if c, searches := x.datatype.(interface{ doubt() string }); searches {
				doubt = cmp.Or(doubt, c.doubt())
			}
			updates += len(x.updates)
			reads += len(x.reads)
			for _, r := range x.reads {
				if r.vv != nil {
					vectors++
				}
				if r.final {
					final++
				}
			}
			incomplete += x.incomplete
			late = late || x.updatedLate
		}
		f.Stats["updates"], f.Stats["reads"], f.Stats["reads-with-vv"], f.Stats["end-judged"] = updates, reads, vectors, end.Judged
		if final > 0 {
			f.Looked("presence of every update in the final reads")
			if late {
				f.Skipped("equality of final reads: updates went on during the final phase")
			}
		} else {
			f.Skipped("convergence: there is no final read after the last fault was healed")
		}
		if vectors > 0 {
			f.Looked("whether each read agrees with the updates in its version vector")
			f.Skipped("causal order in which updates arrive")
		} else {
			f.Skipped("value of each read: none has vv")
		}
		if incomplete > 0 {
			f.Skipped(fmt.Sprintf("exact value of %d of %d reads: they may include updates of unknown outcome", incomplete, vectors))
		}
		if o.Kind == "lww-register" {
			f.Skipped("writes lost to a concurrent one whose clock was ahead")
		}
		switch {
		case updates == 0:
			f.Vacuous("no update was requested")
		case reads == 0:
			f.Vacuous("no read succeeded")
		}
		return given.Result(f, doubt)
	})
}

func declare() checker.Declaration {
	return checker.Declaration{
		Name:    "crdt",
		Doc:     "replicas with the same updates are equal, and all receive every update",
		Kinds:   kinds.Names("crdt"),
		Timely:  []string{"undelivered", "divergence", "stalled"},
		Looks:   "whether the values read were written, or lie within a counter's bounds",
		Records: true,
		Fields:  []string{"dot", "vv", "observed", "ts", "ctx"},
		New:     checker.Bind(checkBy),
		Options: map[string]string{
			"kind":     "data type: g-counter (default), pn-counter, lww-counter, g-set, or-set, lww-register, mv-register or rga",
			"missing":  "error with which a replica of an rga refuses an update of an element that it lacks; needs durable",
			"progress": `time within which a replica must get an update from replicas in contact with it, even during faults, such as "5s"`,
			"exact":    exact.Doc,
			"durable":  "true if a node still knows after a crash what it had shown",
		},
		Example: "--option kind=or-set",
	}
}
