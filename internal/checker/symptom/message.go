package symptom

import (
	"regexp"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// message returns the text that a node gave for the anomaly a, or "".
func message(a checker.Anomaly) string {
	if text, ok := fact.Panic.In(a.Facts); ok {
		return text
	}
	line, _ := fact.Logged.In(a.Facts)
	return line.Text
}

var (
	// number matches a number with its signs and separators, such as a time, an address or a hash.
	number = regexp.MustCompile(`[-+]?\b(0x)?[0-9a-fA-F]*[0-9][0-9a-fA-F]*([-:.,/T][0-9a-fA-F]*[0-9][0-9a-fA-F]*)*Z?|[0-9]+`)
	// stamp matches the numbers with which a line of a log begins.
	stamp = regexp.MustCompile(`^(\W*N\b[\])]?\s*)+`)
)

// causeMax limits the length of a cause, in characters.
const causeMax = 160

// generalized returns a message without the parts that differ between two runs with one defect.
func generalized(message string) string {
	text := stamp.ReplaceAllString(number.ReplaceAllString(message, "N"), "")
	characters := []rune(strings.Join(strings.Fields(text), " "))
	return strings.TrimSpace(string(characters[:min(len(characters), causeMax)]))
}
