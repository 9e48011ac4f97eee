package engine

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	cerrdefs "github.com/containerd/errdefs"
	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/image"
	"github.com/docker/docker/api/types/network"
	"github.com/docker/docker/api/types/volume"
	"github.com/docker/docker/client"

	"github.com/torture-harness/torture/docker/internal/images"
	"github.com/torture-harness/torture/docker/internal/parallel"
)

// A Report lists objects that torture created on a Docker engine, by name and sorted.
// Clean returns the removed objects, and Left the leftovers of earlier runs.
type Report struct {
	Containers []string `json:"containers"`
	Networks   []string `json:"networks"`
	Volumes    []string `json:"volumes"`
	Images     []string `json:"images,omitempty"`
	// Built are the images that were built from recipes and Dockerfiles. They are kept for later runs, so
	// they are no leftovers, and Empty ignores them.
	Built []images.Built `json:"built,omitempty"`
	// UnderWay are the ids of runs in progress. Their containers, networks, volumes and
	// images are not in the other fields. Clean leaves it empty.
	UnderWay []string `json:"under-way,omitempty"`
	// Unclear are the ids of runs that may be in progress: containers run, but the one
	// that marks a run in progress is missing, because another version of torture began
	// the run. Containers, networks and volumes of these runs are in the other fields.
	// Clean leaves it empty.
	Unclear []string `json:"unclear,omitempty"`
}

// String returns the numbers of containers, networks, volumes and images.
func (r Report) String() string {
	return fmt.Sprintf("%d containers, %d networks, %d volumes, %d images", len(r.Containers), len(r.Networks), len(r.Volumes), len(r.Images)+len(r.Built))
}

// Clean implements docker.Clean, which documents it.
func Clean(ctx context.Context, runs ...string) (Report, error) {
	cli, err := Connect()
	if err != nil {
		return Report{}, err
	}
	defer cli.Close()
	if _, err := Inspect(ctx, cli); err != nil {
		return Report{}, err
	}
	if len(runs) == 0 {
		r, sweepErr := sweep(ctx, cli, "")
		if sweepErr != nil && Check(ctx, cli) != nil {
			return r, sweepErr
		}
		r.Built, err = removeBuilt(ctx, cli)
		return r, errors.Join(sweepErr, err)
	}
	var all Report
	var errs []error
	for _, run := range runs {
		r, err := sweep(ctx, cli, run)
		errs = append(errs, err)
		all.add(r)
	}
	return all, errors.Join(errs...)
}

// CleanImages implements docker.CleanImages, which documents it.
func CleanImages(ctx context.Context) (Report, error) {
	cli, err := Connect()
	if err != nil {
		return Report{}, err
	}
	defer cli.Close()
	if _, err := Inspect(ctx, cli); err != nil {
		return Report{}, err
	}
	gone, err := removeBuilt(ctx, cli)
	return Report{Built: gone}, err
}

func removeBuilt(ctx context.Context, cli *client.Client) (gone []images.Built, err error) {
	built, err := images.List(ctx, cli)
	errs := []error{err}
	for _, b := range built {
		err := images.Remove(ctx, cli, b)
		if errs = append(errs, err); err == nil {
			gone = append(gone, b)
		}
	}
	return gone, errors.Join(errs...)
}

// Left implements docker.Left, which documents it.
func Left(ctx context.Context) (Report, error) {
	cli, err := Connect()
	if err != nil {
		return Report{}, err
	}
	defer cli.Close()
	if _, err := Inspect(ctx, cli); err != nil {
		return Report{}, err
	}
	r, err := remove(ctx, cli, "", false)
	if err == nil {
		r.Built, err = images.List(ctx, cli)
	}
	return r, err
}

// Quiet is how long no new object must appear on the Docker engine before a removal is
// complete.
const Quiet = time.Second

// sweepsMax limits how often sweep lists the objects and removes them.
const sweepsMax = 20

// sweep removes the objects of a run, or of all runs if run is "", until no new ones
// appear. One removal may not be enough: if torture was killed during a request, the
// engine still carries the request out. The container that then appears also keeps its
// network and volume in use.
func sweep(ctx context.Context, cli *client.Client, run string) (all Report, err error) {
	for i, calm := 0, 0; calm < 2 && i < sweepsMax; i++ {
		var r Report
		r, err = remove(ctx, cli, run, true)
		all.add(r)
		if calm++; err != nil || !r.Empty() {
			calm = 0
		}
		if err != nil && Check(ctx, cli) != nil {
			return all.unique(), err
		}
		select {
		case <-ctx.Done():
			return all.unique(), errors.Join(err, fmt.Errorf("docker: clean: %w", ctx.Err()))
		case <-time.After(Quiet / 2):
		}
	}
	return all.unique(), err
}

// unique returns r sorted, and with each name once. A name occurs twice if its removal
// was repeated.
func (r Report) unique() Report {
	for _, names := range []*[]string{&r.Containers, &r.Networks, &r.Volumes, &r.Images} {
		slices.Sort(*names)
		*names = slices.Compact(*names)
	}
	return r
}

func (r *Report) add(more Report) {
	r.Containers = append(r.Containers, more.Containers...)
	r.Networks = append(r.Networks, more.Networks...)
	r.Volumes = append(r.Volumes, more.Volumes...)
	r.Images = append(r.Images, more.Images...)
}

// Empty reports whether r lists no containers, networks, volumes and images.
func (r Report) Empty() bool {
	return len(r.Containers)+len(r.Networks)+len(r.Volumes)+len(r.Images) == 0
}

// Remove removes the objects of a run once, and returns their names.
func Remove(ctx context.Context, cli *client.Client, run string) (Report, error) {
	return remove(ctx, cli, run, true)
}

// remove removes the objects of a run. If run is "", it removes those of all runs, and
// torture's images. If really is false, it removes nothing and lists the leftovers, as
// Left does.
func remove(ctx context.Context, cli *client.Client, run string, really bool) (r Report, err error) {
	mine := RunFilter(run)
	var errs []error
	note := func(err error) { errs = append(errs, err) }
	do := func(removal func() error) error {
		if !really {
			return nil
		}
		return removal()
	}
	containers, err := cli.ContainerList(ctx, container.ListOptions{All: true, Filters: mine})
	if err != nil { // without the containers, the rest could not be removed either
		return r, fmt.Errorf("docker: clean: %w", err)
	}
	if !really {
		r.UnderWay, r.Unclear = underWay(containers)
	}
	inUse := func(labels map[string]string) bool { return slices.Contains(r.UnderWay, labels[LabelRun]) }
	imagesInUse := map[string]bool{}
	containers = slices.DeleteFunc(containers, func(c container.Summary) bool {
		if inUse(c.Labels) {
			imagesInUse[c.ImageID] = true
		}
		return inUse(c.Labels)
	})
	for _, some := range removalOrder(containers) {
		note(removeEach(some, &r.Containers, func(c container.Summary) (string, error) {
			return strings.TrimPrefix(append(c.Names, c.ID)[0], "/"), do(func() error { return RemoveContainer(ctx, cli, c.ID) })
		}))
	}

	networks, err := cli.NetworkList(ctx, network.ListOptions{Filters: mine})
	note(err)
	networks = slices.DeleteFunc(networks, func(n network.Summary) bool { return inUse(n.Labels) })
	note(removeEach(networks, &r.Networks, func(n network.Summary) (string, error) {
		return n.Name, do(func() error { return removeNetwork(ctx, cli, n.ID) })
	}))

	volumes, err := cli.VolumeList(ctx, volume.ListOptions{Filters: mine})
	note(err)
	volumes.Volumes = slices.DeleteFunc(volumes.Volumes, func(v *volume.Volume) bool { return inUse(v.Labels) })
	note(removeEach(volumes.Volumes, &r.Volumes, func(v *volume.Volume) (string, error) {
		return v.Name, do(func() error { return IgnoreNotFound(cli.VolumeRemove(ctx, v.Name, true)) })
	}))

	if run == "" {
		made, err := madeImages(ctx, cli)
		note(err)
		made = slices.DeleteFunc(made, func(i madeImage) bool { return imagesInUse[i.id] })
		note(removeEach(made, &r.Images, func(i madeImage) (string, error) {
			return i.name, do(func() error {
				_, err := cli.ImageRemove(ctx, i.id, image.RemoveOptions{Force: true, PruneChildren: true})
				return IgnoreNotFound(err)
			})
		}))
	}
	if err = errors.Join(errs...); err != nil {
		err = fmt.Errorf("docker: clean: %w", err)
	}
	return r.unique(), err
}

// removalOrder returns the containers in groups, each of which can be removed at once. Podman removes no
// container while another one uses its namespaces. So the clocks' agents come first, and then the containers with an agent.
// The others follow one at a time: if several leave the network at once, some engines miscount its endpoints.
func removalOrder(containers []container.Summary) [][]container.Summary {
	var clocks, nodes, others []container.Summary
	for _, c := range containers {
		switch c.Labels[LabelRole] {
		case RoleClock:
			clocks = append(clocks, c)
		case RoleNode, RoleCompanion, RoleClient:
			nodes = append(nodes, c)
		default:
			others = append(others, c)
		}
	}
	return slices.AppendSeq([][]container.Summary{clocks, nodes}, slices.Chunk(others, 1))
}

// underWay returns the sorted ids of runs in progress. The lifeline container of the sure
// ones is running. The unclear ones have running containers, but no lifeline.
func underWay(containers []container.Summary) (sure, unclear []string) {
	lifelines := map[string]bool{} // by run: whether its lifeline is running
	for _, c := range containers {
		if c.Labels[LabelRole] == RoleLifeline {
			lifelines[c.Labels[LabelRun]] = c.State == container.StateRunning
		}
	}
	for _, c := range containers {
		run := c.Labels[LabelRun]
		if runs, known := lifelines[run]; runs {
			sure = append(sure, run)
		} else if !known && c.State == container.StateRunning {
			unclear = append(unclear, run)
		}
	}
	slices.Sort(sure)
	slices.Sort(unclear)
	return slices.Compact(sure), slices.Compact(unclear)
}

// RemoveContainer kills and removes a container. If the Docker engine is removing it
// already, RemoveContainer waits for that.
func RemoveContainer(ctx context.Context, cli *client.Client, id string) error {
	err := cli.ContainerRemove(ctx, id, container.RemoveOptions{Force: true, RemoveVolumes: true})
	if cerrdefs.IsConflict(err) {
		waiting, failed := cli.ContainerWait(ctx, id, container.WaitConditionRemoved)
		select {
		case <-waiting:
			return nil
		case err = <-failed:
		}
	}
	return IgnoreNotFound(err)
}

// removeNetwork removes a network. Some engines refuse this for a network without
// containers, after several containers have left it at once. Then the error explains how
// to remove the network.
func removeNetwork(ctx context.Context, cli *client.Client, id string) error {
	err := IgnoreNotFound(cli.NetworkRemove(ctx, id))
	if err != nil && strings.Contains(err.Error(), "has active endpoints") {
		return fmt.Errorf("%w. If the network has no containers, restart the docker engine and try again", err)
	}
	return err
}

// IgnoreNotFound returns nil if err means that an object does not exist, and err
// otherwise.
func IgnoreNotFound(err error) error {
	if cerrdefs.IsNotFound(err) {
		return nil
	}
	return err
}

// removeEach calls remove for all items, several at once. It appends the names of the removed
// items to gone, and returns the errors of the others.
func removeEach[T any](items []T, gone *[]string, remove func(T) (name string, err error)) error {
	var mu sync.Mutex
	jobs := NewThrottle()
	return parallel.Each(items, func(item T) error {
		return jobs.Do(func() error {
			name, err := remove(item)
			if err == nil {
				mu.Lock()
				defer mu.Unlock()
				*gone = append(*gone, name)
			}
			return err
		})
	})
}
