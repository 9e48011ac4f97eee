package story

import (
	"go/ast"
	"go/parser"
	gotoken "go/token"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/torture-harness/torture/checker"
)

// TestOnlyTheRetellingReadsSentences fails if an explanation or an advice reads a checker's
// words, where it should read a fact.
func TestOnlyTheRetellingReadsSentences(t *testing.T) {
	allowed := map[string][]string{ // for each selector, the functions that may use it
		"Why":    {"quoted", "appendClause"},
		"Steps":  {"String"},                                               // of Sentence
		"quoted": {"reason", "gloss", "roundsAlike", "where", "judgement"}, // a user's judge states no facts
		"reason": {"events", "precursor", "chainOfCalls"},
	}
	files, _ := filepath.Glob("*.go")
	files = slices.DeleteFunc(files, func(name string) bool { return strings.HasSuffix(name, "_test.go") })
	positions, used := gotoken.NewFileSet(), map[string]bool{}
	for _, name := range append(files, "../../../internal/results/conduct/advice.go", "../../../internal/results/conduct/causes.go") {
		file, err := parser.ParseFile(positions, name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, declaration := range file.Decls {
			function := ""
			if f, ok := declaration.(*ast.FuncDecl); ok {
				function = f.Name.Name
			}
			for n := range ast.Preorder(declaration) {
				selector, ok := n.(*ast.SelectorExpr)
				if !ok || allowed[selector.Sel.Name] == nil {
					continue
				}
				used[selector.Sel.Name] = true
				if !slices.Contains(allowed[selector.Sel.Name], function) {
					t.Errorf("%s: %s reads a checker's sentence: let the checker state a fact (internal/checker/fact), and read that",
						positions.Position(selector.Pos()), function)
				}
			}
		}
	}
	if len(used) < len(allowed) {
		t.Errorf("only %v occur: update the list of selectors", used)
	}
}

// TestRewordedGoldenHistories explains each anomaly of the checkers' examples, with the
// checker's words and with others. TestTranscripts does so for histories with roles and faults.
func TestRewordedGoldenHistories(t *testing.T) {
	for _, g := range goldenHistories(t) {
		r := Run{History: g.history, Foreign: true}
		for _, a := range g.anomalies {
			checkReworded(t, g.file, r, []checker.Anomaly{a})
		}
		r.Foreign = false // now the earliest anomaly is explained
		checkReworded(t, g.file, r, g.anomalies)
	}
}

// otherWords replace the sentences of a checker. They have phrases from which explanations
// were once derived.
const otherWords = "zzz never at the end, but nobody wrote it"

// checkReworded fails the test if the explanation loses a sentence when the anomalies are
// worded otherwise. It may gain one about calls or a leader that only the checker had named.
func checkReworded(t *testing.T, where string, r Run, anomalies []checker.Anomaly) {
	t.Helper()
	reworded := slices.Clone(anomalies)
	for i, a := range reworded {
		reworded[i].Why, reworded[i].Steps = otherWords, slices.Repeat([]string{otherWords}, len(a.Steps))
	}
	before, after := Explain(r, anomalies), Explain(r, reworded)
	quotation := slices.IndexFunc(after, func(s Sentence) bool {
		return strings.Contains(s.Text, otherWords) && !earlierQuote.MatchString(s.Text)
	})
	quotes := quotation >= 0
	want, got := unquoted(before, quotation), unquoted(after, quotation)
	got = slices.DeleteFunc(got, func(s string) bool { return quotes && !slices.Contains(want, s) && supplement.MatchString(s) })
	if !slices.Equal(got, want) {
		t.Errorf("%s: the explanation depends on the checker's words:\n%s\nwith other words:\n%s", where, lines(before), lines(after))
	}
}

var (
	supplement   = regexp.MustCompile(`^As clients saw it: |^\S+ became |^A probe found `)
	earlierQuote = regexp.MustCompile(`^(An earlier anomaly is \S+): .*`)
	nodeNote     = regexp.MustCompile(`\b(n\d+) \([^()]*\)`)
	aliasWithID  = regexp.MustCompile(`(?i:transaction|ring segment) ([ST]\d+) \(id ([^()]*)\)`)
	aliasAlone   = regexp.MustCompile(`\b[ST]\d+\b`)
)

// unquoted returns the sentences of an explanation without the checkers' own. quotation is
// the index of such a one, or -1. An explanation gives a node's role and an alias's
// id at the first mention, which may be in a quotation. So roles are left out, and aliases
// become ids.
func unquoted(explanation []Sentence, quotation int) (all []string) {
	ids := map[string]string{}
	for _, m := range aliasWithID.FindAllStringSubmatch(lines(explanation), -1) {
		ids[m[1]] = m[2]
	}
	if quotation >= 0 {
		explanation = slices.Delete(slices.Clone(explanation), quotation, quotation+1)
	}
	for _, s := range explanation {
		text := nodeNote.ReplaceAllString(earlierQuote.ReplaceAllString(s.String(), "$1"), "$1")
		text = aliasWithID.ReplaceAllString(text, "$1")
		all = append(all, aliasAlone.ReplaceAllStringFunc(text, func(alias string) string { return ids[alias] }))
	}
	return all
}

// TestTranscriptsCoverEveryFact requires for each fact a transcript whose explanation changes
// without it. So a checker that stops stating a fact fails TestTranscripts.
func TestTranscriptsCoverEveryFact(t *testing.T) {
	// No explanation reads these. The verdict and its advice read all but the last three, which the excerpts of counters and hunts read.
	covered := map[string]bool{
		"injected": true, "succeeded": true, "events": true, "no-traffic": true, "no-writes": true, "no-leader": true, "points": true,
		"obstacles": true, "partly-served": true, "counter-min": true, "service": true,
	}
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			r, anomalies := transcribed(t, d)
			told := lines(Explain(r, anomalies))
			for name := range ExplainedFirst(r, anomalies)[0].Facts {
				without := slices.Clone(anomalies)
				for i, a := range without {
					without[i].Facts = maps.Clone(a.Facts)
					delete(without[i].Facts, name)
				}
				covered[name] = covered[name] || lines(Explain(r, without)) != told
			}
			return told
		})
	})
	source, err := os.ReadFile("../../../internal/checker/fact/names.go")
	if err != nil {
		t.Fatal(err)
	}
	names := regexp.MustCompile(`(?m)^\t\w+ \S+ = "(.+)"$`).FindAllSubmatch(source, -1)
	if len(names) == 0 {
		t.Fatal("names.go declares no fact")
	}
	for _, name := range names {
		if !covered[string(name[1])] {
			t.Errorf("no transcript in testdata depends on the fact %s: add one", name[1])
		}
	}
}
