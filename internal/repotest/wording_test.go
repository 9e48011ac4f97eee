package repotest

import (
	"go/ast"
	"go/doc/comment"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// longest is the number of words that a sentence of a doc comment may have.
const longest = 30

// unclear are phrases that doc comments must not contain, each with its remedy.
var unclear = []struct {
	phrase *regexp.Regexp
	remedy string
}{
	{regexp.MustCompile(`(?i)\b(tells?|says?) whether\b`), `write "reports whether"`},
	{regexp.MustCompile(`(?i)\b(whoever|whatever)\b`), "name the replica, client or caller"},
	{regexp.MustCompile(`(?i)(?:^|\b(?:to|by|for|of|from|with|as|and|or|but|than|is|are|tells|knows|all|those) )whom?\b`), "name the replica, client or caller"},
	{regexp.MustCompile(`(?i)\b(he|him|his)\b`), "name the replica, client or caller"},
	{regexp.MustCompile(`(?:^|[.:;] )What (is|was|are|were|has|does|it|they|a|an|the)\b`), "begin with a noun"},
}

// TestDocComments applies the rules of CONTRIBUTING.md to every doc comment
// outside of tests, as far as a program can check them.
func TestDocComments(t *testing.T) {
	inRoot(t)
	files := token.NewFileSet()
	err := filepath.WalkDir(".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		file, err := parser.ParseFile(files, path, nil, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		ast.Inspect(file, func(n ast.Node) bool {
			for _, doc := range docs(n) {
				for _, sentence := range sentences(doc.Text()) {
					at := files.Position(doc.Pos())
					if n := len(strings.Fields(sentence)); n > longest {
						t.Errorf("%s: a sentence has %d words, more than %d: split it: %q", at, n, longest, sentence)
					}
					for _, u := range unclear {
						if found := u.phrase.FindString(sentence); found != "" {
							t.Errorf("%s: %q: %s: %q", at, found, u.remedy, sentence)
						}
					}
				}
			}
			return true
		})
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// docs returns the comments that document n itself.
func docs(n ast.Node) []*ast.CommentGroup {
	switch n := n.(type) {
	case *ast.File:
		return []*ast.CommentGroup{n.Doc}
	case *ast.FuncDecl:
		return []*ast.CommentGroup{n.Doc}
	case *ast.GenDecl:
		return []*ast.CommentGroup{n.Doc}
	case *ast.TypeSpec:
		return []*ast.CommentGroup{n.Doc, n.Comment}
	case *ast.ValueSpec:
		return []*ast.CommentGroup{n.Doc, n.Comment}
	case *ast.Field:
		return []*ast.CommentGroup{n.Doc, n.Comment}
	}
	return nil
}

var sentenceEnd = regexp.MustCompile(`[.:;!?](?:\s+|$)`)

// sentences splits the paragraphs and list items of a doc comment. Preformatted
// text is left out.
func sentences(text string) []string {
	var all []string
	var add func(blocks []comment.Block)
	add = func(blocks []comment.Block) {
		for _, block := range blocks {
			switch block := block.(type) {
			case *comment.Paragraph:
				plain := strings.Join(strings.Fields(string(new(comment.Printer).Text(&comment.Doc{Content: []comment.Block{block}}))), " ")
				all = append(all, sentenceEnd.Split(plain, -1)...)
			case *comment.List:
				for _, item := range block.Items {
					add(item.Content)
				}
			}
		}
	}
	add(new(comment.Parser).Parse(text).Content)
	return all
}
