package docker

import (
	"cmp"
	"context"
	"slices"

	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/docker/internal/parallel"
	"github.com/torture-harness/torture/docker/internal/tcpfault"
	"github.com/torture-harness/torture/nemesis"
)

// A caller is the agent that opens the connections of a probe to a victim's agent.
type caller struct {
	member  *cluster.Member // nil: no agent can reach the victim undisturbed
	name    string          // of the member, or nemesis.Clients if the victim's own agent stands in for them
	address string          // at which it reaches the victim
	holders []string        // ids of the faults that rule out all callers
}

// callerFor chooses the caller for probes of f at the victim. It prefers a peer whose link no fault in ls
// disturbs. If there is none and f acts on clients, the victim's agent calls itself over the loopback interface.
func (cf *connectionFaults) callerFor(f nemesis.Fault, victim *cluster.Member, ls leases) caller {
	var holders []string
	for _, peer := range cf.cluster.PeersOf(victim) {
		routes := cf.cluster.Networks.Routes(peer, victim)
		if !f.ActsOn(peer.Name, victim.Name) || len(routes) == 0 {
			continue
		}
		disturbing := cf.onLink(ls, peer.Name, victim.Name)
		if len(disturbing) == 0 {
			return caller{member: peer, name: peer.Name, address: cmp.Or(routes[0], victim.IP)}
		}
		holders = append(holders, disturbing...)
	}
	if f.ActsOn(nemesis.Clients, victim.Name) {
		return caller{member: victim, name: nemesis.Clients, address: "127.0.0.1"}
	}
	return caller{holders: holders}
}

// onLink returns the ids of the faults in ls that disturb packets between two nodes, in either direction.
// The permanent delays of Config.Far do not count, since probes allow for them.
func (cf *connectionFaults) onLink(ls leases, a, b string) (ids []string) {
	for _, l := range ls {
		permanent := leases(cf.cluster.Config.Far).find(l.ID) >= 0
		if linked(l.Kind) && !permanent && (l.ActsOn(a, b) || l.ActsOn(b, a)) {
			ids = append(ids, l.ID)
		}
	}
	return ids
}

// openWitnesses opens a connection to each victim of the blackhole f, which the fault must then leave dead.
func (cf *connectionFaults) openWitnesses(ctx context.Context, f nemesis.Fault) error {
	ls, _, _ := cf.w.snapshot()
	victims, callers := cf.sitesOf(f), map[string]caller{}
	for _, m := range victims {
		callers[m.Name] = cf.callerFor(f, m, ls)
	}
	err := parallel.Each(victims, func(m *cluster.Member) error {
		c := callers[m.Name]
		if c.member == nil {
			return nil
		}
		_, err := askTap(ctx, c.member, tcpfault.Request{Hold: &tcpfault.Probe{Address: c.address, Held: heldName(f, m)}})
		if now, _, _ := cf.w.snapshot(); len(cf.onLink(now, c.member.Name, m.Name)) > 0 {
			return nil // a fault of that link has begun meanwhile, and hides f
		}
		return err
	})
	cf.mu.Lock()
	defer cf.mu.Unlock()
	cf.witnesses[f.ID] = callers
	return err
}

// forgetWitnesses removes the witnesses of an earlier fault with that id, which a schedule may use again.
func (cf *connectionFaults) forgetWitnesses(id string) {
	cf.mu.Lock()
	defer cf.mu.Unlock()
	delete(cf.witnesses, id)
}

// witnessesOf returns the callers that openWitnesses has chosen for a fault, or nil.
func (cf *connectionFaults) witnessesOf(id string) map[string]caller {
	cf.mu.Lock()
	defer cf.mu.Unlock()
	return cf.witnesses[id]
}

// heldName returns the name of the connection that witnesses the blackhole f at the victim.
func heldName(f nemesis.Fault, victim *cluster.Member) string { return f.ID + " at " + victim.Name }

func (cf *connectionFaults) observations(ctx context.Context, f nemesis.Fault, inForce bool) (all []observation) {
	sites := cf.sitesOf(f)
	// Groups may have nodes that share no network. The links between the others suffice.
	unreachable := func(m *cluster.Member) bool { return cf.callerFor(f, m, nil).member == nil }
	if reachable := slices.DeleteFunc(slices.Clone(sites), unreachable); len(reachable) > 0 {
		sites = reachable
	}
	for _, m := range sites {
		all = append(all, observation{m.Name, func(ls leases) ([]nemesis.Check, []string) {
			c := cf.callerFor(f, m, ls)
			witness, held := cf.witnessesOf(f.ID)[m.Name], ""
			// The cure of a blackhole without a witness gets a new connection, once a caller can reach the victim.
			if f.Kind == nemesis.Blackhole && (inForce || witness.member != nil) {
				c, held = witness, heldName(f, m)
			}
			if holders := cf.hiding(ls, f, c, m, inForce); len(holders) > 0 {
				return nil, holders
			}
			if c.member == nil {
				return []nemesis.Check{verdict(m.Name, "", string(f.Kind), "the nodes share no network", false, inForce)}, nil
			}
			if inForce && cf.missesClients(f, c, m) {
				const why = "rootless Podman forwards clients over the loopback interface. Use --client-in, rootful Podman or Docker"
				return []nemesis.Check{verdict(m.Name, c.name, string(f.Kind), why, false, inForce)}, nil
			}
			return cf.check(ctx, ls, f, c, held, m, inForce), nil
		}})
	}
	return all
}

// missesClients reports whether f can strike only the probe of c at the victim, but no client of the run.
func (cf *connectionFaults) missesClients(f nemesis.Fault, c caller, victim *cluster.Member) bool {
	program := cf.cluster.System().Client
	inContainer := program != nil && program.In != nil
	onlyClients := c.name == nemesis.Clients && len(f.Targets) == 0
	return onlyClients && victim.ClientsUseLoopback() && !inContainer
}

// hiding returns the ids of the faults that keep the probes of c from showing f at the victim, or from
// showing its end. They disturb the link, or have the same effect as f.
func (cf *connectionFaults) hiding(ls leases, f nemesis.Fault, c caller, victim *cluster.Member, inForce bool) []string {
	if c.member == nil {
		return c.holders
	}
	ids := cf.onLink(ls, c.member.Name, victim.Name)
	for _, r := range cf.rulesAt(victim.Name, ls) {
		meetsProbe := r.Kind == f.Kind && (r.Callers == nil || slices.Contains(r.Callers, c.name))
		prevails := !inForce || ls.find(r.Fault) < ls.find(f.ID)
		if r.Fault != f.ID && meetsProbe && prevails {
			ids = append(ids, r.Fault)
		}
	}
	return ids
}

// check sends a request from c to the victim's agent, and compares its fate with the effect of f. While a
// blackhole is in force, a new connection must work too. witness names the connection that was open before it, or is "".
func (cf *connectionFaults) check(ctx context.Context, ls leases, f nemesis.Fault, c caller, witness string, victim *cluster.Member, inForce bool) []nemesis.Check {
	roundTrip := ls.way(c.member.Name, victim.Name).maxDelay() + ls.way(victim.Name, c.member.Name).maxDelay()
	try := func(held string, want ...tcpfault.Outcome) nemesis.Check {
		p := tcpfault.Probe{Kind: f.Kind, Address: c.address, Held: held, Wait: cluster.Attempts*cluster.CallTimeout + roundTrip}
		if want[0].Reply == tcpfault.Silence {
			p.Wait = cluster.SilenceTimeout + roundTrip
		}
		r, err := askTap(ctx, c.member, tcpfault.Request{Try: &p})
		check := nemesis.Check{Node: victim.Name, Peer: c.name, Want: describeOutcome(want[0]), Got: describeOutcome(r.Outcome)}
		if err != nil {
			check.Got = err.Error()
		}
		check.OK = err == nil && slices.Contains(want, r.Outcome)
		return check
	}
	undisturbed, refused := tcpfault.Outcome{Delivered: true, Reply: tcpfault.Answered}, tcpfault.Outcome{Reply: tcpfault.Reset}
	switch {
	case f.Kind == nemesis.Blackhole && inForce:
		return []nemesis.Check{try(witness, tcpfault.Outcome{Reply: tcpfault.Silence}), try("", undisturbed)}
	case witness != "": // a connection that carried no packet during the fault is still open
		return []nemesis.Check{try(witness, refused, undisturbed)}
	case !inForce:
		return []nemesis.Check{try("", undisturbed)}
	case f.Kind == nemesis.Reset:
		return []nemesis.Check{try("", refused)}
	case f.Params.Shape == nemesis.Silent:
		return []nemesis.Check{try("", tcpfault.Outcome{Delivered: true, Reply: tcpfault.Silence})}
	}
	return []nemesis.Check{try("", tcpfault.Outcome{Delivered: true, Reply: tcpfault.Reset})}
}

func describeOutcome(o tcpfault.Outcome) string {
	if o.Delivered {
		return "a request arrives, and gets " + string(o.Reply)
	}
	return "a request is lost, and gets " + string(o.Reply)
}
