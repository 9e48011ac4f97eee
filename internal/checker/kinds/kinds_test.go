package kinds

import (
	"regexp"
	"strings"
	"testing"
)

// A rule follows a colon in an explanation and fills a cell of a table.
func TestRulesAreOneSentence(t *testing.T) {
	sentence := regexp.MustCompile(`^[a-z][^.|\n]*[a-z)]$`)
	for checker, c := range checkers {
		for _, k := range c.Kinds {
			if !sentence.MatchString(k.Rule) || len(strings.Fields(k.Rule)) > 25 {
				t.Errorf("%s of %s: want one sentence of at most 25 words, without a capital or a period: %q", k.Name, checker, k.Rule)
			}
			if k.Note != "" && (!strings.HasSuffix(k.Note, ".") || strings.ContainsAny(k.Note, "|\n")) {
				t.Errorf("%s of %s: want whole sentences on one line as the note: %q", k.Name, checker, k.Note)
			}
		}
	}
}

func TestEachKindHasOneGeneralRule(t *testing.T) {
	for checker, c := range checkers {
		for _, k := range c.Kinds {
			if !k.specific && k.Rule != index.rules[k.Name] {
				t.Errorf("%s of %s is declared twice: move it to shared.go, and use reword where the rule differs", k.Name, checker)
			}
		}
	}
}

func TestEachKindHasOneSetOfTraits(t *testing.T) {
	for checker, c := range checkers {
		for _, k := range c.Kinds {
			if k.Traits != TraitsOf(k.Name) {
				t.Errorf("%s has other traits in %s than in another checker: move it to shared.go", k.Name, checker)
			}
		}
	}
}

func TestRule(t *testing.T) {
	const ofSets = "a set holds each element once"
	for _, c := range []struct{ checker, kind, want string }{
		{"set-full", "duplicated", ofSets},
		{"unique-ids", "duplicated", "no two successful calls may return the same id"},
		{"", "duplicated", ofSets},
		{"mine", "duplicated", ofSets},
		{"stats", "never-ok:cas", "each kind of operation must succeed at least once in a run"},
		{"chain", "overwrite", "a node of the chain must not replace an entry of its log"},
		{"mine", "overwrite", ""},
		{"mine", "odd", ""},
		{"raft", "odd", ""},
	} {
		if got := Rule(c.checker, c.kind); got != c.want {
			t.Errorf("Rule(%q, %q) = %q, want %q", c.checker, c.kind, got, c.want)
		}
	}
}

func TestCommonNames(t *testing.T) {
	for name, common := range commonNames {
		if index.rules[name] == "" {
			t.Errorf("%s has a common name, but no general rule", name)
		}
		if got := ByCommonName(common); got != name {
			t.Errorf("%q leads to %s, want %s", common, got, name)
		}
	}
	if got := Title(Judge, "G2-item"); got != "G2-item" {
		t.Errorf("a judge's own kind is called %q", got)
	}
}
