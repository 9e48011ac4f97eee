package partition

import (
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/option"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/histories/recordreader"
)

// MovementOptions describe how data are divided, and how much of them may move.
type MovementOptions struct {
	// Scheme is how keys are assigned to nodes:
	//
	//	ring   consistent hashing; the empty string means the same
	//	hash   by the remainder of the key's hash
	//	range  ranges of keys
	Scheme string `json:"scheme,omitempty"`
	// Excess limits the data that move when a node joins or leaves, as a multiple of the
	// data that must move. That is 1/N of all data if one of N nodes joins or leaves.
	// With 0, there is no such limit.
	Excess float64 `json:"excess,omitempty"`
	// VNodes is the number of virtual nodes that each node has on the ring. Only the
	// value 1 makes a difference: a node's share of the ring can then have any size, and
	// Excess is ignored.
	VNodes int `json:"vnodes,omitempty"`
}

// Movement returns the checker of how much data moves when the shard map changes, which
// assigns the data to nodes. Nodes record each map as described at Check. Data may move
// only to nodes that joined or from nodes that left. That is the promise of consistent
// hashing (Karger, Lehman, Leighton, Panigrahy, Levine and Lewin, "Consistent hashing and
// random trees", STOC 1997).
//
//   - On a ring, a joining node takes data only from its successor, and a leaving node hands
//     its data to its successor. If no node joins or leaves, nothing moves.
//   - With the other schemes, one range or shard may also move if no node joins or leaves, as an
//     administrator can request it.
//   - With hash modulo the number of shards, nearly all data may move if that number changes. If
//     one node joined or left, the limit is the share (N-1)/N, where N is the number of nodes
//     with that node.
//
// The checker estimates the amount of data. On a ring, it is proportional to the number
// of hashes. With ranges of keys, it is the number of keys that operations used.
func Movement(o MovementOptions) checker.Checker {
	return checker.Func(func(_ context.Context, h histories.History) checker.Result {
		m := movement{Findings: checker.Find(declareMovement()), o: o}
		if err := option.OneOf("scheme", o.Scheme, []string{"", "ring", "hash", "range"}); err != nil {
			return m.Unknown(err)
		}
		if err := m.read(h); err != nil {
			return m.Unknown(err)
		}
		m.judge()
		return m.Result()
	})
}

func declareMovement() checker.Declaration {
	return checker.Declaration{
		Name:    "movement",
		Doc:     "when nodes join or leave, only their data move, and not much more than necessary",
		Kinds:   kinds.Names("movement"),
		Looks:   "data that move when nodes join or leave",
		Records: true,
		Fields:  []string{"at"},
		New:     checker.Bind(Movement),
		Options: map[string]string{
			"scheme": "how data are divided: ring (default), hash or range",
			"excess": "limit of the data that move when a node joins or leaves, as a multiple of the necessary amount",
			"vnodes": "virtual nodes of each node on the ring; with 1, excess is ignored",
		},
		Example: "--option scheme=ring --option vnodes=64 --option excess=1.5",
	}
}

type movement struct {
	*checker.Findings
	shardMaps
	o         MovementOptions
	positions []uint64 // positions of operations, ascending; only if ranges of keys are divided
}

// ring reports whether data are divided by consistent hashing.
func (m *movement) ring() bool { return m.o.Scheme == "" || m.o.Scheme == "ring" }

// read reads the shard maps that nodes recorded, which assign the data to nodes. If nodes
// own ranges of keys, it also reads which keys operations used. They show how much data a
// range has.
func (m *movement) read(h histories.History) error {
	in := recordreader.New(h)
	for i := range h.Len() {
		client, f := h.Process(i).Client(), h.F(i)
		if f == "map" && m.nodes.Of(h.Process(i)) != number.NotNode {
			if err := m.shardMaps.read(h, i); err != nil {
				return err
			}
		}
		if m.o.Scheme != "range" || !client && f != "serve" {
			continue
		}
		raw := h.Ext(i, "at")
		if !client {
			served, _ := recordreader.As[record.ShardServe](in, i) // only the position counts, which is checked below
			raw = served.At
		}
		if at, ok := parsePosition(raw); ok && !jsontext.Null(raw) {
			m.positions = append(m.positions, at)
		} else {
			records.Incomparable(m.Findings, i, "position", raw, "a whole number")
		}
	}
	slices.Sort(m.positions)
	m.positions = slices.Compact(m.positions)
	return nil
}

// judge compares each shard map that a node recorded with the one before it. It reports
// data that moved to another node without need.
func (m *movement) judge() {
	if len(m.all) == 0 {
		m.Vacuous("no node recorded a map")
		return
	}
	m.Table = [][]string{{"epoch", "nodes", "moved", "least", "between others"}}
	var moved, least, most, others float64
	changes, joins, leaves := 0, 0, 0
	for k := 1; k < len(m.all); k++ {
		t := transfer{before: &m.all[k-1], after: &m.all[k]}
		t.joined, t.left = without(t.after.nodes, t.before.nodes), without(t.before.nodes, t.after.nodes)
		if !m.compare(&t) {
			m.Skipped(fmt.Sprintf("data moved by op %d: its map or the one before has holes or overlaps, or only one of them has ranges", t.after.by))
			continue
		}
		if len(t.moves) == 0 && len(t.joined)+len(t.left) == 0 {
			continue
		}
		share, foreign := m.foreignMoves(&t)
		m.tooMuch(&t, share, foreign)
		changes++
		joins, leaves = joins+len(t.joined), leaves+len(t.left)
		moved, least, most = moved+share, least+t.leastShare(), max(most, share)
		between := percent(foreign)
		if others += foreign; t.rehashed {
			between, others = "", math.NaN() // too many pieces moved to tell
		}
		epoch := ""
		if t.after.epoch >= 0 {
			epoch = fmt.Sprint(t.after.epoch)
		}
		m.Table = append(m.Table, []string{epoch, fmt.Sprintf("%d → %d", len(t.before.nodes), len(t.after.nodes)), percent(share), percent(t.leastShare()), between})
	}
	m.Stats["changes"], m.Stats["joins"], m.Stats["leaves"] = changes, joins, leaves
	m.Stats["positions-per-node"] = spreadOf(m.shares(m.latest()))
	if changes == 0 {
		m.Table = nil
		m.Skipped("data that move when nodes join or leave: the map did not change")
		return
	}
	if m.o.VNodes == 1 {
		m.Skipped("excess of moved data: with one virtual node each, shares of the ring can have any size")
	} else if m.o.Excess == 0 {
		m.Skipped("excess of moved data: no limit is declared")
	}
	if m.ring() && len(m.latest().order) == 0 {
		m.Skipped("data that move between nodes that are no neighbours on the ring: the maps have no ranges")
	}
	m.Stats["moved"], m.Stats["least"], m.Stats["moved-most"] = digits(moved/float64(changes)), digits(least/float64(changes)), digits(most)
	if !math.IsNaN(others) {
		m.Stats["between-others"] = digits(others / float64(changes))
	}
}

func percent(share float64) string { return fmt.Sprintf("%.1f%%", 100*share) }

// foreignMoves reports data that moved to another node without a reason, when one shard
// map replaced another. The reason is a node that joined or left. Without one, a single
// move is allowed, except on a ring. On a ring, the two nodes must also be neighbours.
// Only the first such move is reported. moved is the share of all data that moved.
// foreign is the part of it that moved between nodes that had neither joined nor left.
func (m *movement) foreignMoves(t *transfer) (moved, foreign float64) {
	if t.rehashed {
		return t.moved, 0
	}
	free := len(t.joined)+len(t.left) == 0 && !m.ring()
	said := false
	for k, v := range t.moves {
		moved += v.share
		why, neighbour := "", ""
		switch joined, left := slices.Contains(t.joined, v.to), slices.Contains(t.left, v.from); {
		case joined && left, free && k == 0:
		case joined || left:
			if next := t.neighbour(v, joined); m.ring() && v.shard == "" && next != v.from && next != v.to {
				neighbour = m.nodes.Names[next]
				why = "The next node on the ring is " + neighbour
			}
		default:
			foreign += v.share
			if why = "Neither had joined or left"; free {
				why = "It also moved another part, and no node had joined or left"
			}
		}
		if why != "" && !said {
			said = true
			m.With(fact.Nodes.Are(m.nodes.Names[v.from], m.nodes.Names[v.to], neighbour)).With(fact.Shards.Are(v.shard)).
				Addf("foreign-movement", []int{t.before.by, t.after.by}, "op %d: the map moved %v from %s to %s. %s",
					t.after.by, v, m.nodes.Names[v.from], m.nodes.Names[v.to], why)
		}
	}
	return moved, foreign
}

// tooMuch reports a change t of the shard map that moved more data than its joining and
// leaving nodes justify. moved and foreign are the results of foreignMoves.
func (m *movement) tooMuch(t *transfer, moved, foreign float64) {
	came := len(t.joined) + len(t.left)
	limit, why := 0.0, ""
	switch {
	case came == 0:
		return
	case t.rehashed:
		if came > 1 {
			return
		}
		n := float64(max(len(t.before.nodes), len(t.after.nodes)))
		limit, why = (n-1)/n, "the share that moves if keys are assigned by hash modulo the number of nodes"
	case m.o.Excess > 0 && m.o.VNodes != 1:
		limit, why = m.o.Excess*t.leastShare(), fmt.Sprintf("%g times the necessary share", m.o.Excess)
	default:
		if foreign > moved-foreign+1e-9 {
			m.Addf("moved-too-much", []int{t.before.by, t.after.by}, "op %d: the map moved %s of the data, more than half of it between nodes that had neither joined nor left",
				t.after.by, percent(moved))
		}
		return
	}
	if t.samples > 0 { // tolerate three standard deviations of the estimate
		p := min(limit, 1)
		limit += 3 * math.Sqrt(p*(1-p)/float64(t.samples))
	}
	if moved > limit+1e-9 {
		m.Addf("moved-too-much", []int{t.before.by, t.after.by}, "op %d: the map moved %s of the data. The limit is %s, %s", t.after.by, percent(moved), percent(limit), why)
	}
}
