package hunt

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
)

// A hunt that is to use all cores has its simulations in processes of their own:
// the simulator has one run at a time in a process, and a seed that panics or
// never ends takes only its worker with it. Worker and hunt speak JSON lines: a
// request, then what it came to.

// Serve does the requests of a Process at the other end of in and out, with w. It returns
// when the other process closes in, or after a seed whose node is stuck. A request in
// progress is abandoned: the process should end.
func Serve(ctx context.Context, in io.Reader, out io.Writer, w Worker) error {
	requests, over := make(chan Request), make(chan error, 2)
	go func() {
		for d := json.NewDecoder(in); ; {
			var request Request
			if err := d.Decode(&request); err != nil {
				if errors.Is(err, io.EOF) {
					err = nil
				}
				over <- err
				return
			}
			requests <- request
		}
	}()
	go func() {
		answers := json.NewEncoder(out)
		for request := range requests {
			res, err := w.Simulate(ctx, request)
			if err == nil {
				err = answers.Encode(res)
			}
			if err != nil || res.Stuck {
				over <- err
				return
			}
		}
	}()
	return <-over
}

// process is a worker in another process.
type process struct {
	cmd *exec.Cmd
	in  io.WriteCloser
	out *bufio.Reader
}

// Process starts a worker. cmd is a program that calls Serve with its standard input and
// output. If the context of a simulation ends, the process is killed.
func Process(cmd *exec.Cmd) (Worker, error) {
	w := &process{cmd: cmd}
	var err error
	if w.in, err = cmd.StdinPipe(); err != nil {
		return nil, err
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	w.out = bufio.NewReaderSize(out, 1<<20)
	return w, cmd.Start()
}

func (w *process) Simulate(ctx context.Context, request Request) (Seed, error) {
	stop := context.AfterFunc(ctx, func() { _ = w.cmd.Process.Kill() })
	defer stop()
	var res Seed
	if err := json.NewEncoder(w.in).Encode(request); err != nil {
		return res, w.died(ctx, err)
	}
	line, err := w.out.ReadBytes('\n')
	if err != nil {
		return res, w.died(ctx, err)
	}
	if err := json.Unmarshal(line, &res); err != nil {
		return res, fmt.Errorf("invalid reply of a worker process: %.100q: %w", line, err)
	}
	return res, nil
}

func (w *process) died(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if werr := w.cmd.Wait(); werr != nil {
		err = werr // says how
	}
	if err.Error() == "signal: killed" {
		return fmt.Errorf("the worker process died (%w), perhaps for lack of memory. Lower --workers or --time-limit to use less", err)
	}
	return fmt.Errorf("the worker process died (%w). Its output above may give the reason", err)
}

func (w *process) Close() {
	_ = w.in.Close()
	_ = w.cmd.Wait()
}
