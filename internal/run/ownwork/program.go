// Package ownwork runs the programs of a user's own workload: a generator, which supplies operations,
// and a judge, which reads the history. docs/reference/clients.md#your-own-workload has their protocols. A mistake of
// either program is an error, and never a verdict.
package ownwork

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/runfile"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/system/child"
	"github.com/torture-harness/torture/system"
)

const (
	// stderrMax is the number of bytes of a program's stderr that a run keeps.
	stderrMax = 1 << 20
	adviceLog = "Print only JSON to stdout, one value a line, and log to stderr"
)

// A program is the process of a generator or a judge.
type program struct {
	*child.Process
	role, command string
	log           child.Log
}

// start starts p. Its stderr goes to the file ROLE.log in dir, unless dir is "".
func start(role string, p system.Program, dir store.Dir) (_ *program, err error) {
	started := &program{role: role, command: p.Command}
	launch, logName := child.Start, runfile.GeneratorLog
	if role == kinds.Judge {
		launch, logName = child.StartWatched, runfile.JudgeLog
	}
	if dir != "" {
		started.log.File = &logFile{dir: dir, name: logName}
	}
	if started.Process, err = launch(p, &started.log); err != nil {
		return nil, fmt.Errorf("the %s %q cannot start in directory %q: %w", role, p.Command, p.Dir, err)
	}
	return started, nil
}

// broken ends the process, and returns an error that quotes the request, the line and the end of
// stderr. what continues a sentence about the program.
func (p *program) broken(what string, request, line []byte) error {
	p.Stop()
	return fmt.Errorf("the %s %q %s%s", p.role, p.command, what, p.log.Quote(request, line))
}

// ended returns how the program has ended after the end of its output, to continue a sentence.
func (p *program) ended(before string) string {
	if p.Stop(); p.Overlong() {
		return fmt.Sprintf("printed a line of more than %d MiB", child.LineMax>>20)
	}
	return fmt.Sprintf("ended %s (%v)", before, p.State())
}

// decode reads one JSON value from line. A member that v lacks is an error, since it would have no
// effect. The text of an error continues a sentence about the program.
func decode(line []byte, v any, want string) error {
	line = bytes.TrimPrefix(line, []byte("\ufeff"))
	if !json.Valid(line) {
		return errors.New("printed a line that is not JSON. " + adviceLog)
	}
	d := json.NewDecoder(bytes.NewReader(line))
	d.DisallowUnknownFields()
	err := d.Decode(v)
	var wrong *json.UnmarshalTypeError
	switch {
	case err == nil:
		return nil
	case !errors.As(err, &wrong):
		return fmt.Errorf("printed a line with the %s. Print %s", strings.TrimPrefix(err.Error(), "json: "), want)
	case wrong.Field != "":
		return fmt.Errorf("printed a line whose %q has the wrong JSON type. Print %s", wrong.Field, want)
	}
	return fmt.Errorf("printed a line of the wrong JSON type. Print %s", want)
}

// A logFile saves the start of a program's stderr when it is closed, unless that is empty.
type logFile struct {
	dir  store.Dir
	name string
	text []byte
}

func (f *logFile) Write(b []byte) (int, error) {
	f.text = append(f.text, b[:min(len(b), stderrMax-len(f.text))]...)
	return len(b), nil
}

func (f *logFile) Close() error {
	if len(f.text) == 0 {
		return nil
	}
	return f.dir.SaveFile(f.name, f.text)
}
