package system

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/torture-harness/torture/histories"
)

// Client performs the operations of one process at one node, one at a time. After an
// operation of unknown outcome it is closed, and the next process gets a new one. A stateless client
// is kept instead, see VariantClient.
type Client interface {
	// Do sends op at most once, and returns when ctx ends at the latest. The result is
	// encoded as JSON; an operation without a result returns op.Value.
	//
	// An error that is or wraps a NoEffect or ErrNoEffect means that op has not taken effect,
	// and never will. An error that wraps ErrBroken ends the run. After any other error the
	// outcome is unknown.
	Do(ctx context.Context, op histories.Op) (result any, err error)
	// Close may also return an error that wraps ErrBroken.
	Close() error
}

// SetupClient is a Client that prepares the system, for example by creating tables or topics.
type SetupClient interface {
	Client
	// Setup is called once the cluster is ready, before the first operation, at a node that
	// takes writes. firstKey is the number of the workload's first key. After an error it is
	// called again with a new client, maybe at another node, so it must be idempotent. If it has
	// not succeeded within the boot time, the run ends with an error.
	Setup(ctx context.Context, firstKey int) error
}

// VariantClient is a Client that also serves variants of its workload. Any other client gets only
// the workload's own requests.
type VariantClient interface {
	Client
	// Supports returns the names of the variants, such as deletes. They may depend on
	// Endpoint.Workload, but not on the node. Names that the workload lacks are ignored.
	// The name "stateless" lets all processes share the client, also after an unknown outcome.
	Supports() []string
}

// Connect returns a new client. It must not need the node, which may be down: Client.Do
// opens connections. An error ends the run as a failure of the harness. ctx limits only
// the call.
type Connect func(ctx context.Context, e Endpoint) (Client, error)

// Endpoint is the node at which a client works.
type Endpoint struct {
	Node    string            // such as n2
	Address string            // host:port at which torture reaches Node.Port
	Nodes   map[string]string // addresses of all nodes, by name, host name and alias
	// Ports has the addresses at which torture reaches Node.Port and Node.Ports of all nodes. Its
	// keys are the addresses that the nodes use, such as n2:4002, with each name and static address.
	Ports    map[string]string
	Workload string
	Flags    map[string]string // of the target
}

// NoEffect is the error of an operation that has not taken effect, and never will.
type NoEffect string

func (e NoEffect) Error() string { return string(e) }

// ErrNoEffect marks any error as that of an operation which has not taken effect, and never will.
// The history gets the whole text of that error. Of an error that wraps a NoEffect, it gets only
// the NoEffect, so that checkers recognize it.
var ErrNoEffect = errors.New("it had no effect")

// Errors that checkers understand.
const (
	// Mismatch is the answer to a compare-and-set that found another value.
	Mismatch NoEffect = "mismatch"
	// NotLeader is the answer of a healthy node that leaves operations to another one.
	NotLeader NoEffect = "not-leader"
	// Gone is the answer of a node that says that the object does not exist, although it was created:
	// a table, a queue or a stream. If that lasts, the object counts as lost.
	Gone NoEffect = "object-gone"
)

// ErrBroken marks a defect of the client itself. The run then has no verdict.
var ErrBroken = errors.New("the client is broken")

// ErrSilent is the error of a client program that did not answer in time. The cause may be
// the node or the program, so no checker holds it against the node.
var ErrSilent = errors.New(histories.ClientSilent)

// Complete returns the completion of the invocation op, given the results of Client.Do. The
// error wraps ErrBroken if the client is broken; the outcome is then unknown.
func Complete(op histories.Op, result any, err error) (histories.Op, error) {
	op.Lamport = 0
	if err == nil {
		var value []byte
		if value, err = json.Marshal(result); err != nil {
			err = fmt.Errorf("%w: its result of %s is not JSON: %w", ErrBroken, op.F, err)
		} else if why := histories.AnswersAnother(op, value); why != "" {
			err = fmt.Errorf("%w: its result %.200s does not answer %s %s: %s", ErrBroken, value, op.F, op.Value, why)
		} else {
			op.Type, op.Value = histories.OK, value
			return op, nil
		}
	}
	op.Type, op.Error = histories.Info, err.Error()
	var none NoEffect
	switch {
	case errors.Is(err, ErrBroken):
		op.Error = ErrBroken.Error()
		return op, err
	case errors.As(err, &none):
		op.Type, op.Error = histories.Fail, string(none)
	case errors.Is(err, ErrNoEffect):
		op.Type = histories.Fail
	case errors.Is(err, context.DeadlineExceeded):
		op.Error = "timeout"
	}
	return op, nil
}

// Request describes one kind of operation of a workload, for the authors of clients.
type Request struct {
	F     string          `json:"f"`
	Doc   string          `json:"doc"`
	Key   json.RawMessage `json:"key,omitempty"`   // an example; nil: the operation has no key
	Value json.RawMessage `json:"value,omitempty"` // an example; nil: the operation has no argument
	// Results are examples of the result, at least one of each possible JSON type. If there
	// are none, the operation has no result.
	Results []json.RawMessage `json:"results,omitempty"`
	// OptionalResult means that a client may return any result, although Results is empty. The history then has that result.
	OptionalResult bool `json:"optional-result,omitempty"`
	// Validate returns an error if a result has the JSON type of an example, but does not answer the
	// request's argument. For example, it may lack a member. The client program is then broken.
	// nil: the type suffices.
	Validate func(argument, result json.RawMessage) error `json:"-"`
	// Refusals are errors that answer the request, such as Mismatch.
	Refusals []NoEffect `json:"refusals,omitempty"`
	// Variant names the variant of the workload that the request belongs to, or is "". A run sets it.
	Variant string `json:"variant,omitempty"`
}
