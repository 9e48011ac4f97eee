package damage

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"time"
)

// restore makes dirs what they were at the snapshot. A file that still exists is rewritten in place,
// so that its hard links stay.
func (s snapshot) restore(dirs []Dir) error {
	names := slices.Sorted(maps.Keys(s)) // parents come first
	for i, d := range dirs {
		err := within(d, func(root *os.Root) error {
			err := walk(root, ".", func(rel string, info fs.FileInfo) error {
				old := s[path.Join(d.Name, rel)]
				special := info.Mode()&(fs.ModeSocket|fs.ModeNamedPipe|fs.ModeDevice) != 0
				if old == nil && special || old != nil && old.link == "" && old.mode.Type() == info.Mode().Type() {
					return nil
				}
				return root.RemoveAll(rel)
			})
			for _, name := range names {
				if e := s[name]; err == nil && e.dir == i {
					err = e.create(root)
				}
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// create makes e what it was. Its path is free, or has a file of the same type.
func (e *entry) create(root *os.Root) (err error) {
	switch e.mode.Type() {
	case fs.ModeDir:
		err = root.Mkdir(e.rel, 0o700)
	case fs.ModeSymlink:
		err = root.Symlink(e.link, e.rel)
	default:
		err = e.rewrite(root)
	}
	if err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	if err := root.Lchown(e.rel, e.uid, e.gid); err != nil || e.link != "" {
		return err
	}
	return errors.Join(root.Chmod(e.rel, e.mode), root.Chtimes(e.rel, time.Time{}, e.modified))
}

func (e *entry) rewrite(root *os.Root) error {
	f, err := root.OpenFile(e.rel, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	for at, page := range e.pages {
		if _, err := f.WriteAt(page, at); err != nil {
			return errors.Join(err, f.Close())
		}
	}
	return errors.Join(f.Truncate(e.size), f.Close())
}
