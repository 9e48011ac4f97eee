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
	// Links means that the fault acts on messages between nodes.
	Links bool
	// Cuts means that no message passes the affected links.
	Cuts bool
	// Degrades means that the affected links stay connected, but may be too poor for any progress.
	Degrades bool
	// Clients means that the fault acts on messages between clients and its victims.
	Clients bool
	// Admin means that the fault is an administrative request, which the system itself carries out.
	Admin bool
	// Files means that the fault acts on files, which only real systems have.
	Files bool
	// Damages means that the fault leaves damaged data, which its cure does not repair.
	Damages bool
}

var table = map[string]Traits{
	"partition":   {Links: true, Cuts: true},
	"loss":        {Links: true, Degrades: true},
	"delay":       {Links: true, Degrades: true},
	"bandwidth":   {Links: true, Degrades: true},
	"duplicate":   {Links: true},
	"reorder":     {Links: true},
	"client":      {Clients: true},
	"kill":        {Halts: true, Ends: true},
	"stop":        {Halts: true, Ends: true},
	"power":       {Halts: true, Ends: true},
	"pause":       {Halts: true},
	"clock":       {},
	"membership":  {Halts: true, Admin: true},
	"maintenance": {Admin: true},
	"disk":        {Halts: true, Files: true},
	"corrupt":     {Halts: true, Ends: true, Files: true, Damages: true},
}

// Of returns the traits of a kind. An unknown kind, as in the history of another tool, has none.
func Of[K ~string](kind K) Traits { return table[string(kind)] }

// Disables reports whether the fault can keep nodes from answering, and so counts against the node budget.
func (t Traits) Disables() bool { return t.Halts || t.Cuts }

// Silences reports whether the victims' processes cannot answer. A node that has only left its group can.
func (t Traits) Silences() bool { return t.Halts && !t.Admin }
