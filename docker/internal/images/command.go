package images

import (
	"errors"
	"fmt"
	"os/exec"
	"strings"
)

// checkTools returns an error unless this machine has all of these commands.
func checkTools(names ...string) error {
	for _, name := range names {
		if _, err := exec.LookPath(name); err != nil {
			return fmt.Errorf("%s is not in PATH", name)
		}
	}
	return nil
}

// output runs a command, and returns its standard output. An error quotes the last lines of
// both outputs.
func output(cmd *exec.Cmd) (string, error) {
	out, err := cmd.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = commandError(cmd.Args, err, string(out)+string(exit.Stderr))
	}
	return string(out), err
}

// commandError returns err with the first two words of the command, and the end of what it has printed.
func commandError(command []string, err error, printed string) error {
	return fmt.Errorf("%s: %w:\n%s", strings.Join(command[:2], " "), err, lastLines(printed))
}

func lastLines(text string) string { return tail(text, 10) }

// tail returns the last n lines of text, indented.
func tail(text string, n int) string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	return "  " + strings.Join(lines[max(0, len(lines)-n):], "\n  ")
}
