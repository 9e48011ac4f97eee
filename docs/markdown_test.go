package docs

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"
)

// A page collects the blocks of a Markdown document.
type page struct {
	blocks []string
	homes  map[string]string // for each row that tableOnce has added, the heading of its section
}

// A row has the cells of a table's line, in Markdown.
type row []string

// A table has rows under a head.
type table struct {
	head row
	rows []row
}

func (p *page) String() string { return strings.Join(p.blocks, "\n\n") + "\n" }

// text adds a paragraph or a heading.
func (p *page) text(format string, args ...any) {
	p.blocks = append(p.blocks, fmt.Sprintf(format, args...))
}

// intro adds the title and the opening text, in which 'x' stands for code.
func (p *page) intro(title, text string) { p.text("# %s\n\n%s", title, backticks(text)) }

// listing adds a block of code.
func (p *page) listing(language string, lines ...string) {
	p.text("```%s\n%s\n```", language, strings.Join(lines, "\n"))
}

// table adds a table without its empty columns. Without rows, it adds nothing.
func (p *page) table(head row, rows []row) {
	if len(rows) == 0 {
		return
	}
	var lines []string
	for _, r := range append([]row{head, slices.Repeat(row{"---"}, len(head))}, rows...) {
		line := "|"
		for i, cell := range r {
			if slices.ContainsFunc(rows, func(r row) bool { return r[i] != "" }) {
				line += " " + strings.ReplaceAll(cell, "|", `\|`) + " |"
			}
		}
		lines = append(lines, line)
	}
	p.text("%s", strings.Join(lines, "\n"))
}

// tableOnce adds tables to the section with this heading. A row that an earlier section has is left out, and a
// line after the tables refers to that section. The first word of a row names it.
func (p *page) tableOnce(heading string, tables ...table) {
	if p.homes == nil {
		p.homes = map[string]string{}
	}
	var references []row
	for _, t := range tables {
		var fresh []row
		for _, r := range t.rows {
			key := strings.Join(r, "|")
			if p.homes[key] == "" {
				p.homes[key], fresh = heading, append(fresh, r)
			} else {
				name, _, _ := strings.Cut(strings.Trim(r[0], "`"), " ")
				references = append(references, row{p.homes[key], code(name)})
			}
		}
		p.table(t.head, fresh)
	}
	for _, r := range merged(references, 1, ", ") {
		p.text("As for %s: %s.", links("", r[0]), r[1])
	}
}

// merged joins the rows that differ only in one column. That cell then lists their values.
func merged(rows []row, column int, separator string) (all []row) {
	for _, r := range rows {
		i := slices.IndexFunc(all, func(other row) bool {
			return slices.Equal(r[:column], other[:column]) && slices.Equal(r[column+1:], other[column+1:])
		})
		if i < 0 {
			all = append(all, slices.Clone(r))
		} else {
			all[i][column] += separator + r[column]
		}
	}
	return all
}

var quotedCode = regexp.MustCompile(`(^|\W)'([^']+)'`)

// backticks turns 'x' into code, since a raw string of Go cannot contain a backtick.
func backticks(text string) string { return quotedCode.ReplaceAllString(text, "$1`$2`") }

// code returns the names as code, separated by commas.
func code[S ~string](names ...S) string {
	var all []string
	for _, name := range names {
		all = append(all, "`"+string(name)+"`")
	}
	return strings.Join(all, ", ")
}

// links returns links to the headings of a file, separated by commas. The file "" is the same page.
func links(file string, headings ...string) string {
	var all []string
	for _, h := range headings {
		all = append(all, fmt.Sprintf("[`%s`](%s#%s)", h, file, anchor(h)))
	}
	return strings.Join(all, ", ")
}

var notInAnchor = regexp.MustCompile(`[^\pL\pN _-]`)

// anchor returns the anchor that GitHub gives a heading.
func anchor(heading string) string {
	return strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(heading), ""), " ", "-")
}

var (
	// codeStart matches a flag, a help command, a variable, a string, or the first bracket of a JSON value.
	codeStart = regexp.MustCompile(`\btorture help [a-z-]+|\btorture [a-z]+ (?:[A-Z]+ |maelstrom )?--help|\B--[a-z][a-z-]*(?: (?:sim|docker|kubernetes|\w+=\w+)\b)?|\$[A-Z_]+|"[^"]*"|[\[{]`)
	markup    = strings.NewReplacer("*", `\*`, "<", `\<`)
)

// inline returns the plain text of a declaration as Markdown.
func inline(text string) string {
	at := codeStart.FindStringIndex(text)
	if at == nil {
		return markup.Replace(text)
	}
	start, end := at[0], at[1]
	if text[start] == '[' || text[start] == '{' {
		for depth := 1; depth > 0 && end < len(text); end++ {
			switch text[end] {
			case '[', '{':
				depth++
			case ']', '}':
				depth--
			}
		}
	}
	return markup.Replace(text[:start]) + code(text[start:end]) + inline(text[end:])
}

func capital(text string) string {
	first, size := utf8.DecodeRuneInString(text)
	return string(unicode.ToUpper(first)) + text[size:]
}

// sentence is like inline, and adds a capital and a period.
func sentence(text string) string { return inline(capital(strings.TrimSuffix(text, ".")) + ".") }

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

func TestTableOnceRefersToEarlierRows(t *testing.T) {
	var p page
	head := row{"Flag", "Meaning"}
	p.tableOnce("run", table{head, []row{{"`--a N`", "same"}, {"`--b`", "one"}}})
	p.tableOnce("hunt", table{head, []row{{"`--a N`", "same"}, {"`--b`", "other"}}})
	want := "| `--b` | one |\n\n| Flag | Meaning |\n| --- | --- |\n| `--b` | other |\n\nAs for [`run`](#run): `--a`.\n"
	if got := p.String(); !strings.HasSuffix(got, want) {
		t.Errorf("got\n%s\nwant the end\n%s", got, want)
	}
}

func TestInline(t *testing.T) {
	for text, want := range map[string]string{
		`txn [["r", k, [v]]], or {"a":[1]}`: "txn `[[\"r\", k, [v]]]`, or `{\"a\":[1]}`",
		`--time-limit, such as "5s"`:        "`--time-limit`, such as `\"5s\"`",
		"a name can have *":                 `a name can have \*`,
		"see torture help run-files.":       "see `torture help run-files`.",
	} {
		if got := inline(text); got != want {
			t.Errorf("inline(%q) = %q, want %q", text, got, want)
		}
	}
}
