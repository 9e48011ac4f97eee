// Package faultkind says what each kind of fault does to its victims, and how reports tell it. Schedules, worlds,
// checkers and reports ask it, so that none of them needs a list of kinds. It is apart from package nemesis, since
// checkers must not depend on the code that draws faults.
package faultkind

import "slices"

// Traits are the effects and the words of a kind of fault. They are the same in the simulator and in containers.
type Traits struct {
	// Name is the kind, as it appears in flags, schedules and histories.
	Name string

	// Halts means that the fault takes its victims out of service, and so counts against the node budget.
	Halts bool
	// Ends means that the victims' processes end, and restart at the cure.
	Ends bool
	// Graceful means that the victims get their stop signal, and time to end by themselves.
	Graceful bool
	// Crashes means that the victims' processes can end at any instruction, so that the fault can fall at a crash point.
	Crashes bool
	// DropsUnsynced means that the victims lose the writes that they have not synced. A real system then needs torture's disks.
	DropsUnsynced bool
	// Links means that the fault acts on messages between nodes.
	Links bool
	// Cuts means that no message passes the affected links, which the parameter drop lists.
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
	// Steps means that the faults of the kind are the steps of one procedure, which spans the run and chooses its own victims.
	Steps bool
	// RealOnly means that only real systems in containers can be given the fault, and only by name.
	RealOnly bool
	// UserCommand means that the fault is a shell command of the user. torture knows no victims, and cannot verify its effect.
	UserCommand bool
	// PromisedWith is a kind that asks no less of a system. A guarantee under that kind also holds under this one.
	PromisedWith string

	// Help is the kind's line in torture help faults.
	Help string
	// Noun names the fault in the title of a bug report, as in "lost writes after a kill".
	Noun string
	// Note tells the reader of a bug report how containers get the fault. It is empty if Effect says enough.
	Note string
	// Effect is the clause with which an explanation tells the fault. Its words in braces stand for victims and parameters,
	// and internal/report/story/effects.go lists them. Without Effect, an explanation names only the victims and the kind.
	Effect string
	// Verb tells the end of a process whose record of a crash has this kind. "was" becomes "were" for several nodes.
	Verb string
	// Colour is the kind's colour in reports, for CSS. It needs a contrast of 3 to the light and to the dark theme.
	Colour string
}

// byName has the rows of table.
var byName = func() map[string]Traits {
	rows := map[string]Traits{}
	for _, t := range table {
		rows[t.Name] = t
	}
	return rows
}()

// Of returns the traits of a kind. An unknown kind, as in the history of another tool, has none.
func Of[K ~string](kind K) Traits { return byName[string(kind)] }

// All returns the traits of each kind, in the order of the table.
func All() []Traits { return slices.Clone(table) }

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
