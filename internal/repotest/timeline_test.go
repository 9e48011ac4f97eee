package repotest

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// judges are the packages that judge, claim or explain something about a finished history.
const judges selector = "checker report internal/report/story internal/report/cast targets internal/targets/kit internal/targets/workload internal/histories/replica internal/checker/downtime internal/checker/recovery internal/checker/refusal internal/run/verdict internal/checker/overload internal/run/compare internal/results/conduct internal/hunt/."

// timelineSources are the names by which code could work out the periods of faults and crashes on its own.
// The packages and files in except may use them.
var timelineSources = []struct {
	names  []string
	except selector
}{
	{
		// These follow a run that is still going on.
		[]string{"Intervals", "NemesisCalls", "histories.Inject", "histories.Cure", "histories.HealRecord", "histories.LoadRecord", "histories.StallRecord"},
		"internal/checker/recovery/account.go internal/results/conduct/conduct.go",
	},
	{
		// These replay or draw the records of nodes in order. A crash or a restart is one such record.
		[]string{"histories.CrashRecord", "histories.RestartRecord"},
		"checker/pattern checker/internal/replies checker/lock/election.go internal/targets/workload/evidence.go " +
			"report/lanes.go report/drawing_selection.go report/drawing_spacetime.go " +
			"internal/results/conduct/loadend.go", // a record only tells it when to ask the checker panics
	},
}

// TestJudgesAskTheTimeline keeps a second definition of "in force" or "down" from arising.
func TestJudgesAskTheTimeline(t *testing.T) {
	inRoot(t)
	files := token.NewFileSet()
	err := filepath.WalkDir(".", func(path string, _ fs.DirEntry, err error) error {
		path = filepath.ToSlash(path)
		if err != nil || !judges.has(filepath.ToSlash(filepath.Dir(path))) || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		file, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for n := range ast.Preorder(file) {
			s, isSelector := n.(*ast.SelectorExpr)
			if !isSelector {
				continue
			}
			name := s.Sel.Name
			if x, ok := s.X.(*ast.Ident); ok && x.Name == "histories" {
				name = "histories." + name
			}
			for _, source := range timelineSources {
				if slices.Contains(source.names, name) && !source.except.has(path) {
					t.Errorf("%s: uses %s: ask internal/histories/timeline when a fault, a crash or an overload was in force", files.Position(s.Pos()), name)
				}
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
