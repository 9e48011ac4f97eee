package tracker

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/base/shell"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/histories/targetkind"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/internal/histories/worldkind"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// versions returns a line for each image of the declared system with its nodes, and one for torture itself.
// Like a shared copy of a run, a report has no commands or variables of containers: a secret there may have gone unnoticed.
func versions(m store.Manifest, declared system.System) (lines []string) {
	var images []string
	nodes := map[string][]system.Node{}
	for _, n := range declared.Nodes {
		text := image(n.Image)
		if n.Upgrade != nil {
			text += ". Next version: " + cmp.Or(image(n.Upgrade.Image), "the same image")
		}
		if nodes[text] == nil && text != "" {
			images = append(images, text)
		}
		nodes[text] = append(nodes[text], n)
	}
	for _, text := range images {
		lines = append(lines, byService(nodes[text])+": "+text)
	}
	if worldkind.Named(m.World).External {
		lines = append(lines, "The system was already running, so the test does not know its version.")
	}
	if own := cmp.Or(m.Revision, m.Build); own != "" {
		lines = append(lines, "torture: "+own)
	}
	return lines
}

// byService returns nodes with their services, as in "n1, n2 (web), n3 (db)".
func byService(nodes []system.Node) string {
	var names []string
	for i, n := range nodes {
		if i+1 == len(nodes) || nodes[i+1].Role != n.Role {
			n.Name += " (" + cmp.Or(n.Service, n.Role) + ")"
		}
		names = append(names, n.Name)
	}
	return strings.Join(names, ", ")
}

// image returns the origin and the ID of an image, or "" if the node has none.
func image(i system.Image) string {
	var parts []string
	switch r := i.Recipe; {
	case i.Build != nil:
		parts = append(parts, "image "+i.Ref+", built from a Dockerfile")
	case i.Packages != "" && r != nil:
		parts = append(parts, "Debian "+r.Suite+" with "+i.Packages)
	case i.Ref != "" && r != nil: // the run does not record which of the two the engine had
		parts = append(parts, "image "+i.Ref+", or else "+recipe(*r))
	case r != nil:
		parts = append(parts, recipe(*r))
	case i.Ref != "":
		parts = append(parts, "image "+i.Ref)
	}
	if i.Platform != "" {
		parts = append(parts, i.Platform)
	}
	if i.ID != "" {
		parts = append(parts, fmt.Sprintf("image ID %.12s", strings.TrimPrefix(i.ID, "sha256:")))
	}
	return strings.Join(parts, "; ")
}

func recipe(r system.Recipe) string {
	if r.Module != "" {
		return "a build of the Go module " + r.Module + " " + r.Version
	}
	return "Debian " + r.Suite + " with " + strings.Join(r.Packages, ", ") + " (versions not recorded)"
}

// settings returns lines about the nodes of the run m.
func settings(m store.Manifest) []string {
	lines := []string{strings.TrimSpace(plural.Count(m.Nodes, "node") + " " + worldkind.Named(m.World).Where)}
	add := func(has bool, format string, args ...any) {
		if has {
			lines = append(lines, fmt.Sprintf(format, args...))
		}
	}
	assignments := func(values map[string]string) string {
		return strings.Join(shell.Assignments(realsystem.Secrets(nil, nil).Variables(values)), ", ")
	}
	add(len(m.Flags) > 0, "Options of the system: %s", assignments(m.Flags))
	add(len(m.Settings) > 0 && !targetkind.Of(m).SettingsAreFlags, "Settings of the system: %s", assignments(m.Settings))
	add(m.Bug != "", "A defect was planted on purpose: %s", m.Bug)
	add(m.SyncTime > 0, "Each sync of a disk takes %v", m.SyncTime)
	add(m.CPUs > 0, "Each node may use %g processors", m.CPUs)
	add(m.Latency != "", "Latency between the nodes: that of a %s network", m.Latency)
	return lines
}

// workload returns lines about the clients of the run m, and about the requests in its history.
func workload(m store.Manifest, declared system.System, h histories.History) (lines []string) {
	counts, total := map[string]int{}, 0
	var last histories.Time
	for i := range h.Len() {
		if h.Process(i).Client() && h.Type(i) == histories.Invoke {
			counts[h.F(i)]++
			total, last = total+1, h.Time(i)
		}
	}
	if total == 0 {
		return nil
	}
	load := fmt.Sprintf("The clients sent %s within %v", plural.Count(total, "request"), last.Duration().Round(time.Millisecond))
	if m.Explored == nil && !(m.Schedule && isDeterministic(m)) { // otherwise no generator has planned the requests
		load += fmt.Sprintf(": %s, with a timeout of %v. Before any final reads, they aimed at %g requests a second in all", plural.Count(m.Clients, "client"), m.Timeout, m.Rate)
	}
	lines = append(lines, load)
	docs, guarantee := describeWorkload(m, declared)
	for _, f := range slices.Sorted(maps.Keys(counts)) {
		lines = append(lines, strings.TrimSuffix(fmt.Sprintf("“%s” (%s): %s", f, plural.Count(counts[f], "request"), docs[f]), ": "))
	}
	for _, v := range variant.All {
		if slices.Contains(m.Variants, v.Name) {
			lines = append(lines, "The test "+v.Doc)
		}
	}
	if guarantee = cmp.Or(m.Model, guarantee); guarantee != "" {
		lines = append(lines, "Expected guarantee: "+guarantee)
	}
	return lines
}

// describeWorkload returns the meaning of each request of a user's system, and the guarantee that its workload expects.
// It returns neither for a named target, which may give the names a meaning of its own.
func describeWorkload(m store.Manifest, declared system.System) (docs map[string]string, guarantee string) {
	if !targetkind.Of(m).StandardWorkloads {
		return nil, ""
	}
	t, docs := targets.OfSystem(declared), map[string]string{}
	for i, w := range t.Workloads {
		if w.Name != m.Workload {
			continue
		}
		guarantee = t.Promises[i].Guarantee
		requests := w.Requests
		for _, name := range m.Variants {
			requests = slices.Concat(requests, w.Variants[name])
		}
		for _, r := range requests {
			docs[r.F] = cmp.Or(docs[r.F], r.Doc)
		}
	}
	return docs, guarantee
}
