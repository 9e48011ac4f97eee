package images

import (
	"fmt"
	"sync"
	"time"
)

// progressInterval is the time between two reports of one step.
const progressInterval = 15 * time.Second

// during announces a step, and repeats its status until stop is called.
func during(say func(string), status func() string) (stop func()) {
	say(status())
	begin, done := time.Now(), make(chan struct{})
	var reporter sync.WaitGroup
	reporter.Go(func() {
		for {
			select {
			case <-done:
				return
			case <-time.After(progressInterval):
				say(fmt.Sprintf("still %s (%v)", status(), time.Since(begin).Round(time.Second)))
			}
		}
	})
	return func() {
		close(done)
		reporter.Wait()
	}
}
