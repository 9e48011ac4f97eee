package repotest

import (
	"go/ast"
	"go/token"
	"go/types"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

var (
	// searches matches a function that searches or splits its first argument.
	searches = regexp.MustCompile(`^strings\.(?:Contains|HasPrefix|HasSuffix|Cut|CutPrefix|CutSuffix|Index|Split|SplitSeq|Replace|ReplaceAll)$|\.MatchString$`)
	// holdsSentence matches an expression that holds a reason, or a piece of advice.
	holdsSentence = regexp.MustCompile(`^[\w.\[\]]*(?:\.[wW]hy(?:\.text)?|[aA]dvice(?:\[\w+\])?)$`)
	// derivesSentence matches a call whose argument is a reason.
	derivesSentence = regexp.MustCompile(`^[\w.]+\([\w.\[\]]*\.Why\)$`)
	// phrase matches a text of several words.
	phrase = regexp.MustCompile(`[a-z] [a-z]|^[a-z]{4,} $`)
)

// layoutOnly has the files that look into a sentence, but only to lay it out.
var layoutOnly = map[string]string{
	"report/text.go": "a heading does not repeat the key with which the sentence begins",
}

// readsSentences returns the places in f that search a reason or advice, or that compare what a function makes
// of a reason. It also returns those that search for a phrase which, according to written, the code writes itself.
func readsSentences(f *ast.File, written func(phrase string) bool) (found []token.Pos) {
	ast.Inspect(f, func(n ast.Node) bool {
		if call := asSearch(n); call != nil {
			sought := literal(call.Args[min(1, len(call.Args)-1)])
			if holdsSentence.MatchString(types.ExprString(call.Args[0])) || phrase.MatchString(sought) && written(sought) {
				found = append(found, call.Pos())
			}
		}
		return true
	})
	return append(found, comparisons(f, func(x, y ast.Expr) bool {
		return derivesSentence.MatchString(types.ExprString(x)) && derivesSentence.MatchString(types.ExprString(y))
	})...)
}

// asSearch returns n if it is a call that searches a text, or else nil.
func asSearch(n ast.Node) *ast.CallExpr {
	if call, ok := n.(*ast.CallExpr); ok && len(call.Args) > 0 && searches.MatchString(types.ExprString(call.Fun)) {
		return call
	}
	return nil
}

// literal returns the value of a string literal, or "" for any other node.
func literal(n ast.Node) (text string) {
	if l, ok := n.(*ast.BasicLit); ok && l.Kind == token.STRING {
		text, _ = strconv.Unquote(l.Value)
	}
	return text
}

// writes returns the test whether a string literal of f, outside of its searches, begins with a phrase.
func writes(f *ast.File) func(phrase string) bool {
	var texts []string
	ast.Inspect(f, func(n ast.Node) bool {
		if text := literal(n); text != "" {
			texts = append(texts, text)
		}
		return asSearch(n) == nil
	})
	return func(phrase string) bool {
		return slices.ContainsFunc(texts, func(text string) bool { return strings.HasPrefix(text, phrase) })
	}
}

func TestLawNoCodeReadsSentences(t *testing.T) {
	inRoot(t)
	for _, f := range productFiles(t) {
		allowed := 0
		if layoutOnly[f.path] != "" {
			allowed = 1
		}
		var places []string
		for _, at := range readsSentences(f.syntax, writes(f.syntax)) {
			places = append(places, f.positions.Position(at).String())
		}
		if len(places) != allowed {
			t.Errorf("%s reads a sentence at %q, want %d such places: read a code, a kind or a fact instead", f.path, places, allowed)
		}
	}
}

func TestRulesForSentences(t *testing.T) {
	for statement, want := range map[string]int{
		`strings.Contains(a.Why, key)`:                                       1,
		`pattern.MatchString(o.Advice[i])`:                                   1,
		`strings.HasSuffix(s.why, balancer)`:                                 1,
		`_ = unnumbered(a.Why) == unnumbered(s.anomaly.Why)`:                 1,
		`x = "last seen as " + name; strings.CutPrefix(x, "last seen as ")`:  1,
		`x = fmt.Sprintf("became %s", r); strings.CutPrefix(x, "became ")`:   1,
		`strings.Contains(err.Error(), "connection refused")`:                0,
		`x = "few-operations"; strings.HasPrefix(a.Kind, "few-operations:")`: 0,
	} {
		f := parseStatement(t, statement)
		if got := len(readsSentences(f, writes(f))); got != want {
			t.Errorf("%s: %d complaints, want %d", statement, got, want)
		}
	}
}
