package all

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/checker/linear"
)

// Everything there is to be named is told of, with an example that works.
func TestDeclarations(t *testing.T) {
	text := Checkers().Help()
	told := func(what, line, example string) {
		if !strings.Contains(text, line) || !strings.Contains(text, example) {
			t.Errorf("the help does not tell of %s with %q and %q", what, line, example)
		}
	}
	names := map[string]bool{}
	for _, d := range Checkers() {
		if err := d.Validate(); err != nil {
			t.Error(err)
		}
		if names[d.Name] {
			t.Errorf("there are two checkers %s", d.Name)
		}
		names[d.Name] = true
		if counts := d.Name == "unhandled-exceptions" || d.Name == "stalls"; (len(d.Kinds) == 0) != counts {
			t.Errorf("checker %s can report %q", d.Name, d.Kinds)
		}
		if !slices.Contains(Checkers().Names(), d.Name) {
			continue
		}
		told("checker "+d.Name, "  "+d.Name+": "+d.Doc+"\n", "--checker "+d.Name+strings.TrimRight(" "+d.Example, " ")+"\n")
		for _, meaning := range d.Options {
			told("an option of "+d.Name, meaning+"\n", "")
		}
		if _, err := d.Make(optionsOf(d.Example)); err != nil {
			t.Errorf("%s %s: %v", d.Name, d.Example, err)
		}
	}
	models := linear.Models()
	if !slices.IsSortedFunc(models, func(a, b linear.NamedModel) int { return strings.Compare(a.Name, b.Name) }) {
		t.Errorf("the models are not sorted: %v", models)
	}
	for _, m := range models {
		if m.Doc == "" {
			t.Errorf("nothing is told of the model %s", m.Name)
		}
		opts := optionsOf(m.Example)
		opts["model"] = checkertest.Raw("%q", m.Name)
		if _, err := Checkers().ByName("linearizable", opts); err != nil || len(opts) < 2 {
			t.Errorf("model %s %s: %v", m.Name, m.Example, err)
		}
	}
}

// optionsOf are the options of an example, as the command line reads them.
func optionsOf(example string) map[string]json.RawMessage {
	opts := map[string]json.RawMessage{}
	for option := range strings.SplitSeq(example, "--option ") {
		key, value, ok := strings.Cut(strings.TrimSpace(strings.TrimSuffix(strings.TrimSpace(option), "--independent")), "=")
		if !ok {
			continue
		}
		if opts[key] = checkertest.Raw("%s", strings.Trim(value, "'")); !json.Valid(opts[key]) {
			opts[key] = checkertest.Raw("%q", value)
		}
	}
	return opts
}
