package clients

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/system"
)

// setUp lets a client prepare the system. It asks the writable nodes in turn, since only the leader
// may be able to do that. Each attempt gets 1/turns of the time limit, and none begins after that limit.
// If none succeeds, the error passes through fail.
func (g *Group) setUp(ctx context.Context, writable []string, turns int, fail func(error) error) error {
	if len(writable) == 0 {
		return nil
	}
	limit, answers := g.setupTime(), make([]error, len(writable))
	for i, giveUp := 0, time.Now().Add(limit); ; i = (i + 1) % len(writable) {
		done := g.setUpAt(ctx, writable[i], limit/time.Duration(turns))
		if done.Type == histories.OK {
			if err := g.awaitReplicas(ctx, writable[i]); err != nil {
				return fail(err)
			}
			return g.cfg.Failure()
		}
		if err := g.rest(ctx); err != nil {
			return err
		}
		if answers[i] = g.describe(done); time.Now().After(giveUp) {
			advice := g.advise("Check the client, or declare a longer boot time")
			if g.cfg.System.Database != "" {
				advice = ". Check the addresses, the login and the servers' logs. If torture starts the servers, they may need a longer boot time"
			}
			return fail(fmt.Errorf("the client's setup did not succeed within %v%s. Its last answers:\n%w", limit, advice, errors.Join(answers...)))
		}
	}
}

// setupTime returns the time limit of the set-up.
func (g *Group) setupTime() time.Duration { return max(g.bootTime(), g.patience.setup) }

// reportRefusal ends the run if node ran before it, since such a server stays as it is. A container may still be creating
// its users, so the set-up goes on. The user then learns of each refusal at once, unless only its numbers are new.
func (g *Group) reportRefusal(node string, refusal error) {
	n, _ := g.cfg.System.Node(node)
	if n.Address != "" {
		g.cfg.Fail(fmt.Errorf("%s: %w", n.Address, refusal))
		return
	}
	wording := strings.Join(strings.FieldsFunc(refusal.Error(), unicode.IsDigit), "")
	if slices.Contains(g.refusals, wording) {
		return
	}
	g.refusals = append(g.refusals, wording)
	g.cfg.Say(fmt.Sprintf("%s refuses the client: %v. The server may still be initializing, so torture keeps trying for up to %v", node, refusal, g.setupTime()))
}

// writable returns the nodes to which clients may send writes.
func (g *Group) writable() []string {
	var writable []string
	for _, n := range g.cfg.System.Nodes {
		if !n.Internal && !n.ReadOnly {
			writable = append(writable, n.Name)
		}
	}
	return writable
}

// setUpAt makes one attempt with a new client of node, and returns its outcome. A client that is no
// system.SetupClient succeeds at once.
func (g *Group) setUpAt(ctx context.Context, node string, timeout time.Duration) histories.Op {
	c, err := g.connect(ctx, node)
	if err != nil {
		return histories.Op{}
	}
	if c, ok := c.(system.VariantClient); ok {
		g.supports = c.Supports()
	}
	if c, ok := c.(system.SetupClient); ok {
		limited, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		err = c.Setup(limited, g.cfg.FirstKey)
	} else {
		g.supports = append(slices.Clip(g.supports), variant.NoSetup)
	}
	if c, ok := c.(database.Client); ok && err == nil {
		g.report(c.Survey())
	}
	if errors.As(err, new(database.Misconfigured)) {
		g.reportRefusal(node, err)
	}
	done, broken := system.Complete(histories.Op{F: "setup", Node: node}, nil, err)
	if g.cfg.System.Database != "" && err != nil {
		done.Error = err.Error() // the history's short name, such as timeout, would hide the step that has failed
	}
	if broken = errors.Join(broken, closeClient(c)); broken != nil && ctx.Err() == nil {
		g.cfg.Fail(broken)
	}
	return done
}
