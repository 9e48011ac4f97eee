package docker

import (
	"context"
	"io"

	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/system"
)

// Info describes a Docker engine.
type Info = engine.Info

// A Report lists objects that torture created on a Docker engine, by name and sorted.
// Clean returns the removed objects, and Left the leftovers of earlier runs.
type Report = engine.Report

// Available describes the engine that the docker command would use, according to
// DOCKER_HOST or its current context. It returns an error if the engine does not answer,
// or cannot run Linux containers.
func Available(ctx context.Context) (Info, error) {
	return engine.Available(ctx)
}

// Prepare creates the image for a cluster's containers, unless the Docker engine has it.
// Like Available, it returns a description of the engine. The description is complete
// even if only the image could not be created. binary has the meaning of Config.Binary.
// If torture must be built first, Prepare calls say with a message, and only ctx limits
// the time of the build.
func Prepare(ctx context.Context, binary string, say func(string)) (Info, error) {
	return engine.Prepare(ctx, binary, say)
}

// Resolve finds, pulls or builds the images of all containers of s. It returns s with their IDs, and
// with the ports, volumes, health checks and stop signals that they declare. It also checks the
// networks and the engine settings. Only ctx limits its time; say gets the progress.
func Resolve(ctx context.Context, s system.System, say func(string)) (system.System, error) {
	return engine.Resolve(ctx, s, say)
}

// Executable returns a static build of the running program for linux/arch, which runs in any image.
// binary has the meaning of Config.Binary. If the program must be built first, Executable calls say
// with a message. It needs no engine.
func Executable(ctx context.Context, binary, arch string, say func(string)) ([]byte, error) {
	return engine.Executable(ctx, binary, arch, say)
}

// SaveImages writes the engine's images with these IDs to w, as docker save does. They keep their names.
func SaveImages(ctx context.Context, ids []string, w io.Writer) error {
	return engine.SaveImages(ctx, ids, w)
}

// LoadImages adds the images of an archive from SaveImages to the engine.
func LoadImages(ctx context.Context, archive io.Reader) error {
	return engine.LoadImages(ctx, archive)
}

// Clean removes the containers, networks and volumes of the runs with the given ids.
// Without ids, it removes those of all runs, even of runs in progress, and torture's
// images too, the built ones included. Only objects with torture's label are removed. If
// an object cannot be removed, Clean still removes the others, and then returns an error.
func Clean(ctx context.Context, runs ...string) (Report, error) {
	return engine.Clean(ctx, runs...)
}

// CleanImages removes the images that were built from recipes and Dockerfiles. If a container uses one,
// CleanImages still removes the others, and then returns an error.
func CleanImages(ctx context.Context) (Report, error) {
	return engine.CleanImages(ctx)
}

// Left lists the leftovers of earlier runs, torture's images, and the runs in progress.
// It removes nothing.
func Left(ctx context.Context) (Report, error) {
	return engine.Left(ctx)
}
