// Package engine talks to a Docker engine. It finds the engine as the docker command does,
// creates the image of torture's containers, resolves the images of real systems, and
// removes what runs have left. Package docker builds its world on it.
package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"time"

	"github.com/docker/docker/api/types"
	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/filters"
	"github.com/docker/docker/client"
)

// The client of the engine is github.com/docker/docker, a fixed choice of the project.
// That module is deprecated in favour of github.com/moby/moby/client and
// github.com/moby/moby/api. It supports versions of the API up to 1.51, and Docker Engine
// 29 requires 1.44 or later.
//
// Scanners report GO-2026-4883 and GO-2026-4887 for every version of the module. Both are
// vulnerabilities of the engine, which version 29.3.1 fixes. One is in the comparison of a
// plugin's privileges at its installation, the other in the data for authorization plugins.
// torture contains only the client and the types of the API, not the engine. A test of this
// repository's imports ensures that.

// Labels of the objects that torture creates on an engine.
const (
	label     = "torture"      // label of all these objects; its value is "1"
	LabelRun  = "torture.run"  // label with the run's id
	LabelRole = "torture.role" // label with the container's role, such as RoleNode
)

// Roles of containers.
const (
	RoleNode      = "node"
	RoleAgent     = "agent"
	RoleClock     = "clock"     // the agent that shifts a node's time of day
	RoleCompanion = "companion" // a job or a bystander
	RoleClient    = "client"    // it runs the client programs
	// RoleLifeline is the role of a run's first container, the lifeline. Its only purpose is
	// to end with the harness: the Docker engine closes the container's input when the
	// harness's connection breaks. This works even if the harness is killed, or runs on
	// another machine. So a run is in progress while its lifeline runs. As long as the
	// lifeline exists, other runs cannot remove the image.
	RoleLifeline = "lifeline"
)

// Timeout limits one request to the Docker engine. Normally a request takes a
// fraction of a second. A slow engine gets more time, as WithTimeout describes.
const Timeout = 15 * time.Second

// TimeoutMax outlasts the longest time that a slow engine gets for one request.
const TimeoutMax = (stretchMax + 1) * Timeout

// AnswerTimeout limits the time for one answer of the Docker engine, which normally
// takes milliseconds.
const AnswerTimeout = 4 * time.Second

// Info describes a Docker engine.
type Info struct {
	Host    string // address of the engine, such as unix:///var/run/docker.sock
	Context string // the docker command's context with this address; "default" if none was chosen
	Product string // "Docker Engine" or "Podman"
	Version string
	API     string // version of the engine's API that is used
	OS      string // operating system of the machine that runs the containers
	Arch    string // architecture of that machine, in Go's spelling
	Kernel  string // kernel version of that machine
}

// String returns the engine's product, version, address, context and API version.
func (i Info) String() string {
	return fmt.Sprintf("%s %s at %s (context %s), API %s", cmp.Or(i.Product, dockerProduct), i.Version, i.Host, i.Context, i.API)
}

// Available implements docker.Available, which documents it.
func Available(ctx context.Context) (Info, error) {
	cli, err := Connect()
	if err != nil {
		return Info{}, err
	}
	defer cli.Close()
	return Inspect(ctx, cli)
}

// Connect returns a client for the engine that the docker command would use. It does not
// contact the engine yet. more are further options for the client. A request fails if its
// answer does not begin within Timeout.
func Connect(more ...client.Opt) (*client.Client, error) {
	cli, err := connectWithoutTimeout(more...)
	if err != nil {
		return nil, err
	}
	return cli, addPace(cli)
}

// connectWithoutTimeout is like Connect, but only its context limits a request. The engine begins
// its answer to a transfer of images only after it has processed all layers.
func connectWithoutTimeout(more ...client.Opt) (*client.Client, error) {
	e, err := currentEndpoint()
	if err != nil {
		return nil, err
	}
	cli, err := client.NewClientWithOpts(append([]client.Opt{e.configure, client.WithAPIVersionNegotiation()}, more...)...)
	if err != nil {
		return nil, fmt.Errorf("invalid settings for the docker engine%s: %w (see DOCKER_HOST)", e.of(), err)
	}
	return cli, nil
}

// Attach connects to the output of a container and, if in is true, to its input. Unlike
// the client's ContainerAttach, it returns when ctx ends.
func Attach(ctx context.Context, cli *client.Client, id string, in bool) (types.HijackedResponse, error) {
	ctx, cancel := WithTimeout(ctx, cli, Timeout)
	defer cancel()
	type result struct {
		conn types.HijackedResponse
		err  error
	}
	came := make(chan result)
	go func() {
		conn, err := cli.ContainerAttach(ctx, id, container.AttachOptions{Stream: true, Stdin: in, Stdout: true, Stderr: true})
		select {
		case came <- result{conn, err}:
		case <-ctx.Done():
			if err == nil {
				conn.Close()
			}
		}
	}()
	select {
	case r := <-came:
		return r.conn, r.err
	case <-ctx.Done():
		return types.HijackedResponse{}, context.Cause(ctx)
	}
}

// InspectContainer returns the Docker engine's description of a container. Its State and
// NetworkSettings are never nil.
func InspectContainer(ctx context.Context, cli *client.Client, id string) (container.InspectResponse, error) {
	c, err := cli.ContainerInspect(ctx, id)
	if err == nil && (c.ContainerJSONBase == nil || c.State == nil || c.NetworkSettings == nil) {
		err = fmt.Errorf("the docker engine at %s did not report the state of container %.12s", cli.DaemonHost(), id)
	}
	return c, err
}

// Check returns an error unless the Docker engine answers a query within
// AnswerTimeout. The query lists containers, since an engine that hangs may still
// answer a ping.
func Check(ctx context.Context, cli *client.Client) error {
	ctx, cancel := WithTimeout(ctx, cli, AnswerTimeout)
	defer cancel()
	_, err := cli.ContainerList(ctx, container.ListOptions{Limit: 1})
	return err
}

// Inspect describes the engine of cli, as Available does.
func Inspect(ctx context.Context, cli *client.Client) (Info, error) {
	ctx, cancel := WithTimeout(ctx, cli, Timeout)
	defer cancel()
	e := endpoint{context: currentContext()}
	v, err := cli.ServerVersion(ctx)
	if errors.Is(err, fs.ErrPermission) {
		return Info{}, fmt.Errorf("this user may not open the socket of the docker engine at %s%s: %w. "+
			"Join the socket's group (sudo usermod -aG docker $USER) and log in again, or use a rootless engine", cli.DaemonHost(), e.of(), fs.ErrPermission)
	}
	if err != nil {
		return Info{}, fmt.Errorf("no docker engine answers at %s%s: %w (see DOCKER_HOST)", cli.DaemonHost(), e.of(), Condense(err))
	}
	i := Info{Host: cli.DaemonHost(), Context: e.context, Product: productOf(v), Version: v.Version, API: cli.ClientVersion(), OS: v.Os, Arch: v.Arch, Kernel: v.KernelVersion}
	if i.OS != "linux" {
		return i, fmt.Errorf("the docker engine at %s runs %q containers: nodes need linux (see DOCKER_HOST)", i.Host, i.OS)
	}
	return i, nil
}

// Values of Info.Product.
const (
	dockerProduct = "Docker Engine"
	Podman        = "Podman"
)

// productOf returns Info.Product. Podman serves Docker's API, and names itself among the components.
func productOf(v types.Version) string {
	for _, c := range v.Components {
		if strings.HasPrefix(c.Name, "Podman") {
			return Podman
		}
	}
	return dockerProduct
}

// RunFilter selects the objects of a run, or of all runs if run is "". It always checks
// the label with the run's id: a user's container that is made from torture's image
// inherits the other label.
func RunFilter(run string) filters.Args {
	if run == "" {
		return filters.NewArgs(filters.Arg("label", label+"=1"), filters.Arg("label", LabelRun))
	}
	return filters.NewArgs(filters.Arg("label", label+"=1"), filters.Arg("label", LabelRun+"="+run))
}

// imageFilter selects torture's images, which have no label with a run's id.
func imageFilter() filters.Args { return filters.NewArgs(filters.Arg("label", label+"=1")) }

// Labels returns the labels for an object of the given run.
func Labels(run string) map[string]string { return map[string]string{label: "1", LabelRun: run} }
