package shard

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/torture-harness/torture/checker/pattern/partition"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/timeline"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets"
)

// uses has the strengths and weaknesses of each kind of partitioning: range, hash and
// ring.
var uses = map[string][]targets.Use{
	"range": {
		{When: "keys that are read in order: a scan asks only the owners of its range", Measure: "scans"},
		{When: "but the owner of the most popular keys does most of the work", Measure: "balance"},
		{When: "but ranges must be split and moved before further owners can help", Measure: "more-owners"},
		{When: "but requests for a range wait while it moves", Measure: "rebalancing"},
	},
	"hash": {
		{When: "an even load on all owners, whichever keys are used", Measure: "balance"},
		{When: "but a scan asks every owner", Measure: "scans"},
		{When: "but nearly all keys move when an owner joins or leaves, unless there are many more partitions than owners", Measure: "movement"},
	},
	"ring": {
		{When: "owners that join and leave: only their own keys move", Measure: "movement"},
		{When: "a cluster that grows: a new owner relieves all others", Measure: "joining"},
		{When: "but each owner needs many points on the ring, otherwise the shares are uneven", Measure: "points"},
		{When: "but a scan asks every owner", Measure: "scans"},
	},
}

// measures has the series of runs that prove the strengths and weaknesses of each kind of
// partitioning: range, hash and ring.
var measures = map[string][]targets.Measure{
	"range": {
		balance("If some keys are more popular than others, or if keys are used in order, one owner does most of the work."),
		scans("A scan asks only the owners of its range, even if there are many others.", -0.2, 0.2),
		moreOwners,
		rebalancing("rebalancing", movedRanges()),
	},
	"hash": {
		balance(evenly), scans(everybody, 0.8, 1.2), modulo,
		rebalancing("--partitions", comingAndGoing("partitions", 0), comingAndGoing("partitions", 64)),
		joining("An owner that joins takes over its share of the work from all others.", "partitions", 0, 64, 512),
	},
	"ring": {
		balance(evenly), scans(everybody, 0.8, 1.2), clockwise, points,
		rebalancing("--vnodes", comingAndGoing("vnodes", 1), comingAndGoing("vnodes", 16)),
		joining("An owner that joins takes over its share of the work from all others, if it has enough points on the ring.", "vnodes", 1, 16, 64, 256),
	},
}

const (
	evenly    = "All owners do about the same amount of work, even if keys are used in order, unless a few keys are hot."
	everybody = "A scan asks every owner."
	uneven    = 1.5 // the load is uneven if the busiest owner does this many times the mean
)

// balance returns a measure: a series of runs that tests the given claim. It shows how
// evenly the owners share the work, for several distributions of keys.
func balance(claim string) targets.Measure {
	return targets.Measure{
		Name: "balance", Claim: claim, Against: "--keys",
		Runs: targets.Each(func(keys string) targets.Setup {
			return targets.Setup{Workload: "scan", Nodes: 6, Keys: keys, Rate: 400} // three owners for three ranges
		}, "uniform", "zipfian", "sequential"),
		Columns: []targets.Column{busiest, busy},
		Shows: func(t targets.Table) targets.Finding {
			all, moment := t.Of(busiest), t.Of(busy)
			return targets.Finding{
				Holds: all[0] < uneven && (moment[2] < uneven) == (claim == evenly),
				Says: fmt.Sprintf("the busiest of three owners does %v times the mean work with uniform keys, %v times with zipfian keys, and at any moment %v times with sequential keys",
					targets.Figure(all[0]), targets.Figure(all[1]), targets.Figure(moment[2])),
			}
		},
	}
}

// These table columns show the work of the busiest owner, as a multiple of the mean.
var (
	// busiest is a table column: the number of operations of the busiest owner, as a
	// multiple of the mean. It counts the whole run.
	busiest = targets.Column{Name: "busiest owner, × mean", Of: func(s targets.Sample) float64 { return most(s, servedBy(s)) }}
	// busy is a table column: the number of operations of the busiest owner, as a
	// multiple of the mean. It counts 60 successive operations at a time, and shows the
	// median. If clients use keys in order, one owner serves most of these operations.
	busy = targets.Column{Name: "at a time, × mean", Of: func(s targets.Sample) float64 {
		const few = 60
		var all []float64
		for some := range slices.Chunk(servedBy(s), few) {
			if len(some) == few {
				all = append(all, most(s, some))
			}
		}
		return targets.Quantile(all, 0.5)
	}}
)

// servedBy returns the owner that executed each operation on a single key, in the order
// of the operations.
func servedBy(s targets.Sample) (owners []string) {
	for c := range s.Calls("") {
		if by, ok, _ := histories.DecodeExt[string](s.At(c.End), "by"); ok && c.Outcome == histories.OK {
			owners = append(owners, by)
		}
	}
	return owners
}

// most returns how many operations the busiest owner served, as a multiple of the mean.
// The argument served lists the owner that served each operation.
func most(s targets.Sample, served []string) (share float64) {
	owners := s.Cast.Of("owner")
	for _, o := range owners {
		n := 0
		for _, by := range served {
			if by == o {
				n++
			}
		}
		share = max(share, float64(n)/float64(len(served)))
	}
	return share * float64(len(owners))
}

// scans returns a measure: a series of runs that tests the given claim. It counts the
// messages that a scan takes: two for each owner that it asks. The claim holds if n
// owners need about n^p messages, where p is between the arguments least and most.
func scans(claim string, least, most float64) targets.Measure {
	messages := targets.MessagesPer("scan")
	return targets.Measure{
		Name: "scans", Claim: claim, Against: "owners",
		Runs: targets.Each(func(n int) targets.Setup {
			return targets.Setup{Workload: "scan", Nodes: 3 + n, Rate: 500, Clients: 50, Reads: new(1.0)}
		}, 3, 6, 12),
		Columns: []targets.Column{messages, targets.Took("scan", 0.5)},
		Shows:   targets.Grows(messages, least, most),
	}
}

// movement returns a measure: a series of runs that tests the given claim. It shows how
// many keys move when one owner leaves or joins. In each run, five owners leave and
// return, one after the other.
//
// The runs differ in the value of one flag: the argument flag is its name, and values has
// its values. The results form a table with the given columns. The function shows decides
// from this table whether the claim holds.
func movement(claim, flag string, values []int, columns []targets.Column, shows func(targets.Table) targets.Finding) targets.Measure {
	return targets.Measure{
		Name: "movement", Claim: claim, Against: "--" + flag,
		Runs: targets.Each(func(n int) targets.Setup {
			return targets.Setup{Flags: map[string]string{flag: fmt.Sprint(n)}, Nodes: 8, For: 12 * time.Second, Strikes: absences()}
		}, values...),
		Columns: columns, Shows: shows,
	}
}

// similar reports whether a and b differ by less than a tenth of b.
func similar(a, b float64) bool { return math.Abs(a-b) < b/10 }

var modulo = movement("Nearly all keys move when one owner joins or leaves, unless there are more partitions than owners.", "partitions", []int{0, 10, 64, 512}, []targets.Column{moved, movedMost, must}, func(t targets.Table) targets.Finding {
	all, least := t.Of(moved), t.Of(must)
	last := len(all) - 1
	return targets.Finding{
		Holds: similar(all[0], 100-least[0]) && similar(all[last], least[last]),
		Says:  fmt.Sprintf("%v %% of all keys move if each of five owners has one partition, and %v %% with %s partitions; the possible minimum is %v %%", targets.Figure(all[0]), targets.Figure(all[last]), t.At[last], targets.Figure(least[last])),
	}
})

var clockwise = movement("When one of n owners joins or leaves, one key in n moves, and none between other owners.", "vnodes", []int{1, 16, 64, 256}, []targets.Column{moved, movedMost, movedElse, must}, func(t targets.Table) targets.Finding {
	all, most, foreign, least := t.Of(moved), t.Of(movedMost), slices.Max(t.Of(movedElse)), t.Of(must)
	last := len(all) - 1
	return targets.Finding{
		Holds: similar(all[0], least[0]) && similar(all[last], least[last]) && foreign == 0,
		Says: fmt.Sprintf("%v %% of all keys move, and %v %% between other owners; with %s point for each owner, up to %v %% move, and with %s points up to %v %%",
			targets.Figure(all[last]), targets.Figure(foreign), t.At[0], targets.Figure(most[0]), t.At[last], targets.Figure(most[last])),
	}
})

// moreOwners is a measure: a series of runs that tests a claim. It compares how evenly
// six owners share the work, before and after three ranges of keys are split.
var moreOwners = targets.Measure{
	Name: "more-owners", Claim: "Further owners have nothing to do until ranges are split and moved to them.", Against: "ranges",
	Runs:    []targets.Setup{{At: "3", Workload: "scan", Nodes: 9, Rate: 400}, splitRanges()},
	Columns: []targets.Column{busiest},
	Shows: func(t targets.Table) targets.Finding {
		most := t.Of(busiest)
		return targets.Finding{Holds: most[0] > uneven && most[1] < uneven, Says: fmt.Sprintf("the busiest of six owners does %v times the mean work with three ranges, and %v times with six", targets.Figure(most[0]), targets.Figure(most[1]))}
	},
}

// splitRanges returns a run in which an administrator splits all ranges before the
// measurement begins.
func splitRanges() targets.Setup {
	s := targets.Setup{At: "6", Workload: "scan", Nodes: 9, Rate: 400, For: 8 * time.Second}
	for i, owner := range []string{"n7", "n8", "n9"} {
		half := histories.Encode(change{Key: 1e6*uint64(i) + 5e5, To: node.ID(owner)})
		for k, f := range []string{"split", "move"} {
			s.Strikes = append(s.Strikes, targets.Strike{From: time.Duration(2*i+k) * 200 * time.Millisecond, To: s.For, Fault: nemesis.Fault{
				Kind: nemesis.Maintenance, Targets: []string{owner}, Params: nemesis.Params{F: f, Value: half},
			}})
		}
	}
	return s
}

// rebalancing returns a measure: a series of runs that tests what clients notice while keys move
// between owners. In the first run, no key moves.
func rebalancing(against string, moving ...targets.Setup) targets.Measure {
	slowest := targets.Took("", 1)
	return targets.Measure{
		Name: "rebalancing", Claim: "While keys move between owners, requests for them wait for a moment, but hardly any is refused.", Against: against,
		Runs:    append([]targets.Setup{loaded("nothing moves")}, moving...),
		Columns: []targets.Column{refused, targets.Took("", 0.5), targets.Took("", 0.99), slowest, targets.BytesPer("")},
		Shows: func(t targets.Table) targets.Finding {
			most, took, bytes := slices.Max(t.Of(refused)), t.Of(slowest), t.Of(targets.BytesPer(""))
			refusals := "no request is refused"
			if most != 0 {
				refusals = fmt.Sprintf("at most %v %% of requests are refused", targets.Figure(most))
			}
			return targets.Finding{
				Holds: most < 0.1 && slices.Max(took) < 1000,
				Says: fmt.Sprintf("%s; the slowest takes %v ms while keys move and %v ms otherwise, and nodes send up to %v times as many bytes",
					refusals, targets.Figure(slices.Max(took[1:])), targets.Figure(took[0]), targets.Figure(slices.Max(bytes[1:])/bytes[0])),
			}
		},
	}
}

// refused is a table column: the percentage of operations that fail or get no answer.
var refused = targets.Column{Name: "refused, %", Of: func(s targets.Sample) float64 { return 100 - targets.Answered("").Of(s) }}

// loaded returns the setup of a run with five owners and 1,000 keys.
func loaded(at string) targets.Setup {
	return targets.Setup{At: at, Nodes: 8, Keys: "uniform:1000", Rate: 500, Clients: 500, For: 12 * time.Second}
}

// comingAndGoing returns the setup of a run in which five owners leave and return, one after the
// other. The argument flag is the name of a flag, and n its value.
func comingAndGoing(flag string, n int) targets.Setup {
	s := loaded(fmt.Sprint(n))
	s.Flags, s.Strikes = map[string]string{flag: fmt.Sprint(n)}, absences()
	return s
}

// absences returns faults by which five owners leave and return, one after the other.
func absences() (all []targets.Strike) {
	for i, owner := range []string{"n4", "n5", "n6", "n7", "n8"} {
		from := time.Duration(1+2*i) * time.Second
		all = append(all, targets.Strike{From: from, To: from + time.Second, Fault: nemesis.Fault{Kind: nemesis.Membership, Targets: []string{owner}}})
	}
	return all
}

// movedRanges returns the setup of a run in which an administrator moves each of three ranges to
// another owner.
func movedRanges() targets.Setup {
	s := loaded("three ranges move")
	for i, owner := range []string{"n7", "n8", "n4"} {
		from := time.Duration(4+2*i) * time.Second
		s.Strikes = append(s.Strikes, targets.Strike{From: from, To: from + time.Second, Fault: nemesis.Fault{
			Kind: nemesis.Maintenance, Targets: []string{owner}, Params: nemesis.Params{F: "move", Value: histories.Encode(change{Key: 1e6 * uint64(i), To: node.ID(owner)})},
		}})
	}
	return s
}

// joining returns a measure: a series of runs that tests the given claim. It shows how much work
// a fifth owner takes over when it joins. The runs differ in the value of a flag.
func joining(claim, flag string, values ...int) targets.Measure {
	return targets.Measure{
		Name: "joining", Claim: claim, Against: "--" + flag,
		Runs: targets.Each(func(n int) targets.Setup {
			s := loaded("")
			s.Keys, s.Flags = "sequential:1000", map[string]string{flag: fmt.Sprint(n)} // each key is used as often
			s.Strikes = []targets.Strike{{From: 100 * time.Millisecond, To: 5 * time.Second, Fault: nemesis.Fault{Kind: nemesis.Membership, Targets: []string{joiner}}}}
			return s
		}, values...),
		Columns: []targets.Column{takenOver, relieved},
		Shows: func(t targets.Table) targets.Finding {
			work, one := t.Of(takenOver), t.Of(relieved)
			last := len(work) - 1
			return targets.Finding{
				Holds: math.Abs(work[last]-20) < 5 && one[last] < 50,
				Says: fmt.Sprintf("with --%s %s, the fifth owner takes over %v %% of the work, of which one other owner had %v %%; with %s, %v %% and %v %%",
					flag, t.At[0], targets.Figure(work[0]), targets.Figure(one[0]), t.At[last], targets.Figure(work[last]), targets.Figure(one[last])),
			}
		},
	}
}

// joiner is the owner that joins in the runs of the measure joining.
const joiner = "n8"

// These table columns show the work that an owner takes over when it joins.
var (
	// takenOver is a table column: the percentage of operations that the owner serves.
	takenOver = targets.Column{Name: "its work, %", Of: func(s targets.Sample) float64 {
		_, after := aroundJoin(s)
		return 100 * after[joiner]
	}}
	// relieved is a table column: the greatest part of this work that a single owner had before,
	// as a percentage.
	relieved = targets.Column{Name: "from one owner, %", Of: func(s targets.Sample) float64 {
		before, after := aroundJoin(s)
		most := 0.0
		for _, o := range s.Cast.Of("owner") {
			most = max(most, before[o]-after[o])
		}
		return 100 * most / after[joiner]
	}}
)

// aroundJoin returns each owner's share of the operations, before and after another one joins.
func aroundJoin(s targets.Sample) (before, after map[string]float64) {
	before, after = map[string]float64{}, map[string]float64{}
	joined, n, m := timeline.Of(s.History).Faults[0].Possibly.To, 0.0, 0.0
	for c := range s.Calls("") {
		by, ok, _ := histories.DecodeExt[string](s.At(c.End), "by")
		switch {
		case !ok || c.Outcome != histories.OK:
		case c.End < joined:
			before[by]++
			n++
		case c.Begin > joined:
			after[by]++
			m++
		}
	}
	for _, o := range s.Cast.Of("owner") {
		before[o], after[o] = before[o]/n, after[o]/m
	}
	return before, after
}

// points is a measure: a series of runs that tests a claim. It shows how evenly a ring
// divides the keys, depending on the number of points that each owner has on it.
var points = targets.Measure{
	Name: "points", Claim: "The more points each owner has on the ring, the more even are the owners' shares.", Against: "--vnodes",
	Runs: targets.Each(func(n int) targets.Setup {
		return targets.Setup{Flags: map[string]string{"vnodes": fmt.Sprint(n)}, Nodes: 8}
	}, 1, 16, 64, 256),
	Columns: []targets.Column{greatest},
	Shows: func(t targets.Table) targets.Finding {
		parts := t.Of(greatest)
		last := len(parts) - 1
		return targets.Finding{
			Holds: parts[0] > uneven && parts[last] < 1.2,
			Says:  fmt.Sprintf("the largest of five shares is %v times the mean with one point for each owner, and %v times with %s points", targets.Figure(parts[0]), targets.Figure(parts[last]), t.At[last]),
		}
	},
}

// movementStats holds statistics of the checker that verifies how much data moves between
// owners. The checker counts positions instead of keys. A position is the number that
// determines a key's shard: the key itself or its hash.
type movementStats struct {
	Moved float64 `json:"moved"` // mean share of the keys that move when the map of the shards changes
	Most  float64 `json:"moved-most"`
	Else  float64 `json:"between-others"`
	Least float64 `json:"least"`
	Parts struct {
		Most float64 `json:"max/mean"`
	} `json:"positions-per-node"`
}

// counted returns a table column with the given name. The function figure selects or
// computes its number from statistics of how much data moved between owners.
func counted(name string, figure func(movementStats) float64) targets.Column {
	return targets.Column{Name: name, Of: func(s targets.Sample) float64 {
		var m movementStats
		r := partition.Movement(partition.MovementOptions{}).Check(context.Background(), s.History)
		if json.Unmarshal(histories.Encode(r.Stats), &m) != nil {
			return math.NaN()
		}
		return figure(m)
	}}
}

var (
	moved     = counted("moved, %", func(m movementStats) float64 { return 100 * m.Moved })
	movedMost = counted("at most, %", func(m movementStats) float64 { return 100 * m.Most })
	movedElse = counted("between others, %", func(m movementStats) float64 { return 100 * m.Else })
	must      = counted("must move, %", func(m movementStats) float64 { return 100 * m.Least })
	greatest  = counted("greatest part, × mean", func(m movementStats) float64 { return m.Parts.Most })
)
