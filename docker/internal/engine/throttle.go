package engine

// JobsMax is the number of containers that the engine is asked to create, start or remove at
// once. With many more, its answers take longer than Timeout.
const JobsMax = 8

// A Throttle lets JobsMax functions run at once.
type Throttle chan struct{}

// NewThrottle returns a Throttle in which no function runs.
func NewThrottle() Throttle { return make(Throttle, JobsMax) }

// Do waits for its turn, and returns the error of f.
func (t Throttle) Do(f func() error) error {
	t <- struct{}{}
	defer func() { <-t }()
	return f()
}
