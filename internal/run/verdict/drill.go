package verdict

import (
	"fmt"

	"github.com/torture-harness/torture/histories"
)

// failedCommand returns a sentence about the first command of a drill that has failed or hung, or "".
func (e *evidence) failedCommand() string {
	if e.Manifest.Drill == nil {
		return ""
	}
	for i := range e.h.Len() {
		if e.h.Type(i) == histories.Info && e.h.Process(i).Nemesis() {
			return fmt.Sprintf("op %d: %.200s", i, e.h.Error(i))
		}
	}
	return ""
}
