package compose

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/torture-harness/torture/internal/blackbox/treat"
	"github.com/torture-harness/torture/system"
)

// A row of the summary stands for adjacent containers that differ only in their names.
type row struct {
	first, last string
	cells       [5]string
}

// summary returns a table of the services: their containers, kinds, ports and data directories.
// The text includes the lines of advice.
func (r *reader) summary(all system.System, services []*service) (text string, advice []string) {
	if len(services) == 0 || r.excess != nil {
		return "", nil
	}
	var rows []row
	for _, n := range slices.Concat(all.Nodes, all.Jobs, all.Bystanders) {
		s := services[slices.IndexFunc(services, func(s *service) bool { return s.role == n.Role })]
		cells := r.cells(s, n)
		if last := len(rows) - 1; last >= 0 && rows[last].cells == cells {
			rows[last].last = "…" + n.Name
		} else if s.kind.IsNode() {
			rows = append(rows, row{first: n.Name, cells: cells})
		} else {
			rows = append(rows, row{cells: cells})
		}
	}
	for _, s := range filter(services, func(s *service) bool { return s.kind == treat.Off }) {
		rows = append(rows, row{cells: [5]string{s.Name, string(s.kind), "-", "-", s.why.text}})
	}
	var table strings.Builder
	w := tabwriter.NewWriter(&table, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "node\tservice\ttreated as\tport\tdata\tnotes")
	for _, row := range rows {
		nodes := "-"
		if row.first != "" {
			nodes = row.first + row.last
		}
		fmt.Fprintf(w, "%s\t%s\n", nodes, strings.Join(row.cells[:], "\t"))
	}
	w.Flush()
	var lines []string
	for line := range strings.Lines(table.String()) {
		lines = append(lines, strings.TrimRight(line, " \n"))
	}
	advice = slices.Concat(r.client.lines(), adminLines(all), r.doubts(services))
	return strings.Join(append(slices.Concat(lines, advice),
		"To change this: --treat SERVICE=node|read-only|internal|job|bystander|off, --port [SERVICE=]PORT|none, --data [SERVICE=]DIR",
		"(node: gets client requests and faults; internal: only faults; job: a setup container that runs once; bystander: runs without faults)"), "\n"), advice
}

// cells returns the service, kind, port, data directories and reasons of n, a container of s.
func (r *reader) cells(s *service, n system.Node) [5]string {
	if !s.kind.IsNode() {
		return [5]string{s.Name, string(s.kind), "-", "-", s.why.text}
	}
	kind, why := s.kind, s.why
	if named := treat.Kind(r.settings.Treat.Named(n.Name, s.handles()...)); named.IsNode() {
		kind, why = named, byTreatFlag
	} else if n.Portless {
		kind = treat.Internal
	}
	port, whyPort := fmt.Sprint(n.Port), s.port.why
	flagged := r.settings.Port.Named(n.Name, s.handles()...) != ""
	if flagged {
		whyPort = byPortFlag
	}
	switch {
	case n.Portless:
		port = "none"
	case n.Port != 0:
	case s.port.guess && !flagged:
		port = fmt.Sprint(s.port.port)
	case len(n.Ports) > 0:
		port = joinPorts(n.Ports, " or ")
	default:
		port = "set by image"
	}
	if whyPort != "" {
		whyPort = "port: " + whyPort
	}
	dirs := slices.Clone(n.Data)
	for _, v := range n.Shared {
		dirs = append(dirs, v.Path+" (shared)")
	}
	data := cmp.Or(strings.Join(dirs, ", "), "image's volumes, if any")
	return [5]string{s.Name, string(kind), port, data, strings.Join(distinct([]string{why.text, whyPort}), "; ")}
}
