// Package hunts turns the seeds of a hunt into its result: it groups failures, recognizes known
// ones, records shards, and merges their records. Its messages name the flags of the command hunt.
package hunts

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/torture-harness/torture/internal/ansi"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/run/hunt"
)

// An Entry describes a known defect. Its line in a file has the form
//
//	ANOMALY [under KIND,KIND…][: TEXT]
type Entry struct {
	Anomaly string   `json:"anomaly"`
	Under   []string `json:"under,omitempty"` // sorted kinds of faults that must all have preceded the anomaly
	Text    string   `json:"text,omitempty"`  // part of the symptom's cause
}

// String returns the line of e in a file.
func (e Entry) String() string {
	line := e.Anomaly
	if strings.ContainsAny(line, " \t\"") || strings.HasPrefix(line, "#") || strings.HasSuffix(line, ":") { // a judge program may name any kind
		line = fmt.Sprintf("%q", line)
	}
	if len(e.Under) > 0 {
		line += " under " + strings.Join(e.Under, ",")
	}
	if e.Text != "" {
		line += ": " + e.Text
	}
	return line
}

func (e Entry) matches(s hunt.Symptom) bool {
	return e.Anomaly == s.Anomaly && strings.Contains(s.Cause, e.Text) && len(common(e.Under, s.Faults)) == len(e.Under)
}

// common returns the elements of a that b has too.
func common(a, b []string) []string {
	return slices.DeleteFunc(slices.Clone(a), func(s string) bool { return !slices.Contains(b, s) })
}

// Known is the content of the file of --known. It is nil without that flag.
type Known []Entry

// entry returns the line of the first entry that matches s, or "".
func (k Known) entry(s hunt.Symptom) string {
	if i := slices.IndexFunc(k, func(e Entry) bool { return e.matches(s) }); i >= 0 {
		return k[i].String()
	}
	return ""
}

// Covers reports whether each symptom of the invalid seed s matches an entry.
func (k Known) Covers(s hunt.Seed) bool {
	return len(s.Symptoms) > 0 && !slices.ContainsFunc(s.Symptoms, func(s hunt.Symptom) bool { return k.entry(s) == "" })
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

func readKnown(name string, r io.Reader) (Known, error) {
	known := Known{}
	var errs []error
	lines := bufio.NewScanner(transform.NewReader(r, unicode.BOMOverride(transform.Nop)))
	n := 0
	for lines.Scan() {
		for line := range strings.SplitSeq(lines.Text(), "\r") { // old Macs end a line with it
			n++
			line = strings.TrimSpace(string(ansi.Strip([]byte(line)))) // it may be copied from a terminal
			if line == "" || line[0] == '#' {
				continue
			}
			e, err := parseEntry(line)
			if err != nil {
				errs = append(errs, fmt.Errorf("%s:%d: %w", name, n, err))
			}
			known = append(known, e)
		}
	}
	if err := lines.Err(); err != nil {
		errs = append(errs, fmt.Errorf("%s:%d: %w", name, n+1, err))
	}
	return known, errors.Join(errs...)
}

func parseEntry(line string) (e Entry, err error) {
	const form = "want ANOMALY [under KIND,KIND…][: TEXT], or a comment on a line of its own"
	if !utf8.ValidString(line) || strings.ContainsRune(line, 0) {
		return e, errors.New("this is not text: save the file as UTF-8")
	}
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
	condition, text, _ := strings.Cut(rest, ":")
	e.Text = strings.Join(strings.Fields(text), " ")
	words := strings.Fields(strings.ReplaceAll(condition, ",", " "))
	switch {
	case e.Anomaly == "", len(words) == 1, len(words) > 1 && words[0] != "under", slices.Contains(words, "#"):
		return e, fmt.Errorf("%q: %s", line, form)
	case len(words) == 0:
		return e, nil
	}
	for _, word := range words[1:] {
		if _, err := nemesis.ParseKind(word); err != nil {
			return e, err
		}
	}
	e.Under = slices.Compact(slices.Sorted(slices.Values(words[1:])))
	return e, nil
}
