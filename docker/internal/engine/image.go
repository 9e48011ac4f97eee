package engine

import (
	"archive/tar"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"time"

	cerrdefs "github.com/containerd/errdefs"
	"github.com/docker/docker/api/types/image"
	"github.com/docker/docker/client"
	"go.uber.org/zap"

	"github.com/torture-harness/torture/internal/blackbox/pinned"
	"github.com/torture-harness/torture/system"
)

const (
	repository = "torture"
	// NodeUser is the user and group id of the node's process, which has no privileges.
	NodeUser = 1000
	// DataDir is the directory of the image in which a node may write.
	DataDir = "/data"
)

// StartTimeout limits the time in which the Docker engine must start a cluster, including
// its image. Normally this takes some seconds.
const StartTimeout = 2 * time.Minute

// imageChanges are the Dockerfile instructions with which the engine turns the imported
// file system into an image.
var imageChanges = []string{`ENTRYPOINT ["/` + programName + `"]`, "ENV LD_LIBRARY_PATH=/" + libraryDir, "LABEL " + label + "=1"}

// Prepare implements docker.Prepare, which documents it.
func Prepare(ctx context.Context, binary string, say func(string)) (Info, error) {
	cli, err := Connect()
	if err != nil {
		return Info{}, err
	}
	defer cli.Close()
	info, err := Inspect(ctx, cli)
	if err != nil {
		return info, err
	}
	if PreparedImage(ctx, cli, binary) != "" {
		return info, nil
	}
	if say == nil {
		say = func(string) {}
	}
	files, err := Files(ctx, binary, info.Arch, say)
	if err != nil {
		return info, fmt.Errorf("the docker engine at %s needs an executable for its containers: %w", info.Host, err)
	}
	limited, cancel := WithTimeout(ctx, cli, StartTimeout)
	defer cancel()
	name, err := EnsureImage(limited, cli, files, zap.NewNop())
	if err != nil {
		return info, fmt.Errorf("the docker engine at %s cannot import an image: %w (see DOCKER_HOST)", info.Host, err)
	}
	pinned.Add(ctx, ownImage(binary), name)
	return info, nil
}

// ownImage returns the key under which package pinned has the image of an executable. No declared image
// has a space in its reference.
func ownImage(binary string) system.Image { return system.Image{Ref: repository + " " + binary} }

// PreparedImage returns the name of the image that Prepare has chosen for this command, or for the hunt that
// has started it. The result is "" if there is none, or if the engine no longer has it. It saves each run
// from reading and hashing the executable.
func PreparedImage(ctx context.Context, cli *client.Client, binary string) string {
	name := pinned.Image(ctx, ownImage(binary)).ID
	if name == "" {
		return ""
	}
	ctx, cancel := WithTimeout(ctx, cli, Timeout)
	defer cancel()
	if _, err := cli.ImageInspect(ctx, name); err != nil {
		return ""
	}
	return name
}

// EnsureImage creates an image with the given files, unless the Docker engine has it, and
// returns its name. The name contains a hash of the files. Since the files are imported
// as a tar archive, no builder and no registry are needed. A new image replaces older
// ones.
func EnsureImage(ctx context.Context, cli *client.Client, files []File, log *zap.Logger) (string, error) {
	layer, err := layer(files)
	if err != nil {
		return "", err
	}
	name := repository + ":" + hash(layer, fmt.Append(nil, imageChanges))
	if _, err := cli.ImageInspect(ctx, name); err == nil {
		return name, nil
	} else if !cerrdefs.IsNotFound(err) {
		return "", fmt.Errorf("look for docker image %s: %w", name, err)
	}
	progress, err := cli.ImageImport(ctx, image.ImportSource{Source: bytes.NewReader(layer), SourceName: "-"}, name, image.ImportOptions{Changes: imageChanges, Message: madeComment})
	if err != nil {
		return "", fmt.Errorf("import docker image %s: %w", name, err)
	}
	defer progress.Close()
	if err := importError(progress); err != nil {
		return "", fmt.Errorf("import docker image %s: %w", name, err)
	}
	if err := replaceImages(ctx, cli, name); err != nil {
		log.Warn("older images are left", zap.Error(err)) // harmless: they only need disk space
	}
	return name, nil
}

// layer returns the file system of the image as a tar archive: the files, and a data
// directory for the node.
func layer(files []File) ([]byte, error) {
	size := 0
	for _, f := range files {
		size += len(f.Content) + 4<<10
	}
	buf := bytes.NewBuffer(make([]byte, 0, size))
	w := tar.NewWriter(buf)
	// A new volume gets the owner and the mode of the directory at which it is mounted.
	// The agent may write to it as a member of the group.
	if err := w.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: "data/", Mode: 0o775, Uid: NodeUser, Gid: NodeUser}); err != nil {
		return nil, err
	}
	made := map[string]bool{".": true}
	for _, f := range files {
		if err := errors.Join(addFolder(w, path.Dir(f.Name), made), w.WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Name: f.Name, Mode: 0o755, Size: int64(len(f.Content))})); err != nil {
			return nil, err
		}
		if _, err := w.Write(f.Content); err != nil {
			return nil, err
		}
	}
	err := w.Close()
	return buf.Bytes(), err
}

// addFolder writes a directory and its parents to the archive w, unless they are in made.
// If a directory is missing in the archive, engines create it for root only.
func addFolder(w *tar.Writer, name string, made map[string]bool) error {
	if made[name] {
		return nil
	}
	made[name] = true
	return errors.Join(addFolder(w, path.Dir(name), made), w.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: name + "/", Mode: 0o755}))
}

// importError reads the Docker engine's progress report about an import to its end. It
// returns the error that the report contains, if any.
func importError(r io.Reader) error {
	for d := json.NewDecoder(r); ; {
		var line struct {
			Error       string // API 1.48 deprecates it for ErrorDetail
			ErrorDetail struct{ Message string }
		}
		switch err := d.Decode(&line); {
		case err == io.EOF:
			return nil
		case err != nil:
			return err
		case line.ErrorDetail.Message != "":
			return errors.New(line.ErrorDetail.Message)
		case line.Error != "":
			return errors.New(line.Error)
		}
	}
}

// ReplaceAfter is the age from which an image is replaced. A younger one may belong to another
// build of torture, which is about to create its containers. Tests change it.
var ReplaceAfter = time.Hour

// replaceImages removes torture's images that are older than ReplaceAfter, except the one named
// newest. It keeps images that the Docker engine refuses to remove: those with a container, a
// second name, or another image built upon them.
func replaceImages(ctx context.Context, cli *client.Client, newest string) error {
	images, err := madeImages(ctx, cli)
	errs := []error{err}
	// The engine's clock has dated the images, so the one that it has just created tells the time.
	fresh, err := cli.ImageInspect(ctx, newest)
	at := slices.IndexFunc(images, func(i madeImage) bool { return i.id == fresh.ID })
	if at < 0 {
		return errors.Join(append(errs, err)...)
	}
	now := images[at].created
	for _, i := range images {
		if i.id == fresh.ID || now.Sub(i.created) < ReplaceAfter {
			continue
		}
		if _, err := cli.ImageRemove(ctx, i.id, image.RemoveOptions{PruneChildren: true}); !cerrdefs.IsConflict(err) {
			errs = append(errs, IgnoreNotFound(err))
		}
	}
	return errors.Join(errs...)
}

// A madeImage is an image that torture created.
type madeImage struct {
	id, name string
	created  time.Time
}

// madeImages returns the images that torture created. It checks label and comment, since
// images that users build upon torture's inherit the label, but not the comment.
func madeImages(ctx context.Context, cli *client.Client) (made []madeImage, err error) {
	labelled, err := cli.ImageList(ctx, image.ListOptions{All: true, Filters: imageFilter()})
	errs := []error{err}
	for _, i := range labelled {
		c, err := cli.ImageInspect(ctx, i.ID)
		if errs = append(errs, IgnoreNotFound(err)); err == nil && c.Comment == madeComment {
			made = append(made, madeImage{i.ID, append(i.RepoTags, i.ID)[0], time.Unix(i.Created, 0)})
		}
	}
	return made, errors.Join(errs...)
}

// madeComment is the comment of torture's images.
const madeComment = "made by torture"
