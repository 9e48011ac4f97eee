package images

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/distribution/reference"
	"github.com/docker/docker/api/types/image"
	"github.com/docker/docker/api/types/registry"
	"github.com/docker/docker/client"
)

// pull makes the engine fetch ref from its registry, and returns the image's ID. platform may be "".
func pull(ctx context.Context, cli *client.Client, ref, platform string, say func(string)) (string, error) {
	found, err := fetch(ctx, cli, ref, platform, say)
	if err != nil || fits(found.Architecture, platform) {
		return found.ID, err
	}
	digest, err := variantDigest(ctx, cli, ref, platform)
	if err != nil {
		return "", err
	}
	if digest == "" { // older engines only warn of a missing platform
		return "", fmt.Errorf("the docker engine offers it for %s, and not for the platform %s. If the registry has that platform, remove the engine's image first", found.Architecture, platform)
	}
	named, err := reference.ParseNormalizedNamed(ref)
	if err != nil {
		return "", err
	}
	found, err = fetch(ctx, cli, named.Name()+"@"+digest, platform, say)
	return found.ID, err
}

// fetch sends one request for a pull, and describes the image that ref names afterwards.
func fetch(ctx context.Context, cli *client.Client, ref, platform string, say func(string)) (found image.InspectResponse, err error) {
	var received atomic.Int64
	defer during(say, func() string {
		if n := received.Load(); n > 0 {
			return fmt.Sprintf("pulling image %s: %d MB received", ref, n/1e6)
		}
		return "pulling image " + ref
	})()
	options := image.PullOptions{Platform: platform}
	var helperErr error // matters only if the image needs a login
	if named, err := reference.ParseNormalizedNamed(ref); err == nil {
		var login registry.AuthConfig
		if login, helperErr = readLogins().at(ctx, reference.Domain(named)); login.ServerAddress != "" {
			options.RegistryAuth, _ = registry.EncodeAuthConfig(login) // strings always have JSON
		}
	}
	answer, err := cli.ImagePull(ctx, ref, options)
	if err == nil {
		layers := map[string]int64{}
		err = readMessages(answer, func(m message) {
			if m.Status == "Downloading" {
				received.Add(m.ProgressDetail.Current - layers[m.ID])
				layers[m.ID] = m.ProgressDetail.Current
			}
		})
	}
	if err != nil && helperErr != nil {
		return found, fmt.Errorf("%w, after %w", err, helperErr)
	} else if err != nil {
		return found, err
	}
	found, err = inspect(ctx, cli, ref)
	if err == nil && found.ID == "" {
		err = errors.New("the docker engine ended the pull without the image")
	}
	return found, err
}
