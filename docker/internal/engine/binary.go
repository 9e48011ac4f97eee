package engine

import (
	"bytes"
	"context"
	"crypto/sha256"
	"debug/buildinfo"
	"debug/elf"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"
	"sync"
)

// A program is the command that the containers run: the import path of its main package,
// and its module. Normally it is the command of the running process, since a build of the
// same command has the same targets.
type program struct{ command, module string }

// tortureCommand is the program for containers if the running process is not a command
// but a test.
var tortureCommand = program{"github.com/torture-harness/torture/cmd/torture", "github.com/torture-harness/torture"}

// thisProgram returns the program of the running process, or tortureCommand if the
// process is a test.
func thisProgram() program {
	info, ok := debug.ReadBuildInfo()
	if !ok || info.Path == "" || strings.HasSuffix(info.Path, ".test") {
		return tortureCommand
	}
	return program{info.Path, info.Main.Path}
}

// Files returns the files of an image in which the running program, or the executable at
// path given, runs on an engine of architecture arch. If the program must be built first,
// Files calls say with a message.
func Files(ctx context.Context, given, arch string, say func(string)) ([]File, error) {
	return thisProgram().files(ctx, given, arch, say)
}

// files returns the files of an image for an engine of architecture arch: an executable
// and, if it is linked dynamically, its loader and shared libraries. The executable is
//
//   - the file at path given, if that is not "";
//   - else the running executable, if it is a build of p for linux/arch;
//   - else a new static build of p, from the source of its module.
//
// A build can take minutes. Before it begins, files calls say with a message. Only ctx
// limits its time.
func (p program) files(ctx context.Context, given, arch string, say func(string)) ([]File, error) {
	if given != "" {
		files, err := withLibraries(ctx, given, arch)
		if err != nil {
			return nil, fmt.Errorf("%w. Build a static executable: %s", err, p.buildCommand(arch))
		}
		return files, nil
	}
	self, err := ownPath()
	if err == nil {
		if err = p.checkBuild(self); err == nil {
			var files []File
			if files, err = withLibraries(ctx, self, arch); err == nil {
				return files, nil
			}
		}
	}
	files, buildErr := p.build(ctx, arch, say)
	if buildErr != nil {
		return nil, fmt.Errorf("found no %s executable for linux/%s containers: %w. Building one failed: %w. Build one with %s, and pass its path with --binary", p.name(), arch, err, buildErr, p.buildCommand(arch))
	}
	return files, nil
}

// buildCommand returns a shell command that builds p statically for linux/arch. Error
// messages suggest it to the user.
func (p program) buildCommand(arch string) string {
	return fmt.Sprintf("CGO_ENABLED=0 GOOS=linux GOARCH=%s go build %s", arch, p.command)
}

// ownPath returns a path at which the executable of this process can be read. After go
// run or go install, the original file may be gone or replaced. Then the result is
// /proc/PID/exe, where Linux keeps the executable as long as the process runs.
func ownPath() (string, error) {
	path, err := os.Executable()
	if err != nil {
		return "", err
	}
	kept := fmt.Sprintf("/proc/%d/exe", os.Getpid())
	mine, err := os.Stat(kept)
	if err != nil {
		return path, nil
	}
	if there, err := os.Stat(path); err == nil && os.SameFile(mine, there) {
		return path, nil
	}
	return kept, nil
}

// name returns the name of the command for messages, such as torture.
func (p program) name() string { return path.Base(p.command) }

// checkBuild returns an error unless the executable at path is a build of p.
func (p program) checkBuild(path string) error {
	info, err := buildinfo.ReadFile(path)
	if err != nil {
		return err
	}
	if info.Path != p.command {
		return fmt.Errorf("%s was built from package %s: want a build of package %s", path, info.Path, p.command)
	}
	return nil
}

// machines maps Go's names of architectures to those of ELF files.
var machines = map[string]elf.Machine{
	"386": elf.EM_386, "amd64": elf.EM_X86_64, "arm": elf.EM_ARM, "arm64": elf.EM_AARCH64, "loong64": elf.EM_LOONGARCH,
	"ppc64le": elf.EM_PPC64, "riscv64": elf.EM_RISCV, "s390x": elf.EM_S390,
}

// loader returns the path of the dynamic loader that the executable at path names. The
// result is "" if the executable is linked statically. An executable for another system
// than linux/arch is an error.
func loader(path, arch string) (string, error) {
	f, err := elf.Open(path)
	if errors.As(err, new(*fs.PathError)) {
		return "", err
	} else if err != nil {
		return "", fmt.Errorf("%s is not a linux program", path)
	}
	defer f.Close()
	if f.OSABI != elf.ELFOSABI_NONE && f.OSABI != elf.ELFOSABI_LINUX {
		return "", fmt.Errorf("%s is not a linux program: it is for %v", path, f.OSABI)
	}
	if want, ok := machines[arch]; ok && f.Machine != want {
		return "", fmt.Errorf("%s is built for %v, but the docker engine's machine is %s", path, f.Machine, arch)
	}
	for _, p := range f.Progs {
		if p.Type == elf.PT_INTERP {
			name, err := io.ReadAll(p.Open())
			return string(bytes.TrimRight(name, "\x00")), err
		}
	}
	return "", nil
}

// builds caches the results of build in this process, by command and architecture.
// Without it, each run would link the executable again.
var builds sync.Map

// build returns a static build of p for linux/arch. It calls say before it runs the go
// command.
func (p program) build(ctx context.Context, arch string, say func(string)) ([]File, error) {
	key := [2]string{p.command, arch}
	if files, ok := builds.Load(key); ok {
		return files.([]File), nil
	}
	if _, err := exec.LookPath("go"); err != nil {
		return nil, err
	}
	source, err := p.sourceTree(ctx)
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp("", "torture-build-*")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	built := filepath.Join(dir, programName)
	say(fmt.Sprintf("building a static %s for the containers (linux/%s) from %s. The first time, this takes minutes", p.name(), arch, source))
	cmd := exec.CommandContext(ctx, "go", "build", "-trimpath", "-ldflags=-s -w", "-o", built, p.command)
	cmd.Dir = source
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS=linux", "GOARCH="+arch)
	if out, err := cmd.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("go build in %s: %w: %s", source, err, bytes.TrimSpace(out))
	}
	files, err := withLibraries(ctx, built, arch)
	if err == nil {
		builds.Store(key, files)
	}
	return files, err
}

// sourceTree returns the directory with the source of p's module. It asks the go command,
// which finds modules from the working directory. For tortureCommand, it can also be the
// directory from which the running process was built.
func (p program) sourceTree(ctx context.Context) (string, error) {
	if p.module == "" {
		return "", errors.New("this program was built from single files, so it cannot be built again for containers. Build it from its package, such as with go build ./cmd/NAME")
	}
	cmd := exec.CommandContext(ctx, "go", "list", "-m", "-f", "{{.Dir}}", p.module)
	out, err := cmd.Output()
	if dir := strings.TrimSpace(string(out)); err == nil && dir != "" {
		return dir, nil
	}
	// The path of this file at compile time, which -trimpath removes.
	if _, file, _, ok := runtime.Caller(0); p == tortureCommand && ok && filepath.IsAbs(file) {
		dir := filepath.Join(filepath.Dir(file), "..", "..", "..") // from docker/internal/engine
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir, nil
		}
	}
	return "", errors.New("the working directory is not in the source tree of " + p.module)
}

func hash(parts ...[]byte) string {
	h := sha256.New()
	for _, p := range parts {
		h.Write(p)
	}
	return hex.EncodeToString(h.Sum(nil)[:10])
}
