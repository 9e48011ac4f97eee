package nemesis

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
)

// ResolveSchedule returns ops, which were read from these lines of a file, with nodes of c in place of
// declared roles and of patterns. Such a name stands for all of its nodes. An operation that names only
// nodes stays as it is. There is an error with its line for each name in a fault that selects no node.
// CheckScript finds the other mistakes.
func ResolveSchedule(ops []histories.Op, file string, lines []int, c Cluster) ([]histories.Op, error) {
	var errs []error
	ops = slices.Clone(ops)
	for i := range ops {
		for _, err := range c.resolveOp(&ops[i]) {
			errs = append(errs, &store.InputError{File: file, Line: lines[i], Err: err})
		}
	}
	return ops, errors.Join(errs...)
}

// resolveOp replaces the names in op, and returns the mistakes in them.
func (c Cluster) resolveOp(op *histories.Op) []error {
	r := resolver{Cluster: c}
	if op.Process.Client() && op.Node != "" {
		op.Node = r.one("node", op.Node)
		if !slices.Contains(c.Nodes, op.Node) {
			r.errs = append(r.errs, fmt.Errorf("there is no node %q among %v%s", op.Node, c.Nodes, c.roleList()))
		}
	}
	if !op.Process.Nemesis() || op.F != histories.Inject {
		return r.errs
	}
	f, err := histories.Decode[Fault](*op)
	if err != nil {
		return nil // CheckScript reports it
	}
	resolved := r.fault(f)
	if !reflect.DeepEqual(f, resolved) {
		op.Value = histories.Encode(resolved)
	}
	for _, name := range resolved.strangers(c.Nodes) {
		r.errs = append(r.errs, fmt.Errorf("fault %s: there is no node %q among %v%s", f.ID, name, c.Nodes, c.roleList()))
	}
	return r.errs
}

// roleList returns a sentence that lists the declared roles with their nodes, after a full stop, or "".
func (c Cluster) roleList() string {
	var all []string
	for _, role := range c.declaredRoles() {
		all = append(all, fmt.Sprintf("%s (%s)", role, strings.Join(c.declaredAs(role), ", ")))
	}
	if all == nil {
		return ""
	}
	return ". The other names are " + strings.Join(all, ", ")
}

// A resolver replaces roles and patterns by their nodes. It leaves unknown names as they are.
type resolver struct {
	Cluster
	errs []error
}

func (r *resolver) fault(f Fault) Fault {
	p := &f.Params
	f.Targets, p.Drop, p.Links = r.all(f.Targets...), r.peers(p.Drop), r.peers(p.Links)
	if p.From != "" && p.To != "" && p.Links == nil {
		links := Fault{Params: Params{Links: r.peers(map[string][]string{p.From: {p.To}})}}
		if all := links.Links(); len(all) == 1 {
			p.From, p.To = all[0].From, all[0].To
		} else if len(all) > 1 {
			p.From, p.To, p.Links = "", "", links.Params.Links
		} else { // both name the same node, which Validate reports
			p.From, p.To = r.all(p.From)[0], r.all(p.To)[0]
		}
	}
	if p.At != nil {
		at := map[string][]Place{}
		for _, name := range slices.Sorted(maps.Keys(p.At)) {
			for _, n := range r.all(name) {
				if _, own := p.At[n]; n == name || !own {
					at[n] = p.At[name]
				}
			}
		}
		p.At = at
	}
	if p.Trigger != nil && p.Trigger.Node != "" {
		p.Trigger = new(*p.Trigger)
		p.Trigger.Node = r.one("fault "+f.ID+": params.trigger.node", p.Trigger.Node)
	}
	if t := p.Trigger; t != nil && t.On == OnSend && t.To != "" {
		if _, how := r.lookUp(t.To); how != byNode && how != byRole {
			r.errs = append(r.errs, fmt.Errorf("fault %s: params.trigger.to is %q: want a service, or a node among %v%s", f.ID, t.To, r.Nodes, r.roleList()))
		}
	}
	return f
}

// isRole reports whether name is a role or a pattern that selects some nodes.
func (r *resolver) isRole(name string) bool {
	_, how := r.lookUp(name)
	return how == byRole || how == byPattern
}

// all returns the nodes that the names select.
func (r *resolver) all(names ...string) (nodes []string) {
	if !slices.ContainsFunc(names, r.isRole) {
		return names
	}
	for _, name := range names {
		selected, how := r.lookUp(name)
		if how == unknownName {
			selected = []string{name}
		}
		nodes = append(nodes, without(selected, nodes)...)
	}
	return nodes
}

// one returns the only node that a name selects. field says where the name is.
func (r *resolver) one(field, name string) string {
	nodes := r.all(name)
	if len(nodes) > 1 {
		r.errs = append(r.errs, fmt.Errorf("%s is %s, which stands for %s. Name one of these nodes", field, name, strings.Join(nodes, ", ")))
	}
	return nodes[0]
}

// peers resolves a map from nodes to their peers. A role does not make a node its own peer.
func (r *resolver) peers(given map[string][]string) map[string][]string {
	if given == nil {
		return nil
	}
	all := map[string][]string{}
	for _, name := range slices.Sorted(maps.Keys(given)) {
		onlyNodes := !r.isRole(name) && !slices.ContainsFunc(given[name], r.isRole)
		for _, n := range r.all(name) {
			if onlyNodes && all[n] == nil {
				all[n] = given[name]
			} else if more := without(r.all(given[name]...), append([]string{n}, all[n]...)); more != nil {
				all[n] = slices.Concat(all[n], more)
			}
		}
	}
	return all
}
