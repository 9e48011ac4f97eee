package spec

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/torture-harness/torture/internal/base/shell"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/histories/secret"
	"github.com/torture-harness/torture/internal/histories/worldkind"
)

// Args returns the command line of s, without the program. Parsing it gives the same settings, and equal
// settings have the same command line. It is the form in which a Spec reaches another process: run.json
// records it, and a pod's --binary of another revision can read it.
func (s Spec) Args() []string {
	return slices.Concat([]string{s.Command}, s.subject(), s.flagWords(), s.imageCommand())
}

// String returns Args as a line for a shell, with its secrets masked.
func (s Spec) String() string { return line(s.Secrets().Args(s.Args())) }

// Secrets returns the secrets that printed commands of s must not show. It returns nil if s names no system and no program.
func (s Spec) Secrets() *secret.Set {
	if s.declared.System.Nodes == nil && s.firstGiven(having(private)) == "" {
		return nil
	}
	declared := s.declared.System
	// The files of the programs may have secrets too. An error here also ends the run.
	declared.Client, _ = realsystem.Program(s.System.program())
	declared.Generator, _ = realsystem.Program(s.System.Generator)
	declared.Judge, _ = realsystem.Program(s.System.Judge)
	return realsystem.Secrets(&declared, s.Args())
}

// Assignments returns a word NAME=value for each setting that s has from the environment, with its secrets masked.
func (s Spec) Assignments() []string {
	if len(s.declared.Given) == 0 {
		return nil
	}
	return shell.Assignments(s.Secrets().Variables(s.declared.Given))
}

func line(args []string) string {
	var words []string
	for _, arg := range args {
		words = append(words, shell.Word(arg))
	}
	return strings.Join(words, " ")
}

func (s Spec) subject() []string {
	if s.Target == "" {
		return nil
	}
	return []string{s.Target}
}

func (s Spec) imageCommand() []string {
	if len(s.System.Command) == 0 {
		return nil
	}
	return append([]string{"--"}, s.System.Command...)
}

// trailing are the flags that end a command line, in this order. They select a run among those of a hunt.
var trailing = []string{"world", "swarm", "seed", "steady", "first", "seeds", "twice"}

// flagWords returns the given flags with their values. All but the trailing ones are sorted by name.
func (s Spec) flagWords() (words []string) {
	byName := map[string][]string{}
	for _, f := range table {
		if s.given[f.Name] {
			byName[f.Name] = f.words(s)
		}
	}
	for name, value := range s.Modes {
		if slices.Contains(s.switches, name) {
			byName[name] = append(byName[name], "--"+name+"="+value)
		} else {
			byName[name] = append(byName[name], "--"+name, value)
		}
	}
	order := func(a, b string) int {
		return cmp.Or(cmp.Compare(slices.Index(trailing, a), slices.Index(trailing, b)), cmp.Compare(a, b))
	}
	for _, name := range slices.SortedFunc(maps.Keys(byName), order) {
		words = append(words, byName[name]...)
	}
	return words
}

// words returns the arguments that give f its value in s.
func (f Flag) words(s Spec) (words []string) {
	if on, isSwitch := f.field(&s).(*bool); isSwitch {
		if *on {
			return []string{"--" + f.Name}
		}
		return []string{"--" + f.Name + "=false"}
	}
	for _, text := range f.texts(s) {
		words = append(words, "--"+f.Name, text)
	}
	return words
}

// WithFaults returns s with exactly these kinds of faults.
func (s Spec) WithFaults(kinds []string) Spec {
	s.Nemesis = cmp.Or(strings.Join(kinds, ","), "none")
	return s.Giving("nemesis")
}

// OfSeed returns the run of one seed of the hunt s. A simulated run is the same on every machine, so it has
// only the flags that decide it.
func (s Spec) OfSeed(seed uint64) Spec {
	kept := within(ofRun)
	if s.SpawnsNodes() || s.External() {
		kept = within(ofRun, ofReader, ofMachine)
	}
	s = s.keeping(kept).Giving("seed")
	if !s.External() {
		s = s.Giving("world")
	}
	s.Command, s.Seed, s.Swarm = Run, seed, !s.Search.Steady
	if s.Swarm {
		s = s.Giving("swarm")
	}
	return s
}

// OfChild returns OfSeed for a child process, which prints its outcome as JSON.
func (s Spec) OfChild(seed uint64) Spec {
	s.Common.JSON = true
	return s.OfSeed(seed).Giving("json")
}

// Twice returns the hunt that simulates one seed of s twice, and compares the histories.
func (s Spec) Twice(seed uint64) Spec {
	s.Search.First, s.Search.Seeds, s.Search.Twice = seed, 1, 1
	return s.draw().Giving("first", "seeds", "twice")
}

// draw returns s with only the flags that decide the run of each seed in its world.
func (s Spec) draw() Spec {
	return s.keeping(func(f Flag) bool {
		return f.scope == ofRun && f.Name != "world" || f.Name == "steady" && s.Search.Steady
	})
}

// Identity returns the target, the flags and the variables that decide the run of each seed. Shards merge only if they agree on it.
// Its secrets are masked, so shards may have different passwords.
func (s Spec) Identity() string {
	world := []string{"--world", s.World}
	if s.External() {
		world = nil
	}
	identity := line(s.Secrets().Args(slices.Concat(s.subject(), world, s.draw().flagWords(), s.imageCommand())))
	if given := s.Assignments(); given != nil {
		identity += " with " + strings.Join(given, " ")
	}
	return identity
}

// OfPod returns the hunt of each pod of s, which adds its own --shard and --store. known is the path of the
// file of --known in a pod.
func (s Spec) OfPod(known string) Spec {
	s.Search.Workers, s.Search.Known = cmp.Or(s.Search.Workers, 1), known
	return s.keeping(within(ofRun, ofReader, ofSearch)).Giving("workers")
}

// Public returns s as the annotation of its Job shows it to all users of the cluster.
func (s Spec) Public() Spec {
	s.System.Command = nil // like the private flags, it may have a secret that no name marks
	return s.keeping(func(f Flag) bool { return f.scope != ofJob && !f.has(private) })
}

// world returns the traits of the world that s names. With --world auto, it has none.
func (s Spec) world() worldkind.Traits {
	if s.External() {
		return worldkind.Running
	}
	return worldkind.Named(s.World)
}

// SpawnsNodes reports whether torture starts each node as a process of its own.
func (s Spec) SpawnsNodes() bool { return s.world().Spawns }

// NeedsEngine reports whether the nodes need a Docker Engine.
func (s Spec) NeedsEngine() bool { return s.world().NeedsEngine }
