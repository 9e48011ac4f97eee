// Package cast has the parts of a run that an explanation is about, for the drawing below it.
package cast

// A Scene is the calls, records and faults that take part in an anomaly.
type Scene struct {
	Actors map[int]string // for each op of the anomaly: its node, in its role at that time; "" without a node
	Nodes  []string       // that take part
	Faults []Fault        // those that the explanation tells, in the order of time
}

// A Fault is a fault, or an outage of nodes.
type Fault struct {
	Kind     string
	From, To int      // the ops between which it may have had an effect; To may be histories.Never
	Nodes    []string // its victims
	Effect   string   // a clause without times, such as "n1 was cut off from n2 and n3"
}
