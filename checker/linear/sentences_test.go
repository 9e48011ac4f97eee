package linear

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

// TestSentences compares kinds, ops and sentences for the histories in testdata/sentences. Each
// line of an input is a history, in the language of parseRegister or, if it has a blank after the
// process, in that of TestProofs. A first line that begins with a quote has the options.
func TestSentences(t *testing.T) {
	datadriven.Walk(t, "testdata/sentences", func(t *testing.T, path string) {
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) (out string) {
			lines, options := strings.Split(d.Input, "\n"), ""
			if lines[0][0] == '"' {
				options, lines = lines[0], lines[1:]
			}
			c := VersionedBy(VersionedOptions{IfVersion: d.HasArg("if-version")})
			if d.Cmd == "search" { // of a register that begins with 0
				m := Register(RegisterOptions{Init: []byte("0")})
				m.evident = nil
				c = Linearizable(m, Options{})
			} else if d.Cmd != "versioned" {
				c = withOptions(t, options)
			}
			for _, line := range lines {
				var h histories.History
				if line[1] == ' ' {
					h = scripted(t, strings.ReplaceAll(line, " / ", "\n"))
				} else {
					h = checkertest.History(t, parseRegister(t, line))
				}
				out += told(standAlone(t, c, h))
			}
			return out
		})
	})
}

// told returns a result as lines of text.
func told(r checker.Result) string {
	out := strings.TrimSpace(r.Verdict.String() + " " + r.Why)
	if r.Stats["objects-by-shape"] != r.Stats["objects"] {
		out += " by search"
	}
	for _, a := range r.Anomalies {
		out += fmt.Sprintf("\n  %s %v %s", a.Kind, a.Ops, a.Why)
		var excerpt []string
		for _, op := range a.Excerpt {
			if op.Type != histories.Invoke {
				excerpt = append(excerpt, fmt.Sprintf("%s %s", op.F, op.Value))
			}
		}
		if excerpt != nil {
			out += "\n    excerpt: " + strings.Join(excerpt, ", ")
		}
	}
	return out + "\n"
}

func TestWrongOptions(t *testing.T) {
	two, none := 2, 0
	for want, o := range map[string]optionsByName{
		`model "heap" is unknown: want one of cas-register, counter, `: {Model: "heap"},
		"model register has no option permits":                         {Permits: &two},
		"option permits 0: want at least 1":                            {Model: "semaphore", Permits: &none},
		"model queue has no option mismatch":                           {Model: "queue", RegisterOptions: RegisterOptions{Mismatch: "no"}},
		"model multi-register: init [7]: want one initial value":       {Model: "multi-register", RegisterOptions: RegisterOptions{Init: []byte("[7]")}},
		"option init: ": {RegisterOptions: RegisterOptions{Init: []byte("{")}},
	} {
		if _, err := linearizableByName(o); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
	withOptions(t, `"model":"semaphore","permits":1`)
}

// Each key is an object, and the statistics and the verdict cover all of them.
func TestSummaryOfObjects(t *testing.T) {
	c := withOptions(t, "")
	h := checkertest.Compactly(t, "0 write 1 @a; 0 write 1 @b; 0 write 1 @b; 0 final; 0 read 1 @a; 0 read! 2 @a; 1 read? 2 @a; 0 write 5; 2 write? 1 @c")
	r := c.Check(t.Context(), h)
	if want := "map[calls:6 configurations:2 model:register objects:4 objects-by-shape:3]"; r.Verdict != checker.Valid || fmt.Sprint(r.Stats) != want {
		t.Errorf("%v %s %v, want %s", r.Verdict, r.Why, r.Stats, want)
	}
	if got := fmt.Sprint(r.Checked); !strings.Contains(got, "register: linearizability per key") {
		t.Errorf("looked at %s", got)
	}
	// The failed write is that of the same key, and only the other key gets a suggestion.
	r = c.Check(t.Context(), checkertest.Compactly(t, "0 write 1 @ok; 1 write! 7 @a; 1 write! 7 @c; 0 read 7 @b; 0 read 7 @a"))
	for _, a := range r.Anomalies {
		if want := map[string][]int{"a": {1, 4}, "b": {3}}[a.Key]; !slices.Equal(a.Ops, want) || strings.Contains(a.Why, "init='7'") != (a.Key == "b") {
			t.Errorf("%+v, want the ops %v", a, want)
		}
	}
	if names := slices.Sorted(maps.Keys(r.Files)); len(r.Anomalies) != 2 || !slices.Equal(names, []string{"linearizability-a.html", "linearizability-b.html"}) {
		t.Errorf("%+v with the files %v", r.Anomalies, names)
	}
}

// A violation of one object is reported although another object exceeds the budget.
func TestViolationBesideUndecidedObject(t *testing.T) {
	c, ops := withOptions(t, `"budget":1`), manyWrites(6)
	const advice = "the search of 12 calls exceeded its budget of 1 configurations. Raise it with --option budget=16"
	if r := c.Check(t.Context(), checkertest.History(t, ops)); r.Verdict != checker.Unknown || !strings.HasSuffix(r.Why, advice) {
		t.Errorf("%v %s", r.Verdict, r.Why)
	}
	for i := range ops {
		ops[i].Key = checkertest.Raw("1")
	}
	if r := c.Check(t.Context(), checkertest.History(t, ops)); r.Verdict != checker.Unknown || !strings.HasSuffix(r.Why, advice) {
		t.Errorf("%v %s", r.Verdict, r.Why)
	}
	if r := c.Check(t.Context(), checkertest.History(t, append(ops, parseRegister(t, "0r 0=7")...))); r.Verdict != checker.Invalid {
		t.Errorf("%v %s", r.Verdict, r.Why)
	}
}

// Each kind has its own limit, and keeps the violations that end first.
func TestFirstViolations(t *testing.T) {
	const n = checker.CasesMax
	all := make([]judgement[int], n+4)
	for i := range n + 2 {
		all[i] = judgement[int]{found: &witness{}, last: 100 - i}
	}
	all[0].twice, all[n+2] = &witness{}, judgement[int]{found: &witness{stale: true}, last: 200}
	shown, truncated := firstViolations(all, n)
	if !slices.Equal(shown, without(indices(n+3), []int{1})) || !maps.Equal(truncated, map[string]int{"nonlinearizable": 2}) || all[0].listed || !all[0].twiceListed {
		t.Errorf("shown %v, truncated %v, the first: %+v", shown, truncated, all[0])
	}
}
