package planner

import (
	"cmp"
	"slices"

	"github.com/torture-harness/torture/internal/blackbox/compose"
	"github.com/torture-harness/torture/internal/blackbox/treat"
	"github.com/torture-harness/torture/system"
)

// A dryRunRow describes a container, or a service that has none. It leaves out variables and files, which may be secret.
type dryRunRow struct {
	Node    string     `json:"node,omitempty"` // absent for a job or a bystander
	Service string     `json:"service"`
	Kind    treat.Kind `json:"kind"`
	Address string     `json:"address,omitempty"`
	// Port is absent if the node has none, or has that of its image. With PortGuessed, the image may overrule it.
	Port        uint16   `json:"port,omitempty"`
	PortGuessed bool     `json:"port-guessed,omitempty"`
	Portless    bool     `json:"portless,omitempty"`
	Data        []string `json:"data,omitempty"`
	Shared      []string `json:"shared,omitempty"`
	Why         string   `json:"why,omitempty"`
}

// dryRunRows returns the rows of s. project is zero unless s comes from a compose file.
func dryRunRows(s system.System, project compose.Project) (rows []dryRunRow) {
	add := func(n system.Node, row dryRunRow) {
		row.Service, row.Data = serviceOf(n, project), n.Data
		row.Why = cmp.Or(project.Reasons[row.Node], project.Reasons[row.Service])
		for _, v := range n.Shared {
			row.Shared = append(row.Shared, v.Path)
		}
		rows = append(rows, row)
	}
	for _, n := range s.Nodes {
		row := dryRunRow{Node: n.Name, Kind: treat.Node, Address: n.Address, Port: n.Port, Portless: n.Portless}
		if n.Internal {
			row.Kind = treat.Internal
		} else if n.ReadOnly {
			row.Kind = treat.ReadOnly
		}
		if n.Port == 0 && len(n.Ports) == 1 {
			row.Port, row.PortGuessed = n.Ports[0], true
		}
		add(n, row)
	}
	for _, n := range s.Jobs {
		add(n, dryRunRow{Kind: treat.Job})
	}
	for _, n := range s.Bystanders {
		add(n, dryRunRow{Kind: treat.Bystander})
	}
	for _, name := range project.Services {
		if !slices.ContainsFunc(rows, func(row dryRunRow) bool { return row.Service == name }) {
			rows = append(rows, dryRunRow{Service: name, Kind: treat.Off, Why: cmp.Or(project.Reasons[name], "its profile is not active, or it has no replicas")})
		}
	}
	return rows
}

// serviceOf returns the name of the service of n as the compose file spells it.
func serviceOf(n system.Node, project compose.Project) string {
	if n.Service != "" || slices.Contains(project.Services, n.Role) {
		return cmp.Or(n.Service, n.Role)
	}
	if len(n.Aliases) > 0 && slices.Contains(project.Services, n.Aliases[0]) { // a job or a bystander
		return n.Aliases[0]
	}
	return n.Role
}
