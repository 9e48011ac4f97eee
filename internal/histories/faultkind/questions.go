package faultkind

// These functions ask one question about a kind. They suit slices.ContainsFunc and Those.

// Cuts reports whether no message passes the links that faults of the kind affect.
func Cuts[K ~string](kind K) bool { return Of(kind).Cuts }

// Crashes reports whether faults of the kind end a process at any instruction.
func Crashes[K ~string](kind K) bool { return Of(kind).Crashes }

// DropsUnsynced reports whether faults of the kind discard unsynced writes.
func DropsUnsynced[K ~string](kind K) bool { return Of(kind).DropsUnsynced }

// Damages reports whether faults of the kind leave damaged data.
func Damages[K ~string](kind K) bool { return Of(kind).Damages }

// NeedsFiles reports whether faults of the kind act on files.
func NeedsFiles[K ~string](kind K) bool { return Of(kind).Files }

// Skews reports whether faults of the kind act on clocks.
func Skews[K ~string](kind K) bool { return Of(kind).Skews }

// HasSteps reports whether the faults of the kind are the steps of one procedure.
func HasSteps[K ~string](kind K) bool { return Of(kind).Steps }

// Ends reports whether faults of the kind end the processes of their victims.
func Ends[K ~string](kind K) bool { return Of(kind).Ends }

// Restarts reports whether faults of the kind end processes, and change nothing for good.
func Restarts[K ~string](kind K) bool { return Of(kind).Ends && !Of(kind).Lasts }

// Suspends reports whether faults of the kind stop processes, which keep their memory.
func Suspends[K ~string](kind K) bool { return Of(kind).Stops() && !Of(kind).Ends }

// Removes reports whether faults of the kind are requests that take a member out of its group.
func Removes[K ~string](kind K) bool { return Of(kind).Admin && Of(kind).Halts }

// Maintains reports whether faults of the kind are requests that leave their victims in service.
func Maintains[K ~string](kind K) bool { return Of(kind).Admin && !Of(kind).Halts }

// Those returns the kinds for which fits is true, in the order of the table.
func Those[K ~string](fits func(K) bool) (kinds []K) {
	for _, t := range table {
		if fits(K(t.Name)) {
			kinds = append(kinds, K(t.Name))
		}
	}
	return kinds
}
