package docker

import (
	"context"
	"errors"

	"github.com/torture-harness/torture/docker/internal/parallel"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/real/clients"
)

// newClients returns the clients of a foreign system. For torture's own nodes the group stays empty.
func (w *World) newClients() *clients.Group {
	f := w.cfg.Foreign
	if f == nil {
		return clients.New(clients.Config{})
	}
	cfg := clients.Config{
		System: f.System, Connect: f.Connect, Workload: f.Workload, Clients: f.Clients, First: f.First, AskAll: f.AskAll, Say: w.cfg.Say,
		Address: func(node string) string { return w.byName[node].address }, Ports: w.portAddresses,
		Flags: w.cfg.Options.Flags, Timeout: w.cfg.Timeout, Dir: store.Dir(w.cfg.Dir), Fail: w.fail, Failure: w.startFailure,
	}
	if h := w.clientHost; h != nil {
		cfg.Connect, cfg.Address, cfg.Ports = h.connect, h.address, h.ports
	}
	return clients.New(cfg)
}

// startClients waits until the jobs have ended and an operation has succeeded, and connects the clients.
// The nodes' writes until then survive a power loss.
func (w *World) startClients(ctx context.Context) error {
	if err := w.awaitJobs(ctx); err != nil {
		return err
	}
	if h := w.clientHost; h != nil {
		if err := w.await(ctx, h.up); err != nil {
			return err
		}
	}
	if err := w.clients.Start(ctx); err != nil {
		return err
	}
	return parallel.Each(w.foreigners(), func(m *foreign) error { return errors.Join(m.noteFiles(ctx), m.syncDisks(ctx)) })
}

func (m *foreign) invoke(ctx context.Context, op histories.Op) (done histories.Op, _ uint64) {
	return m.w.clients.Invoke(ctx, op), 0
}
