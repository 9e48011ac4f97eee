package campaign

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/base/shell"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/hunt/kube"
	"github.com/torture-harness/torture/internal/hunt/kube/pod"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/report"
)

// Pods executes a Campaign as a Job of Kubernetes. Unlike an Executor, it takes whole shards: the hunt must
// outlive this process, so each pod has its own Source. Call Connect, Push, Start and Collect in this order.
type Pods struct {
	Conductor  *conduct.Conductor
	StoreGiven bool              // printed commands need --store
	Warn       func(line string) // tells the user
	Report     func(error)       // shows an error that does not change the result
	Progress   func(t *hunt.Tally, finds, running int)
	// Stops reports whether the end of Collect's context also ends the hunt. If it is nil, the hunt goes on.
	Stops func() bool

	Cluster *kube.Cluster // nil before Connect
}

// Connect finds the user's cluster. It fails unless the store is writable and the user may hunt there.
func (p *Pods) Connect(ctx context.Context) (err error) {
	if err := hunts.CheckWritable(p.Conductor.Store); err != nil {
		return err
	}
	if p.Cluster, err = kube.Connect(ctx); err != nil {
		return err
	}
	return p.Cluster.Authorize(ctx)
}

// Print writes the manifest of job to w, for the user to apply. It never writes the Secret there.
func (p *Pods) Print(ctx context.Context, w io.Writer, job kube.Job) error {
	manifest, err := job.Manifest()
	if err == nil && job.HasSecret {
		err = p.provideSecret(ctx, job)
	}
	if err != nil {
		return err
	}
	fmt.Fprintf(w, "%s", manifest)
	p.Warn("after kubectl apply, collect the hunt with: " + p.collectCommand(job.Hunt))
	return nil
}

// provideSecret creates the Secret of a printed job, so that the manifest needs only kubectl apply. If that fails, it
// writes the Secret to a temporary file. The file is outside of the store, which CI jobs may upload.
func (p *Pods) provideSecret(ctx context.Context, job kube.Job) error {
	cluster, refused := kube.Connect(ctx)
	if refused == nil {
		refused = cluster.CreateSecret(ctx, job)
	}
	if refused == nil {
		p.Warn(fmt.Sprintf("created the Secret %s in %s. If you do not apply the Job there, remove it with: kubectl delete secret %[1]s", job.Name, cluster))
		return nil
	}
	f, err := os.CreateTemp("", job.Name+"-secret-*.json") // only the owner can read it
	if err != nil {
		return err
	}
	_, err = f.Write(job.SecretManifest())
	if err := errors.Join(err, f.Close()); err != nil {
		return errors.Join(err, os.Remove(f.Name()))
	}
	p.Warn(fmt.Sprintf("the Secret of the Job is not created: %v", refused))
	p.Warn(fmt.Sprintf("before kubectl apply, create it with: kubectl create --filename %s && rm %[1]s", shell.Path(f.Name())))
	return nil
}

// Start creates the Job of c. If that fails, it removes the image.
func (p *Pods) Start(ctx context.Context, c *Campaign, job kube.Job) error {
	// The server may create the Job even if the request is cancelled.
	if err := p.Cluster.Start(context.WithoutCancel(ctx), job); err != nil {
		p.remove(job.Hunt)
		return err
	}
	p.Warn(fmt.Sprintf("hunting %s on Kubernetes: %s, %s, as the Job %s in %s", c.Trial.Target.Name, c.Spec.Search.SeedsText(), plural.Count(job.Pods, "pod"), job.Name, p.Cluster))
	p.Warn("if this command is closed, the hunt goes on. Collect it with: " + p.collectCommand(job.Hunt))
	return nil
}

// Choose returns the hunt with that name among all of the cluster. "" names the only one.
func (p *Pods) Choose(all []kube.Hunt, name string) (kube.Hunt, error) {
	var lines []string
	for _, h := range all {
		if h.Name == name || name == "" && len(all) == 1 {
			return h, nil
		}
		lines = append(lines, report.Plain(h.Name+"  "+h.Command, 400))
	}
	folder := hunts.Folder(p.Conductor.Store, name)
	switch _, err := os.Stat(folder); {
	case name != "" && err == nil:
		return kube.Hunt{}, fmt.Errorf("%s no longer has the hunt %s. For its collected shards, run %s merge %s", p.Cluster, name, p.Conductor.Program, conduct.Quoted(folder))
	case len(all) == 0:
		return kube.Hunt{}, fmt.Errorf("%s has no hunt. kubectl config current-context shows which cluster is used", p.Cluster)
	}
	return kube.Hunt{}, fmt.Errorf("name one of the hunts in %s:\n%s", p.Cluster, strings.Join(lines, "\n"))
}

// Collect brings the shards of h into the store, removes h from the cluster, and returns its result. There
// may be a result beside an error. If ctx ends without a result, the error is conduct.ErrInterrupted.
func (p *Pods) Collect(ctx context.Context, h kube.Hunt) (*hunts.Result, error) {
	goesOn := fmt.Sprintf("the hunt goes on. Collect it with %s, or drop it with kubectl delete job %s, which leaves its image in the registry", p.collectCommand(h), h.Name)
	p.Conductor.Leaves(goesOn)
	defer p.Conductor.Leaves("")
	c := &kube.Collector{Cluster: p.Cluster, Hunt: h, Store: p.Conductor.Store, Progress: p.Progress, Say: p.Warn}
	err := c.Collect(ctx)
	if ctx.Err() != nil && errors.Is(err, context.Canceled) {
		if p.Stops == nil || !p.Stops() {
			p.Warn(goesOn)
			return nil, conduct.ErrInterrupted
		}
		err = c.Stop(context.WithoutCancel(ctx))
	}
	if err != nil && !errors.As(err, new(kube.HopelessError)) {
		return nil, errors.Join(err, errors.New(goesOn))
	}
	p.remove(h)
	pod.RemoveIncoming(c.Folder())
	r, unmerged := hunts.Merge([]string{c.Folder()}, p.Conductor.Program, p.Conductor.Limits)
	if unmerged != nil { // no shard has begun
		_ = os.Remove(c.Folder())
		if err == nil && ctx.Err() != nil {
			return nil, conduct.ErrInterrupted
		}
		return nil, cmp.Or(err, unmerged)
	}
	r.Asked = max(r.Asked, h.Seeds)
	if c.EndedEarly() { // the other shards were stopped on purpose
		r.Problems = nil
		if r.State == store.Interrupted {
			r.State = store.Complete
		}
	}
	if err != nil && r.Verdict == checker.Invalid {
		p.Report(err)
		err = nil
	}
	return &r, err
}

// remove deletes the Job, the pods, the Secret and the image of h, and reports what stays.
func (p *Pods) remove(h kube.Hunt) {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	if err := p.Cluster.RemoveSecret(ctx, h); err != nil {
		p.Report(err)
	}
	if err := p.Cluster.Remove(ctx, h); err != nil {
		p.Report(err)
	} else if err := h.Repository.Remove(ctx, h.Name); err != nil {
		p.Warn(err.Error())
	}
}

// collectCommand returns the command that collects h into this store.
func (p *Pods) collectCommand(h kube.Hunt) string {
	line := p.Conductor.Program + " merge --on kubernetes " + h.Name
	if p.StoreGiven {
		line += " --store " + conduct.Quoted(p.Conductor.Store)
	}
	return line
}
