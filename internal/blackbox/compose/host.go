package compose

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
)

// isEngineSocket reports whether v would let a container control the engine. The name decides, so that
// a file is read alike on machines with and without that socket.
func isEngineSocket(v types.ServiceVolumeConfig) bool {
	isSocket := func(name string) bool {
		return listedIn("docker.sock docker.sock.raw podman.sock containerd.sock docker_engine", path.Base(strings.ReplaceAll(name, `\`, "/")))
	}
	return v.Type != types.VolumeTypeVolume && (isSocket(v.Source) || isSocket(v.Target))
}

// ofMachine reports whether v binds a system directory of the host, such as /proc. A copy of it would be useless.
func (r *reader) ofMachine(v types.ServiceVolumeConfig) bool {
	source := filepath.ToSlash(filepath.Clean(v.Source))
	below := func(dir string) bool { return strings.HasPrefix(source+"/", dir+"/") && !inside(dir, r.dir) }
	return v.Type == types.VolumeTypeBind &&
		(listedIn("/ /run /var/run", source) || slices.ContainsFunc([]string{"/proc", "/sys", "/dev", "/var/lib/docker", "/lib/modules"}, below))
}

// isFileName reports whether name seems to be that of a configuration file, a script or a key.
func isFileName(name string) bool {
	return strings.HasSuffix(name, "keyfile") || listedIn(".conf .cnf .cfg .config .ini .properties .toml .yaml .yml .json .xml .hcl .env .txt .log .sh .js .py .sql .cql .pem .crt .key .cookie .jks .jar", path.Ext(name))
}

// isConfiguration reports whether the path of a directory shows that it holds no data.
func isConfiguration(dir string) bool {
	return strings.HasPrefix(dir, "/etc/") || path.Ext(dir) == ".d"
}

func missing(path string) bool {
	_, err := os.Stat(path)
	return errors.Is(err, fs.ErrNotExist)
}

// skeleton reports whether dir is missing, or has only folders and the files that keep them in Git.
// It returns the relative paths of those folders.
func skeleton(dir string) (folders []string, empty bool) {
	if missing(dir) {
		return nil, true
	}
	errFilled := errors.New("the directory has files")
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		switch {
		case err != nil || name == ".":
			return err
		case e.IsDir() && len(folders) < filesMax:
			folders = append(folders, name)
		case !listedIn(".gitkeep .keep .gitignore .placeholder .empty .DS_Store", e.Name()):
			return errFilled
		}
		return nil
	})
	return folders, err == nil
}

// filled reports whether dir is a directory that has files, or that cannot be listed.
func filled(dir string) bool {
	info, err := os.Stat(dir)
	if err != nil || !info.IsDir() {
		return false
	}
	_, empty := skeleton(dir)
	return !empty
}
