// Package nodetest runs a small cluster of nodes by a script. The script determines each
// message, timer and crash, and the test compares the printed effects with the expected
// ones. Use it for exact protocol steps, and the simulator for everything else.
//
// Run executes these scripts. Plain needs none: it tests that the state of nodes is plain
// data.
//
// A script is a file for package datadriven. In this example n1 dies after its second
// effect:
//
//	cluster n1 n2
//	----
//	n1 is parrot in term 1
//	n2 is parrot in term 1
//
//	kill n1 after=2
//	----
//
//	call n1
//	say "short"
//	----
//	n1 writes said
//	n1 -> n2: word {"Word":"short"}
//	n1 dies
//
// These commands control the cluster:
//
//	cluster n1 n2 n3 [bug=NAME] [seed=N] [roles=(A,B)] [FLAG=VALUE]
//	                 start a new cluster; the lines below can set random decisions: see draw
//	call n1 [times=K]
//	                 send clients' operations, one a line: F, F VALUE or F KEY VALUE,
//	                 in JSON without spaces; repeat them K times
//	kill n1 [after=K]
//	                 end the process, at once or after K more effects; these can be
//	                 effects of its next start
//	power n1 [after=K]
//	                 the same by a power loss, which undoes writes that are not synced
//	boot n1          start the process again
//
// These commands control messages. A message stays on its way until a command delivers or
// drops it:
//
//	deliver [WHICH]   deliver messages, and those that nodes send in response
//	drop [WHICH]      lose messages
//	duplicate [WHICH] send copies, which arrive after all others
//	reverse [WHICH]   reverse the order of messages
//	cut n1 | n2 n3    lose messages between these groups, until heal
//	cut [WHICH]       lose these messages, until heal
//	heal [WHICH]      end the cuts that concern these nodes, links or messages
//
// These commands control time and chance:
//
//	tick [n1]        advance the time to the node's next timer, which fires
//	wait 1s          advance the time; timers fire, messages stay on their way
//	run 1s           advance the time; timers fire, messages arrive after a millisecond
//	clock n1 [drift=0.1] [jump=-5s]
//	                 make the clock run a tenth too fast from now on (0 is exact),
//	                 and change the time of day
//	draw             set results of random decisions, in lines of NODE, NAME and values:
//	                 3/10 is 3 of IntN(10), 0ms/100ms a duration, 0.5 a Float64;
//	                 the name entropy sets bytes of crypto/rand
//
// These commands control what is printed:
//
//	state [n1]       print nodes that have a String method
//	show KIND…       from now on print only messages, disk, answers, records or roles;
//	                 records=(commit,apply) selects by name; all prints everything
//
// WHICH selects messages. All given conditions must hold:
//
//	n1               sent or received by n1
//	n1->n2           sent by n1 to n2
//	of=REGEXP        the printed message matches
//	first=K          only the first K messages
//
// Without a node, a command applies to all nodes. With the word quiet, a command prints
// only panics. Timers never fire early. They fire late if the time has advanced by ticks
// of other nodes.
//
// Effects are printed in the order in which they happen. Notes are printed at the sync
// that makes them durable. A message is printed by its String method, or else as JSON. A
// message that a cut loses has -x instead of an arrow. A second answer to a request is
// printed as the record answered-twice, and an answer without a request as
// answered-unasked.
package nodetest

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"github.com/torture-harness/torture/node"
)

// Algorithm is the distributed algorithm under test.
type Algorithm struct {
	New      func(node.Options) node.Node
	Messages node.Codec
	// Roles has the declared role of each node, such as coordinator, in order. If there
	// are more nodes than roles, the other nodes have the last role.
	Roles []string
	Flags map[string]string // values of flags that a script does not set
	// Judge checks the records that the nodes of a cluster added to the history, and
	// reports errors to t. It is called once for each cluster of a script. The parameter
	// bug is the name of the cluster's deliberate bug, or "". Judge may be nil.
	Judge func(t testing.TB, bug string, records []Record)
}

// Record is an entry that a node added to the history. F is its operation name, as in
// Jepsen. A node's death is also a Record, with the name crash.
type Record struct {
	Time  time.Duration // time since the cluster was created
	Node  node.ID
	F     string
	Value json.RawMessage
}

// Run executes all scripts in a directory as subtests. While a node handles an event, Run
// replaces the global crypto/rand.Reader. Tests that need the real one must not run in
// parallel with it.
func Run(t *testing.T, dir string, a Algorithm) {
	datadriven.Walk(t, dir, func(t *testing.T, path string) {
		s := &script{world: newWorld(a, node.Options{}, 0)}
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			s.out.Reset()
			s.t = t
			if err := s.command(d); err != nil {
				d.Fatalf(t, "%v", err)
			}
			return s.out.String()
		})
		s.judge(t)
	})
}
