package proc

import (
	"io"
	"os"
	"os/exec"
)

// envLifeline is set for a child whose stdin is a pipe that only its parent holds open. The operating system
// closes the pipe when the parent ends, even by SIGKILL. The child may have its own process group.
const envLifeline = "TORTURE_LIFELINE"

// tie lets the process of cmd notice the end of this one; see AfterParent. cmd.Wait closes the pipe.
func tie(cmd *exec.Cmd) error {
	cmd.Env = append(cmd.Environ(), envLifeline+"=1")
	_, err := cmd.StdinPipe()
	return err
}

// AfterParent calls f in a new goroutine when the process that has started this one by Decode has ended.
// It does nothing in any other process.
func AfterParent(f func()) {
	if os.Getenv(envLifeline) == "" {
		return
	}
	os.Unsetenv(envLifeline) // a client program may start torture with another stdin
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin) // an error is an end too
		f()
	}()
}
