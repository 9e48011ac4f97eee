package tcpfault

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// A Toll counts the system's connections that a fault has broken between a caller and a server.
type Toll struct {
	Caller string `json:"caller"`
	Server string `json:"server"`
	Count  int64  `json:"count"`
	// Ago says how long ago each of the first timesMax connections first lost data, in ns. The agent's clock is not that of the run.
	Ago []time.Duration `json:"ago"`
}

// timesMax limits Toll.Ago, which becomes part of the history.
const timesMax = 100

// A tally is a Toll in the making.
type tally struct {
	count int64
	times []time.Time
}

// Tolls returns the tolls of a fault, sorted by caller and server. A silent connection counts once it has lost data.
func (t *Tracker) Tolls(fault string) (all []Toll) {
	t.mu.Lock()
	defer t.mu.Unlock()
	tallies := t.tolls[fault]
	byNames := func(a, b [2]string) int { return cmp.Or(cmp.Compare(a[0], b[0]), cmp.Compare(a[1], b[1])) }
	for _, link := range slices.SortedFunc(maps.Keys(tallies), byNames) {
		toll := Toll{Caller: link[0], Server: link[1], Count: tallies[link].count}
		for _, at := range tallies[link].times {
			toll.Ago = append(toll.Ago, time.Since(at))
		}
		all = append(all, toll)
	}
	return all
}

// count adds the broken connection c to the toll of its fault, unless it is there already.
func (t *Tracker) count(c *connection) {
	if c.counted || c.probe {
		return
	}
	c.counted = true
	link := [2]string{t.node.Name, c.peer}
	if c.accepted {
		link = [2]string{c.peer, t.node.Name}
	}
	if t.tolls[c.brokenBy] == nil {
		t.tolls[c.brokenBy] = map[[2]string]*tally{}
	}
	sum := cmp.Or(t.tolls[c.brokenBy][link], new(tally))
	t.tolls[c.brokenBy][link] = sum
	sum.count++
	if len(sum.times) < timesMax {
		sum.times = append(sum.times, time.Now())
	}
}
