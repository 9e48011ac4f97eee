package images

import (
	"context"
	"io"
)

// A builder is the place where the tools of a recipe run: this machine, or a container. Names of
// files are relative to its working directory, which holds nothing that outlasts the build.
type builder interface {
	// workDir returns the absolute path of the working directory.
	workDir() string
	// write creates files with their parents. A name that ends with a slash is a directory.
	write(ctx context.Context, files map[string]string) error
	read(ctx context.Context, name string) ([]byte, error)
	// run runs a command of at least two words with further variables, and returns its standard
	// output. An error quotes the last lines of both outputs.
	run(ctx context.Context, env []string, command ...string) (string, error)
	// unpack calls add with the tar archive of each Debian package in dir, in the order of their names.
	unpack(ctx context.Context, dir string, add func(archive io.Reader) error) error
}
