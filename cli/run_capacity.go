package cli

import (
	"fmt"

	"github.com/torture-harness/torture/cli/internal/capacity"
	"github.com/torture-harness/torture/run"
)

// shortageWarnings returns a warning for each resource that the run tr is likely to exhaust.
func (a *app) shortageWarnings(tr *run.Trial) (lines []string) {
	soak := "hunt"
	if tr.Place.External {
		soak = "hunt --at"
	}
	for _, s := range capacity.Shortages(tr, a.store) {
		lack := fmt.Sprintf("Their check needs about %s of memory, but %s are available", bytesText(s.Needs), bytesText(s.Free))
		if s.Disk {
			lack = fmt.Sprintf("Their history needs about %s, but the disk of %s has %s free", bytesText(s.Needs), a.store, bytesText(s.Free))
		}
		shorter := ""
		if s.Fits > 0 {
			shorter = fmt.Sprintf(", pass --time-limit %v", s.Fits)
		}
		lines = append(lines, fmt.Sprintf("warning: the run may have %d operations. %s. Lower --rate%s, or test in short runs: %s %s … --for %v",
			s.Operations, lack, shorter, a.torture(), soak, tr.Manifest.TimeLimit))
	}
	return lines
}
