package cli

import (
	"cmp"
	"context"
	"debug/buildinfo"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"

	"github.com/torture-harness/torture/cli/internal/campaign"
	"github.com/torture-harness/torture/cli/internal/kube"
	"github.com/torture-harness/torture/cli/internal/kube/pod"
	"github.com/torture-harness/torture/cli/internal/kube/registry"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/docker"
	"github.com/torture-harness/torture/internal/plural"
	"github.com/torture-harness/torture/internal/real/realsystem"
	"github.com/torture-harness/torture/run/conduct"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// huntOnKubernetes hunts in the pods of a Job. plan checks s, and gets the images of a real system.
func (a *app) huntOnKubernetes(ctx context.Context, t targets.Target, s spec.Spec, plan func() (*campaign.Campaign, error)) error {
	k := s.Pods
	repository, err := registry.Parse(k.Registry)
	if err != nil {
		return fmt.Errorf("--registry %s: %w", k.Registry, err)
	}
	job := kube.Job{Workers: cmp.Or(s.Search.Workers, 1), Hunt: kube.Hunt{
		Name: kube.NewName(t.Name), Repository: repository, Pods: min(k.Count, s.Search.Seeds), Seeds: s.Search.Seeds,
		Command: s.Public().String(),
	}}
	c, err := plan() // wrong flags are reported here, and not by each pod
	if err != nil {
		return err
	}
	if s.InContainers() {
		job.EngineImage, job.PodImage = k.EngineImage, cmp.Or(k.Image, k.EngineImage)
	}
	var declared *system.System // with the IDs of its images
	if c.Trial.System != nil {
		resolved, err := docker.Resolve(ctx, *c.Trial.System, func(string) {}) // plan has reported on them
		if err != nil {
			return failed(err)
		}
		declared = &resolved
	}
	end := watchEnd(ctx, a.process)
	defer end.stop()
	var cluster *kube.Cluster
	if !k.PrintJob {
		if cluster, err = connect(end.ctx, a.store); err != nil {
			return end.explain(err)
		}
	}
	if job.EngineImage != "" {
		a.warn("each pod gets a Docker Engine in a privileged container, which can take over its node")
	}
	if err := a.pushJob(end.ctx, s, &job, declared, cluster); err != nil {
		return end.explain(err)
	}
	if k.PrintJob {
		manifest, err := job.Manifest()
		fmt.Fprintf(a.stdout, "%s", manifest)
		a.warn("after kubectl apply, collect the hunt with: %s", a.collectCommand(job.Hunt))
		return failed(err)
	}
	// The server may create the Job even if the request is cancelled.
	if err := cluster.Start(context.WithoutCancel(end.ctx), job); err != nil {
		a.console().removeHunt(cluster, job.Hunt)
		return failed(err)
	}
	a.warn("hunting %s on Kubernetes: %s, %s, as the Job %s in %s", t.Name, s.Search.SeedsText(), plural.Count(job.Pods, "pod"), job.Name, cluster)
	a.warn("if this command is closed, the hunt goes on. Collect it with: %s", a.collectCommand(job.Hunt))
	return a.collect(end, cluster, job.Hunt, following{limit: s.Search.For, heartbeat: s.Search.Heartbeat, owner: true})
}

// connect returns the user's cluster, if the store is writable and the user may hunt there.
func connect(ctx context.Context, runs string) (*kube.Cluster, error) {
	if err := checkWritable(runs); err != nil {
		return nil, err
	}
	cluster, err := kube.Connect(ctx)
	if err != nil {
		return nil, err
	}
	return cluster, cluster.Authorize(ctx)
}

// pushJob sets the architecture of job, and pushes its image. declared and cluster may be nil.
func (a *app) pushJob(ctx context.Context, s spec.Spec, job *kube.Job, declared *system.System, cluster *kube.Cluster) (err error) {
	if job.Arch, err = podArch(ctx, declared, cluster, a.containers.Binary); err != nil {
		return err
	}
	executable, err := docker.Executable(ctx, a.containers.Binary, job.Arch, a.inform)
	if err != nil {
		return err
	}
	ofPods, err := podSpec(s, job.Pods)
	if err != nil {
		return err
	}
	bundle, err := pod.NewBundle(executable, ofPods)
	if err != nil {
		return err
	}
	defer bundle.Remove()
	if s.Search.Known != "" {
		if err := bundle.AddKnown(s.Search.Known); err != nil {
			return err
		}
	}
	a.warn("pushing the image %s", job.Image())
	if declared != nil {
		if err := addSystem(ctx, bundle, *declared, s.Base.Services != nil); err != nil {
			return err
		}
	}
	return job.Push(ctx, bundle)
}

// podArch returns the architecture of the pods. The images of a system decide it, or else --binary, or else the cluster.
func podArch(ctx context.Context, s *system.System, cluster *kube.Cluster, binary string) (string, error) {
	if s != nil {
		engine, err := docker.Available(ctx)
		return engine.Arch, err
	}
	if info, err := buildinfo.ReadFile(binary); err == nil {
		for _, setting := range info.Settings {
			if setting.Key == "GOARCH" {
				return setting.Value, nil
			}
		}
	}
	if cluster != nil {
		return cluster.Arch(ctx), nil
	}
	return runtime.GOARCH, nil
}

// podSpec returns the hunt of the pods. As far as a pod allows, it has the user's directories, so
// that the paths in its runs are right on this machine.
func podSpec(s spec.Spec, pods int) (pod.Spec, error) {
	ofPods := pod.Spec{Program: os.Args[0], Args: s.OfPod(pod.KnownFile).Args(), Shards: pods, Store: pod.PathOf(s.Common.Store)}
	if !s.InContainers() {
		if !filepath.IsLocal(s.Common.Store) || ofPods.Store == "." { // only the scratch directory is writable
			ofPods.Store = storeDefault
		}
		return ofPods, nil
	}
	dir, err := os.Getwd()
	ofPods.Dir = pod.PathOf(dir)
	return ofPods, err
}

// addSystem adds the images and the programs of s to a bundle. If own is set, s is a user's system, and
// the bundle also gets its declaration.
func addSystem(ctx context.Context, bundle pod.Bundle, s system.System, own bool) error {
	var ids []string
	for _, n := range slices.Concat(s.Nodes, s.Jobs, s.Bystanders) {
		ids = append(ids, n.Image.ID)
	}
	if s.Client != nil && s.Client.In != nil {
		ids = append(ids, s.Client.In.Image.ID)
	}
	errs := []error{bundle.AddImages(func(w io.Writer) error { return docker.SaveImages(ctx, ids, w) })}
	for _, p := range realsystem.Programs(s) {
		errs = append(errs, bundle.AddProgram(*p))
	}
	if own {
		errs = append(errs, bundle.AddDeclaration(s))
	}
	return errors.Join(errs...)
}

// collectCommand returns the command that collects h into this store.
func (a *app) collectCommand(h kube.Hunt) string {
	line := a.torture() + " merge --on kubernetes " + h.Name
	if a.storeFlag.Changed {
		line += " --store " + conduct.Quoted(a.store)
	}
	return line
}
