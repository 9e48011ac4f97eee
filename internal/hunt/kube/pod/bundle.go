// Package pod is the part of a hunt on Kubernetes that runs in the pods, with the files that go there and back.
//
// A pod hunts one shard, and then waits until its results have been collected. Its index of the Job is
// complete only after that. So Kubernetes repeats a shard whenever its results are lost, and a hunt needs
// no volume, no service and no access to the API.
package pod

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/shell"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/system"
)

// Command is the hidden command of torture that runs in a pod. Its argument is one of the actions.
const Command = "hunt-pod"

// The actions of Command.
const (
	ActionPrepare = "prepare" // load the images into the engine, and copy the bundle and the files of the Secret to CopyDir
	ActionRun     = "run"     // hunt, and wait for ActionRelease
	ActionSend    = "send"    // write the results so far to stdout; further arguments name runs to leave out
	ActionStop    = "stop"    // interrupt the hunt
	ActionRelease = "release" // let the pod end
)

// Paths in a pod.
const (
	BundleDir  = "/" + bundleName
	Executable = BundleDir + "/" + executableName
	KnownFile  = BundleDir + "/" + knownName
	ScratchDir = "/" + scratchName // writable for the hunt
	CopyDir    = "/copy"           // a volume that a container of another image mounts as BundleDir
)

// Names of the bundle and its parts.
const (
	bundleName, scratchName, secretName = "hunt", "scratch", "secret"

	executableName = "torture"
	specName       = "spec.json"
	knownName      = "known.txt"
	imagesName     = "images.tar"
	systemName     = "system" // the declaration of a user's system
	filesName      = "files"  // files of the user's programs, by their absolute paths
)

// DeclaredVariable names the environment variable with the directory of a declaration. In a pod, that
// replaces the compose file, which may depend on other files and on the user's environment.
const DeclaredVariable = "TORTURE_DECLARED"

// Spec is the hunt of the pods.
type Spec struct {
	Program string   `json:"program"` // name with which printed commands begin
	Args    []string `json:"args"`    // from the word hunt on, without --shard and --store
	Shards  int      `json:"shards"`
	Dir     string   `json:"dir"`   // working directory; "": ScratchDir
	Store   string   `json:"store"` // absolute, or relative to Dir
	// Secrets are values from the user's environment that the hunt must mask. Only a hunt with a Secret has any.
	Secrets []string `json:"secrets,omitempty"`
}

// ShardArgs returns the command line of the shard with this index, which counts from 1.
func (s Spec) ShardArgs(index int) []string {
	runs := s.Store
	if !path.IsAbs(runs) {
		runs = "./" + runs // a bare word may be a value of the target's own --store
	}
	return shell.WithFlags(s.Args, "--shard", hunts.Shard{Index: index, Of: s.Shards}.String(), "--store", runs)
}

// A Bundle is the content of the pods' image, in a temporary directory.
type Bundle struct{ dir string }

// The layers of the image. The large ones are apart, since they often stay the same from hunt to hunt.
const executableLayer, imagesLayer, huntLayer = "1", "2", "3"

// NewBundle returns a bundle with a static executable of torture and a hunt. The caller must remove it.
func NewBundle(executable []byte, spec Spec) (b Bundle, err error) {
	if b.dir, err = os.MkdirTemp("", "torture-bundle-*"); err != nil {
		return b, err
	}
	err = errors.Join(b.in(executableLayer).SaveFile(executableName, executable), b.in(huntLayer).Save(specName, spec))
	if err != nil {
		b.Remove()
	}
	return b, err
}

// in returns the directory BundleDir of a layer. It creates the directory; a later write reports a failure.
func (b Bundle) in(layer string) store.Dir {
	dir := filepath.Join(b.dir, layer, bundleName)
	_ = os.MkdirAll(dir, 0o777)
	return store.Dir(dir)
}

// Remove deletes the temporary directory.
func (b Bundle) Remove() { _ = os.RemoveAll(b.dir) }

// Layers returns a directory for each layer of the image.
func (b Bundle) Layers() (dirs []string) {
	for _, layer := range []string{executableLayer, imagesLayer, huntLayer} {
		if dir := filepath.Join(b.dir, layer); exists(dir) {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}

// AddKnown adds the file of known finds, which a pod has at KnownFile.
func (b Bundle) AddKnown(file string) error { return copyFile(file, b.in(huntLayer).Path(knownName)) }

// AddImages adds the archive of images that save writes, for the engines of the pods.
func (b Bundle) AddImages(save func(io.Writer) error) error {
	f, err := os.Create(b.in(imagesLayer).Path(imagesName))
	if err != nil {
		return err
	}
	return errors.Join(save(f), f.Close())
}

// AddDeclaration adds a user's system. resolve returns a system with the IDs of its images. The flags of the hunt supply the programs.
func (b Bundle) AddDeclaration(d realsystem.Declaration, resolve func(system.System) (system.System, error)) error {
	dir := store.Dir(b.in(huntLayer).Path(systemName))
	if err := os.MkdirAll(string(dir), 0o777); err != nil {
		return err
	}
	return d.Export(dir, func(s system.System) (system.System, error) {
		s.Client, s.Generator, s.Judge = nil, nil, nil
		s, err := resolve(s)
		for _, group := range []*[]system.Node{&s.Nodes, &s.Jobs, &s.Bystanders} {
			*group = append([]system.Node(nil), *group...)
			for i := range *group {
				(*group)[i].Image.Build = nil // a pod lacks the context of the build
			}
		}
		return s, err
	})
}

// AddProgram adds the files that the command of p names, and the directories below p.Dir that it names.
// A pod has them at the same paths, unless its image has files there.
func (b Bundle) AddProgram(p system.Program) error {
	files := b.in(huntLayer).Path(filesName)
	for _, name := range shell.PathsIn(p.Command) {
		from := filepath.FromSlash(name)
		if !filepath.IsAbs(from) {
			from = filepath.Join(p.Dir, from)
		}
		if info, err := os.Stat(from); err != nil || info.IsDir() && !filepath.IsLocal(name) {
			continue
		}
		if err := copyMissing(from, filepath.Join(files, filepath.FromSlash(PathOf(from))), ""); err != nil {
			return fmt.Errorf("copy the files of %q: %w", p.Command, err)
		}
	}
	return nil
}

// PathOf returns the path in a pod for a path on the user's machine.
func PathOf(local string) string {
	return path.Clean(filepath.ToSlash(strings.TrimPrefix(local, filepath.VolumeName(local))))
}

// copyMissing copies the file or the tree from to the path to, without the files that exist there,
// and without the entry of from that is called except. It follows links to files.
func copyMissing(from, to, except string) error {
	from, err := filepath.EvalSymlinks(from)
	if err != nil {
		return err
	}
	return filepath.WalkDir(from, func(file string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		below, _ := filepath.Rel(from, file) // file is below from
		info, err := os.Stat(file)
		if copied := filepath.Join(to, below); err == nil && info.Mode().IsRegular() && below != except && !exists(copied) {
			return copyFile(file, copied)
		}
		return nil
	})
}

// copyFile copies a file. The copy is executable, since Windows does not tell which files are.
func copyFile(from, to string) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	return writeFile(to, 0o755, in)
}

// writeFile writes a new file and its directories, and syncs the file.
func writeFile(name string, mode fs.FileMode, content io.Reader) error {
	if err := os.MkdirAll(filepath.Dir(name), 0o777); err != nil {
		return err
	}
	out, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, content)
	return errors.Join(err, out.Sync(), out.Close())
}

func exists(name string) bool {
	_, err := os.Lstat(name)
	return err == nil
}
