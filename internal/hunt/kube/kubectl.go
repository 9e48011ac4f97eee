// Package kube runs the shards of a hunt as an indexed Job of Kubernetes, and collects their results.
// It drives the user's kubectl, so it logs in as that does, and adds no client to the executable.
package kube

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"
)

// minorVersionMin is the first version of Kubernetes 1 with sidecars and a limit of retries for each index.
const minorVersionMin = 29

// requestTimeout limits a call of kubectl. For a transfer, it limits the time without progress.
const requestTimeout = 30 * time.Second

// A Cluster is a namespace in one context of the user's kubeconfig. It stays the same if the user switches
// to another context during a hunt.
type Cluster struct {
	context, namespace string
	serverArch         string
}

// Connect returns the cluster and the namespace that kubectl uses now.
func Connect(ctx context.Context) (*Cluster, error) {
	if _, err := exec.LookPath("kubectl"); err != nil {
		return nil, fmt.Errorf("%w. Install kubectl, and choose a cluster with kubectl config use-context", err)
	}
	c := new(Cluster)
	var config struct {
		Contexts []struct {
			Name    string
			Context struct{ Namespace string }
		}
	}
	// Inside of a pod, kubectl has no context and needs none.
	if c.get(ctx, &config, "config", "view", "--minify") == nil && len(config.Contexts) == 1 {
		c.context, c.namespace = config.Contexts[0].Name, cmp.Or(config.Contexts[0].Context.Namespace, "default")
	}
	var version struct {
		ServerVersion struct{ Major, Minor, GitVersion, Platform string }
	}
	if err := c.get(ctx, &version, "version"); err != nil {
		return nil, fmt.Errorf("no Kubernetes answers: %w. Choose a cluster with KUBECONFIG or kubectl config use-context", err)
	}
	server := version.ServerVersion
	if minor, err := strconv.Atoi(strings.TrimSuffix(server.Minor, "+")); err == nil && server.Major == "1" && minor < minorVersionMin {
		return nil, fmt.Errorf("%s has Kubernetes %s: want 1.%d or later", c, server.GitVersion, minorVersionMin)
	}
	_, c.serverArch, _ = strings.Cut(server.Platform, "/")
	return c, nil
}

// String returns a phrase such as "namespace team of prod".
func (c *Cluster) String() string {
	if c.context == "" {
		return "the present namespace"
	}
	return fmt.Sprintf("namespace %s of %s", c.namespace, c.context)
}

// Arch returns an architecture that nodes of the cluster have. It prefers that of this machine. If the
// user may not list the nodes, it returns that of the API server.
func (c *Cluster) Arch(ctx context.Context) string {
	out, _ := c.output(ctx, nil, "get", "nodes", "--output", "jsonpath={.items[*].status.nodeInfo.architecture}")
	all := strings.Fields(string(out))
	if slices.Contains(all, runtime.GOARCH) {
		return runtime.GOARCH
	}
	return cmp.Or(append(all, c.serverArch, runtime.GOARCH)...)
}

// Authorize returns an error that names each permission for a hunt that the user lacks.
func (c *Cluster) Authorize(ctx context.Context) error {
	return c.authorize(ctx, "create jobs", "list jobs", "delete jobs", "list pods", "create pods --subresource=exec")
}

// AuthorizeSecret is like Authorize for the further permissions of a hunt with a Secret.
func (c *Cluster) AuthorizeSecret(ctx context.Context) error {
	return c.authorize(ctx, "create secrets", "delete secrets")
}

func (c *Cluster) authorize(ctx context.Context, needs ...string) error {
	var lacking []string
	for _, need := range needs {
		// If the server cannot tell, a later request shows it.
		if out, _ := c.output(ctx, nil, append([]string{"auth", "can-i"}, strings.Fields(need)...)...); bytes.HasPrefix(out, []byte("no")) {
			lacking = append(lacking, strings.Replace(need, " --subresource=", "/", 1))
		}
	}
	if lacking != nil {
		return fmt.Errorf("in %s, you may not %s. Ask for the role edit there, or choose another namespace with kubectl config set-context", c, strings.Join(lacking, ", "))
	}
	return nil
}

// run calls kubectl. Its error has the message that kubectl has printed.
func (c *Cluster) run(ctx context.Context, stdin io.Reader, stdout io.Writer, args ...string) error {
	deletes := args[0] == "delete"
	if c.context != "" {
		args = append([]string{"--context", c.context, "--namespace", c.namespace}, args...)
	}
	cmd := exec.CommandContext(ctx, "kubectl", args...)
	// A kuberc may make kubectl ask before a deletion. Without an answer, kubectl deletes nothing and exits with 0.
	// The other calls keep that file, since it may also restrict the plugins that log in.
	if deletes {
		cmd.Env = append(cmd.Environ(), "KUBERC=off")
	}
	var stderr bytes.Buffer
	cmd.Stdin, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = stdin, stdout, &stderr, time.Second
	switch err := cmd.Run(); {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return fmt.Errorf("kubectl: %w", context.Cause(ctx))
	default:
		return fmt.Errorf("kubectl: %s", cmp.Or(lastLines(stderr.String(), 2), err.Error()))
	}
}

// errSilent is the cause of a call of kubectl that has exceeded requestTimeout.
var errSilent = errors.New("no answer for " + requestTimeout.String())

// output calls kubectl, and returns its output even with an error.
func (c *Cluster) output(ctx context.Context, stdin io.Reader, args ...string) ([]byte, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, requestTimeout, errSilent)
	defer cancel()
	var out bytes.Buffer
	err := c.run(ctx, stdin, &out, args...)
	return out.Bytes(), err
}

// get decodes the JSON output of kubectl into v.
func (c *Cluster) get(ctx context.Context, v any, args ...string) error {
	out, err := c.output(ctx, nil, append(args, "--output", "json")...)
	if err != nil {
		return err
	}
	return json.Unmarshal(out, v)
}

// stream calls kubectl, and passes its output to read. It ends kubectl if that stays silent for requestTimeout.
// The first error is that of kubectl, and the second that of read.
func (c *Cluster) stream(ctx context.Context, read func(io.Reader) error, args ...string) (sent, received error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	silence := time.AfterFunc(requestTimeout, func() { cancel(errSilent) })
	defer silence.Stop()
	r, w := io.Pipe()
	done := make(chan error, 1)
	go func() {
		done <- c.run(ctx, nil, watchedWriter{w, silence}, args...)
		w.Close()
	}()
	received = read(r)
	r.Close()
	return <-done, received
}

// A watchedWriter restarts a timer at each write.
type watchedWriter struct {
	io.Writer
	timer *time.Timer
}

func (w watchedWriter) Write(b []byte) (int, error) {
	w.timer.Reset(requestTimeout)
	return w.Writer.Write(b)
}

// lastLines returns the last n lines of text that are not empty, in one line.
func lastLines(text string, n int) string {
	lines := strings.FieldsFunc(text, func(r rune) bool { return r == '\n' || r == '\r' })
	return strings.TrimSpace(strings.Join(lines[max(0, len(lines)-n):], "; "))
}
