package targets_test

import (
	"fmt"
	"time"

	"github.com/torture-harness/torture/targets"
)

// A flag of a target checks its values, and gives each one spelling.
func ExampleDuration() {
	lease := targets.Duration("lease", "time for which a leader may serve reads", time.Second, time.Millisecond, time.Hour)
	fmt.Println(lease.Parse("90s"))
	// Output: 1m30s <nil>
}
