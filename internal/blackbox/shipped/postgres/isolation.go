package postgres

import (
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/targets"
)

// The values of --isolation.
const serializable, repeatableRead, readCommitted = "serializable", "repeatable-read", "read-committed"

// The workloads whose operations are transactions.
const listAppend, rwRegister, bank, longFork = "list-append", "rw-register", "bank", "long-fork"

// transactional returns a workload of targets.OfSystem, with the nodes and the default model that
// the flags select.
func transactional(name string) targets.Workload {
	w := atReaders(targets.SystemWorkload(name))
	// All clients use the primary, which forks a process for each. Too many of them would time out
	// in its backlog after a restart, and fill it again.
	w.ClientsPerNode = 4
	ops := w.Ops
	w.Ops = func(p targets.Params) gen.Generator {
		// The target's route cannot do this, since it sees a transaction before it has its steps.
		return gen.Map(func(op gen.Op) gen.Op {
			op.Node = nodeFor(p, op, gen.ReadOnly(op))
			return op
		}, ops(p))
	}
	if w.Model != nil {
		w.Model = func(p targets.Params) string { return model(name, p.Options.Flags) }
	}
	return w
}

// model returns the consistency model that the transactions of a workload satisfy under the flags.
func model(workload string, flags map[string]string) string {
	onlyStandbyReads := workload == longFork && flags["reads"] == "standby" // its writers do not read
	switch {
	case flags["isolation"] == readCommitted:
		return "monotonic-atomic-view"
	case onlyStandbyReads:
		return "snapshot-isolation"
	case flags["reads"] != "primary":
		// A standby shows commits in the order of the log, and the primary in that of their ends.
		// Nor does the primary know the standby's reads, so serializable cannot protect them.
		return "parallel-snapshot-isolation"
	case flags["isolation"] == repeatableRead:
		return "strong-snapshot-isolation"
	}
	return "strict-serializable"
}

// transactionPromises returns the guarantees of the workloads of transactions.
func transactionPromises() (all []targets.Promise) {
	for _, workload := range []string{listAppend, rwRegister, longFork} {
		for _, commit := range commitLevels {
			under := survived
			if commit == "off" {
				under = faultsExcept(crashes...)
			}
			all = append(all, targets.Promise{
				Workload: workload, Guarantee: "the default model of --isolation and --reads",
				When: map[string]string{"synchronous-commit": commit}, Under: under, NoLag: workload != longFork,
			})
		}
	}
	// A crash discards only whole transfers, and a standby replays only whole ones.
	for _, level := range []string{serializable, repeatableRead} {
		all = append(all, targets.Promise{
			Workload: bank, Guarantee: "the balances of every read add up to 0",
			When: map[string]string{"isolation": level}, Under: survived,
		})
	}
	return all
}
