package total

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/internal/testaid/short"
	_ "github.com/torture-harness/torture/internal/testaid/testgc"
	"github.com/torture-harness/torture/node"
)

// host is a node with its disk. A power loss undoes the writes since the last sync.
type host struct {
	node.Node
	env    *node.Env
	disk   map[string][]byte
	undo   []node.Change // changes that restore the last synced disk, latest last
	notes  []node.Change // records that appear with the next sync
	now    time.Duration
	timers []string
	down   bool
}

func (h *host) Read(key string) ([]byte, bool) { b, ok := h.disk[key]; return b, ok }
func (h *host) Keys(prefix string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(h.disk)), func(k string) bool { return !strings.HasPrefix(k, prefix) })
}

// write applies a change, and returns the one that undoes it.
func (h *host) write(c node.Change) node.Change {
	old, had := h.disk[c.Key]
	if c.Kind == node.DeleteChange {
		delete(h.disk, c.Key)
	} else {
		h.disk[c.Key] = c.Value
	}
	if !had {
		return node.Del(c.Key)
	}
	return node.Change{Key: c.Key, Value: old}
}

type packet struct {
	from, to node.ID
	body     []byte
}

// chaos is a cluster whose messages arrive late, twice, in any order or never. Nodes die between
// any two effects, and their clocks jump ahead.
type chaos struct {
	r     *rand.Rand
	o     node.Options
	hosts map[node.ID]*host
	peers []node.ID
	net   []packet
	order map[int]string // the message that was delivered with each number
	place map[string]int
	wrong string
}

func newChaos(seed uint64, o node.Options) *chaos {
	c := &chaos{r: rand.New(rand.NewPCG(seed, 0)), o: o, hosts: map[node.ID]*host{}, order: map[int]string{}, place: map[string]int{}}
	for i := range 3 + 2*c.r.IntN(2) {
		c.peers = append(c.peers, node.ID(fmt.Sprintf("n%d", i+1)))
	}
	for _, id := range c.peers {
		c.hosts[id] = &host{disk: map[string][]byte{}, down: true}
		c.boot(id, 1)
	}
	return c
}

func (c *chaos) boot(id node.ID, life int) {
	h := c.hosts[id]
	h.Node, h.down, h.timers = New(c.o), false, nil
	h.env = node.NewEnv(node.Host{ID: id, Life: life, Peers: c.peers, Codec: Messages, Disk: h, Rand: func(string) *rand.Rand { return c.r }})
	c.step(h, func() { h.Start(h.env) })
}

// step calls a method of a node, and performs its effects. Sometimes the node dies in between.
func (c *chaos) step(h *host, call func()) {
	h.env.Begin(h.now, h.now)
	call()
	out := h.env.End()
	left := len(out)
	if c.r.IntN(100) == 0 {
		left = c.r.IntN(left + 1)
		defer c.kill(h)
	}
	for _, e := range out[:left] {
		switch e.Kind {
		case node.Send:
			c.net = append(c.net, packet{h.env.ID, e.To, e.Body})
		case node.SetTimer:
			h.timers = append(h.timers, e.Name)
		case node.Write:
			for _, w := range e.Changes {
				if w.Kind == node.NoteChange {
					h.notes = append(h.notes, w)
				} else {
					h.undo = append(h.undo, h.write(w))
				}
			}
		case node.Sync:
			for _, n := range h.notes {
				c.note(h.env.ID, n)
			}
			h.undo, h.notes = nil, nil
		}
	}
}

// kill ends a node, in half of all cases by a power loss.
func (c *chaos) kill(h *host) {
	if h.down = true; c.r.IntN(2) == 0 {
		for _, u := range slices.Backward(h.undo) {
			h.write(u)
		}
		h.undo, h.notes = nil, nil
	}
}

// note compares a delivery with those of other nodes.
func (c *chaos) note(id node.ID, n node.Change) {
	var d struct {
		ID  string
		Seq int
	}
	if n.Key != "deliver" {
		return
	}
	if err := json.Unmarshal(n.Value, &d); err != nil {
		panic(err)
	}
	other, known := c.order[d.Seq]
	if at, before := c.place[d.ID]; known && other != d.ID || before && at != d.Seq {
		c.wrong = fmt.Sprintf("%s delivered %s as message %d, which is %q for another node", id, d.ID, d.Seq, other)
	}
	c.order[d.Seq], c.place[d.ID] = d.ID, d.Seq
}

// next does something at random.
func (c *chaos) next(i int) {
	h := c.hosts[c.peers[c.r.IntN(len(c.peers))]]
	switch what := c.r.IntN(100); {
	case h.down:
		if what < 20 {
			c.boot(h.env.ID, h.env.Life+1)
		}
	case what < 5:
		c.step(h, func() { h.Request(h.env, node.Request{ID: uint64(i), F: "broadcast", Value: []byte("1")}) })
	case what < 20 && len(h.timers) > 0:
		h.now += 100 * time.Millisecond
		if c.r.IntN(10) == 0 {
			h.now += 2 * time.Second
		}
		name := h.timers[0]
		h.timers = h.timers[1:]
		c.step(h, func() { h.Timer(h.env, name) })
	case len(c.net) > 0:
		k := c.r.IntN(len(c.net))
		if c.r.IntN(4) > 0 { // mostly one of the latest, so that there is progress
			k = len(c.net) - 1 - c.r.IntN(min(8, len(c.net)))
		}
		p := c.net[k]
		if c.r.IntN(10) > 0 {
			c.net = slices.Delete(c.net, k, k+1)
		}
		to := c.hosts[p.to]
		if to.down || c.r.IntN(10) == 0 {
			return
		}
		m, err := Messages.Decode(p.body)
		if err != nil {
			panic(err)
		}
		c.step(to, func() { to.Receive(to.env, p.from, m) })
	}
}

// Nodes deliver the same messages in the same order, whatever happens to them and to their
// messages. Planted bugs show that this test can find a difference.
func TestChaos(t *testing.T) {
	short.Skip(t, "random schedules")
	for _, test := range []struct {
		name string
		node.Options
		runs uint64
	}{
		{"sequencer", node.Options{Flags: replaced}, 100},
		{"raft", node.Options{Flags: agreed}, 30},
		{"longest-log", node.Options{Flags: replaced, Bug: "longest-log"}, 1000},
		{"epoch-before-log", node.Options{Flags: replaced, Bug: "epoch-before-log"}, 1000},
		{"ack-before-write", node.Options{Flags: replaced, Bug: "ack-before-write"}, 1000},
	} {
		t.Run(test.name, func(t *testing.T) {
			delivered, found := 0, false
			for seed := uint64(0); seed < test.runs && !found; seed++ {
				c := newChaos(seed, test.Options)
				for i := 0; i < 3000 && c.wrong == ""; i++ {
					c.next(i)
				}
				delivered += len(c.order)
				if found = c.wrong != ""; found && test.Bug == "" {
					t.Errorf("seed %d: %s", seed, c.wrong)
				}
			}
			if test.Bug != "" && !found {
				t.Errorf("in %d runs, all nodes have delivered the same messages", test.runs)
			}
			if delivered < 10 {
				t.Errorf("only %d messages were delivered", delivered)
			}
		})
	}
}
