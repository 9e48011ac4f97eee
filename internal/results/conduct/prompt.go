package conduct

import "context"

// promptly returns the result of f. If ctx ends first, it returns ctx.Err() at once; f
// goes on in its goroutine, and its result is discarded.
func promptly[T any](ctx context.Context, f func() (T, error)) (T, error) {
	type result struct {
		v   T
		err error
	}
	done := make(chan result, 1)
	go func() {
		v, err := f()
		done <- result{v, err}
	}()
	select {
	case r := <-done:
		return r.v, r.err
	case <-ctx.Done():
		var none T
		return none, ctx.Err()
	}
}
