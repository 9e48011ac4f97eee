package images

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	cerrdefs "github.com/containerd/errdefs"
	"github.com/distribution/reference"
	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/filters"
	"github.com/docker/docker/api/types/image"
	"github.com/docker/docker/client"
)

// Built is an image that Ensure has built from a recipe or a Dockerfile.
type Built struct {
	Name  string `json:"name"` // the ID, if a killed build has left the image without a name
	ID    string `json:"id"`
	Bytes int64  `json:"bytes"`
}

// List returns the engine's built images, sorted by name. It omits pulled images, images built
// upon torture's, and images that a user has renamed.
func List(ctx context.Context, cli *client.Client) (built []Built, err error) {
	labelled, err := cli.ImageList(ctx, image.ListOptions{Filters: filters.NewArgs(filters.Arg("label", builtLabel))})
	if err != nil {
		return nil, fmt.Errorf("list built images: %w", err)
	}
	for _, i := range labelled {
		details, err := cli.ImageInspect(ctx, i.ID)
		switch name := i.Labels[builtLabel]; {
		case err != nil && !cerrdefs.IsNotFound(err):
			return nil, fmt.Errorf("list built images: %w", err)
		case details.Comment != builtComment:
		case len(details.RepoTags) == 0:
			built = append(built, Built{i.ID, i.ID, i.Size})
		case hasName(details.RepoTags, name):
			built = append(built, Built{name, i.ID, i.Size})
		}
	}
	// A user's image may have inherited this label, so the names decide.
	if labelled, err = cli.ImageList(ctx, image.ListOptions{Filters: filters.NewArgs(filters.Arg("label", dockerfileLabel))}); err != nil {
		return nil, fmt.Errorf("list built images: %w", err)
	}
	for _, i := range labelled {
		for _, name := range []string{i.Labels[dockerfileLabel], keptName(i.ID)} {
			if hasName(i.RepoTags, name) {
				built = append(built, Built{familiar(name), i.ID, i.Size})
				break
			}
		}
	}
	slices.SortFunc(built, func(a, b Built) int { return strings.Compare(a.Name, b.Name) })
	return built, nil
}

// familiar returns an image's name as the docker command prints it: with a tag, and without Docker Hub.
func familiar(name string) string {
	named, err := reference.ParseDockerRef(name)
	if err != nil {
		return name
	}
	return reference.FamiliarString(named)
}

// hasName reports whether name is among an image's tags. Podman adds a registry to a name without one.
func hasName(tags []string, name string) bool {
	return slices.ContainsFunc(tags, func(tag string) bool {
		return familiar(tag) == familiar(name) || tag == "localhost/"+familiar(name)
	})
}

// Remove removes a built image, with the container that a killed build has left. It returns an
// error if another container uses the image. An image with a second name only loses torture's.
func Remove(ctx context.Context, cli *client.Client, b Built) error {
	left, err := cli.ContainerList(ctx, container.ListOptions{All: true, Filters: filters.NewArgs(filters.Arg("label", buildLabel))})
	for _, c := range left {
		if c.ImageID == b.ID {
			_ = cli.ContainerRemove(ctx, c.ID, container.RemoveOptions{}) // if it stays, the next error names it
		}
	}
	if err == nil {
		err = removeNames(ctx, cli, b.Name)
	}
	switch {
	case err == nil, cerrdefs.IsNotFound(err):
		return nil
	case cerrdefs.IsConflict(err):
		return fmt.Errorf("image %s is in use: %w. Wait for the end of the run, or remove the container", b.Name, err)
	}
	return fmt.Errorf("remove image %s: %w", b.Name, err)
}

// removeNames removes name and the image's keptName. If the engine refuses, the image keeps both.
func removeNames(ctx context.Context, cli *client.Client, name string) error {
	found, err := inspect(ctx, cli, name)
	if err != nil {
		return err
	}
	kept := keptName(found.ID)
	hasBoth := name != kept && hasName(found.RepoTags, kept)
	if hasBoth {
		if _, err := cli.ImageRemove(ctx, kept, image.RemoveOptions{}); err != nil {
			return err
		}
	}
	_, err = cli.ImageRemove(ctx, name, image.RemoveOptions{PruneChildren: true})
	if err != nil && hasBoth {
		return errors.Join(err, cli.ImageTag(ctx, found.ID, kept))
	}
	return err
}
