package report

import (
	"html"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/histories"
)

func TestPageBeginsWithTheExplanation(t *testing.T) {
	in := broken(t, 300)
	top, _, _ := strings.Cut(render(t, "explained", in), `<dl class="facts">`)
	sentences := Explanation(in)
	if len(sentences) < 2 || slices.ContainsFunc(sentences, func(s string) bool { return !strings.Contains(html.UnescapeString(top), s) }) {
		t.Errorf("the top of the page lacks one of %q", sentences)
	}
	if got := Explanation(synthetic(t, 300)); got != nil {
		t.Errorf("a valid run is explained: %q", got)
	}
}

func TestTimelineShowsSeenRoles(t *testing.T) {
	ops := []histories.Op{
		record("n1", histories.SeenRoleRecord, `{"role":"leader","term":0}`),
		record("n1", histories.SeenRoleRecord, `{"role":"","term":0}`),
		record("n1", histories.SentRecord, `{}`),
	}
	for i := range ops {
		ops[i].Time = histories.Time(1000 * (i + 1))
	}
	h, err := histories.Of(ops...)
	if err != nil {
		t.Fatal(err)
	}
	got, want := draw(h, nil, nil, 0), []stateSpan{{From: 1, To: 2, Kind: "role", Text: "seen as leader"}}
	if !slices.Equal(got.Spans, want) || len(got.Marks) > 0 {
		t.Errorf("spans %v and marks %v, want only %v", got.Spans, got.Marks, want)
	}
}
