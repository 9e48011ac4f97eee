// Package sqlclient performs the workloads in SQL, for the packages postgres and mysql. It knows no wire protocol.
//
// All data of a run is in one table with the columns k, e and v. The key k and the element e form the primary key.
// A register, a counter or a list has one row, whose e is 0. A set or a queue has a row for each element.
//
// No statement is prepared, and no setting outlasts a transaction, so that a pooler may change the session between operations.
// The exception is the variable for fresh reads, which package mysql sets for a session at Percona's Galera and at Group Replication.
package sqlclient

import (
	"context"
	"sync"

	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/blackbox/database/dburl"
	"github.com/torture-harness/torture/internal/histories/replica"
	"github.com/torture-harness/torture/system"
)

// NotSerializable is the error of a replica that refuses the level serializable. It never reaches a history.
const NotSerializable system.NoEffect = "a replica lacks the level serializable"

// Driver implements database.Driver for one dialect of SQL.
type Driver struct {
	Config database.Config
	// Login returns the function that opens a session at a node.
	Login func(system.Endpoint) (Login, error)
	// Remedy returns what the user must change after an error of Setup, or "" if the error may pass.
	Remedy func(error) string
	// TwoPrimaries is the remedy for two servers that both take writes, although they form no cluster.
	TwoPrimaries string
	// Full reports whether an error says that the server's disk or a quota of space is full.
	Full func(error) bool

	Table  string
	Create []string // statements that create Table durably unless it exists, and that need each right of Remove
	// AtPrimary begins a query that a proxy must not send to a replica.
	AtPrimary string
	// Upsert follows an INSERT, and precedes the new value of an existing row.
	Upsert string
	// Integer is the type to which CAST converts v.
	Integer string
	// AsText follows a number that CONCAT must get as a text.
	AsText string
	// Returning means that INSERT has the clause RETURNING.
	Returning bool
	// EnclosesWrites means that even a single write gets a transaction, since a server or a proxy may repeat a statement outside of one.
	EnclosesWrites bool
	// LaxReplicas means that a replica may accept a write, and may pass the Guard of its sessions.
	// The client then calls Session.Leads before each write, and often between reads.
	LaxReplicas bool

	tallies sync.Map // by address: its *tally
}

// A Login opens a session. ctx limits only the call.
type Login func(ctx context.Context) (Session, error)

// A Session is a connection to a server. It sends each statement once.
//
// An error wraps a system.NoEffect only if that is true even of a statement that commits.
type Session interface {
	// Query performs a statement, and adds the first column of its rows to r.
	Query(ctx context.Context, sql string, r *Rows) error
	// Exec performs a statement without rows, such as COMMIT. It returns the number of rows that the statement has matched.
	Exec(ctx context.Context, sql string) (matched int64, err error)
	// Begin begins a transaction. The level "" is the server's default, or else the weakest one without dirty reads.
	Begin(ctx context.Context, level dburl.Level) error
	// Autocommits reports whether a single statement needs no transaction around it.
	Autocommits() bool
	// Privileged reports whether the user may write even at a server that is read-only.
	Privileged() bool
	// Guard returns a query that has one row with NULL at a replica, and otherwise none.
	Guard() string
	// Leads reports whether the server takes writes as a primary.
	Leads(ctx context.Context) (bool, error)
	// Describe returns the server's product and settings.
	Describe(ctx context.Context) (Server, error)
	// Progress returns the Name, Position and Delay of the server, as far as it tells them. Leads must precede it.
	Progress(ctx context.Context) (replica.Server, error)
	// Inspect returns the server's Standing, and commits nothing. The error is Misconfigured if a run with that table could harm the server.
	Inspect(ctx context.Context, table string) (Standing, error)
	// Busy returns no less than the number of torture's statements that the server performs for other connections, also for closed ones.
	Busy(ctx context.Context) (int, error)
	// Broken reports whether the connection has ended.
	Broken() bool
	// Close ends the session. The server then rolls an open transaction back.
	Close()
}

// A Server describes the other end of a Session.
type Server struct {
	Product  string   // with its version
	Warnings []string // see database.Survey.Notes
	Default  dburl.Level
	// Models has the consistency model that each level promises, without real-time order.
	Models map[dburl.Level]string
}

// Rows collects the values of one column.
type Rows struct {
	joined []byte // with commas
	count  int
	null   bool // only Session.Guard selects NULL
}

// Add copies the value of a row, which is nil for NULL.
func (r *Rows) Add(value []byte) {
	if r.count++; r.count > 1 {
		r.joined = append(r.joined, ',')
	}
	r.joined, r.null = append(r.joined, value...), r.null || value == nil
}

// String returns the values, with commas between them.
func (r *Rows) String() string { return string(r.joined) }

// Connect implements database.Driver.
func (d *Driver) Connect(_ context.Context, e system.Endpoint) (database.Client, error) {
	c, err := d.newClient(e)
	if err != nil {
		return nil, err
	}
	return c, nil
}

func (d *Driver) newClient(e system.Endpoint) (*client, error) {
	login, err := d.Login(e)
	if err != nil {
		return nil, err
	}
	admit := func(ctx context.Context) (Session, error) { return d.tallyAt(e.Address).admit(ctx, login) }
	return &client{Driver: d, workload: e.Workload, address: e.Address, nodes: e.Nodes, link: link{login: admit}}, nil
}

// Removal implements database.Driver.
func (d *Driver) Removal() string { return "DROP TABLE IF EXISTS " + d.Table }
