package store

import (
	"cmp"
	"compress/gzip"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/klauspost/compress/zstd"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/edn"
	"github.com/torture-harness/torture/histories/jsonl"
)

// WriteFile writes h to the file path. The suffix determines the format: .jsonl, .edn for
// Jepsen's tools, or .json (one array) for elle-cli. A further suffix .zst or .gz
// compresses the file. After an error, the file is unchanged.
func WriteFile(path string, h histories.History) error {
	return WriteFileUntil(context.Background(), path, h)
}

// WriteFileUntil is like WriteFile, but fails if ctx ends before the file is written.
func WriteFileUntil(ctx context.Context, path string, h histories.History) error {
	if err := Writable(path); err != nil {
		return err
	}
	write := writers[filepath.Ext(plainName(path))]
	return WriteText(ctx, path, func(w io.Writer) error { return write(w, h) })
}

// WriteText fills the file path by write, compressed if its name ends in .zst or .gz. If write
// fails or ctx ends, the file is unchanged.
func WriteText(ctx context.Context, path string, write func(io.Writer) error) error {
	folder, name := filepath.Split(path)
	return Dir(cmp.Or(folder, ".")).writeAtomically(name, func(file *os.File) error {
		f := contextWriter{ctx, file}
		var z io.WriteCloser
		switch filepath.Ext(path) {
		case ".zst":
			var err error
			if z, err = zstd.NewWriter(f); err != nil {
				return err
			}
		case ".gz":
			z = gzip.NewWriter(f)
		default:
			return write(f)
		}
		if err := write(z); err != nil {
			z.Close()
			return err
		}
		return z.Close()
	})
}

// contextWriter is a writer that fails after its context has ended.
type contextWriter struct {
	ctx context.Context
	w   io.Writer
}

func (u contextWriter) Write(b []byte) (int, error) {
	if err := u.ctx.Err(); err != nil {
		return 0, err
	}
	return u.w.Write(b)
}

// Writable returns an error if WriteFile does not support the suffix of path.
func Writable(path string) error {
	if writers[filepath.Ext(plainName(path))] == nil || strings.HasSuffix(path, ".bz2") {
		return fmt.Errorf("write %s: the name must end in .jsonl, .edn or .json (one array), optionally followed by .gz or .zst", path)
	}
	return nil
}

// writers maps a suffix to the function that writes the format.
var writers = map[string]func(io.Writer, histories.History) error{
	".jsonl": jsonl.Write,
	".edn":   edn.Write,
	".json":  jsonl.WriteArray,
}
