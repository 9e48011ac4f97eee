// Package fake has a Docker engine and agents for tests. They give answers that real ones cannot be made
// to give on demand, such as a hang in the middle of a request.
package fake

import (
	"bufio"
	"encoding/json"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/docker/docker/api/types"
	"github.com/docker/docker/pkg/stdcopy"

	"github.com/torture-harness/torture/docker/internal/agent"
	"github.com/torture-harness/torture/histories"
)

// Engine points DOCKER_HOST at an engine whose answers are those of serve, until the test ends. If serve
// is nil, the engine knows no container.
func Engine(t *testing.T, serve http.HandlerFunc) {
	if serve == nil {
		serve = http.NotFound
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Api-Version", "1.41")
		if !strings.HasSuffix(r.URL.Path, "/_ping") {
			serve(w, r)
		}
	}))
	t.Cleanup(server.Close)
	t.Setenv("DOCKER_HOST", "tcp://"+server.Listener.Addr().String())
}

// Agents returns the answer of a node's agent to r. It is called concurrently.
type Agents func(node string, r agent.Request) agent.Response

// Connect returns a connection to the agent of the named node. If serve is nil, the agent acknowledges everything.
func (serve Agents) Connect(t *testing.T, node string) types.HijackedResponse {
	near, far := net.Pipe()
	go func() {
		var writing sync.Mutex
		out := stdcopy.NewStdWriter(far, stdcopy.Stdout)
		for s := bufio.NewScanner(far); s.Scan(); {
			var r agent.Request
			if err := json.Unmarshal(s.Bytes(), &r); err != nil {
				t.Errorf("request %q to the agent of %s: %v", s.Bytes(), node, err)
			}
			go func() {
				var resp agent.Response
				if serve != nil {
					resp = serve(node, r)
				}
				resp.ID = r.ID
				writing.Lock()
				defer writing.Unlock()
				_, _ = out.Write(append(histories.Encode(resp), '\n')) // the test may be over
			}()
		}
	}()
	return types.HijackedResponse{Conn: near, Reader: bufio.NewReader(near)}
}
