package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/torture-harness/torture/docker/internal/agent"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/replica"
	"github.com/torture-harness/torture/system"
)

const (
	// sampleEvery is the interval between a node's samples. A command costs far more than a request, and
	// gets sampleCommandEvery.
	sampleEvery, sampleCommandEvery = 500 * time.Millisecond, 4 * time.Second
	// If a successful probe takes more than 1/sampleShare of the interval, that doubles up to
	// sampleCommandEvery. This limits the load that an expensive digest causes.
	sampleShare = 10
	// The pause between final samples doubles from finalPauseMin to finalPauseMax.
	finalPauseMin, finalPauseMax = 25 * time.Millisecond, time.Second
	// sampleTimeout limits a probe, unless clients wait longer.
	sampleTimeout = 5 * time.Second
)

// watchReplica records samples until the final ones begin. All nodes are asked at the same multiples of
// the interval, since only digests at the same position can be compared.
func (m *ForeignNode) watchReplica() {
	cl, every := m.cl, sampleEvery
	if m.Node.Replica.Exec != nil {
		every = sampleCommandEvery
	}
	for !cl.finalSamples.Load() {
		began, interval := time.Now(), every
		answered := m.sampleReplica(false)
		for answered && interval < min(sampleShare*time.Since(began), sampleCommandEvery) {
			interval *= 2
		}
		if cl.Rest(cl.Ctx, interval-cl.Now().Duration()%interval) != nil {
			return
		}
	}
}

// BeginFinalSamples records final samples of each node with the probe Replica, and final surveys of a database, until the run ends.
func (cl *Cluster) BeginFinalSamples() {
	cl.finalSamples.Store(true)
	cl.surveyor.BeginFinal()
	for _, m := range cl.Foreigners() {
		if m.Node.Replica == nil {
			continue
		}
		cl.Working.Go(func() {
			m.sampleReplica(true)
			for pause := finalPauseMin; cl.Rest(cl.Ctx, pause) == nil; pause = min(2*pause, finalPauseMax) {
				m.sampleReplica(true)
			}
		})
	}
}

// sampleReplica performs the probe Replica, records the answer, and reports whether there was one. Faults
// make probes fail, so only the failure of a final sample is recorded.
func (m *ForeignNode) sampleReplica(final bool) (answered bool) {
	if !final && m.cl.RepeatsFirstStart() && !m.cl.InUse.Load() {
		return false // an erasure may follow, after which positions and digests begin anew
	}
	p, life := *m.Node.Replica, m.Life()
	s := replica.Sample{Began: m.cl.Now(), Final: final, Group: p.Group, Rewinds: p.Rewinds}
	answer, err := m.askReplica(p)
	if err == nil {
		pattern, _ := replica.Compile(p.Match) // the declaration has been validated
		s.States, err = replica.Parse(answer, pattern)
	}
	m.mu.Lock() // so that the answer cannot follow the record of the process's end
	defer m.mu.Unlock()
	if err == nil && (m.life != life || m.state != Running) {
		err = errors.New("the node halted during the probe")
	}
	if err == nil || final {
		m.cl.Out.Put(s.Op(m.Name, err), 0)
	}
	return err == nil
}

// askReplica returns the node's answer to p.
func (m *ForeignNode) askReplica(p system.Replica) (string, error) {
	timeout := max(sampleTimeout, m.cl.Config.Timeout)
	if p.Exec != nil || p.Op != "" {
		c := system.Command{Exec: p.Exec, Op: p.Op, Timeout: histories.Duration(timeout)}
		return m.Perform(m.cl.Ctx, "replica", c, m.Name, "replica "+m.Name)
	}
	if m.State() != Running {
		return "", Unsent(m.Name + " is down or paused")
	}
	address := fmt.Sprintf("%s:%d", m.IP, cmp.Or(p.Port, m.Node.Port))
	r, err := m.Link.Ask(m.cl.Ctx, agent.Request{Ask: &agent.Ask{Address: address, Probe: p.Probe, Timeout: timeout, Fetch: true}})
	switch {
	case r.Refusal != "" || r.Error != "":
		return "", errors.New(cmp.Or(r.Refusal, r.Error))
	case err != nil:
		return "", err
	case r.Answer == nil:
		return "", errOtherAgent
	}
	return string(r.Answer.Body), nil
}
