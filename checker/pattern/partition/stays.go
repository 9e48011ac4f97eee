package partition

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

const (
	// settling is the time after a fault or a change of owners in which requests may fail. A
	// request that was lost may block others until its client has given up.
	settling = 2500 * time.Millisecond
	// instant is the greatest time between the records release and own of an owner that keeps
	// a shard.
	instant = time.Millisecond
)

// staying is a request for a key that stayed at its owner, or one that an owner has served.
type staying struct {
	histories.Span
	owner string
}

// staying returns the requests that owners have served and those that they had to serve, in the
// order of their completions.
func (p *check) staying() (all []staying) {
	at, kinds := p.positions()
	stays := map[uint64][]stay{}
	nodes := slices.Clone(p.nodes.Names)
	for i := range p.h.Len() {
		if n := p.h.Node(i); n != "" && !slices.Contains(nodes, n) {
			nodes = append(nodes, n) // a router has no records
		}
	}
	state := p.line.Contact(nodes)
	for c := range p.h.Spans() {
		position, known := at[string(p.h.Key(c.Begin))]
		if !known || !kinds[p.h.F(c.Begin)] || c.End == histories.Never || p.h.Final(c.Begin) ||
			c.Outcome == histories.Info && p.h.Time(c.End) < p.h.Time(c.Begin).Add(patience) {
			continue
		}
		if by := display.Name(string(p.h.Ext(c.End, "by"))); c.Outcome == histories.OK && by != "" {
			all = append(all, staying{c, by})
			continue
		}
		if _, known := stays[position]; !known {
			stays[position] = p.staysOf(position)
		}
		i := slices.IndexFunc(stays[position], func(s stay) bool {
			return s.from < c.Begin && c.End < s.to && p.h.Clock(s.from).Add(settling) <= p.h.Clock(c.Begin)
		})
		if i < 0 {
			continue
		}
		owner, keeper, asked := int(stays[position][i].node), p.keeper(c.Begin), slices.Index(nodes, p.h.Node(c.Begin))
		if keeper >= 0 && asked >= 0 && state.Steady(c, settling, asked, owner, keeper) && state.Steady(c, settling, owner, keeper) {
			all = append(all, staying{c, nodes[owner]})
		}
	}
	slices.SortStableFunc(all, func(a, b staying) int { return cmp.Compare(a.End, b.End) })
	return all
}

// positions returns the position of each key that an answer shows, and the operations with
// such answers.
func (p *check) positions() (at map[string]uint64, kinds map[string]bool) {
	at, kinds = map[string]uint64{}, map[string]bool{}
	for i := range p.h.Len() {
		if !p.h.Process(i).Client() || p.h.Type(i) != histories.OK {
			continue
		}
		if raw := p.h.Ext(i, "at"); !jsontext.Null(raw) && !jsontext.Null(p.h.Key(i)) {
			if position, ok := parsePosition(raw); ok {
				at[string(p.h.Key(i))], kinds[p.h.F(i)] = position, true
			}
		}
	}
	return at, kinds
}

// A stay is the time in which a node owned a key without a break, and no map gave the key to
// another node.
type stay struct {
	node     int32
	from, to int // indices of ops
}

// staysOf returns the stays of the key at a position, ascending. An owner that keeps a shard
// in a new map releases it, and owns it again at once.
func (p *check) staysOf(position uint64) (all []stay) {
	var last ownership // the one before
	for _, c := range p.ownerships {
		if !c.known || !c.has(position) {
			continue
		}
		s := stay{c.node, c.from, c.to}
		for _, m := range p.all {
			if m.epoch > c.epoch && m.ownerOf(servedOp{at: position, located: true}) != c.node {
				s.to = min(s.to, m.by) // from then on, the key is about to move
			}
		}
		if n := len(all) - 1; n >= 0 && last.node == c.node && all[n].to == last.to && last.to < c.from && p.h.Clock(c.from) <= p.h.Clock(last.to).Add(instant) {
			all[n].to = s.to
		} else {
			all = append(all, s)
		}
		last = c
	}
	return all
}

// keeper returns the node that recorded the last map before op i, or number.NotNode. Other
// nodes learn the map from it, for example after a restart.
func (p *check) keeper(i int) int {
	k := sort.Search(len(p.all), func(k int) bool { return p.all[k].by >= i })
	if k == 0 {
		return number.NotNode
	}
	return int(p.nodes.Of(p.h.Process(p.all[k-1].by)))
}
