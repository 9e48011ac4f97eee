package matrix

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/run/compare"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
)

// variant is a target with certain flags: a row of the matrix.
type variant struct {
	targets.Target
	flags map[string]string // those that differ from the defaults
}

// variantsOf returns t with its default flags, and with each other set of flags under which it
// promises, permits or serves something else. Such flags are those that a promise, a permit or
// a service names, one at a time or together as it names them. t.Compared has further ones.
func variantsOf(t targets.Target) []variant {
	var named []map[string]string
	for _, p := range t.Promises {
		named = append(named, p.When)
	}
	for _, p := range t.Permits {
		named = append(named, p.When)
	}
	for _, s := range t.Serves {
		named = append(named, s.When)
	}
	sets := []map[string]string{{}}
	for _, f := range t.Flags {
		if !slices.ContainsFunc(named, func(when map[string]string) bool { return when[f.Name] != "" }) {
			continue
		}
		for _, value := range f.Values {
			sets = append(sets, map[string]string{f.Name: value})
		}
	}
	sets = append(sets, named...)
	var all []variant
	seen := map[string]bool{}
	add := func(set map[string]string, always bool) {
		v := variant{t, map[string]string{}}
		for name, value := range set { // the order makes no difference
			if value != t.Defaults()[name] {
				v.flags[name] = value
			}
		}
		if says := v.says(); always || !seen[says] {
			seen[says] = true
			all = append(all, v)
		}
	}
	for _, set := range sets {
		add(set, false)
	}
	for _, set := range t.Compared {
		add(set, true)
	}
	return all
}

// says returns what the target promises, permits and serves with the flags of v, as text.
func (v variant) says() string {
	flags := v.FlagsOf("", v.flags)
	var all []string
	add := func(when map[string]string, what ...any) {
		if targets.Holds(when, flags) {
			all = append(all, fmt.Sprint(what...))
		}
	}
	for _, p := range v.Promises {
		add(p.When, p.Workload, p.Guarantee, p.Under)
	}
	for _, p := range v.Permits {
		add(p.When, p.Anomaly, p.Under)
	}
	for _, s := range v.Serves {
		add(s.When, s.Doc)
	}
	return strings.Join(all, "\n")
}

// name returns the variant as on the command line: "chain --reads craq".
func (v variant) name() string {
	s := v.Name
	for _, name := range slices.Sorted(maps.Keys(v.flags)) {
		between := " "
		isSwitch := func(f targets.Flag) bool { return f.Type == "bool" && f.Name == name }
		if slices.ContainsFunc(v.Target.Flags, isSwitch) {
			between = "="
		}
		s += " --" + name + between + v.flags[name]
	}
	return s
}

// workload returns the workload of the runs: register if there is one, else the default.
func (v variant) workload() string {
	if slices.Contains(v.WorkloadNames(), "register") {
		return "register"
	}
	return v.WorkloadOf("", "")
}

// promises reports whether the target promises something under the faults of c.
func (v variant) promises(c compare.Column) bool {
	var kinds []string
	if c.Kind != "" {
		kinds = []string{c.Kind}
	}
	return len(v.Guarantees(v.workload(), v.FlagsOf("", v.flags), kinds)) > 0
}

// shapes are the shapes of partitions that are compared. Each returns the peers that a node does
// not hear.
var shapes = []struct {
	name string
	drop func(r *rand.Rand, nodes []string) nemesis.Grudge
}{
	{"minority", func(_ *rand.Rand, nodes []string) nemesis.Grudge { return nemesis.Isolate(nodes, minority(nodes)) }},
	{"halves", func(_ *rand.Rand, nodes []string) nemesis.Grudge { return nemesis.Groups(halves(nodes)) }},
	{"majorities-ring", nemesis.MajoritiesRing},
	{"bridge", func(_ *rand.Rand, nodes []string) nemesis.Grudge { return nemesis.Bridge(nodes) }},
	{"one-way", func(r *rand.Rand, nodes []string) nemesis.Grudge {
		if r.IntN(2) == 0 {
			return nemesis.Deaf(nodes, minority(nodes))
		}
		return nemesis.Mute(nodes, minority(nodes))
	}},
}

// minority returns the first of nodes, as many as are just under half.
func minority(nodes []string) []string { return nodes[:(len(nodes)-1)/2] }

// halves returns the two halves of nodes, for nemesis.Groups.
func halves(nodes []string) (a, b []string) { return nemesis.Bisect(nodes) }

// columns returns the columns for these kinds of faults.
func columns(kinds []nemesis.Kind) []compare.Column {
	all := []compare.Column{{Name: "none"}}
	for _, k := range nemesis.Kinds {
		switch {
		case !slices.Contains(kinds, k):
		case faultkind.Cuts(k):
			for _, s := range shapes {
				all = append(all, compare.Column{Name: string(k) + " " + s.name, Kind: string(k), Shape: s.name})
			}
		default:
			all = append(all, compare.Column{Name: string(k), Kind: string(k)})
		}
	}
	return all
}

// drop returns the partition of column c for a seed, which decides on its victims.
func (v variant) drop(c compare.Column, seed uint64) nemesis.Grudge {
	t := v.With(v.FlagsOf("", v.flags))
	nodes := t.Cluster(t.Size()).Nodes
	for i, s := range shapes {
		if s.name == c.Shape {
			r := rand.New(rand.NewPCG(seed, uint64(i)))
			r.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
			return s.drop(r, nodes)
		}
	}
	return nil
}

// unsupported returns why there are no runs for column c, or "".
func (v variant) unsupported(c compare.Column) string {
	switch {
	case c.Kind == "":
	case !slices.Contains(run.Simulator().Faults(v.Target), nemesis.Kind(c.Kind)):
		return fmt.Sprintf("%s does not support %s faults", v.Name, c.Kind)
	case c.Shape != "" && len(v.drop(c, 0)) == 0:
		return fmt.Sprintf("%s has too few nodes for a partition of the shape %s", v.Name, c.Shape)
	}
	return ""
}

// Times of a run. They suffice for some hundred operations in each phase.
const (
	load      = 10 * time.Second        // duration of the load in a run with random faults
	splitFrom = 2 * time.Second         // beginning of a partition
	judged    = 3 * time.Second         // time in which the cluster has adapted to it, without the last timeout
	after     = 2500 * time.Millisecond // time between the end of a partition and that of the load
)

// timeouts are the times after which clients give up, by the distance of the nodes.
var timeouts = map[string]time.Duration{"": time.Second, "lan": time.Second, "wan": 2 * time.Second, "geo": 5 * time.Second}

// clients are the numbers of clients for each node, by the distance of the nodes. They keep up the
// load while many of them wait for an answer.
var clients = map[string]int{"": 4, "lan": 4, "wan": 8, "geo": 20}

// request returns the run of a seed.
func (m Matrix) request(v variant, c compare.Column, seed uint64) hunt.Request {
	t := v.With(v.FlagsOf("", v.flags))
	r := hunt.Request{Compare: true, Manifest: store.Manifest{
		Target: v.Name, World: run.Simulator().Name, Workload: v.workload(), Flags: v.flags, Seed: seed, Latency: m.Latency,
		Clients: clients[m.Latency] * t.Size(), TimeLimit: load, Timeout: timeouts[m.Latency],
	}}
	if c.Kind != "" {
		r.Manifest.Nemesis = []string{c.Kind}
	}
	if c.Shape == "" {
		return r
	}
	end := splitFrom + compare.Settles(t) + judged + r.Manifest.Timeout
	f := nemesis.Fault{ID: "partition-1", Kind: nemesis.Partition, Params: nemesis.Params{Shape: c.Shape, Drop: v.drop(c, seed)}}
	inject, cure := nemesis.InjectOp(f), nemesis.CureOp(f)
	inject.Time, cure.Time = histories.Time(splitFrom), histories.Time(end)
	r.Script, r.Manifest.Schedule, r.Manifest.TimeLimit = []histories.Op{inject, cure}, true, end+after
	return r
}

var special = regexp.MustCompile(`[^a-z0-9]+`)

// id returns the name of the directory in which the run of r is stored. The same run by the same
// program always has the same name. Another program's run keeps its own directory.
func (v variant) id(c compare.Column, r hunt.Request) string {
	text, err := json.Marshal([]any{conduct.Build(), r.Manifest, r.Script})
	if err != nil {
		panic(err) // cannot happen: a worker gets the same text
	}
	sum := sha256.Sum256(text)
	return fmt.Sprintf("matrix-%s-%d-%s", special.ReplaceAllString(v.name()+" "+c.Name, "-"), r.Manifest.Seed, hex.EncodeToString(sum[:4]))
}
