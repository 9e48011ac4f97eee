package clienttest

import (
	"cmp"
	"maps"
	"slices"

	"github.com/torture-harness/torture/histories"
)

// rule is a sequence of writes by one client.
type rule struct {
	name  string
	down  bool // nothing listens
	steps []step
}

// step is the server's reaction to a write, and the outcome that the client must report.
type step struct {
	hangUp, silent bool
	message        string
	want           histories.Type
}

func (s Subject) rules() []rule {
	var (
		ok      = step{want: histories.OK}
		hangUp  = step{hangUp: true, want: histories.Info}
		silent  = step{silent: true, want: histories.Info}
		unknown = step{message: cmp.Or(s.Unknown, "an error of a later version"), want: histories.Info}
	)
	all := []rule{
		{name: "success", steps: []step{ok, ok}},
		{name: "nothing listens", down: true, steps: []step{{want: histories.Fail}, {want: histories.Fail}}},
		{name: "hang-up", steps: []step{hangUp}},
		{name: "hang-up on a reused connection", steps: []step{ok, hangUp}},
		{name: "silence", steps: []step{silent}},
		{name: "silence on a reused connection", steps: []step{ok, silent}},
		{name: "unknown error", steps: []step{unknown}},
	}
	for _, message := range slices.Sorted(maps.Keys(s.Errors)) {
		steps := []step{{message: message, want: s.Errors[message]}}
		if s.Errors[message] == histories.Fail { // the process keeps its client
			steps = append(steps, ok)
		}
		all = append(all, rule{name: "error " + message, steps: steps})
	}
	return all
}
