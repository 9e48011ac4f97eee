// Package docs has the test that generates the documents' tables of anomalies and records.
package docs

import (
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/internal/kinds"
)

var rewrite = flag.Bool("rewrite", false, "update the generated tables")

// marked matches a generated table with its markers. The first marker names checkers for a table of
// anomalies, or a file of internal/record for a table of records.
var marked = regexp.MustCompile(`(?s)(<!-- generated (anomalies|records): ([^\n]*?) -->\n).*?(<!-- end -->\n)`)

// TestTables requires that the tables are those of today's declarations, and that each checker and
// each file of records has one.
func TestTables(t *testing.T) {
	shown := map[string][]string{}
	pages, _ := filepath.Glob("*.md")
	for _, page := range pages {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		want := marked.ReplaceAllStringFunc(string(text), func(old string) string {
			m := marked.FindStringSubmatch(old)
			names := strings.Fields(m[3])
			shown[m[2]] = append(shown[m[2]], names...)
			if m[2] == "records" {
				return m[1] + "\n" + recordTable(t, m[3]) + "\n" + m[4]
			}
			return m[1] + "\n" + anomalyTable(t, names) + "\n" + m[4]
		})
		switch {
		case want == string(text):
		case !*rewrite:
			t.Errorf("%s has a stale table: go test ./docs -rewrite updates it", page)
		default:
			if err := os.WriteFile(page, []byte(want), 0o644); err != nil {
				t.Fatal(err)
			}
		}
	}
	for _, checker := range kinds.Checkers() {
		if checker != "append" && !slices.Contains(shown["anomalies"], checker) { // another name of list-append
			t.Errorf("no page has the lines <!-- generated anomalies: %s --> and <!-- end -->", checker)
		}
	}
	files, _ := filepath.Glob(recordDir + "*.go")
	for _, file := range files {
		name := strings.TrimSuffix(filepath.Base(file), ".go")
		if len(recordsOf(t, name)) > 0 && !slices.Contains(shown["records"], name) {
			t.Errorf("no page has the lines <!-- generated records: %s --> and <!-- end -->", name)
		}
	}
}

// anomalyTable returns the table of the kinds that the checkers report. If there are several
// checkers, a column names those to which a row applies.
func anomalyTable(t *testing.T, checkers []string) string {
	type row struct {
		kind, text string
		by         []string
	}
	var rows []*row
	for _, checker := range checkers {
		if len(kinds.Of(checker)) == 0 {
			t.Errorf("internal/kinds has no checker %s", checker)
		}
		for _, k := range kinds.Of(checker) {
			text := strings.TrimSpace(strings.ToUpper(k.Rule[:1]) + k.Rule[1:] + ". " + noteOf(k))
			at := slices.IndexFunc(rows, func(r *row) bool { return r.kind == k.Name && r.text == text })
			if at < 0 {
				at = len(rows)
				if same := slices.IndexFunc(rows, func(r *row) bool { return r.kind == k.Name }); same >= 0 {
					at = same + 1
				}
				rows = slices.Insert(rows, at, &row{kind: k.Name, text: text})
			}
			rows[at].by = append(rows[at].by, "`"+checker+"`")
		}
	}
	table := "| anomaly | broken rule |\n|---|---|\n"
	if len(checkers) > 1 {
		table = "| anomaly | checker | broken rule |\n|---|---|---|\n"
	}
	for _, r := range rows {
		switch {
		case len(checkers) == 1:
			table += fmt.Sprintf("| `%s` | %s |\n", r.kind, r.text)
		case len(checkers) == 2 && len(r.by) == 2:
			table += fmt.Sprintf("| `%s` | both | %s |\n", r.kind, r.text)
		default:
			table += fmt.Sprintf("| `%s` | %s | %s |\n", r.kind, strings.Join(r.by, ", "), r.text)
		}
	}
	return table
}

// noteOf returns the note of a kind in italics, so that it does not read as a part of the rule.
func noteOf(k kinds.Kind) string {
	if k.Note == "" {
		return ""
	}
	return "*" + k.Note + "*"
}

const recordDir = "../internal/record/"

// A record is a declaration of internal/record.
type record struct {
	name, event string
	fields      [][2]string // name and meaning
}

func recordTable(t *testing.T, file string) string {
	literal := regexp.MustCompile(`\[[^\]]*\]|\{[^}]*\}|"[^"]*"`)
	table := "| record | field | meaning |\n|---|---|---|\n"
	for _, r := range recordsOf(t, file) {
		table += fmt.Sprintf("| `%s` | | **%s** |\n", r.name, literal.ReplaceAllString(r.event, "`$0`"))
		for _, f := range r.fields {
			table += fmt.Sprintf("| | `%s` | %s |\n", f[0], literal.ReplaceAllString(f[1], "`$0`"))
		}
	}
	return table
}

// recordsOf returns the records that a file declares: the types that have the method Name.
func recordsOf(t *testing.T, file string) (all []record) {
	parsed, err := parser.ParseFile(token.NewFileSet(), recordDir+file+".go", nil, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	types, comments := map[string]ast.Expr{}, map[string]string{}
	for _, d := range parsed.Decls {
		switch d := d.(type) {
		case *ast.GenDecl:
			if spec, ok := d.Specs[0].(*ast.TypeSpec); ok {
				types[spec.Name.Name], comments[spec.Name.Name] = spec.Type, oneLine(d.Doc)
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
			all = append(all, record{strings.Trim(name, `"`), strings.ToUpper(event[:1]) + event[1:], fieldsOf(t, types[typ], types)})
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
			t.Fatalf("the field %s of a record needs a json tag, and a comment on its line", f.Names[0])
		}
		name, _, _ := strings.Cut(reflect.StructTag(strings.Trim(f.Tag.Value, "`")).Get("json"), ",")
		all = append(all, [2]string{name, oneLine(f.Comment)})
	}
	return all
}

func oneLine(c *ast.CommentGroup) string { return strings.Join(strings.Fields(c.Text()), " ") }
