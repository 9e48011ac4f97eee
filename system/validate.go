package system

import (
	"errors"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"

	"github.com/torture-harness/torture/internal/histories/logevent"
)

// plainName matches names that can be part of the name of a run's directory.
var plainName = regexp.MustCompile(`^[a-zA-Z0-9][a-zA-Z0-9_.-]{0,99}$`)

// Validate returns all mistakes in s, each with the name of its node.
func (s System) Validate() error {
	var errs []error
	if !plainName.MatchString(s.Name) {
		errs = append(errs, fmt.Errorf("the system is named %q: want up to 100 letters, digits, dots, hyphens and underscores", s.Name))
	}
	if len(s.Serving()) == 0 {
		errs = append(errs, errors.New("no node serves clients: declare at least one"))
	}
	report := func(kind string, n Node, wrong []string) {
		for _, w := range slices.Concat(n.mistakes(), s.dependencyMistakes(n), wrong) {
			errs = append(errs, fmt.Errorf("%s %s (%s): %s", kind, n.Name, n.Role, w))
		}
	}
	for i, n := range s.Nodes {
		var wrong []string
		if want := fmt.Sprintf("n%d", i+1); n.Name != want {
			wrong = append(wrong, "want the name "+want)
		}
		wrong = append(wrong, s.replicaMistakes(n)...)
		report("node", n, append(wrong, s.adminMistakes(n)...))
	}
	for _, n := range s.Jobs {
		report("job", n, s.companionMistakes(n))
	}
	for _, n := range s.Bystanders {
		wrong := s.companionMistakes(n)
		if n.Upgrade != nil {
			wrong = append(wrong, "only nodes and jobs can be upgraded")
		}
		report("bystander", n, wrong)
	}
	if s.Client != nil && s.Client.In != nil {
		n := *s.Client.In
		n.Name = "of the clients"
		report("container", n, nil)
	}
	return errors.Join(errs...)
}

// named returns the nodes, jobs and bystanders with that name.
func (s System) named(name string) (found []Node) {
	for _, kind := range [][]Node{s.Nodes, s.Jobs, s.Bystanders} {
		for _, n := range kind {
			if n.Name == name {
				found = append(found, n)
			}
		}
	}
	return found
}

// companionMistakes returns the mistakes that only a job or a bystander can have.
func (s System) companionMistakes(n Node) (all []string) {
	if !plainName.MatchString(n.Name) {
		all = append(all, "want a name of up to 100 letters, digits, dots, hyphens and underscores")
	}
	if len(s.named(n.Name)) > 1 {
		all = append(all, "another container has the same name: rename one")
	}
	if p := n.Ready; p != nil && p.Exec == nil && p.Port == 0 && n.Port == 0 {
		all = append(all, "probe ready: want a port or a command")
	}
	return all
}

// dependencyMistakes returns the mistakes in n.After and n.Inherits.
func (s System) dependencyMistakes(n Node) (all []string) {
	wrong := func(format string, args ...any) { all = append(all, fmt.Sprintf(format, args...)) }
	isJob := func(name string) bool {
		return slices.ContainsFunc(s.Jobs, func(j Node) bool { return j.Name == name })
	}
	for _, d := range n.After {
		if s.named(d.Node) == nil {
			wrong("it waits for %q, which is not a node, a job or a bystander", d.Node)
		} else if d.Done && !isJob(d.Node) {
			wrong("it waits for the end of %q, which is not a job", d.Node)
		}
	}
	for _, h := range n.Inherits {
		if !isJob(h.Job) {
			wrong("it inherits %s from %q, which is not a job", h.To, h.Job)
		}
		if !belowRoot(h.From) || !belowRoot(h.To) {
			wrong("it inherits %q as %q: want absolute paths below /", h.From, h.To)
		}
	}
	if s.waitsFor(n, n.Name, map[string]bool{}) {
		wrong("it waits for its own start: remove a dependency")
	}
	return all
}

// waitsFor reports whether n depends on the named container, directly or not.
func (s System) waitsFor(n Node, name string, seen map[string]bool) bool {
	seen[n.Name] = true
	leadsThere := func(next string) bool {
		return next == name || !seen[next] && slices.ContainsFunc(s.named(next), func(o Node) bool { return s.waitsFor(o, name, seen) })
	}
	return slices.ContainsFunc(n.After, func(d Dependency) bool { return leadsThere(d.Node) }) ||
		slices.ContainsFunc(n.Inherits, func(h Inheritance) bool { return leadsThere(h.Job) })
}

func belowRoot(dir string) bool { return path.IsAbs(dir) && path.Clean(dir) != "/" }

func (n Node) mistakes() (all []string) {
	wrong := func(format string, args ...any) { all = append(all, fmt.Sprintf(format, args...)) }
	if n.Image == (Image{}) && n.Address == "" {
		wrong("it has no image: name one, or give a recipe")
	}
	if u := n.Upgrade; u != nil && u.Image.Ref == "" && u.Image.Recipe != nil && len(n.Entrypoint)+len(n.Command)+len(u.Command) == 0 {
		wrong("its next version is built from a recipe, and has no command: declare one")
	}
	if n.Portless && (!n.Internal || n.Port != 0) {
		wrong("it is declared without a port, so it must be internal and have none")
	}
	if n.Grace < 0 || n.Boot < 0 {
		wrong("its grace or boot time is negative")
	}
	if n.AnswersWithin < 0 {
		wrong("it promises answers within %v: want a positive time", n.AnswersWithin)
	}
	for _, dir := range slices.Concat(n.Data, n.Scratch) {
		if !belowRoot(dir) {
			wrong("directory %q: want an absolute path below /", dir)
		}
	}
	for _, v := range n.Shared {
		if v.Name == "" || !belowRoot(v.Path) || slices.Contains(slices.Concat(n.Data, n.Scratch), v.Path) {
			wrong("shared volume %q at %q: want a name, and an absolute path below / that is neither data nor scratch", v.Name, v.Path)
		}
	}
	for _, f := range n.Files {
		if !path.IsAbs(f.Path) || f.Inside(n.Scratch) {
			wrong("file %q: want an absolute path, outside of directories that are empty at each start", f.Path)
		}
	}
	for _, text := range n.FatalLogs {
		if _, err := regexp.Compile(text); err != nil {
			wrong("pattern %q for its log: %v", text, err)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(n.Events)) {
		if _, err := logevent.Compile(name, n.Events[name]); err != nil {
			wrong("event %q: %v", name, err)
		}
	}
	for i, p := range []*Probe{&n.Alive, n.Ready, n.Leader} {
		switch name := []string{"alive", "ready", "leader"}[i]; {
		case p == nil:
		case p.Op != "" && (name != "leader" || p.Exec != nil || p.Speaks()):
			wrong("probe %s: only the probe leader can be an op, and then has no path, send or exec", name)
		case p.Path != "" && p.Send != "", p.Exec != nil && p.Speaks():
			wrong("probe %s: want only one of path, send and exec", name)
		case p.Path != "" && p.Path[0] != '/':
			wrong("probe %s: the path %q must begin with a slash", name, p.Path)
		case p.Exec != nil && name == "alive":
			wrong("probe alive: only the probes ready and leader can run a command")
		case name == "leader" && !p.Speaks() && len(p.Exec) == 0 && p.Op == "":
			wrong("probe leader: want path or send, or a command")
		}
	}
	return all
}
