// Package registry pushes directories to a container registry as an image. It needs no container engine.
package registry

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"

	"github.com/distribution/reference"
	"github.com/opencontainers/image-spec/specs-go"
	oci "github.com/opencontainers/image-spec/specs-go/v1"
	"oras.land/oras-go/v2"
	"oras.land/oras-go/v2/content"
	"oras.land/oras-go/v2/errdef"
	"oras.land/oras-go/v2/registry/remote"
	"oras.land/oras-go/v2/registry/remote/auth"
	"oras.land/oras-go/v2/registry/remote/credentials"
	"oras.land/oras-go/v2/registry/remote/errcode"
	"oras.land/oras-go/v2/registry/remote/retry"
)

// plainPrefix, before the name of a repository, means that its registry has no TLS.
const plainPrefix = "http://"

// A Repository is a place for images in a registry.
type Repository struct {
	name  string // with its host
	plain bool
}

// Parse returns the repository of a text such as registry.example.org/team/torture. With http://
// before it, the registry is reached without TLS.
func Parse(text string) (Repository, error) {
	name, plain := strings.CutPrefix(strings.TrimPrefix(text, "https://"), plainPrefix)
	name = strings.TrimSuffix(name, "/")
	named, err := reference.ParseNamed(name) // without a host, it is an error: a push to a public registry must be meant
	if err != nil || !reference.IsNameOnly(named) {
		return Repository{}, errors.New("want a host and a repository without a tag, such as registry.example.org/team/torture")
	}
	return Repository{name, plain}, nil
}

// String returns the form that Parse takes.
func (r Repository) String() string {
	if r.plain {
		return plainPrefix + r.name
	}
	return r.name
}

// Image returns the name by which a node pulls the image with that tag.
func (r Repository) Image(tag string) string { return r.name + ":" + tag }

// open returns a client that logs in as the docker command does.
func (r Repository) open() (*remote.Repository, error) {
	repo, err := remote.NewRepository(r.name)
	if err != nil {
		return nil, err
	}
	client := &auth.Client{Client: retry.DefaultClient, Cache: auth.NewCache()}
	if logins, err := credentials.NewStoreFromDocker(credentials.StoreOptions{}); err == nil { // a registry may need no login
		client.Credential = credentials.Credential(logins)
	}
	repo.Client, repo.PlainHTTP = client, r.plain
	return repo, nil
}

// Content is the content of an image for Linux.
type Content struct {
	Arch string
	// Layers are directories that each become a layer at the image's root. Every user can read and execute
	// their files. A layer that the registry has is not sent again.
	Layers []string
	Config oci.ImageConfig
}

// Push stores an image under the tag.
func (r Repository) Push(ctx context.Context, tag string, c Content) error {
	if err := r.push(ctx, tag, c); err != nil {
		return fmt.Errorf("push the image %s: %w%s", r.Image(tag), err, r.remedy(err))
	}
	return nil
}

func (r Repository) push(ctx context.Context, tag string, c Content) error {
	repo, err := r.open()
	if err != nil {
		return err
	}
	config := oci.Image{Platform: oci.Platform{OS: "linux", Architecture: c.Arch}, Config: c.Config, RootFS: oci.RootFS{Type: "layers"}}
	manifest := oci.Manifest{Versioned: specs.Versioned{SchemaVersion: 2}, MediaType: oci.MediaTypeImageManifest}
	for _, dir := range c.Layers {
		l, err := pushLayer(ctx, repo, dir)
		if err != nil {
			return err
		}
		manifest.Layers, config.RootFS.DiffIDs = append(manifest.Layers, l.Descriptor), append(config.RootFS.DiffIDs, l.diffID)
	}
	text, _ := json.Marshal(config) // both have only plain data
	manifest.Config = content.NewDescriptorFromBytes(oci.MediaTypeImageConfig, text)
	if err := pushBlob(ctx, repo, manifest.Config, bytes.NewReader(text)); err != nil {
		return err
	}
	text, _ = json.Marshal(manifest)
	return retryUpload(ctx, func() error {
		_, err := oras.TagBytes(ctx, repo, manifest.MediaType, text, tag)
		return err
	})
}

func pushLayer(ctx context.Context, repo *remote.Repository, dir string) (layer, error) {
	file, err := os.CreateTemp("", "torture-layer-*")
	if err != nil {
		return layer{}, err
	}
	defer os.Remove(file.Name())
	defer file.Close()
	l, err := writeLayer(ctx, file, dir)
	if err != nil {
		return l, err
	}
	if there, err := repo.Exists(ctx, l.Descriptor); there || err != nil {
		return l, err
	}
	return l, pushBlob(ctx, repo, l.Descriptor, file)
}

func pushBlob(ctx context.Context, repo *remote.Repository, blob oci.Descriptor, data io.ReaderAt) error {
	return retryUpload(ctx, func() error { return repo.Push(ctx, blob, io.NewSectionReader(data, 0, blob.Size)) })
}

// remedy returns a sentence to append to err, or "".
func (r Repository) remedy(err error) string {
	var refused *errcode.ErrorResponse
	denied := errors.As(err, &refused) && (refused.StatusCode == http.StatusUnauthorized || refused.StatusCode == http.StatusForbidden)
	switch host, _, _ := strings.Cut(r.name, "/"); {
	case denied || errors.Is(err, auth.ErrBasicCredentialNotFound):
		return ". Log in with docker login " + host + ", as a user who may push"
	case errors.Is(err, http.ErrSchemeMismatch):
		return ". For a registry without TLS, pass " + plainPrefix + r.name
	}
	return ""
}

// Remove deletes the image with that tag, if it exists. Its layers stay until the registry collects its garbage.
// Many registries refuse the request, so the error tells the user what stays and how to delete it.
func (r Repository) Remove(ctx context.Context, tag string) error {
	if err := r.remove(ctx, tag); err != nil {
		const remedy = "Delete it with the registry's own tools. It contains the images of the tested system, and any large files that the system mounts. Both may have passwords"
		return fmt.Errorf("the image %s stays in its registry: %w. %s", r.Image(tag), err, remedy)
	}
	return nil
}

func (r Repository) remove(ctx context.Context, tag string) error {
	repo, err := r.open()
	if err != nil {
		return err
	}
	image, err := repo.Resolve(ctx, tag)
	if errors.Is(err, errdef.ErrNotFound) {
		return nil
	} else if err != nil {
		return err
	}
	return repo.Delete(ctx, image)
}
