package campaign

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

	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/hunt/kube"
	"github.com/torture-harness/torture/internal/hunt/kube/pod"
	"github.com/torture-harness/torture/internal/results/trust"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/system/upgrade"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// Images has the functions of package docker that supply the content of the pods' image.
type Images struct {
	Executable func(ctx context.Context, binary, arch string, say func(string)) ([]byte, error)
	Resolve    func(ctx context.Context, s system.System, say func(string)) (system.System, error)
	Save       func(ctx context.Context, ids []string, w io.Writer) error
	Arch       func(context.Context) (string, error) // of this machine's engine
}

// Push stores the image of the pods in the registry, and returns the Job of c. It also works without Connect.
func (p *Pods) Push(ctx context.Context, c *Campaign, images Images) (job kube.Job, err error) {
	s := c.given
	job = kube.Job{Workers: cmp.Or(s.Search.Workers, 1), Hunt: kube.Hunt{
		Name: kube.NewName(c.Trial.Target.Name), Pods: min(s.Pods.Count, s.Search.Seeds), Seeds: s.Search.Seeds,
		Command: s.Public().String(),
	}}
	if job.Repository, err = s.Pods.Repository(); err != nil {
		return job, err
	}
	if s.NeedsEngine() {
		job.EngineImage, job.PodImage = s.Pods.EngineImage, cmp.Or(s.Pods.Image, s.Pods.EngineImage)
		p.Warn("each pod gets a Docker Engine in a privileged container, which can take over its node")
	}
	job.HasSecret = s.Secrets() != nil
	if job.HasSecret && p.Cluster != nil {
		if err := p.Cluster.AuthorizeSecret(ctx); err != nil {
			return job, err
		}
	}
	if job.Arch, err = p.arch(ctx, c, images); err != nil {
		return job, err
	}
	executable, err := images.Executable(ctx, s.Common.Binary, job.Arch, p.Conductor.Say)
	if err != nil {
		return job, err
	}
	ofPods, err := PodSpec(s, job.Pods)
	if err != nil {
		return job, err
	}
	bundle, err := pod.NewBundle(executable, ofPods)
	if err != nil {
		return job, err
	}
	defer bundle.Remove()
	if s.Search.Known != "" {
		if err := bundle.AddKnown(s.Search.Known); err != nil {
			return job, err
		}
	}
	p.Warn("pushing the image " + job.Image())
	images = images.remembering(p.Conductor.Targets, *c.Trial)
	if c.Trial.System != nil {
		if err := images.addSystem(ctx, bundle, *c.Trial.System, s.Declared()); err != nil {
			return job, err
		}
	}
	if job.HasSecret {
		secrets := slices.Concat(s.Secrets().Values(), s.Declared().System.Secrets)
		var left int
		if job.Secret, left, err = bundle.Withdraw(secrets); err != nil {
			return job, err
		}
		if left > 0 {
			p.Warn(fmt.Sprintf("note: the image has %s of the system or its programs, since a Kubernetes Secret holds only %d KiB", plural.Count(left, "file"), pod.SecretMax>>10))
		}
	}
	return job, job.Push(ctx, bundle)
}

// remembering notes that the user has given the program of tr. It returns images whose Resolve does the same
// for each system that goes to the pods. The runs that come back are not trusted as such, since others can write
// to a cluster. If nothing can be noted, their replays ask.
func (images Images) remembering(builtin targets.Catalogue, tr run.Trial) Images {
	remember := func(s *system.System) {
		tr.System = s
		request, err := trust.Given(builtin, &tr)
		if err == nil {
			_ = request.Remember()
		}
	}
	remember(nil)
	resolve := images.Resolve
	images.Resolve = func(ctx context.Context, s system.System, say func(string)) (system.System, error) {
		s, err := resolve(ctx, s, say)
		if err == nil {
			remember(&s)
			remember(new(upgrade.Without(s))) // for seeds without that fault
		}
		return s, err
	}
	return images
}

// arch returns the architecture of the pods. The images of a system decide it, or else --binary, or else the cluster.
func (p *Pods) arch(ctx context.Context, c *Campaign, images Images) (string, error) {
	if c.Trial.System != nil {
		return images.Arch(ctx)
	}
	if info, err := buildinfo.ReadFile(c.Spec.Common.Binary); err == nil {
		for _, setting := range info.Settings {
			if setting.Key == "GOARCH" {
				return setting.Value, nil
			}
		}
	}
	if p.Cluster != nil {
		return p.Cluster.Arch(ctx), nil
	}
	return runtime.GOARCH, nil
}

// PodSpec returns the hunt of the pods. As far as a pod allows, it has the user's directories, so
// that the paths in its runs are right on this machine.
func PodSpec(s spec.Spec, pods int) (pod.Spec, error) {
	ofPods := pod.Spec{Program: os.Args[0], Args: s.OfPod(pod.KnownFile).Args(), Shards: pods, Store: pod.PathOf(s.Common.Store)}
	if !s.NeedsEngine() {
		if !filepath.IsLocal(s.Common.Store) || ofPods.Store == "." { // only the scratch directory is writable
			ofPods.Store = spec.StoreDefault
		}
		return ofPods, nil
	}
	if s.Secrets() != nil {
		ofPods.Secrets = realsystem.Inherited(s.Declared().System, ofPods.Args)
	}
	dir, err := os.Getwd()
	ofPods.Dir = pod.PathOf(dir)
	return ofPods, err
}

// addSystem adds the images and the programs of s to a bundle. For a user's system, the bundle also gets
// the declaration own.
func (images Images) addSystem(ctx context.Context, bundle pod.Bundle, s system.System, own realsystem.Declaration) error {
	resolve := func(s system.System) (system.System, error) {
		return images.Resolve(ctx, s, func(string) {}) // Engine.Plan has reported on them
	}
	declared := s
	s, err := resolve(s)
	if err != nil {
		return err
	}
	var ids []string
	for _, n := range slices.Concat(s.Nodes, s.Jobs, s.Bystanders) {
		ids = append(ids, n.Image.ID)
		if n.Upgrade != nil {
			ids = append(ids, upgrade.Next(n).Image.ID)
		}
	}
	if s.Client != nil && s.Client.In != nil {
		ids = append(ids, s.Client.In.Image.ID)
	}
	errs := []error{bundle.AddImages(func(w io.Writer) error { return images.Save(ctx, ids, w) })}
	for _, p := range realsystem.Programs(s) {
		errs = append(errs, bundle.AddProgram(*p))
	}
	if own.System.Nodes != nil {
		own.System = declared // with the image of --image
		errs = append(errs, bundle.AddDeclaration(own, resolve))
	}
	return errors.Join(errs...)
}
