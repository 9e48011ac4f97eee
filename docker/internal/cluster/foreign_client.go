package cluster

import (
	"context"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/clients"
)

// newClients returns the clients of a foreign system. For torture's own nodes the group stays empty.
func newClients(cl *Cluster) *clients.Group {
	f := cl.Config.Foreign
	if f == nil {
		return clients.New(clients.Config{})
	}
	cfg := clients.Config{
		System: f.System, Connect: f.Connect, Workload: f.Workload, Requests: f.Requests, Clients: f.Clients, First: f.First, AskAll: f.AskAll, Say: cl.Config.Say,
		Address: func(node string) string { return cl.ByName[node].Address }, Ports: cl.portAddresses,
		Flags: cl.Config.Options.Flags, Timeout: cl.Config.Timeout, Dir: store.Dir(cl.Config.Dir), Fail: cl.Fail, Failure: cl.startFailure,
	}
	if h := cl.clientHost; h != nil {
		cfg.Connect, cfg.Address, cfg.Ports = h.connect, h.address, h.ports
	}
	return clients.New(cfg)
}

// StartClients waits until the jobs have ended and an operation has succeeded, and connects the clients.
// Only a foreign system needs it.
func (cl *Cluster) StartClients(ctx context.Context) error {
	if err := cl.Companions.awaitJobs(ctx); err != nil {
		return err
	}
	if h := cl.clientHost; h != nil {
		if err := cl.await(ctx, h.up); err != nil {
			return err
		}
	}
	err := cl.clients.Start(ctx)
	if err != nil {
		return err
	}
	cl.surveyor = cl.clients.Surveyor(cl.Now, func(op histories.Op) { cl.Out.Put(op, 0) })
	if cl.surveyor != nil {
		cl.Working.Go(func() { cl.surveyor.Run(cl.Ctx) })
	}
	return nil
}

// ClientSupports returns the variants that the client has declared during StartClients.
func (cl *Cluster) ClientSupports() []string { return cl.clients.Supports() }

func (m *ForeignNode) Invoke(ctx context.Context, op histories.Op) (done histories.Op, _ uint64) {
	return m.cl.clients.Invoke(ctx, op), 0
}
