package drill

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/shell"
)

// This file takes the commands of a drill and their output out of all that users pass on, since no pattern finds
// every secret in them. Each function knows the place of a command, and never searches for its text.

// Omitted replaces a command or its output. It is a syntax error in a shell, so a pasted command line runs no drill.
const Omitted = "<omitted>"

// commandFlags are the flags that take the commands.
var commandFlags = []string{"--fault", "--heal"}

// OmitInArgs returns the arguments of torture without the commands of a drill.
func OmitInArgs(args []string) []string {
	args = slices.Clone(args)
	for i := 0; i < len(args); i++ {
		switch flag, _, joined := strings.Cut(args[i], "="); {
		case !slices.Contains(commandFlags, flag):
		case joined:
			args[i] = flag + "=" + Omitted
		case i+1 < len(args):
			i++
			args[i] = Omitted
		}
	}
	return args
}

// word matches a word as shell.Word writes it.
var word = regexp.MustCompile(`(?s)(?:\$'(?:[^'\\]|\\.)*'|'[^']*'|\\.|[^ '\\])+`)

// OmitInCommandLine is like OmitInArgs for a whole command line whose words are quoted by shell.Word. If masking has
// taken one of its quotes, the words after a command are unknown, and are omitted too.
func OmitInCommandLine(line string) string {
	words := word.FindAllString(line, -1)
	intact := strings.Join(words, " ") == line
	for i := 0; i < len(words); i++ {
		flag, _, joined := strings.Cut(strings.TrimLeft(words[i], "$'"), "=")
		if !slices.Contains(commandFlags, flag) {
			continue
		}
		if joined {
			words[i] = shell.Word(flag + "=" + Omitted)
		} else if i+1 < len(words) {
			i++
			words[i] = shell.Word(Omitted)
		}
		if !intact {
			return strings.Join(words[:i+1], " ")
		}
	}
	if !intact {
		return line
	}
	return strings.Join(words, " ")
}

// OmitInManifest returns m without the commands, if it is a drill.
func OmitInManifest(m store.Manifest) store.Manifest {
	if m.Drill == nil {
		return m
	}
	d := store.Drill{Fault: Omitted}
	if m.Drill.Heal != "" {
		d.Heal = Omitted
	}
	m.Drill, m.Args = &d, OmitInArgs(m.Args)
	return m
}

// textMember matches a member of JSON that has a command or its output, unless that is empty.
var textMember = regexp.MustCompile(`("(?:command|output)": *)"(?:[^"\\]|\\.)+(?:"|\\?$)`)

// OmitInValue returns a JSON text with the values of a drill's ops, without the commands and their output. The text may be torn.
func OmitInValue(text []byte) []byte {
	return textMember.ReplaceAll(text, []byte(`${1}"`+Omitted+`"`))
}

// OmitInHistory returns h without the commands and their output. If it has no drill, the result is h itself.
func OmitInHistory(h histories.History) histories.History {
	process, isDrill := Kind.Process(), false
	for i := 0; i < h.Len() && !isDrill; i++ {
		isDrill = h.Process(i) == process
	}
	if !isDrill {
		return h
	}
	var b histories.Builder
	for _, op := range h.All() {
		if op.Process == process {
			op.Value = OmitInValue(op.Value)
		}
		_ = b.Add(op) // h has accepted the same ops
	}
	return b.History().WithCompleteness(h.Completeness())
}

// Failure returns the error of the command of a flag, with some lines of its output.
func Failure(flag string, cause error, output []string) error {
	message := fmt.Sprintf("the command of %s did not succeed: %v", flag, cause)
	return errors.New(strings.Join(append([]string{message}, output...), "\n  output: "))
}

// Refusal returns the error of a command that cannot start. The cause may quote the command.
func Refusal(flag string, cause error) error {
	return fmt.Errorf("%s: %s", flag, strings.ReplaceAll(cause.Error(), "\n", " "))
}

var (
	// failure and refusal match the messages of Failure and Refusal. Their first group has nothing of the command.
	failure = regexp.MustCompile(`(the command of --(?:fault|heal) did not succeed: .*)(?:\n *output:.*)+`)
	refusal = regexp.MustCompile(`(?m)^(--(?:fault|heal): ).*`)
)

// OmitInError returns the message of an error without the output of each Failure and the cause of each Refusal in it.
// It takes a text, since errors pass through files and other processes.
func OmitInError(message string) string {
	message = failure.ReplaceAllString(message, "${1}")
	return refusal.ReplaceAllString(message, "${1}the command is refused. The terminal has the reason")
}
