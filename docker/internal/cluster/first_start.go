package cluster

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/torture-harness/torture/docker/internal/parallel"
	"github.com/torture-harness/torture/internal/histories/crashpoint"
	"github.com/torture-harness/torture/nemesis"
)

// RepeatsFirstStart reports whether faults may erase all nodes before the clients' first operation.
func (cl *Cluster) RepeatsFirstStart() bool {
	return slices.ContainsFunc(cl.Config.Triggers, func(t nemesis.Trigger) bool { return t.During == crashpoint.FirstStart })
}

// Serving returns the number of nodes that serve a client now.
func (cl *Cluster) Serving(ctx context.Context) int { return cl.clients.Serving(ctx) }

// RestartClients waits until the erased nodes are ready, sets the system up again, and waits until that many nodes serve.
// The setup follows even if a node is not ready, so that the other nodes can serve the load.
func (cl *Cluster) RestartClients(ctx context.Context, nodes int) error {
	var unready sync.Map // has the names of such nodes
	probed := parallel.Each(cl.Foreigners(), func(m *ForeignNode) error {
		if m.Node.Ready == nil {
			return nil
		}
		err := m.awaitProbe(ctx, "ready", *m.Node.Ready)
		if err != nil {
			unready.Store(m.Name, true)
		}
		return err
	})
	return errors.Join(probed, cl.clients.Restart(ctx, nodes, func(node string) bool {
		_, is := unready.Load(node)
		return is
	}))
}

// printStats is a script that prints /proc/PID/stat of each process. It needs nothing but a shell.
const printStats = `for p in /proc/[0-9]*; do read -r l < "$p/stat" && echo "$l"; done; true`

// printScripts is a script that prints those of its arguments that name shell scripts, without their comments.
const printScripts = `for w; do f=$(command -v "$w") && [ -f "$f" ] || f=$w; [ -f "$f" ] && read -r l < "$f" || continue
case "$l $f" in '#!'*sh\ *|*.sh) while read -r l || [ "$l" ]; do case $l in '#'*) ;; *) printf '%s\n' "$l";; esac; done < "$f";; esac; done; true`

// RanHelpers reports whether a process of the node has waited for the end of another one, as a script does
// for its commands. It also reports true if the container's command, or a script that it names, has a redirection to
// a file, which a shell writes without another process. A node without a shell has run no script.
func (m *ForeignNode) RanHelpers(ctx context.Context) (bool, error) {
	inspected, err := m.cl.Engine.ContainerInspect(ctx, m.NodeID)
	if err != nil {
		return false, err
	}
	command := append([]string{inspected.Path}, inspected.Args...) // it includes the image's entry point
	if redirectsToFile(command) {
		return true, nil
	}
	_, stats, err := m.cl.Commands.execute(ctx, m.NodeID, m.enter, []string{"/bin/sh", "-c", printStats})
	if exit := (exitError{}); errors.As(err, &exit) && exit.notFound() {
		return false, nil
	}
	if err != nil || reapedChild(stats) {
		return err == nil, err
	}
	_, scripts, err := m.cl.Commands.execute(ctx, m.NodeID, m.enter, scriptsOf(command))
	return hasRedirection(scripts), err
}

// scriptsOf returns a command that prints the shell scripts that the words of command name.
func scriptsOf(command []string) []string {
	return append([]string{"/bin/sh", "-c", printScripts, "sh"}, strings.Fields(strings.Join(command, " "))...)
}

// outputRedirection matches a redirection of output. Its group is empty unless the output goes to a descriptor or a device.
var outputRedirection = regexp.MustCompile(`>+(&[0-9-]|\s*/dev/(?:null|stdout|stderr)\b)?`)

// scriptOption matches the option before a shell's script, such as -c or -ec.
var scriptOption = regexp.MustCompile(`^-[a-z]*c[a-z]*$`)

// redirectsToFile reports whether the command has a script that may redirect output to a file.
func redirectsToFile(command []string) bool {
	i := slices.IndexFunc(command, scriptOption.MatchString)
	return i >= 0 && hasRedirection(strings.Join(command[i+1:], " "))
}

// hasRedirection reports whether a script may redirect output to a file.
func hasRedirection(script string) bool {
	return slices.ContainsFunc(outputRedirection.FindAllStringSubmatch(script, -1), func(match []string) bool { return match[1] == "" })
}

// reapedChild reports whether one of the lines of /proc/PID/stat counts page faults of ended children. That
// count survives an exec. Commands of the engine, such as probes, have no parent in the container, and are ignored.
func reapedChild(stats string) bool {
	const ppid, cminflt = 1, 8 // among the fields after the program's name
	for line := range strings.Lines(stats) {
		f := strings.Fields(line[strings.LastIndex(line, ")")+1:])
		if len(f) > cminflt && f[cminflt] != "0" && (f[ppid] != "0" || strings.HasPrefix(line, "1 ")) {
			return true
		}
	}
	return false
}
