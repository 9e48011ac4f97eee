package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/torture-harness/torture/cli/internal/campaign"
	"github.com/torture-harness/torture/cli/internal/process"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/cli/internal/terminal"
	"github.com/torture-harness/torture/docker"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/hunt/kube"
	"github.com/torture-harness/torture/internal/results/conduct"
)

// huntInPods hunts in the pods of a Job and prints the result, or only prints the Job.
func huntInPods(ctx context.Context, a *app, c *campaign.Campaign) error {
	end := watchEnd(ctx, a.process)
	defer end.stop()
	pods := newPods(a, c.Spec.Search)
	if !c.Spec.Pods.PrintJob {
		if err := pods.Connect(end.ctx); err != nil {
			return end.explain(err)
		}
	}
	job, err := pods.Push(end.ctx, c, campaign.Images{
		Executable: docker.Executable, Resolve: docker.Resolve, Save: docker.SaveImages,
		Arch: func(ctx context.Context) (string, error) {
			engine, err := docker.Available(ctx)
			return engine.Arch, err
		},
	})
	if err != nil {
		return end.explain(err)
	}
	if c.Spec.Pods.PrintJob {
		return failed(pods.Print(end.ctx, a.stdout, job))
	}
	if err := pods.Start(end.ctx, c, job); err != nil {
		return failed(err)
	}
	pods.Stops = end.interrupted
	return collect(end.ctx, a, pods, job.Hunt)
}

// mergePods collects the hunt with that name, and prints its result. "" names the only one.
func mergePods(ctx context.Context, a *app, name string) error {
	end := watchEnd(ctx, a.process)
	defer end.stop()
	pods := newPods(a, spec.Search{Heartbeat: spec.HeartbeatDefault})
	if err := pods.Connect(end.ctx); err != nil {
		return end.explain(err)
	}
	all, err := pods.Cluster.Hunts(end.ctx)
	if err != nil {
		return end.explain(err)
	}
	h, err := pods.Choose(all, name)
	if err != nil {
		return err
	}
	a.warn("collecting the Job %s in %s: %s", h.Name, pods.Cluster, h.Command)
	return collect(end.ctx, a, pods, h)
}

// collect waits for the result of h, and prints it.
func collect(ctx context.Context, a *app, pods *campaign.Pods, h kube.Hunt) error {
	r, err := pods.Collect(ctx, h)
	terminal.Redraw(a.stderr, "")
	if r == nil {
		return commandError(err)
	}
	page := a.console().writeHuntPage(hunts.Folder(a.store, h.Name), *r, a.limits)
	said := a.printMerged(*r)
	a.offerHuntPage(page, *r)
	return errors.Join(failed(err), said)
}

// newPods returns Pods that print to the terminal. search has the time limit and the heartbeat.
func newPods(a *app, search spec.Search) *campaign.Pods {
	return &campaign.Pods{
		Conductor: a.conductor(), StoreGiven: a.storeFlag.Changed, Progress: a.console().podsProgress(search),
		Warn: func(message string) {
			terminal.Redraw(a.stderr, "")
			a.console().warnLines(message)
		},
		Report: func(err error) {
			terminal.Redraw(a.stderr, "")
			printError(a.stderr, "torture: ", err)
		},
	}
}

// podsProgress returns a function that shows the progress of a hunt on Kubernetes.
func (con console) podsProgress(search spec.Search) func(t *hunt.Tally, finds, running int) {
	shown := time.Now()
	return func(t *hunt.Tally, finds, running int) {
		line := fmt.Sprintf("%d of %s: %s; %s; %s%s", t.Seeds, plural.Count(t.Asked, "seed"), outcomes(t), plural.Count(finds, "find"), plural.Count(running, "pod"), timeLeft(t, search.For))
		if terminal.Is(con.stderr) && !con.json {
			terminal.Redraw(con.stderr, withoutZeros(line))
		} else if search.Heartbeat > 0 && time.Since(shown) >= search.Heartbeat {
			fmt.Fprintln(con.stderr, line)
			shown = time.Now()
		}
	}
}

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
