package share

import (
	"encoding/json"
	"regexp"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/nemesis/drill"
)

// The functions of this file take the commands of a drill and their output out of the members of JSON that have them.

var (
	drillMember       = regexp.MustCompile(`"drill": *\{(?:` + jsonString + `|[\s,:])*\}`)
	commandLineMember = regexp.MustCompile(`("(?:command|repeat|stalled-repeat)": *)(` + jsonString + `)`)
	errorMember       = regexp.MustCompile(`("(?:error|why)": *)(` + jsonString + `)`)
	explanationMember = regexp.MustCompile(`"explanation": *\[(?:` + jsonString + `|[\s,])*\]`)
	memberValue       = regexp.MustCompile(`(": *)(` + jsonString + `)`)
)

// omitInManifests returns a JSON text whose manifests lack the commands. Without a drill, the text stays as it is.
func omitInManifests(text []byte) []byte {
	if !drillMember.Match(text) {
		return text
	}
	text = drillMember.ReplaceAllFunc(text, func(member []byte) []byte {
		return changeStrings(member, memberValue, func(string) string { return drill.Omitted })
	})
	return changeArgs(text, drill.OmitInArgs)
}

// omitInRecord returns the record of a hunt without the commands and their output, and reports whether it is one of drills.
func omitInRecord(record []byte) (_ []byte, ofDrills bool) {
	if !drillsMember.Match(record) {
		return record, false
	}
	return omitInMessages(record), true
}

var drillsMember = regexp.MustCompile(`"drills": *true`)

// omitInResult returns the result or the log of a drill without the commands and their output. An explanation quotes
// parts of the commands, so it is left empty.
func omitInResult(text []byte) []byte {
	return withExplanation(drill.OmitInValue(omitInMessages(text)), []string{})
}

func omitInMessages(text []byte) []byte {
	return changeStrings(changeStrings(text, commandLineMember, drill.OmitInCommandLine), errorMember, drill.OmitInError)
}

// withExplanation returns a result with other sentences as its explanation, if it has one.
func withExplanation(result []byte, sentences []string) []byte {
	return explanationMember.ReplaceAllLiteral(result, append([]byte(`"explanation": `), histories.Encode(sentences)...))
}

// changeStrings changes the string of each match of member, whose groups are the name and the string.
func changeStrings(text []byte, member *regexp.Regexp, change func(string) string) []byte {
	return member.ReplaceAllFunc(text, func(match []byte) []byte {
		parts := member.FindSubmatch(match)
		var value string
		_ = json.Unmarshal(parts[2], &value) // a damaged string is left out
		return jsontext.AppendString([]byte(string(parts[1])), change(value))
	})
}
