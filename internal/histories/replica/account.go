package replica

import (
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
)

// A Reading is a state that a node has reported.
type Reading struct {
	State
	Node string
	Op   int // index of the sample's record
}

// contradicts reports whether two readings of one stream have different digests at the same position.
func (r Reading) contradicts(other Reading) bool {
	return r.Position == other.Position && r.Digest != other.Digest && r.Digest != "" && other.Digest != ""
}

// A Node has the samples of one node.
type Node struct {
	Name     string
	Answered bool   // some probe has succeeded
	Compared bool   // one of its digests has equalled that of another node at the same position
	Digests  bool   // some answer had a digest
	Error    string // of the latest final sample

	firstDigests      map[string]State // by stream
	advanced, changed bool             // a later state with a digest had another position, or another digest

	group      string
	asked      bool                 // it has a final sample
	askedAt    histories.Time       // the start of the latest one
	hasFinal   bool                 // a final probe has succeeded; if the system rewinds, the latest one
	progresses map[string]*progress // by stream, for those in the latest final answer
}

// ConstantDigest reports whether the node had digests at several positions, and none ever changed.
// Such a digest does not depend on the data.
func (n *Node) ConstantDigest() bool { return n.advanced && !n.changed }

func (n *Node) addDigest(s State) {
	first, seen := n.firstDigests[s.Stream]
	if !seen {
		first, n.firstDigests[s.Stream] = s, s
	}
	n.Digests, n.advanced, n.changed = true, n.advanced || s.Position != first.Position, n.changed || s.Digest != first.Digest
}

// An Account has all that the rules need of a history. It grows op by op.
type Account struct {
	Nodes       []*Node
	Samples     int
	Comparisons int          // readings whose digest has equalled that of another node
	Divergences []Divergence // the first one of each stream and pair of nodes
	Moved       bool         // some stream was seen at two positions

	patience time.Duration
	deadline histories.Time // the end of the time to catch up; set by the first final sample
	faults   faults
	origins  map[stream]uint64 // the first position seen
	readings map[place][]Reading
	agreed   map[pair]int // index of the latest record in which the pair agreed
	diverged map[pair]bool
}

// A stream identifies data that nodes replicate.
type stream struct{ group, name string }

// NewAccount returns an empty account of the named nodes. They have the time patience to catch up, from
// the first final sample on. Other nodes join the account with their first sample.
func NewAccount(nodes []string, patience time.Duration) *Account {
	a := &Account{
		patience: patience, origins: map[stream]uint64{},
		readings: map[place][]Reading{}, agreed: map[pair]int{}, diverged: map[pair]bool{},
	}
	for _, name := range nodes {
		a.node(name)
	}
	return a
}

func (a *Account) node(name string) *Node {
	i := slices.IndexFunc(a.Nodes, func(n *Node) bool { return n.Name == name })
	if i < 0 {
		i, a.Nodes = len(a.Nodes), append(a.Nodes, &Node{Name: name, firstDigests: map[string]State{}})
	}
	return a.Nodes[i]
}

// Add accounts for the next op of the history. damaged means that op.Node has a damaged file. Such a
// node may hold wrong data as long as it serves none, so its digests are not compared.
func (a *Account) Add(op histories.Op, damaged bool) {
	s, isSample := Of(op)
	if !isSample {
		a.faults.add(op)
		return
	}
	n := a.node(op.Node)
	n.group = s.Group
	if s.Final {
		a.addFinal(n, op, s)
	}
	if op.Error != "" {
		return
	}
	a.Samples++
	n.Answered = true
	for _, state := range s.States {
		in := stream{s.Group, state.Stream}
		if _, seen := a.origins[in]; !seen {
			a.origins[in] = state.Position
		}
		a.Moved = a.Moved || state.Position != a.origins[in]
		if state.Digest == "" {
			continue
		}
		n.addDigest(state)
		if binding := !s.Rewinds || s.Final; binding && !damaged {
			a.compare(in, Reading{state, n.Name, op.Index}, s.Rewinds)
		}
	}
}
