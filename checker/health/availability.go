package health

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/elections"
	"github.com/torture-harness/torture/checker/internal/option"
	"github.com/torture-harness/torture/checker/internal/progress"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/nodename"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// Service declares requests that nodes must serve, and the other nodes that they need for
// it. Nodes that are not needed may be out of service.
type Service struct {
	// Doc names the requests: "reads at every replica that is up".
	Doc string `json:"doc"`
	// Ops are the names of the operations. Empty: all.
	Ops []string `json:"ops,omitempty"`
	// At are the declared roles of the nodes that must serve the requests. Empty: all.
	At []string `json:"at,omitempty"`
	// Needs maps a role to the number of its nodes that must be in contact with each
	// other and with the node that is asked: all, majority, third or one. "primary+replica"
	// counts the nodes of two roles together. Without Needs, a node serves alone.
	Needs map[string]string `json:"needs,omitempty"`
	// Partial says under which one-way cuts and bridges the requests must be served, after one and
	// a half times Settles. The node that is asked must be in direct contact with those in Needs.
	//
	//   - "": under none.
	//   - direct: under all. The needed nodes need not hear each other.
	//   - deaf: the needed nodes hear each other, and further nodes only if these hear no node.
	//   - appointed: the nodes in contact with a monitor hear each other, and are enough. The
	//     monitor is the node of a role of which Needs has "all".
	//   - elected: some majority is in full contact. The node that is asked is in contact with
	//     each node that could lead, which is each node in contact with a majority.
	Partial string `json:"partial,omitempty"`
	// Plays are roles that nodes take on while they run. If there are any, the node that is
	// asked must be in contact with a node that has last announced one of them, or be one.
	Plays []string `json:"plays,omitempty"`
	// Holder is a field of answers, such as "by", that names the node which stores the
	// key. That node must be in contact with the one that is asked.
	Holder string `json:"holder,omitempty"`
	// Answers are further errors that answer these requests, beside those of
	// AvailabilityOptions.
	Answers []string `json:"answers,omitempty"`
	// Transient are errors that answer these requests only until the time Settles has passed,
	// such as that of a node which is not ready yet.
	Transient []string `json:"transient,omitempty"`
	// Settles is the time that nodes may take after a change, for example for an
	// election. 0 means half a second. Once some of them serve requests, the others
	// in contact with these must do so, too, even before that time. If nodes record their votes,
	// the time begins anew with each election that no candidate wins, as far as chance explains these.
	Settles time.Duration `json:"settles,omitempty"`
}

// Validate returns an error if s has no description, if an amount in s.Needs is not
// one of all, majority, third and one, or if s.Partial is unknown.
func (s Service) Validate() error {
	if s.Doc == "" {
		return errors.New("a service needs a doc, which names its requests")
	}
	for _, roles := range slices.Sorted(maps.Keys(s.Needs)) {
		if err := option.OneOf("needs of "+roles, s.Needs[roles], slices.Sorted(maps.Keys(needed))); err != nil {
			return err
		}
	}
	if s.Partial != "" {
		return option.OneOf("partial", s.Partial, partials)
	}
	return nil
}

// AvailabilityOptions says which requests a cluster must serve.
type AvailabilityOptions struct {
	// Nodes maps each node to its declared role.
	Nodes map[string]string `json:"nodes"`
	// Services are the requests that must be served.
	Services []Service `json:"services"`
	// Answers are errors that answer a request, such as "mismatch". A node that gives
	// another error refuses the request.
	Answers []string `json:"answers,omitempty"`
	// Lossy says that links lose messages even without a fault. Then single requests may
	// stay unanswered.
	Lossy bool `json:"lossy,omitempty"`
}

// UnmarshalJSON accepts the field settles as a number of nanoseconds or as text such as
// "5s".
func (o *AvailabilityOptions) UnmarshalJSON(b []byte) error {
	type plain AvailabilityOptions
	given := struct {
		*plain
		Services []json.RawMessage `json:"services"`
	}{plain: (*plain)(o)}
	if err := json.Unmarshal(b, &given); err != nil || given.Services == nil {
		return err
	}
	o.Services = make([]Service, len(given.Services))
	for i, text := range given.Services {
		if err := option.Decode(text, &o.Services[i]); err != nil {
			return err
		}
	}
	return nil
}

// needed returns how many of n nodes a service needs.
var needed = map[string]func(n int) int{
	"all":      func(n int) int { return n },
	"majority": func(n int) int { return n/2 + 1 },
	"third":    func(n int) int { return (n + 2) / 3 },
	"one":      func(int) int { return 1 },
}

// A correct node refuses hardly any of the requests that it must serve. These limits are
// far above what delays and lost messages cause.
const (
	refusedMin   = 5   // least number of refused requests in an anomaly
	refusedShare = 0.5 // least share of refused requests in an anomaly
	usualTimes   = 5   // least ratio between that share and the share that the node refuses anyway
)

// patience is the time after which an unanswered request counts as refused. Over long links,
// an answer can take longer than clients wait that give up earlier.
const patience = time.Second

// Availability returns a checker of the requests that nodes must serve although others
// are out of service. It reports a node that refuses at least half of them, or does not
// answer. A request counts only if the state of the cluster is clear:
//
//   - The node that is asked runs, and clients reach it.
//   - The nodes that it needs run, and hear each other. No further node disturbs them by
//     hearing only some of them, except as Service.Partial allows.
//   - They have had the time Service.Settles since the last change, or others of them
//     served the same operation just before and just after.
//   - If other nodes are needed, no fault is in force that can keep their messages away for
//     long, such as loss, and no administrator is changing the cluster. Nor is one fault that
//     separates nodes being healed while another is being injected.
//
// The requests to a node are judged together, and also apart for each set of nodes that
// were out of contact with it. So a node that needs one certain peer is found, too.
//
// A node may leave its first request since a needed node's restart unanswered, and those of the next
// half second. It learns only from them that its connection has ended, and cannot know their outcome.
// The same holds for one request for each call that a retrying caller gives up after a timeout.
//
// A slow cluster is not unavailable. So nothing is judged if most answers take over a tenth of a
// second. A request does not count if its client gave up in less than a second. Nor do the
// refusals of a node that refuses many of these operations even while all nodes are in contact.
func Availability(o AvailabilityOptions) checker.Checker {
	return checker.Func(func(_ context.Context, h histories.History) checker.Result {
		f := checker.Find(declareAvailability())
		for _, s := range o.Services {
			if err := s.Validate(); err != nil {
				return f.Unknown(err)
			}
		}
		nodes := slices.Sorted(maps.Keys(o.Nodes))
		a := availability{Findings: f, o: o, h: h, nodes: nodes, contact: timeline.Of(h).Contact(nodes), pools: map[pool]*refusals{}, silence: silence{by: map[station]*silent{}}}
		a.gaveUp, a.elections = gaveUp(h), elections.Of(h, len(nodes))
		for i, s := range o.Services {
			a.read(i, s)
		}
		if progress.Quick(h) {
			a.judge()
		} else {
			a.Skipped("availability during faults: most requests were too slow to tell")
		}
		return a.Result()
	})
}

func declareAvailability() checker.Declaration {
	return checker.Declaration{
		Name:    "availability",
		Doc:     "nodes serve the requests for which they do not need the nodes that are out of service",
		Kinds:   kinds.Names("availability"),
		Timely:  []string{"unavailable"},
		Records: true,
		New:     checker.Bind(Availability),
		Options: map[string]string{
			"nodes":    "the declared role of each node",
			"services": "the requests that must be served: doc, and optionally ops, at, needs, partial, plays, holder, answers, transient and settles",
			"answers":  "errors that answer a request; a node that gives another error refuses it",
			"lossy":    "true if links lose messages even without a fault, so that single requests may stay unanswered",
		},
		Example: `--option nodes='{"n1":"replica","n2":"replica"}' --option services='[{"doc":"reads at every replica that is up","ops":["read"]}]'`,
	}
}

type availability struct {
	*checker.Findings
	o       AvailabilityOptions
	h       histories.History
	nodes   []string
	contact *timeline.Contact
	pools   map[pool]*refusals
	order   []pool // the keys of pools, in the order of their first requests
	silence silence

	gaveUp    map[int]bool // see the function gaveUp
	elections elections.List
}

// A pool identifies requests that are judged together: all operations f of a service at
// one node, while the nodes named in away were out of contact with it.
type pool struct {
	service, node int
	f, away       string
}

// others stands in a pool for any nodes that were out of contact.
const others = "other nodes"

// bridged stands in a pool for nodes that were out of contact with each other, but not with the
// node that was asked.
const bridged = "some of its peers"

// refusals counts the requests of a pool, and those of them that were not served.
type refusals struct {
	all, refused int
	unanswered   int             // refused requests that the node did not answer in time
	first, last  int             // the first and the last completion of a refused request
	errors       map[string]bool // errors of the refused requests
}

// read assigns the requests that the service with number i covers to their pools.
func (a *availability) read(i int, s Service) {
	type request struct {
		histories.Span
		duty
	}
	var all []request
	d := duties{Service: s, roles: a.o.Nodes, contact: a.contact, elections: a.elections, starts: map[duty]int{}, deadlines: map[duty]histories.Time{}, served: map[group][]success{}}
	if len(s.Plays) > 0 {
		d.announced = announcements(a.h, a.nodes)
	}
	if s.Holder != "" {
		d.holders = holders(a.h, a.nodes, s.Holder)
	}
	for c := range a.h.Spans() {
		node := slices.Index(a.nodes, a.h.Node(c.Begin))
		if node < 0 || c.End == histories.Never || a.h.Final(c.Begin) ||
			c.Outcome == histories.Info && a.h.Time(c.End) < a.h.Time(c.Begin).Add(patience) ||
			len(s.Ops) > 0 && !slices.Contains(s.Ops, a.h.F(c.Begin)) ||
			len(s.At) > 0 && !slices.Contains(s.At, a.o.Nodes[a.nodes[node]]) {
			continue
		}
		if at, ok := d.of(a.h, c, node); ok {
			all = append(all, request{c, at})
			if c.Outcome == histories.OK {
				d.prove(at, a.h.F(c.Begin), a.h.Time(c.End))
			}
		}
	}
	for _, s := range d.served {
		slices.SortFunc(s, func(a, b success) int { return cmp.Compare(a.at, b.at) })
	}
	connections := connectionsOf(a.h, a.contact.Restarts, a.nodes, d.needs)
	for _, r := range all {
		if !d.settled(r.duty, a.h.F(r.Begin), a.h.Time(r.Begin)) {
			continue
		}
		rested := d.rested(r.duty, a.h.Time(r.Begin))
		if !rested && r.Outcome == histories.Fail && slices.Contains(s.Transient, a.h.Error(r.End)) {
			continue
		}
		partial := d.partial(r.duty)
		if rested && !partial && !a.contact.Lossy(r.Begin, r.End) {
			excused := r.Outcome == histories.Info && (a.gaveUp[r.Begin] || connections.mayBeStale(r.node, r.Begin, a.h.Time(r.Begin)))
			if !excused {
				a.silence.add(station{i, r.node}, a.h, r.Span)
			}
		}
		var away []string
		for j, n := range a.nodes {
			if !a.contact.States[r.state].Hear(r.node, j) {
				away = append(away, n)
			}
		}
		if partial && len(away) == 0 {
			away = []string{bridged}
		}
		p := pool{i, r.node, a.h.F(r.Begin), strings.Join(away, ", ")}
		a.count(p, r.Span)
		if len(away) > 0 {
			p.away = others
			a.count(p, r.Span)
		}
	}
}

// count adds a request to a pool.
func (a *availability) count(p pool, c histories.Span) {
	r := a.pools[p]
	if r == nil {
		r = &refusals{first: c.End, errors: map[string]bool{}}
		a.pools[p], a.order = r, append(a.order, p)
	}
	r.all++
	if c.Outcome == histories.OK || c.Outcome == histories.Fail && (slices.Contains(a.o.Answers, a.h.Error(c.End)) || slices.Contains(a.o.Services[p.service].Answers, a.h.Error(c.End))) {
		return
	}
	if r.refused++; r.refused == 1 {
		r.first = c.End
	}
	if c.Outcome == histories.Info {
		r.unanswered++
	}
	r.first, r.last = min(r.first, c.End), max(r.last, c.End)
	r.errors[a.h.Error(c.End)] = true
}

// judge reports each node that refused too many requests. Of several pools with the same
// operation of one node, it reports the one with the most refusals.
func (a *availability) judge() {
	served := map[string]bool{} // operations that succeeded at all: others are too slow for this cluster, or unknown to it
	for c := range a.h.Spans() {
		if c.Outcome == histories.OK {
			served[a.h.F(c.Begin)] = true
		}
	}
	requests, worst := 0, map[pool]pool{}
	var order []pool
	for _, p := range a.order {
		r, of := a.pools[p], p
		if p.away != others {
			requests += r.all
		}
		brief := r.refused < refusedMin || a.h.Time(r.last) < a.h.Time(r.first).Add(patience) // one lost message can cause that
		if !served[p.f] || a.slow(p) || a.usual(p) || brief || float64(r.refused) < refusedShare*float64(r.all) {
			continue
		}
		of.away = ""
		if w, known := worst[of]; !known {
			worst[of], order = p, append(order, of)
		} else if r.refused > a.pools[w].refused {
			worst[of] = p
		}
	}
	reported := map[int]bool{}
	for _, of := range order {
		a.report(worst[of])
		reported[of.node] = true
	}
	a.silence.judge(a, reported)
	if requests > 0 {
		if slices.ContainsFunc(a.contact.Faults, func(v timeline.Fault) bool { return v.Verified }) {
			a.Looked("availability during faults")
		} else {
			a.Looked("availability without faults")
		}
		a.Stats["requests"] = requests
	} else if len(a.o.Services) > 0 {
		a.Skipped("availability during faults: the run has no request that a node certainly had to serve (for example, a starting node need not serve any)")
	}
}

// slow reports whether most operations of the pool's kind time out at its node even while all
// nodes are in contact.
func (a *availability) slow(p pool) bool {
	p.away = ""
	r := a.pools[p]
	return r != nil && float64(r.unanswered) >= refusedShare*float64(r.all)
}

// usual reports whether the pool's node refuses many operations of this kind even while all
// nodes are in contact, for example because links are slow. Then more refusals while others
// are away prove nothing.
func (a *availability) usual(p pool) bool {
	r := a.pools[p]
	p.away = ""
	u := a.pools[p]
	return u != nil && u != r && usualTimes*u.refused*r.all > r.refused*u.all
}

// report adds the anomaly for a pool.
func (a *availability) report(p pool) {
	r, while := a.pools[p], "no other node was out of contact"
	switch {
	case strings.Contains(p.away, ",") || p.away == others || p.away == bridged:
		while = p.away + " were out of contact"
	case p.away != "":
		while = p.away + " was out of contact"
	}
	errors := strings.Join(slices.Sorted(maps.Keys(r.errors)), ", ")
	involved := nodename.Mentioned(a.nodes, errors)
	if p.away != others && p.away != bridged {
		involved = append(involved, strings.Split(p.away, ", ")...)
	}
	a.With(fact.Nodes.Are(involved...)).
		Addf("unavailable", []int{r.first, r.last}, "op %d to op %d: %s refused %d of %d %s operations (%.0f %%: %s) while %s. The cluster must serve %s",
			r.first, r.last, a.nodes[p.node], r.refused, r.all, p.f, 100*float64(r.refused)/float64(r.all), errors, while, a.o.Services[p.service].Doc)
}
