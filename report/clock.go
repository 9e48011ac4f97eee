package report

import (
	"fmt"
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/runclock"
)

// clockJumps returns a sentence about the jumps of the engine's time of day, or "".
func clockJumps(h histories.History) string {
	var jumps []string
	for i := range h.Len() {
		if h.Process(i) != histories.World || h.F(i) != runclock.JumpRecord {
			continue
		}
		if jump, err := histories.Decode[runclock.Jump](h.At(i)); err == nil {
			jumps = append(jumps, fmt.Sprintf("by %v before %s", jump.By, brief(h.Time(i).Duration())))
		}
	}
	if len(jumps) == 0 {
		return ""
	}
	return "the engine's clock jumped " + clip(strings.Join(jumps, ", "), textValue) + ": all nodes saw a clock fault that torture did not inject"
}
