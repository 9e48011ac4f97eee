package proc

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strings"
)

// A Failure is the error of a process of torture whose exit code is not a verdict.
type Failure struct{ error }

// highestVerdict is the highest exit code that stands for a verdict.
const highestVerdict = 3

// Decode runs cmd, a command of torture with --json, and reports whether it has decoded the output into result.
// Without a result there is an error, and a Failure may come with a result. The error quotes torture's own
// message, unless cmd.Stderr has received that. Without cmd.Stderr, the watchers get a copy of stderr.
// If this process ends first, the command stops as after an interrupt. cmd.Stdin must be nil.
func Decode(cmd *exec.Cmd, result any, watchers ...io.Writer) (decoded bool, err error) {
	if err := tie(cmd); err != nil {
		return false, err
	}
	var stderr bytes.Buffer
	quotes := cmd.Stderr == nil
	if quotes {
		cmd.Stderr = io.MultiWriter(append([]io.Writer{&stderr}, watchers...)...)
	}
	stdout, ended := cmd.Output()
	if cmd.ProcessState == nil {
		return false, ended
	}
	decoded = json.Unmarshal(stdout, result) == nil
	err = fmt.Errorf("torture has failed (%v): its error is above", ended)
	if quotes {
		err = printedError(stderr.String(), ended)
	}
	switch code := cmd.ProcessState.ExitCode(); {
	case code < 0 || code > highestVerdict:
		return decoded, Failure{err}
	case decoded:
		return true, nil
	case len(stdout) > 0:
		return false, fmt.Errorf("torture printed no result: %.200s", stdout)
	}
	return false, err
}

// printedError returns the error that a run has printed at the end of stderr, or else how its process ended.
func printedError(stderr string, ended error) error {
	for _, prefix := range []string{"torture failed: ", "torture: "} {
		if _, message, ok := strings.Cut("\n"+stderr, "\n"+prefix); ok {
			return errors.New(strings.ReplaceAll(strings.TrimSpace(message), "\n"+strings.Repeat(" ", len(prefix)), "\n"))
		}
	}
	return fmt.Errorf("the run has no result: %v", ended)
}
