// Package child runs a program of the user that reads and prints lines. Except with Once, neither
// the program nor its children outlive torture.
package child

import (
	"bufio"
	"errors"
	"io"
	"os"
	"os/exec"
	"sync"
	"time"

	"github.com/torture-harness/torture/system"
)

const (
	// LineMax is the length of the longest line that a program may print, in bytes.
	LineMax = 16 << 20
	// linger is the time for which the children of an ended program may hold its pipes.
	linger = 250 * time.Millisecond
)

// Process is a running program.
type Process struct {
	Stdin io.WriteCloser
	Lines <-chan []byte // of stdout; closed when the program has ended, or a line is too long
	// Stop kills the program with its children, and closes its log. It returns the first
	// line that nobody has received, or nil.
	Stop func() []byte
	// Unread is the other end of Stdin. After Stop, it has the input that the program has not read.
	Unread io.ReadCloser

	cmd     *exec.Cmd
	readErr error // why Lines was closed
}

// Start runs the command of program in a shell.
func Start(program system.Program, stderr *Log) (*Process, error) {
	cmd := shell(program.Command)
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	return start(cmd, program.Dir, stdin, stderr)
}

// StartWatched is like Start, but sets Unread. The caller must close both Stdin and Unread.
func StartWatched(program system.Program, stderr *Log) (*Process, error) {
	cmd := shell(program.Command)
	cmd.Dir = program.Dir
	return StartCommand(cmd, stderr)
}

// StartCommand is StartWatched without a shell.
func StartCommand(cmd *exec.Cmd, stderr *Log) (*Process, error) {
	r, w, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	cmd.Stdin = r
	p, err := start(cmd, cmd.Dir, w, stderr)
	if err != nil {
		r.Close()
		return nil, err
	}
	p.Unread = r
	return p, nil
}

// start starts cmd, whose input is written to stdin. After an error, stdin is closed.
func start(cmd *exec.Cmd, dir string, stdin io.WriteCloser, stderr *Log) (*Process, error) {
	stdout, w := io.Pipe()
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = dir, w, stderr, linger
	kill, err := startGroup(cmd)
	if err != nil {
		stdin.Close()
		return nil, err
	}
	lines := make(chan []byte, 2)
	p := &Process{cmd: cmd, Stdin: stdin, Lines: lines}
	var running sync.WaitGroup
	running.Go(func() { p.read(stdout, lines) })
	running.Go(func() {
		cmd.Wait() // cmd.ProcessState has the result
		w.Close()
	})
	p.Stop = sync.OnceValue(func() []byte {
		kill()
		cmd.Process.Kill() // it may have left its group
		left := <-lines
		stdout.Close()
		for range lines {
		}
		running.Wait()
		stderr.Close()
		return left
	})
	return p, nil
}

func (p *Process) read(stdout io.Reader, lines chan<- []byte) {
	defer close(lines)
	s := bufio.NewScanner(stdout)
	s.Buffer(nil, LineMax)
	for s.Scan() {
		lines <- append([]byte{}, s.Bytes()...)
	}
	p.readErr = s.Err()
}

// Pid returns the id of the program's first process.
func (p *Process) Pid() int { return p.cmd.Process.Pid }

// Overlong reports whether the program has printed a line of more than LineMax. Stop must have returned.
func (p *Process) Overlong() bool { return errors.Is(p.readErr, bufio.ErrTooLong) }

// State returns how the program has ended. Stop must have returned.
func (p *Process) State() *os.ProcessState { return p.cmd.ProcessState }
