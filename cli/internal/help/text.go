package help

import (
	"slices"
	"strings"
	"unicode/utf8"
)

// Width is the number of columns of a page.
const Width = 100

// A limit is the number of columns that the lines of a page may have.
type limit int

// columnMax is the greatest column at which the descriptions of a table begin.
const columnMax = 24

// Row is a line of a table: a name and its description.
type Row [2]string

// Table returns rows as indented lines, with the descriptions aligned and wrapped. A long name
// moves the beginning of its own description only. The result has no final line break.
func Table(rows ...Row) string { return limit(Width).table(column(rows), rows) }

// column returns the column at which the descriptions of rows begin.
func column(rows []Row) int {
	widest := 0
	for _, r := range rows {
		widest = max(widest, width(r[0]))
	}
	return min(len("  ")+widest+len("  "), columnMax)
}

func (l limit) table(column int, rows []Row) string {
	lines := make([]string, len(rows))
	for i, r := range rows {
		name := "  " + r[0] + "  "
		lines[i] = l.wrap(name+strings.Repeat(" ", max(0, column-width(name))), column, r[1])
	}
	return strings.Join(lines, "\n")
}

// List returns words with commas, as indented lines without a final line break.
func List(words []string) string { return limit(Width).list(words) }

func (l limit) list(words []string) string { return l.wrap("  ", 2, strings.Join(words, ", ")) }

// wrap returns first followed by the words of text, in lines of at most l columns. Further
// lines are indented. A word that is too long for a line is not split.
func (l limit) wrap(first string, indent int, text string) string {
	var b strings.Builder
	b.WriteString(first)
	used := width(first)
	for i, word := range words(text) {
		switch {
		case used > indent && used+1+width(word) > int(l):
			b.WriteString("\n" + strings.Repeat(" ", indent))
			used = indent
		case i > 0:
			b.WriteString(" ")
			used++
		}
		b.WriteString(word)
		used += width(word)
	}
	return strings.TrimRight(b.String(), " ")
}

// words splits text at the spaces where a line may end. A default value stays with its word "default".
func words(text string) (all []string) {
	for _, word := range strings.Fields(text) {
		if last := len(all) - 1; last >= 0 && all[last] == "(default" {
			all[last] += " " + word
		} else {
			all = append(all, word)
		}
	}
	return all
}

// Reflow returns a text that was written for Width in lines of at most that many columns, without a final line break.
func Reflow(columns int, text string) string { return limit(columns).reflow(text) }

// reflow returns text with its paragraphs filled to l columns. An indented line belongs to a table
// or is a command. It keeps its layout, and is only wrapped if it is too long.
func (l limit) reflow(text string) string {
	var lines, paragraph []string
	flush := func() {
		if len(paragraph) > 0 {
			lines, paragraph = append(lines, l.wrap("", 0, strings.Join(paragraph, " "))), nil
		}
	}
	given := strings.Split(strings.Trim(text, "\n"), "\n")
	if l < Width {
		given = unwrapped(given)
	}
	for _, line := range given {
		if line != "" && line[0] != ' ' && line[0] != '\t' {
			paragraph = append(paragraph, line)
			continue
		}
		flush()
		lines = append(lines, l.fit(line))
	}
	flush()
	return strings.Join(lines, "\n")
}

// unwrapped returns lines with each row of a Table, and each List, on one line again.
func unwrapped(lines []string) (joined []string) {
	indent := func(line string) int { return len(line) - len(strings.TrimLeft(line, " ")) }
	continues := func(i int) bool {
		if i == 0 || indent(lines[i-1]) == 0 || strings.TrimSpace(lines[i]) == "" {
			return false
		}
		row := joined[len(joined)-1]
		wasFull := width(lines[i-1])+1+width(words(lines[i])[0]) > Width
		inList := indent(lines[i]) == indent(row) && strings.HasSuffix(row, ",")
		return wasFull && (indent(lines[i]) > indent(row) || inList)
	}
	for i, line := range lines {
		if continues(i) {
			joined[len(joined)-1] += " " + strings.TrimSpace(line)
		} else {
			joined = append(joined, line)
		}
	}
	return joined
}

// fit returns an indented line in at most l columns. A command continues as a shell reads it.
// The description in a row of a table, which follows two spaces, is wrapped.
func (l limit) fit(line string) string {
	if width(line) <= int(l) {
		return line
	}
	name := line[:strings.LastIndex(line, "  ")+len("  ")]
	if strings.TrimSpace(name) == "" && strings.Contains(line, " --") {
		return l.continued(line)
	}
	return l.wrap(name, min(width(name), columnMax), line[len(name):])
}

// examples returns the lines of text, each a command with an optional comment after "  # ". The
// comments are aligned. One that does not fit beside its command gets the line above it.
func (l limit) examples(text string) string {
	var rows []Row
	widths := []int{0}
	for line := range strings.SplitSeq(text, "\n") {
		command, comment, _ := strings.Cut(line, "  # ")
		if rows = append(rows, Row{command, comment}); comment != "" && width(line) <= int(l) {
			widths = append(widths, width(command))
		}
	}
	var lines []string
	for _, r := range rows {
		command, comment := r[0], "  # "+r[1]
		switch room := int(l) - width(command) - width(comment); {
		case r[1] == "":
			lines = append(lines, l.continued(command))
		case room < 0:
			lines = append(lines, comment, l.continued(command))
		default:
			lines = append(lines, command+strings.Repeat(" ", min(room, slices.Max(widths)-width(command)))+comment)
		}
	}
	return strings.Join(lines, "\n")
}

// continued returns a command in lines of at most l columns, as a shell reads them. It breaks
// a line only before a flag.
func (l limit) continued(command string) string {
	parts := strings.Split(command, " --")
	done, line := "", parts[0]
	for i, flag := range parts[1:] {
		flag = " --" + flag
		reserved := len(` \`)
		if i == len(parts)-2 {
			reserved = 0
		}
		if width(line+flag)+reserved > int(l) {
			done, line = done+line+" \\\n", "     "
		}
		line += flag
	}
	return done + line
}

func width(s string) int { return utf8.RuneCountInString(s) }
