//go:build linux

package agent

import (
	"context"
	"encoding/json"
	"errors"

	"github.com/torture-harness/torture/docker/internal/control"
	"github.com/torture-harness/torture/docker/internal/vdso"
	"github.com/torture-harness/torture/internal/histories/runclock"
)

// serveControl performs the control.Request in text, and returns its control.Response as text.
func (a *agent) serveControl(ctx context.Context, hello Hello, text string) (_ string, err error) {
	var r control.Request
	if err := json.Unmarshal([]byte(text), &r); err != nil {
		return "", err
	}
	var resp control.Response
	switch {
	case r.Time:
		resp.Time, resp.Version = runclock.Read(), control.Version
	case r.Clock != nil && a.sabotaged:
		resp.Clock, err = a.clocks.Serve(ctx, vdso.Request{Read: r.Clock.Read})
	case r.Clock != nil: // the agent of a clock gets no Hello
		resp.Clock, err = a.clocks.Serve(ctx, *r.Clock)
	case r.Fence != nil: // nor does that of a job or a bystander
		err = a.fence.raise(ctx, *r.Fence)
	case r.Blocked:
		resp.Blocked, err = a.fence.blocked()
	case hello.Node == "":
		err = errNoHello
	case r.Gate != nil:
		resp.Gate = a.serveGate(ctx, *r.Gate)
	case r.Trouble != nil:
		resp.Trouble, resp.Files, err = a.serveTrouble(*r.Trouble)
	case r.Corrupt != nil:
		resp.Corrupt, err = a.corrupt(hello, *r.Corrupt)
	case r.Connections != nil:
		resp.Connections, err = a.serveConnections(ctx, hello, *r.Connections)
	case r.Erase != "":
		err = a.disks.erase(r.Erase)
	default:
		err = errors.New("the request asks for nothing that this agent knows")
	}
	return encodeResult(resp), err
}

func encodeResult(r control.Response) string {
	text, _ := json.Marshal(r) // it has only plain data
	return string(text)
}
