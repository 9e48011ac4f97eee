package sqlclient

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"syscall"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/blackbox/database/dburl"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/system"
)

// This file decides where an operation may run, and what its outcome is. operations.go has the statements.

// RoleLife is the time for which a client trusts a role that no statement can check by itself.
const RoleLife = 200 * time.Millisecond

// errDemoted is the error of a write that may have committed at a replica, which no other node follows.
var errDemoted = errors.New("the node may have been demoted before the commit")

// A client implements database.Client.
type client struct {
	*Driver
	link
	workload, address string
	nodes             map[string]string // see system.Endpoint
	survey            database.Survey

	reads   bool        // the current operation only reads
	enclose bool        // the current operation needs a transaction even for one statement
	weaker  dburl.Level // replaces the level of reads, once the node has refused serializable
	refused bool        // the last operation has found a replica
	led     time.Time   // when the node last said that it leads

	hidesProgress bool // the server has refused Session.Progress
	hasTable      bool // according to the latest Describe
}

// uncommitted marks the error of an operation that has sent nothing that could commit.
type uncommitted struct{ error }

func (e uncommitted) Unwrap() error { return e.error }

// Supports implements system.VariantClient. The delete of an absent row is a read at the primary, which may
// not yet see a row that its synchronous standby returns. So reads at any node exclude deletes.
func (c *client) Supports() []string {
	all := []string{variant.WriteOnce, variant.ManyKeys, variant.SeveralSets, variant.LargeValues}
	if c.Config.URL.ReadsAnywhere() {
		return all
	}
	return append(all, variant.Deletes)
}

// Do implements system.Client.
func (c *client) Do(ctx context.Context, op histories.Op) (result any, err error) {
	if err := c.open(ctx); err != nil {
		rest(ctx)
		return nil, outcome(uncommitted{err})
	}
	session := c.session
	c.reads = op.F == database.Leads || kinds.ReadOnly(op.F, op.Value)
	if op.F == database.Leads {
		result, err = c.session.Leads(ctx)
	} else {
		result, err = c.atRightNode(ctx, op)
	}
	if guard := c.Config.Guard; guard != nil && c.Full(err) { // further writes would take any space that becomes free
		guard.Refuse(database.Misconfiguredf("%s: %v. %s", c.address, err, freeSpace))
	}
	c.refused = errors.Is(err, system.NotLeader)
	switch anyNode := c.Config.URL.ReadsAnywhere(); {
	case anyNode && err != nil && session.Broken() && !errors.Is(err, system.ErrBroken):
		// The next connection may reach a replica that lags further. An unknown outcome ends the process, and so its guarantees.
		return nil, errors.New(outcome(err).Error())
	case !anyNode && c.refused && time.Since(c.opened) > time.Second:
		c.Close() // a proxy may by now send new connections to the primary
	}
	if err != nil && c.reads {
		err = uncommitted{err}
	}
	return result, outcome(err)
}

// anywhere reports whether a replica may serve the current operation.
func (c *client) anywhere() bool { return c.reads && c.Config.URL.ReadsAnywhere() }

// atRightNode performs op, unless the node is a replica that must not serve it. It repeats only a read
// that the server has refused.
func (c *client) atRightNode(ctx context.Context, op histories.Op) (any, error) {
	doubtful := c.refused || c.LaxReplicas && (!c.reads || c.led.Before(c.opened) || time.Since(c.led) > RoleLife)
	if doubtful && !c.anywhere() {
		if err := c.mustLead(ctx); err != nil {
			return nil, err
		}
	}
	if !c.reads {
		err := c.tallyAt(c.address).mayWrite(ctx, c.session)
		if err != nil {
			return nil, err
		}
	}
	c.enclose = c.reads && c.weaker != ""
	result, err := c.perform(ctx, op)
	switch {
	case errors.Is(err, NotSerializable) && c.anywhere():
		c.weaker, c.enclose = dburl.RepeatableRead, true
		result, err = c.perform(ctx, op)
	case c.reads && errors.Is(err, system.NotLeader) && c.mustLead(ctx) == nil:
		// A proxy has sent the query to a replica. It sends transactions to the primary.
		c.enclose = true
		result, err = c.perform(ctx, op)
	}
	switch {
	case errors.Is(err, NotSerializable):
		return nil, system.NotLeader
	case errors.Is(err, system.Gone): // a replica may not have the table yet
		return nil, cmp.Or(c.mustLead(ctx), err)
	case err == nil && !c.reads && op.F != "dequeue" && c.session.Privileged(): // a lost dequeue only repeats its element
		if leads, _ := c.session.Leads(ctx); !leads {
			return nil, errDemoted
		}
	}
	return result, err
}

// mustLead returns system.NotLeader at a replica.
func (c *client) mustLead(ctx context.Context) error {
	if err := c.open(ctx); err != nil {
		return uncommitted{err}
	}
	return c.sessionMustLead(ctx)
}

// sessionMustLead is mustLead for an open transaction. It never opens another session, whose COMMIT would succeed without the writes.
func (c *client) sessionMustLead(ctx context.Context) error {
	switch leads, err := c.session.Leads(ctx); {
	case err != nil:
		return uncommitted{err}
	case !leads:
		return system.NotLeader
	}
	c.led = time.Now()
	return nil
}

// single calls body, which sends one statement.
func (c *client) single(ctx context.Context, body func() error) error {
	if c.enclose || c.EnclosesWrites && !c.reads || !c.session.Autocommits() {
		return c.transact(ctx, "", body)
	}
	return body()
}

// transact calls body in a transaction. After an error of body, COMMIT is never sent, so the transaction has no effect.
func (c *client) transact(ctx context.Context, level dburl.Level, body func() error) error {
	if c.reads {
		level = cmp.Or(c.weaker, level)
	}
	err := c.session.Begin(ctx, level)
	if err == nil {
		err = body()
	}
	if err == nil && !c.reads && c.session.Privileged() { // the server would commit even after a demotion
		err = c.sessionMustLead(ctx)
	}
	if err != nil {
		err = uncommitted{err}
	} else if _, err = c.session.Exec(ctx, "COMMIT"); err == nil {
		return nil
	}
	// The next operation must not commit these writes. Even a refused COMMIT may leave the transaction open.
	if _, failure := c.session.Exec(ctx, "ROLLBACK"); failure != nil {
		c.session.Close()
	}
	return err
}

// outcome returns err in the form of system.Client.Do. Its text lacks addresses, since results group errors by their texts.
func outcome(err error) error {
	if err == nil || errors.Is(err, system.ErrBroken) || errors.As(err, new(system.NoEffect)) {
		return err
	}
	brief := err
	if e, ok := errors.AsType[*net.OpError](err); errors.Is(err, context.DeadlineExceeded) || ok && e.Timeout() {
		brief = errors.New("timeout")
	} else if errno, isErrno := errors.AsType[syscall.Errno](err); isErrno {
		brief = errno
	} else if ok {
		brief = e.Err
	} else if errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, io.EOF) {
		brief = errors.New("connection closed")
	}
	if errors.As(err, new(uncommitted)) {
		return system.NoEffect(brief.Error())
	}
	return brief
}
