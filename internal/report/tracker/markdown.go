package tracker

import (
	"regexp"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/torture-harness/torture/internal/histories/secret"
)

// Maximum sizes, in bytes.
const (
	// SizeMax is the size of the longest report. GitHub takes 65,536 characters for an issue.
	SizeMax = 60 << 10

	sectionMax  = 7 << 10 // a report has eight sections, a title and an introduction
	sentenceMax = 1200
	lineMax     = 400 // of a log or a table
	commandMax  = 3000
	titleMax    = 200
	nameMax     = 60
)

// A document is Markdown that is being written. Its methods take any text, which they mask, clip and escape.
type document struct {
	secrets *secret.Set
	text    strings.Builder
	heading string // of the present section, until its first block is written
	room    int    // bytes that the present section may still take; negative once it is full
	inList  bool   // the last block is an item of a list
}

// String returns the Markdown.
func (d *document) String() string { return d.text.String() }

func (d *document) title(s string) {
	d.text.WriteString("# " + inert(d.line(s, titleMax)) + "\n")
	d.room = sectionMax
}

// section begins a section. One without a block is left out.
func (d *document) section(heading string) {
	d.heading, d.room, d.inList = "\n## "+heading+"\n", sectionMax, false
}

// add writes a block, or a remark if it is the first for which the section has no room.
func (d *document) add(block string, isItem bool) {
	if d.room < 0 {
		return
	}
	if d.room -= len(block) + 1; d.room < 0 {
		block, isItem = "… (the rest is left out)\n", false
	}
	d.text.WriteString(d.heading)
	if !isItem || !d.inList {
		d.text.WriteString("\n")
	}
	d.text.WriteString(block)
	d.heading, d.inList = "", isItem
}

func (d *document) paragraph(s string) {
	if s != "" && d.room >= 0 {
		d.add(inert(d.line(s, sentenceMax))+"\n", false)
	}
}

func (d *document) items(all []string) {
	for _, s := range all {
		if d.room < 0 {
			return
		}
		d.add("- "+inert(d.line(s, sentenceMax))+"\n", true)
	}
}

// command writes a command line of torture. A stored run may have a secret there, which only its position reveals.
func (d *document) command(line string) {
	d.code("sh", []string{d.secrets.CommandLine(line)}, commandMax)
}

// verbatim writes the lines of a log or a table.
func (d *document) verbatim(lines ...string) { d.code("text", lines, lineMax) }

// code writes a code block with as many of the lines as the section has room for. It clips each to about n bytes.
func (d *document) code(language string, lines []string, n int) {
	if d.room < 0 {
		return
	}
	var kept []string
	for _, line := range lines {
		line = d.line(line, n)
		if len(Fenced(language, strings.Join(append(kept, line, "…"), "\n"))) >= d.room {
			kept = append(kept, "…")
			break
		}
		kept = append(kept, line)
	}
	d.add(Fenced(language, strings.Join(kept, "\n")), false)
}

// line returns s without secrets and control characters, in about n bytes. It masks first, since a part of a secret is harder to find.
func (d *document) line(s string, n int) string {
	var b strings.Builder
	for _, r := range d.secrets.Text(s) {
		switch {
		case b.Len() >= n:
			return b.String() + "…"
		case r == '\t':
			b.WriteString("  ")
		case unicode.IsPrint(r):
			b.WriteRune(r)
		default:
			b.WriteString(strings.Trim(strconv.QuoteRuneToASCII(r), "'"))
		}
	}
	return b.String()
}

var (
	// markup matches what may have a meaning within a line, in Markdown, in HTML, on GitHub or on GitLab. That includes mentions,
	// addresses, emoji, inline diffs, and references to issues and milestones. An underscore within a name has no meaning.
	markup = regexp.MustCompile("[\\\\`*~\\[\\]<>&|#$@!]|(?:^|[^\\pL\\pN])_|_(?:$|[^\\pL\\pN])|://|(?i:www\\.|\\bGH-\\d)" +
		`|:[\w+-]*[a-z][\w+-]*:|\B:[\w+-]+:|%[\w"]|\{[+-]`)
	// blockStart matches a word that begins a list, a rule or a heading's underline, if it begins a line.
	blockStart = regexp.MustCompile(`^(?:[-+=]+|\d+[.)])$`)
	// phrase matches a word, or a whole quotation.
	phrase     = regexp.MustCompile(`\(?“[^“”]*”\S*|\S+`)
	backquotes = regexp.MustCompile("`+")
)

// inert returns a line as Markdown without any effect. Words and quotations with markup become code spans, which stay readable in
// a tracker without Markdown. Unlike escapes, they also keep GitHub from notifying the user that a word names.
func inert(line string) string {
	words := phrase.FindAllString(line, -1)
	for i, word := range words {
		if !markup.MatchString(word) && (i > 0 || !blockStart.MatchString(word)) {
			continue
		}
		inner := strings.TrimLeft(word, "“(")
		if _, size := utf8.DecodeRuneInString(inner); size > 0 {
			inner = inner[:size] + strings.TrimRight(inner[size:], "”).,;:")
		}
		before, after, _ := strings.Cut(word, inner)
		quote := longerQuote(inner, 1)
		if len(quote) > 1 {
			inner = " " + inner + " "
		}
		words[i] = before + quote + inner + quote + after
	}
	return strings.Join(words, " ")
}

// longerQuote returns at least n backquotes, and more than text has in a row.
func longerQuote(text string, n int) string {
	for _, run := range backquotes.FindAllString(text, -1) {
		n = max(n, len(run)+1)
	}
	return strings.Repeat("`", n)
}

// Fenced returns text as a code block, which no line of the text can end.
func Fenced(language, text string) string {
	fence := longerQuote(text, 3)
	return fence + language + "\n" + text + "\n" + fence + "\n"
}
