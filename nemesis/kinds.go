package nemesis

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/histories/rollout"
)

// Kind is the name of a kind of fault, as it appears in flags, schedules and histories.
// A new kind needs a row in the variable table, one in package faultkind, and code in the
// worlds that have it.
type Kind string

const (
	Partition  Kind = "partition"  // nodes do not hear the peers that Params.Drop lists
	Kill       Kind = "kill"       // SIGKILL ends the process; the page cache survives
	Stop       Kind = "stop"       // the process is asked to end, and may finish the event that it handles
	Power      Kind = "power"      // the process is killed, and loses all writes that are not synced
	Pause      Kind = "pause"      // the process is suspended, and keeps its memory
	Clock      Kind = "clock"      // the node's clocks jump, strobe or drift
	Loss       Kind = "loss"       // messages to the node are lost with Params.Probability
	Delay      Kind = "delay"      // messages to the node take longer, by Params.Delay ± Params.Jitter
	Duplicate  Kind = "duplicate"  // messages to the node arrive twice with Params.Probability
	Reorder    Kind = "reorder"    // messages to the node are overtaken by later ones with Params.Probability
	Bandwidth  Kind = "bandwidth"  // messages from the node pass at Params.Rate bytes per second
	Client     Kind = "client"     // clients and the node do not hear each other
	Membership Kind = "membership" // the node leaves the group, and joins it again at the cure
	// Maintenance requests an administrative operation, such as a leadership transfer
	// or a shard split. The victim gets the request first. If it refuses, other nodes
	// get it.
	Maintenance Kind = "maintenance"
	Disk        Kind = "disk"    // the node's disk is slow or full, or fails writes or syncs
	Corrupt     Kind = "corrupt" // the process is killed, and one of its files is damaged before the restart

	// These kinds break the TCP connections of their targets, with peers and with clients. On a link,
	// they break the connections that its first node has opened to its second.
	Reset     Kind = "reset"      // with Params.Probability, a message resets its connection instead of arriving
	ReplyLoss Kind = "reply-loss" // with Params.Probability, a reply is lost, although its request has arrived
	Blackhole Kind = "blackhole"  // connections that are open at the injection carry no packet; new ones work

	// Upgrade is one step of a rolling upgrade. Without Params.Shape, the targets are shut down, and start in their
	// next version at the cure. With the shape restart, they keep their version. With the shape migrate, the
	// fault has no targets, and the jobs run in their next version.
	Upgrade Kind = rollout.Kind
)

// traits say how faults of one kind are drawn, scheduled and validated. Package faultkind has their effects.
type traits struct {
	params []string // names of its parameters in JSON, sorted
	// aims are the default aims, from which the schedule draws if the user gives none.
	// nil means one, minority, majority, all and primaries.
	aims []string
	// sender is set if the fault affects messages from its victims, not messages to
	// them.
	sender bool
	// validate returns a text for each error in the parameters. nil means that there
	// can be none.
	validate func(Params) []string
	// draw draws the severity of the fault. nil means that the kind has no degrees.
	// Magnitudes are log-uniform: nobody knows at which order of magnitude a system
	// breaks, so each is equally likely.
	draw func(*rand.Rand) Params
	// observation returns the time that it takes to observe the fault in containers,
	// beyond the timeout for a node that does not answer. nil means no further time.
	observation func(Params) time.Duration

	// vary returns the parameters of the kind's next fault, given those of draw. Unlike draw, it knows the
	// number of the fault, so that shapes can take turns. nil means that the parameters stay.
	vary func(Params, draws) Params
	// brevity is the factor by which the faults are shorter than usual. 0 stands for 1.
	brevity time.Duration
	// followUps are the kinds that may strike a victim just as it recovers, see planFollowUp.
	followUps []Kind
	// overlap is a fault that strikes a victim before it recovers, or nil.
	overlap *overlap
	// otherCrash is the kind with which a crash forms a series, and further has the values of Params.Then to draw from.
	otherCrash Kind
	further    [][]Kind
	// outageAims are the aims of the kind under Plan.Outages. nil means a largest minority.
	outageAims []string
	// steps decides the faults of a kind with the trait Steps. The schedule then draws neither times nor victims.
	steps stepper
}

var table = map[Kind]traits{
	Partition: {
		params: []string{"drop", "held", "shape"},
		aims:   append([]string{"one", "minority", "primaries"}, shapeWords...),
		validate: func(p Params) []string {
			for n, from := range p.Drop { // the order makes no difference
				if len(without(from, []string{n})) > 0 {
					return nil
				}
			}
			return []string{"partition needs params.drop: for each node, the peers that it does not hear"}
		},
		draw:    func(r *rand.Rand) Params { return Params{Held: r.IntN(2) == 0} },
		overlap: &setBackOfLeader,
		// Deaf nodes are the most frequent ones, because their messages can disturb the majority.
		outageAims: []string{deafWord, deafWord, deafWord, muteWord, outageWord, "bridge"},
	},
	// A node that restarts after a kill or a stop may build on writes that are not synced yet, and then lose power.
	// After any crash, it may be paused before it is ready.
	// Most series have a kill and then a power loss, since that loses writes which a node has read back.
	Kill: {
		params: []string{"at", "then"}, followUps: []Kind{Power, Pause},
		otherCrash: Power, further: [][]Kind{{Power}, {Power}, {Power}, {Kill, Power}, {Power, Kill}},
	},
	Power: {
		params: []string{"at", "then"}, followUps: []Kind{Kill, Pause},
		otherCrash: Kill, further: [][]Kind{{Kill}, {Kill, Power}, {Kill, Power}},
	},
	Stop:       {followUps: []Kind{Power, Pause}},
	Pause:      {followUps: []Kind{Kill, Power}}, // the node answers the messages that have arrived, and crashes
	Client:     {aims: []string{"one", "minority", "primaries"}},
	Membership: {aims: []string{"one", "minority", "primaries"}},
	Disk:       diskTraits,
	Corrupt:    corruptTraits,
	Reset:      resetTraits,
	ReplyLoss:  replyLossTraits,
	Blackhole:  blackholeTraits,
	Upgrade:    upgradeTraits,
	Maintenance: {
		params: []string{"f", "undo", "value"},
		aims:   []string{"one"},
		validate: func(p Params) []string {
			if p.F != "" {
				return nil
			}
			return []string{"maintenance needs params.f: the operation to request"}
		},
	},
	Clock: {
		params: []string{"drift", "offset", "period", "shape"},
		validate: func(p Params) []string {
			switch {
			case p.Shape == "jump" && p.Offset != 0 && p.Period == 0 && p.Drift == 0:
			case p.Shape == "strobe" && p.Offset != 0 && p.Period > 0 && p.Drift == 0:
			case p.Shape == "drift" && p.Offset == 0 && p.Period == 0 && p.Drift != 0 && p.Drift > -0.9 && p.Drift <= 10:
			default:
				return []string{"clock needs exactly one of these: params.shape jump with offset, strobe with offset and period, or drift with drift in (-0.9, 10]"}
			}
			return nil
		},
		draw:        drawClock,
		vary:        setBack,
		observation: func(p Params) time.Duration { return 2 * time.Duration(p.Period) }, // two changes of a strobing clock
	},
	Loss: {
		params:      []string{"from", "probability", "to"},
		validate:    func(p Params) []string { return p.checkProbability(Loss) },
		draw:        func(r *rand.Rand) Params { return Params{Probability: logUniform(r, 0.01, 0.6)} },
		observation: Params.observation,
	},
	Duplicate: {
		params:      []string{"from", "probability", "to"},
		validate:    func(p Params) []string { return p.checkProbability(Duplicate) },
		draw:        func(r *rand.Rand) Params { return Params{Probability: logUniform(r, 0.01, 0.5)} },
		observation: Params.observation,
	},
	Reorder: {
		params: []string{"delay", "from", "probability", "to"},
		validate: func(p Params) (all []string) {
			if all = p.checkProbability(Reorder); p.Delay <= 0 {
				all = append(all, "reorder needs params.delay: how long an overtaken message is held")
			}
			return all
		},
		draw: func(r *rand.Rand) Params {
			return Params{Probability: logUniform(r, 0.01, 0.5), Delay: randomDuration(r, time.Millisecond, 100*time.Millisecond)}
		},
		observation: Params.observation,
	},
	Delay: {
		params: []string{"delay", "from", "jitter", "to"},
		validate: func(p Params) []string {
			if p.Delay > 0 && p.Jitter >= 0 && p.Jitter <= p.Delay {
				return nil
			}
			return []string{fmt.Sprintf("delay needs 0 < params.delay and 0 ≤ params.jitter ≤ params.delay, not %s ± %s", p.Delay, p.Jitter)}
		},
		draw: func(r *rand.Rand) Params {
			d := randomDuration(r, time.Millisecond, 300*time.Millisecond)
			jitter := time.Duration(r.Float64() * float64(d)).Truncate(100 * time.Microsecond)
			return Params{Delay: d, Jitter: histories.Duration(jitter)}
		},
	},
	Bandwidth: {
		params: []string{"from", "rate", "to"},
		sender: true,
		validate: func(p Params) []string {
			if p.Rate > 0 && p.Rate <= rateMax {
				return nil
			}
			return []string{fmt.Sprintf("bandwidth needs params.rate, in bytes per second, from 1 to %d, not %d", int64(rateMax), p.Rate)}
		},
		draw:        func(r *rand.Rand) Params { return Params{Rate: int64(logUniform(r, 1e3, 1e6))} },
		observation: func(Params) time.Duration { return time.Second }, // for a burst of messages and the queue before it
	},
}

// Kinds lists the kinds of faults that torture's own nodes can be given in both worlds, sorted
// by name. These are all kinds but RealKinds.
var Kinds = slices.DeleteFunc(slices.Clone(allKinds), func(k Kind) bool { return faultkind.Of(k).RealOnly })

// RealKinds lists the kinds of faults that only real systems in containers can be given, sorted by
// name. They act on files, TCP connections or images, which torture's own nodes lack in the simulator.
var RealKinds = slices.DeleteFunc(slices.Clone(allKinds), func(k Kind) bool { return !faultkind.Of(k).RealOnly })

// StorageKinds lists those of RealKinds that act on files.
var StorageKinds = slices.DeleteFunc(slices.Clone(RealKinds), func(k Kind) bool { return !faultkind.Of(k).Files })

// allKinds lists Kinds and RealKinds, sorted by name.
var allKinds = slices.Sorted(maps.Keys(table))

// drawOrder lists the kinds in the order in which they were added to this package. The
// index of a kind is part of the seed for its faults. A new kind goes last, so that
// existing seeds still draw the same faults.
var drawOrder = []Kind{
	Bandwidth, Client, Clock, Delay, Duplicate, Kill, Loss, Membership, Partition, Pause, Power, Reorder, Stop,
	Maintenance, Disk, Corrupt, Reset, ReplyLoss, Blackhole, Upgrade,
}

// ParseKind returns the kind with the name s, or an error if there is none.
func ParseKind(s string) (Kind, error) {
	if _, ok := table[Kind(s)]; ok {
		return Kind(s), nil
	}
	if faultkind.Of(s).UserCommand {
		return "", fmt.Errorf("fault %q runs a command, which only the command line may name: pass --at with --fault COMMAND", s)
	}
	return "", fmt.Errorf("fault %q is unknown: want one of %v", s, allKinds)
}

// Asynchrony is the kind of the one fault in an explored run. While it is in force, messages may
// be lost, delayed, reordered and duplicated, and nodes may crash. No nemesis injects it, so
// Kinds lacks it.
const Asynchrony Kind = "asynchrony"

// Process returns the process that injects and cures faults of kind k in a history,
// such as nemesis/kill.
func (k Kind) Process() histories.Process { return histories.Named("nemesis/" + string(k)) }

// Disabling reports whether faults of kind k can keep nodes from answering. Such faults
// count against the budget, the limit for nodes out of service. They are partitions, and
// all faults that halt their victims, such as kill.
func (k Kind) Disabling() bool { return faultkind.Of(k).Disables() }

// halting reports whether faults of kind k take the victims themselves out of service.
// A second such fault would have hardly any visible effect on them.
func (k Kind) halting() bool { return faultkind.Of(k).Halts }

// perLink reports whether a fault of kind k can be restricted to some links, by
// Params.From and Params.To, or by Params.Links.
func (k Kind) perLink() bool { return slices.Contains(table[k].params, "from") }

// rateMax is the upper limit of Params.Rate, in bytes per second. No link is faster.
const rateMax = 1e12

// checkProbability returns an error text if p.Probability is not valid for a fault of
// kind k.
func (p Params) checkProbability(k Kind) []string {
	if p.Probability > 0 && p.Probability <= 1 {
		return nil
	}
	return []string{fmt.Sprintf("%s needs params.probability in (0, 1], not %v", k, p.Probability)}
}

// observation returns how long a fault that affects only some messages must be observed.
// In this time it affects some twenty messages, if a probe sends one every 0.5 ms.
func (p Params) observation() time.Duration {
	return time.Duration(20 / p.Probability * float64(500*time.Microsecond))
}

// withArticle returns the name of k after an indefinite article, such as "an upgrade".
func (k Kind) withArticle() string {
	if strings.IndexAny(string(k), "aeiou") == 0 {
		return "an " + string(k)
	}
	return "a " + string(k)
}
