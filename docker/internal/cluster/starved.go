package cluster

import (
	"context"
	"fmt"
	"net"
	"net/http"

	"github.com/docker/docker/client"

	"github.com/torture-harness/torture/internal/blackbox/clients"
)

// watchDials ends the run with an error if t cannot connect because this process lacks a
// resource. Otherwise the nodes would seem to refuse connections, or the Docker engine to
// be gone.
func (cl *Cluster) watchDials(t *http.Transport) {
	dial := t.DialContext
	t.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		if clients.Starved(err) {
			cl.Fail(fmt.Errorf("torture cannot open network connections for lack of file descriptors, local ports or memory: %w. Raise the limit of open files (ulimit -n), or end other programs", err))
		}
		return conn, err
	}
}

// watchEngineDials is an option for the Docker engine's client. It applies watchDials to
// the client's connections.
func (cl *Cluster) watchEngineDials(cli *client.Client) error {
	if t, ok := cli.HTTPClient().Transport.(*http.Transport); ok && t.DialContext != nil {
		cl.watchDials(t)
	}
	return nil
}
