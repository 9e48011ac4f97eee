package report

import (
	"html"
	"strings"
	"testing"

	"github.com/torture-harness/torture/internal/testaid/browser"
)

func TestBugReport(t *testing.T) {
	in := broken(t, 500)
	text := BugReport(in, nil, "")
	golden(t, "bug-report.md", []byte(text))
	if !strings.Contains(html.UnescapeString(render(t, "tracker", in)), text) {
		t.Error("the page lacks the bug report")
	}
	if second := BugReport(in, in.Result.Anomalies[1:2], ""); !strings.HasPrefix(second, "# raft: lost write") {
		t.Errorf("the report about the second anomaly is\n%s", second)
	}
	file := in
	file.Manifest.Target = ""
	for _, other := range []Input{synthetic(t, 200), vacuousRun(t), file} {
		if text := BugReport(other, nil, ""); text != "" {
			t.Errorf("a report without an invalid run:\n%s", text)
		}
	}
}

func testCopyButton(t *testing.T, b *browser.Browser) {
	in := broken(t, 200)
	open(t, b, stored(t, in))
	browser.Eval[any](b, `navigator.clipboard.writeText = () => Promise.reject(); addEventListener("copy", () => { window.copied = String(getSelection()); })`) // as in a sandbox
	b.Click(`document.querySelector(".tracker summary")`)
	b.Click(`document.querySelector(".tracker button")`)
	b.Await(`document.querySelector(".tracker button").textContent === "Copied"`)
	if got, want := browser.Eval[string](b, `copied`), BugReport(in, nil, ""); strings.TrimSpace(got) != strings.TrimSpace(want) {
		t.Errorf("copied\n%s\nwant\n%s", got, want)
	}
}
