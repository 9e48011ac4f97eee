package campaign

import (
	"fmt"
	"slices"

	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/worlds/realsystem"
	"github.com/torture-harness/torture/run"
)

// warnOfAbsentServices warns of each entry of --known whose service no find of tr can have. Such an entry is no error,
// since one file may serve several systems. A hunt that draws settings gets no warning, since these may change its services.
func warnOfAbsentServices(env Env, s spec.Spec, tr *run.Trial) {
	if len(s.Declared().Open) > 0 {
		return
	}
	var services []string
	if tr.System != nil {
		services = slices.Compact(slices.Sorted(slices.Values(realsystem.Services(tr.System.Nodes))))
	}
	for _, e := range env.Known {
		const note = "note: the line %q of --known matches no find of this system, %s. If the line is meant for this system, %s"
		switch {
		case e.Service == "":
		case len(services) < 2:
			env.Warn(fmt.Sprintf(note, e, "whose finds name no service", "remove its service"))
		case !slices.Contains(services, e.Service):
			env.Warn(fmt.Sprintf(note, e, "whose services are "+plural.List(services, "and"), "name one of these"))
		}
	}
}
