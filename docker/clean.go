package docker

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

	"github.com/torture-harness/torture/docker/images"
)

// A Report lists objects that torture created on a Docker engine, by name and sorted.
// Clean returns the removed objects, and Left the leftovers of earlier runs.
type Report struct {
	Containers []string `json:"containers"`
	Networks   []string `json:"networks"`
	Volumes    []string `json:"volumes"`
	Images     []string `json:"images,omitempty"`
	// Built are the images that were built from recipes. They are kept for later runs, so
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

// Clean removes the containers, networks and volumes of the runs with the given ids.
// Without ids, it removes those of all runs, even of runs in progress, and torture's
// images too, the built ones included. Only objects with torture's label are removed. If
// an object cannot be removed, Clean still removes the others, and then returns an error.
func Clean(ctx context.Context, runs ...string) (Report, error) {
	cli, err := connect()
	if err != nil {
		return Report{}, err
	}
	defer cli.Close()
	if _, err := inspect(ctx, cli); err != nil {
		return Report{}, err
	}
	if len(runs) == 0 {
		r, sweepErr := sweep(ctx, cli, "")
		if sweepErr != nil && checkEngine(ctx, cli) != nil {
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

// CleanImages removes the images that were built from recipes. If a container uses one,
// CleanImages still removes the others, and then returns an error.
func CleanImages(ctx context.Context) (Report, error) {
	cli, err := connect()
	if err != nil {
		return Report{}, err
	}
	defer cli.Close()
	if _, err := inspect(ctx, cli); err != nil {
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

// Left lists the leftovers of earlier runs, torture's images, and the runs in progress.
// It removes nothing.
func Left(ctx context.Context) (Report, error) {
	cli, err := connect()
	if err != nil {
		return Report{}, err
	}
	defer cli.Close()
	if _, err := inspect(ctx, cli); err != nil {
		return Report{}, err
	}
	r, err := remove(ctx, cli, "", false)
	if err == nil {
		r.Built, err = images.List(ctx, cli)
	}
	return r, err
}

// quiet is how long no new object must appear on the Docker engine before a removal is
// complete.
const quiet = time.Second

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
		if err != nil && checkEngine(ctx, cli) != nil {
			return all.unique(), err
		}
		select {
		case <-ctx.Done():
			return all.unique(), errors.Join(err, fmt.Errorf("docker: clean: %w", ctx.Err()))
		case <-time.After(quiet / 2):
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

// remove removes the objects of a run. If run is "", it removes those of all runs, and
// torture's images. If really is false, it removes nothing and lists the leftovers, as
// Left does.
func remove(ctx context.Context, cli *client.Client, run string, really bool) (r Report, err error) {
	mine := runFilter(run)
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
	inUse := func(labels map[string]string) bool { return slices.Contains(r.UnderWay, labels[labelRun]) }
	imagesInUse := map[string]bool{}
	containers = slices.DeleteFunc(containers, func(c container.Summary) bool {
		if inUse(c.Labels) {
			imagesInUse[c.ImageID] = true
		}
		return inUse(c.Labels)
	})
	// Nodes are removed first, since they use the network of their agents. The agents follow one
	// at a time: if several leave the network at once, some engines miscount its endpoints.
	isNode := func(c container.Summary) bool { return c.Labels[labelRole] == roleNode }
	others := slices.DeleteFunc(slices.Clone(containers), isNode)
	nodes := slices.DeleteFunc(containers, func(c container.Summary) bool { return !isNode(c) })
	for _, some := range slices.AppendSeq([][]container.Summary{nodes}, slices.Chunk(others, 1)) {
		note(removeEach(some, &r.Containers, func(c container.Summary) (string, error) {
			return strings.TrimPrefix(append(c.Names, c.ID)[0], "/"), do(func() error { return removeContainer(ctx, cli, c.ID) })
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
		return v.Name, do(func() error { return ignoreNotFound(cli.VolumeRemove(ctx, v.Name, true)) })
	}))

	if run == "" {
		made, err := madeImages(ctx, cli)
		note(err)
		made = slices.DeleteFunc(made, func(i madeImage) bool { return imagesInUse[i.id] })
		note(removeEach(made, &r.Images, func(i madeImage) (string, error) {
			return i.name, do(func() error {
				_, err := cli.ImageRemove(ctx, i.id, image.RemoveOptions{Force: true, PruneChildren: true})
				return ignoreNotFound(err)
			})
		}))
	}
	if err = errors.Join(errs...); err != nil {
		err = fmt.Errorf("docker: clean: %w", err)
	}
	return r.unique(), err
}

// underWay returns the sorted ids of runs in progress. The lifeline container of the sure
// ones is running. The unclear ones have running containers, but no lifeline.
func underWay(containers []container.Summary) (sure, unclear []string) {
	lifelines := map[string]bool{} // by run: whether its lifeline is running
	for _, c := range containers {
		if c.Labels[labelRole] == roleLifeline {
			lifelines[c.Labels[labelRun]] = c.State == container.StateRunning
		}
	}
	for _, c := range containers {
		run := c.Labels[labelRun]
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

// removeContainer kills and removes a container. If the Docker engine is removing it
// already, removeContainer waits for that.
func removeContainer(ctx context.Context, cli *client.Client, id string) error {
	err := cli.ContainerRemove(ctx, id, container.RemoveOptions{Force: true, RemoveVolumes: true})
	if cerrdefs.IsConflict(err) {
		waiting, failed := cli.ContainerWait(ctx, id, container.WaitConditionRemoved)
		select {
		case <-waiting:
			return nil
		case err = <-failed:
		}
	}
	return ignoreNotFound(err)
}

// removeNetwork removes a network. Some engines refuse this for a network without
// containers, after several containers have left it at once. Then the error explains how
// to remove the network.
func removeNetwork(ctx context.Context, cli *client.Client, id string) error {
	err := ignoreNotFound(cli.NetworkRemove(ctx, id))
	if err != nil && strings.Contains(err.Error(), "has active endpoints") {
		return fmt.Errorf("%w. If the network has no containers, restart the docker engine and try again", err)
	}
	return err
}

// ignoreNotFound returns nil if err means that an object does not exist, and err
// otherwise.
func ignoreNotFound(err error) error {
	if cerrdefs.IsNotFound(err) {
		return nil
	}
	return err
}

// removeEach calls remove for all items, several at once. It appends the names of the removed
// items to gone, and returns the errors of the others.
func removeEach[T any](items []T, gone *[]string, remove func(T) (name string, err error)) error {
	var mu sync.Mutex
	jobs := newThrottle()
	return inParallel(items, func(item T) error {
		return jobs.do(func() error {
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
