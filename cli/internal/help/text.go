package help

import (
	"slices"
	"strings"
	"unicode/utf8"
)

// The size of a page.
const (
	Width  = 100 // columns
	Height = 80  // lines of a command's help; a topic has no limit
)

// columnMax is the greatest column at which the descriptions of a table begin.
const columnMax = 24

// Row is a line of a table: a name and its description.
type Row [2]string

// Table returns rows as indented lines, with the descriptions aligned and wrapped. A long name
// moves the beginning of its own description only. The result has no final line break.
func Table(rows ...Row) string { return table(column(rows), rows) }

// column returns the column at which the descriptions of rows begin.
func column(rows []Row) int {
	widest := 0
	for _, r := range rows {
		widest = max(widest, width(r[0]))
	}
	return min(len("  ")+widest+len("  "), columnMax)
}

func table(column int, rows []Row) string {
	lines := make([]string, len(rows))
	for i, r := range rows {
		name := "  " + r[0] + "  "
		lines[i] = wrap(name+strings.Repeat(" ", max(0, column-width(name))), column, r[1])
	}
	return strings.Join(lines, "\n")
}

// List returns words with commas, as indented lines without a final line break.
func List(words []string) string { return wrap("  ", 2, strings.Join(words, ", ")) }

// wrap returns first followed by the words of text, in lines of at most Width columns. Further
// lines are indented. A word that is too long for a line is not split.
func wrap(first string, indent int, text string) string {
	var b strings.Builder
	b.WriteString(first)
	used := width(first)
	for i, word := range words(text) {
		switch {
		case used > indent && used+1+width(word) > Width:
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

// reflow returns text with its paragraphs filled to Width. An indented line belongs to a table
// or is a command. It keeps its layout, and is only wrapped if it is too long.
func reflow(text string) string {
	var lines, paragraph []string
	flush := func() {
		if len(paragraph) > 0 {
			lines, paragraph = append(lines, wrap("", 0, strings.Join(paragraph, " "))), nil
		}
	}
	for line := range strings.SplitSeq(strings.Trim(text, "\n"), "\n") {
		if line != "" && line[0] != ' ' && line[0] != '\t' {
			paragraph = append(paragraph, line)
			continue
		}
		flush()
		lines = append(lines, fit(line))
	}
	flush()
	return strings.Join(lines, "\n")
}

// fit returns an indented line in at most Width columns. A command continues as a shell reads it.
// The description in a row of a table, which follows two spaces, is wrapped.
func fit(line string) string {
	if width(line) <= Width {
		return line
	}
	name := line[:strings.LastIndex(line, "  ")+len("  ")]
	if strings.TrimSpace(name) == "" && strings.Contains(line, " --") {
		return continued(line)
	}
	return wrap(name, min(width(name), columnMax), line[len(name):])
}

// examples returns the lines of text, each a command with an optional comment after "  # ". The
// comments are aligned. One that does not fit beside its command gets the line above it.
func examples(text string) string {
	var rows []Row
	widths := []int{0}
	for line := range strings.SplitSeq(text, "\n") {
		command, comment, _ := strings.Cut(line, "  # ")
		if rows = append(rows, Row{command, comment}); comment != "" && width(line) <= Width {
			widths = append(widths, width(command))
		}
	}
	var lines []string
	for _, r := range rows {
		command, comment := r[0], "  # "+r[1]
		switch room := Width - width(command) - width(comment); {
		case r[1] == "":
			lines = append(lines, continued(command))
		case room < 0:
			lines = append(lines, comment, continued(command))
		default:
			lines = append(lines, command+strings.Repeat(" ", min(room, slices.Max(widths)-width(command)))+comment)
		}
	}
	return strings.Join(lines, "\n")
}

// continued returns a command in lines of at most Width columns, as a shell reads them. It breaks
// a line only before a flag.
func continued(command string) string {
	parts := strings.Split(command, " --")
	done, line := "", parts[0]
	for i, flag := range parts[1:] {
		flag = " --" + flag
		reserved := len(` \`)
		if i == len(parts)-2 {
			reserved = 0
		}
		if width(line+flag)+reserved > Width {
			done, line = done+line+" \\\n", "     "
		}
		line += flag
	}
	return done + line
}

func width(s string) int { return utf8.RuneCountInString(s) }
