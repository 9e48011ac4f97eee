package docs

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
)

const recordDir = "../internal/histories/record/"

// A record is a declaration of internal/histories/record.
type record struct {
	name, event string
	fields      [][2]string // name and meaning
}

// recordReaders names the checkers that read the records of a file, unless the file has the checker's name.
var recordReaders = map[string][]string{"commit": {"atomic-commit"}, "primary": {"primary-replica"}, "shards": {"partitioning", "movement"}}

func writeRecords(t *testing.T, p *page) {
	p.intro("Records of nodes", `A record is an event by which a node reports on itself, such as a vote. Its type is 'info', its process is the node, and
its 'f' is the name of the record. This page lists the fields of each record's value.
[The checkers of patterns](../../internals/algorithms.md#checkers-of-patterns) judge an algorithm by these records.`)
	files, err := filepath.Glob(recordDir + "*.go")
	if err != nil || len(files) == 0 {
		t.Fatalf("%s has %d files: %v", recordDir, len(files), err)
	}
	for _, file := range files {
		name := strings.TrimSuffix(filepath.Base(file), ".go")
		var rows []row
		for _, r := range recordsOf(t, name) {
			rows = append(rows, row{code(r.name), "", "**" + inline(r.event) + "**"})
			for _, f := range r.fields {
				rows = append(rows, row{"", code(f[0]), inline(f[1])})
			}
		}
		if len(rows) == 0 {
			continue
		}
		readers := recordReaders[name]
		if readers == nil {
			readers = []string{name}
		}
		p.text("## %s\n\nThese records are read by %s.", name, links("checkers.md", readers...))
		p.table(row{"Record", "Field", "Meaning"}, rows)
	}
}

// recordsOf returns the records that a file declares: the types that have the method Name.
func recordsOf(t *testing.T, file string) (all []record) {
	types, comments := map[string]ast.Expr{}, map[string]string{}
	for _, d := range parse(t, recordDir+file+".go").Decls {
		switch d := d.(type) {
		case *ast.GenDecl:
			if spec, ok := d.Specs[0].(*ast.TypeSpec); ok {
				types[spec.Name.Name], comments[spec.Name.Name] = spec.Type, oneLine(d.Doc.Text())
			}
		case *ast.FuncDecl:
			if d.Recv == nil || d.Name.Name != "Name" {
				continue
			}
			typ := d.Recv.List[0].Type.(*ast.Ident).Name
			event, ok := strings.CutPrefix(comments[typ], typ+" records that ")
			if !ok {
				t.Fatalf("%s.go: the type %s must precede its method Name, with a comment \"%[2]s records that …\"", file, typ)
			}
			name := d.Body.List[0].(*ast.ReturnStmt).Results[0].(*ast.BasicLit).Value
			all = append(all, record{strings.Trim(name, `"`), capital(event), fieldsOf(t, types[typ], types)})
		}
	}
	return all
}

// fieldsOf returns the fields of a struct, with those of the structs that it embeds.
func fieldsOf(t *testing.T, typ ast.Expr, types map[string]ast.Expr) (all [][2]string) {
	if other, ok := typ.(*ast.Ident); ok {
		return fieldsOf(t, types[other.Name], types)
	}
	for _, f := range typ.(*ast.StructType).Fields.List {
		if f.Names == nil {
			all = append(all, fieldsOf(t, f.Type, types)...)
			continue
		}
		if f.Tag == nil || f.Comment == nil {
			t.Fatalf("the field %s of a record or fact needs a json tag, and a comment on its line", f.Names[0])
		}
		name, _, _ := strings.Cut(reflect.StructTag(strings.Trim(f.Tag.Value, "`")).Get("json"), ",")
		all = append(all, [2]string{name, oneLine(f.Comment.Text())})
	}
	return all
}

func parse(t *testing.T, file string) *ast.File {
	parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	return parsed
}
