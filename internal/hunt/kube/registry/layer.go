package registry

import (
	"archive/tar"
	"cmp"
	"compress/gzip"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"

	"github.com/opencontainers/go-digest"
	oci "github.com/opencontainers/image-spec/specs-go/v1"
)

// A layer is a compressed archive of files.
type layer struct {
	oci.Descriptor
	diffID digest.Digest // of the archive before its compression
}

// writeLayer writes the files of dir to the empty file out. The result depends only on their names and
// contents, so that a registry recognizes it.
func writeLayer(ctx context.Context, out *os.File, dir string) (layer, error) {
	plain, packed := digest.Canonical.Digester(), digest.Canonical.Digester()
	zip, _ := gzip.NewWriterLevel(io.MultiWriter(out, packed.Hash()), gzip.BestSpeed) // the level is valid
	archive, files := tar.NewWriter(io.MultiWriter(zip, plain.Hash())), os.DirFS(dir)
	err := fs.WalkDir(files, ".", func(name string, e fs.DirEntry, err error) error {
		switch err := cmp.Or(err, ctx.Err()); {
		case err != nil || name == ".":
			return err
		case e.IsDir():
			return archive.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: name + "/", Mode: 0o755})
		}
		return addFile(archive, files, name)
	})
	if err := errors.Join(err, archive.Close(), zip.Close()); err != nil {
		return layer{}, err
	}
	size, err := out.Seek(0, io.SeekCurrent)
	return layer{oci.Descriptor{MediaType: oci.MediaTypeImageLayerGzip, Digest: packed.Digest(), Size: size}, plain.Digest()}, err
}

func addFile(archive *tar.Writer, files fs.FS, name string) error {
	f, err := files.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	if err := archive.WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Name: name, Mode: 0o755, Size: info.Size()}); err != nil {
		return err
	}
	_, err = io.Copy(archive, f)
	return err
}
