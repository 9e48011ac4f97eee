package docker

import (
	"context"
	"fmt"
	"hash/fnv"
	"path"
	"strconv"
	"time"

	"github.com/docker/docker/api/types/container"

	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/docker/internal/control"
	"github.com/torture-harness/torture/docker/internal/damage"
	"github.com/torture-harness/torture/docker/internal/parallel"
	"github.com/torture-harness/torture/internal/histories/corruption"
	"github.com/torture-harness/torture/internal/histories/outage"
	"github.com/torture-harness/torture/nemesis"
)

// corruptModel is the Evidence.Model of a corruption.
const corruptModel = "silent damage to one file of a node that is down; reads return no error"

// corruptFaults is the family of silent damage to files. An injection kills its victims and damages a file
// of each, and the cure restarts them.
type corruptFaults struct {
	inWorld
	harms perNode[harm]
}

func (cf *corruptFaults) capability(k nemesis.Kind, _ abilities) Capability {
	return Capability{Kind: k, OK: true, Reason: needsData}
}

func (cf *corruptFaults) enact(ctx context.Context, f nemesis.Fault, inject bool, e *nemesis.Evidence) error {
	if inject {
		e.Model = corruptModel
	}
	return parallel.Each(cf.w.victims(f), func(m *cluster.Member) error {
		if inject {
			cf.w.recovery.forget(m)
		}
		if err := cf.w.settle(ctx, m); err != nil {
			return err
		}
		if inject {
			return cf.damage(ctx, m, f)
		}
		if err := cf.tryDamaged(ctx, m, f); err != nil {
			return err
		}
		cf.w.recovery.awaitCured(ctx, m, f)
		return nil
	})
}

func (cf *corruptFaults) observations(ctx context.Context, f nemesis.Fault, inForce bool) []observation {
	return cf.w.atTargets(f, func(m *cluster.Member, _ leases) []nemesis.Check {
		return cf.checkCorrupt(ctx, m, f, inForce)
	})
}

// harm is what corruptions have done to a node. It changes together with the node's state, so it is used
// only within Member.WithState.
type harm struct {
	latest   corruption.Damage // the zero value: the node was never damaged
	present  int               // damages that no restore or erasure has undone
	exits    int               // in quick succession, of a node that restarts by its own policy
	exited   time.Time         // time of the last of these
	lastExit string            // how the node last failed to run, such as "exit 1"
	onTrial  bool              // the node has not been judged since the latest damage, see tryDamaged
	outcome  string            // of that trial
}

// withHarm calls do, which may change the harm and the state of the node.
func (cf *corruptFaults) withHarm(m *cluster.Member, do func(*harm, *cluster.State)) {
	m.WithState(func(s *cluster.State) { do(cf.harms[m.Name], s) })
}

func (cf *corruptFaults) harmed(m *cluster.Member) (now harm) {
	cf.withHarm(m, func(h *harm, _ *cluster.State) { now = *h })
	return now
}

// damaged reports whether the node has a damaged file.
func (cf *corruptFaults) damaged(m *cluster.Member) bool { return cf.harmed(m).present > 0 }

// equip lets the agent read, change and recreate the files of any user.
func (cf *corruptFaults) equip(m *cluster.ForeignNode, host *container.HostConfig) {
	if cf.cluster.Config.Foreign.Corrupt && len(m.Node.Data) > 0 {
		host.CapAdd = append(host.CapAdd, "DAC_OVERRIDE", "FOWNER", "CHOWN", "FSETID")
	}
}

// askCorrupter has the node's agent carry out one step of a corruption.
func askCorrupter(ctx context.Context, m *cluster.Member, r damage.Request) (damage.Response, error) {
	resp, err := m.Link.Control(ctx, control.Request{Corrupt: &r})
	if err != nil {
		return resp.Corrupt, m.Errorf("corrupt: %w", err)
	}
	return resp.Corrupt, nil
}

// noteFiles has the agent copy the node's files before the load, so that it can tell the data from the rest.
func (cf *corruptFaults) noteFiles(ctx context.Context, m *cluster.ForeignNode) error {
	if !cf.cluster.Config.Foreign.Corrupt || len(m.Node.Data) == 0 {
		return nil
	}
	var dirs []damage.Dir
	for i, dir := range m.Node.Data {
		dirs = append(dirs, damage.Dir{Path: path.Join(cluster.DisksDir, strconv.Itoa(i)), Name: dir})
	}
	_, err := askCorrupter(ctx, m.Member, damage.Request{Open: dirs})
	return err
}

// damage corrupts a file of the node as f asks, unless the node has ended for good.
// If the node has written no file that may be damaged, the fault is not verified.
func (cf *corruptFaults) damage(ctx context.Context, m *cluster.Member, f nemesis.Fault) error {
	node, ok := m.Guest.(*cluster.ForeignNode)
	switch {
	case !ok || !cf.cluster.Config.Foreign.Corrupt:
		return m.Errorf("corrupt: the cluster was started without access to the nodes' files")
	case len(node.Node.Data) == 0:
		return m.Errorf("corrupt: the node has no data directory. Declare a volume for it, or choose another victim")
	}
	seed := fnv.New64a()
	fmt.Fprint(seed, cf.cluster.Config.Foreign.Seed, f.ID, m.Name)
	p := f.Params
	order := damage.Order{Shape: p.Shape, Seed: seed.Sum64(), File: p.File, Byte: p.Byte, Bit: p.Bit, Source: p.Source, Length: p.Length}
	return m.WithContainer(ctx, func() error {
		if m.State() != cluster.Down {
			return nil // the evidence shows it
		}
		r, err := askCorrupter(ctx, m, damage.Request{Order: &order})
		if err != nil {
			return err
		}
		r.Damage.Fault = f.ID
		cf.withHarm(m, func(h *harm, _ *cluster.State) {
			*h = harm{latest: r.Damage, present: h.present + 1, onTrial: true}
			cf.cluster.Roster.SetDamaged(m.Name, true)
		})
		cf.cluster.Out.Put(m.Op(corruption.DamageRecord, r.Damage), 0)
		_, err = askCorrupter(ctx, m, damage.Request{Listen: true})
		return err
	})
}

// noteErasure notes that the node's data directories have been emptied. The node is then judged as any other.
func (cf *corruptFaults) noteErasure(m *cluster.Member) {
	cf.withHarm(m, func(h *harm, _ *cluster.State) {
		if h.present > 0 {
			h.present, h.exits = 0, 0
			cf.cluster.Roster.SetDamaged(m.Name, false)
			cf.cluster.Out.Put(m.Op(corruption.ErasureRecord, nil), 0)
		}
	})
}

// checkCorrupt tests whether the node is down and its disk has the damage of f. If inForce is
// false, the node must run again, unless it has refused to.
func (cf *corruptFaults) checkCorrupt(ctx context.Context, m *cluster.Member, f nemesis.Fault, inForce bool) []nemesis.Check {
	h := cf.harmed(m)
	if inForce {
		return append(cf.w.process.checkDown(ctx, m, f, true), checkDamage(ctx, m, f, h.latest))
	}
	var checks []nemesis.Check
	if h.latest.Fault == f.ID && h.outcome != "" {
		checks = append(checks, nemesis.Check{Node: m.Name, Want: "starts, or refuses to", Got: h.outcome, OK: true})
		if cf.staysDown(m) {
			return checks
		}
	}
	return append(checks, cf.w.process.checkDown(ctx, m, f, false)...)
}

// checkDamage reads the place of d, the node's latest damage, from the disk.
func checkDamage(ctx context.Context, m *cluster.Member, f nemesis.Fault, d corruption.Damage) nemesis.Check {
	c := nemesis.Check{Node: m.Name, Want: "a damaged file", Got: "none was damaged"}
	if d.Fault != f.ID {
		return c
	}
	r, err := askCorrupter(ctx, m, damage.Request{Sample: &d})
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
func (cf *corruptFaults) endedError(m *cluster.Member) string {
	if cf.staysDown(m) {
		return corruption.StaysDown
	}
	return outage.EndedByItself
}
