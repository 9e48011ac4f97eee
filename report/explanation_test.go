package report

import (
	"html"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
)

func TestPageBeginsWithTheExplanation(t *testing.T) {
	in := broken(t, 300)
	top, _, _ := strings.Cut(render(t, "explained", in), `<figure`)
	var sentences []string
	for _, s := range explainRun(in) {
		sentences = append(sentences, s.Text)
		for _, step := range s.Steps {
			sentences = append(sentences, step.Text)
		}
	}
	if len(sentences) < 2 || slices.ContainsFunc(sentences, func(s string) bool { return !strings.Contains(html.UnescapeString(top), s) }) {
		t.Errorf("the top of the page lacks one of %q", sentences)
	}
	if got := Explanation(synthetic(t, 300)); got != nil {
		t.Errorf("a valid run is explained: %q", got)
	}
}

func TestStepsAndEvidenceFollowTheExplainedAnomaly(t *testing.T) {
	h, err := histories.Of(
		record("n1", "bcast", `{"id":"b","value":1}`),
		record("n2", "deliver", `{"id":"b"}`),
		record("n3", "deliver", `{"id":"b"}`),
	)
	if err != nil {
		t.Fatal(err)
	}
	in := Input{History: h, Result: checker.Result{Verdict: checker.Invalid, Anomalies: []checker.Anomaly{
		{Kind: "agreement", Why: "the symptom", Ops: []int{2}},
		{Kind: "agreement", Why: "the origin", Ops: []int{1, 1}},
	}}}
	in.Manifest.Target = "fifo"
	var b strings.Builder
	if err := Text(&b, in); err != nil {
		t.Fatal(err)
	}
	text, page := b.String(), render(t, "steps", in)
	if !strings.Contains(text, "\n    op 1  n2 delivered “broadcast 1”\n") || strings.Count(text, "event  deliver") != 2 {
		t.Errorf("want a line for each step, and each op once:\n%s", text)
	}
	if !strings.Contains(page, "<li><span>op 1</span> n2 delivered “broadcast 1”</li>") {
		t.Error("the page has no item for the step")
	}
	for _, s := range []string{text, page} {
		if before, _, _ := strings.Cut(s, "the symptom"); !strings.Contains(before, "the origin") {
			t.Errorf("the explained anomaly is not the first:\n%.2000s", s)
		}
	}
}

func TestExplorerShowsSeenRoles(t *testing.T) {
	ops := []histories.Op{
		record("n1", histories.SeenRoleRecord, `{"role":"leader","term":0}`),
		record("n1", histories.SeenRoleRecord, `{"role":"","term":0}`),
		record("n1", histories.SentRecord, `{}`),
	}
	for i := range ops {
		ops[i].Time = histories.Time(100_000 * (i + 1))
	}
	h, err := histories.Of(ops...)
	if err != nil {
		t.Fatal(err)
	}
	got, want := explore(Input{History: h}, nil, nil, nil, nil), []stateSpan{{From: 100, To: 200, Text: "seen as leader"}}
	if !slices.Equal(got.Spans, want) {
		t.Errorf("spans %v, want only %v", got.Spans, want)
	}
}

func TestClockCaveat(t *testing.T) {
	for _, c := range []struct {
		kind, model string
		want        bool
	}{{"clock", "jumps", true}, {"disk", "stalls", false}, {"clock", "", false}} {
		h, err := histories.Of(
			histories.Op{Process: histories.Named("nemesis/" + c.kind), Type: histories.Invoke, F: histories.Inject, Value: []byte(`{"id":"f","kind":"` + c.kind + `"}`)},
			record("nemesis/"+c.kind, histories.Inject, `{"id":"f","model":"`+c.model+`"}`),
			record("n1", histories.CrashRecord, `{"kind":"exit 1"}`),
		)
		if err != nil {
			t.Fatal(err)
		}
		crash := checker.Anomaly{Kind: "unplanned-crash", Why: "n1 crashed", Ops: []int{2}}
		in := Input{History: h, Result: checker.Result{Verdict: checker.Invalid, Anomalies: []checker.Anomaly{crash}}}
		if got := slices.Contains(Explanation(in), clockCaveat); got != c.want {
			t.Errorf("%+v: the explanation has the caveat: %v", c, got)
		}
	}
}
