// Package programs runs a user's program as the nodes of the simulator. The program speaks Maelstrom's protocol: one
// JSON message in each line of stdin and stdout.
//
// Each process is wrapped in a node.Node, so the simulator decides the network and the faults as for any target. A
// process runs in virtual time under package tracer, or else in real time. The simulator then keeps pace with the wall clock.
package programs

import (
	"github.com/torture-harness/torture/internal/targets/maelstrom"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets"
)

// Flag is the name of the flag with the program's command.
const Flag = "bin"

const realTimeFlag = "real-time"

// Target returns the target whose nodes are the processes of a program.
func Target() targets.Target {
	t := maelstrom.Target()
	t.Programs, t.Messages = true, codec{}
	t.Flags = append([]targets.Flag{
		{Name: Flag, Doc: "command that starts the program of a node; variables may come first, as in a shell", Type: "text", Values: []string{""}},
		targets.Bool(realTimeFlag, "run the program in real time, even where virtual time is possible", false),
	}, t.Flags...)
	return t
}

// AsksForRealTime reports whether the user has ruled out virtual time.
func AsksForRealTime(o node.Options) bool { return o.Flag(realTimeFlag) == "true" }

// NeedsRealTime is the error of a World whose program cannot run in virtual time.
type NeedsRealTime struct {
	Why string // a clause, such as "it uses a timer of the kernel"
}

func (e *NeedsRealTime) Error() string { return "the program needs real time: " + e.Why }
