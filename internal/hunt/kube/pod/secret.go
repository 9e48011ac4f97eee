package pod

import (
	"archive/zip"
	"bytes"
	"cmp"
	"compress/flate"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/torture-harness/torture/internal/histories/secret"
)

// SecretMax is the largest size of the archive in the Secret of a hunt. Kubernetes allows 1 MiB.
const SecretMax = 1000 << 10

// SecretKey is the name of that archive in the Secret, and SecretDir is the mount of the Secret.
const (
	SecretKey = "hunt.zip"
	SecretDir = "/" + secretName
)

// A candidate is a file that Withdraw may move.
type candidate struct {
	name     string
	size     int // in the archive, at most
	required bool
	secret   string // a known secret in the file, or ""
	offset   int    // of that secret
}

// Withdraw moves the command line, the declaration and as many of the user's files as fit from the image to the
// archive of a Secret. It takes the files with known secrets first, and then the smallest ones. It returns the archive,
// and the number of files that stay. It fails if one of these has a known secret.
func (b Bundle) Withdraw(secrets []string) (_ []byte, left int, err error) {
	dir := string(b.in(huntLayer))
	all, err := candidatesIn(dir, secrets)
	if err != nil {
		return nil, 0, err
	}
	rank := func(c candidate) int { return slices.Index([]bool{c.required, c.secret != "", true}, true) }
	slices.SortFunc(all, func(a, b candidate) int {
		return cmp.Or(rank(a)-rank(b), a.size-b.size, strings.Compare(a.name, b.name))
	})
	var packed bytes.Buffer
	archive, room := zip.NewWriter(&packed), SecretMax
	for _, c := range all {
		switch {
		case c.size <= room:
			room -= c.size
			if err := move(archive, dir, c.name); err != nil {
				return nil, 0, err
			}
		case c.required:
			return nil, 0, fmt.Errorf("the commands and variables of the system do not fit into a Kubernetes Secret of %d KiB. Mount large values from files", SecretMax>>10)
		case c.secret != "":
			return nil, 0, c.refusal()
		default:
			left++
		}
	}
	err = archive.Close()
	return packed.Bytes(), left, err
}

// refusal returns the error for a file with a secret that would be pushed. It names the secret's variable, since a variable
// may only seem to be a secret by its name.
func (c candidate) refusal() error {
	problem := fmt.Sprintf("%s contains a secret at byte %d, and does not fit into a Kubernetes Secret of %d KiB. "+
		"Move the secret to a variable or a small file, or put the file into an image of your own", describe(c.name), c.offset, SecretMax>>10)
	for _, variable := range os.Environ() {
		if slices.Contains(secret.New(secret.Sources{Variables: []string{variable}}).Values(), c.secret) {
			name, _, _ := strings.Cut(variable, "=")
			return fmt.Errorf("%s. The secret is that of the variable %s. If its value is public, unset it for this command", problem, name)
		}
	}
	return errors.New(problem)
}

// describe returns the name of a bundle's file for the user.
func describe(name string) string {
	if local, ofProgram := strings.CutPrefix(name, filesName+"/"); ofProgram {
		return "/" + local
	}
	return "the mounted file with the SHA-256 " + path.Base(name)
}

func candidatesIn(dir string, secrets []string) (all []candidate, err error) {
	const headers = 256 // of an entry of the archive, besides its name
	err = fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		content, err := os.ReadFile(filepath.Join(dir, name))
		c := candidate{name: name, size: packedSize(content) + headers + 2*len(name), required: name == specName || path.Dir(name) == systemName}
		for _, value := range secrets {
			if offset := bytes.Index(content, []byte(value)); offset >= 0 {
				c.secret, c.offset = value, offset
				break
			}
		}
		all = append(all, c)
		return err
	})
	return all, err
}

// zipLevel is the level of compression of package zip.
const zipLevel = 5

// packedSize returns the size of content in an archive. It stops counting soon after SecretMax.
func packedSize(content []byte) int {
	var packed bytes.Buffer
	w, _ := flate.NewWriter(&packed, zipLevel) // the level is valid
	for part := range slices.Chunk(content, SecretMax) {
		_, _ = w.Write(part) // a Buffer never fails
		if packed.Len() > SecretMax {
			break
		}
	}
	_ = w.Close()
	return packed.Len()
}

func move(archive *zip.Writer, dir, name string) error {
	file := filepath.Join(dir, name)
	content, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	w, err := archive.Create(name)
	if err == nil {
		_, err = w.Write(content)
	}
	return errors.Join(err, os.Remove(file))
}

// secretFile returns the path of the archive in a container that mounts the Secret.
func (p *Pod) secretFile() string { return filepath.Join(p.bundle, "..", secretName, SecretKey) }

// unpackSecret writes the files of the pod's Secret to dir, if it has one.
func (p *Pod) unpackSecret(dir string) error {
	archive, err := zip.OpenReader(p.secretFile())
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return fmt.Errorf("read the Secret of the hunt: %w", err)
	}
	defer archive.Close()
	return fs.WalkDir(archive, ".", func(name string, e fs.DirEntry, err error) error {
		file := filepath.Join(dir, name)
		if err != nil || e.IsDir() {
			return err
		}
		_ = os.Remove(file) // an earlier start of the container may have left a part of it
		content, err := archive.Open(name)
		if err != nil {
			return err
		}
		defer content.Close()
		return writeFile(file, 0o700, content)
	})
}
