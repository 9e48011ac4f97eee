package health

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/misconduct"
)

// Contract returns a checker of the rules for nodes: answer each request at most once,
// with a fitting answer, return from every handler, and sync in time. The harness adds an op
// to the history for each broken rule. The checker reports these ops, which have the following
// names and values:
//
//	answered-twice   {"request","type",…}  a second answer to a request
//	answered-unasked {"request","type",…}  an answer to a request that the node never received
//	answered-amiss   {"op","why"}          an answer that does not match the operation
//	livelock         {"handler","times"}   a handler that is called again and again
//	livelock         {"handler"}           a handler that does not return
//	acted-before-sync {"message","to","key"}  a message or an answer before a necessary sync
//	program-failed   {"kind","what"}       the program of a node has exited, broken its protocol, or is in a loop
func Contract() checker.Checker {
	return checker.Func(func(_ context.Context, h histories.History) checker.Result {
		f := checker.Find(declareContract())
		f.Looked("replies: at most one per request, and to the right request")
		for i := range h.Len() {
			if h.Process(i).Client() || h.Process(i).Nemesis() {
				continue
			}
			switch h.F(i) {
			case histories.AnsweredTwiceRecord, histories.AnsweredUnaskedRecord:
				op, wrong := h.At(i), " a second time"
				if op.F == histories.AnsweredUnaskedRecord {
					wrong = ", which it never received"
				}
				f.Addf(op.F, []int{i}, "op %d: %s answered request %s%s, with %s", i, op.Process, jsontext.Field(op.Value, "request"), wrong, describeAnswer(op.Value))
			case histories.AnsweredAmissRecord:
				op := h.At(i)
				var report struct {
					histories.Amiss
					Op *int `json:"op"`
				}
				if err := json.Unmarshal(op.Value, &report); err != nil {
					report.Why = string(op.Value)
				}
				ops, asked := []int{i}, "an operation"
				if n := report.Op; n != nil && *n >= 0 && *n < i {
					ops, asked = []int{*n, i}, fmt.Sprintf("op %d", *n)
				}
				f.Addf("answered-amiss", ops, "op %d: %s answered %s with %s", i, nodeOf(op), asked, report.Why)
			case histories.UnsyncedRecord:
				reportUnsynced(f, h.At(i))
			case misconduct.Record:
				reportFailure(f, h.At(i))
			case histories.LivelockRecord:
				op := h.At(i)
				f.Addf("livelock", []int{i}, "op %d: %s is in a livelock: %s", i, nodeOf(op), livelock(op.Value))
			}
		}
		return f.Result()
	})
}

func declareContract() checker.Declaration {
	return checker.Declaration{
		Name:    "contract",
		Doc:     "nodes answer each request at most once, with a matching reply, and every handler returns",
		Kinds:   kinds.Names("contract"),
		Records: true,
		New:     checker.Plain(Contract),
	}
}

// nodeOf returns the name of the node that an op is about. If the harness wrote the op,
// that is the op's field Node. Otherwise it is the node that wrote the op.
func nodeOf(op histories.Op) string {
	if op.Process == histories.World && op.Node != "" {
		return op.Node
	}
	return op.Process.String()
}

// describeAnswer describes an answer that a node should not have sent: its type, and its
// value or error. The parameter is the value of the op by which the harness reports the
// answer.
func describeAnswer(value json.RawMessage) string {
	kind := display.Name(string(jsontext.Field(value, "type")))
	for _, name := range []string{"value", "error"} {
		if v := jsontext.Field(value, name); v != nil {
			return fmt.Sprintf("%s %.80s", kind, v)
		}
	}
	return kind
}

// livelock says in a phrase which handler of a node does not end: "Timer spin does not
// return". The parameter is the value of the op by which the harness reports this.
func livelock(value json.RawMessage) string {
	handler := display.Name(string(jsontext.Field(value, "handler")))
	if times, ok := jsontext.Integer(jsontext.Field(value, "times")); ok {
		return fmt.Sprintf("%s was called %d times within a second", handler, times)
	}
	return handler + " does not return"
}

// reportFailure reports what a node's program has done wrong, as op says.
func reportFailure(f *checker.Findings, op histories.Op) {
	var failure misconduct.Failure
	if json.Unmarshal(op.Value, &failure) != nil || !slices.Contains(misconduct.Kinds, failure.Kind) {
		failure.Kind = misconduct.Protocol
	}
	f.Addf(failure.Kind, []int{op.Index}, "op %d: %s %s", op.Index, nodeOf(op), cmp.Or(failure.What, "has failed"))
}

// reportUnsynced reports what a node did before a necessary sync, as op says.
func reportUnsynced(f *checker.Findings, op histories.Op) {
	u, _ := histories.Decode[histories.Unsynced](op) // the op is an anomaly, whatever its value
	act, nodes := "answered a client", []string{op.Process.String()}
	if u.Message != "" {
		message := "the message " + u.Message
		if u.Message == "message" { // the type's name says nothing, as for a wrapper around the messages of a library
			message = "a message"
		}
		act, nodes = fmt.Sprintf("sent %s to %s", message, u.To), append(nodes, u.To)
	}
	when := fmt.Sprintf("while its write of %q was not synced. A power loss could still undo that write", u.Key)
	if u.Key == "" {
		when = "before its first sync since it was killed. A kill can leave writes unsynced, and a power loss then undoes them"
	}
	f.With(fact.Nodes.Are(nodes...)).Addf(op.F, []int{op.Index}, "op %d: %s %s %s", op.Index, op.Process, act, when)
}
