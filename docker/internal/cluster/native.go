package cluster

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/mount"

	"github.com/torture-harness/torture/docker/internal/agent"
	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/docker/internal/host/wire"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
)

// startTimeout limits the time from a native node's start to its first answer.
const startTimeout = 20 * time.Second

// native is the guest for torture's own nodes, which speak the protocol of package wire.
type native struct{ *Member }

func (m native) Traits() Traits {
	return Traits{port: HTTPPort, names: []string{m.Name}, StopSignal: "SIGTERM", Grace: StopGrace, Recovery: DefaultRecovery}
}

// volume returns the mount of the volume that node and agent share. The engine creates it with
// the first container that names it.
func (m native) volume() mount.Mount {
	return mount.Mount{
		Type: mount.TypeVolume, Source: m.cl.Name(m.Name), Target: engine.DataDir,
		VolumeOptions: &mount.VolumeOptions{Labels: engine.Labels(m.cl.Config.RunID)},
	}
}

func (m native) equipAgent(_ context.Context, host *container.HostConfig) error {
	host.Mounts = append(host.Mounts, m.volume())
	host.GroupAdd = []string{fmt.Sprint(engine.NodeUser)} // so that the agent may write to the volume
	return nil
}

// greet also requests the node's records.
func (m native) greet(ctx context.Context, h agent.Hello) error {
	h.Peer, h.Data = PeerPort, engine.DataDir
	if _, err := m.Link.Ask(ctx, agent.Request{Hello: &h}); err != nil {
		return err
	}
	return m.records.follow(ctx)
}

func (m native) launch(ctx context.Context) error {
	return m.cl.Throttle.Do(func() error {
		ctx, cancel := engine.WithTimeout(ctx, m.cl.Engine, startTimeout)
		defer cancel()
		host := Confined()
		host.Mounts = []mount.Mount{m.volume()}
		config := &container.Config{Image: m.cl.Image, Cmd: nodeCommand(m.cl, m.Name), User: fmt.Sprintf("%d:%d", engine.NodeUser, engine.NodeUser)}
		if err := m.createNode(ctx, config, host); err != nil {
			return err
		}
		if err := m.Start(ctx); err != nil {
			return err
		}
		return withCause(ctx, m.Healthy(ctx))
	})
}

// Alive returns an error unless the node reports within timeout that it is ready.
func (m native) Alive(ctx context.Context, timeout time.Duration) error {
	var h wire.State
	body, err := m.Call(ctx, "GET", wire.Health, nil, timeout)
	if err != nil {
		return err
	}
	switch err := json.Unmarshal(body, &h); {
	case err != nil:
		return m.Errorf("invalid answer about the node's health: %w", err)
	case h.ID != m.Name:
		return m.Errorf("the answer came from another node, %q", h.ID)
	case !h.Ready:
		return m.Errorf("not ready")
	}
	return nil
}

// Reach requests the node's state over a new connection, as a client
// would. It returns an error if another node answers.
func (m native) Reach(ctx context.Context, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+m.Address+wire.Health, nil)
	if err != nil {
		return err
	}
	resp, err := (&http.Client{Transport: &http.Transport{DisableKeepAlives: true}}).Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	var h wire.State
	if err := json.NewDecoder(resp.Body).Decode(&h); err != nil {
		return err
	}
	if h.ID != m.Name {
		return m.Errorf("another node, %q, answers at this node's address %s", h.ID, m.Address)
	}
	return nil
}

// RefreshRole has nothing to do, since the node records its roles itself.
func (native) RefreshRole(context.Context) {}

func (m native) drain(ctx context.Context) (uint64, error) { return m.records.drain(ctx) }

func (m native) crashKind(life, code int, planned string) string {
	switch {
	case code == wire.ExitPanic || code == wire.ExitGo: // even if torture was about to end the node: no fault causes a panic
		return histories.CrashPanic
	case planned != "":
		return planned
	case m.records.panicked(life):
		return histories.CrashPanic
	case code == 0, code > 128 && code <= 128+64:
		return histories.CrashExternal // by a signal of somebody else; after SIGTERM, a node exits with 0
	}
	return fmt.Sprintf("exit %d", code)
}

func (m native) openLog() (io.WriteCloser, error) {
	return m.cl.nodeLogs.Open(m.Name, store.NodeLogName)
}
