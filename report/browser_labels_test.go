package report

import (
	"fmt"
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/testaid/browser"
)

// overlaps returns the pairs of texts that share a place on the explorer's canvas. A clipped text ends where its clip does.
func overlaps(b *browser.Browser) []string {
	return browser.Eval[[]string](b, `(() => {
		const real = CanvasRenderingContext2D.prototype, texts = [];
		let edge = Infinity;
		pen.rect = (x, y, width, height) => { edge = x + width; real.rect.call(pen, x, y, width, height); };
		pen.restore = () => { edge = Infinity; real.restore.call(pen); };
		pen.fillText = (text, x, y, most = Infinity) => {
			const m = pen.measureText(text), width = Math.min(m.width, most), left = pen.textAlign === "right" ? x - width : x;
			texts.push({ text, left, right: Math.min(left + width, edge), top: y - m.actualBoundingBoxAscent, bottom: y + m.actualBoundingBoxDescent });
		};
		draw();
		for (const name of ["rect", "restore", "fillText"]) delete pen[name];
		return texts.flatMap((a, i) => texts.slice(0, i)
			.filter(b => a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom).map(b => a.text + " over " + b.text));
	})()`)
}

// testLabels opens rows that are full of calls. No label may overlap another, and those of marked calls must stay.
func testLabels(t *testing.T, b *browser.Browser) {
	check := func(name string, wanted ...string) {
		t.Helper()
		if pairs := overlaps(b); len(pairs) > 0 {
			t.Errorf("%s: %q", name, pairs)
		}
		texts := painted(b)
		for _, want := range wanted {
			if !slices.Contains(texts, want) {
				t.Errorf("%s lacks the label %q: %q", name, want, texts)
			}
		}
	}

	// In the window, each of the 13 calls of one client is about 45 pixels wide.
	var ops []histories.Op
	for i := range 13 {
		ops = append(ops, call(0, "n1", "write", fmt.Sprint(100+i), "")...)
	}
	row := runOf(t, checker.Anomaly{Kind: "stale-read", Ops: []int{13}}, ops...)
	open(t, b, stored(t, row)+"#t=0.001-0.027&anomaly=1")
	check("a marked call", "op 13: write 106", "write 100", "write 112")
	open(t, b, stored(t, row)+"#t=0.001-0.027&anomaly=1&op=3")
	check("a selected call", "op 13: write 106", "op 3: write 101")
	row.Result.Anomalies[0].Ops = []int{13, 15}
	open(t, b, stored(t, row)+"#t=0.001-0.027&anomaly=1")
	check("two marked calls", "op 13: write 106", "write 106", "op 15: write 107", "write 107")

	// The process 1 takes the row of the process 0, whose call never ends.
	shared := runOf(t, checker.Anomaly{}, slices.Concat(call(0, "n1", "write", "7", "")[:1], call(1, "n1", "write", "8", ""))...)
	shared.Manifest.Clients = 1
	open(t, b, stored(t, shared)+"#t=0.002-0.003")
	check("a call above an open one", "write 8")

	address := stored(t, broken(t, 5000))
	for _, width := range []int{1280, 390} {
		b.Screen(width, 800, "light")
		open(t, b, address+"#anomaly=2")
		for zoom := range 10 {
			check(fmt.Sprintf("%d px, zoomed out %d times", width, zoom))
			b.Press("-")
		}
	}
}
