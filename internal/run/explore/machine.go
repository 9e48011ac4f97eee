package explore

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/torture-harness/torture/node"
)

// A machine is one state of one node: its host and the memory of its process. Equal states
// are the same machine. So node code runs once for each machine and input, however many
// states of the cluster have them.
type machine struct {
	host
	id     uint32
	memory digest // fingerprint of the node; zero while it is down
	past   *past  // one way to this state; nil while the node is down

	// Only the goroutine of the search may use the following fields.
	outcomes map[input][]*outcome
	leap     *leap
}

type digest = [sha256.Size]byte

// revive returns a new process in the state m.
func (m *machine) revive(skew time.Duration) *process {
	p := &process{host: m.host, skew: skew}
	if m.up {
		m.past.redo(p)
		p.host = m.host // also its clock, which may have advanced without a step
	}
	return p
}

// process returns a process in the state m. It is the one of the node's latest step, if that
// has led to m. The caller may change it.
func (s *search) process(m *machine) *process {
	l := &s.live[m.node]
	p := l.process
	if l.machine != m || p == nil {
		p = m.revive(0)
	}
	p.host, l.process = m.host, nil
	return p
}

// A live process is in the state of a machine, and saves a revival.
type live struct {
	machine *machine
	process *process
}

// machineOf returns the machine with the state of p, to which the past leads.
func (s *search) machineOf(p *process, past *past) *machine {
	if !p.up {
		return s.intern(&p.host, digest{}, nil)
	}
	m := s.intern(&p.host, s.fingerprint(p), past)
	s.live[p.node] = live{m, p}
	return m
}

func (s *search) fingerprint(p *process) digest {
	sum, err := s.hasher.Sum(p.code)
	if err != nil {
		s.stop(fmt.Errorf("the state of %s cannot be compared: %w. Change the node, or list this part in Exploration.Opaque", s.ids[p.node], err))
	}
	return sum
}

func (s *search) intern(h *host, memory digest, past *past) *machine {
	s.scratch = h.encode(append(s.scratch[:0], memory[:]...))
	key := sha256.Sum256(s.scratch)
	m := s.machineByKey[key]
	if m == nil {
		m = &machine{host: *h, id: uint32(len(s.machines)), memory: memory, past: past}
		s.machines, s.machineByKey[key] = append(s.machines, m), m
	}
	return m
}

// encode appends the state of h to b. Of the durable batches, only the result counts.
func (h *host) encode(b []byte) []byte {
	b = numbers(b, h.node, h.life, bit(h.up), bit(h.panicked), int(h.clock), int(h.requests), h.calls, int(h.entropy), len(h.timers), len(h.open))
	for _, t := range h.timers {
		b = numbers(text(b, t.name), int(t.due))
	}
	for _, c := range h.open {
		b = text(text(text(numbers(b, int(c.request), c.number), c.op.F), c.op.Key), c.op.Value)
	}
	durable := contents(h.disk.batches[:h.disk.durable], "")
	b = numbers(b, len(durable))
	for _, key := range slices.Sorted(maps.Keys(durable)) {
		b = text(text(b, key), durable[key])
	}
	b = changes(b, h.disk.saved)
	for _, batch := range h.disk.unsynced() {
		b = changes(b, batch)
	}
	return b
}

func numbers(b []byte, all ...int) []byte {
	for _, n := range all {
		b = binary.AppendUvarint(b, uint64(n))
	}
	return b
}

func text[T ~string | ~[]byte](b []byte, s T) []byte { return append(numbers(b, len(s)), s...) }

func changes(b []byte, all []node.Change) []byte {
	b = numbers(b, len(all))
	for _, c := range all {
		b = text(text(append(b, byte(c.Kind)), c.Key), c.Value)
	}
	return b
}

func bit(b bool) int {
	if b {
		return 1
	}
	return 0
}
