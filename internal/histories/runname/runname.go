// Package runname names the directory of a run.
package runname

import (
	"fmt"
	"time"

	"github.com/torture-harness/torture/histories/store"
)

// At returns the name of the directory and the containers of the run m, if it starts at that time. Runs of one seed may
// begin at the same time on one engine, so the name has microseconds.
func At(started time.Time, m store.Manifest) string {
	return fmt.Sprintf("%s-%s-%s-%d", started.UTC().Format("20060102T150405.000000"), m.Target, m.World, m.Seed)
}
