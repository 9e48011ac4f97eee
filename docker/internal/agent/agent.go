//go:build linux

package agent

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"

	"github.com/torture-harness/torture/docker/internal/control"
	"github.com/torture-harness/torture/docker/internal/host"
	"github.com/torture-harness/torture/docker/internal/probe"
	"github.com/torture-harness/torture/docker/internal/trialnode"
	"github.com/torture-harness/torture/docker/internal/vdso"
	"github.com/torture-harness/torture/internal/base/resources"
)

// Main runs the agent. It reads requests from in and writes responses to out, until in or
// ctx ends.
func Main(ctx context.Context, in io.Reader, out io.Writer) error {
	if os.Getenv(trialnode.Variable) != "" {
		return trialnode.Run(ctx)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	a := &agent{out: bufio.NewWriter(out), sabotaged: os.Getenv(Sabotage) == SabotageAck}
	a.tail.send = func(r Records) error { return a.respond(Response{Records: &r}) }
	lines := make(chan []byte)
	ended := make(chan error, 1)
	go func() {
		s := bufio.NewScanner(in)
		s.Buffer(nil, maxLine)
		for s.Scan() {
			select {
			case lines <- append([]byte(nil), s.Bytes()...):
			case <-ctx.Done():
				return
			}
		}
		ended <- s.Err()
	}()
	defer a.disks.close()
	var open sync.WaitGroup
	defer open.Wait()
	defer a.listener.set(Listen{})
	defer cancel()
	for {
		select {
		case <-ctx.Done():
			return nil
		case err := <-ended:
			if err != nil {
				return fmt.Errorf("agent: read requests: %w", err)
			}
			return nil
		case line := <-lines:
			r, err := decode(line)
			if err != nil {
				_ = a.respond(Response{ID: r.ID, Error: fmt.Sprintf("request %.80q: %v", line, err)})
				continue
			}
			open.Go(func() {
				resp := a.serve(ctx, r)
				resp.ID = r.ID
				_ = a.respond(resp) // if the connection is broken, the harness asks again
			})
		}
	}
}

type agent struct {
	sabotaged bool

	writing sync.Mutex
	out     *bufio.Writer

	mu       sync.Mutex // guards hello
	hello    Hello
	prober   prober
	ruler    kernelRules
	tail     tail
	listener listener
	disks    disks
	traps    traps
	tap      tap
	fence    fence

	corrupter corrupter
	clocks    vdso.Keeper
	waits     resources.WaitMeter
}

func (a *agent) respond(r Response) error {
	b, err := json.Marshal(r)
	if err != nil {
		return err
	}
	a.writing.Lock()
	defer a.writing.Unlock()
	a.out.Write(b)
	a.out.WriteByte('\n')
	return a.out.Flush()
}

var errNoHello = errors.New("the agent has not been told whose it is")

func (a *agent) serve(ctx context.Context, r Request) Response {
	a.mu.Lock()
	hello := a.hello
	a.mu.Unlock()
	var resp Response
	var err error
	switch {
	case r.Hello != nil:
		err = a.setHello(*r.Hello)
	case r.Able:
		resp.Able = a.ruler.abilities()
	case r.Load > 0:
		resp.Load, err = a.measureLoad(ctx, r.Load)
	case r.Listen != nil:
		err = a.listener.set(*r.Listen)
	case r.Control != "":
		resp.Control, err = a.serveControl(ctx, hello, r.Control)
	case hello.Node == "":
		err = errNoHello
	case r.Rules != nil && !a.sabotaged:
		if resp.Tampered, err = a.ruler.inspect(); err == nil {
			err = a.ruler.apply(hello, *r.Rules)
		}
	case r.Rules != nil:
	case r.Inspect:
		resp.Tampered, err = a.ruler.inspect()
	case r.Probe != nil:
		resp.Links, err = a.prober.probe(ctx, hello, *r.Probe)
	case r.Call != nil:
		resp.Answer, err = call(ctx, hello.HTTP, *r.Call)
	case r.Write != nil:
		err = os.WriteFile(filepath.Join(hello.Data, filepath.Base(r.Write.Name)), r.Write.Content, 0o666)
	case r.Ask != nil:
		var answer []byte
		answer, err = probe.Fetch(ctx, r.Ask.Address, r.Ask.Probe, r.Ask.Timeout)
		if r.Ask.Fetch {
			resp.Answer = &Answer{Body: answer}
		}
		if errors.As(err, new(probe.Refusal)) {
			resp.Refusal, err = err.Error(), nil
		}
	case r.Dropped:
		resp.Dropped, err = a.ruler.dropped()
	case r.Mount != nil:
		err = a.disks.mount(*r.Mount)
	case r.Sync:
		a.disks.sync()
	case r.Power && !a.sabotaged:
		var result control.Response
		resp.Lost, result, err = a.disks.losePower()
		resp.Control = encodeResult(result)
	case r.Power:
	case r.Disk && hello.Foreign:
		resp.Disk = a.disks.state()
	case r.Disk:
		resp.Disk = &Disk{}
		resp.Disk.Unsynced, resp.Disk.Doomed, err = host.Unsynced(hello.Data)
	case r.Tail != nil:
		resp.Offset, err = a.tail.serve(ctx, filepath.Join(hello.Data, filepath.Base(r.Tail.Name)), *r.Tail)
	default:
		err = errors.New("the request asks for nothing that this agent knows")
	}
	if err != nil {
		resp.Error = err.Error()
	}
	return resp
}

// setHello stores to which node the agent belongs. From then on, the agent answers probes
// of other agents.
func (a *agent) setHello(h Hello) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if h.Node == "" {
		return errors.New("hello names no node")
	}
	if err := a.prober.listen(h.Peer + 1); err != nil {
		return err
	}
	a.hello = h
	if err := pinNeighbours(h); err != nil && len(h.Peers) >= learnableNodes {
		return fmt.Errorf("a cluster of more than %d nodes needs permanent ARP entries: %w", learnableNodes, err)
	}
	return nil
}
