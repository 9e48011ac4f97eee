package images

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// addModule compiles the recipe's command, and adds it to root. It builds in a new module that
// requires the recipe's, since go install refuses a module with replace directives.
func (b *build) addModule(ctx context.Context, root *rootFS) error {
	r := b.recipe
	if _, err := exec.LookPath("go"); err != nil {
		return fmt.Errorf("module %s needs the go command, which is not in PATH. Install Go, or name an image instead of the recipe", r.Module)
	}
	dir, command := filepath.Join(b.dir, "module"), cmp.Or(r.Package, r.Module)
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}
	defer b.step(fmt.Sprintf("downloading and compiling %s@%s", command, r.Version))()
	var version string
	for _, args := range [][]string{
		{"mod", "init", "recipe"},
		{"get", r.Module + "@" + r.Version},
		{"build", "-mod=mod", "-buildvcs=false", "-ldflags=-s -w", "-o", "binary", command},
		{"list", "-mod=mod", "-f", "{{.Module}}", command},
	} {
		cmd := b.command(ctx, "go", args...)
		cmd.Dir = dir
		cmd.Env = append(cmd.Env, "CGO_ENABLED=0", "GOOS=linux", "GOARCH="+b.arch, "GOWORK=off", "GO111MODULE=on", "GOFLAGS=-buildvcs=false")
		out, err := output(cmd)
		if err != nil {
			return err
		}
		version = strings.TrimSpace(out)
	}
	if version != r.Module+" "+r.Version {
		return fmt.Errorf("go took package %s from %s, not from %s %s. Name that module and version in the recipe", command, version, r.Module, r.Version)
	}
	binary, err := os.ReadFile(filepath.Join(dir, "binary"))
	if err != nil {
		return err
	}
	if !bytes.HasPrefix(binary, []byte("\x7fELF")) {
		return fmt.Errorf("package %s is not a command. Set the recipe's package to a main package", command)
	}
	root.file("usr/local/bin/"+r.Binary, 0o755, binary)
	return nil
}
