package cli

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/targets"
)

// explorationView has the limits of a target's exploration, or the reason why there is none, as JSON.
type explorationView struct {
	Refused   string   `json:"refused,omitempty"`
	Workloads []string `json:"workloads,omitempty"`
	Limits    []string `json:"limits,omitempty"`
}

func viewExploration(t targets.Target) explorationView {
	if err := t.Explorable(""); err != nil {
		return explorationView{Refused: err.Error()}
	}
	e := t.Exploration
	v := explorationView{Workloads: t.ExplorableWorkloads(), Limits: slices.Clone(e.Limits)}
	for _, flags := range e.CommonClock {
		v.Limits = append(v.Limits, fmt.Sprintf("Guarantees depend on time%s: all nodes share an exact clock, and none is paused.", spec.When(flags)))
	}
	if len(t.Admin) > 0 {
		var names []string
		for _, a := range t.Admin {
			names = append(names, a.F)
		}
		v.Limits = append(v.Limits, "No administrator requests "+strings.Join(names, " or ")+".")
	}
	if len(t.Serves) > 0 {
		v.Limits = append(v.Limits, "Availability during faults and message storms are not judged.")
	}
	return v
}

// showExploration prints the section of targets show about torture explore.
func (con console) showExploration(out io.Writer, t targets.Target) {
	v := viewExploration(t)
	fmt.Fprintf(out, "\nEXPLORATION (%s explore %s)\n", con.program, t.Name)
	if v.Refused != "" {
		fmt.Fprintf(out, "  %s.\n", v.Refused)
		return
	}
	fmt.Fprintf(out, "  Workloads: %s.\n", join(v.Workloads))
	for _, limit := range v.Limits {
		fmt.Fprintf(out, "  %s\n", limit)
	}
}
