package campaign

import (
	"fmt"
	"slices"

	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/checker/extent"
	"github.com/torture-harness/torture/internal/run"
)

// warnOfAbsentServices warns of each entry of --known whose service no find of tr can have. Such an entry is no error,
// since one file may serve several systems.
func warnOfAbsentServices(env Env, s spec.Spec, tr *run.Trial) {
	drawsSettings := len(s.Declared().Open) > 0 && !s.Search.Steady
	var services []string
	if tr.System != nil {
		services = slices.Compact(slices.Sorted(slices.Values(realsystem.Services(tr.System.Nodes))))
	}
	for _, e := range env.Known {
		const note = "note: the line %q of --known matches no find of this system, %s. If the line is meant for this system, %s"
		switch {
		case e.Service == "":
		case slices.Contains(extent.Shapes(), extent.Shape(e.Shape)):
			env.Warn(fmt.Sprintf("note: the line %q of --known matches no find, since a find with a pattern of missing writes names no service. Remove its service", e))
		case drawsSettings: // other settings may give the system other services
		case len(services) < 2:
			env.Warn(fmt.Sprintf(note, e, "whose finds name no service", "remove its service"))
		case !slices.Contains(services, e.Service):
			env.Warn(fmt.Sprintf(note, e, "whose services are "+plural.List(services, "and"), "name one of these"))
		}
	}
}
