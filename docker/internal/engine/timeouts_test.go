package engine

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptrace"
	"testing"
	"testing/synctest"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/client"

	"github.com/torture-harness/torture/histories"
)

type silentEngine struct{}

func (silentEngine) RoundTrip(r *http.Request) (*http.Response, error) {
	httptrace.ContextClientTrace(r.Context()).WroteRequest(httptrace.WroteRequestInfo{})
	<-r.Context().Done()
	return nil, r.Context().Err()
}

// The errors come from the engine's own client, since Condense depends on how that wraps them.
func TestCondense(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &pace{next: silentEngine{}, query: func(context.Context) {}, load: func() (histories.Load, bool) {
			return histories.Load{Ready: 3, Processors: 2}, true
		}}
		cli, err := client.NewClientWithOpts(client.WithHTTPClient(&http.Client{Transport: p}))
		if err != nil {
			t.Fatal(err)
		}
		other := errors.New("node n9: no space left")
		var errs []error
		for _, node := range []string{"n1", "n2", "n3"} {
			errs = append(errs, fmt.Errorf("node %s: start: %w", node, cli.ContainerStart(t.Context(), node, container.StartOptions{})))
		}
		got := Condense(errors.Join(append(errs, other)...))
		const want = "node n1: start: the docker engine timed out after 15s (this machine's load average is 3.0 on 2 processors), as it did for 2 more of its requests. " +
			"The usual cause is load: try again when the machine is less busy\nnode n9: no space left"
		if got.Error() != want || !errors.Is(got, context.DeadlineExceeded) {
			t.Errorf("got %q, want %q", got, want)
		}
		if Condense(other) != other || Condense(nil) != nil {
			t.Error("an error without a timeout has changed")
		}
	})
}
