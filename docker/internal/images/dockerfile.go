package images

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	buildapi "github.com/docker/docker/api/types/build"
	"github.com/docker/docker/api/types/image"
	"github.com/docker/docker/client"

	"github.com/torture-harness/torture/internal/base/proc"
	"github.com/torture-harness/torture/system"
)

// dockerfileLabel marks an image that torture has built from a Dockerfile. Its value is the image's name.
const dockerfileLabel = "torture.dockerfile"

// remoteContext matches the contexts that the builder fetches itself.
var remoteContext = regexp.MustCompile(`^(https?://|git://|ssh://|git@)`)

func validateBuild(want system.Image) error {
	switch b := want.Build; {
	case want.Ref == "":
		return errors.New("build: the image needs a name")
	case !b.Prebuilt && !filepath.IsAbs(b.Context) && !remoteContext.MatchString(b.Context):
		return fmt.Errorf("build: context %q: want an absolute path, or the URL of a Git repository", b.Context)
	}
	return nil
}

// obtainBuilt returns the ID of the image for want.Build. The user's own image of that name is used as it
// is, since it may have been built with other arguments. If its sources have changed since, they are built under another name,
// so that the run tests the present code. An image that torture has built is built again.
func obtainBuilt(ctx context.Context, cli *client.Client, want system.Image, say func(string)) (string, error) {
	found, err := inspect(ctx, cli, want.Ref)
	if err != nil {
		return "", err
	}
	builtByTorture := found.Config != nil && found.Config.Labels[dockerfileLabel] == want.Ref
	switch builtByUser := found.ID != "" && !builtByTorture; {
	case builtByUser:
		changed := changedSince(*want.Build, lastBuilt(found))
		if changed == "" {
			say(fmt.Sprintf("using your image %s as it is, since it is newer than its sources", want.Ref))
			return found.ID, nil
		}
		if want.Build.Prebuilt {
			return "", fmt.Errorf("%s has changed since you built %s, and that build has settings that torture does not support. Run docker compose build", changed, want.Ref)
		}
		say(fmt.Sprintf("%s has changed since you built %s, so torture builds its own image. To test yours, run docker compose build", changed, want.Ref))
		want.Ref = rebuiltName(want.Ref)
	case want.Build.Prebuilt:
		return "", fmt.Errorf("the build of image %s has settings that torture does not support, such as secrets. Run docker compose build", want.Ref)
	}
	// Until the image has its second name, another build of want.Ref could replace it.
	_, release, err := lockWorkDir(ctx, want.Ref, say)
	if err != nil {
		return "", err
	}
	defer release()
	if err := buildDockerfile(ctx, cli, want, say); err != nil {
		return "", fmt.Errorf("build image %s: %w", want.Ref, cmp.Or(ctx.Err(), err))
	}
	id, err := find(ctx, cli, want.Ref)
	if err != nil {
		return "", err
	}
	if id == "" {
		return "", fmt.Errorf("build image %s: the build ended, but the docker engine lacks the image. Check docker buildx ls", want.Ref)
	}
	if err := cli.ImageTag(ctx, id, keptName(id)); err != nil {
		return "", fmt.Errorf("keep image %s for replays: %w", want.Ref, err)
	}
	return id, nil
}

// lastBuilt returns when an image was last built. A build that takes all layers from its cache only sets the tag anew.
func lastBuilt(i image.InspectResponse) time.Time {
	created, _ := time.Parse(time.RFC3339Nano, i.Created) // an image need not have that field
	return slices.MaxFunc([]time.Time{created, i.Metadata.LastTagTime}, time.Time.Compare)
}

// rebuiltName returns the name under which torture builds the sources of the user's image ref.
func rebuiltName(ref string) string {
	return fmt.Sprintf("torture-rebuild:%.6x", sha256.Sum256([]byte(ref)))
}

// keptName returns the second name of a Dockerfile's image. The next build takes the first name, and
// containerd's image store drops an image without a name, although a run has recorded its ID.
func keptName(id string) string { return "torture-build:" + shortID(id) }

// buildDockerfile builds with BuildKit if the docker command can, as docker compose does. Otherwise
// the engine's classic builder does it. An error quotes the end of the build's output.
func buildDockerfile(ctx context.Context, cli *client.Client, want system.Image, say func(string)) error {
	if b := want.Build; !remoteContext.MatchString(b.Context) {
		if _, err := os.Stat(b.Context); err != nil {
			return fmt.Errorf("context: %w", err)
		}
	}
	defer during(say, func() string { return "building image " + want.Ref })()
	if os.Getenv("DOCKER_BUILDKIT") != "0" && exec.CommandContext(ctx, "docker", "buildx", "version").Run() == nil {
		return buildWithBuildKit(ctx, want)
	}
	for attempt := 1; ; attempt++ {
		err := buildClassic(ctx, cli, want)
		if err == nil || attempt == classicAttempts || !strings.Contains(err.Error(), `unable to find image "sha256:`) {
			return err
		}
	}
}

// classicAttempts is how often a classic build is tried if an image vanishes under it. That builder lists
// the engine's images to search its cache, and fails if another program removes one of them meanwhile.
const classicAttempts = 3

// dockerfilePath returns the path of the Dockerfile of a local context.
func dockerfilePath(b system.Build) string {
	if filepath.IsAbs(b.Dockerfile) {
		return b.Dockerfile
	}
	return filepath.Join(b.Context, cmp.Or(b.Dockerfile, "Dockerfile"))
}

func buildWithBuildKit(ctx context.Context, want system.Image) error {
	b := *want.Build
	file := b.Dockerfile
	if b.Inline != "" {
		file = "-"
	} else if !remoteContext.MatchString(b.Context) {
		file = dockerfilePath(b)
	}
	args := []string{"build", "--load", "--progress=plain", "--tag=" + want.Ref, "--label=" + dockerfileLabel + "=" + want.Ref}
	for _, option := range [][2]string{{"file", file}, {"target", b.Target}, {"platform", want.Platform}} {
		if option[1] != "" {
			args = append(args, "--"+option[0]+"="+option[1])
		}
	}
	for _, name := range slices.Sorted(maps.Keys(b.Args)) {
		args = append(args, "--build-arg="+name+"="+b.Args[name])
	}
	cmd := exec.CommandContext(ctx, "docker", append(args, b.Context)...)
	cmd.Stdin, cmd.WaitDelay = strings.NewReader(b.Inline), 5*time.Second
	// An attestation would give even a cached build a new ID. Older builders refuse --provenance=false.
	cmd.Env = append(cmd.Environ(), "BUILDX_NO_DEFAULT_ATTESTATIONS=1")
	proc.CancelWithChildren(cmd)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("docker build: %w. Its output ends with:\n%s", err, tail(string(out), buildLines))
	}
	return nil
}

// buildLines is the number of lines that an error quotes from a build. BuildKit ends with ten of its own.
const buildLines = 25

func buildClassic(ctx context.Context, cli *client.Client, want system.Image) error {
	b := *want.Build
	options := buildapi.ImageBuildOptions{
		Tags: []string{want.Ref}, Labels: map[string]string{dockerfileLabel: want.Ref}, Target: b.Target, Platform: want.Platform,
		BuildArgs: map[string]*string{}, AuthConfigs: readLogins().all(ctx), Remove: true, ForceRemove: true, Version: buildapi.BuilderV1,
	}
	for name, value := range b.Args {
		options.BuildArgs[name] = &value
	}
	var files io.Reader
	packed := func() error { return nil }
	switch {
	case !remoteContext.MatchString(b.Context):
		r, w := io.Pipe()
		done := make(chan error, 1)
		go func() {
			err := packContext(w, b)
			w.CloseWithError(err)
			done <- err
		}()
		files, options.Dockerfile = r, packedDockerfile
		packed = func() error {
			r.Close()
			return <-done
		}
	case b.Inline != "":
		return errors.New("an inline Dockerfile with a remote context needs BuildKit. Install docker buildx")
	default:
		options.RemoteContext, options.Dockerfile = b.Context, b.Dockerfile
	}
	var log strings.Builder
	answer, err := cli.ImageBuild(ctx, files, options)
	if err == nil {
		err = readMessages(answer.Body, func(m message) { log.WriteString(m.Stream) })
	}
	switch unread := packed(); {
	case unread != nil && !errors.Is(unread, io.ErrClosedPipe):
		return unread
	case err != nil && strings.Contains(err.Error(), "BuildKit"):
		return fmt.Errorf("%w. torture uses BuildKit if docker buildx is installed", err)
	case err != nil && log.Len() > 0:
		return fmt.Errorf("%w. The output ends with:\n%s", err, tail(colours.ReplaceAllString(log.String(), ""), buildLines))
	}
	return err
}

// colours matches the escape sequences with which the classic builder marks stderr.
var colours = regexp.MustCompile("\x1b\\[[0-9]*m")
