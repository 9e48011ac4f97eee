package images

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/docker/docker/api/types/image"
	"github.com/docker/docker/client"

	"github.com/torture-harness/torture/system"
)

// Marks of a built image. A user's image that is built upon it inherits the label, but not
// the comment. The images of torture's own nodes, which replace each other, have neither.
const (
	builtLabel   = "torture.recipe" // its value is the image's name
	builtComment = "built by torture from a recipe"
)

// A build turns one recipe into an image.
type build struct {
	cli    *client.Client
	recipe system.Recipe
	arch   string
	name   string // of the image
	dir    string // for all temporary files
	say    func(string)

	labels []string // further labels of the image, each NAME=VALUE
}

// buildOnce returns the ID of the recipe's image. If another process is building that image,
// buildOnce waits for it.
func buildOnce(ctx context.Context, cli *client.Client, arch string, r system.Recipe, say func(string)) (string, error) {
	name := recipeName(r, arch)
	dir, release, err := lockWorkDir(ctx, name, say)
	if err != nil {
		return "", err
	}
	defer release()
	if id, err := find(ctx, cli, name); id != "" || err != nil {
		return id, err
	}
	say(fmt.Sprintf("building image %s. Later runs reuse it", name))
	begin := time.Now()
	id, err := (&build{cli: cli, recipe: r, arch: arch, name: name, dir: dir, say: say}).run(ctx)
	if err != nil {
		return "", cmp.Or(ctx.Err(), err)
	}
	say(fmt.Sprintf("built image %s in %v", name, time.Since(begin).Round(time.Second)))
	return id, nil
}

func (b *build) run(ctx context.Context) (string, error) {
	archive, err := os.Create(filepath.Join(b.dir, "root.tar"))
	if err != nil {
		return "", err
	}
	defer archive.Close()
	host, err := newHostBuilder(b.dir)
	if err != nil {
		return "", err
	}
	root, fill := newRootFS(archive), b.addDebian
	if b.recipe.Module != "" {
		fill = b.addModule
	}
	if err := fill(ctx, host, root); err != nil {
		return "", err
	}
	if err := root.close(); err != nil {
		return "", err
	}
	if _, err := archive.Seek(0, io.SeekStart); err != nil {
		return "", err
	}
	if command := compilePython(root); command != nil {
		defer b.step("precompiling Python's standard library")()
		return b.importAfter(ctx, archive, command)
	}
	defer b.step("importing the image")()
	return b.importAs(ctx, archive, b.name)
}

// step reports a step of the build until stop is called.
func (b *build) step(what string) (stop func()) {
	return during(b.say, func() string { return what })
}

// importAs makes an image of a tar archive, and returns its ID. name may be "".
func (b *build) importAs(ctx context.Context, archive io.Reader, name string) (id string, err error) {
	changes := []string{"ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "LABEL " + builtLabel + "=" + b.name}
	for _, label := range b.labels {
		changes = append(changes, "LABEL "+label)
	}
	answer, err := b.cli.ImageImport(ctx, image.ImportSource{Source: archive, SourceName: "-"}, name, image.ImportOptions{Message: builtComment, Changes: changes})
	if err == nil {
		err = readMessages(answer, func(m message) { id = strings.TrimSpace(m.Status) })
	}
	if err == nil && !imageID.MatchString(id) {
		err = errors.New("the answer has no image ID")
	}
	if err != nil {
		return "", fmt.Errorf("import into the docker engine: %w", err)
	}
	return id, nil
}
