package images

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"go/version"
	"strings"
)

// goRelease is the release of Go that compiles a module if this machine cannot.
const goRelease = "1.26"

// addModule compiles the recipe's command, and adds it to root. It uses a container if the host has
// no Go, or fails with an older one than the container's.
func (b *build) addModule(ctx context.Context, host builder, root *rootFS) error {
	compile := func(on builder) error { return b.compile(ctx, on, root) }
	reason := checkTools("go")
	if reason == nil {
		err := compile(host)
		if err == nil {
			return nil
		}
		installed, _ := host.run(ctx, []string{"GOTOOLCHAIN=local"}, "go", "env", "GOVERSION")
		installed, _, _ = strings.Cut(strings.TrimSpace(installed), " ")
		isOlder := version.IsValid(installed) && version.Compare(installed, "go"+goRelease) < 0
		if !isOlder {
			return err
		}
		reason = fmt.Errorf("%w\nThis machine's %s may be too old", err, installed)
	}
	return b.inContainer(ctx, "golang:"+goRelease, reason, compile)
}

// compile builds in a new module that requires the recipe's, since go install refuses a module with
// replace directives. It changes root only if it succeeds.
func (b *build) compile(ctx context.Context, on builder, root *rootFS) error {
	r := b.recipe
	command := cmp.Or(r.Package, r.Module)
	defer b.step(fmt.Sprintf("downloading and compiling %s@%s", command, r.Version))()
	env := []string{"CGO_ENABLED=0", "GOOS=linux", "GOARCH=" + b.arch, "GOWORK=off", "GO111MODULE=on", "GOFLAGS=-buildvcs=false"}
	var source string
	for _, words := range [][]string{
		{"go", "mod", "init", "recipe"},
		{"go", "get", r.Module + "@" + r.Version},
		{"go", "build", "-mod=mod", "-buildvcs=false", "-ldflags=-s -w", "-o", "binary", command},
		{"go", "list", "-mod=mod", "-f", "{{.Module}}", command},
	} {
		out, err := on.run(ctx, env, words...)
		if err != nil {
			return err
		}
		source = strings.TrimSpace(out)
	}
	if source != r.Module+" "+r.Version {
		return fmt.Errorf("go took package %s from %s, not from %s %s. Name that module and version in the recipe", command, source, r.Module, r.Version)
	}
	binary, err := on.read(ctx, "binary")
	if err != nil {
		return err
	}
	if !bytes.HasPrefix(binary, []byte("\x7fELF")) {
		return fmt.Errorf("package %s is not a command. Set the recipe's package to a main package", command)
	}
	root.file("usr/local/bin/"+r.Binary, 0o755, binary)
	return nil
}
