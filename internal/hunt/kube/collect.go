package kube

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/hunt/kube/pod"
)

const (
	visitsAtOnce  = 16               // calls of kubectl exec
	visitInterval = 15 * time.Second // between two visits to a pod that still hunts
	pollMin       = 2 * time.Second  // between two lists of the pods
	pollPerPod    = 10 * time.Millisecond
	stopTime      = 90 * time.Second // for the shards to end after an interrupt
	outageMax     = 5 * time.Minute  // without an answer of the API server, or of a pod with results
)

// A HopelessError means that a hunt cannot finish, so that its Job is of no further use.
type HopelessError struct{ error }

// A Collector brings the results of a hunt into a store. It keeps all of its state there, so another
// Collector can continue its work. Its methods must not be called concurrently.
type Collector struct {
	Cluster *Cluster
	Hunt    Hunt
	Store   string
	Say     func(line string) // reports a trouble that does not end the hunt
	// Progress is called after each list of the pods, with the numbers of seeds, finds and running pods.
	Progress func(t *hunt.Tally, finds, running int)

	standings map[int]hunts.Standing // the latest of each shard
	pods      map[string]*podState   // by name
	busy      map[int]bool           // shards with a visit in progress
	latest    snapshot
	troubles  troubles
	stopping  bool
}

// podState is the collector's knowledge of a pod.
type podState struct {
	visited  time.Time
	have     []string // its runs that the store has
	stopped  bool
	released bool
	misses   int       // successive visits that have failed
	failing  time.Time // when the first of them ended
}

// Folder returns the folder that gets the records of the shards.
func (c *Collector) Folder() string { return hunts.Folder(c.Store, c.Hunt.Name) }

// Collect returns nil when the store has all shards, or a shard that ends the hunt early. Before it returns
// nil or a HopelessError, it stops and collects the other shards. After any other error, the hunt goes on.
func (c *Collector) Collect(ctx context.Context) error {
	if err := c.open(); err != nil {
		return err
	}
	complete := func() bool { return c.collected() == c.Hunt.Pods || c.EndedEarly() }
	if err := c.follow(ctx, func() bool { return complete() || c.troubles.fatal != nil }); err != nil {
		return err
	}
	if err := c.Stop(context.WithoutCancel(ctx)); err != nil {
		return err
	}
	if !complete() {
		return HopelessError{c.troubles.fatal}
	}
	return nil
}

// EndedEarly reports whether a shard has ended the hunt by a find or a failure.
func (c *Collector) EndedEarly() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(c.standings)), hunts.Standing.EndsHunt)
}

// Stop interrupts the shards that still run, and collects those that end within stopTime. A transfer may take
// longer. After an error, pods still have results, so the Job must stay.
func (c *Collector) Stop(ctx context.Context) error {
	if c.standings == nil || c.collected() == c.Hunt.Pods {
		return nil
	}
	c.stopping = true
	deadline := time.Now().Add(stopTime)
	uncollected := func(p object) bool { return p.running() && !c.has(p.shard()) }
	awaited := func(p object) bool { return uncollected(p) && (p.ready() || time.Now().Before(deadline)) }
	if err := c.follow(ctx, func() bool { return !slices.ContainsFunc(c.latest.pods, awaited) }); err != nil {
		return err
	}
	for _, p := range c.latest.pods {
		if uncollected(p) {
			c.Say(fmt.Sprintf("the pod %s has not stopped within %v, and its results are dropped", p.Metadata.Name, stopTime))
		}
	}
	return nil
}

// open reads the shards that the store has already.
func (c *Collector) open() error {
	c.standings, c.pods, c.busy = map[int]hunts.Standing{}, map[string]*podState{}, map[int]bool{}
	if err := os.MkdirAll(c.Folder(), 0o777); err != nil {
		return err
	}
	all, err := hunts.Standings(c.Folder())
	for _, s := range all {
		if !c.has(s.Shard().Index) {
			c.standings[s.Shard().Index] = s
		}
	}
	c.troubles = troubles{say: c.Say, begun: len(all) > 0}
	return err
}

// has reports whether the store has the final record of a shard.
func (c *Collector) has(shard int) bool {
	s, ok := c.standings[shard]
	return ok && s.Final()
}

func (c *Collector) collected() (n int) {
	for shard := range c.standings {
		if c.has(shard) {
			n++
		}
	}
	return n
}

// follow lists and visits the pods until done returns true.
func (c *Collector) follow(ctx context.Context, done func() bool) error {
	ctx, cancel := context.WithCancel(ctx)
	ended := make(chan visit, visitsAtOnce)
	var visitors sync.WaitGroup
	defer func() {
		cancel()
		visitors.Wait()
		for len(ended) > 0 {
			_ = c.note(<-ended) // a transfer may have been completed
		}
	}()
	poll, answered := time.NewTimer(0), time.Now()
	defer poll.Stop()
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case v := <-ended:
			if err := c.note(v); err != nil {
				return err
			}
		case <-poll.C:
			err := c.poll(ctx)
			poll.Reset(max(pollMin, time.Duration(c.Hunt.Pods)*pollPerPod))
			if err == nil {
				answered = time.Now()
				break
			}
			if time.Since(answered) > outageMax {
				return fmt.Errorf("the cluster has not answered for %v: %w", outageMax, err)
			} else if ctx.Err() == nil {
				c.troubles.once("outage", "the pods cannot be listed, and torture tries again: "+err.Error())
			}
			continue
		}
		if done() {
			return nil
		}
		for _, v := range c.due() {
			visitors.Go(func() { ended <- c.perform(ctx, v) })
		}
	}
}

// poll lists the pods, and reports the progress and the troubles.
func (c *Collector) poll(ctx context.Context) error {
	s, err := c.Cluster.snapshot(ctx, c.Hunt.Name)
	if err != nil {
		return err
	}
	c.latest = s
	running, pending := 0, c.Hunt.Pods-c.collected()
	for _, p := range s.pods {
		if p.running() && !c.has(p.shard()) {
			running++
		}
	}
	if !c.stopping {
		c.troubles.review(s, time.Now(), running < pending, func() []obstacle { return c.Cluster.warnings(ctx, c.Hunt.Name) })
	}
	t, finds := hunts.Sum(slices.Collect(maps.Values(c.standings)))
	t.Asked = c.Hunt.Seeds
	c.Progress(t, finds, running)
	return nil
}

// A visit is one action in a pod, and its result.
type visit struct {
	pod    string
	shard  int
	action string
	have   []string

	standing *hunts.Standing // of pod.ActionSend, if the pod has a record
	missed   error           // the pod could not be reached
	err      error           // the store could not be written
}

// due returns the visits to begin now, and marks their shards as busy. Pods with results go first, and
// then those that have waited longest.
func (c *Collector) due() (visits []visit) {
	var waiting []object
	now := time.Now()
	for _, p := range c.latest.pods {
		if c.pods[p.Metadata.Name] == nil {
			c.pods[p.Metadata.Name] = new(podState)
		}
		if p.running() && c.action(p, now) != "" {
			waiting = append(waiting, p)
		}
	}
	slices.SortStableFunc(waiting, func(a, b object) int {
		if a.ready() == b.ready() {
			return c.pods[a.Metadata.Name].visited.Compare(c.pods[b.Metadata.Name].visited)
		} else if a.ready() {
			return -1
		}
		return 1
	})
	for _, p := range waiting {
		// One visit to a shard at a time, so that only one of its attempts becomes final.
		if !c.busy[p.shard()] && len(c.busy) < visitsAtOnce {
			c.busy[p.shard()] = true
			visits = append(visits, visit{pod: p.Metadata.Name, shard: p.shard(), action: c.action(p, now), have: c.pods[p.Metadata.Name].have})
		}
	}
	return visits
}

// action returns the action that is due in a running pod, or "".
func (c *Collector) action(p object, now time.Time) string {
	state := c.pods[p.Metadata.Name]
	switch since := now.Sub(state.visited); {
	case state.released, since < min(time.Duration(state.misses)*pollMin, visitInterval):
		return ""
	case c.has(p.shard()):
		return pod.ActionRelease
	case c.stopping && !state.stopped && !p.ready():
		return pod.ActionStop
	case since >= c.interval(), p.ready() && since >= pollMin:
		return pod.ActionSend
	}
	return ""
}

// interval returns the time between two visits to a pod that hunts. It grows with the number of pods,
// so that there are at most about two visits a second.
func (c *Collector) interval() time.Duration {
	return max(visitInterval, time.Duration(c.Hunt.Pods)*time.Second/2)
}

// perform makes a visit. It reads only fields of c that do not change.
func (c *Collector) perform(ctx context.Context, v visit) visit {
	args := []string{"exec", v.pod, "--container", huntContainer, "--"}
	if v.action != pod.ActionSend {
		_, v.missed = c.Cluster.output(ctx, nil, append(args, podCommand(v.action)...)...)
		return v
	}
	var record string
	sent, received := c.Cluster.stream(ctx, func(r io.Reader) (err error) {
		record, err = pod.Receive(r, c.Store, c.Folder())
		return err
	}, append(args, podCommand(v.action, v.have...)...)...)
	switch {
	case errors.Is(received, pod.ErrCutShort):
		v.missed = errors.Join(sent, received)
	case received != nil:
		v.err = fmt.Errorf("collect the pod %s: %w", v.pod, received)
	case record != "":
		s, err := hunts.ReadStanding(record)
		if v.err = err; err == nil {
			v.standing = &s
		}
	}
	return v
}

// missesShown is the number of successive failed visits to a pod that the user is told about. A single one
// is normal for a pod that is being deleted.
const missesShown = 3

// note takes the result of a visit. It returns an error if the store has failed, or if a pod with results
// has been out of reach for outageMax.
func (c *Collector) note(v visit) error {
	delete(c.busy, v.shard)
	state := c.pods[v.pod]
	state.visited = time.Now()
	if v.missed != nil {
		if state.misses++; state.misses == 1 {
			state.failing = state.visited
		}
		hasResults := slices.ContainsFunc(c.latest.pods, func(p object) bool { return p.Metadata.Name == v.pod && p.ready() && !c.has(v.shard) })
		if hasResults && time.Since(state.failing) > outageMax {
			return fmt.Errorf("the results of the pod %s cannot be fetched: %w", v.pod, v.missed)
		}
		if state.misses == missesShown {
			c.troubles.once("missed", fmt.Sprintf("the pod %s cannot be reached, and torture tries again: %s", v.pod, lastLines(v.missed.Error(), 2)))
		}
		return nil
	}
	state.misses = 0
	state.stopped = state.stopped || v.action == pod.ActionStop
	state.released = v.action == pod.ActionRelease
	if v.standing != nil {
		c.standings[v.shard], state.have = *v.standing, v.standing.Runs()
	}
	return v.err
}
