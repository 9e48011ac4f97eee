package campaign

import (
	"fmt"
	"slices"

	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/worlds/realsystem"
	"github.com/torture-harness/torture/run"
)

// warnOfAbsentServices warns of each entry of --known whose service no find of tr can have. Such an entry is no error,
// since one file may serve several systems.
func warnOfAbsentServices(env Env, tr *run.Trial) {
	var services []string
	if tr.System != nil {
		services = slices.Compact(slices.Sorted(slices.Values(realsystem.Services(tr.System.Nodes))))
	}
	for _, e := range env.Known {
		switch {
		case e.Service == "":
		case len(services) < 2:
			env.Warn(fmt.Sprintf("note: the line %q of --known matches no find, since all nodes have the same service. Remove the service from the line", e))
		case !slices.Contains(services, e.Service):
			env.Warn(fmt.Sprintf("note: the line %q of --known matches no find, since its service is not %s. Name one of these", e, plural.List(services, "or")))
		}
	}
}
