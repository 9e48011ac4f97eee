package engine

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"debug/buildinfo"
	"debug/elf"
	"encoding/hex"
	"encoding/json"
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

// A program is the command that the containers run. Normally it is the command of the
// running process, since a build of the same command has the same targets.
type program struct {
	command   string // import path of the main package
	module    string // path of its module; "" if it was built from single files
	version   string // version of the module, as the go command has recorded it
	published bool   // the go command downloaded the module, as for go install COMMAND@VERSION
}

// tortureCommand is the program for containers if the running process is not a command
// but a test.
var tortureCommand = program{command: "github.com/torture-harness/torture/cmd/torture", module: "github.com/torture-harness/torture"}

// thisProgram returns the program of the running process, or tortureCommand if the
// process is a test.
func thisProgram() program {
	info, ok := debug.ReadBuildInfo()
	if !ok || info.Path == "" || strings.HasSuffix(info.Path, ".test") {
		return tortureCommand
	}
	return program{command: info.Path, module: info.Main.Path, version: info.Main.Version, published: info.Main.Sum != ""}
}

// Files returns the files of an image in which the running program, or the executable at
// path given, runs on an engine of architecture arch. If the program must be built first,
// Files calls say with a message.
func Files(ctx context.Context, given, arch string, say func(string)) ([]File, error) {
	return thisProgram().files(ctx, given, arch, say)
}

// Executable implements docker.Executable, which documents it.
func Executable(ctx context.Context, given, arch string, say func(string)) ([]byte, error) {
	p := thisProgram()
	files, err := p.files(ctx, given, arch, say)
	if err != nil {
		return nil, err
	}
	switch dynamic := len(files) > 1; {
	case dynamic && given != "":
		return nil, fmt.Errorf("%s is linked dynamically. Build a static executable: %s", given, p.buildCommand(arch))
	case dynamic:
		if files, err = p.build(ctx, arch, say); err != nil {
			return nil, fmt.Errorf("%s is linked dynamically, and a static build failed: %w. Build one with %s, and pass its path with --binary", p.name(), err, p.buildCommand(arch))
		}
	}
	return files[0].Content, nil
}

// files returns the files of an image for an engine of architecture arch: an executable
// and, if it is linked dynamically, its loader and shared libraries. The executable is
//
//   - the file at path given, if that is not "";
//   - else the running executable, if it is a build of p for linux/arch;
//   - else the build for linux/arch that a release has bundled with the running executable;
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
	files, err := p.installed(ctx, arch)
	if err == nil {
		return files, nil
	}
	files, buildErr := p.build(ctx, arch, say)
	if buildErr != nil {
		return nil, fmt.Errorf("found no %s executable for linux/%s containers: %w. Building one failed: %w. Build one with %s, and pass its path with --binary", p.name(), arch, err, buildErr, p.buildCommand(arch))
	}
	return files, nil
}

// installed returns the files of the running executable if it can run on linux/arch, and
// else those of the executable that is bundled with it.
func (p program) installed(ctx context.Context, arch string) ([]File, error) {
	self, err := ownPath()
	if err != nil {
		return nil, err
	}
	if err := p.checkBuild(self); err != nil {
		return nil, err
	}
	files, ownErr := withLibraries(ctx, self, arch)
	if ownErr == nil {
		return files, nil
	}
	if files, err = p.bundled(ctx, self, arch); err != nil {
		return nil, fmt.Errorf("%w, and no bundled executable can be used: %w", ownErr, err)
	}
	return files, nil
}

// bundled returns the files of the executable for linux/arch that belongs to the executable
// at path self. For PREFIX/bin/torture it is PREFIX/libexec/torture/torture-linux-ARCH, as
// in a release for macOS. self may be a symbolic link from another folder.
func (p program) bundled(ctx context.Context, self, arch string) ([]File, error) {
	self, err := filepath.EvalSymlinks(self)
	if err != nil {
		return nil, err
	}
	bundled := filepath.Join(filepath.Dir(self), "..", "libexec", p.name(), p.name()+"-linux-"+arch)
	if err := p.checkBuild(bundled); err != nil {
		return nil, err
	}
	return withLibraries(ctx, bundled, arch)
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

// checkBuild returns an error unless the executable at path is a build of p. The
// versions must be equal, since the protocol between the harness and its nodes can change.
func (p program) checkBuild(path string) error {
	info, err := buildinfo.ReadFile(path)
	if err != nil {
		return err
	}
	if info.Path != p.command {
		return fmt.Errorf("%s was built from package %s: want a build of package %s", path, info.Path, p.command)
	}
	if info.Main.Version != p.version {
		return fmt.Errorf("%s has version %s: want %s", path, info.Main.Version, p.version)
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
	if p.published {
		cmd.Env = append(cmd.Env, "GOWORK=off") // a workspace around the module cache does not list the module
	}
	if out, err := cmd.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("go build in %s: %w: %s", source, err, bytes.TrimSpace(out))
	}
	files, err := withLibraries(ctx, built, arch)
	if err == nil {
		builds.Store(key, files)
	}
	return files, err
}

// sourceTree returns the directory with the source of p's module. It is the first of these:
//
//   - for a published module, p's version in the module cache;
//   - the directory that the go command finds from the working directory;
//   - for torture itself, the directory from which the running process was built.
func (p program) sourceTree(ctx context.Context) (string, error) {
	if p.module == "" {
		return "", errors.New("this program was built from single files, so it cannot be built again for containers. Build it from its package, such as with go build ./cmd/NAME")
	}
	missing := errors.New("the working directory is not in the source tree of " + p.module)
	if p.published {
		dir, err := p.download(ctx)
		if err == nil {
			return dir, nil
		}
		missing = fmt.Errorf("%w, and %w", err, missing)
	}
	cmd := exec.CommandContext(ctx, "go", "list", "-m", "-f", "{{.Dir}}", p.module)
	out, err := cmd.Output()
	if dir := strings.TrimSpace(string(out)); err == nil && dir != "" {
		return dir, nil
	}
	// The path of this file at compile time, which -trimpath removes.
	if _, file, _, ok := runtime.Caller(0); p.command == tortureCommand.command && ok && filepath.IsAbs(file) {
		dir := filepath.Join(filepath.Dir(file), "..", "..", "..") // from docker/internal/engine
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir, nil
		}
	}
	return "", missing
}

// download returns the directory of p's version in the module cache. The go command
// downloads the module again if the cache has lost it.
func (p program) download(ctx context.Context) (string, error) {
	cmd := exec.CommandContext(ctx, "go", "mod", "download", "-json", p.module+"@"+p.version)
	cmd.Dir = os.TempDir() // in a module of the user, the command could change go.sum
	out, err := cmd.Output()
	var module struct{ Dir, Error string }
	if err = cmp.Or(err, json.Unmarshal(out, &module)); module.Error != "" {
		err = errors.New(module.Error)
	}
	if err != nil {
		return "", fmt.Errorf("go mod download failed: %w", err)
	}
	return module.Dir, nil
}

func hash(parts ...[]byte) string {
	h := sha256.New()
	for _, p := range parts {
		h.Write(p)
	}
	return hex.EncodeToString(h.Sum(nil)[:10])
}
