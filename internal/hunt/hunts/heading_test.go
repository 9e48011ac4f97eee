package hunts

import (
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/checker/extent"
	"github.com/torture-harness/torture/internal/hunt"
)

func TestHeading(t *testing.T) {
	jobs, judged := Settings{Guarantees: []string{"panics", "jobs"}}, Settings{Guarantees: []string{"panics", "judge"}}
	mixed := Settings{Workload: "jobs", Guarantees: jobs.Guarantees}
	for _, c := range []struct {
		settings Settings
		group    Group
		want     string
	}{
		{Settings{}, Group{Anomaly: "nonlinearizable", Shape: "gaps"}, "acknowledged writes are lost"},
		{Settings{}, Group{Anomaly: "nonlinearizable"}, "linearizability violation"},
		{jobs, Group{Anomaly: "lost", Shape: "gaps"}, "acknowledged jobs are lost"},
		{mixed, Group{Anomaly: "lost", Shape: "gaps", Example: Example{Workload: "jobs"}}, "acknowledged jobs are lost"},
		{mixed, Group{Anomaly: "lost", Shape: "gaps", Example: Example{Workload: "set"}}, "acknowledged writes are lost"},
		{jobs, Group{Anomaly: "stalled-worker", Shape: "tail"}, "stalled worker"},
		{jobs, Group{Anomaly: "applied-twice"}, "applied twice, against the rule that a job must finish only once"},
		{Settings{}, Group{Anomaly: "G1a"}, "aborted read, against the rule that nobody may read what a failed transaction wrote"},
		{judged, Group{Anomaly: "unplanned-crash", Service: "worker", Cause: "KeyError in load"}, "crash at worker: KeyError in load"},
		{judged, Group{Anomaly: "lost"}, "lost"},
		{Settings{}, Group{Anomaly: "my-own"}, "my own"},
	} {
		if got := c.settings.Heading(c.group); got != c.want {
			t.Errorf("%s as %q: got %q, want %q", c.group.Anomaly, c.group.Shape, got, c.want)
		}
	}
	for _, shape := range extent.Shapes() {
		if got := (Settings{}).Heading(Group{Anomaly: "stale-read", Shape: string(shape)}); strings.HasPrefix(got, "stale read") {
			t.Errorf("package symptom lacks words for the shape %s", shape)
		}
	}
}

func TestHeadingFollowsTheWorkloadOfTheSeed(t *testing.T) {
	settings := Settings{Seeds: 1, Workload: "jobs", Guarantees: []string{"jobs"}}
	for workload, want := range map[string]string{"jobs": "acknowledged jobs are lost", "set": "acknowledged writes are lost"} {
		r, err := Begin(settings, Shard{}, t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		s := hunt.Seed{Verdict: checker.Invalid, Symptoms: []hunt.Symptom{{Anomaly: "lost", Shape: string(extent.Gaps)}}}
		s.Manifest.Workload = workload
		r.Judged(s)
		if groups := r.Groups(); len(groups) != 1 || settings.Heading(groups[0]) != want {
			t.Errorf("a seed of %s: want the heading %q for %+v", workload, want, groups)
		}
	}
}
