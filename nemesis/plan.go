package nemesis

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/faultkind"
)

// A Plan describes the faults of a run. The run's seed determines which ones occur,
// and when.
//
// Each kind of fault has its own process, so that a slow fault does not delay the cure
// of another kind. At most one fault of each kind is in force at a time. A fault lasts
// up to 4 times Interval, and half of the faults last Interval or longer. The pause
// until the next fault of the same kind lasts up to 1.5 times Interval.
type Plan struct {
	Kinds    []Kind
	Interval time.Duration
	// Containers makes every fault last long enough to be observed in containers.
	Containers bool
	Aim        Aim
	Budget     Budget
	// Triggers has the events at which the faults of some kinds fall, instead of at drawn times.
	Triggers map[Kind]Trigger
	// Cluster describes the nodes that the faults strike.
	Cluster
	// Start is the time at which the schedule begins. The generator cannot use the time
	// of its first call instead: the caller may discard the result, and the next call
	// then begins anew.
	Start histories.Time
	// TimeLimit is the duration of the schedule, counted from Start. After it nothing
	// is injected, and all faults in force are cured at once. The generator ends when
	// they are over. If TimeLimit is 0, the generator never ends, and the caller has
	// to heal the cluster.
	TimeLimit time.Duration
	// MinOps is the number of client operations that should succeed under each kind of
	// fault. If fewer have succeeded after half of TimeLimit, faults of that kind become
	// mild: they last long, but strike a single node that does not lead. If Aim selects
	// the victims, these stay the same. To count operations, the generator must receive
	// the clients' events. With 0, faults never become mild.
	MinOps int
	// Swarm means that a seed has drawn Kinds from more kinds. Parts of Aim may then apply
	// to none of them.
	Swarm bool
	// Separate keeps partitions apart from faults that halt nodes, in the first two thirds of
	// TimeLimit. The budget of a small cluster otherwise has them strike the same node, which
	// then cannot misbehave while it is cut off. It suits runs that are too costly to repeat often.
	Separate bool
	// Outages makes the faults that put nodes out of service take turns, and last almost 4 times
	// Interval. Unless Aim selects the victims, these are a largest minority, mostly with a leader.
	// Partitions are often one-way. It suits tests of the progress of a majority.
	Outages bool
	// Pace makes the faults follow a cluster that runs in real time. With nil, they do not.
	Pace *Pace
}

// Processes returns the processes that inject and cure the plan's faults, one for each
// kind. With a Pace, the kinds that halt processes have a second one, for slow cures.
func (p Plan) Processes() []histories.Process {
	var ps []histories.Process
	for _, k := range p.sorted() {
		if ps = append(ps, k.Process()); p.Pace != nil && k.haltsProcess() {
			ps = append(ps, k.secondProcess())
		}
	}
	return ps
}

// sorted returns p.Kinds in alphabetical order, without duplicates.
func (p Plan) sorted() []Kind {
	return slices.DeleteFunc(slices.Clone(allKinds), func(k Kind) bool { return !slices.Contains(p.Kinds, k) })
}

// Validate returns all errors in p. Examples are an unknown kind, an aim that no kind
// supports, and an aim that would always put more nodes out of service than the budget
// allows.
func (p Plan) Validate() error {
	var errs []error
	p.Aim = p.effectiveAim()
	for _, k := range p.Kinds {
		if _, err := ParseKind(string(k)); err != nil {
			errs = append(errs, err)
		}
	}
	if len(p.Kinds) > 0 && p.Interval <= 0 {
		errs = append(errs, fmt.Errorf("nemesis interval %s: want more than 0", p.Interval))
	}
	if p.TimeLimit < 0 {
		errs = append(errs, fmt.Errorf("nemesis time limit %s: want 0 or more", p.TimeLimit))
	}
	if len(p.Kinds) > 0 && len(p.Nodes) == 0 {
		errs = append(errs, errors.New("nemesis: the cluster has no nodes"))
		return errors.Join(errs...)
	}
	if len(p.Kinds) > 0 && !p.Swarm {
		for _, t := range p.Aim.unused(p.Kinds) {
			errs = append(errs, fmt.Errorf("aim %q: the part for %s applies to none of the faults of this run (%s). Change --aim or --nemesis", p.Aim, t.scope(), join(p.Kinds)))
		}
	}
	if err := p.checkCorruptible(); err != nil {
		return errors.Join(append(errs, err)...)
	}
	for _, k := range p.sorted() {
		errs = append(errs, p.checkPossible(k))
		if t, ok := p.Triggers[k]; ok {
			errs = append(errs, t.validate(k), p.checkReceiver(k, t))
		}
	}
	return errors.Join(errs...)
}

// checkPossible returns an error if no fault of kind k could ever be injected, even if
// no other fault is in force.
func (p Plan) checkPossible(k Kind) error {
	if k.hasSteps() {
		return table[k].steps.check(p)
	}
	if len(p.terms(k, p.Budget)) > 0 {
		return nil
	}
	aimed := ""
	if p.Aim.text != "" {
		aimed = fmt.Sprintf(" aimed at %q", p.Aim)
	}
	if len(p.terms(k, unlimited)) > 0 {
		return fmt.Errorf("nemesis %s%s takes more of the %d nodes out of service than the budget (%s: %d) allows: raise --budget or change --aim",
			k, aimed, len(p.Nodes), p.Budget, p.Budget.Of(len(p.Nodes)))
	}
	return fmt.Errorf("nemesis %s%s has no effect in a cluster of %d nodes: add nodes or change --aim", k, aimed, len(p.Nodes))
}

// checkReceiver returns an error if the only possible victim of kind k is also the only receiver of its
// trigger t. The nodes of a larger service may send to each other.
func (p Plan) checkReceiver(k Kind, t Trigger) error {
	receivers, _ := p.lookUp(t.To)
	terms := p.Aim.termsFor(k)
	if t.On != OnSend || len(receivers) != 1 || len(terms) != 1 || !slices.Equal(terms[0].fixedNodes(p.Cluster), receivers) {
		return nil
	}
	return fmt.Errorf("trigger %s: --aim %q selects only %s, which cannot send to itself. Aim at a service that calls %s", t, p.Aim, receivers[0], t.To)
}

var unlimited = Budget{"all", []limit{{amount: "all"}}}

// terms returns the aims, such as majority, that are possible for a fault of kind k. The
// budget limits how many nodes may be out of service. terms assumes that no other fault
// is in force. It also assumes that the first node plays every role, so that an aim at a
// role has a victim. Groups get the other nodes in turn, since the first may be a group of its own.
// So do faults of files, since the first node may have no data.
func (p Plan) terms(k Kind, budget Budget) []term {
	calm := clusterState{Cluster: p.Cluster, playing: func(string) []string { return p.Nodes[:1] }, budget: budget}
	r := rand.New(rand.NewPCG(0, 0))
	return slices.DeleteFunc(p.Aim.termsFor(k), func(t term) bool {
		_, out := choose(r, k, []term{t}, calm)
		for i := 1; out != chosen && (len(t.groups) > 0 || faultkind.Of(k).Files) && i < len(p.Nodes); i++ {
			other := calm
			other.playing = func(string) []string { return p.Nodes[i : i+1] }
			_, out = choose(r, k, []term{t}, other)
		}
		return out != chosen
	})
}

// Generator returns a generator that injects and cures the plan's faults. It returns nil
// if p has no kinds, and panics if p is not valid.
//
// The budget limits how many nodes may be out of service. A fault counts against it from
// its injection until its cure is confirmed. A fault that would exceed the budget strikes
// fewer nodes, or waits until others are over. Of several waiting faults, the one that
// has waited longest is next. Brief restarts do not count, see Cluster.BriefRestart.
//
// Halting faults (kill, stop, power, pause, membership) do not strike a node that another
// one keeps out of service. Some strike it just as it recovers from the other one.
//
// A cure that is not confirmed is repeated. The generator gives it up after five
// attempts, but not before the time limit.
func (p Plan) Generator() gen.Generator {
	if err := p.Validate(); err != nil {
		panic(err)
	}
	if len(p.Kinds) == 0 {
		return nil
	}
	p.Aim = p.effectiveAim()
	rules := &rules{
		interval: p.Interval, start: p.Start, limit: p.TimeLimit, cluster: p.Cluster, budget: p.Budget, aim: p.Aim,
		containers: p.Containers, minOps: p.MinOps, separate: p.Separate, outages: p.Outages, pace: p.Pace,
		kinds: p.sorted(), triggers: p.Triggers, mixesCrashes: p.mixesCrashes(),
	}
	s := &schedule{rules: rules}
	for _, k := range rules.kinds {
		terms := p.terms(k, rules.budget)
		if p.Outages && k.Disabling() && len(p.Aim.terms) == 0 && p.Budget.Of(len(p.Nodes)) > 0 {
			terms = outageTerms(k)
		}
		rules.terms = append(rules.terms, terms)
		rules.brief = append(rules.brief, p.Aim.briefTerms(k))
		s.states = append(s.states, kindState{kind: k, process: k.Process()})
	}
	for _, k := range rules.kinds {
		if p.Pace != nil && k.haltsProcess() {
			s.states = append(s.states, kindState{kind: k, process: k.secondProcess(), spare: true})
		}
	}
	return s
}

// ParseKinds parses a list of kinds, such as "partition,kill", and returns it in
// alphabetical order. The argument possible lists the kinds that are allowed; any other
// is an error. "all" means every allowed kind, and "none" or "" means no kind.
func ParseKinds(s string, possible []Kind) ([]Kind, error) {
	switch strings.TrimSpace(s) {
	case "", "none":
		return nil, nil
	case "all":
		return Plan{Kinds: possible}.sorted(), nil
	}
	var errs []error
	var named []Kind
	for _, word := range strings.Split(s, ",") {
		word = strings.TrimSpace(word)
		k, err := ParseKind(word)
		switch {
		case word == "":
			errs = append(errs, fmt.Errorf("nemesis %q: the name of a fault is missing next to a comma", s))
		case word == "all" || word == "none":
			errs = append(errs, fmt.Errorf("nemesis %q: %q cannot be combined with other kinds", s, word))
		case err != nil:
			errs = append(errs, fmt.Errorf("nemesis %q: there is no fault %q: want all, none or some of %s", s, word, join(possible)))
		case !slices.Contains(possible, k):
			errs = append(errs, fmt.Errorf("nemesis %q: fault %q is not available for this target and --world: want all, none or some of %s%s", s, word, join(possible), k.requirement()))
		default:
			named = append(named, k)
		}
	}
	if len(errs) > 0 {
		return nil, errors.Join(errs...)
	}
	return Plan{Kinds: named}.sorted(), nil
}

// requirement returns a sentence about what a target needs for faults of kind k, or "".
func (k Kind) requirement() string {
	switch traits := faultkind.Of(k); {
	case traits.Files:
		return ". Only a real system in containers has a disk with files"
	case traits.RealOnly:
		return ". It needs a real system in containers"
	case k == Membership:
		return ". It needs operations that remove and add a member, which a compose file declares in x-torture.members"
	case k == Maintenance:
		return ". It needs an administrative operation, which a compose file declares in x-torture.admin"
	}
	return ""
}

func join(kinds []Kind) string {
	words := make([]string, len(kinds))
	for i, k := range kinds {
		words[i] = string(k)
	}
	return strings.Join(words, ", ")
}
