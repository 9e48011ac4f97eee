package layout

import (
	"regexp"
	"strings"
)

// The parts of the beginning of a command that torture prints.
const (
	colours   = `(?:\x1b\[[0-9;]*m)*`
	variables = `(?:\w+=(?:'[^']*'|[^ ]*) )*`
	program   = `(?:go run )?(?:torture|'[^']*'|\.\.?|[^ ]*[/\\][^ ]*[^ ,;:.])`
	verbs     = `run|hunt|check|replay|targets|shrink|merge|explore|selftest|bench|matrix|list|serve|share|prune|convert|gen|` +
		`doctor|clean|workloads|findings|reproduce|maelstrom|completion|help`
	others = `kubectl (?:apply|config|delete)|docker (?:buildx|compose|context|login|pull|run)|sudo \w+|go build`
)

var (
	commandStart = regexp.MustCompile("^[(`]?" + colours + variables + `(?:` + program + ` (?:` + verbs + `)|` + others + `)\b`)
	// argument matches a word of a shell, with the spaces before it.
	argument = regexp.MustCompile(`^ *(?:\\.|'[^']*'|"[^"]*"|[^ ])+`)
	// clauseEnd matches a word that is followed by the punctuation of a sentence.
	clauseEnd = regexp.MustCompile("[^ ./][,;:.)`]+$")
)

// command returns the command at the beginning of text, or "" if there is none. Within a sentence,
// the command reaches to the end of its clause.
func command(text string) string {
	end := len(commandStart.FindString(text))
	if end == 0 {
		return ""
	}
	for {
		next := argument.FindString(text[end:])
		inWord, isFlag := !strings.HasPrefix(next, " "), strings.HasPrefix(next, " -")
		if next == "" || !inWord && !isFlag && clauseEnd.MatchString(colourless(text[:end])) {
			return text[:end]
		}
		end += len(next)
	}
}
