package docker

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/torture-harness/torture/docker/internal/agent"
	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/nemesis"
)

// cutsMax is the number of cut links that are observed at each node. The rules of a node take
// effect together, so more links would add no evidence.
const cutsMax = 4

// strikes reports whether f acts on messages from one node to another, and the nodes share a network.
// Without one, silence would prove nothing.
func (nf *networkFaults) strikes(f nemesis.Fault, from, to *cluster.Member) bool {
	return f.ActsOn(from.Name, to.Name) && len(nf.cluster.Networks.Routes(from, to)) > 0
}

// unconnectedObservation returns the only observation for f if all of its links are between nodes that
// share no network. The injection then is not verified, and the cure is. Otherwise the result is nil.
func (nf *networkFaults) unconnectedObservation(f nemesis.Fault, inForce bool) (only []observation) {
	for _, to := range nf.cluster.Members {
		for _, from := range nf.cluster.PeersOf(to) {
			if nf.strikes(f, from, to) {
				return nil
			}
			if only == nil && f.ActsOn(from.Name, to.Name) {
				c := verdict(to.Name, from.Name, string(f.Kind), "the nodes share no network", false, inForce)
				only = []observation{{to.Name, func(leases) ([]nemesis.Check, []string) { return []nemesis.Check{c}, nil }}}
			}
		}
	}
	return only
}

// checkRoutes calls check for each address at which one node reaches another, which must be at least one.
// The result succeeds if all calls do.
func (nf *networkFaults) checkRoutes(from, to *cluster.Member, check func(address string) nemesis.Check) (all nemesis.Check) {
	routes := nf.cluster.Networks.Routes(from, to)
	if len(routes) == 1 {
		return check(routes[0])
	}
	var got []string
	for _, address := range routes { // in turn, since the routes share a limit of bandwidth
		all = check(address)
		if got = append(got, all.Got+" at "+address); !all.OK {
			break
		}
	}
	all.Got = strings.Join(got, "; ")
	return all
}

// cutObservations returns the observations for f, a partition: one for each link that f
// cuts, up to cutsMax at each receiver. Controls are added for links that must still work. These are a link without any
// partition and, while f is in force, the other directions of links that f cuts one way.
func (nf *networkFaults) cutObservations(ctx context.Context, f nemesis.Fault, inForce bool) (all []observation) {
	open := func(ls leases, from, to *cluster.Member) ([]nemesis.Check, []string) {
		if len(nf.cluster.Networks.Routes(from, to)) == 0 {
			return nil, nil
		}
		if in := slices.Concat(ls.between(from.Name, to.Name, nemesis.Partition).ids(), ls.hiddenOnLink(f, from.Name, to.Name, inForce)); len(in) > 0 {
			return nil, in
		}
		return []nemesis.Check{nf.checkLink(ctx, ls, from, to, false)}, nil
	}
	for _, to := range nf.cluster.Members {
		unheard := slices.DeleteFunc(nf.cluster.PeersOf(to), func(from *cluster.Member) bool { return !nf.strikes(f, from, to) })
		for _, from := range unheard[:min(len(unheard), cutsMax)] {
			all = append(all, observation{to.Name, func(ls leases) ([]nemesis.Check, []string) {
				if in := ls.hiddenOnLink(f, from.Name, to.Name, inForce); len(in) > 0 {
					return nil, in
				}
				return []nemesis.Check{nf.checkLink(ctx, ls, from, to, inForce)}, nil
			}})
			if inForce && !f.ActsOn(to.Name, from.Name) {
				all = append(all, observation{check: func(ls leases) ([]nemesis.Check, []string) { return open(ls, to, from) }})
			}
		}
	}
	return append(all, observation{check: func(ls leases) ([]nemesis.Check, []string) {
		for _, to := range nf.cluster.Members {
			for _, from := range nf.cluster.Members {
				if from == to {
					continue
				}
				if checks, _ := open(ls, from, to); checks != nil {
					return checks, nil
				}
			}
		}
		return nil, nil
	}})
}

// checkLink calls checkRoute for each network that the nodes share.
func (nf *networkFaults) checkLink(ctx context.Context, ls leases, from, to *cluster.Member, cut bool) nemesis.Check {
	return nf.checkRoutes(from, to, func(address string) nemesis.Check { return checkRoute(ctx, ls, from, to, address, cut) })
}

// checkRoute tests whether messages from one node reach another at address, with UDP probes and a TCP
// connection to the peer's port. cut is the expected result.
//
// A working link can be lossy, so it is tried several times, until both kinds of messages
// have arrived. A cut link is tried once: on a busy machine, even a working link would
// fail in one of many attempts. If no message could be sent, the link does not count as
// cut.
func checkRoute(ctx context.Context, ls leases, from, to *cluster.Member, address string, cut bool) nemesis.Check {
	y := ls.way(from.Name, to.Name)
	p := agent.Probe{To: []string{to.Name}, At: address, Count: max(5, y.attempts()), Size: 64, Dial: true, Wait: y.answerTimeout()}
	var got string
	var probed, reached, tried bool
	for range max(cluster.Attempts, y.attempts()) {
		link, err := probeLink(ctx, from, p)
		if err != nil {
			return nemesis.Check{Node: to.Name, Peer: from.Name, Want: "a probe", Got: err.Error()}
		}
		probed = probed || link.Got > 0
		reached = reached || link.Dialed == "connected" || link.Dialed == "refused"
		tried = link.Sent > 0 && (reached || link.Dialed == "timeout")
		got = fmt.Sprintf("%d of %d probes, port %s", link.Got, link.Sent, link.Dialed)
		if cut || probed && reached {
			break
		}
	}
	seen := !probed && !reached && tried
	if !cut {
		seen = !probed || !reached
	}
	return verdict(to.Name, from.Name, "cut", got, seen, cut)
}

// attempts returns how many messages to send over a lossy link, so that at least one
// arrives in 99.9 % of cases. It returns 0 for a link without loss.
func (y way) attempts() int {
	if y.loss <= 0 {
		return 0
	}
	return int(math.Ceil(math.Log(0.001) / math.Log(min(y.loss, lossMax))))
}

// answerTimeout returns how long to wait for messages that are still on their way.
func (y way) answerTimeout() time.Duration {
	d := cluster.SilenceTimeout + y.maxDelay()
	if y.rate > 0 {
		d += agent.Backlog(y.rate)
	}
	return d
}

// probeLink measures one link that begins at m. The agents of both nodes exchange the
// packets.
func probeLink(ctx context.Context, m *cluster.Member, p agent.Probe) (agent.Link, error) {
	r, err := m.Link.Ask(ctx, agent.Request{Probe: &p})
	if err != nil {
		return agent.Link{}, err
	}
	if len(r.Links) != 1 {
		return agent.Link{}, fmt.Errorf("fault agent of %s: want the measurement of 1 link, got %d", m.Name, len(r.Links))
	}
	return r.Links[0], nil
}

// trafficObservations returns the observations for f, a fault that loses, delays,
// duplicates or reorders messages, or limits bandwidth. There is one for each victim, which
// measures one of its links: the same rule acts on all of them.
func (nf *networkFaults) trafficObservations(ctx context.Context, f nemesis.Fault, inForce bool) (all []observation) {
	for _, victim := range nf.cluster.Members {
		var links [][2]*cluster.Member
		for _, peer := range nf.cluster.PeersOf(victim) {
			from, to := peer, victim
			if f.Kind == nemesis.Bandwidth {
				from, to = victim, peer
			}
			if nf.strikes(f, from, to) {
				links = append(links, [2]*cluster.Member{from, to})
			}
		}
		if len(links) > 0 {
			all = append(all, observation{victim.Name, func(ls leases) ([]nemesis.Check, []string) {
				return nf.checkTraffic(ctx, ls, f, links, inForce)
			}})
		}
	}
	return all
}

// checkTraffic measures whether f has an effect on one of the links. It uses the first
// link on which no other active fault hides that effect. If there is no such link, it
// returns no check, but the ids of the hiding faults as holders.
func (nf *networkFaults) checkTraffic(ctx context.Context, ls leases, f nemesis.Fault, links [][2]*cluster.Member, inForce bool) (checks []nemesis.Check, holders []string) {
	for _, link := range links {
		from, to := link[0], link[1]
		if in := ls.hiddenOnLink(f, from.Name, to.Name, inForce); len(in) > 0 {
			holders = append(holders, in...)
			continue
		}
		node, peer := to.Name, from.Name
		if f.Kind == nemesis.Bandwidth {
			node, peer = peer, node
		}
		g := newMeasurement(f, ls, from.Name, to.Name)
		return []nemesis.Check{nf.checkRoutes(from, to, func(address string) (check nemesis.Check) {
			p := g.probe(to.Name, inForce)
			p.At = address
			for range cluster.Attempts {
				l, err := probeLink(ctx, from, p)
				if err != nil {
					return nemesis.Check{Node: node, Peer: peer, Want: "a measurement", Got: err.Error()}
				}
				got, seen := g.judge(l, inForce)
				if check = verdict(node, peer, string(f.Kind), got, seen, inForce); check.OK {
					break
				}
			}
			return check
		})}, nil
	}
	return nil, holders
}

const (
	// lossMax is the highest share of lost messages at which the other messages still
	// suffice to measure a link.
	lossMax = 0.8
	// holdMax is the longest delay of messages at which a bandwidth limit can still be
	// measured. The measurement sends data for a third of a second.
	holdMax = 100 * time.Millisecond
	// heldMax is the highest share of messages that a reorder fault may hold back while a
	// delay is measured. Above it, these messages would change the median.
	heldMax = 0.4
)

// hiddenOnLink returns the ids of the active faults that prevent an observation of f on a
// link. They have the same effect as f there, or disturb the measurement too much. The
// observation looks for the effect of f if inForce is true, and otherwise for its
// absence.
func (ls leases) hiddenOnLink(f nemesis.Fault, from, to string, inForce bool) (ids []string) {
	y := ls.way(from, to)
	own := ls.find(f.ID)
	for i, l := range ls {
		var in bool
		switch {
		case l.ID == f.ID || !l.ActsOn(from, to):
		case l.Kind == f.Kind && f.Kind == nemesis.Partition:
			in = !inForce || i < own
		case l.Kind == f.Kind:
			// Delays add up, so the end of one is measurable while another is in force.
			in = !inForce && f.Kind != nemesis.Delay || !newMeasurement(f, ls, from, to).detectable()
		case l.Kind == nemesis.Partition, l.Kind == nemesis.Bandwidth:
			in = true
		case l.Kind == nemesis.Loss:
			in = y.loss > lossMax
		case f.Kind == nemesis.Bandwidth && (l.Kind == nemesis.Delay || l.Kind == nemesis.Reorder):
			in = y.maxDelay() > holdMax
		case f.Kind == nemesis.Reorder && l.Kind == nemesis.Delay:
			// The jitter alone makes messages as late as f does, so that others overtake them.
			in = 2*l.Params.Jitter >= f.Params.Delay*9/10
		case f.Kind == nemesis.Delay && l.Kind == nemesis.Reorder:
			in = l.Params.Probability > heldMax
		}
		if in {
			ids = append(ids, l.ID)
		}
	}
	return ids
}

// clientObservations returns the observations for f, a fault of kind client. A fault of the clients'
// connections hides it, since that can make a node seem unreachable too.
func (nf *networkFaults) clientObservations(ctx context.Context, f nemesis.Fault, inForce bool) (all []observation) {
	for _, name := range f.Targets {
		all = append(all, observation{name, func(ls leases) ([]nemesis.Check, []string) {
			if holders := ls.atClientsOf(name).ids(); len(holders) > 0 {
				return nil, holders
			}
			return checkUnreachable(ctx, nf.cluster.ByName[name], inForce), nil
		}})
	}
	return all
}

// checkUnreachable tests whether clients get no answer although the node works. While the
// fault is in force, one attempt must suffice: on a busy machine, one of several could
// fail without the fault.
func checkUnreachable(ctx context.Context, m *cluster.Member, inForce bool) []nemesis.Check {
	var got string
	var seen bool
	for range cluster.Attempts {
		err := m.Guest.Reach(ctx, cluster.SilenceTimeout)
		switch seen = errors.Is(err, context.DeadlineExceeded); {
		case err == nil:
			got = "answers"
		case seen:
			got = "no answer"
		case errors.Is(err, syscall.ECONNREFUSED): // packets pass, although the server does not listen
			got = "refuses connections"
		default: // the node itself fails
			got, seen = err.Error(), !inForce
		}
		if inForce || !seen {
			break
		}
	}
	checks := []nemesis.Check{verdict(m.Name, "client", "unreachable", got, seen, inForce)}
	if inForce {
		control := nemesis.Check{Node: m.Name, Want: "well", Got: "answers control", OK: true}
		if err := m.Guest.Alive(ctx, time.Second); err != nil {
			control.Got, control.OK = err.Error(), false
		}
		checks = append(checks, control)
	}
	return checks
}
