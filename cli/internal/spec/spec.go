// Package spec holds the settings of a run or a hunt as one value, and the table of their flags.
//
// A Spec decides the manifest of a run, the settings of child processes and pods, the identity of a
// shard, and the printed commands. None of these depends on the spelling or the order of the user's flags.
package spec

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/blackbox/treat"
	"github.com/torture-harness/torture/internal/histories/worldkind"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/hunt/kube/registry"
	"github.com/torture-harness/torture/internal/run/external"
)

// The commands that have a Spec.
const (
	Run  = "run"
	Hunt = "hunt"
)

// Auto is the value of --world that chooses containers if an engine answers, and else the simulator.
const Auto = "auto"

// StoreDefault is the default of --store.
const StoreDefault = "runs"

// Worlds returns the names of the worlds, as --world takes them.
func Worlds() (names []string) {
	for _, w := range worldkind.All {
		if w.Selectable {
			names = append(names, w.Name)
		}
	}
	return names
}

// A Spec holds the settings of one command. A field has its default unless its flag is Given.
// Methods return changed copies, so goroutines may share a Spec.
type Spec struct {
	Command string            // Run or Hunt
	Target  string            // "" for a user's system
	Modes   map[string]string // the target's own flags that are given, by their present names

	// Base has the settings that a flag writes straight into the manifest.
	Base      store.Manifest
	ReadShare float64
	MaxOutage time.Duration
	Nemesis   string
	Schedule  string
	World     string
	Seed      uint64
	Swarm     bool
	DryRun    bool

	System System
	Drill  external.Commands
	Search Search
	Pods   Pods
	Common Common

	declared realsystem.Declaration // see Declared
	given    map[string]bool        // by the name of a flag of the table
	switches []string               // names of the target's own boolean flags
}

// System describes a system that was not written for torture.
type System struct {
	Compose          []string
	EnvFiles         []string
	Profiles         []string
	Image            string
	Upgrades         []string // values of --upgrade
	Command          []string // replaces that of Image; it follows "--"
	Env              []string
	At               []string // addresses of nodes that already run
	Nodes            treat.Flags
	Client, ClientIn string
	Generator, Judge string
}

// Search holds the settings of a hunt that a single run lacks.
type Search struct {
	First                       uint64
	Seeds, Workers, Twice       int
	For, SeedLimit, Heartbeat   time.Duration
	KeepGoing, NoShrink, Steady bool
	Known                       string // path of a file
	Shard                       hunts.Shard
}

// Share returns the seeds of the shard, or all seeds of a hunt without shards.
func (s Search) Share() hunts.Share {
	return s.Shard.Share(hunts.Settings{First: s.First, Seeds: s.Seeds})
}

// NewSeed returns a random seed. Tests replace it, so that none passes or fails by chance.
var NewSeed = func() uint64 { return uint64(rand.Uint32()) }

// SeedsText returns a phrase about the Share, such as "1000 seeds starting at 0".
func (s Search) SeedsText() string {
	share := s.Share()
	text := fmt.Sprintf("%s starting at %d", plural.Count(share.Seeds, "seed"), share.First)
	if s.Shard.Of > 1 {
		text = fmt.Sprintf("shard %s, %s in steps of %d", s.Shard, text, s.Shard.Of)
	}
	return text
}

// Pods holds the settings of a hunt on Kubernetes.
type Pods struct {
	On, Registry       string
	Count              int
	Image, EngineImage string
	PrintJob           bool
}

// Repository returns the parsed value of --registry.
func (p Pods) Repository() (registry.Repository, error) {
	r, err := registry.Parse(p.Registry)
	if err != nil {
		return r, fmt.Errorf("--registry %s: %w", p.Registry, err)
	}
	return r, nil
}

// Common holds the settings that other commands have too.
type Common struct {
	Store, JUnit, Summary string
	Binary, Publish       string
	JSON, Verbose         bool
	Limits                store.Limits
}

// Given reports whether the flag of the table with this name is set. A target's own flag of that name does not count.
func (s Spec) Given(name string) bool { return s.given[name] }

// Giving returns s with the named flags marked as Given. Their fields keep their values.
func (s Spec) Giving(names ...string) Spec {
	given := map[string]bool{}
	maps.Copy(given, s.given)
	for _, name := range names {
		given[name] = true
	}
	s.given = given
	return s
}

// keeping returns s with only those flags Given for which keep returns true.
func (s Spec) keeping(keep func(Flag) bool) Spec {
	kept := s.givenFlags(keep)
	s.given = map[string]bool{}
	for _, f := range kept {
		s.given[f.Name] = true
	}
	return s
}

// givenFlags returns the Given flags that match, in the order of the table.
func (s Spec) givenFlags(match func(Flag) bool) (flags []Flag) {
	for _, f := range table {
		if s.given[f.Name] && match(f) {
			flags = append(flags, f)
		}
	}
	return flags
}

// firstGiven returns the name of the first Given flag that matches, or "".
func (s Spec) firstGiven(match func(Flag) bool) string {
	if flags := s.givenFlags(match); len(flags) > 0 {
		return flags[0].Name
	}
	return ""
}

// Text returns the value of a flag of the target or the table, or "" if it is not given.
func (s Spec) Text(name string) string {
	if value, ok := s.Modes[name]; ok {
		return value
	}
	if flags := s.givenFlags(named(name)); len(flags) > 0 {
		return strings.Join(flags[0].texts(s), ",")
	}
	return ""
}
