package filecheck

import (
	"context"
	"io"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/run/ownwork"
)

// readForProgram reads a file for the program that --judge names. failed gets that program's error.
func (judge *Judge) readForProgram(path string, stdin io.Reader, f Options, failed *error) (j job, err error) {
	j.checker = checker.Func(func(ctx context.Context, h histories.History) (r checker.Result) {
		if *failed == nil {
			r, *failed = ownwork.Judge(ctx, *f.Program, h, "")
		}
		return r
	})
	j.history, j.info, err = judge.readRenamed(path, stdin, f)
	return j, err
}

// ProgramError is the failure of Options.Program.
type ProgramError struct{ error }

func (e ProgramError) Unwrap() error { return e.error }
