// Package images provides the images of systems under test. It finds an image on the Docker
// engine, pulls it, or builds it from a Dockerfile or a recipe. A recipe needs no privileges. It needs
// a registry only if this machine lacks its tools, which then run in a container.
package images

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"

	cerrdefs "github.com/containerd/errdefs"
	"github.com/distribution/reference"
	"github.com/docker/docker/api/types/image"
	"github.com/docker/docker/client"

	"github.com/torture-harness/torture/system"
)

// Ensure returns the ID of the engine's image for want. It takes the first of these:
//
//  1. the engine's image want.ID
//  2. the engine's image want.Ref
//  3. an earlier build of want.Recipe
//  4. want.Ref from its registry
//  5. a new build of want.Recipe
//
// With want.Build, step 2 takes only an image that Ensure has not built and that is newer than its
// sources. A new build of the Dockerfile replaces the other steps.
//
// arch is the engine's architecture in Go's spelling. Only ctx limits the time of a pull or
// a build. Ensure reports progress to say, which may be nil, one call at a time.
func Ensure(ctx context.Context, cli *client.Client, arch string, want system.Image, say func(string)) (id string, err error) {
	if say == nil {
		say = func(string) {}
	}
	if err := Validate(want); err != nil {
		return "", err
	}
	if id, err := find(ctx, cli, want.ID); id != "" || err != nil {
		return id, err
	}
	if want.Ref == "" && want.Recipe == nil {
		return "", fmt.Errorf("the docker engine has no image %s, and the declaration has no name or recipe for it. Restore it with docker load", shortID(want.ID))
	}
	id, name, err := obtain(ctx, cli, arch, want, say)
	if err == nil && want.ID != "" && id != want.ID {
		say(fmt.Sprintf("the recorded image %s is gone: using %s (%s), which may differ", shortID(want.ID), name, shortID(id)))
	}
	return id, err
}

var imageID = regexp.MustCompile(`^(sha256:)?[0-9a-f]{12,64}$`)

var platformName = regexp.MustCompile(`^[a-zA-Z0-9_]+(/[a-zA-Z0-9_.-]+){0,2}$`)

// Validate returns an error unless want is well-formed. It contacts no engine.
func Validate(want system.Image) error {
	if want == (system.Image{}) {
		return errors.New("an image needs a name or a recipe")
	}
	if want.ID != "" && !imageID.MatchString(want.ID) {
		return fmt.Errorf("image ID %q: want sha256: and hexadecimal digits", want.ID)
	}
	if _, err := reference.ParseAnyReference(want.Ref); want.Ref != "" && err != nil {
		return fmt.Errorf("image %q: %w: want a name such as redis:7", want.Ref, err)
	}
	if want.Platform != "" && !platformName.MatchString(want.Platform) {
		return fmt.Errorf("platform %q: want one such as linux/amd64", want.Platform)
	}
	if want.Build != nil {
		return validateBuild(want)
	}
	if want.Recipe != nil {
		return validateRecipe(*want.Recipe)
	}
	return nil
}

// obtain returns the ID and the name of an image for want.Ref, want.Recipe or want.Build.
func obtain(ctx context.Context, cli *client.Client, arch string, want system.Image, say func(string)) (id, name string, err error) {
	var built string
	if want.Recipe != nil {
		built = recipeName(*want.Recipe, arch)
	}
	if want.Build == nil {
		if id, err := findFor(ctx, cli, want.Ref, want.Platform); id != "" || err != nil {
			return id, want.Ref, err
		}
		if id, err := find(ctx, cli, built); id != "" || err != nil {
			return id, built, err
		}
	}
	if cli, err = withoutTimeout(cli); err != nil {
		return "", "", err
	}
	defer cli.Close()
	if want.Build != nil {
		id, err = obtainBuilt(ctx, cli, want, say)
		return id, want.Ref, err
	}
	if want.Ref != "" {
		if id, err = pull(ctx, cli, want.Ref, want.Platform, say); err == nil {
			return id, want.Ref, nil
		}
		if ctx.Err() != nil {
			return "", "", fmt.Errorf("pull image %s: %w", want.Ref, ctx.Err())
		}
		if want.Recipe == nil {
			return "", "", fmt.Errorf("pull image %[1]s: %[2]w. Get it with `docker pull %[1]s`, or build it, and run again", want.Ref, err)
		}
		say(fmt.Sprintf("image %s cannot be pulled, so its recipe is built: %v", want.Ref, err))
	}
	if id, err = buildOnce(ctx, cli, arch, *want.Recipe, say); err != nil {
		return "", "", fmt.Errorf("build image %s: %w", built, err)
	}
	return id, built, nil
}

// find returns the ID of the engine's image with that name or ID, or "" if there is none.
func find(ctx context.Context, cli *client.Client, name string) (string, error) {
	found, err := inspect(ctx, cli, name)
	return found.ID, err
}

// inspect describes the engine's image with that name or ID. The result is zero if there is none.
func inspect(ctx context.Context, cli *client.Client, name string) (found image.InspectResponse, err error) {
	if name == "" {
		return found, nil
	}
	if found, err = cli.ImageInspect(ctx, name); err != nil && !cerrdefs.IsNotFound(err) {
		return found, fmt.Errorf("look for docker image %s: %w", name, err)
	}
	return found, nil
}

func shortID(id string) string { return fmt.Sprintf("%.12s", strings.TrimPrefix(id, "sha256:")) }
