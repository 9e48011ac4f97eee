package realsystem

import (
	"slices"

	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/blackbox/database/dburl"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// This file adapts a user's system to a built-in client.

// DatabaseOf returns the URL of the built-in client of s, and reports whether s uses one. s may be nil.
func DatabaseOf(s *system.System) (dburl.URL, bool) {
	if s == nil || s.Client != nil || s.Database == "" {
		return dburl.URL{}, false
	}
	u, err := dburl.Parse(s.Database)
	return u, err == nil // Declare reports the error
}

// servedBy returns t with only the workloads that the client of u serves. Their transactions have no default
// model, since only the server can tell what it promises.
func servedBy(t targets.Target, u dburl.URL) targets.Target {
	offered, names := t, database.Workloads(u.Protocol)
	t.Workloads, t.Answers = nil, database.Conflicts()
	for _, name := range names {
		w := offered.Workloads[slices.Index(offered.WorkloadNames(), name)]
		if TakesIsolationModel(w) {
			w.Model = func(targets.Params) string { return "" }
		} else if models := database.Models(u.Protocol, name); models != nil {
			w.Models, w.Model = models, func(targets.Params) string { return models[0] }
		}
		t.Workloads = append(t.Workloads, w)
	}
	t.Promises = slices.DeleteFunc(slices.Clone(t.Promises), func(p targets.Promise) bool { return !slices.Contains(names, p.Workload) })
	return t
}

// TakesIsolationModel reports whether --model names a consistency model of transactions for w.
func TakesIsolationModel(w targets.Workload) bool { return w.Model != nil && w.Models == nil }

func hasTransactions(w targets.Workload) bool {
	return slices.ContainsFunc(w.Requests, func(r system.Request) bool { return r.F == "txn" || r.F == "transfer" })
}

// Suits reports whether a correct database at u keeps the guarantee of w. Transactions with a fixed guarantee need the level serializable.
func Suits(w targets.Workload, u dburl.URL) bool {
	return !hasTransactions(w) || TakesIsolationModel(w) || u.Isolation() == "" || u.Isolation() == dburl.Serializable
}

// withIsolation returns s with the isolation level of the workload w in the URL of its database, unless that has one. model
// is the user's choice, or "". A run stores this URL, since the model that it settles on could select another level in a replay.
func withIsolation(s system.System, w targets.Workload, model string) system.System {
	u, ok := DatabaseOf(&s)
	if !ok || !u.Protocol.IsSQL() || u.Isolation() != "" || !hasTransactions(w) {
		return s
	}
	level := dburl.Serializable // a workload with a fixed guarantee needs it
	if TakesIsolationModel(w) && model == "" {
		level = dburl.DefaultLevel
	} else if TakesIsolationModel(w) {
		level = database.LevelFor(model)
	}
	s.Database = u.With(dburl.IsolationParam, string(level)).String()
	return s
}

// withoutLogin returns s without the passwords of its database.
func withoutLogin(s system.System) system.System {
	if u, err := dburl.Parse(s.Database); err == nil {
		s.Database = u.WithoutPasswords().String()
	}
	return s
}

// Surveyed returns the nodes of s that a run surveys: those that already run, or else the replicated servers of a database.
func Surveyed(s system.System) (nodes []system.Node) {
	_, builtin := DatabaseOf(&s)
	for _, n := range s.Nodes {
		if n.Address != "" || n.Leader != nil && builtin {
			nodes = append(nodes, n)
		}
	}
	return nodes
}
