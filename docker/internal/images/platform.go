package images

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/docker/docker/api/types/image"
	"github.com/docker/docker/api/types/versions"
	"github.com/docker/docker/client"
)

// fits reports whether an image of the architecture arch, in Go's spelling, is one for platform.
func fits(arch, platform string) bool {
	parts := strings.Split(strings.TrimPrefix(strings.ToLower(platform), "linux"), "/")
	aliases := map[string]string{"x86_64": "amd64", "x86-64": "amd64", "aarch64": "arm64", "i386": "386"}
	return len(parts) < 2 || arch == cmp.Or(aliases[parts[1]], parts[1])
}

// findFor returns an ID whose containers run the engine's image ref for platform, or "" if there is
// none. platform may be "".
func findFor(ctx context.Context, cli *client.Client, ref, platform string) (string, error) {
	found, err := inspect(ctx, cli, ref)
	if err != nil || found.ID == "" || fits(found.Architecture, platform) {
		return found.ID, err
	}
	digest, err := variantDigest(ctx, cli, ref, platform)
	if err != nil {
		return "", err
	}
	return find(ctx, cli, digest)
}

// variantDigest returns the digest of the manifest for platform in the engine's image ref, or "".
//
// In containerd's image store, the variants of an image share one ID, which stands for the native
// variant if that is present. A variant's digest becomes an ID of its own when that digest is pulled.
func variantDigest(ctx context.Context, cli *client.Client, ref, platform string) (string, error) {
	if versions.LessThan(cli.ClientVersion(), "1.48") { // earlier engines do not list variants
		return "", nil
	}
	found, err := cli.ImageInspect(ctx, ref, client.ImageInspectWithManifests(true))
	if err != nil {
		return "", fmt.Errorf("look for docker image %s: %w", ref, err)
	}
	for _, m := range found.Manifests {
		isPresentImage := m.Available && m.Kind == image.ManifestKindImage && m.ImageData != nil
		if isPresentImage && fits(m.ImageData.Platform.Architecture, platform) {
			return m.Descriptor.Digest.String(), nil
		}
	}
	return "", nil
}
