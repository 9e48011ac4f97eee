// Package parallel runs independent jobs of a checker on all processors.
package parallel

import (
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"

	"github.com/torture-harness/torture/checker"
)

// Each calls job for each i from 0 to n-1, and waits for all calls. Each goroutine has a
// scratch value of its own, which its jobs share. A job's result must not depend on what
// earlier jobs left there. If a job panics, Each panics.
func Each[S any](n int, job func(scratch *S, i int)) {
	workers := min(runtime.GOMAXPROCS(0), n)
	if workers <= 1 {
		var scratch S
		for i := range n {
			job(&scratch, i)
		}
		return
	}
	var next atomic.Int64
	var crash atomic.Value
	var wg sync.WaitGroup
	for range workers {
		wg.Go(func() {
			defer func() {
				if p := recover(); p != nil {
					crash.CompareAndSwap(nil, fmt.Sprintf("%v, at %s", p, checker.Where()))
				}
			}()
			var scratch S
			for i := int(next.Add(1)) - 1; i < n; i = int(next.Add(1)) - 1 {
				job(&scratch, i)
			}
		})
	}
	wg.Wait()
	if p := crash.Load(); p != nil {
		panic(p)
	}
}
