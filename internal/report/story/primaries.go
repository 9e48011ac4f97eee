package story

import (
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/histories/timeline"
	"github.com/torture-harness/torture/system"
)

// This file finds periods with several primaries in the answers that clients got. Roles cannot show such a period, since
// many systems forward writes to their leader.

const (
	// standbyMin is the least time for which a standby refuses writes. A node that forwards them may refuse some at its start.
	standbyMin = time.Second
	// tenureMin is the least number of writes in a tenure. The leader of some shards refuses a write sooner.
	tenureMin = 16
	// turnsMin is the least number of times in a row that two primaries take turns. A failover has one turn, and a failback another.
	turnsMin = 4
)

// A tenure is a series of writes that one node has acknowledged, without refusing one in between.
type tenure struct {
	node     string
	acks     []int
	resigned bool // a refusal has ended it
}

func (t tenure) last() int { return t.acks[len(t.acks)-1] }

// writeAnswers returns the completions of the clients' writes.
func (c *cluster) writeAnswers() (answers []int) {
	for i := range c.h.Len() {
		if c.h.Process(i).Client() && c.h.Type(i) != histories.Invoke && !generators.ReadOnly(generators.Op{F: c.h.F(i), Value: c.h.Value(c.begin(i))}) {
			answers = append(answers, i)
		}
	}
	return answers
}

func (c *cluster) redirects(i int) bool {
	return c.h.Type(i) == histories.Fail && c.h.Error(i) == string(system.NotLeader)
}

// tenures returns the tenures in the order of their beginnings.
func (c *cluster) tenures(answers []int) (all []*tenure) {
	current := map[string]*tenure{}
	for _, i := range answers {
		switch node := c.node(i); {
		case c.h.Type(i) == histories.OK:
			if current[node] == nil {
				current[node] = &tenure{node: node}
				all = append(all, current[node])
			}
			current[node].acks = append(current[node].acks, i)
		case c.redirects(i) && current[node] != nil:
			current[node].resigned, current[node] = true, nil
		}
	}
	return slices.DeleteFunc(all, func(t *tenure) bool { return len(t.acks) < tenureMin })
}

// soleRule returns the first node that acknowledges a write among the answers, and then its standbys. These refuse writes
// while no fault is in force, before a second node acknowledges one.
func (c *cluster) soleRule(answers iter.Seq2[int, int]) (nodes []string) {
	refusing, disturbed := map[string]int{}, c.line.Disturbed()
	for _, i := range answers {
		switch node, acknowledged := c.node(i), c.h.Type(i) == histories.OK; {
		case acknowledged && nodes == nil:
			nodes = []string{node}
		case acknowledged && node != nodes[0]:
			return nodes
		case nodes == nil || !c.redirects(i) || disturbed.Contains(i) || slices.Contains(nodes, node):
		case refusing[node] == 0:
			refusing[node] = i
		case c.between(refusing[node], i).Abs() >= standbyMin:
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// turns returns the period in which two nodes took turns in acknowledging writes. ok is false if they did not.
func (c *cluster) turns(answers []int, older, newer *tenure) (p timeline.Period[int], ok bool) {
	p.To = min(older.last(), newer.last())
	start, _ := slices.BinarySearch(answers, newer.acks[0])
	turns, previous := 0, ""
	for _, i := range answers[start:] {
		switch node := c.node(i); {
		case i > p.To:
			return p, ok
		case c.begin(i) < newer.acks[0] || node != older.node && node != newer.node: // a deposed primary may still answer older requests
		case c.h.Type(i) != histories.OK:
			turns, previous = 0, ""
		case node != previous:
			if p.From == 0 && node == older.node { // it may have been paused until now
				p.From = i
			}
			ok, turns, previous = ok || turns == turnsMin, turns+1, node
		}
	}
	return p, ok
}

// A split is a period with several primaries.
type split struct {
	timeline.Period[int]
	rivals   []*tenure // beginning with the old primary
	evidence string    // says why the system should have only one
}

// splits returns each period in which two nodes acknowledged writes, although the start or the end of the run shows that only one should.
//
// A node that forwards writes may be slow to start, or get stuck in the end. So the start suffices only if a fault precedes the period, or a
// refusal ends it. The end suffices only if the writes of the deposed node alone are missing.
func (s *scene) splits() (all []split) {
	answers := s.writeAnswers()
	tenures, atStart, atEnd := s.tenures(answers), s.soleRule(slices.All(answers)), s.soleRule(slices.Backward(answers))
	for n, b := range tenures {
		for _, a := range tenures[:n] {
			among := func(nodes []string) bool { return slices.Contains(nodes, a.node) && slices.Contains(nodes, b.node) }
			found := split{rivals: []*tenure{a, b}}
			switch {
			case among(atStart) && (a.resigned || b.resigned || s.line.Disturbed().Overlaps(0, b.acks[0])):
				found.evidence = "At the start of the run, only " + clip(atStart[0], 40)
			case among(atEnd) && s.harm.Writer != atEnd[0] && (s.harm.Writer == a.node || s.harm.Writer == b.node):
				if found.evidence = "At the end of the run, only " + clip(atEnd[0], 40); s.harm.Writer == b.node {
					slices.Reverse(found.rivals)
				}
			default:
				continue
			}
			if p, ok := s.turns(answers, a, b); ok && p.From <= s.last {
				found.Period = p
				all = append(all, found)
			}
		}
	}
	return all
}

// primaries returns sentences about the first split that reaches into the anomaly, or else about the last before it. It returns "" if there is none.
func (s *scene) primaries() string {
	if !s.onlyClients() || !s.timed() {
		return ""
	}
	var told split
	for _, next := range s.splits() {
		switch {
		case told.rivals == nil || told.To < min(s.first, next.From):
			told = next
		case told.Overlaps(next.From, next.To) && !slices.Contains(told.rivals, next.rivals[1]):
			told.rivals = append(told.rivals, next.rivals[1])
		}
	}
	if told.rivals == nil {
		return ""
	}
	var shares []string
	for n, t := range told.rivals {
		count := len(slices.DeleteFunc(slices.Clone(t.acks), func(i int) bool { return !told.Contains(i) }))
		shares = append(shares, optional(n == 0, "the old primary ")+s.mention(t.node, role{})+" acknowledged "+plural.Count(count, "write"))
	}
	return fmt.Sprintf("The system had %d primaries between %s and %s: %s. %s accepted writes, and other nodes answered not-leader",
		len(told.rivals), s.time(told.From), s.time(told.To), list(shares), told.evidence)
}
