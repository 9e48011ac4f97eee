package docker

import (
	"slices"
	"time"

	"github.com/torture-harness/torture/docker/internal/volatile"
)

// An activity has the sites that a node reaches during a command, or during its start.
type activity struct {
	calls map[volatile.Site]int64 // in the latest execution that has reached the site
	own   map[volatile.Site]bool  // the load does not reach these
}

func (t *pointTurns) activity(name string) activity {
	if _, ok := t.activities[name]; !ok {
		t.activities[name] = activity{map[volatile.Site]int64{}, map[volatile.Site]bool{}}
	}
	return t.activities[name]
}

// learnMin is the time for which a node must have served before a command. Otherwise the sites of the
// load would look like the command's own.
const learnMin = 900 * time.Millisecond

// learn notes the calls of a command, given the census of its node before and after it. A site is the
// command's own if the node had never reached it before.
func (t *pointTurns) learn(name string, before, after volatile.Census) {
	a := t.activity(name)
	earlier := map[volatile.Site]int64{}
	for _, s := range before.Sites {
		earlier[s.Site] = s.Calls
	}
	for _, s := range after.Sites {
		calls := s.Calls - earlier[s.Site]
		switch {
		case calls == 0: // it was a coincidence, if the site was reached in another execution
			delete(a.calls, s.Site)
			delete(a.own, s.Site)
			continue
		case earlier[s.Site] == 0 && before.For >= learnMin:
			a.own[s.Site] = true
		}
		a.calls[s.Site] = calls
	}
}

// beginCommand notes the start of a command. It may cause calls at any node.
func (t *pointTurns) beginCommand() {
	t.begun++
	clear(t.idle)
}

// unlearn gives those sites back to the load that a node has reached outside all commands, as in an
// automatic snapshot. ended is the number of commands that had ended before the census c was requested.
func (t *pointTurns) unlearn(node string, c volatile.Census, ended int) {
	if t.begun != ended {
		return
	}
	if earlier, ok := t.idle[node]; ok {
		for _, s := range c.Sites {
			unchanged := func(e volatile.Count) bool { return e.Site == s.Site && e.Calls >= s.Calls }
			if slices.ContainsFunc(earlier.Sites, unchanged) {
				continue
			}
			for _, a := range t.activities {
				delete(a.own, s.Site)
			}
		}
	}
	t.idle[node] = c
}

// sitesFor returns the censuses from which a crash during the named activity takes its point. A crash
// without an activity gets those of its victims, less the sites that only commands reach.
// A crash during a command gets the command's own sites or, if it has none, all that were reached during it.
func (t *pointTurns) sitesFor(name string, victims []volatile.Census) []volatile.Census {
	if name == "" {
		victims = slices.Clone(victims)
		for i, c := range victims {
			victims[i].Sites = slices.DeleteFunc(slices.Clone(c.Sites), func(s volatile.Count) bool { return t.needsCommand(s.Site) })
		}
		return victims
	}
	a := t.activity(name)
	c := volatile.Census{For: time.Millisecond} // none of these points is rare
	for s, calls := range a.calls {
		if len(a.own) == 0 || a.own[s] {
			c.Sites = append(c.Sites, volatile.Count{Site: s, Calls: calls})
		}
	}
	return []volatile.Census{c}
}

func (t *pointTurns) needsCommand(s volatile.Site) bool {
	for _, a := range t.activities {
		if a.own[s] {
			return true
		}
	}
	return false
}
