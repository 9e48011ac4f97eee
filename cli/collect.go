package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/hunts"
	"github.com/torture-harness/torture/cli/internal/kube"
	"github.com/torture-harness/torture/cli/internal/kube/pod"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/cli/process"
	"github.com/torture-harness/torture/cli/terminal"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/plural"
	"github.com/torture-harness/torture/report"
	"github.com/torture-harness/torture/run/conduct"
	"github.com/torture-harness/torture/run/hunt"
)

// An ending tells an interrupt from the other causes that end a command, such as a closed terminal.
type ending struct {
	ctx     context.Context // ends by any of them
	stop    func()
	signals chan os.Signal
}

func watchEnd(ctx context.Context, p *process.Process) ending {
	e := ending{signals: make(chan os.Signal, 1)}
	signal.Notify(e.signals, os.Interrupt, syscall.SIGTERM)
	ctx, stop := p.NotifyContext(ctx)
	e.ctx, e.stop = ctx, func() {
		signal.Stop(e.signals)
		stop()
	}
	return e
}

// interrupted reports whether a signal has asked for the end of the work. It must be called after the end of e.ctx.
func (e ending) interrupted() bool {
	signal.Stop(e.signals) // waits for a delivery in progress
	return len(e.signals) > 0
}

// explain returns err as the error of a command.
func (e ending) explain(err error) error {
	if e.ctx.Err() != nil {
		return commandError(conduct.ErrInterrupted)
	}
	return failed(err)
}

// following says how a command follows a hunt on Kubernetes.
type following struct {
	limit     time.Duration // of --for; 0: none, or not known
	heartbeat time.Duration
	owner     bool // the command has started the hunt, and an interrupt ends that
}

// mergeOnKubernetes collects the hunt with that name. "" names the only one.
func (a *app) mergeOnKubernetes(ctx context.Context, name string) error {
	end := watchEnd(ctx, a.process)
	defer end.stop()
	cluster, err := connect(end.ctx, a.store)
	if err != nil {
		return end.explain(err)
	}
	all, err := cluster.Hunts(end.ctx)
	if err != nil {
		return end.explain(err)
	}
	var lines []string
	for _, h := range all {
		if h.Name == name || name == "" && len(all) == 1 {
			a.warn("collecting the Job %s in %s: %s", h.Name, cluster, h.Command)
			return a.collect(end, cluster, h, following{heartbeat: spec.HeartbeatDefault})
		}
		lines = append(lines, report.Plain(h.Name+"  "+h.Command, 400))
	}
	switch folder := hunts.Folder(a.store, name); {
	case name != "" && exists(folder):
		return fmt.Errorf("%s no longer has the hunt %s. For its collected shards, run %s merge %s", cluster, name, a.torture(), conduct.Quoted(folder))
	case len(all) == 0:
		return fmt.Errorf("%s has no hunt. kubectl config current-context shows which cluster is used", cluster)
	}
	return fmt.Errorf("name one of the hunts in %s:\n%s", cluster, strings.Join(lines, "\n"))
}

// collect brings the shards of h into the store, removes h from the cluster, and prints its result. If
// the command ends for another cause than the hunt's end or its owner's interrupt, the hunt goes on.
func (a *app) collect(end ending, cluster *kube.Cluster, h kube.Hunt, how following) error {
	goesOn := fmt.Sprintf("the hunt goes on. Collect it with %s, or drop it with kubectl delete job %s, which leaves its image in the registry", a.collectCommand(h), h.Name)
	a.process.SetAdvice(goesOn)
	defer a.process.SetAdvice("")
	c := &kube.Collector{Cluster: cluster, Hunt: h, Store: a.store, Progress: a.console().podsProgress(how), Say: func(line string) {
		terminal.Redraw(a.stderr, "")
		a.warn("%s", line)
	}}
	err := c.Collect(end.ctx)
	terminal.Redraw(a.stderr, "")
	cancelled := end.ctx.Err() != nil && errors.Is(err, context.Canceled)
	if cancelled && how.owner && end.interrupted() {
		cancelled, err = false, c.Stop(context.WithoutCancel(end.ctx))
	}
	switch {
	case err == nil, errors.As(err, new(kube.HopelessError)):
	case cancelled:
		a.warn("%s", goesOn)
		return errorOf(checker.Unknown)
	default:
		return failed(errors.Join(err, errors.New(goesOn)))
	}
	terminal.Redraw(a.stderr, "")
	a.console().removeHunt(cluster, h)
	pod.RemoveIncoming(c.Folder())
	r, unmerged := hunts.Merge([]string{c.Folder()}, a.torture(), a.limits)
	if unmerged != nil { // no shard has begun
		_ = os.Remove(c.Folder())
		if err == nil && end.ctx.Err() != nil {
			return commandError(conduct.ErrInterrupted)
		}
		return failed(cmp.Or(err, unmerged))
	}
	if r.Asked = max(r.Asked, h.Seeds); c.EndedEarly() { // the other shards were stopped on purpose
		r.Problems = nil
		if r.State == store.Interrupted {
			r.State = store.Complete
		}
	}
	if err != nil && r.Verdict == checker.Invalid {
		printError(a.stderr, "torture: ", err)
		err = nil
	}
	a.console().writeHuntPage(c.Folder(), r)
	return errors.Join(failed(err), a.printMerged(r))
}

// removeHunt removes the Job, the pods and the image of h, and reports what stays.
func (con console) removeHunt(cluster *kube.Cluster, h kube.Hunt) {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	if err := cluster.Remove(ctx, h); err != nil {
		printError(con.stderr, "torture: ", err)
	} else if err := h.Repository.Remove(ctx, h.Name); err != nil {
		con.warn("the image %s stays in its registry: %v", h.Image(), err)
	}
}

// podsProgress returns a function that shows the progress of a hunt on Kubernetes.
func (con console) podsProgress(how following) func(t *hunt.Tally, finds, running int) {
	shown := time.Now()
	return func(t *hunt.Tally, finds, running int) {
		line := fmt.Sprintf("%d of %s: %s; %s; %s%s", t.Seeds, plural.Count(t.Asked, "seed"), outcomes(t), plural.Count(finds, "find"), plural.Count(running, "pod"), timeLeft(t, how.limit))
		if terminal.Is(con.stderr) && !con.json {
			terminal.Redraw(con.stderr, withoutZeros(line))
		} else if how.heartbeat > 0 && time.Since(shown) >= how.heartbeat {
			fmt.Fprintln(con.stderr, line)
			shown = time.Now()
		}
	}
}
