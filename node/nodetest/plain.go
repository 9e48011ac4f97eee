package nodetest

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/torture-harness/torture/node"
)

// Past describes a random run of a cluster. The run contains clients' operations, timers,
// crashes between any two effects, and messages that are delayed, lost, duplicated and
// reordered. The same Past always gives the same run.
type Past struct {
	Nodes    int
	Steps    int // number of events
	Seed     uint64
	Options  node.Options
	Requests []node.Request // operations from which the clients choose; their ID is ignored
	Opaque   Opaque         // parts of the nodes that are not plain data
}

// Plain tests that the nodes of an algorithm are plain data, so that Copy and Fingerprint
// work on them. It runs a cluster for half of p.Steps, copies the nodes, and goes on with
// the originals. The test fails in these cases:
//
//   - A second cluster with the same p behaves differently, or its nodes have other
//     fingerprints.
//   - The copies change while the originals go on.
//   - The copies, given the same events, behave differently. This is tested only if p.Opaque
//     is empty.
//   - An entry of p.Opaque, the list of parts that are not plain data, is superfluous: its
//     part is plain data or does not exist.
func Plain(t testing.TB, a Algorithm, p Past) {
	t.Helper()
	if err := plain(a, p); err != nil {
		t.Error(err)
	}
}

func plain(a Algorithm, p Past) error {
	first, second := newScenario(a, p), newScenario(a, p)
	for range p.Steps / 2 {
		first.step()
		second.step()
	}
	middle, err := first.fingerprints()
	if err != nil {
		return err
	}
	switch same, err := second.fingerprints(); {
	case err != nil:
		return err
	case first.log != second.log:
		return fmt.Errorf("two clusters with equal pasts did different things:\n%s\n%s", first.last, second.last)
	case !maps.Equal(middle, same):
		return fmt.Errorf("nodes with equal pasts have different fingerprints: %s", differ(middle, same))
	}
	twin, err := first.fork()
	if err != nil {
		return err
	}
	for range p.Steps / 2 {
		first.step()
	}
	end, err := first.fingerprints()
	if err != nil {
		return err
	}
	switch still, err := twin.fingerprints(); {
	case err != nil:
		return err
	case !maps.Equal(middle, still):
		return fmt.Errorf("copies changed while the originals ran, so they share memory: %s", differ(middle, still))
	case len(p.Opaque) > 0:
		return first.needlessOpaque()
	}
	for range p.Steps / 2 {
		twin.step()
	}
	switch same, err := twin.fingerprints(); {
	case err != nil:
		return err
	case first.log != twin.log:
		return fmt.Errorf("copies behave differently from the originals: last effect of the originals\n%s\nof the copies\n%s", first.last, twin.last)
	case !maps.Equal(end, same):
		return fmt.Errorf("originals and copies had equal events and effects, but have different fingerprints: %s", differ(end, same))
	}
	return nil
}

// differ returns the nodes whose fingerprints in a and b differ.
func differ(a, b map[node.ID]digest) (ids []node.ID) {
	for _, id := range slices.Sorted(maps.Keys(a)) {
		if a[id] != b[id] {
			ids = append(ids, id)
		}
	}
	return ids
}

// digest is a SHA-256 hash.
type digest = [sha256.Size]byte

// scenario is a cluster during a random run, which the embedded Past describes. Each call
// of step makes one event happen.
type scenario struct {
	*world
	Past
	chance rand.PCG        // decides the next event
	log    digest          // hash of all effects so far
	last   string          // latest effect
	used   map[string]bool // entries of Opaque that matched some part
	needed map[string]bool // entries of Opaque whose part was not plain data
}

func newScenario(a Algorithm, p Past) *scenario {
	flags := map[string]string{}
	maps.Copy(flags, a.Flags)
	maps.Copy(flags, p.Options.Flags)
	p.Options.Flags = flags
	var ids []node.ID
	for i := range p.Nodes {
		ids = append(ids, node.ID(fmt.Sprintf("n%d", i+1)))
	}
	y := &scenario{Past: p, used: map[string]bool{}, needed: map[string]bool{}}
	y.world = newWorld(a, p.Options, p.Seed, ids...)
	y.chance.Seed(p.Seed, 1)
	y.on = y
	for _, id := range ids {
		y.boot(y.members[id])
	}
	return y
}

func (y *scenario) note(line string) {
	y.log, y.last = sha256.Sum256(append(y.log[:], line...)), line
}

func (y *scenario) effect(m *member, e node.Effect) { y.note(fmt.Sprintf("%s: %+v", m.id, e)) }
func (y *scenario) noted(*member, node.Change)      {} // it is among the effects
func (y *scenario) died(m *member, cause *node.Panic) {
	y.note(fmt.Sprintf("%s died: %+v", m.id, cause))
}

// packetsMax is the largest number of messages on their way. If there are more, the first
// packetsMax/2 remain and the others are lost.
const packetsMax = 200

// step makes the next random event happen.
func (y *scenario) step() {
	r := rand.New(&y.chance)
	m := y.members[y.ids[r.IntN(len(y.ids))]]
	p := r.IntN(max(len(y.packets), 1))
	if r.IntN(10) > 0 {
		p = 0 // in their order, mostly
	}
	switch what := r.IntN(100); {
	case len(y.packets) > packetsMax:
		y.packets = y.packets[:packetsMax/2]
	case what < 12:
		y.tick(m)
	case what < 20:
		if q := y.Requests[r.IntN(len(y.Requests))]; m.node != nil {
			if err := y.request(m, q.F, q.Key, q.Value); err != nil {
				panic(err)
			}
		}
	case what < 23 && m.node == nil:
		y.boot(m)
	case what == 23 && m.node != nil:
		m.power, m.crashIn = r.IntN(2) == 0, 1+r.IntN(6)
	case p >= len(y.packets):
	case what < 26:
		y.take(p)
	case what < 30:
		y.packets = append(y.packets, y.packets[p])
	default:
		y.receive(y.take(p))
	}
}

// fingerprints returns a hash of the state of each running node. It also marks the
// entries of Opaque, the list of parts that are not plain data, that the nodes need. The
// superfluous ones can then be reported.
func (y *scenario) fingerprints() (map[node.ID]digest, error) {
	all := map[node.ID]digest{}
	for _, id := range y.ids {
		n := y.members[id].node
		if n == nil {
			continue
		}
		p, err := Fingerprint(n, y.Opaque)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", id, err)
		}
		all[id] = p
		s := newSurvey(valueOf(&n), y.Opaque)
		maps.Copy(y.used, s.used)
		maps.Copy(y.needed, s.needed)
	}
	return all, nil
}

// needlessOpaque returns an error that names the superfluous entries of Opaque, the list
// of parts that are not plain data. These are entries whose part is plain data or does
// not exist.
func (y *scenario) needlessOpaque() (err error) {
	for _, name := range slices.Sorted(maps.Keys(y.Opaque)) {
		if !y.used[name] {
			err = errors.Join(err, fmt.Errorf("%s is listed as opaque but does not exist", name))
		} else if !y.needed[name] {
			err = errors.Join(err, fmt.Errorf("%s is listed as opaque but is plain data", name))
		}
	}
	return err
}

// fork returns a copy of the whole cluster, nodes included. The original and the copy can
// then go on independently, so that the test can compare them.
func (y *scenario) fork() (*scenario, error) {
	twin := *y
	w := *y.world
	twin.world = &w
	w.on, w.members = &twin, map[node.ID]*member{}
	w.packets, w.records = slices.Clone(w.packets), slices.Clone(w.records)
	for id, m := range y.members {
		c := *m
		c.disk, c.synced, c.timers = maps.Clone(m.disk), maps.Clone(m.synced), maps.Clone(m.timers)
		c.notes, c.open = slices.Clone(m.notes), maps.Clone(m.open)
		c.draws = map[string]*draws{}
		for name, d := range m.draws {
			c.draws[name] = &draws{d.scripted, d.seed}
		}
		if m.node != nil {
			c.env = m.env.Fork(w.host(&c))
			var err error
			if c.node, err = Copy(m.node, y.Opaque); err != nil {
				return nil, fmt.Errorf("%s: %w", id, err)
			}
		}
		w.members[id] = &c
	}
	return &twin, nil
}
