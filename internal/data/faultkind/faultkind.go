// Package faultkind says what each kind of fault does to its victims. Schedules, worlds, checkers and
// reports ask it, so that none of them needs a list of kinds. It is apart from package nemesis, since
// checkers must not depend on the code that draws faults.
package faultkind

// Traits are the effects of a kind of fault. They are the same in the simulator and in containers.
type Traits struct {
	// Halts means that the fault takes its victims out of service.
	Halts bool
	// Ends means that the victims' processes end, and restart at the cure.
	Ends bool
	// Graceful means that the victims get their stop signal, and time to end by themselves.
	Graceful bool
	// Links means that the fault acts on messages between nodes.
	Links bool
	// Cuts means that no message passes the affected links.
	Cuts bool
	// Degrades means that the affected links stay connected, but may be too poor for any progress.
	Degrades bool
	// Clients means that the fault acts on messages between clients and its victims.
	Clients bool
	// Connections means that the fault breaks TCP connections of its victims, with peers and with clients.
	// The victims keep running and accept new connections, but possibly no request to them succeeds.
	Connections bool
	// Admin means that the fault is an administrative request, which the system itself carries out.
	Admin bool
	// Skews means that the fault acts on the victims' clocks.
	Skews bool
	// Files means that the fault acts on files, and so needs a data directory.
	Files bool
	// Damages means that the fault leaves damaged data, which its cure does not repair.
	Damages bool
	// Lasts means that the fault changes its victims for good, so that operations after its cure still test it.
	Lasts bool
	// RealOnly means that only real systems in containers can be given the fault, and only by name.
	RealOnly bool

	// Help is the kind's line in torture help faults.
	Help string
}

var table = map[string]Traits{
	"partition":   {Links: true, Cuts: true, Help: "messages between nodes are cut"},
	"loss":        {Links: true, Degrades: true, Help: "messages to the node are lost"},
	"delay":       {Links: true, Degrades: true, Help: "messages to the node take longer"},
	"bandwidth":   {Links: true, Degrades: true, Help: "messages from the node pass at a limited rate"},
	"duplicate":   {Links: true, Help: "messages to the node arrive twice"},
	"reorder":     {Links: true, Help: "later messages overtake some messages to the node"},
	"client":      {Clients: true, Help: "the node is cut off from clients only"},
	"kill":        {Halts: true, Ends: true, Help: "the process crashes by SIGKILL, and restarts later; the page cache survives"},
	"stop":        {Halts: true, Ends: true, Graceful: true, Help: "the process is asked to end, may finish its step, and restarts later"},
	"power":       {Halts: true, Ends: true, Help: "a power loss: the node is killed, and loses all unsynced writes"},
	"pause":       {Halts: true, Help: "the process is suspended, and keeps its memory"},
	"clock":       {Skews: true, Help: "the node's clocks jump, strobe or drift; in a real system the time of day jumps"},
	"membership":  {Halts: true, Admin: true, Help: "the node leaves the group, and joins it again"},
	"maintenance": {Admin: true, Help: "an administrator requests an operation, such as a leadership transfer or a shard split"},
	"disk":        {Halts: true, Files: true, RealOnly: true, Help: "syncs are slow or stall, writes or syncs fail, or the disk is full"},
	"corrupt":     {Halts: true, Ends: true, Files: true, Damages: true, Lasts: true, RealOnly: true, Help: "the node is killed, and one of its files is damaged; always in the same minority"},
	"reset":       {Connections: true, RealOnly: true, Help: "some messages reset their TCP connection instead of arriving"},
	"reply-loss":  {Connections: true, RealOnly: true, Help: "some requests arrive, but their replies are lost"},
	"blackhole":   {Connections: true, RealOnly: true, Help: "open TCP connections are silently dead, while new ones work"},
	"upgrade":     {Halts: true, Ends: true, Graceful: true, Lasts: true, RealOnly: true, Help: "one node after the other is shut down, and starts in its next version"},
}

// Of returns the traits of a kind. An unknown kind, as in the history of another tool, has none.
func Of[K ~string](kind K) Traits { return table[string(kind)] }

// Disables reports whether the fault can keep nodes from answering, and so counts against the node budget.
func (t Traits) Disables() bool { return t.Halts || t.Cuts }

// Silences reports whether the victims' processes cannot answer. A node that has only left its group can.
func (t Traits) Silences() bool { return t.Halts && !t.Admin }

// Stops reports whether the victims' processes end or are suspended. A process with a faulty disk still runs.
func (t Traits) Stops() bool { return t.Ends || t.Silences() && !t.Files }

// LeavesTraces reports whether the victims may differ from other nodes after the cure.
func (t Traits) LeavesTraces() bool { return t.Ends || t.Skews || t.Admin || t.Damages }

// Clients is the name of all parties other than nodes, in the links of a fault of connections.
const Clients = "clients"

// These values of nemesis.Check.Want are part of stored histories, and checkers read them.
const (
	WantDown   = "down"
	WantPaused = "paused"
	WantNot    = "not " // the prefix of each value in the evidence of a cure
)
