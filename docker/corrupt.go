package docker

import (
	"context"
	"fmt"
	"hash/fnv"
	"path"
	"slices"
	"strconv"
	"time"

	"github.com/docker/docker/api/types/container"

	"github.com/torture-harness/torture/docker/internal/control"
	"github.com/torture-harness/torture/docker/internal/damage"
	"github.com/torture-harness/torture/docker/internal/parallel"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/corruption"
	"github.com/torture-harness/torture/nemesis"
)

// corruptModel is the Evidence.Model of a corruption.
const corruptModel = "silent damage to one file of a node that is down; reads return no error"

// harm is what corruptions have done to a node. member.mu guards it.
type harm struct {
	latest   corruption.Damage // the zero value: the node was never damaged
	present  int               // damages that no restore or erasure has undone
	exits    int               // in quick succession, of a node that restarts by its own policy
	exited   time.Time         // time of the last of these
	lastExit string            // how the node last failed to run, such as "exit 1"
	onTrial  bool              // the node has not been judged since the latest damage, see tryDamaged
	outcome  string            // of that trial
}

func (m *member) harmed() harm {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.harm
}

// equipForCorruption lets the agent read, change and recreate the files of any user.
func (m *foreign) equipForCorruption(host *container.HostConfig) {
	if m.w.cfg.Foreign.Corrupt && len(m.node.Data) > 0 {
		host.CapAdd = append(host.CapAdd, "DAC_OVERRIDE", "FOWNER", "CHOWN", "FSETID")
	}
}

// askCorrupter has the node's agent carry out one step of a corruption.
func (m *member) askCorrupter(ctx context.Context, r damage.Request) (damage.Response, error) {
	resp, err := m.link.control(ctx, control.Request{Corrupt: &r})
	if err != nil {
		return resp.Corrupt, m.errorf("corrupt: %w", err)
	}
	return resp.Corrupt, nil
}

// noteFiles has the agent copy the node's files before the load, so that it can tell the data from the rest.
func (m *foreign) noteFiles(ctx context.Context) error {
	if !m.w.cfg.Foreign.Corrupt || len(m.node.Data) == 0 {
		return nil
	}
	var dirs []damage.Dir
	for i, dir := range m.node.Data {
		dirs = append(dirs, damage.Dir{Path: path.Join(disksDir, strconv.Itoa(i)), Name: dir})
	}
	_, err := m.askCorrupter(ctx, damage.Request{Open: dirs})
	return err
}

// enactCorruption kills the victims of f and damages their files, or restarts them for the cure.
func (w *World) enactCorruption(ctx context.Context, f nemesis.Fault, inject bool) error {
	w.mu.Lock()
	victims := w.faults.Struck(f)
	w.mu.Unlock()
	return parallel.Each(victims, func(name string) error {
		m := w.byName[name]
		if inject {
			m.forgetRecovery()
		}
		if err := m.settle(ctx); err != nil {
			return err
		}
		if inject {
			return m.damage(ctx, f)
		}
		err := m.tryDamaged(ctx, f)
		if err == nil && m.now() == running {
			m.awaitRecovery(ctx, f.Targets...)
			m.guest.refreshRole(ctx) // the next fault may be drawn at once
		}
		return err
	})
}

// damage corrupts a file of the node as f asks, unless the node has ended for good.
func (m *member) damage(ctx context.Context, f nemesis.Fault) error {
	node, ok := m.guest.(*foreign)
	switch {
	case !ok || !m.w.cfg.Foreign.Corrupt:
		return m.errorf("corrupt: the cluster was started without access to the nodes' files")
	case len(node.node.Data) == 0:
		return m.errorf("corrupt: the node has no data directory. Declare a volume for it, or choose another victim")
	}
	seed := fnv.New64a()
	fmt.Fprint(seed, m.w.cfg.Foreign.Seed, f.ID, m.name)
	p := f.Params
	order := damage.Order{Shape: p.Shape, Seed: seed.Sum64(), File: p.File, Byte: p.Byte, Bit: p.Bit, Source: p.Source, Length: p.Length}
	return m.withContainer(ctx, func() error {
		if m.now() != down {
			return nil // the evidence shows it
		}
		r, err := m.askCorrupter(ctx, damage.Request{Order: &order})
		if err != nil {
			return err
		}
		r.Damage.Fault = f.ID
		m.mu.Lock()
		m.harm = harm{latest: r.Damage, present: m.harm.present + 1, onTrial: true}
		m.w.setDamaged(m.name, true)
		m.mu.Unlock()
		m.w.out.put(m.op(corruption.DamageRecord, r.Damage), 0)
		_, err = m.askCorrupter(ctx, damage.Request{Listen: true})
		return err
	})
}

// noteErasure notes that the node's data directories have been emptied. The node is then judged as any other.
func (m *member) noteErasure() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.harm.present > 0 {
		m.harm.present, m.harm.exits = 0, 0
		m.w.setDamaged(m.name, false)
		m.w.out.put(m.op(corruption.ErasureRecord, nil), 0)
	}
}

func (w *World) setDamaged(name string, damaged bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.players = slices.Clone(w.players) // generators may still use the old slice
	w.players[slices.Index(w.cfg.Nodes, name)].Damaged = damaged
}

// checkCorrupt tests whether the node is down and its disk has the damage of f. If inForce is
// false, the node must run again, unless it has refused to.
func (m *member) checkCorrupt(ctx context.Context, f nemesis.Fault, inForce bool) []nemesis.Check {
	h := m.harmed()
	if inForce {
		return append(m.checkDown(ctx, f, true), m.checkDamage(ctx, f, h.latest))
	}
	var checks []nemesis.Check
	if h.latest.Fault == f.ID && h.outcome != "" {
		checks = append(checks, nemesis.Check{Node: m.name, Want: "starts, or refuses to", Got: h.outcome, OK: true})
		if m.staysDown() {
			return checks
		}
	}
	return append(checks, m.checkDown(ctx, f, false)...)
}

// checkDamage reads the place of d, the node's latest damage, from the disk.
func (m *member) checkDamage(ctx context.Context, f nemesis.Fault, d corruption.Damage) nemesis.Check {
	c := nemesis.Check{Node: m.name, Want: "a damaged file", Got: "none was damaged"}
	if d.Fault != f.ID {
		return c
	}
	r, err := m.askCorrupter(ctx, damage.Request{Sample: &d})
	switch c.Want = d.String(); {
	case err != nil:
		c.Got = err.Error()
	case d.Shape == corruption.Truncate:
		c.Got = fmt.Sprintf("the file has %d bytes; those from %d on were %s", r.Sample.Size, d.Byte, d.Before)
		c.OK = r.Sample.Size == d.Byte && d.Byte < d.Size
	default:
		c.Got = fmt.Sprintf("the bytes from %d on were %s, and are %s", d.Byte, d.Before, r.Sample.Bytes)
		c.OK = r.Sample == damage.Sample{Size: d.Size, Bytes: d.After} && d.After != d.Before
	}
	return c
}

// endedError returns the error of a client's operation at a node whose process has ended for good.
func (m *member) endedError() string {
	if m.staysDown() {
		return corruption.StaysDown
	}
	return histories.NotReceived + ": the node ended by itself"
}
