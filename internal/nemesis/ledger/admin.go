package ledger

import (
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
)

// Request returns the operation that the caller must send to node op.Node to carry out
// op, an administrative operation. That is op itself, and send is true.
//
// Only tests that set l.Sabotage get another result, to see whether the harness notices.
// If send is false, the caller must report success without sending anything.
func (l *Ledger) Request(op histories.Op) (sent histories.Op, send bool) {
	f, active := l.Find(nemesis.Cause(op))
	f.Params.Value = op.Value
	instead := l.instead(f)
	if len(instead) == 0 || l.Sabotage == Endless && !active {
		if f.Kind == nemesis.Membership { // the list of members shows that nothing happened
			l.Accept(op)
		}
		return op, false
	}
	op.Value = instead[0].Params.Value
	return op, true
}

// Accept records that op.Node has accepted op, an administrative operation.
func (l *Ledger) Accept(op histories.Op) {
	f, _ := l.Find(nemesis.Cause(op))
	l.accepted[f.Petition(op.F, op.Value)] = op.Node
}

// Accepted checks whether nodes have accepted the administrative operations that f
// requires: those of its injection, or those of its cure if inject is false. It returns
// one check for each victim. Check.Peer is the node that accepted the operation; it is
// empty if there is none.
//
// For faults of kind membership, the caller completes the check. It asks the node
// Check.Peer for the members of its group, and sets Check.Got and Check.OK. If the node
// that accepted the operation is down, Check.Peer is another node. The last three
// arguments serve to find it: see Contact.
func (l *Ledger) Accepted(f nemesis.Fault, inject bool, players []histories.Player, primary string, runs func(node string) bool) (checks []nemesis.Check) {
	want := "no member"
	if !inject {
		want = "member"
	}
	for _, victim := range f.Targets {
		if f.Kind == nemesis.Maintenance {
			f.Targets = []string{victim}
			checks = append(checks, f.Maintained(inject, l.accepted))
			continue
		}
		c := nemesis.Check{Node: victim, Peer: l.accepted[f.Petition("", histories.Encode(victim))], Want: want, Got: "nobody has granted it"}
		if c.Peer != "" && !runs(c.Peer) {
			c.Peer = Contact(players, primary, victim, runs)
		}
		checks = append(checks, c)
	}
	return checks
}

// Contact returns the node to ask whether victim belongs to the group. That is a running
// node that leads or, if there is none, any other running node. If only victim is left,
// Contact returns victim.
//
// The argument players has the current role of each node. The argument primary is the
// role of a node that leads, such as "leader".
func Contact(players []histories.Player, primary, victim string, runs func(node string) bool) string {
	contact := victim
	for _, p := range players {
		switch {
		case p.Node == victim || !runs(p.Node):
		case primary != "" && p.Plays == primary:
			return p.Node
		case contact == victim:
			contact = p.Node
		}
	}
	return contact
}
