package docs

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"
)

// The values of --recovery and --timeout for which a formula shows its result.
const (
	usualRecovery = 10 * time.Second
	usualTimeout  = 2 * time.Second
)

// deadlinePlaceholder matches {DIR NAME time} in the table of limits.
var deadlinePlaceholder = regexp.MustCompile(`\{(\S+) (\w+) time\}`)

// withDeadlines replaces each {DIR NAME time} in text by the formula of NAME in the package of DIR.
func withDeadlines(t *testing.T, text string) string {
	return deadlinePlaceholder.ReplaceAllStringFunc(text, func(text string) string {
		m := deadlinePlaceholder.FindStringSubmatch(text)
		return definitionsOf(t, filesOf(t, "../"+m[1])...).describe(t, m[2])
	})
}

// filesOf returns the files of the package in dir, without its tests.
func filesOf(t *testing.T, dir string) (files []*ast.File) {
	names, err := filepath.Glob(dir + "/*.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		if !strings.HasSuffix(name, "_test.go") {
			files = append(files, parse(t, name))
		}
	}
	return files
}

// A formula is a sum of multiples of --recovery and --timeout, and of a constant. That is a number, or a time in ns.
type formula struct{ recoveries, timeouts, constant int64 }

// operands has the formulas of the names that a package does not define.
var operands = map[string]formula{
	"Recovery": {recoveries: 1}, "Timeout": {timeouts: 1},
	"Millisecond": {constant: int64(time.Millisecond)}, "Second": {constant: int64(time.Second)},
}

func (f formula) plus(g formula) formula {
	return formula{f.recoveries + g.recoveries, f.timeouts + g.timeouts, f.constant + g.constant}
}

func (f formula) times(n int64) formula {
	return formula{n * f.recoveries, n * f.timeouts, n * f.constant}
}

func (f formula) isConstant() bool { return f.recoveries == 0 && f.timeouts == 0 }

// usual returns the value of f for usualRecovery and usualTimeout.
func (f formula) usual() time.Duration {
	return time.Duration(f.recoveries)*usualRecovery + time.Duration(f.timeouts)*usualTimeout + time.Duration(f.constant)
}

func (f formula) String() string {
	var terms []string
	add := func(n int64, flag string) {
		if n == 1 {
			terms = append(terms, flag)
		} else if n > 1 {
			terms = append(terms, fmt.Sprintf("%d × %s", n, flag))
		}
	}
	add(f.recoveries, "'--recovery'")
	add(f.timeouts, "'--timeout'")
	if f.constant != 0 {
		terms = append(terms, seconds(time.Duration(f.constant)))
	}
	return strings.Join(terms, " + ")
}

func seconds(d time.Duration) string { return fmt.Sprintf("%g s", d.Seconds()) }

// definitions has the expression for each name of a package: the value of a constant, the result in the last statement
// of a function, or, as NAME_field, the value of a field in a struct literal.
type definitions map[string]ast.Expr

func definitionsOf(t *testing.T, files ...*ast.File) definitions {
	if len(files) == 0 {
		t.Fatal("a package of the table of limits has moved")
	}
	all := definitions{}
	for _, file := range files {
		for n := range ast.Preorder(file) {
			switch n := n.(type) {
			case *ast.ValueSpec:
				if len(n.Values) > 0 {
					all[n.Names[0].Name] = n.Values[0]
				}
			case *ast.FuncDecl:
				all[n.Name.Name] = lastResult(n)
			case *ast.KeyValueExpr:
				all[types.ExprString(n.Key)+"_field"] = n.Value
			}
		}
	}
	return all
}

// lastResult returns what the last statement of f returns, or nil.
func lastResult(f *ast.FuncDecl) ast.Expr {
	if f.Body == nil || len(f.Body.List) == 0 {
		return nil
	}
	last, ok := f.Body.List[len(f.Body.List)-1].(*ast.ReturnStmt)
	if !ok || len(last.Results) != 1 {
		return nil
	}
	return last.Results[0]
}

// describe returns the formula of a name in words, with its usual value. The formula may be the maximum of several.
func (d definitions) describe(t *testing.T, name string) string {
	parts := []ast.Expr{d.find(t, name)}
	if call, ok := parts[0].(*ast.CallExpr); ok && types.ExprString(call.Fun) == "max" {
		parts = call.Args
	}
	var texts []string
	var usual time.Duration
	for _, part := range parts {
		f := d.evaluate(t, part)
		texts, usual = append(texts, f.String()), max(usual, f.usual())
	}
	text := strings.Join(texts, " or ")
	switch {
	case len(texts) > 1:
		text += ", whichever is longer"
	case text == seconds(usual):
		return text
	}
	return text + " (" + seconds(usual) + ")"
}

func (d definitions) find(t *testing.T, name string) ast.Expr {
	if d[name] == nil {
		t.Fatalf("%s is not defined: update the table of limits", name)
	}
	return d[name]
}

// evaluate returns the formula of an expression. It follows constants and calls.
func (d definitions) evaluate(t *testing.T, e ast.Expr) formula {
	switch e := e.(type) {
	case *ast.BasicLit:
		n, err := strconv.ParseInt(e.Value, 0, 64)
		if err == nil {
			return formula{constant: n}
		}
	case *ast.Ident:
		if f, ok := operands[e.Name]; ok {
			return f
		}
		return d.evaluate(t, d.find(t, e.Name))
	case *ast.SelectorExpr:
		return d.evaluate(t, e.Sel)
	case *ast.CallExpr:
		return d.evaluate(t, e.Fun)
	case *ast.BinaryExpr:
		x, y := d.evaluate(t, e.X), d.evaluate(t, e.Y)
		switch {
		case e.Op == token.ADD:
			return x.plus(y)
		case e.Op == token.MUL && x.isConstant():
			return y.times(x.constant)
		}
	}
	t.Fatalf("%s is no sum of multiples of --recovery and --timeout", types.ExprString(e))
	return formula{}
}

func TestFormulasFollowTheCode(t *testing.T) {
	file, err := parser.ParseFile(token.NewFileSet(), "", `package p
const least = 45 * time.Second
const factor = 20
func (r run) patience() time.Duration { return r.Recovery + factor*r.Timeout }
func (r run) twice() time.Duration { return r.Recovery + r.patience() + time.Second }
var _ = options{Outlast: max(least, 2*m.Recovery)}`, 0)
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{
		"least":         "45 s",
		"twice":         "2 × '--recovery' + 20 × '--timeout' + 1 s (61 s)",
		"Outlast_field": "45 s or 2 × '--recovery', whichever is longer (45 s)",
	} {
		if got := definitionsOf(t, file).describe(t, name); got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}
