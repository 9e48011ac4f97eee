package symptom

import (
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
)

func TestAStaleReadStandsInForAMissingLinearization(t *testing.T) {
	stale, general := checker.Anomaly{Kind: "stale-read"}, checker.Anomaly{Kind: "nonlinearizable"}
	for _, c := range []struct {
		story     string
		anomalies []checker.Anomaly
		want      []string
	}{
		{"nonlinearizable", []checker.Anomaly{stale}, []string{"stale-read"}},
		{"nonlinearizable", []checker.Anomaly{stale, general}, []string{"nonlinearizable"}},
		{"stale-read", []checker.Anomaly{general}, nil},
	} {
		var got []string
		for _, a := range In(histories.History{}, c.anomalies).With(Key{Story: c.story}) {
			got = append(got, a.Kind)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s among %v: got %v, want %v", c.story, c.anomalies, got, c.want)
		}
	}
}
