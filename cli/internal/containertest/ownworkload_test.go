//go:build unix

package containertest

import (
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
)

func TestContainerOwnWorkload(t *testing.T) {
	generator, judge := clitest.SeatPrograms(t)
	flags := []string{"--generator", generator, "--judge", judge}
	testDepot(t,
		depotCase{faults: []string{killOne}, flags: flags},
		depotCase{defect: "no-disk", anomaly: "lost-booking", faults: []string{killOne}, flags: flags},
	)
}
