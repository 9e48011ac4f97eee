package docker

import (
	"errors"
	"sync"
)

// inParallel calls f for all items at once, waits for all calls, and returns their errors.
func inParallel[T any](items []T, f func(T) error) error {
	return inParallelN(len(items), func(i int) error { return f(items[i]) })
}

// inParallelN calls f for all numbers from 0 to n-1 at once, waits for all calls, and
// returns their errors.
func inParallelN(n int, f func(int) error) error {
	errs := make([]error, n)
	var all sync.WaitGroup
	for i := range n {
		all.Go(func() { errs[i] = f(i) })
	}
	all.Wait()
	return errors.Join(errs...)
}

// engineJobsMax is the number of containers that the engine is asked to create, start or remove at
// once. With many more, its answers take longer than engineTimeout.
const engineJobsMax = 8

// A throttle lets engineJobsMax functions run at once.
type throttle chan struct{}

func newThrottle() throttle { return make(throttle, engineJobsMax) }

// do waits for its turn, and returns the error of f.
func (t throttle) do(f func() error) error {
	t <- struct{}{}
	defer func() { <-t }()
	return f()
}
