// Package database declares what the built-in clients of databases have in common: their settings, their
// interface, and the workloads of each protocol. It imports no driver. Each protocol has its client in a
// subpackage, and drivers chooses among these.
package database

import (
	"context"
	"fmt"

	"github.com/torture-harness/torture/internal/blackbox/database/dburl"
	"github.com/torture-harness/torture/internal/histories/replica"
	"github.com/torture-harness/torture/system"
)

// Config has the settings that all clients of a run share.
type Config struct {
	// URL has the login and the parameters. A client connects to system.Endpoint.Address, and not to the URL's hosts. Only
	// Sentinels are found there, by way of system.Endpoint.Ports if that has them.
	URL dburl.URL
	// Getenv returns the variables of the protocol's own tools, such as PGPASSWORD. It returns "" for all of them if
	// the client must ignore the user's environment. It is never nil.
	Getenv func(name string) string
	// FirstKey is the number of the workload's first key. It tells the data of this run from that of others.
	FirstKey int
	// Disposable means that torture has started the nodes for this run. Only then may a client affect more than
	// its own data, as a compaction does.
	Disposable bool
	// HostNames has the name that a node's certificate must have, by node. If a node lacks one, it is the host of its address.
	HostNames map[string]string
	// Guard protects the servers of a run with --at. It is nil for all other runs, and for the removal of data.
	Guard *Guard
}

// Namespace returns the name of the run's table in SQL. In other protocols, each key of the run begins with it.
func (c Config) Namespace() string { return fmt.Sprintf("torture_%d", c.FirstKey) }

// A Driver makes the clients of one run. Its methods may be called concurrently.
type Driver interface {
	// Connect implements system.Connect.
	Connect(ctx context.Context, e system.Endpoint) (Client, error)
	// Removal returns a statement or a command of the protocol's usual tool that removes the run's data. It has no password.
	Removal() string
}

// A Client is the built-in client of one node. Do also serves the operation Leads.
//
// Setup returns a Misconfigured error for a mistake of the user. It returns system.NotLeader at a replica.
type Client interface {
	system.SetupClient
	system.VariantClient
	// Survey returns what a successful Setup of this client has found out about the server.
	Survey() Survey
	// Remove removes all data of the run, and nothing else. It returns system.NotLeader at a replica.
	Remove(ctx context.Context) error
}

// A Describer is a Client that can describe the servers of its system. Setup must have succeeded at some client.
type Describer interface {
	// Describe returns the state of the server at an advertised address, or for "" that of the client's own node.
	// It leaves out Node, Address, Behind and Error. After an error, the result has what the server has told before.
	Describe(ctx context.Context, advertised string, withDigest bool) (Sighting, error)
}

// A Sighting is what a Describer has learned at one address.
type Sighting struct {
	replica.Server
	ID         string   // the same at each address of one server; may be ""
	Neighbours []string // the advertised addresses of further servers to which clients may be led
	Guide      bool     // it has no data, and only leads to its neighbours
}

// Leads is the operation of the probe for the leader. Its result is true if the node considers itself a primary.
const Leads = "leads"

// A Survey describes a server.
type Survey struct {
	// Notes are sentences for the user, without a final period. The first names the product and its version. Others name the
	// isolation level, or warn of a setting that loses data by design.
	Notes []string
	// Model is the consistency model that the server promises for the transactions of this run, as package txn names it.
	Model string
	// Spread is the number of consecutive keys that reach each shard. It is 0 if the server shows no shards.
	Spread int
}

// Misconfigured is an error that lasts until the user changes something: a wrong password, a missing right, an
// unknown database, an untrusted certificate or another protocol. Its text names the remedy.
type Misconfigured struct{ error }

// Misconfiguredf returns a Misconfigured error with a formatted text.
func Misconfiguredf(format string, args ...any) error {
	return Misconfigured{fmt.Errorf(format, args...)}
}

func (e Misconfigured) Unwrap() error { return e.error }
