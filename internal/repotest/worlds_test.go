package repotest

import (
	"go/ast"
	"go/token"
	"go/types"
	"regexp"
	"slices"
	"strconv"
	"testing"

	"github.com/torture-harness/torture/internal/histories/worldkind"
)

var (
	// oneWorld matches an expression that stands for one particular world, or for its name.
	oneWorld = regexp.MustCompile(`(?:worldkind\.[A-Z]\w*|(?:Simulator|Place|ForImages)\(\))(?:\.Name|\.Title)?$`)
	// someWorld matches an expression that may hold the name of any world.
	someWorld = regexp.MustCompile(`(?i)world|place|asked`)
	// manifestServices matches the field Services of a manifest, as far as the names of variables tell.
	manifestServices = regexp.MustCompile(`(?:\bm|[mM]anifest|\bgiven|\bBase)\.Services\)?$`)
)

// testsForWorld reports whether comparing x with y tests for one particular world.
func testsForWorld(x, y ast.Expr) bool {
	name, err := strconv.Unquote(types.ExprString(y))
	isName := err == nil && worldkind.Named(name).Name != ""
	return isName && someWorld.MatchString(types.ExprString(x)) || oneWorld.MatchString(types.ExprString(y))
}

// testsForServices reports whether comparing x with y tests whether a manifest has services.
func testsForServices(x, y ast.Expr) bool {
	if field, ok := x.(*ast.SelectorExpr); ok {
		return field.Sel.Name == "Services" && types.ExprString(y) == "nil"
	}
	return manifestServices.MatchString(types.ExprString(x)) && types.ExprString(y) == "0"
}

// comparisons returns the places in f that compare two expressions for which match holds, in either order.
func comparisons(f *ast.File, match func(x, y ast.Expr) bool) (found []token.Pos) {
	try := func(x, y ast.Expr) {
		if match(x, y) || match(y, x) {
			found = append(found, y.Pos())
		}
	}
	ast.Inspect(f, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.BinaryExpr:
			if slices.Contains([]token.Token{token.EQL, token.NEQ, token.LSS, token.GTR}, n.Op) {
				try(n.X, n.Y)
			}
		case *ast.SwitchStmt:
			for _, clause := range n.Body.List {
				for _, value := range clause.(*ast.CaseClause).List {
					if n.Tag != nil {
						try(n.Tag, value)
					}
				}
			}
		}
		return true
	})
	return found
}

func TestCodeAsksForTraits(t *testing.T) {
	inRoot(t)
	for _, f := range productFiles(t) {
		for _, at := range comparisons(f.syntax, testsForWorld) {
			t.Errorf("%s tests for one world: ask a trait of internal/histories/worldkind, or add one", f.positions.Position(at))
		}
		// Checkers cannot import a manifest, so their fields of that name are others.
		if under(f.path, "internal/histories/targetkind") || under(f.path, "checker") {
			continue
		}
		for _, at := range comparisons(f.syntax, testsForServices) {
			t.Errorf("%s tests whether a manifest has services: ask a trait of internal/histories/targetkind, or add one", f.positions.Position(at))
		}
	}
}

func TestRulesForTraits(t *testing.T) {
	for statement, want := range map[string]int{
		`_ = m.World == "docker"`:                    1,
		`_ = "sim" != tr.Place.Name`:                 1,
		`_ = name == worldkind.Containers.Name`:      1,
		`_ = w == worldkind.Running`:                 1,
		`_ = m.World != run.Simulator().Name`:        1,
		`switch s.World { case "docker", "sim": }`:   2,
		`_ = m.Services != nil`:                      1,
		`_ = len(tr.Manifest.Services) == 0`:         1,
		`_ = s.World == spec.Auto`:                   0,
		`_ = e.key == "external"`:                    0,
		`_ = len(m.Services) == len(nodes)`:          0,
		`m.World = worldkind.Containers.Name`:        0,
		`_ = worldkind.Named(m.World).Cost.CPUs > 0`: 0,
	} {
		f := parseStatement(t, statement)
		if got := len(comparisons(f, testsForWorld)) + len(comparisons(f, testsForServices)); got != want {
			t.Errorf("%s: %d complaints, want %d", statement, got, want)
		}
	}
}
