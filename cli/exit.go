package cli

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"syscall"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/process"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/histories/secret"
	"github.com/torture-harness/torture/report"
)

// Exit codes. All but exitVacuous are Jepsen's.
const (
	exitValid   = 0
	exitInvalid = 1
	exitUnknown = process.ExitInterrupted
	exitVacuous = 3
	exitUsage   = 254
	exitFailed  = process.ExitFailed
)

// exitStatus ends the help of a command that judges. The topic exit-status has the details.
const exitStatus = `

EXIT STATUS: 0 valid, 1 invalid, 2 unknown, 3 vacuous, 254 wrong usage, 255 torture failed`

// verdictError is the error of a command whose verdict is not valid. It sets the exit code,
// and is not printed, since the command has printed the verdict.
type verdictError checker.Verdict

func (e verdictError) Error() string { return checker.Verdict(e).String() }

// errorOf returns the verdictError of a command with verdict v, or nil if v is valid.
func errorOf(v checker.Verdict) error {
	if v == checker.Valid {
		return nil
	}
	return verdictError(v)
}

// failure is an error of torture or its surroundings, such as a full disk. The command
// exits with exitFailed. Other errors are the user's, such as a wrong flag.
type failure struct{ error }

func (f failure) Unwrap() error { return f.error }

// failed returns err as a failure, or nil if err is nil.
func failed(err error) error {
	if err == nil {
		return nil
	}
	return failure{err}
}

// secrets returns the secrets of the command line, of the environment, and of the user's system.
func (a *app) secrets() *secret.Set {
	if a.ofSettings != nil {
		return a.ofSettings
	}
	return realsystem.Secrets(nil, a.args)
}

// masked returns the error of a command without secrets in its message. An error may quote any input.
func (a *app) masked(err error) error {
	if err == nil {
		return nil
	}
	return a.secrets().Error(err)
}

// exitCode returns the exit code for the error of a command, and prints the error unless it
// is a verdictError.
func exitCode(err error, stderr io.Writer) int {
	var v verdictError
	var f failure
	switch {
	case err == nil:
		return exitValid
	case errors.As(err, &f):
		printError(stderr, "torture failed: ", err)
		return exitFailed
	case errors.As(err, &v):
		return [...]int{checker.Unknown: exitUnknown, checker.Valid: exitValid, checker.Invalid: exitInvalid, checker.Vacuous: exitVacuous}[v]
	default:
		printError(stderr, "torture: ", err)
		return exitUsage
	}
}

// remedy returns advice on an error that comes from a limit of this machine, such as a
// full disk. For other errors it returns nil.
func remedy(err error) error {
	const room = "free some space there, or write elsewhere (runs: --store)"
	for _, r := range []struct {
		lack error
		todo string
	}{
		{syscall.ENOSPC, room},
		{syscall.EDQUOT, room},
		{syscall.EFBIG, "raise the limit of a file's size (ulimit -f)"},
		{syscall.EROFS, "the file system is read-only, perhaps after a disk error (see dmesg): repair it, or write elsewhere (runs: --store)"},
		{syscall.EMFILE, "raise the limit of open files (ulimit -n), or use fewer --nodes, --clients or --workers"},
		{syscall.ENFILE, "the whole system has too many open files: end some programs, or raise fs.file-max"},
		{syscall.ENOMEM, "end other programs, or raise the memory limits (ulimit -a)"},
	} {
		if errors.Is(err, r.lack) {
			return errors.New(r.todo)
		}
	}
	return nil
}

// errorLinesMax is the largest number of lines that printError prints.
const errorLinesMax = 50

// printError prints err after prefix, and its remedy if there is one. Further lines are
// indented by the width of prefix.
func printError(w io.Writer, prefix string, err error) {
	w = fitted(w)
	n := 0
	for line := range strings.Lines(errors.Join(err, remedy(err)).Error()) {
		if line = strings.TrimRight(line, " \r\n"); line == "" {
			continue
		}
		if n++; n <= errorLinesMax {
			fmt.Fprintln(w, prefix+report.Plain(line, 2000))
			prefix = strings.Repeat(" ", len(prefix))
		}
	}
	if n > errorLinesMax {
		fmt.Fprintf(w, "%s… and %d more\n", prefix, n-errorLinesMax)
	}
}
