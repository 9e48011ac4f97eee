package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// serversModule has thin servers around libraries, and their client.
const serversModule = "examples/aside"

// served returns the system in a folder of serversModule. library is the Go module that its server embeds, if any.
func served(name, folder, library string, workloads ...string) subject {
	return subject{
		name:      name,
		args:      []string{"--compose", filepath.Join(serversModule, folder, "compose.yaml"), "--client", "$BIN/client"},
		workloads: workloads,
		build: func(ctx context.Context, version, bin string) error {
			bin, err := filepath.Abs(bin)
			if err != nil {
				return err
			}
			if err := goInServers(ctx, nil, "build", "-o", bin+"/", "./client"); err != nil || library == "" {
				return err
			}
			return buildServer(ctx, "./"+folder, library, version, bin)
		},
	}
}

// buildServer vets and builds a server with one version of its library. It edits only a copy of go.mod.
// The build has the major version as a tag, such as v1, since a library may rename things between them.
func buildServer(ctx context.Context, server, library, version, bin string) error {
	for _, name := range []string{"go.mod", "go.sum"} {
		text, err := os.ReadFile(filepath.Join(serversModule, name))
		if err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(bin, name), text, 0o644); err != nil {
			return err
		}
	}
	major, _, _ := strings.Cut(version, ".")
	modfile, tags := "-modfile="+filepath.Join(bin, "go.mod"), "-tags=v"+major
	for _, args := range [][]string{
		{"mod", "edit", modfile, "-require", library + "@v" + version},
		{"build", modfile, tags, "-mod=mod", "-o", bin + "/", server},
		{"vet", modfile, tags, server},
	} {
		if err := goInServers(ctx, []string{"GOOS=linux", "CGO_ENABLED=0"}, args...); err != nil {
			return err
		}
	}
	return nil
}

func goInServers(ctx context.Context, env []string, args ...string) error {
	command := exec.CommandContext(ctx, "go", args...)
	command.Dir, command.Env = serversModule, append(os.Environ(), env...)
	if out, err := command.CombinedOutput(); err != nil {
		return fmt.Errorf("%s in %s: %w\n%s", command, serversModule, err, out)
	}
	return nil
}
