package report

import (
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/testaid/browser"
)

// painted returns the texts that the explorer writes on its canvas.
func painted(b *browser.Browser) []string {
	return browser.Eval[[]string](b, `(() => { const texts = []; pen.fillText = text => texts.push(text); draw(); delete pen.fillText; return texts; })()`)
}

// wantTexts checks that the elements of each selector have a text. Each element ends with a bar.
func wantTexts(t *testing.T, b *browser.Browser, wanted map[string]string) {
	t.Helper()
	for selector, want := range wanted {
		got := browser.Eval[string](b, `[...document.querySelectorAll(%q)].map(e => e.textContent + "|").join("")`, selector)
		if !strings.Contains(got, want) {
			t.Errorf("%s lacks %q: %s", selector, want, got)
		}
	}
}

// skewRun has write skew between the processes 20 and 31, which are the successors of 0 and 1.
func skewRun(t testing.TB) Input {
	cycle := []fact.Dependency{{Op: 5, Type: "rw", Key: "10", Write: "1"}, {Op: 7, Type: "rw", Key: "11", Write: "1"}}
	in := runOf(t, checker.Anomaly{Kind: "G2-item", Ops: []int{5, 7}, Facts: stating(fact.Cycle.Is(cycle))}, slices.Concat(
		call(0, "n1", "txn", `[["append",1,10]]`, ""), call(1, "n2", "txn", `[["r",100,null]]`, ""),
		call(20, "n1", "txn", `[["r",10,null],["append",11,1]]`, ""), call(31, "n2", "txn", `[["r",11,null],["append",10,1]]`, ""))...)
	in.Manifest.Clients = 10
	return in
}

// testNames looks for the names of a call and of its client in each part of the page.
func testNames(t *testing.T, b *browser.Browser) {
	open(t, b, stored(t, skewRun(t))+"#t=0.0045-0.008&anomaly=1&op=5")
	wantTexts(t, b, map[string]string{
		"#explanation li":      "op 5 on n1 appended 1 to key 11, and read key 10 without the 1 of op 7|",
		".drawing text":        "op 5 · process 20 → n1 · 0.006s|",
		".ops td":              "5|0.006s|20|n1|",
		"#details dt":          "|op 5|",
		"#details div":         "|process20|",
		"#list tr.selected td": "|5|20|n1|",
	})
	if texts := painted(b); !slices.Contains(texts, "process 20") || !slices.Contains(texts, "process 31") || slices.Contains(texts, "process 0") {
		t.Errorf("the rows do not name the processes in view: %q", texts)
	}
	b.Press("0")
	if texts := painted(b); !slices.Contains(texts, "process 20 +1") {
		t.Errorf("the shared row does not name the selected process: %q", texts)
	}

	// The checker of linearizability names a call of unknown outcome by its invocation.
	unknown := call(0, "n1", "write", "7", "")
	unknown[1].Type = histories.Info
	in := runOf(t, checker.Anomaly{Kind: "nonlinearizable", Ops: []int{0, 3}}, slices.Concat(unknown, call(1, "n1", "read", "", "8"))...)
	open(t, b, stored(t, in)+"#anomaly=1&op=0")
	wantTexts(t, b, map[string]string{".drawing text": "|op 0: outcome unknown: write 7|", "#details dt": "|op 0|", "#list tr.selected td": "|0|0|n1|info|"})
}

func testCommonNames(t *testing.T, b *browser.Browser) {
	in := skewRun(t)
	in.Result.Anomalies[0].Steps = []string{"a step of the checker"}
	for _, target := range []string{"store", ""} { // a run, and a file
		in.Manifest.Target = target
		open(t, b, stored(t, in))
		wantTexts(t, b, map[string]string{
			"#explanation h2": "What happened: write skew (G2-item)|", "#explanation li": "without the 1 of op 7|", ".anomaly summary b": "write skew (G2-item)|",
		})
	}
}
