package program

import (
	"bufio"
	"io"
	"os/exec"
	"sync"
	"time"

	"github.com/torture-harness/torture/system"
)

const (
	lineMax = 16 << 20
	// linger is the time for which the children of an ended program may hold its pipes.
	linger = 250 * time.Millisecond
)

// process is a running program.
type process struct {
	cmd     *exec.Cmd
	stdin   io.Writer
	lines   chan []byte // of stdout; closed at its end
	readErr error       // why lines was closed
	// stop kills the program with its children, and closes its log. It returns the first
	// line that nobody has received, or nil.
	stop func() []byte
}

func start(program system.Program, stderr *log) (*process, error) {
	cmd := shell(program.Command)
	stdout, w := io.Pipe()
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = program.Dir, w, stderr, linger
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	kill, err := startGroup(cmd)
	if err != nil {
		stdin.Close()
		return nil, err
	}
	p := &process{cmd: cmd, stdin: stdin, lines: make(chan []byte, 2)}
	var running sync.WaitGroup
	running.Go(func() { p.read(stdout) })
	running.Go(func() {
		cmd.Wait() // cmd.ProcessState has the result
		w.Close()
	})
	p.stop = sync.OnceValue(func() []byte {
		kill()
		cmd.Process.Kill() // it may have left its group
		left := <-p.lines
		stdout.Close()
		for range p.lines {
		}
		running.Wait()
		stderr.close()
		return left
	})
	return p, nil
}

func (p *process) read(stdout io.Reader) {
	defer close(p.lines)
	s := bufio.NewScanner(stdout)
	s.Buffer(nil, lineMax)
	for s.Scan() {
		p.lines <- append([]byte{}, s.Bytes()...)
	}
	p.readErr = s.Err()
}
