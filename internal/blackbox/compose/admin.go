package compose

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
)

// words returns a command line: a string for the shell, or a list.
func (v setting) words() []string {
	const want = "a command: a string for /bin/sh, or a list of a program and its arguments"
	if line, ok := v.value.(string); ok {
		v.want(strings.TrimSpace(line) != "", want)
		return []string{"/bin/sh", "-c", line}
	}
	elements, _ := v.value.([]any)
	var all []string
	for _, e := range elements {
		switch e.(type) {
		case nil, []any, map[string]any:
		default:
			all = append(all, fmt.Sprint(e))
		}
	}
	v.want(len(all) > 0 && len(all) == len(elements) && all[0] != "", want)
	return all
}

func (v setting) duration() histories.Duration {
	d, err := time.ParseDuration(fmt.Sprint(v.value))
	v.want(err == nil && d > 0, "a positive duration, such as 90s")
	return histories.Duration(d)
}

// has reports whether v is a mapping with that key.
func (v setting) has(key string) bool {
	mapping, _ := v.value.(map[string]any)
	_, ok := mapping[key]
	return ok
}

// leader returns the probe for the leader, which may be a command.
func (v setting) leader() *system.Probe {
	if v.has("exec") {
		return &system.Probe{Exec: v.members("exec")["exec"].words()}
	}
	before := len(v.r.mistakes)
	p := v.probe()
	v.want(p.Speaks() || p.Port != 0 || len(v.r.mistakes) > before, "a probe that succeeds only at the leader")
	return p
}

// command returns a command line, or a mapping with one under the key run. That mapping may also have
// the key timeout, and those in further. The second result has the key undo, if it is among them.
func (v setting) command(further ...string) (c system.Command, undo *setting) {
	if _, long := v.value.(map[string]any); !long {
		return system.Command{Exec: v.words()}, nil
	}
	v.want(v.has("run"), "a command, or a mapping with the key run")
	for key, m := range v.members(append([]string{"run", "timeout"}, further...)...) {
		switch key {
		case "run":
			c.Exec = m.words()
		case "timeout":
			c.Timeout = m.duration()
		case "undo":
			undo = &m
		case "at":
			c.At = fmt.Sprint(m.value)
			m.want(c.At == system.AtTarget || c.At == system.AtLeader, "target or leader")
			if all := (setting{value: v.s.Extensions[extension]}); c.At == system.AtLeader && !all.has("leader") {
				v.r.wrong(v.s.at(m.path...), "%s is leader, but service %s has no probe that finds the leader. Add %s.leader", strings.Join(m.path, "."), v.s.Name, extension)
			}
		}
	}
	return c, undo
}

// membership returns the commands of x-torture.members.
func (v setting) membership() *system.Members {
	var all system.Members
	var rejoin system.Rejoin
	keys := v.members("list", "remove", "add", "rejoin", "rejoin-environment", "rejoin-command")
	for key, m := range keys {
		switch key {
		case "list":
			all.List, _ = m.command()
		case "remove":
			all.Remove, _ = m.command("at")
		case "add":
			all.Add, _ = m.command("at")
		case "rejoin":
			m.want(m.value == "empty" || m.value == "with-data", "with-data or empty")
		case "rejoin-environment":
			rejoin.Env = m.variables()
		case "rejoin-command":
			rejoin.Command = m.words()
		}
		if strings.HasPrefix(key, "rejoin-") && keys["rejoin"].value != "empty" {
			v.r.wrong(v.s.at(m.path...), "%s applies only to a node that starts anew. Add rejoin: empty", strings.Join(m.path, "."))
		}
	}
	if _, isMapping := v.value.(map[string]any); isMapping {
		v.want(v.has("list") && v.has("remove") && v.has("add"), "all of the commands list, remove and add")
	}
	if keys["rejoin"].value == "empty" {
		all.Rejoin = &rejoin
	}
	return &all
}

// variables returns NAME=value for each entry of a mapping or a list.
func (v setting) variables() (all []string) {
	const want = "a mapping of variables to values, or a list of NAME=value"
	mapping, ok := v.value.(map[string]any)
	if !ok {
		all = v.list()
		v.want(!slices.ContainsFunc(all, func(entry string) bool { return strings.Index(entry, "=") < 1 }), want)
		return all
	}
	for _, name := range slices.Sorted(maps.Keys(mapping)) {
		switch value := mapping[name].(type) {
		case nil, []any, map[string]any:
			v.want(false, want)
		default:
			all = append(all, fmt.Sprintf("%s=%v", name, value))
		}
	}
	return all
}

// admin returns the operations of x-torture.admin, sorted by name.
func (v setting) admin() (all []system.Admin) {
	mapping, _ := v.value.(map[string]any)
	v.want(len(mapping) > 0, "a mapping of names to commands, such as {compact: db compact}")
	for _, name := range slices.Sorted(maps.Keys(mapping)) {
		m := setting{v.r, v.s, append(slices.Clip(v.path), name), mapping[name]}
		if err := system.CheckAdminName(name); err != nil {
			v.r.wrong(v.s.at(m.path...), "%s is invalid: %v", strings.Join(m.path, "."), err)
		}
		run, undo := m.command("at", "undo")
		a := system.Admin{Name: name, Run: run}
		if undo != nil {
			a.Undo = &system.Command{Exec: undo.words(), At: run.At, Timeout: run.Timeout}
		}
		all = append(all, a)
	}
	return all
}

// checkGroup reports a group that is too small for a removal.
// If a setting has made the group that small, checkGroup removes the key members from the nodes instead.
func (r *reader) checkGroup(all system.System, members []*service) {
	size := len(all.Group())
	i := slices.IndexFunc(members, func(s *service) bool { return s.node.Members != nil })
	switch {
	case size == 0 || size >= 3:
	case r.scalesBySetting(members[i]): // the key is for the larger clusters
		for j := range all.Nodes {
			all.Nodes[j].Members = nil
		}
	default:
		r.wrong(members[i].at(extension, "members"), "%s.members needs a group of at least 3 nodes, but only %d have this key. Give it to each member's service", extension, size)
	}
}

// adminLines returns the lines of the summary about the faults membership and maintenance.
func adminLines(all system.System) (lines []string) {
	if group := all.Group(); group != nil {
		n, _ := all.Node(group[0])
		fate := "stays up with its data"
		if n.Members.Rejoin != nil {
			fate = "rejoins empty"
		}
		lines = append(lines, fmt.Sprintf("membership: one of %s is removed at a time, and %s", strings.Join(group, ", "), fate))
	}
	var operations []string
	for _, n := range all.Nodes {
		for _, a := range n.Admin {
			text := a.Name
			if a.Run.At == system.AtLeader {
				text += " at the leader"
			}
			if a.Undo != nil {
				text += " with undo"
			}
			operations = append(operations, text)
		}
	}
	if operations != nil {
		lines = append(lines, "maintenance: "+strings.Join(distinct(operations), ", "))
	}
	return lines
}
