package images

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"time"

	"github.com/torture-harness/torture/internal/base/proc"
)

// A hostBuilder runs the tools of this machine, with their configuration and caches.
type hostBuilder struct {
	temp string // for temporary files; the working directory is below it, since go ignores a go.mod in TMPDIR
}

func newHostBuilder(temp string) (hostBuilder, error) {
	h := hostBuilder{temp}
	return h, os.Mkdir(h.workDir(), 0o700)
}

func (h hostBuilder) workDir() string { return filepath.Join(h.temp, "work") }

func (h hostBuilder) write(_ context.Context, files map[string]string) error {
	for name, text := range files {
		dir, file := path.Split(name)
		err := os.MkdirAll(filepath.Join(h.workDir(), dir), 0o755)
		if err == nil && file != "" {
			err = os.WriteFile(filepath.Join(h.workDir(), name), []byte(text), 0o644)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (h hostBuilder) read(_ context.Context, name string) ([]byte, error) {
	return os.ReadFile(filepath.Join(h.workDir(), name))
}

func (h hostBuilder) command(ctx context.Context, words ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, words[0], words[1:]...)
	cmd.Dir = h.workDir()
	cmd.Env = append(cmd.Environ(), "LC_ALL=C", "TMPDIR="+h.temp, "GOTMPDIR="+h.temp)
	cmd.WaitDelay = 5 * time.Second
	proc.CancelWithChildren(cmd) // else a compiler would write to the directory during its removal
	return cmd
}

func (h hostBuilder) run(ctx context.Context, env []string, command ...string) (string, error) {
	cmd := h.command(ctx, command...)
	cmd.Env = append(cmd.Env, env...)
	return output(cmd)
}

func (h hostBuilder) unpack(ctx context.Context, dir string, add func(io.Reader) error) error {
	entries, err := os.ReadDir(filepath.Join(h.workDir(), dir))
	for _, e := range entries {
		if filepath.Ext(e.Name()) != ".deb" {
			continue
		}
		if err := h.unpackFile(ctx, filepath.Join(dir, e.Name()), add); err != nil {
			return fmt.Errorf("unpack %s: %w", e.Name(), err)
		}
	}
	return err
}

func (h hostBuilder) unpackFile(ctx context.Context, file string, add func(io.Reader) error) error {
	var stderr strings.Builder
	cmd := h.command(ctx, "dpkg-deb", "--fsys-tarfile", file)
	cmd.Stderr = &stderr
	archive, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	addErr := add(archive)
	io.Copy(io.Discard, archive) // dpkg-deb ends only after writing the archive's padding
	if err := cmd.Wait(); err != nil {
		return fmt.Errorf("dpkg-deb: %w:\n%s", err, lastLines(stderr.String()))
	}
	return addErr
}
