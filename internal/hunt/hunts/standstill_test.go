package hunts

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/run/verdict"
)

// judgedAs is a worker whose odd seeds get a result with the findings that its words name. A word is CHECKER:FINDING, or
// "cut" for an incomplete history. Even seeds are valid.
type judgedAs string

func (judgedAs) Close() {}

func (w judgedAs) Simulate(ctx context.Context, r hunt.Request) (hunt.Seed, error) {
	s := hunt.Seed{Seed: r.Manifest.Seed, Verdict: checker.Valid}
	if s.Seed%2 == 0 {
		return s, nil
	}
	var b histories.Builder
	b.Add(histories.Op{Process: histories.Named("nemesis"), Type: histories.Invoke, F: histories.Inject, Value: []byte(`{"id":"kill-1","kind":"kill"}`)})
	h := b.History()
	var parts []checker.Checker
	for word := range strings.FieldsSeq(string(w)) {
		name, findings, ok := strings.Cut(word, ":")
		if !ok {
			h = h.WithCompleteness(histories.Truncated)
			continue
		}
		f := checker.Find(checker.Declaration{Name: name, Kinds: []string{"lost"}})
		for finding := range strings.SplitSeq(findings, "+") {
			switch finding {
			case "stalled":
				f.Stalled("nothing arrives")
			case "undecided":
				f.Undecided("the search took too long")
			case "vacuous":
				f.Vacuous("too little happened")
			default:
				f.Addf(finding, []int{0}, "it is gone")
			}
		}
		parts = append(parts, checker.Func(func(context.Context, histories.History) checker.Result { return f.Result() }))
	}
	s.SetResult(h, verdict.Judge{Checker: checker.All("target", checker.All("log", parts...))}.Check(ctx, h))
	return s, nil
}

// huntShards returns the merged result of two shards with four seeds. known is the content of the file of --known.
func huntShards(t *testing.T, w judgedAs, known string) Result {
	t.Helper()
	settings, root := Settings{Seeds: 4, KeepGoing: true}, t.TempDir()
	var err error
	if settings.Known, err = readKnown("known", strings.NewReader(known)); err != nil {
		t.Fatal(err)
	}
	for index := range 2 {
		shard := Shard{index + 1, 2}
		r, err := Begin(settings, shard, root)
		if err != nil {
			t.Fatal(err)
		}
		share := shard.Share(settings)
		h := hunt.Hunt{
			First: share.First, Stride: share.Stride, Seeds: share.Seeds, Steady: true, KeepGoing: true, Known: settings.Known.Covers, Judged: r.Judged,
			Workers: hunt.Workers{Count: 1, Start: func() (hunt.Worker, error) { return w, nil }},
		}
		tally, err := h.Run(t.Context())
		if err == nil {
			_, err = r.End(tally, Coverage{})
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	res, err := Merge([]string{root}, "torture", store.Limits{})
	if err != nil {
		t.Fatal(err)
	}
	return res
}

func TestKnownStandstills(t *testing.T) {
	for _, c := range []struct {
		run    judgedAs
		known  string
		want   checker.Verdict
		absent bool
		why    string
	}{
		{"polls:stalled", "", checker.Unknown, false, "nothing arrives"},
		{"polls:stalled", "standstill", checker.Valid, false, ""},
		{"polls:stalled", "standstill under kill: log/polls", checker.Valid, false, ""},
		{"polls:stalled", "standstill under pause", checker.Unknown, true, "nothing arrives"},
		{"polls:stalled", "standstill: watch", checker.Unknown, true, "nothing arrives"},
		{"polls:stalled", "lost with standstill", checker.Unknown, true, "nothing arrives"},
		{"polls:stalled other:vacuous", "standstill", checker.Valid, false, ""},
		{"polls:stalled other:stalled", "standstill: polls", checker.Unknown, false, "other: nothing arrives"},
		{"polls:undecided", "standstill", checker.Unknown, true, "too long"},
		{"polls:stalled+undecided", "standstill", checker.Unknown, false, "too long"},
		{"polls:stalled other:undecided", "standstill", checker.Unknown, false, "known finds, other: the search"},
		{"polls:stalled cut", "standstill", checker.Unknown, false, "known finds, the history is incomplete"},
		{"polls:stalled set:lost", "standstill", checker.Invalid, false, ""},
		{"polls:stalled set:lost", "lost", checker.Unknown, false, "known finds, log/polls: nothing arrives"},
		{"polls:stalled set:lost", "lost\nstandstill", checker.Valid, false, ""},
		{"polls:stalled set:lost", "lost with standstill", checker.Valid, false, ""},
		{"polls:stalled+undecided set:lost", "lost with standstill", checker.Unknown, false, "too long"},
	} {
		res := huntShards(t, c.run, c.known)
		counted := map[checker.Verdict]int{checker.Valid: res.Known, checker.Unknown: res.Unknown, checker.Invalid: res.Invalid}[c.want]
		if res.Verdict != c.want || counted != 2 || (res.Absent != nil) != c.absent || c.why != "" && !strings.Contains(res.WhyUnknown[0].Why, c.why) {
			t.Errorf("%s with %q is %v, want %v:\n%v", c.run, c.known, res.Verdict, c.want, res)
		}
	}
}

func TestPrintedLinesAcceptAStandstill(t *testing.T) {
	for run, want := range map[judgedAs][]string{
		"polls:stalled":               {"standstill: log/polls"},
		"polls:stalled other:stalled": {"standstill: log/other", "standstill: log/polls"},
		"polls:stalled set:lost":      {"lost under kill", "standstill: log/polls"},
	} {
		res := huntShards(t, run, "")
		var lines []string
		for _, g := range res.Groups {
			lines = append(lines, g.Entry)
		}
		if again := huntShards(t, run, strings.Join(lines, "\n")); !slices.Equal(lines, want) || again.Verdict != checker.Valid || again.New() > 0 {
			t.Errorf("%s has the lines %q, want %q. With them:\n%v", run, lines, want, again)
		}
		res.Settings.KeepGoing, res.Settings.Known = false, nil
		if printed := strings.Contains(res.String(), "found   the system stands still, according to the checker log/polls\n          line for --known: standstill: log/polls"); printed != (res.Verdict == checker.Unknown) {
			t.Errorf("%s without --keep-going:\n%v", run, res)
		}
	}
}

func TestStandstillOfAKilledShardIsNoViolation(t *testing.T) {
	root := t.TempDir()
	r, err := Begin(Settings{Seeds: 2}, Shard{1, 1}, root)
	if err != nil {
		t.Fatal(err)
	}
	s, _ := judgedAs("polls:stalled").Simulate(t.Context(), hunt.Request{Manifest: store.Manifest{Seed: 1}})
	r.Judged(s)
	if res, err := Merge([]string{root}, "torture", store.Limits{}); err != nil || res.Verdict != checker.Unknown {
		t.Errorf("%v: %v", err, res)
	}
}
