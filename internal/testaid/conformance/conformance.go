// Package conformance holds the implementations of a node's effects and disk to the same rules:
// sim, internal/run/explore, node/nodetest and host. Each of them passes a World to Run in its
// TestConformance. Only tests import this package.
//
// The tables in rules.go have the rules. A World only starts nodes, passes events to them and
// reports what it has seen; it knows no rule.
package conformance

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/node"
)

// Nodes are the names of the nodes of each cluster. Requests go to the first, and only that crashes.
var Nodes = []string{"n1", "n2"}

// F is the name of all requests.
const F = "do"

// Cluster describes the cluster for one trial of a rule.
type Cluster struct {
	New      func() node.Node
	Messages node.Codec
	// Round counts the trials of the rule, from 0. A world that needs a seed or a choice for a
	// power loss derives it from Round.
	Round int
}

// A World is a running cluster. Its nodes have started.
type World interface {
	// Call lets n1 handle the request F with this key, and does not wait for an answer. If crash
	// is not nil, n1 crashes in that step, and is started again.
	Call(key json.RawMessage, crash *Crash)
	// Settle lets messages arrive, and timers fire that are shorter than Never. A world in real
	// time returns once reached reports true for the records of the nodes.
	Settle(reached func(records []histories.Op) bool)
	// End ends the cluster. It returns the records of each node in their order, and the completions
	// of the requests with their keys. Other ops are ignored.
	End() []histories.Op
}

// A Crash happens between two effects of a step. Both send a Tripwire to the node itself, and no
// two sends are adjacent before them.
type Crash struct {
	After int  // number of effects that happen, the first Tripwire included
	Power bool // the node loses power; otherwise only its process dies
}

// A Tripwire is the message that marks the place of a Crash. Nodes ignore it.
type Tripwire struct{}

// Never is the duration of timers that do not fire in a trial.
const Never = time.Hour

// A rule with several outcomes is tried at least roundsMin times. An outcome that is required has a
// chance of a quarter or more, so it occurs within roundsMax trials.
const roundsMin, roundsMax = 6, 200

// Run tests each rule in a subtest. start returns a new cluster. tick is the unit of timers; it must
// be longer than the virtual time that passes in a Call.
func Run(t *testing.T, tick time.Duration, start func(*testing.T, Cluster) World) {
	for _, r := range slices.Concat(effects, disks, mistakes) {
		t.Run(r.name, func(t *testing.T) {
			rounds, missing := 1, r.sometimes != ""
			if len(r.allowed) > 1 {
				rounds = roundsMin
			}
			for round := 0; round < rounds || missing; round++ {
				if round == roundsMax {
					t.Fatalf("no trial of %d had the outcome\n\t%s", round, r.sometimes)
				}
				got := r.try(start(t, Cluster{Round: round, Messages: messages, New: func() node.Node { return newPuppet(r.steps, tick) }}))
				if !slices.ContainsFunc(r.allowed, func(want string) bool { return matches(want, got) }) {
					t.Fatalf("trial %d has the outcome\n\t%s\nwant\n\t%s", round, got, strings.Join(r.allowed, "\nor\n\t"))
				}
				missing = missing && !matches(r.sometimes, got)
			}
		})
	}
}

// A rule is a sequence of steps with the outcomes that it may have, in the notation of outcome.
type rule struct {
	name      string
	steps     []step
	allowed   []string
	sometimes string // an allowed outcome that must occur in some trial; "": none
}

// A step is a request for which n1 takes some actions, or a wait.
type step struct {
	actions []action
	await   string // if it is not "", the step lasts until the outcome so far contains this text
}

// try performs the steps of r in w, and returns the outcome.
func (r rule) try(w World) string {
	for i, s := range r.steps {
		if s.await == "" {
			w.Call(histories.Encode(i+1), s.crash())
			continue
		}
		w.Settle(func(records []histories.Op) bool { return strings.Contains(outcome(records), s.await) })
	}
	return outcome(w.End())
}

// crash returns the crash that the actions of s contain, or nil.
func (s step) crash() *Crash {
	for i, a := range s.actions {
		if a.crashes {
			return &Crash{After: i + 1, Power: a.power}
		}
	}
	return nil
}

// outcome returns what a history shows, such as
//
//	n1: a, life 2 {k=1} | n2: n1 says hi | 1: ok 7 | 3: fail no
//
// The records of each node come first, and then the answers by the numbers of their steps.
// Requests with an unknown outcome are left out, as are records that only some worlds have.
func outcome(ops []histories.Op) string {
	records := map[string][]string{}
	var parts, answers []string
	for _, op := range ops {
		switch {
		case !op.Process.Client():
			if text := describe(op); text != "" {
				records[op.Process.String()] = append(records[op.Process.String()], text)
			}
		case op.Type == histories.Fail:
			answers = append(answers, fmt.Sprintf("%s: fail %s", op.Key, op.Error))
		case op.Type == histories.OK:
			text := fmt.Sprintf("%s: ok %s", op.Key, op.Value)
			for _, name := range slices.Sorted(maps.Keys(op.Ext)) {
				text += fmt.Sprintf(" %s=%s", name, op.Ext[name])
			}
			answers = append(answers, text)
		}
	}
	for _, name := range Nodes {
		if len(records[name]) > 0 {
			parts = append(parts, name+": "+strings.Join(records[name], ", "))
		}
	}
	slices.Sort(answers)
	return strings.Join(append(parts, answers...), " | ")
}

// describe returns the text of a record in an outcome, or "".
func describe(op histories.Op) string {
	switch op.F {
	case saw:
		text, _ := histories.Decode[string](op)
		return text
	case histories.PanicRecord:
		p, _ := histories.Decode[node.Panic](op)
		return "panic: " + p.Error
	case histories.RoleRecord:
		r, _ := histories.Decode[histories.Role](op)
		return fmt.Sprintf("%s in term %d", r.Role, r.Term)
	case histories.AnsweredTwiceRecord, histories.AnsweredUnaskedRecord:
		return op.F + " " + string(op.Value)
	}
	return ""
}

// matches reports whether got is the outcome want, in which … stands for any part of one record.
func matches(want, got string) bool {
	return regexp.MustCompile("^" + strings.ReplaceAll(regexp.QuoteMeta(want), "…", "[^,|]*") + "$").MatchString(got)
}
