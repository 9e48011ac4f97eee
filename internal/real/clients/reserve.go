package clients

import (
	"context"
	"sync"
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
	total    int // sum of wanted

	ctx    context.Context // ends the starts
	cancel context.CancelFunc
	starts sync.WaitGroup
}

// open lets the reserve grow until close.
func (r *reserve) open() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.wanted, r.starting, r.total = map[string]int{}, map[string]int{}, 0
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
	if (missed || ready == 0) && r.total < reserveMax {
		r.wanted[node]++
		r.total++
	}
	for ; ready+r.starting[node] < r.wanted[node]; r.starting[node]++ {
		r.starts.Go(func() {
			c, err := g.dial(r.ctx, node) // after an error, a request starts its own client, and reports that error
			r.mu.Lock()
			defer r.mu.Unlock()
			if r.starting[node]--; err == nil {
				idle.addSpare(c)
			}
		})
	}
}
