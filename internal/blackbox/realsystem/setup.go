// Package realsystem sets up the run of a system that was not written for torture. A run passes
// through it in this order:
//
//   - OfImage and Amended turn the user's flags into a declaration.
//   - Declare checks the declaration against the workload, Route keeps clients at the nodes that
//     serve them, and Writeback chooses the model of the disks.
//   - CheckDisks tests the declaration once its images are known.
//   - Save writes it to the run's directory, from which Target restores it.
//   - Connect chooses the client, unless it is a built-in one.
//
// The package knows neither the loop nor a world.
package realsystem

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/database/dburl"
	"github.com/torture-harness/torture/internal/blackbox/runlog"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/system/program"
	"github.com/torture-harness/torture/targets"
)

// Declare returns the system of t for a run with these parameters. It returns an error if the
// workload w cannot test that system.
func Declare(t targets.Target, w targets.Workload, p targets.Params) (system.System, error) {
	s, err := t.Declare(p)
	if err != nil {
		return s, err
	}
	s = withIsolation(s, w, p.Model)
	serving := s.Serving()
	_, malformed := dburl.Parse(s.Database)
	switch {
	case s.Client == nil && t.Connect == nil && s.Database == "":
		err = fmt.Errorf("%s has no client: name a program with --client", t.Name)
	case s.Database != "" && malformed != nil:
		err = fmt.Errorf("the database of %s: %w", t.Name, malformed)
	case s.Client != nil && w.Requests == nil:
		err = fmt.Errorf("the workload %s of %s does not describe its requests, so no client program can serve it", w.Name, t.Name)
	case p.Clients < len(serving) && t.Route == nil:
		err = fmt.Errorf("--clients %d leaves nodes of %s untested: want %d or more, one for each node", p.Clients, t.Name, len(serving))
	case w.Final == nil || len(w.Final(p, serving[0])) == 0:
		err = fmt.Errorf("the workload %s of %s has no final operation for %s: set Final", w.Name, t.Name, serving[0])
	default:
		err = checkReadOnly(w, p, s)
	}
	return s, err
}

// Route returns t and w such that no operation goes to an internal node of s, and no change to a
// read-only node. Each client stays at one node, unless the target's own route names another.
func Route(t targets.Target, w targets.Workload, s system.System) (targets.Target, targets.Workload) {
	serving, final := s.Serving(), w.Final
	w.Final = func(p targets.Params, node string) []targets.FinalOp {
		if !slices.Contains(serving, node) {
			return nil
		}
		return final(p, node)
	}
	own := t.Route
	t.Route = func(p targets.Params) gen.Route {
		var route gen.Route
		if own != nil {
			route = own(p)
		}
		return func(ctx gen.Context, op gen.Op) string {
			home := serving[int(op.Process)%p.Clients%len(serving)] // a client keeps it when it becomes a new process
			if route == nil {
				return home
			}
			return cmp.Or(route(ctx, op), home)
		}
	}
	return t, sparingReadOnly(w, s)
}

// Writeback returns the model of the disks for a run with these kinds of faults and triggers. It
// returns "" if the run does not need torture's own disks. asked is the user's choice; "" stands for
// the default. slowSyncs is true if the run sets the time of a sync.
func Writeback(asked string, slowSyncs bool, kinds []nemesis.Kind, triggers []nemesis.Trigger) (string, error) {
	mounting := slices.DeleteFunc(slices.Clone(kinds), faultkind.Damages) // damage to a file works on plain volumes
	mounts := slowSyncs || needsDisks(mounting, triggers) != ""
	model := cmp.Or(system.Writeback(asked), system.Writebacks[0])
	switch chosen := asked != "" && (!mounts || model != system.Writebacks[0]); { // a stored run names the default
	case chosen && !slices.ContainsFunc(kinds, faultkind.DropsUnsynced):
		return asked, errors.New("--writeback matters only in a power loss: add power to --nemesis")
	case !mounts:
		return "", nil
	case model.Doc() == "":
		return asked, fmt.Errorf("--writeback %s: want one of %v", asked, system.Writebacks)
	}
	return string(model), nil
}

// needsDisks returns a fault or a trigger that needs a data directory, as words for a message,
// or "" if there is none.
func needsDisks(kinds []nemesis.Kind, triggers []nemesis.Trigger) string {
	for _, k := range kinds {
		if faultkind.DropsUnsynced(k) || faultkind.NeedsFiles(k) {
			return "the fault " + string(k)
		}
	}
	if slices.ContainsFunc(triggers, func(t nemesis.Trigger) bool { return t.On == nemesis.OnDisk }) {
		return "the trigger disk"
	}
	return ""
}

// CheckDisks returns an error if one of the kinds of faults or of the triggers needs a disk, but no
// node of s has one. The volumes of the images must have been added to s.
func CheckDisks(s system.System, faults []string, triggers []nemesis.Trigger) error {
	what := needsDisks(kindsOf(faults), triggers)
	if what == "" || slices.ContainsFunc(s.Nodes, func(n system.Node) bool { return len(n.Data) > 0 }) {
		return nil
	}
	if dirs := sharedDirectories(s); dirs != nil {
		return fmt.Errorf("%s needs a data directory, but the nodes have only shared volumes, which it spares: %s. To give each node its own directory, pass --data SERVICE=DIR. Otherwise run without %[1]s",
			what, strings.Join(dirs, ", "))
	}
	return fmt.Errorf("%s needs a data directory, but no node has one. Declare a volume in the compose file, pass --data with --image, or run without %[1]s", what)
}

// Connect returns the source of clients for s: its client program, or else the client in Go of t.
// The program's stderr goes to the run's directory dir.
func Connect(t targets.Target, w targets.Workload, s system.System, dir store.Dir) system.Connect {
	if s.Client == nil {
		return t.Connect
	}
	logs := runlog.New(dir, nil)
	return program.Connect(*s.Client, w.Requests, func(node string) (io.WriteCloser, error) {
		return logs.Open(node, store.ClientLogName)
	})
}
