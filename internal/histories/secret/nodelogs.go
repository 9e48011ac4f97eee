package secret

import (
	"regexp"
	"slices"
	"strings"
)

// Log returns a part of a node's log, masked as by Text, and at each position that shows a secret, as in PASSWORD=….
// So it also masks secrets that torture was never given. A nil Set masks only those.
func (s *Set) Log(text string) string { return s.Text(MaskPositions(text)) }

// MaskPositions returns the output of a program with Mask at each position that shows a secret. The result depends
// on nothing else, so a deterministic run may record it.
func MaskPositions(text string) string {
	var b strings.Builder
	for line := range strings.Lines(text) {
		b.WriteString(maskLine(line))
	}
	return b.String()
}

func maskLine(text string) string {
	if !hasHint(text) {
		return text
	}
	spans := inCommand(text)
	for _, at := range labelled.FindAllStringSubmatchIndex(text, -1) {
		name, value, endsLine := text[at[2]:at[3]], text[at[4]:at[5]], at[5] == len(strings.TrimRight(text, " \r\n"))
		namesPassword := strongWord.MatchString(strings.ToLower(name)) && !isCommon(value, nil)
		if IsVariable(name, value) && !strings.HasPrefix(value, Mask) && (looksGenerated(value) || namesPassword && endsLine) {
			spans = append(spans, span{at[2], at[4], at[5]})
		}
	}
	return masked(text, slices.DeleteFunc(spans, func(s span) bool {
		isStrong := strongWord.MatchString(strings.ToLower(text[s.context:s.from]))
		return !isStrong && counter.MatchString(text[s.from:s.to])
	}))
}

var (
	// labelled matches a name and a word in the form of prose or YAML, as in "password: x".
	labelled = regexp.MustCompile(`([A-Za-z_][\w.-]*)(?: ?:| =) +["']?([^\s"',;]+)`)
	// counter matches a value such as a fencing token, which a reader of the log needs.
	counter = regexp.MustCompile(`^"?\d{1,19}\W*$`)
)
