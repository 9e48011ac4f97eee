package checker_test

import (
	"context"
	"encoding/json"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
)

type limits struct {
	Limit int `json:"limit,omitempty"`
	extra
	private int
}

type extra struct {
	Slack int `json:"slack"`
}

// atMost concludes with its options as the reason.
var atMost = checker.Declaration{
	Name: "at-most", Doc: "reads are of small numbers", Kinds: []string{"above-limit"}, Example: "--option limit=7",
	Options: map[string]string{"limit": "the greatest", "slack": "and how much more"},
	New: checker.Bind(func(o limits) checker.Checker {
		return checker.Func(func(context.Context, histories.History) checker.Result {
			return checker.Result{Checker: "at-most", Why: strings.Repeat("l", o.Limit) + strings.Repeat("s", o.Slack+o.private)}
		})
	}),
}

// Options are the fields of a struct, and of those in it.
func TestMake(t *testing.T) {
	for _, test := range []struct{ opts, why, err string }{
		{`{}`, "", ""},
		{`{"limit":2}`, "ll", ""},
		{`{"limit":1,"slack":2}`, "lss", ""},
		{`{"limits":1}`, "", `checker at-most has no option "limits": it has limit, slack`},
		{`{"private":1}`, "", `checker at-most has no option "private"`},
		{`{"limit":"x"}`, "", `checker at-most: option limit is "x": got a string, want a whole number`},
		{`{"limit":1,"slack":1.5}`, "", "checker at-most: option slack is 1.5: got 1.5, want a whole number"},
	} {
		var opts map[string]json.RawMessage
		if err := json.Unmarshal([]byte(test.opts), &opts); err != nil {
			t.Fatal(err)
		}
		c, err := atMost.Make(opts)
		switch {
		case (err != nil) != (test.err != "") || err != nil && !strings.HasPrefix(err.Error(), test.err):
			t.Errorf("%s: error %v, want %q", test.opts, err, test.err)
		case err == nil:
			if why := c.Check(t.Context(), histories.History{}).Why; why != test.why {
				t.Errorf("%s: made with %q, want %q", test.opts, why, test.why)
			}
		}
	}
	if _, err := atMost.Make(map[string]json.RawMessage{"limit": json.RawMessage("{")}); err == nil || !strings.Contains(err.Error(), "is not JSON") {
		t.Errorf("of a broken option: %v", err)
	}
	if _, err := (checker.Registry{atMost}).ByName("at-least", nil); err == nil || !strings.Contains(err.Error(), "want one of at-most") {
		t.Errorf("of an unknown checker: %v", err)
	}
}

func TestValidate(t *testing.T) {
	if err := atMost.Validate(); err != nil {
		t.Error(err)
	}
	for want, spoil := range map[string]func(*checker.Declaration){
		"has no name":                  func(d *checker.Declaration) { d.Name = "" },
		"has no Doc":                   func(d *checker.Declaration) { d.Doc = "" },
		"describe its option slack":    func(d *checker.Declaration) { d.Options = map[string]string{"limit": "the greatest"} },
		"the option size, which it do": func(d *checker.Declaration) { d.Options = map[string]string{"limit": "a", "slack": "b", "size": "c"} },
		"has options, but no Example":  func(d *checker.Declaration) { d.Example = "" },
		"has the kind above-limit twi": func(d *checker.Declaration) { d.Kinds = []string{"above-limit", "above-limit"} },
	} {
		d := atMost
		spoil(&d)
		if err := d.Validate(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want one that %s", err, want)
		}
	}
}
