//go:build unix

package relay

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/system/program"
)

var (
	endpoint = system.Endpoint{Node: "n2", Address: "beta:80", Nodes: map[string]string{"n2": "beta:80"}, Workload: "register"}
	readOp   = histories.Op{F: "read", Key: json.RawMessage(`"k"`), Process: 3, Final: true, Node: "n2"}
	requests = []system.Request{{F: "read", Results: []json.RawMessage{json.RawMessage(`7`)}, Validate: func(_, result json.RawMessage) error {
		if string(result) == "13" {
			return errors.New("unlucky")
		}
		return nil
	}}}
)

// A rig is a Relay whose server runs in this process.
type rig struct {
	*Relay
	end  func() (logged string) // ends the server
	lost chan error
}

type logTo struct{ *strings.Builder }

func (logTo) Close() error { return nil }

func newRig(t *testing.T) rig {
	t.Chdir(t.TempDir())
	stdin, toStdin := io.Pipe()
	stdout, toStdout := io.Pipe()
	stderr, toStderr := io.Pipe()
	var running sync.WaitGroup
	var logged strings.Builder
	running.Go(func() {
		if err := errors.Join(Serve(stdin, toStdout, toStderr), toStdout.Close(), toStderr.Close()); err != nil {
			t.Error(err)
		}
	})
	running.Go(func() { CopyLogs(stderr, func(string) (io.WriteCloser, error) { return logTo{&logged}, nil }) })
	r := rig{lost: make(chan error, 10), end: func() string {
		toStdin.Close()
		running.Wait()
		return logged.String()
	}}
	r.Relay = New(toStdin, stdout, func(err error) { r.lost <- err })
	t.Cleanup(func() { r.end() })
	return r
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestOutcomesAreThoseOfALocalProgram(t *testing.T) {
	r := newRig(t)
	const greeting = `read -r hello; echo {}; read -r line; `
	scripts := []string{`./absent`, greeting + `exit 3`, greeting + `sleep 600`}
	for _, answer := range []string{`"ok","value":7`, `"ok","value":"7"`, `"ok","value":13`, `"fail","error":"not-leader"`, `"info","error":"reset"`} {
		scripts = append(scripts, greeting+`echo '{"type":`+answer+`}'; read -r line`)
	}
	for _, script := range scripts {
		outcome := func(connect system.Connect) string {
			c, err := connect(t.Context(), endpoint)
			var result any
			if err == nil {
				defer c.Close()
				timeout := time.Minute
				if strings.Contains(script, "sleep") {
					timeout = 0
				}
				ctx, cancel := context.WithTimeout(t.Context(), timeout)
				defer cancel()
				result, err = c.Do(ctx, readOp)
			}
			done, _ := system.Complete(readOp, result, err)
			return string(histories.Encode([]any{done.Type.String(), done.Value, done.Error, errors.Is(err, system.ErrSilent)}))
		}
		if got, want := outcome(r.Connect(script, requests)), outcome(program.Connect(system.Program{Command: script}, requests, nil)); got != want {
			t.Errorf("%s: got %s, want %s", script, got, want)
		}
	}
}

func TestRequestsAndLog(t *testing.T) {
	r := newRig(t)
	c, err := r.Connect(`while read -r line; do echo "$line" >&2; echo '{"setup":true,"type":"ok","value":7}'; done`, requests)(t.Context(), endpoint)
	must(t, err)
	must(t, c.(system.SetupClient).Setup(t.Context(), 5))
	_, err = c.Do(t.Context(), readOp)
	must(t, errors.Join(err, c.Close()))
	logged := r.end()
	for _, want := range []string{`"nodes":{"n2":"beta:80"}`, `"first-key":5`, `"key":"k","value":null,"process":3`, `"final":true`} {
		if !strings.Contains(logged, want) {
			t.Errorf("no %s in\n%s", want, logged)
		}
	}
	if _, err := c.Do(t.Context(), readOp); err != system.ErrSilent || len(r.lost) != 1 {
		t.Errorf("without a server: %v, and %d reports of its loss", err, len(r.lost))
	}
}

// The program's child holds a FIFO, which ends when the child does.
func TestCloseKillsAProgramThatHangs(t *testing.T) {
	r := newRig(t)
	must(t, syscall.Mkfifo("fifo", 0o600))
	c, err := r.Connect(`trap "" TERM HUP; read -r l; echo {}; read -r l; (echo; sleep 600) > fifo & wait`, requests)(t.Context(), endpoint)
	must(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	abandoned := make(chan error)
	go func() {
		_, err := c.Do(ctx, readOp)
		abandoned <- err
	}()
	fifo, err := os.Open("fifo")
	must(t, err)
	defer fifo.Close()
	must(t, fifo.SetDeadline(time.Now().Add(time.Minute)))
	_, err = bufio.NewReader(fifo).ReadByte()
	must(t, err)
	other, err := r.Connect(`read -r l; echo {}; read -r l`, requests)(t.Context(), endpoint) // a hanging call blocks no other
	must(t, err)
	cancel()
	if err := <-abandoned; err != system.ErrSilent {
		t.Errorf("the abandoned call returns %v", err)
	}
	must(t, errors.Join(c.Close(), other.Close()))
	if _, err := io.ReadAll(fifo); err != nil || len(r.lost) > 0 {
		t.Errorf("the child still runs: %v", err)
	}
}
