package explore

import (
	"context"
	"fmt"
	"runtime/metrics"
	"time"
)

const (
	watchEvery = 100 * time.Millisecond
	stuckAfter = 20 * time.Second // time after which a handler counts as one that never returns
)

// A watchdog notices a search that uses too much memory, and a handler that does not return.
type watchdog struct {
	memory   int64
	patience time.Duration
	handler  uint64 // handling.count at the last look
	looks    int    // number of looks since it has changed
}

// look cancels a search that uses too much memory. It returns an error if a handler is stuck.
func (w *watchdog) look(ctx context.Context, cancel context.CancelCauseFunc) error {
	heap := []metrics.Sample{{Name: "/gc/heap/goal:bytes"}}
	if metrics.Read(heap); w.memory > 0 && heap[0].Value.Uint64() > uint64(w.memory) {
		cancel(errMemory)
	}
	if now := handling.count.Load(); now != w.handler || now%2 == 0 {
		w.handler, w.looks = now, 0
	}
	if ctx.Err() != nil { // the user is waiting for the result
		w.patience = min(w.patience, stuckAfter/10)
	}
	if w.looks++; time.Duration(w.looks)*watchEvery < w.patience {
		return nil
	}
	p := handling.process.Load()
	return fmt.Errorf("a handler of %s has not returned for %v. A hunt shows where a handler loops", p.world.ids[p.node], w.patience)
}
