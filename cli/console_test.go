package cli

import (
	"strings"
	"testing"
)

// The error of an interrupted seed ends with a line that names its run.
func TestWarnLinesKeepsLinesAndEscapesTheRest(t *testing.T) {
	var stderr strings.Builder
	console{stderr: &stderr}.warnLines("seed 3: n1 said \x1b[2J\r\n\nrun: runs/x-3\n")
	if got, want := stderr.String(), "seed 3: n1 said \\x1b[2J\n    run: runs/x-3\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
