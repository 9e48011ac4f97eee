// Package ansi removes the colours from the output of other programs.
package ansi

import "regexp"

var sequence = regexp.MustCompile(`\x1b\[[0-?]*[ -/]*[@-~]`)

// Strip returns a copy of text without the control sequences that set colours or move the cursor.
// Other control characters stay, so the result is not yet safe for a terminal.
func Strip(text []byte) []byte { return sequence.ReplaceAll(text, nil) }
