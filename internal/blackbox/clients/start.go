package clients

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
)

// askEvery is the pause between two questions to a node that does not serve yet.
const askEvery = 100 * time.Millisecond

// A patience limits the waits of Start. Where a boot time is longer than setup or stranger, it applies.
type patience struct {
	setup    time.Duration // for the set-up, which may take longer than a start
	member   time.Duration // for the first answer of a member; then the run begins without it
	stranger time.Duration // for the first answer of any other node; then the run ends
	newKey   time.Duration // for each step of servesNewKeys
	replica  time.Duration // for a replica to get a built-in client's set-up; then a run in containers begins anyway
}

var defaultPatience = patience{setup: system.DefaultBoot, member: 10 * time.Second, stranger: system.DefaultBoot, newKey: 2 * time.Second, replica: 30 * time.Second}

// Start lets a client set the system up, waits until an operation has succeeded, and connects the
// clients. So neither a broken client nor a slow start counts against the system. The nodes must be up.
func (g *Group) Start(ctx context.Context) error {
	serving := g.cfg.System.Serving()
	if err := g.setUp(ctx, g.writable(), 1, g.fail); err != nil {
		return err
	}
	first, err := g.awaitFirst(ctx, serving)
	if err == nil && g.cfg.AskAll {
		err = g.awaitOthers(ctx, first)
	}
	if err == nil {
		err = g.inferKeyVariants(ctx)
	}
	if err != nil {
		return err
	}
	return g.open(ctx, serving)
}

// Serving returns the number of nodes at which Config.First succeeds now.
func (g *Group) Serving(ctx context.Context) int {
	var n atomic.Int64
	_ = each(g.cfg.System.Serving(), func(node string) error {
		op := g.cfg.First
		if op.Type, op.Node = histories.Invoke, node; g.Invoke(ctx, op).Type == histories.OK {
			n.Add(1)
		}
		return nil
	})
	return int(n.Load())
}

// Restart is like Start, for a system that has been erased. It waits until that many nodes serve. If they
// do not, it returns an error, but the run goes on. The setup avoids unready nodes, since one attempt may take all its time.
// If no writable node is ready, each gets an equal share of that time, since one may still become ready.
// A setup that needs more than its share then fails.
func (g *Group) Restart(ctx context.Context, nodes int, unready func(node string) bool) error {
	defer func(declared []string) { g.supports = declared }(g.supports)
	_ = g.Close() // a client need not cope with an erasure
	asked, turns := slices.DeleteFunc(g.writable(), unready), 1
	if len(asked) == 0 {
		asked = g.writable()
		turns = len(asked)
	}
	if err := g.setUp(ctx, asked, turns, func(err error) error { return err }); err != nil {
		return err
	}
	for giveUp := time.Now().Add(g.bootTime()); g.Serving(ctx) < nodes; {
		if time.Now().After(giveUp) {
			return fmt.Errorf("fewer nodes than before have served a %s within %v", g.cfg.First.F, g.bootTime())
		}
		if err := g.rest(ctx); err != nil {
			return err
		}
	}
	if broken := g.Close(); broken != nil {
		return g.fail(broken)
	}
	return g.open(ctx, g.cfg.System.Serving())
}

// open connects the clients of the serving nodes, and opens the reserve.
func (g *Group) open(ctx context.Context, serving []string) error {
	begun := time.Now()
	err := g.connectAll(ctx, serving)
	if err == nil {
		inTurn := max(1, g.cfg.Clients/len(serving)) // the nodes' clients start side by side
		g.reserve.open(len(serving), time.Since(begun)/time.Duration(inTurn))
	}
	return err
}

// connectAll starts the client of each process at its node.
func (g *Group) connectAll(ctx context.Context, serving []string) error {
	return each(serving, func(node string) error {
		for p := slices.Index(serving, node); p < g.cfg.Clients; p += len(serving) {
			c, err := g.connect(ctx, node)
			if err != nil {
				return err
			}
			g.pools[node].addSpare(c)
		}
		return nil
	})
}

// awaitFirst asks the nodes in turn until Config.First succeeds at one of them, and returns that node.
func (g *Group) awaitFirst(ctx context.Context, serving []string) (string, error) {
	boot, op := g.bootTime(), g.cfg.First
	for giveUp := time.Now().Add(boot); ; {
		var errs []error
		for _, node := range serving {
			op.Type, op.Node = histories.Invoke, node
			done := g.Invoke(ctx, op)
			if done.Type == histories.OK {
				if broken := g.Close(); broken != nil {
					g.cfg.Fail(broken)
				}
				return node, g.cfg.Failure()
			}
			if err := g.rest(ctx); err != nil {
				return "", err
			}
			errs = append(errs, g.describe(done))
		}
		if time.Now().After(giveUp) {
			return "", g.fail(fmt.Errorf("no %s succeeded within %v%s. Its last answers:\n%w", op.F, boot, g.advise("Check the client"), errors.Join(errs...)))
		}
	}
}

// advise continues the sentence that no node has served a client. remedy applies if torture has
// started the nodes, and so knows that they are up.
func (g *Group) advise(remedy string) string {
	if g.cfg.System.Nodes[0].Address != "" {
		return ". Check that the nodes run at these addresses, and check the client"
	}
	return ", although all nodes are up and no fault is in force. " + remedy
}

// bootTime returns the longest boot time of a node that serves clients.
func (g *Group) bootTime() (longest time.Duration) {
	for _, n := range g.cfg.System.Nodes {
		if !n.Internal {
			longest = max(longest, n.BootTime())
		}
	}
	return longest
}

// describe returns the completion of an operation that has not succeeded, as an item of a list. It
// quotes the log of the node's clients.
func (g *Group) describe(done histories.Op) error {
	return fmt.Errorf("  %s at %s: %s: %s%s", done.Node, g.cfg.Address(done.Node), done.Type, done.Error, g.QuoteLog(done.Node))
}

// fail ends the run with err, and returns err.
func (g *Group) fail(err error) error {
	g.cfg.Fail(err)
	return err
}

// rest waits for askEvery. It returns an error if the run or ctx has ended.
func (g *Group) rest(ctx context.Context) error {
	select {
	case <-time.After(askEvery):
	case <-ctx.Done():
	}
	return cmp.Or(g.cfg.Failure(), ctx.Err())
}
