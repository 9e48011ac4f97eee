package compose

// A reason explains the kind of a service. Code asks its basis, and only users read its text.
type reason struct {
	basis basis
	text  string
}

// A basis is the sort of evidence for the kind of a service.
type basis int

const (
	onOtherSigns basis = iota // no later decision depends on the evidence
	onTreatFlag
	onTreatKey
	onNoPort    // the user has stated that the service has no port
	onNodeKeys  // x-torture has keys that only a node can have
	onLookalike // the service has a product's image or name, but not its data or its server
	onBalancer  // the command, image or name is that of a balancer
)

// Reasons for a kind that the user has stated.
var (
	byTreatFlag = reason{onTreatFlag, "--treat"}
	byTreatKey  = reason{onTreatKey, "x-torture.treat"}
	hasNoPort   = reason{onNoPort, "it has no port"}
	byNodeKeys  = reason{basis: onNodeKeys}
)

// because returns a reason on which no later decision depends.
func because(text string) reason { return reason{text: text} }

// resembles returns the reason for a bystander of a sort, as bystanderIn names it. sign begins the text.
func resembles(sign, sort string) reason {
	if sort == balancer {
		return reason{onBalancer, sign + " " + sort}
	}
	return because(sign + " " + sort)
}

// namesKind reports whether the user has named the kind itself.
func (r reason) namesKind() bool { return r.basis == onTreatFlag || r.basis == onTreatKey }
