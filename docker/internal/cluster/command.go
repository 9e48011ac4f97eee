package cluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/docker/docker/api/types"
	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/pkg/stdcopy"

	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/ansi"
	"github.com/torture-harness/torture/system"
)

const (
	// outputMax limits the output of a command that is kept.
	outputMax = 1 << 20
	// quotedMax limits the part of that output in an error.
	quotedMax = 400
	// attemptVariable marks the processes of one attempt, so that endAttempt finds them.
	attemptVariable = "TORTURE_ATTEMPT"
	// endAttempt is a script that kills the processes whose environment contains $1. The engine cannot
	// end a command. The script needs nothing but a shell, whose read skips the NULs between variables.
	endAttempt = `for p in /proc/[0-9]*; do
	while IFS= read -r l || [ -n "$l" ]; do case $l in *"$1"*) kill -9 "${p#/proc/}";; esac; done < "$p/environ"
done`
)

// An Unsent is the error of a command that torture did not start.
type Unsent string

func (e Unsent) Error() string { return histories.NotSent + ": " + string(e) }

// An Unusable is the error of a command that no further attempt can help.
type Unusable string

func (e Unusable) Error() string { return string(e) }

// An exitError is the error of a command that has ended with another code than 0.
type exitError struct {
	code   int
	output string // the end of both streams
}

func (e exitError) Error() string { return fmt.Sprintf("exit code %d: %q", e.code, e.output) }

// notFound reports whether the shell or the engine may have failed to start the program.
func (e exitError) notFound() bool {
	says := func(text string) bool { return strings.Contains(strings.ToLower(e.output), text) }
	return e.code == 127 || e.code == 126 && slices.ContainsFunc([]string{"no such file", "not found", "permission denied"}, says)
}

// Ineffective reports whether a command that returned err has certainly had no effect.
func Ineffective(err error) bool {
	return errors.As(err, new(Unsent)) || errors.As(err, new(Unusable)) || errors.As(err, new(system.NoEffect)) || errors.Is(err, system.ErrNoEffect)
}

// Commands has the state of the commands that torture runs in the containers of a foreign system.
type Commands struct {
	cl       *Cluster
	attempts atomic.Int64
	// overdue has the engine's ID of a command that has outlived its time limit, by series. A series
	// consists of the commands that must not overlap, such as those of one fault.
	overdue sync.Map
	said    sync.Map // topics about which the user was told
}

// SayOnce tells the user text, unless the topic has had a message.
func (cm *Commands) SayOnce(topic, text string) {
	if _, said := cm.said.LoadOrStore(topic, true); !said {
		cm.cl.Config.Say(text)
	}
}

// Lingers reports whether a command of the series may still run, although its time is up.
func (cm *Commands) Lingers(ctx context.Context, series string) bool {
	id, ok := cm.overdue.Load(series)
	if !ok {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, CallTimeout)
	defer cancel()
	// The engine forgets the commands of a container that has ended.
	if state, err := cm.cl.Engine.ContainerExecInspect(ctx, id.(string)); state.Running || err != nil && ctx.Err() != nil {
		return true
	}
	cm.overdue.Delete(series)
	return false
}

// Perform makes one attempt of c at the node, and returns its standard output. name stands for c in
// messages, and target is the node that c is about.
// No command starts in a node that is down or paused. A later pause freezes the command, and a crash ends it.
func (m *ForeignNode) Perform(ctx context.Context, name string, c system.Command, target, series string) (string, error) {
	switch state := m.State(); {
	case state == Paused:
		return "", Unsent(m.Name + " is paused")
	case state != Running:
		return "", Unsent(m.Name + " is down")
	case m.cl.Commands.Lingers(ctx, series):
		return "", Unsent("an earlier attempt still runs")
	}
	limited, cancel := context.WithTimeout(ctx, c.TimeLimit())
	defer cancel()
	if c.Op != "" {
		return m.cl.clients.Administer(limited, histories.Op{Node: m.Name, F: c.Op, Value: histories.Encode(target)})
	}
	life := m.Life()
	mark := attemptVariable + "=" + strconv.FormatInt(m.cl.Commands.attempts.Add(1), 10) + "."
	words := slices.Clone(c.Exec)
	for i, word := range words {
		words[i] = strings.NewReplacer("$TORTURE_TARGET", target, "${TORTURE_TARGET}", target).Replace(word)
	}
	id, output, err := m.cl.Commands.execute(limited, m.NodeID, m.enter, words, "TORTURE_TARGET="+target, mark)
	var exit exitError
	switch {
	case errors.As(err, &exit) && exit.notFound() && m.runs(ctx) == nil && m.Life() == life:
		advice := "Check its path in the image"
		if words[0] == "/bin/sh" && strings.Contains(exit.output, "OCI runtime") {
			advice = "The image has no shell: write the command as a list"
		}
		err = Unusable(fmt.Sprintf("the command %s cannot be started in %s: %v. %s", name, m.Name, exit, advice))
		m.cl.Commands.SayOnce(name, err.Error())
	case err != nil && id != "" && !errors.As(err, &exit):
		m.cl.Commands.overdue.Store(series, id)
		if limited.Err() != nil {
			err = fmt.Errorf("timeout: the command has not ended within %v: %w", c.TimeLimit(), err)
		}
		ending, cancel := context.WithTimeout(ctx, CallTimeout)
		defer cancel()
		_, _, _ = m.cl.Commands.execute(ending, m.NodeID, m.enter, []string{"/bin/sh", "-c", endAttempt, "sh", mark}) // Lingers tells the result
	}
	return output, err
}

// A starter starts the command that the engine has created with this ID, and returns the connection to its output.
type starter func(ctx context.Context, id string) (types.HijackedResponse, error)

// execute runs a program in a container until it or ctx ends. id is "" if it was not started.
func (cm *Commands) execute(ctx context.Context, containerID string, start starter, words []string, env ...string) (id, stdout string, err error) {
	cli := cm.cl.Engine
	created, err := cli.ContainerExecCreate(ctx, containerID, container.ExecOptions{Cmd: words, Env: env, AttachStdout: true, AttachStderr: true})
	if err != nil {
		return "", "", Unsent(err.Error())
	}
	conn, err := start(ctx, created.ID)
	if errors.As(err, new(Unsent)) {
		return "", "", err
	} else if err != nil {
		return created.ID, "", err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, conn.Close)()
	var out, both bytes.Buffer
	_, _ = stdcopy.StdCopy(io.MultiWriter(&out, &both), &both, io.LimitReader(conn.Reader, outputMax)) // the exit code counts
	_, _ = io.Copy(io.Discard, conn.Reader)
	for {
		switch state, err := cli.ContainerExecInspect(ctx, created.ID); {
		case ctx.Err() != nil:
			return created.ID, "", fmt.Errorf("its output so far is %q", OutputTail(both.String()))
		case err != nil:
			return created.ID, "", err
		case state.Running: // it has closed its output
			time.Sleep(AskEvery)
		case state.ExitCode != 0:
			return created.ID, "", exitError{state.ExitCode, OutputTail(both.String())}
		default:
			return created.ID, out.String(), nil
		}
	}
}

// exec runs a command in the container with that ID, and returns an error unless it exits with 0.
func (cm *Commands) exec(ctx context.Context, id string, command []string) error {
	ctx, cancel := context.WithTimeout(ctx, engine.Timeout)
	defer cancel()
	attach := func(ctx context.Context, id string) (types.HijackedResponse, error) {
		return cm.cl.Engine.ContainerExecAttach(ctx, id, container.ExecAttachOptions{})
	}
	_, _, err := cm.execute(ctx, id, attach, command)
	var exit exitError
	switch {
	case errors.As(err, &exit):
		return fmt.Errorf("%q exits with %d: %q", command, exit.code, exit.output)
	case err != nil && ctx.Err() != nil:
		return fmt.Errorf("%q does not end: %w", command, err)
	case err != nil:
		return fmt.Errorf("run %q: %w", command, err)
	}
	return nil
}

// OutputTail returns the part of a command's output that an error quotes.
func OutputTail(output string) string {
	output = string(bytes.TrimSpace(ansi.Strip([]byte(output))))
	if len(output) > quotedMax {
		output = "…" + output[len(output)-quotedMax:]
	}
	return strings.ToValidUTF8(output, "?")
}
