package share

import (
	"errors"
	"io"
	"io/fs"
	"os"

	"github.com/torture-harness/torture/histories/store"
)

// eachFile calls do with the name of each regular file in dir and below it.
func eachFile(dir store.Dir, do func(name string) error) error {
	return fs.WalkDir(os.DirFS(string(dir)), ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() {
			return err
		}
		return do(name)
	})
}

// linksIn returns the names of the symbolic links in dir and below it.
func linksIn(dir store.Dir) (names []string) {
	_ = fs.WalkDir(os.DirFS(string(dir)), ".", func(name string, e fs.DirEntry, err error) error { // eachFile reports the errors
		if err == nil && e.Type() == fs.ModeSymlink {
			names = append(names, name)
		}
		return nil
	})
	return names
}

func readFile(dir store.Dir, name string) ([]byte, error) {
	f, err := dir.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(f)
}

func copyFile(from, to store.Dir, name string) error {
	in, err := from.Open(name)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := to.Append(name)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	return errors.Join(err, out.Close())
}
