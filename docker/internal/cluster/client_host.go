package cluster

import (
	"context"
	"fmt"
	"io"
	"net"
	"path"
	"slices"
	"strconv"
	"time"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/pkg/stdcopy"

	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/relay"
	"github.com/torture-harness/torture/internal/blackbox/runlog"
	"github.com/torture-harness/torture/system"
)

// relayDir is the directory of the clients' container that has torture's own executable.
const relayDir = "/.torture-relay"

// A clientHost is the container in which all processes of a client program run. It joins every
// network, and is no peer of the nodes. So only faults of kind client concern it.
type clientHost struct {
	cl      *Cluster
	program system.Program
	// executable has the files of torture's image, until start has copied them.
	executable []engine.File

	up     event
	relay  *relay.Relay // set before up
	ended  event        // the output of the container has ended
	output string       // of the relay itself; set before ended
}

// newClientHost returns nil unless the system has a client program that runs in a container.
func newClientHost(cl *Cluster) *clientHost {
	if p := cl.System().Client; p != nil && p.In != nil {
		return &clientHost{cl: cl, program: *p, up: newEvent(), ended: newEvent()}
	}
	return nil
}

// start creates and starts the container.
func (h *clientHost) start(ctx context.Context) error {
	id, err := h.create(ctx)
	if err == nil {
		err = h.attach(ctx, id)
	}
	if err == nil {
		err = h.cl.Engine.ContainerStart(ctx, id, container.StartOptions{})
	}
	if err != nil {
		return fmt.Errorf("the container of --client-in %s: %w", h.program.In.Role, err)
	}
	h.up.fire()
	return nil
}

// create creates the container, and starts its sidecar. Its process is the relay, which ends with torture's connection.
func (h *clientHost) create(ctx context.Context) (id string, err error) {
	cl, in := h.cl, h.program.In
	n := system.Node{
		Name: "torture-client", Role: in.Role, Image: in.Image, Env: in.Env, WorkingDir: in.WorkingDir, User: in.User, Files: in.Files, Data: in.Data, Inherits: in.Inherits,
		Shared: in.Shared, After: in.After,
		Entrypoint: append(engine.Command(h.executable, relayDir), relay.Command),
		Init:       true, // it reaps the children of killed programs
	}
	for _, network := range cl.System().Networks {
		n.Networks = append(n.Networks, system.Attachment{Network: network.Name})
	}
	if n, err = cl.Companions.Inherit(ctx, n); err != nil {
		return "", err
	}
	config := containerConfig(n, cl.Config.Nodes)
	config.OpenStdin, config.StdinOnce, config.AttachStdin, config.AttachStdout, config.AttachStderr = true, true, true, true, true
	config.Labels = cl.Labels(engine.RoleClient)
	b, err := cl.planPlain(ctx, cl.Name(engine.RoleClient), n, container.LogConfig{Type: "none"})
	if err != nil {
		return "", err
	}
	beside, err := cl.createSidecar(ctx, cl.Name(engine.RoleAgent, engine.RoleClient), n, &b.host)
	if err == nil {
		err = beside.start(ctx)
	}
	if err != nil {
		return "", err
	}
	if id, err = cl.createPlain(ctx, cl.Name(engine.RoleClient), b, config); err != nil {
		return "", err
	}
	files, err := h.programFiles(ctx, id)
	if err != nil {
		return "", err
	}
	for _, f := range h.executable {
		files = append(files, system.File{Path: path.Join(relayDir, f.Name), Mode: 0o755, Content: system.Bytes(f.Content)})
	}
	h.executable = nil
	return id, cl.Storage.CopyFiles(ctx, id, files)
}

// attach connects h.relay to the container, and saves the programs' stderr.
func (h *clientHost) attach(ctx context.Context, id string) error {
	cl := h.cl
	conn, err := engine.Attach(ctx, cl.Engine, id, true)
	if err != nil {
		return fmt.Errorf("attach: %w", err)
	}
	stdout, toStdout := io.Pipe()
	stderr, toStderr := io.Pipe()
	stop := func() {
		conn.Close()
		toStdout.Close()
		toStderr.Close()
	}
	cl.logs.Go(func() {
		defer stop()
		defer context.AfterFunc(cl.logsContext, stop)()
		_, _ = stdcopy.StdCopy(toStdout, toStderr, conn.Reader) // the relay's next call notices the end
	})
	cl.logs.Go(func() {
		logs := runlog.New(store.Dir(cl.Config.Dir), nil)
		h.output = relay.CopyLogs(stderr, func(node string) (io.WriteCloser, error) {
			if cl.ByName[node] == nil {
				return nil, fmt.Errorf("%q is not a node", node)
			}
			return logs.Open(node, store.ClientLogName)
		})
		h.ended.fire()
	})
	h.relay = relay.New(conn.Conn, stdout, h.lost)
	return nil
}

// lost ends the run, because the relay has ended or hangs.
func (h *clientHost) lost(err error) {
	if h.cl.Ctx.Err() != nil {
		return
	}
	select {
	case <-h.ended.happened:
		err = fmt.Errorf("it has ended, with the output %q", h.output)
	case <-time.After(time.Second):
	}
	h.cl.Fail(fmt.Errorf("torture lost the container of --client-in %s: %w", h.program.In.Role, err))
}

// connect implements system.Connect. The container must be up.
func (h *clientHost) connect(ctx context.Context, e system.Endpoint) (system.Client, error) {
	c, err := h.relay.Connect(h.program.Command, h.cl.Config.Foreign.Requests)(ctx, e)
	if err != nil {
		return nil, fmt.Errorf("%w\nThe command runs in a container of %s, with the files that it names. An executable must be built for Linux, and statically unless that image has its libraries", err, h.program.In.Role)
	}
	return c, nil
}

// address returns the address of a node by its first name that no other container has.
func (h *clientHost) address(node string) string {
	s := h.cl.System()
	n, _ := s.Node(node)
	others := slices.Concat(s.Nodes, s.Jobs, s.Bystanders)
	names := slices.DeleteFunc(n.Names(), func(name string) bool {
		return name != node && slices.ContainsFunc(others, func(o system.Node) bool { return o.Name != node && slices.Contains(o.Names(), name) })
	})
	return net.JoinHostPort(names[0], strconv.Itoa(int(n.Port)))
}

// ports returns system.Endpoint.Ports. The container reaches each address as the nodes do.
func (h *clientHost) ports() map[string]string {
	all := h.cl.portAddresses()
	for address := range all {
		all[address] = address
	}
	return all
}
