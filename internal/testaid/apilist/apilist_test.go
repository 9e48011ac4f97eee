package apilist

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"slices"
	"strings"
	"testing"
)

// only is an importer with one package.
type only struct{ *types.Package }

func (o only) Import(string) (*types.Package, error) { return o.Package, nil }

// compile returns a package m/p, which imports m/internal/in.
func compile(t *testing.T, public, internal string) []*types.Package {
	t.Helper()
	check := func(path, source string, imports types.Importer) *types.Package {
		files := token.NewFileSet()
		f, err := parser.ParseFile(files, path, source, 0)
		if err != nil {
			t.Fatal(err)
		}
		p, err := (&types.Config{Importer: imports}).Check(path, files, []*ast.File{f}, nil)
		if err != nil {
			t.Fatal(err)
		}
		return p
	}
	in := check("m/internal/in", "package in; const Used = 0;"+internal, nil)
	return []*types.Package{check("m/p", `package p; import "m/internal/in"; const _ = in.Used;`+public, only{in})}
}

// A change removes a line exactly if it can break a program.
func TestChanges(t *testing.T) {
	for _, test := range []struct {
		change, before, after, internal string
		breaks                          bool
	}{
		{"function removed", "func F()", "", "", true},
		{"parameter added", "func F()", "func F(...int)", "", true},
		{"slice for variadic", "func F(...int)", "func F([]int)", "", true},
		{"result changed", "func F() map[int]*int", "func F() map[int]int", "", true},
		{"constant typed", "const C = 1", "const C int = 1", "", true},
		{"field removed", "type T struct{ A int }", "type T struct{}", "", true},
		{"promoted field removed", "type T struct{ t }; type t struct{ A int }", "type T struct{ t }; type t struct{}", "", true},
		{"JSON name changed", "type T struct{ A int `json:\"a\"` }", "type T struct{ A int `json:\"b\"` }", "", true},
		{"no longer comparable", "type T struct{}", "type T struct{ a []int }", "", true},
		{"receiver is a pointer", "type T int; func (T) M()", "type T int; func (*T) M()", "", true},
		{"interface grown", "type I interface{ A() }", "type I interface{ A(); B() }", "", true},
		{"method of an interface changed", "type I interface{ A() }", "type I interface{ A(int) }", "", true},
		{"constraint narrowed", "func F[T any](T) {}", "func F[T comparable](T) {}", "", true},
		{"method of a hidden result removed", "type t int; func (t) M(); func F() t", "type t int; func F() t", "", true},
		{"moved without a field", "type T struct{ A int }", "type T = in.U", "type U struct{}", true},

		{"parameter renamed", "func F[T any](a T) {}", "func F[U any](b U) {}", "", false},
		{"field added", "type T struct{ A int }", "type T struct{ b, B, A int }", "", false},
		{"omitempty added", "type T struct{ A int `json:\"a\"` }", "type T struct{ A int `json:\"a,omitempty\"` }", "", false},
		{"moved behind an alias", "type T struct{ A *T }; func (T) M(); func F(T)", "type T = in.U; func F(T)", "type U struct{ A *U }; func (U) M()", false},
	} {
		before, after := Lines("m", compile(t, test.before, "")), Lines("m", compile(t, test.after, test.internal))
		removed := slices.ContainsFunc(before, func(line string) bool { return !slices.Contains(after, line) })
		if removed != test.breaks {
			t.Errorf("%s: a line is removed: %v, want %v\nbefore %q\nafter  %q", test.change, removed, test.breaks, before, after)
		}
	}
}

func TestLeaks(t *testing.T) {
	const internal = "type U struct{ V *V }; type V int; type G[T any] struct{}"
	for public, want := range map[string]string{
		"func F([]in.V)":                        "internal/in.V",
		"func F(in.V); type V = in.V":           "",
		"type U = in.U":                         "internal/in.V",
		"var X map[int]func() in.U":             "internal/in.U internal/in.V",
		"type I interface{ M() in.G[int] }":     "internal/in.G",
		"type T struct{ A t }; type t int":      "p.t",
		"type T struct{ a in.U }; func f(in.V)": "",
	} {
		if got := strings.Join(Leaks("m", compile(t, public, internal)), " "); got != want {
			t.Errorf("%s leaks %q, want %q", public, got, want)
		}
	}
}
