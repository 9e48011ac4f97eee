package layout

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func TestBriefLayout(t *testing.T) {
	b := Brief{Verdict: "INVALID", Subject: "kv", Facts: "seed 1", Headline: "lost: a rule.", Page: "runs/1/report.html", Next: "torture shrink runs/1",
		Story: []Line{{"9.5s", "n1 wrote", Vital}, {"10.5s", "n2 read", Vital}, {"", "A remark.", Vital}}}
	b.Add(Vital, "faults", "a kill", "", "a pause")
	const want = `INVALID  kv  seed 1

  lost: a rule.

   9.5s  n1 wrote
  10.5s  n2 read
  A remark.

  faults   a kill
           a pause
  report   runs/1/report.html
  next     torture shrink runs/1
`
	if got := colourless(b.Text(100)); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	if got := (Brief{}).Text(100); got != "" {
		t.Errorf("a command without a result prints %q", got)
	}
}

// However much a result has to say, it fits. A line is left out only after all lines of lower ranks, and a vital one never.
func TestBriefFits(t *testing.T) {
	for seed := range uint64(30) {
		r := rand.New(rand.NewPCG(seed, 0))
		b := Brief{Verdict: "VALID", Subject: "kv", Headline: "headline", Page: strings.Repeat("p", 150), Next: "torture hunt"}
		ranks := map[string]Rank{}
		for i := range r.IntN(25) {
			name, rank := fmt.Sprintf("<%d>", i), Important+Rank(r.IntN(3))
			if i < 10 && r.IntN(2) == 0 {
				rank = Vital
			}
			line := Line{"label", name + strings.Repeat(" word", r.IntN(70)), rank}
			if ranks[name] = rank; r.IntN(2) == 0 {
				b.Story = append(b.Story, line)
			} else {
				b.Rows = append(b.Rows, line)
			}
		}
		text, narrow := colourless(b.Text(100)), b.Text(60)
		if height(text) > BriefRows || !strings.Contains(text, b.Page) {
			t.Fatalf("seed %d has %d rows, or lacks its page:\n%s", seed, height(text), text)
		}
		whole := !slices.ContainsFunc(b.Story, func(l Line) bool { return !strings.Contains(text, strings.Fields(l.Text)[0]) })
		if whole == strings.Contains(text, "the report has all") {
			t.Fatalf("seed %d: only a shortened story must say so:\n%s", seed, text)
		}
		lowestShown := Vital
		for name, rank := range ranks {
			if strings.Contains(text, name) {
				lowestShown = max(lowestShown, rank)
			}
		}
		for name, rank := range ranks {
			if !strings.Contains(text, name) && (rank == Vital || rank < lowestShown) {
				t.Fatalf("seed %d lacks %s of rank %d, but has a line of rank %d:\n%s", seed, name, rank, lowestShown, text)
			}
			if strings.Contains(text, name) != strings.Contains(narrow, name) {
				t.Fatalf("seed %d: %s depends on the width", seed, name)
			}
		}
	}
}
