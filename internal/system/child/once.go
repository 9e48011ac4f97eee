package child

import (
	"context"
	"io"
	"os"

	"github.com/torture-harness/torture/internal/base/proc"
)

// An Exit is the end of a command that Once has started.
type Exit struct {
	Code   int    `json:"exit-code"` // -1 if a signal has ended the command
	Output string `json:"output"`    // the end of stdout and stderr
}

// Once runs a shell command without input, and returns its exit, or nil if it has not started. If ctx ends first,
// Once kills the command with its children, and returns the cause. An exit code other than 0 is an error too.
// started gets the id of the command's process group, while the command runs.
//
// Unlike with Start, the command and its children may outlive torture, as a server that it restarts must. So their
// output goes to a file, where a pipe would break. The terminal's signals do not reach them.
func Once(ctx context.Context, command string, started func(group int)) (*Exit, error) {
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	output, err := os.CreateTemp("", "torture-output-")
	if err != nil {
		return nil, err
	}
	if os.Remove(output.Name()) != nil { // Windows removes no open file
		defer os.Remove(output.Name())
	}
	defer output.Close()
	cmd := shell(command)
	cmd.Stdout, cmd.Stderr = output, output
	proc.OwnGroup(cmd)
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	stop := context.AfterFunc(ctx, func() { _ = proc.KillGroup(cmd.Process) }) // it may just have ended
	started(cmd.Process.Pid)
	if err = cmd.Wait(); !stop() && err != nil {
		err = context.Cause(ctx)
	}
	return &Exit{cmd.ProcessState.ExitCode(), tailOf(output)}, err
}

// tailOf returns the last bytes of f. An ellipsis marks a cut, so that the rest of a secret there is masked.
func tailOf(f *os.File) string {
	info, err := f.Stat()
	if err != nil {
		return ""
	}
	from := max(0, info.Size()-tailBytes)
	tail, _ := io.ReadAll(io.NewSectionReader(f, from, tailBytes)) // a part is better than none
	if from > 0 {
		return "…" + string(tail)
	}
	return string(tail)
}
