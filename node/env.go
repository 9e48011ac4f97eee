package node

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/internal/base/jsontext"
)

// Disk gives access to a node's disk in the simulator or container. It shows all writes
// performed so far, synced or not.
type Disk interface {
	Read(key string) ([]byte, bool)
	Keys(prefix string) []string // Keys returns the keys that begin with prefix, sorted.
}

// Host holds the data and functions on which a node's Env relies. The simulator provides
// them or, in a container, the program that runs the node.
type Host struct {
	ID    ID
	Life  int  // how many times the node has been started, this start included
	Peers []ID // all nodes of the cluster, this one included, in a fixed order
	// Roles has the role that the algorithm under test declares for each node, such as
	// coordinator, in the order of Peers. It is nil if there are no declared roles.
	Roles []string
	Codec Codec
	Disk  Disk
	// Rand returns a random number generator for one kind of decision, such as
	// "election". The node uses it only until its current method returns.
	Rand func(name string) *rand.Rand
}

// Env is a node's access to its environment during one step, that is one call of a method
// of Node. It shows time, disk and peers, and records the effects that the node requests.
// They are performed after the step, in the order of the calls.
//
// An Env is valid only during its step: a later request for an effect panics. Arguments
// of effects are not copied. Do not change a []byte after passing it.
type Env struct {
	ID    ID
	Peers []ID // all nodes of the cluster, this one included, in a fixed order

	// Life is the number of starts of this node, from 1. It grows with each restart, even
	// if the disk was lost. A name made of ID, Life and a counter in memory is therefore
	// unique for ever.
	Life int

	// Now is the node's monotonic clock. It never goes back while the process lives, and
	// timers follow it. A fault can make it run too fast or too slow. Use it for timeouts
	// and leases. Do not compare it with times of other nodes, or with times before a
	// restart.
	Now time.Duration
	// Wall is the time of day that the node's clock shows, as the time since the Unix
	// epoch. A fault can make it jump, also back.
	Wall time.Duration

	host  Host
	cast  map[string][]ID // nodes by their declared role
	role  string          // declared role of this node, or ""
	out   []Effect        // effects requested in this step
	disk  bool            // true if out contains a Write
	alive bool            // true while a method of the node runs
	begun bool            // true once the first step has begun
	room  []byte          // buffer that encode reuses
}

// NewEnv returns the Env of a node that is about to start. All methods of the node get
// this Env until its process ends. Only torture itself calls NewEnv, not the code of a
// node.
func NewEnv(h Host) *Env {
	e := &Env{ID: h.ID, Peers: h.Peers, Life: h.Life, host: h, cast: map[string][]ID{}}
	for i, role := range h.Roles {
		e.cast[role] = append(e.cast[role], h.Peers[i])
		if h.Peers[i] == h.ID {
			e.role = role
		}
	}
	return e
}

// Fork returns an Env for a copy of a running node. The parameter h has the data and
// functions that the copy gets from its own cluster. Only tests that compare a node with
// its copy call Fork.
func (e *Env) Fork(h Host) *Env {
	fork := NewEnv(h)
	fork.begun = e.begun
	return fork
}

// Begin starts a step, that is one call of a method of the node. It discards the effects
// of the previous step. The parameters are the readings of the node's monotonic clock and
// of its time of day.
//
// In the first step, Begin also announces the role that the algorithm under test declares
// for the node, if there is one. Only torture itself calls Begin, not the code of a node.
func (e *Env) Begin(now, wall time.Duration) {
	e.Now, e.Wall, e.out, e.disk, e.alive = now, wall, e.out[:0], false, true
	if !e.begun && e.role != "" {
		e.Role(e.role, 0)
	}
	e.begun = true
}

// End finishes the step that Begin started, and returns the requested effects in order.
// The slice is valid until the next Begin, its contents remain valid. Only torture itself
// calls End, not the code of a node.
func (e *Env) End() []Effect {
	e.alive = false
	return e.out
}

// add appends f to the effects that the node requests in the current call of one of its
// methods. It panics if no such call is running.
func (e *Env) add(f Effect) {
	if !e.alive {
		panic("node: Env used after its step")
	}
	e.out = append(e.out, f)
}

// Send sends message m to a node. A message to the node itself also travels through the
// network. Send panics unless the receiver is among Peers, and the type of m is one of
// those given to Messages.
func (e *Env) Send(to ID, m any) {
	// Only the Env of a unit test has no peers.
	if peers := e.host.Peers; len(peers) > 0 && !slices.Contains(peers, to) {
		panic(fmt.Sprintf("it sends to %q, which is no node", to))
	}
	e.add(Effect{Kind: Send, To: to, Body: e.encode(m)})
}

// encode returns the bytes of message m. It encodes into a buffer that all messages
// share, and returns a copy of the right size.
func (e *Env) encode(m any) []byte {
	e.room = e.host.Codec.Append(e.room[:0], m)
	return bytes.Clone(e.room)
}

// Broadcast sends message m to every node, this one included.
func (e *Env) Broadcast(m any) { e.broadcast(m, true) }

// BroadcastOthers sends message m to every node except this one.
func (e *Env) BroadcastOthers(m any) { e.broadcast(m, false) }

func (e *Env) broadcast(m any, self bool) {
	body := e.encode(m)
	for _, p := range e.Peers {
		if self || p != e.ID {
			e.add(Effect{Kind: Send, To: p, Body: body})
		}
	}
}

// Reply answers request r: the operation took effect, and value is its result. The
// history also stores the fields in ext with the answer. Reply panics if one of them is not
// JSON, or has the name of an op's own field, such as type or key.
func (e *Env) Reply(r Request, value any, ext ...Ext) {
	f := Effect{Kind: Answer, OK: true, Req: r.ID, Value: marshalJSON(value)}
	if len(ext) > 0 {
		f.Ext = make(map[string]json.RawMessage, len(ext))
		for _, x := range ext {
			if slices.Contains(jsontext.OpFields, x.Name) {
				panic(fmt.Sprintf("the further field %q of an answer has a name that histories reserve", x.Name))
			}
			f.Ext[x.Name] = validJSON("further field", x.Name, x.Value)
		}
	}
	e.add(f)
}

// Fail answers request r: the operation did not take effect and never will. The text says
// why. A node that is not sure must not answer.
func (e *Env) Fail(r Request, why string) {
	e.add(Effect{Kind: Answer, Req: r.ID, Error: why})
}

// After sets the named timer to fire once, d from now on this node's clock. It replaces a
// timer of the same name. Durations below 0 count as 0, those above a year as a year.
// Timers do not survive a crash.
//
//	func (n *leader) Start(env *node.Env) { env.After(time.Second, "heartbeat") }
//
//	func (n *leader) Timer(env *node.Env, name string) {
//		env.BroadcastOthers(heartbeat{})
//		env.After(time.Second, name) // otherwise there is no second heartbeat
//	}
func (e *Env) After(d time.Duration, name string) {
	e.add(Effect{Kind: SetTimer, Name: name, After: min(max(d, 0), year)})
}

// year is the longest duration of a timer. The limit keeps the arithmetic of clocks from
// overflowing.
const year = 365 * 24 * time.Hour

// Cancel removes the named timer. It does nothing if the timer is not set.
func (e *Env) Cancel(name string) { e.add(Effect{Kind: SetTimer, Name: name, After: -1}) }

// Write stores value under key on the node's disk. The write is durable only after the
// next Sync. Marshal defines the stored form.
func (e *Env) Write(key string, value any) { e.Batch(Put(key, value)) }

// Delete removes key from the node's disk. The deletion is durable only after the next
// Sync.
func (e *Env) Delete(key string) { e.Batch(Del(key)) }

// Batch applies several changes to the disk atomically: a crash leaves all of them or
// none. They are durable only after the next Sync. A change from the function Note leaves
// the disk as it is. It adds a record to the history at that Sync.
//
//	env.Batch(node.Put("balance/a", 70), node.Put("balance/b", 30))
func (e *Env) Batch(changes ...Change) {
	e.add(Effect{Kind: Write, Changes: changes})
	e.disk = true
}

// Sync makes all earlier writes durable before any later effect happens. Without it a
// power loss can undo them. The death of the process alone does not.
//
//	env.Write("vote", "n2")
//	env.Sync()
//	env.Send("n2", vote{}) // after any crash, this node still knows its vote
func (e *Env) Sync() { e.add(Effect{Kind: Sync}) }

// Record adds a record to the history: an action of this node that no client sees, such
// as an election. Checkers read it. The parameter f is the record's operation name, as in
// Jepsen.
//
// To report a change on disk, pass a Note to the Batch that makes the change. Record
// would also report a change that a power loss then undoes.
func (e *Env) Record(f string, value any) {
	e.add(Effect{Kind: Record, Name: f, Value: validJSON("record", f, value)})
}

// Is reports whether the algorithm under test declares this role for the node, such as
// coordinator. Roles that the node announces with Env.Role, such as leader, do not count.
func (e *Env) Is(role string) bool { return role != "" && e.role == role }

// Nodes returns the nodes for which the algorithm under test declares this role, such as
// coordinator. They are in the order of Peers. Do not change the slice.
func (e *Env) Nodes(role string) []ID { return e.cast[role] }

// Role announces that this node now plays a role, such as leader, since the given term.
// Faults can then select their victims by role. Until the first call, a node plays the
// role that the algorithm under test declares for it, if any, in term 0.
func (e *Env) Role(role string, term uint64) {
	e.add(Effect{Kind: Role, Name: role, Term: term})
}

// Rand returns a random number generator for one kind of decision, such as "election".
// Use it only until the current method of the node returns. Each name has its own
// sequence: more draws for one decision do not change the results of another.
//
//	timeout := time.Second + time.Duration(env.Rand("election").Int64N(int64(time.Second)))
func (e *Env) Rand(name string) *rand.Rand { return e.host.Rand(name) }

// Read loads the value under key from the node's disk into the variable to which v
// points. It reports whether the key exists. The variable must have the type that was
// written, otherwise Read panics. Read also sees writes from earlier in the same call of
// a node's method.
//
// A *[]byte receives the stored bytes without a copy. Do not change them.
func (e *Env) Read(key string, v any) bool {
	if all, ok := v.(reloader); ok {
		return e.reload(key, all)
	}
	b, ok := e.read(key)
	if ok {
		if err := Unmarshal(b, v); err != nil {
			panic(fmt.Sprintf("disk key %s: %v", key, err))
		}
	}
	return ok
}

// read returns the bytes under key on the node's disk. It also sees writes from earlier
// in the same call of a node's method.
func (e *Env) read(key string) ([]byte, bool) {
	if e.disk {
		for _, f := range slices.Backward(e.out) {
			for _, c := range slices.Backward(f.Changes) {
				if c.Key == key && c.Kind != NoteChange {
					return c.Value, c.Kind == PutChange
				}
			}
		}
	}
	return e.host.Disk.Read(key)
}

// Keys returns the keys on the node's disk that begin with prefix, sorted. It also sees
// writes from earlier in the same call of a node's method.
func (e *Env) Keys(prefix string) []string {
	keys := e.host.Disk.Keys(prefix)
	if !e.disk {
		return keys
	}
	keys = slices.Clone(keys)
	for _, f := range e.out {
		for _, c := range f.Changes {
			if c.Kind == NoteChange || !strings.HasPrefix(c.Key, prefix) {
				continue
			}
			i, found := slices.BinarySearch(keys, c.Key)
			switch {
			case found && c.Kind == DeleteChange:
				keys = slices.Delete(keys, i, i+1)
			case !found && c.Kind == PutChange:
				keys = slices.Insert(keys, i, c.Key)
			}
		}
	}
	return keys
}
