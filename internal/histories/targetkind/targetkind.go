// Package targetkind declares what follows from the origin of a run's target. A target either has a
// name in the program, or is a user's system from a compose file, an image or --at.
package targetkind

import "github.com/torture-harness/torture/histories/store"

// Traits describe the targets of one origin.
type Traits struct {
	// Catalogued means that the program's list of targets has the target under the manifest's name.
	Catalogued bool
	// Promises means that the target declares its guarantees, for each workload and kind of fault.
	// Otherwise the user's choice of a workload states the guarantee.
	Promises bool
	// KnownTolerance means that torture knows which nodes the target can do without. Otherwise
	// torture guesses a budget, and advice leaves the choice of victims to the user.
	KnownTolerance bool
	// SettingsAreFlags means that the manifest's Flags repeat its Settings.
	SettingsAreFlags bool

	// UserDeclared means that the user has declared the services, and can change that declaration.
	// torture has guessed the parts that the user left out.
	UserDeclared bool
	// ListsNodes means that the declaration lists each node. The number of nodes then follows
	// from the declaration and its settings, and no flag sets it.
	ListsNodes bool
	// StandardWorkloads means that each workload has the meaning that torture's reference gives
	// to its name.
	StandardWorkloads bool
	// TakesJudge means that a user's program may judge the history, as with --judge.
	TakesJudge bool
	// SeparateFaults means that partitions are at first kept apart from faults that halt nodes:
	// see nemesis.Plan.Separate.
	SeparateFaults bool
}

var (
	named       = Traits{Catalogued: true, Promises: true, KnownTolerance: true, SettingsAreFlags: true}
	usersSystem = Traits{UserDeclared: true, ListsNodes: true, StandardWorkloads: true, TakesJudge: true, SeparateFaults: true}
)

// Of returns the traits of the target of the run m.
func Of(m store.Manifest) Traits {
	if m.Services != nil {
		return usersSystem
	}
	return named
}
