// Package parallel calls a function for several items at once.
package parallel

import (
	"errors"
	"sync"
)

// Each calls f for all items at once, waits for all calls, and returns their errors.
func Each[T any](items []T, f func(T) error) error {
	return N(len(items), func(i int) error { return f(items[i]) })
}

// N calls f for all numbers from 0 to n-1 at once, waits for all calls, and
// returns their errors.
func N(n int, f func(int) error) error {
	errs := make([]error, n)
	var all sync.WaitGroup
	for i := range n {
		all.Go(func() { errs[i] = f(i) })
	}
	all.Wait()
	return errors.Join(errs...)
}
