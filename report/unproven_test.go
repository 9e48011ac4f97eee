package report

import (
	"bytes"
	"context"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
)

// Every report says near its verdict that a part found the history valid without proof. Under
// another verdict none does.
func TestUnproven(t *testing.T) {
	const why = "the search exceeded its budget"
	fixed := func(r checker.Result) checker.Checker {
		return checker.Func(func(context.Context, histories.History) checker.Result { return r })
	}
	for _, other := range []checker.Verdict{checker.Valid, checker.Unknown} {
		in := synthetic(t, 50)
		in.Result = checker.All("both",
			fixed(checker.Result{Checker: "isolation", Verdict: checker.Valid, Unproven: why}),
			fixed(checker.Result{Checker: "other", Verdict: other}),
		).Check(t.Context(), in.History)
		var text, page bytes.Buffer
		if err := Text(&text, in); err != nil {
			t.Fatal(err)
		}
		if err := HTML(&page, in); err != nil {
			t.Fatal(err)
		}
		job := Job{Verdict: in.Result.Verdict, Unproven: in.Result.Unproven, Cases: Cases("class", in, "")}
		header, _, _ := strings.Cut(page.String(), "<h2>")
		for name, top := range map[string]string{
			"text":    strings.Split(text.String(), "\n")[1],
			"page":    header,
			"summary": strings.Split(string(Summary(job)), "\n")[2],
		} {
			if says := strings.Contains(top, "is not proven") && strings.Contains(top, why); says != (other == checker.Valid) {
				t.Errorf("%s of a history that is %v begins with %.300q", name, other, top)
			}
		}
		if xml := string(JUnit(job)); !strings.Contains(xml, `<skipped type="unproven" message="`+why) {
			t.Errorf("JUnit of a history that is %v:\n%s", other, xml)
		}
	}
}
