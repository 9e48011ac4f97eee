//go:build unix

package child

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"

	"github.com/mattn/go-shellwords"

	"github.com/torture-harness/torture/internal/base/proc"
)

// shellPath is the shell that runs commands. Tests change it.
var shellPath = "/bin/sh"

// hasShell reports whether there is a shell. An image with only a static executable has none.
func hasShell() bool {
	_, err := os.Stat(shellPath)
	return err == nil
}

// withoutShell returns the process for a simple command: assignments of variables, a program and its
// arguments. For any other command, the result's Start fails.
func withoutShell(command string) *exec.Cmd {
	parser := shellwords.NewParser()
	parser.ParseEnv = true
	words, err := parser.Parse(command)
	var env []string
	for len(words) > 0 && strings.Contains(words[0], "=") {
		env, words = append(env, words[0]), words[1:]
	}
	if err == nil && (len(words) == 0 || parser.Position >= 0) {
		err = errors.New("want one program with its arguments")
	}
	if err != nil {
		return &exec.Cmd{Path: shellPath, Err: fmt.Errorf("there is no %s: %w", shellPath, err)}
	}
	cmd := exec.Command(words[0], words[1:]...)
	cmd.Env = append(os.Environ(), env...)
	return cmd
}

// startUnguarded is like startGroup, but without a guard, which is a shell. A system without a shell
// is a container, and all of its processes end with it.
func startUnguarded(cmd *exec.Cmd) (kill func(), err error) {
	proc.OwnGroup(cmd)
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	return func() { proc.KillGroup(cmd.Process) }, nil
}
