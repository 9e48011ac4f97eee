package cluster

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/ansi"
	"github.com/torture-harness/torture/nemesis"
)

const (
	// leaderSoon is the pause between two probes for the leader in a run whose faults await a new one.
	leaderSoon = 25 * time.Millisecond
	// lineEvery is the time in which a node's matching lines count as one event. It keeps a pattern
	// that matches every line from flooding the history.
	lineEvery = 50 * time.Millisecond
)

// awaitsLeaders reports whether faults fall on new leaders.
func (cl *Cluster) awaitsLeaders() bool {
	return slices.ContainsFunc(cl.Config.Triggers, func(t nemesis.Trigger) bool { return t.On == nemesis.OnLeader })
}

// announce records an event of a trigger at a node, unless the cluster is still starting. after is the
// Lamport time of the event's cause, or 0.
func (cl *Cluster) announce(node string, event histories.Trigger, after uint64) {
	if cl.began.Load() != 0 {
		cl.Out.Put(histories.Op{Process: histories.World, Type: histories.Info, F: histories.TriggerRecord, Node: node, Value: histories.Encode(event)}, after)
	}
}

// announceLeader records that a node has become a new leader, if faults await that.
func (cl *Cluster) announceLeader(node string, after uint64) {
	if cl.awaitsLeaders() {
		cl.announce(node, histories.Trigger{On: nemesis.OnLeader}, after)
	}
}

// A lineWatch follows the log of one node for one trigger.
type lineWatch struct {
	trigger string
	pattern *regexp.Regexp
	last    time.Time // of the last event
}

// newLineWatches returns a watch for each trigger on the log. The patterns have been validated.
func newLineWatches(triggers []nemesis.Trigger) (all []*lineWatch) {
	for _, t := range triggers {
		if t.On == nemesis.OnLog {
			all = append(all, &lineWatch{trigger: t.String(), pattern: regexp.MustCompile(t.Pattern)})
		}
	}
	return all
}

// see records an event if a line of m's log matches.
func (l *lineWatch) see(m *Member, line []byte) {
	if time.Since(l.last) < lineEvery {
		return
	}
	if line = ansi.Strip(line); l.pattern.Match(line) {
		l.last = time.Now()
		text := strings.ToValidUTF8(string(line[:min(len(line), loggedTextMax)]), "?")
		m.cl.announce(m.Name, histories.Trigger{On: l.trigger, Line: text}, 0)
	}
}
