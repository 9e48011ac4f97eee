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
	"strings"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/cli/internal/hunts"
	"github.com/torture-harness/torture/cli/internal/kube"
	"github.com/torture-harness/torture/cli/internal/kube/pod"
	"github.com/torture-harness/torture/cli/internal/kube/registry"
	"github.com/torture-harness/torture/docker"
	"github.com/torture-harness/torture/internal/plural"
	"github.com/torture-harness/torture/internal/realsystem"
	"github.com/torture-harness/torture/internal/shell"
	"github.com/torture-harness/torture/run/conduct"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// onKubernetes is the only value of --on.
const onKubernetes = "kubernetes"

// podFlags are the flags of hunt that only a hunt on Kubernetes has. The help topic kubernetes describes them.
const podFlags = "registry pods pod-image engine-image print-job"

// podsDefault is the number of pods without --pods.
const podsDefault = 8

// kubernetesFlags holds --on and podFlags.
type kubernetesFlags struct {
	on, registry          string
	podImage, engineImage string
	pods                  int
	printJob              bool
	offered               bool // false: the target has a flag with one of these names
}

func (f *kubernetesFlags) add(cmd *cobra.Command, t targets.Target) {
	if f.offered = !hasOwnFlag(t, "on shard known "+podFlags); !f.offered {
		return
	}
	fs := cmd.Flags()
	fs.StringVar(&f.on, "on", "", "kubernetes: hunt in pods of your cluster; see the help topic kubernetes")
	complete(cmd, "on", onKubernetes)
	fs.StringVar(&f.registry, "registry", "", "repository that gets the image of the pods")
	fs.IntVar(&f.pods, "pods", podsDefault, "number of pods, each with one shard")
	fs.StringVar(&f.podImage, "pod-image", "", "image with all that your programs need, such as python:3 (default: the engine's)")
	fs.StringVar(&f.engineImage, "engine-image", "docker:28-dind", "image of the Docker Engine in each pod")
	fs.BoolVar(&f.printJob, "print-job", false, "push the image, and print the Job instead of creating it")
}

// checkOn returns an error for a wrong value of --on.
func checkOn(cmd *cobra.Command, on string) error {
	if cmd.Flags().Changed("on") && on != onKubernetes {
		return fmt.Errorf("--on %s: want %s", on, onKubernetes)
	}
	return nil
}

// firstGiven returns the first of the named flags that the user has given, or "".
func firstGiven(cmd *cobra.Command, names string) string {
	return cmp.Or(slices.DeleteFunc(strings.Fields(names), func(name string) bool { return !cmd.Flags().Changed(name) })...)
}

// checkKubernetes returns an error for a flag that does not fit --on, or its absence.
func (f *huntFlags) checkKubernetes(cmd *cobra.Command) error {
	k, changed := &f.kubernetes, cmd.Flags().Changed
	given := func(names string) string { return firstGiven(cmd, names) }
	switch err := checkOn(cmd, k.on); {
	case !k.offered:
		return nil
	case err != nil:
		return err
	case k.on == "" && given(podFlags) != "":
		return fmt.Errorf("--%s applies to a hunt in pods. Pass --on kubernetes, or leave it out", given(podFlags))
	case k.on == "":
		return nil
	case given("shard publish") != "":
		return fmt.Errorf("--%s does not apply to a hunt on Kubernetes. Leave it out", given("shard publish"))
	case k.registry == "":
		return errors.New("--on kubernetes needs --registry: a repository to which you can push, and from which the nodes can pull, such as registry.example.org/team/torture")
	case k.engineImage == "":
		return errors.New("--engine-image is empty: want an image with dockerd")
	case changed("pods") && k.pods > min(f.hunt.Seeds, hunts.ShardsMax):
		return fmt.Errorf("--pods %d: want at most %d, and no more than --seeds", k.pods, hunts.ShardsMax)
	case k.printJob && given("junit summary json") != "":
		return fmt.Errorf("--print-job has no result for --%s. Pass that flag to merge --on kubernetes", given("junit summary json"))
	}
	return requirePositive(cmd, "pods")
}

// huntOnKubernetes hunts in the pods of a Job.
func (a *app) huntOnKubernetes(cmd *cobra.Command, t targets.Target, f *huntFlags, inContainers bool) error {
	k := &f.kubernetes
	repository, err := registry.Parse(k.registry)
	if err != nil {
		return fmt.Errorf("--registry %s: %w", k.registry, err)
	}
	job := kube.Job{Workers: cmp.Or(f.workers, 1), Hunt: kube.Hunt{
		Name: kube.NewName(t.Name), Repository: repository, Pods: min(k.pods, f.hunt.Seeds), Seeds: f.hunt.Seeds,
		Command: shellLine(withoutFlags(cmd, a.args, "on env client generator judge "+podFlags)),
	}}
	// Wrong flags are reported here, and not by each pod.
	var declared *system.System
	if inContainers {
		job.EngineImage, job.PodImage = k.engineImage, cmp.Or(k.podImage, k.engineImage)
		declared, err = a.resolveHunt(cmd, t, f)
	} else if name := firstGiven(cmd, "pod-image engine-image"); name != "" {
		err = fmt.Errorf("--%s applies to a hunt in containers. Pass --world docker, or leave it out", name)
	} else {
		_, _, err = a.planSimulated(cmd, t, f)
	}
	if err != nil {
		return err
	}
	end := a.watchEnd(cmd.Context())
	defer end.stop()
	var cluster *kube.Cluster
	if !k.printJob {
		if cluster, err = a.connect(end.ctx); err != nil {
			return end.explain(err)
		}
	}
	if job.EngineImage != "" {
		a.warn("each pod gets a Docker Engine in a privileged container, which can take over its node")
	}
	if err := a.pushJob(end.ctx, cmd, f, &job, declared, cluster); err != nil {
		return end.explain(err)
	}
	if k.printJob {
		manifest, err := job.Manifest()
		fmt.Fprintf(a.stdout, "%s", manifest)
		a.warn("after kubectl apply, collect the hunt with: %s", a.collectCommand(job.Hunt))
		return failed(err)
	}
	// The server may create the Job even if the request is cancelled.
	if err := cluster.Start(context.WithoutCancel(end.ctx), job); err != nil {
		a.removeHunt(cluster, job.Hunt)
		return failed(err)
	}
	a.warn("hunting %s on Kubernetes: %s, %s, as the Job %s in %s", t.Name, f.seedsText(), plural.Count(job.Pods, "pod"), job.Name, cluster)
	a.warn("if this command is closed, the hunt goes on. Collect it with: %s", a.collectCommand(job.Hunt))
	return a.collect(end, cluster, job.Hunt, following{limit: f.hunt.Limit, heartbeat: f.heartbeat, owner: true})
}

// resolveHunt checks the flags of a hunt in containers. For a real system it gets the images, and returns
// the declaration with their IDs. For torture's own nodes it returns nil.
func (a *app) resolveHunt(cmd *cobra.Command, t targets.Target, f *huntFlags) (*system.System, error) {
	t, err := f.amended(cmd, t)
	if err != nil {
		return nil, err
	}
	_, tr, err := a.planHunt(cmd, t, f)
	if err != nil || tr.System == nil {
		return nil, err
	}
	s, err := docker.Resolve(cmd.Context(), *tr.System, func(string) {}) // planHunt has reported on them
	return &s, failed(err)
}

// connect returns the user's cluster, if the store is writable and the user may hunt there.
func (a *app) connect(ctx context.Context) (*kube.Cluster, error) {
	if err := checkWritable(a.store); err != nil {
		return nil, err
	}
	cluster, err := kube.Connect(ctx)
	if err != nil {
		return nil, err
	}
	return cluster, cluster.Authorize(ctx)
}

// pushJob sets the architecture of job, and pushes its image. s and cluster may be nil.
func (a *app) pushJob(ctx context.Context, cmd *cobra.Command, f *huntFlags, job *kube.Job, s *system.System, cluster *kube.Cluster) (err error) {
	if job.Arch, err = a.podArch(ctx, s, cluster); err != nil {
		return err
	}
	executable, err := docker.Executable(ctx, a.containers.Binary, job.Arch, a.inform)
	if err != nil {
		return err
	}
	spec, err := a.podSpec(cmd, f, *job)
	if err != nil {
		return err
	}
	bundle, err := pod.NewBundle(executable, spec)
	if err != nil {
		return err
	}
	defer bundle.Remove()
	if f.known != "" {
		if err := bundle.AddKnown(f.known); err != nil {
			return err
		}
	}
	a.warn("pushing the image %s", job.Image())
	if s != nil {
		if err := addSystem(ctx, bundle, *s, f.m.Services != nil); err != nil {
			return err
		}
	}
	return job.Push(ctx, bundle)
}

// podArch returns the architecture of the pods. The images of a system decide it, or else --binary, or else the cluster.
func (a *app) podArch(ctx context.Context, s *system.System, cluster *kube.Cluster) (string, error) {
	if s != nil {
		engine, err := docker.Available(ctx)
		return engine.Arch, err
	}
	if info, err := buildinfo.ReadFile(a.containers.Binary); err == nil {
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
func (a *app) podSpec(cmd *cobra.Command, f *huntFlags, job kube.Job) (pod.Spec, error) {
	flags := []string{"--workers", fmt.Sprint(job.Workers)}
	if f.known != "" {
		flags = append(flags, "--known", pod.KnownFile)
	}
	args := withoutFlags(cmd, a.args, "on "+podFlags+" workers known heartbeat junit summary json store binary")
	spec := pod.Spec{Program: os.Args[0], Args: shell.WithFlags(args, flags...), Shards: job.Pods, Store: pod.PathOf(a.store)}
	if job.EngineImage == "" {
		if !filepath.IsLocal(a.store) || spec.Store == "." { // only the scratch directory is writable
			spec.Store = a.storeFlag.DefValue
		}
		return spec, nil
	}
	dir, err := os.Getwd()
	spec.Dir = pod.PathOf(dir)
	return spec, err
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
