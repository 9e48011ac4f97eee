package report

import (
	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/report/story"
)

// explainedKindsMax limits the kinds of anomalies that a page explains, since each explanation reads the history.
const explainedKindsMax = 8

// introduceKinds gives the first anomaly of each kind the anchor "kind-KIND", to which the finds of a hunt link.
// It explains these anomalies if the page begins with an explanation. shown are the anomalies of v.Anomalies.
func (v *view) introduceKinds(shown []checker.Anomaly) {
	seen := map[string]bool{}
	for i, a := range shown {
		if seen[a.Kind] {
			continue
		}
		seen[a.Kind] = true
		v.Anomalies[i].Anchor = "kind-" + a.Kind
		if i > 0 && v.Explanation != nil && len(seen) <= explainedKindsMax {
			v.Anomalies[i].Story = escaped(story.Explain(storyRun(v.Input), shown[i:i+1]))
		}
	}
}
