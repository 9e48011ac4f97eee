package compose

import (
	"reflect"
	"slices"
	"strings"
	"testing"
)

func TestSettings(t *testing.T) {
	enter(t, `services:
  db:
    image: i
    command: serve ${RATIO:-2} $FROM_SHELL ${IN_FILE}
    environment: [PASSED]
    env_file: more.env
    scale: ${COPIES:-3}
    x-torture:
      port: 1
      members: {list: l, add: a, remove: r}
      settings: {RATIO: [1.10, ""], FROM_SHELL: [a], IN_FILE: [b], PASSED: [true], INNER: [010], COPIES: [1, 3]}
-- .env --
IN_FILE=file
-- more.env --
OUTER=${INNER:-0}
`, nil)
	p, err := load(t)
	must(t, err)
	open := map[string][]string{"RATIO": {"1.10", ""}, "PASSED": {"true"}, "INNER": {"010"}, "COPIES": {"1", "3"}}
	if !reflect.DeepEqual(p.Settings, open) || !reflect.DeepEqual(p.Given, map[string]string{"FROM_SHELL": "shell", "IN_FILE": "file"}) {
		t.Errorf("open: %q, given: %q", p.Settings, p.Given)
	}
	s, err := p.With(t.Context(), map[string]string{"RATIO": "1.10", "PASSED": "true", "INNER": "010", "COPIES": "1"})
	must(t, err)
	must(t, s.Validate())
	if got := strings.Join(slices.Concat(s.Nodes[0].Command, s.Nodes[0].Env), " "); got != "serve 1.10 shell file OUTER=010 PASSED=true" || len(s.Nodes) != 1 {
		t.Errorf("%d nodes with %s", len(s.Nodes), got)
	}
	if got := p.System.Nodes[0].Command[1]; got != "2" || len(p.System.Group()) != 3 {
		t.Errorf("by default, the ratio is %s and the members are %v", got, p.System.Group())
	}
}

func TestMistakesInSettings(t *testing.T) {
	for keys, want := range map[string]string{
		"settings: [A]":              "want variables with their values",
		"settings: {A: []}":          "setting A is invalid: want a list",
		"settings: {A: 1}":           "setting A is invalid: want a list",
		"settings: {A: {b: 1}}":      "setting A is invalid: want a list",
		"settings: {A: [1, [2]]}":    "setting A is invalid: want a list",
		"settings: {A: [1, 3]}":      "setting A has other values at compose.yaml:2",
		"settings: {a-b: [1]}":       "want the name of a variable",
		"settings: {ESCAPED: [1]}":   "setting ESCAPED is not used",
		"settings: {CONSTANT: [1]}":  "setting CONSTANT is not used",
		"writebacks: [strict]":       "want a list of none and",
		"writebacks: [none, sloppy]": "want a list of none and",
	} {
		enter(t, `services:
  a: {image: i, command: "serve ${A:-1} $$ESCAPED", environment: {CONSTANT: 1}, x-torture: {port: 1, settings: {A: [1, 2]}}}
  b: {image: i, x-torture: {port: 1, `+keys+"}}\n", nil)
		if got := read(t); !strings.HasPrefix(got, "compose.yaml:3: ") || !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", keys, got, want)
		}
	}
}
