package health

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/option"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/corruption"
	"github.com/torture-harness/torture/internal/histories/replica"
)

// ReplicasOptions says which nodes are probed, and how long they may lag.
type ReplicasOptions struct {
	// Nodes must answer the probe. Other nodes are judged too, if the history has samples of them.
	Nodes []string `json:"nodes,omitempty"`
	// Patience is the time to catch up, from the first final sample on. 0 stands for 50 s.
	Patience time.Duration `json:"patience,omitempty"`
}

// UnmarshalJSON accepts the field patience as a number of nanoseconds or as text such as "5s".
func (o *ReplicasOptions) UnmarshalJSON(b []byte) error {
	type plain ReplicasOptions
	return option.Decode(b, (*plain)(o))
}

// Replicas returns the checker of the positions and digests that a real system's nodes report. Replicas
// must have the same digest at the same position, and each must catch up at the end of the run.
// docs/reference/recovery.md#replicas has the exceptions.
func Replicas(o ReplicasOptions) checker.Checker {
	patience := cmp.Or(o.Patience, 50*time.Second)
	return checker.Func(func(_ context.Context, h histories.History) checker.Result {
		r := replicas{checker.Find(declareReplicas()), replica.NewAccount(o.Nodes, patience), patience}
		damage := corruption.Read(h)
		for i := range h.Len() {
			if !h.Process(i).Client() {
				op := h.At(i)
				op.Index = i
				r.account.Add(op, damage.Damaged(op.Node, i))
			}
		}
		hindrance := r.account.Hindrance()
		for node := range damage {
			if damage.Damaged(node, h.Len()) {
				hindrance = "a node has a damaged file"
			}
		}
		r.judge(hindrance)
		return r.Result()
	})
}

func declareReplicas() checker.Declaration {
	return checker.Declaration{
		Name:    "replicas",
		Doc:     "probed replicas have equal digests at equal positions, and catch up",
		Kinds:   kinds.Names("replicas"),
		Timely:  []string{"replica-stuck"},
		Records: true,
		New:     checker.Bind(Replicas),
		Options: map[string]string{
			"nodes":    "the nodes that must answer the probe",
			"patience": `how long a replica may take to catch up; by default "50s"`,
		},
		Example: "--option patience=30s",
	}
}

type replicas struct {
	*checker.Findings
	account  *replica.Account
	patience time.Duration
}

// judge applies both rules. hindrance is the reason why no replica needs to catch up, or "".
func (r replicas) judge(hindrance string) {
	a := r.account
	r.Stats["samples"], r.Stats["comparisons"] = a.Samples, a.Comparisons
	if len(a.Nodes) == 0 {
		r.Vacuous("the history has no sample of a replica")
	}
	for _, n := range a.Nodes {
		if !n.Answered && (hindrance == "" || a.Samples == 0) {
			r.Vacuous(fmt.Sprintf("%s never answered the probe replica (%.200s): check its declaration", n.Name, cmp.Or(n.Error, "no sample")))
		}
	}
	switch {
	case len(a.Divergences) > 0:
		r.Looked("digests of replicas")
		r.Skipped("catch-up of replicas: they have diverged")
		for _, d := range a.Divergences {
			r.diverged(d)
		}
	case hindrance != "":
		r.describeDigests()
		r.Skipped("catch-up of replicas: " + hindrance)
	default:
		r.describeDigests()
		r.judgeCatchUp()
	}
}

// describeDigests lists the nodes whose digests were compared, and the others.
func (r replicas) describeDigests() {
	var compared, constant, others []string
	for _, n := range r.account.Nodes {
		switch {
		case n.ConstantDigest():
			constant = append(constant, n.Name)
		case n.Compared:
			compared = append(compared, n.Name)
		case n.Digests:
			others = append(others, n.Name)
		}
	}
	if compared != nil {
		r.claim(fmt.Sprintf("digests of %s (%s)", strings.Join(compared, ", "), plural.Count(r.account.Comparisons, "comparison")))
	}
	if constant != nil {
		r.Skipped("digests of " + strings.Join(constant, ", ") + ": they never changed, although the positions did")
	}
	if others != nil {
		r.Skipped("digests of " + strings.Join(others, ", ") + ": no other node had a digest to confirm them")
	}
}

// claim lists a property as checked, unless the probe's answers could be constants.
func (r replicas) claim(property string) {
	if r.account.Moved {
		r.Looked(property)
	} else {
		r.Skipped(property + ": no position ever changed")
	}
}

func (r replicas) judgeCatchUp() {
	a := r.account
	lags := a.Lags()
	var judged []string
	for _, n := range a.Nodes {
		own := slices.DeleteFunc(slices.Clone(lags), func(l replica.Lag) bool { return l.Behind.Node != n.Name })
		stuck := slices.IndexFunc(own, func(l replica.Lag) bool { return l.Stuck })
		caughtUp := len(own) == 0 && !slices.Contains(a.Silent(), n)
		skip := func(why string) { r.Skipped("catch-up of " + n.Name + ": " + why) }
		switch {
		case !n.Answered: // the run is vacuous
		case !slices.Contains(a.Members(), n):
			skip("its removal from the group may still take effect")
		case stuck >= 0:
			r.stuck(own[stuck])
			judged = append(judged, n.Name)
		case caughtUp && a.HasPeer(n):
			judged = append(judged, n.Name)
		case caughtUp:
			skip("no other node reports the same stream")
		case !a.Expired(n):
			skip("the run ended too soon")
		case n.Error != "":
			r.Undecided(fmt.Sprintf("%s did not answer the probe replica %v after the last request (%.200s)", n.Name, r.patience, n.Error))
		default:
			r.Undecided(fmt.Sprintf("%s was still catching up %v after the last request: raise --recovery", n.Name, r.patience))
		}
	}
	if judged != nil {
		r.claim("catch-up of " + strings.Join(judged, ", "))
	}
}

func (r replicas) diverged(d replica.Divergence) {
	ops := slices.Compact([]int{d.First.Op, d.Second.Op})
	if d.Agreed >= 0 {
		ops = slices.Insert(ops, 0, d.Agreed)
	}
	r.about(d.Second, d.First).Addf("replica-divergence", ops, "%s", contradiction(d.Second, d.First))
}

func (r replicas) stuck(l replica.Lag) {
	what := contradiction(l.Behind, l.Goal)
	if l.Behind.Position != l.Goal.Position {
		what = fmt.Sprintf("%s is at %s (op %d), but %s had reached %d (op %d)", l.Behind.Node, sampled(l.Behind).Place(), l.Behind.Op, l.Goal.Node, l.Goal.Position, l.Goal.Op)
	}
	ops := []int{min(l.Goal.Op, l.Behind.Op), max(l.Goal.Op, l.Behind.Op)}
	r.about(l.Behind, l.Goal).Addf("replica-stuck", ops, "%s; it had %v without faults or requests to catch up", what, r.patience)
}

// about states the two readings that show the next anomaly.
func (r replicas) about(a, b replica.Reading) *checker.Findings {
	return r.With(fact.Samples.Is([]fact.Sample{sampled(a), sampled(b)}))
}

func sampled(r replica.Reading) fact.Sample {
	return fact.Sample{Op: r.Op, Stream: r.Stream, Position: r.Position, Digest: r.Digest}
}

func contradiction(a, b replica.Reading) string {
	return fmt.Sprintf("%s has the digest %.80q at %s (op %d), but %s had %.80q there (op %d)", a.Node, a.Digest, sampled(a).Place(), a.Op, b.Node, b.Digest, b.Op)
}
