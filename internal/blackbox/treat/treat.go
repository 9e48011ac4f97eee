// Package treat reads the flags that describe the parts of a user's system: --treat, --port,
// --data, --alive and --fatal-log. A value applies to all nodes, or as NAME=VALUE to some.
package treat

import (
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/torture-harness/torture/system"
)

// Kind is the part that a service plays in a run.
type Kind string

// The kinds of services.
const (
	Node      Kind = "node"      // gets faults and operations
	ReadOnly  Kind = "read-only" // gets faults, and operations that change nothing
	Internal  Kind = "internal"  // gets faults, but no operations
	Job       Kind = "job"       // runs to its end before the run begins
	Bystander Kind = "bystander" // runs beside the nodes
	Off       Kind = "off"       // is left out
)

// Kinds lists the kinds for messages.
const Kinds = "node, read-only, internal, job, bystander or off"

// Valid reports whether k is one of the kinds.
func (k Kind) Valid() bool { return k.IsNode() || k == Job || k == Bystander || k == Off }

// IsNode reports whether faults strike a service of kind k.
func (k Kind) IsNode() bool { return k.Serves() || k == Internal }

// Serves reports whether a service of kind k takes clients.
func (k Kind) Serves() bool { return k == Node || k == ReadOnly }

// Set makes n a node of kind k.
func (k Kind) Set(n *system.Node) { n.Internal, n.ReadOnly = k == Internal, k == ReadOnly }

// Values of --port NAME=VALUE other than numbers.
const (
	NoPort    = "none"  // the node listens at no port
	ImagePort = "image" // the node has the port that its image exposes
)

// MeansNoPort reports whether a value of --port says that a node has none.
func MeansNoPort(value string) bool { return value == NoPort || value == "0" }

// Flags has the values of the flags. One of Treat or Port can be a list with commas.
type Flags struct{ Treat, Port, Data, Alive, FatalLog []string }

// Rule is one value of a flag.
type Rule struct {
	Flag  string
	Name  string // a service, a node, or a pattern of path.Match; "": the value has no name
	Value string
}

func (r Rule) String() string {
	return "--" + r.Flag + " " + strings.TrimPrefix(r.Name+"="+r.Value, "=")
}

var nodePattern = regexp.MustCompile(`^n[0-9[]`)

// Matches reports whether r names the node, or one of the names of a service. A pattern such as n*
// stands only for services, since it would match every node.
func (r Rule) Matches(node string, service ...string) bool {
	match := func(name string) bool {
		ok, _ := path.Match(r.Name, name)
		return ok && name != ""
	}
	return slices.ContainsFunc(service, match) || nodePattern.MatchString(r.Name) && match(node)
}

// Rules are the values of one flag, in their order.
type Rules []Rule

// Named returns the value of the last rule that matches, or "".
func (rules Rules) Named(node string, service ...string) string {
	for _, r := range slices.Backward(rules) {
		if r.Matches(node, service...) {
			return r.Value
		}
	}
	return ""
}

// All returns the values without a name, and those of the rules that match.
func (rules Rules) All(node string, service ...string) (values []string) {
	for _, r := range rules {
		if r.Name == "" || r.Matches(node, service...) {
			values = append(values, r.Value)
		}
	}
	return values
}

// Settings are valid Flags.
type Settings struct {
	Treat, Port, Data, Alive Rules
	FatalLogs                []string
}

// Parse returns the settings of f, or all mistakes in it.
func (f Flags) Parse() (Settings, error) {
	var errs []error
	parse := func(flag string, values []string, want string, valid func(Rule) bool) (rules Rules) {
		for _, text := range values {
			r := Rule{Flag: flag, Value: text}
			if name, value, named := strings.Cut(text, "="); named && !strings.HasPrefix(text, "/") {
				r.Name, r.Value = strings.TrimSpace(name), strings.TrimSpace(value)
			}
			if _, err := path.Match(r.Name, ""); err != nil || !valid(r) {
				errs = append(errs, fmt.Errorf("--%s %s: want %s", flag, text, want))
			}
			rules = append(rules, r)
		}
		return rules
	}
	s := Settings{
		Treat: parse("treat", elements(f.Treat), "NAME=KIND, where KIND is "+Kinds,
			func(r Rule) bool { return r.Name != "" && Kind(r.Value).Valid() }),
		Port: parse("port", elements(f.Port), "PORT or NAME=PORT, with a number from 1 to 65535, NAME=none, or NAME=image",
			func(r Rule) bool {
				return Number(r.Value) != 0 || r.Name != "" && (MeansNoPort(r.Value) || r.Value == ImagePort)
			}),
		Data: parse("data", f.Data, "DIR or NAME=DIR, with an absolute path below /",
			func(r Rule) bool { return path.IsAbs(r.Value) && path.Clean(r.Value) != "/" }),
		Alive: parse("alive", f.Alive, "PATH or NAME=PATH, with a path that begins with a slash",
			func(r Rule) bool { return r.Value == "" || r.Value[0] == '/' }),
		FatalLogs: f.FatalLog,
	}
	for _, pattern := range f.FatalLog {
		if _, err := regexp.Compile(pattern); err != nil || pattern == "" {
			errs = append(errs, fmt.Errorf("--fatal-log %q: want a regular expression, such as 'panic:|FATAL'", pattern))
		}
	}
	return s, errors.Join(errs...)
}

// elements returns the elements of lists with commas. The port 0 stands for no port.
func elements(lists []string) (all []string) {
	for text := range strings.SplitSeq(strings.Join(lists, ","), ",") {
		if text = strings.TrimSpace(text); text != "" && text != "0" {
			all = append(all, text)
		}
	}
	return all
}

// Number returns the port in text, or 0.
func Number(text string) uint16 {
	port, err := strconv.ParseUint(text, 10, 16)
	if err != nil {
		return 0
	}
	return uint16(port)
}

// Amend gives n the settings for itself and for the names of its service. It leaves ports without a
// name to the caller. A probe without a name is only for nodes that take clients.
func (s Settings) Amend(n *system.Node, service ...string) {
	if kind := Kind(s.Treat.Named(n.Name, service...)); kind.IsNode() {
		kind.Set(n)
	}
	if port := s.Port.Named(n.Name, service...); port != "" {
		n.Port, n.Portless = Number(port), MeansNoPort(port)
		n.Internal = n.Internal || n.Portless && s.Treat.Named(n.Name, service...) == ""
	}
	for _, dir := range s.Data.All(n.Name, service...) {
		if dir = path.Clean(dir); !slices.Contains(n.Data, dir) {
			n.Data = append(slices.Clip(n.Data), dir)
		}
	}
	if named := s.Alive.Named(n.Name, service...); named != "" {
		n.Alive = system.Probe{Path: named}
	} else if all := s.Alive.All(""); all != nil && !n.Internal {
		n.Alive = system.Probe{Path: all[len(all)-1]}
	}
	n.FatalLogs = append(slices.Clip(n.FatalLogs), s.FatalLogs...)
}

// Check returns an error for each rule that names neither a node nor a service, and for each that
// would make a single node something else.
func (s Settings) Check(nodes []system.Node, services []string) error {
	var errs []error
	for _, r := range slices.Concat(s.Treat, s.Port, s.Data, s.Alive) {
		switch {
		case r.Name == "" || r.Matches("", services...):
		case !slices.ContainsFunc(nodes, func(n system.Node) bool { return r.Matches(n.Name) }):
			known := slices.Clone(services)
			for _, n := range nodes {
				known = append(known, n.Name)
			}
			errs = append(errs, fmt.Errorf("%v: nothing has the name %s. The names are %s", r, r.Name, strings.Join(known, ", ")))
		case r.Flag == "treat" && !Kind(r.Value).IsNode():
			errs = append(errs, fmt.Errorf("%v: a single node can be node, read-only or internal. For another kind, name a service of a compose file", r))
		}
	}
	return errors.Join(errs...)
}

// Apply amends the nodes of a system that has no services. The name * stands for all nodes.
func (f Flags) Apply(nodes []system.Node) error {
	s, err := f.Parse()
	if err != nil {
		return err
	}
	for _, list := range f.Port {
		if ports := slices.DeleteFunc(elements([]string{list}), func(e string) bool { return strings.Contains(e, "=") }); len(ports) > 1 {
			return fmt.Errorf("--port %s: only a compose file takes a list of ports. Name the nodes, as in n1=%s,n2=%s", list, ports[0], ports[1])
		}
	}
	for _, rules := range []Rules{s.Treat, s.Port, s.Data, s.Alive} {
		for i := range rules {
			if rules[i].Name == "*" || rules[i].Name == "n*" {
				rules[i].Name = "n[1-9]*"
			}
		}
	}
	for i := range nodes {
		if ports := s.Port.All(""); ports != nil {
			nodes[i].Port = Number(ports[len(ports)-1])
		}
		s.Amend(&nodes[i])
	}
	return s.Check(nodes, nil)
}
