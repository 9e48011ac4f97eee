package report

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/nodename"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// services returns the service of each node in a form that is safe to print.
func (in Input) services() (all nodename.Services) {
	for _, service := range in.Manifest.Services {
		all = append(all, Plain(service, 40))
	}
	return all
}

// label returns the name of a node or of a process for a table, with the node's service.
func (in Input) label(name string) string { return in.services().Label(Plain(name, 60)) }

// why returns the reason of an anomaly, with the services of its nodes and the name of its crash.
func (in Input) why(a checker.Anomaly) string {
	why := in.services().Annotate(whyOf(in.History, a))
	if name, _ := fact.Crash.In(a.Facts); name != "" {
		why += " (" + Plain(name, 300) + ")"
	}
	return why
}

// containers returns the nodes of a compose file, and all containers that have a folder in the run. A name may occur twice.
func (in Input) containers() (names []string) {
	if in.Dir != "" {
		names, _ = store.Dir(in.Dir).Nodes() // readLogs reports an error
	}
	for i := range in.Manifest.Services {
		names = append(names, fmt.Sprint("n", i+1))
	}
	return names
}

// cast returns all nodes with their services, or "" if these do not differ.
func (in Input) cast() string {
	services := in.services()
	if !services.Several() {
		return ""
	}
	var nodes []string
	for i := range services {
		nodes = append(nodes, fmt.Sprint("n", i+1))
	}
	return services.List(nodes)
}

// faults returns the faults of the run, with the services of their nodes.
func (in Input) faults() []fault {
	all, services := faults(in.History), in.services()
	if !services.Several() {
		return all
	}
	for i := range all {
		f := &all[i]
		f.Victims, f.Checks = victims(f.value, services), slices.Clone(f.Checks)
		for j, c := range f.Checks {
			f.Checks[j].Node, f.Checks[j].Peer = services.Label(c.Node), services.Label(c.Peer)
		}
	}
	return all
}

// nameServices adds the services of nodes to the logs, the results of checkers and the advice of the page.
func (v *view) nameServices(services nodename.Services) {
	for i := range v.Logs {
		v.Logs[i].Node = services.Label(v.Logs[i].Node)
	}
	for i := range v.Parts {
		v.Parts[i].Why = services.Annotate(v.Parts[i].Why)
	}
	for i := range v.Shortfalls {
		v.Shortfalls[i].Seen = services.Annotate(v.Shortfalls[i].Seen)
	}
	for _, phrases := range []*[]string{&v.Input.Advice, &v.Input.Finds, &v.Input.Misses, &v.Input.Reached} {
		*phrases = services.AnnotateAll(*phrases)
	}
}

// victims returns the targets of the encoded fault, or else its links. The links of a partition appear
// only with several services, since they are otherwise no clearer than its shape.
func victims(encoded json.RawMessage, services nodename.Services) string {
	var f struct {
		Targets []string
		Params  nodename.Links
	}
	_ = json.Unmarshal(encoded, &f) // a malformed fault has no victims
	if f.Params.From == "" && len(f.Targets) > 0 {
		for i, n := range f.Targets {
			f.Targets[i] = Plain(n, 60)
		}
		return services.List(f.Targets)
	}
	if !services.Several() {
		f.Params.Drop = nil
	}
	return Plain(services.Links(f.Params), pageValue)
}
