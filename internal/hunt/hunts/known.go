// Package hunts turns the seeds of a hunt into its result: it groups failures, recognizes known
// ones, records shards, and merges their records. Its messages name the flags of the command hunt.
package hunts

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/torture-harness/torture/internal/base/ansi"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/checker/extent"
	"github.com/torture-harness/torture/internal/checker/symptom"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/nemesis"
)

// An Entry describes a known defect. Its line in a file has the form
//
//	ANOMALY [as SHAPE] [at SERVICE] [under KIND,KIND…] [with ANOMALY,ANOMALY…][: TEXT]
type Entry struct {
	Anomaly string   `json:"anomaly"`
	Shape   string   `json:"shape,omitempty"`   // of the damage, or otherShape; "": any
	Service string   `json:"service,omitempty"` // "": any
	Under   []string `json:"under,omitempty"`   // sorted kinds of faults that must all have preceded the anomaly
	With    []string `json:"with,omitempty"`    // sorted kinds of anomalies that pass too, in a run that has a matching one
	Text    string   `json:"text,omitempty"`    // part of the symptom's cause, or else of its sentence
}

// String returns the line of e in a file.
func (e Entry) String() string {
	line := e.Anomaly
	if strings.ContainsAny(line, " \t\"") || strings.HasPrefix(line, "#") || strings.HasSuffix(line, ":") { // a judge program may name any kind
		line = fmt.Sprintf("%q", line)
	}
	if e.Shape != "" {
		line += " as " + e.Shape
	}
	if e.Service != "" {
		line += " at " + word(e.Service)
	}
	if len(e.Under) > 0 {
		line += " under " + strings.Join(e.Under, ",")
	}
	separator := " with "
	for _, kind := range e.With {
		line += separator + word(kind)
		separator = ","
	}
	if e.Text != "" {
		line += ": " + e.Text
	}
	return line
}

// word returns name as one word of a line, in quotes if necessary.
func word(name string) string {
	if strings.ContainsAny(name, " \t\",:#") || name == "" {
		return strconv.Quote(name)
	}
	return name
}

// unquoted returns the name that a word of a line stands for.
func unquoted(word string) string {
	if name, err := strconv.Unquote(word); err == nil {
		return name
	}
	return word
}

// otherShape stands in a line for damage that has none of the shapes.
// A hunt prints it only if it has also seen the same kind with a shape.
const otherShape = "other"

func (e Entry) matches(s hunt.Symptom) bool {
	sameStory := e.Shape == s.Shape && symptom.Story(e.Anomaly, e.Shape) == symptom.Story(s.Anomaly, s.Shape)
	return (sameStory || e.Anomaly == s.Anomaly) &&
		(e.Shape == "" || e.Shape == cmp.Or(s.Shape, otherShape)) &&
		(e.Service == "" || e.Service == s.Service) &&
		strings.Contains(s.Cause, e.Text) &&
		len(common(e.Under, s.Faults)) == len(e.Under)
}

// lists reports whether e has the anomaly of s as a consequence. Damage in a second shape is no consequence.
func (e Entry) lists(s hunt.Symptom) bool {
	return (e.Shape == otherShape || !twoShapes(e.Shape, s.Shape)) && slices.Contains(e.With, s.Anomaly)
}

// expects reports whether s follows a symptom that e matches, and e lists its anomaly as a consequence.
func (e Entry) expects(s hunt.Symptom) bool {
	return s.Follows != nil && e.matches(*s.Follows) && e.lists(s)
}

// common returns the elements of a that b has too.
func common[T comparable](a, b []T) []T {
	return slices.DeleteFunc(slices.Clone(a), func(s T) bool { return !slices.Contains(b, s) })
}

// Known is the content of the file of --known. It is nil without that flag.
type Known []Entry

// entry returns the line under which s is known, or "". That of a consequence is the line of the anomaly that it
// follows, even if only a later line for that anomaly expects it.
func (k Known) entry(s hunt.Symptom) string {
	if slices.ContainsFunc(k, func(e Entry) bool { return e.expects(s) }) {
		return k.entry(*s.Follows)
	}
	if i := slices.IndexFunc(k, func(e Entry) bool { return e.matches(s) }); i >= 0 {
		return k[i].String()
	}
	return ""
}

// Covers reports whether s has symptoms, and each of them is known.
func (k Known) Covers(s hunt.Seed) bool {
	return len(s.Symptoms) > 0 && !slices.ContainsFunc(k.attribute(s.Symptoms), func(s hunt.Symptom) bool { return k.entry(s) == "" })
}

// Kinds returns the sorted kinds of anomalies that the lines name, also as consequences.
func (k Known) Kinds() (names []string) {
	for _, e := range k {
		names = append(append(names, e.Anomaly), e.With...)
	}
	return sortedSet(names)
}

// attribute returns the symptoms of a seed, in which each one follows a known symptom whose entry lists it, if there
// is one. The order in time then no longer matters, since the anomalies of one defect may show in any order.
func (k Known) attribute(symptoms []hunt.Symptom) []hunt.Symptom {
	symptoms = k.withCauses(symptoms)
	all := slices.Clone(symptoms)
	var newFirst *hunt.Symptom
	for i, s := range symptoms {
		lists := func(other hunt.Symptom) bool {
			return slices.ContainsFunc(k, func(e Entry) bool { return e.matches(other) && e.lists(s) })
		}
		j := slices.IndexFunc(symptoms, lists)
		if j < 0 || k.entry(s) != "" {
			continue
		}
		all[j].Follows = nil
		all[i].Follows = new(all[j])
		all[i].Follows.Sentence = ""
		if s.Follows == nil && !s.Standstill {
			newFirst = all[i].Follows
		}
	}
	// If the first symptom now follows a known one, its remaining followers move there too.
	for i, s := range all {
		followsOldFirst := s.Follows != nil && s.Follows == symptoms[i].Follows
		if newFirst != nil && followsOldFirst {
			all[i].Follows = newFirst
		}
	}
	return all
}

// withCauses returns the symptoms of a seed, in which those without a cause get one: the texts of the entries
// that their sentences contain. Hunts count symptoms by their causes, and so keep these apart from the others.
func (k Known) withCauses(symptoms []hunt.Symptom) []hunt.Symptom {
	all := slices.Clone(symptoms)
	for i, s := range symptoms {
		if s.Cause == "" {
			all[i].Cause = k.textsInSentences(s, symptoms)
		}
	}
	first := slices.IndexFunc(all, func(s hunt.Symptom) bool { return s.Follows == nil })
	for i, s := range all {
		if s.Follows != nil && first >= 0 && s.Follows.Anomaly == all[first].Anomaly && keyOf(all[first]) != keyOf(symptoms[first]) {
			all[i].Follows = new(*s.Follows)
			all[i].Follows.Cause = all[first].Cause
		}
	}
	return all
}

// textsInSentences returns the texts of the entries that match s by a sentence, as one string. That may be the sentence of
// any symptom of its seed that has its kind and no cause.
func (k Known) textsInSentences(s hunt.Symptom, ofSeed []hunt.Symptom) string {
	var texts []string
	for _, other := range ofSeed {
		if other.Anomaly != s.Anomaly || other.Cause != "" {
			continue
		}
		s.Cause = strings.Join(strings.Fields(other.Sentence), " ")
		for _, e := range k {
			if e.Text != "" && e.matches(s) {
				texts = append(texts, e.Text)
			}
		}
	}
	return strings.Join(sortedSet(texts), "; ")
}

// ReadKnown returns the entries of a file, which may be none, but not nil. It skips empty lines and
// those that begin with #. The error names each wrong line.
func ReadKnown(path string) (Known, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return readKnown(path, f)
}

// lineMax is the size in bytes of the longest line of a file.
const lineMax = 64 << 10

func readKnown(name string, r io.Reader) (Known, error) {
	known := Known{}
	var errs []error
	lines := bufio.NewScanner(transform.NewReader(r, unicode.BOMOverride(transform.Nop)))
	lines.Buffer(nil, lineMax)
	n := 0
	for lines.Scan() {
		n++
		line := strings.TrimSpace(string(ansi.Strip(lines.Bytes()))) // it may be copied from a terminal
		if !utf8.ValidString(line) && !strings.HasPrefix(line, "#") || strings.ContainsAny(line, "\x00\r") {
			errs = append(errs, fmt.Errorf("%s:%d: this is not text: save the file as UTF-8, with LF or CRLF at the ends of lines", name, n))
			continue
		}
		if line == "" || line[0] == '#' {
			continue
		}
		e, err := parseEntry(line)
		if err != nil {
			errs = append(errs, fmt.Errorf("%s:%d: %w", name, n, err))
		}
		known = append(known, e)
	}
	if err := lines.Err(); errors.Is(err, bufio.ErrTooLong) {
		errs = append(errs, fmt.Errorf("%s:%d: the line is longer than %d KiB: put each find on a line of its own, and shorten its text", name, n+1, lineMax>>10))
	} else if err != nil {
		errs = append(errs, fmt.Errorf("%s:%d: %w", name, n+1, err))
	}
	return known, errors.Join(errs...)
}

// prepositions are no kinds of anomalies, so they cannot follow "with".
var prepositions = []string{"as", "at", "under", "without"}

func parseEntry(line string) (e Entry, err error) {
	const form = "want ANOMALY [as SHAPE] [at SERVICE] [under KIND,KIND…] [with ANOMALY,ANOMALY…][: TEXT], or a comment on a line of its own"
	rest := line + " "
	if quoted, err := strconv.QuotedPrefix(rest); err == nil {
		e.Anomaly, _ = strconv.Unquote(quoted)
		rest = rest[len(quoted):]
	} else {
		e.Anomaly = strings.TrimSuffix(strings.Fields(rest)[0], ":")
		rest = rest[len(e.Anomaly):]
		if strings.ContainsFunc(e.Anomaly, func(r rune) bool { return !strconv.IsPrint(r) }) {
			return e, fmt.Errorf("the anomaly %q has an invisible character: remove it", e.Anomaly)
		}
	}
	words, text := splitCondition(rest)
	e.Text = strings.Join(strings.Fields(text), " ")
	if len(words) > 1 && words[0] == "as" {
		if words, e.Shape = words[2:], words[1]; !slices.Contains(shapeNames(), e.Shape) {
			return e, fmt.Errorf("%q is no pattern of damage: want %s", e.Shape, plural.List(shapeNames(), "or"))
		}
	}
	if len(words) > 1 && words[0] == "at" {
		words, e.Service = words[2:], unquoted(words[1])
	}
	under, with := words, []string(nil)
	if i := slices.Index(words, "with"); i >= 0 {
		under, with = words[:i], words[i:]
	}
	malformed := len(under) == 1 || len(under) > 1 && under[0] != "under" || len(with) == 1
	if e.Anomaly == "" || malformed || slices.Contains(words, "#") || len(common(with, prepositions)) > 0 {
		return e, fmt.Errorf("%q: %s", line, form)
	}
	for _, word := range under[min(1, len(under)):] {
		if _, err := nemesis.ParseKind(word); err != nil {
			return e, err
		}
		e.Under = append(e.Under, word)
	}
	for _, word := range with[min(1, len(with)):] {
		e.With = append(e.With, unquoted(word))
	}
	e.Under, e.With = sortedSet(e.Under), sortedSet(e.With)
	return e, nil
}

// shapeNames returns the words that may follow "as" in a line.
func shapeNames() (names []string) {
	for _, shape := range extent.Shapes() {
		names = append(names, string(shape))
	}
	return append(names, otherShape)
}

// conditionToken matches a quoted name, a plain word, or the colon before the text.
var conditionToken = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|[^\s\pZ,:]+|:`)

// splitCondition returns the words of s up to its first colon outside of quotes, and the text after that colon.
func splitCondition(s string) (words []string, text string) {
	for _, at := range conditionToken.FindAllStringIndex(s, -1) {
		if s[at[0]:at[1]] == ":" {
			return words, s[at[1]:]
		}
		words = append(words, s[at[0]:at[1]])
	}
	return words, ""
}
