package docs

import (
	"go/ast"
	"go/token"
	"go/types"
	"regexp"
	"strings"
	"testing"
)

// factSubject matches the first words of a fact's doc comment, which the table leaves out.
var factSubject = regexp.MustCompile(`^\w+ (is|are|has|describes|means that) `)

// jsonTypes names the JSON value of each Go type of a fact, except structs and their lists.
var jsonTypes = map[string]string{
	"Flag": "`true`", "Names": "list of strings", "Text": "any value", "string": "string", "time.Duration": "nanoseconds",
	"int": "number", "int64": "number", "uint64": "number", "[2]uint64": "two numbers", "[2]Text": "two values",
}

func writeFacts(t *testing.T, p *page) {
	p.intro("Facts of anomalies", `In JSON, an anomaly has the field 'facts', with its details in a form that a program can read. This page lists all facts.
A checker states only the facts that apply. An op is one event of the history, and the anomaly's field 'ops' has the numbers
of its events. [Runs](../runs.md) describes the rest of a result.`)
	file := parse(t, "../internal/checker/fact/names.go")
	structs := map[string]ast.Expr{}
	for n := range ast.Preorder(file) {
		if spec, ok := n.(*ast.TypeSpec); ok {
			structs[spec.Name.Name] = spec.Type
		}
	}
	for _, d := range file.Decls {
		group, ok := d.(*ast.GenDecl)
		if !ok || group.Tok != token.CONST {
			continue
		}
		var rows []row
		for _, spec := range group.Specs {
			rows = append(rows, factRow(t, spec.(*ast.ValueSpec), structs))
		}
		p.text("## %s", strings.TrimSuffix(oneLine(group.Doc.Text()), "."))
		p.table(row{"Fact", "Value", "Meaning"}, rows)
	}
}

func factRow(t *testing.T, spec *ast.ValueSpec, structs map[string]ast.Expr) row {
	name, doc := strings.Trim(types.ExprString(spec.Values[0]), `"`), oneLine(spec.Doc.Text())
	if !factSubject.MatchString(doc) {
		t.Fatalf("the comment of the fact %s must match %s", name, factSubject)
	}
	meaning := sentence(factSubject.ReplaceAllString(doc, ""))
	typ := types.ExprString(spec.Type)
	if generic, ok := spec.Type.(*ast.IndexExpr); ok {
		typ = types.ExprString(generic.Index)
	}
	if value, ok := jsonTypes[typ]; ok {
		return row{code(name), value, meaning}
	}
	element, isList := strings.CutPrefix(typ, "[]")
	if structs[element] == nil {
		t.Fatalf("jsonTypes lacks %s, the type of the fact %s", typ, name)
	}
	for _, f := range fieldsOf(t, structs[element], structs) {
		meaning += "<br>" + code(f[0]) + ": " + inline(f[1])
	}
	if isList {
		return row{code(name), "list of objects", meaning}
	}
	return row{code(name), "object", meaning}
}
