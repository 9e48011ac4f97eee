package fact

import (
	"encoding/json"
	"math"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// stored returns facts as a reader of result.json gets them.
func stored(t *testing.T, facts Builder) (m Map) {
	t.Helper()
	b, err := json.MarshalIndent(facts.Map, "", "  ")
	if err == nil {
		err = json.Unmarshal(b, &m)
	}
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func TestValuesOfHistoriesSurviveJSON(t *testing.T) {
	for _, want := range []Text{
		`null`, `0`, `""`, `"small, but fine"`, `"<a & \"b\">\n"`, `18446744073709551615`, `-9223372036854775808`, `0.1`, `[[],{"a":[1,"é"]}]`,
	} {
		var facts Builder
		facts.Add(Missing.Is(want))
		if got, ok := Missing.In(stored(t, facts)); !ok || got != want {
			t.Errorf("%s is read as %s, %v", want, got, ok)
		}
	}
}

func TestNumbersAndNamesSurviveJSON(t *testing.T) {
	hole := [2]uint64{1<<53 + 1, math.MaxUint64}
	var facts Builder
	facts.Add(Hole.Is(hole))
	facts.Add(Nodes.Are("n2", "", "a, b", "n2"))
	facts.Add(AtEnd.Holds())
	m := stored(t, facts)
	if got, _ := Hole.In(m); got != hole {
		t.Errorf("the hole %v is read as %v", hole, got)
	}
	if got, want := Nodes.In(m), []string{"n2", "a, b"}; !slices.Equal(got, want) {
		t.Errorf("nodes %q, want %q", got, want)
	}
	if !AtEnd.In(m) || Healed.In(m) {
		t.Errorf("at-end is %v and healed %v, in %s", AtEnd.In(m), Healed.In(m), m)
	}
}

// A fact that cannot be encoded must not keep a result from being saved.
func TestUnencodableAndEmptyFactsAreLeftOut(t *testing.T) {
	var facts Builder
	facts.Add(Missing.Is(`not JSON`))
	facts.Add(Revived.Is(Text(strings.Repeat("[", textMax) + strings.Repeat("]", textMax))))
	facts.Add(OpensAt.Is(Threshold{Share: math.NaN()}))
	facts.Add(Shards.Are(""))
	if facts.Map != nil {
		t.Errorf("facts %s, want none", facts.Map)
	}
}

// Checkers of other modules may use any name for any value.
func TestFactsOfAnotherTypeAreAbsent(t *testing.T) {
	m := Map{"nodes": json.RawMessage(`3`), "window": json.RawMessage(`{"results":1,"failures":"all"}`), "at-end": json.RawMessage(`false`)}
	if window, ok := Window.In(m); ok || window != (Results{}) || Nodes.In(m) != nil || AtEnd.In(m) {
		t.Errorf("window %v, nodes %q, at-end %v: want none", window, Nodes.In(m), AtEnd.In(m))
	}
}

func TestTheManualListsEveryFact(t *testing.T) {
	source, err := os.ReadFile("names.go")
	if err != nil {
		t.Fatal(err)
	}
	manual, err := os.ReadFile("../../../docs/reference/generated/facts.md")
	if err != nil {
		t.Fatal(err)
	}
	names := func(pattern, text string) (all []string) {
		for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
			all = append(all, m[1])
		}
		return all
	}
	declared, listed := names(`(?m)^\t\w+ \S+ = "(.+)"$`, string(source)), names("(?m)^\\| `(\\S+)` \\|", string(manual))
	if len(declared) == 0 || !slices.Equal(listed, declared) {
		t.Errorf("docs/reference/generated/facts.md lists\n%q, want\n%q", listed, declared)
	}
	if len(slices.Compact(slices.Sorted(slices.Values(declared)))) < len(declared) {
		t.Errorf("two facts have the same name: %q", declared)
	}
}
