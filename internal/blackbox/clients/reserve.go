package clients

import (
	"context"
	"sync"
	"time"
)

// reserveMax is the greatest number of spare clients that a run starts in advance, for all nodes together.
const reserveMax = 32

// A reserve starts clients in the background. Behind a balancer, each 503 of a write is an unknown outcome,
// which costs a client. If every request then waited for a start, the load would fall just when it matters.
//
// The reserve is empty until that happens, since each spare client costs processor time and memory.
type reserve struct {
	mu       sync.Mutex
	wanted   map[string]int // by node: number of spare clients; nil: the reserve is closed
	starting map[string]int
	perNode  int // limit of wanted

	ctx    context.Context // ends the starts
	cancel context.CancelFunc
	starts sync.WaitGroup
}

// open lets the reserve of that many nodes grow until close. start is the time that a client takes to start.
func (r *reserve) open(nodes int, start time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.wanted, r.starting = map[string]int{}, map[string]int{}
	// Starts compete for processors, so all of them together must end well within connectTimeout.
	affordable := int(connectTimeout / 4 / max(start, time.Millisecond))
	r.perNode = max(1, min(reserveMax, affordable)/nodes)
	r.ctx, r.cancel = context.WithCancel(context.Background())
}

// close ends the starts in progress, and waits for them.
func (r *reserve) close() {
	r.mu.Lock()
	if r.wanted != nil {
		r.wanted = nil
		r.cancel()
	}
	r.mu.Unlock()
	r.starts.Wait()
}

// replenish starts spare clients of a node, after one was spent. The reserve grows by one if the
// request had missed a spare client, or if none is ready for the next request.
func (g *Group) replenish(node string, missed bool) {
	r, idle := &g.reserve, g.pools[node]
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.wanted == nil {
		return
	}
	ready := idle.spares()
	if (missed || ready == 0) && r.wanted[node] < r.perNode {
		r.wanted[node]++
	}
	for ; ready+r.starting[node] < r.wanted[node]; r.starting[node]++ {
		r.starts.Go(func() {
			c, err := g.dial(r.ctx, node) // after an error, a request starts its own client, and reports that error
			r.mu.Lock()
			defer r.mu.Unlock()
			r.starting[node]--
			if err == nil {
				idle.addSpare(c)
			}
		})
	}
}
