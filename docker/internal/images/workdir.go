package images

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/rogpeppe/go-internal/lockedfile"
)

var cacheDir = os.UserCacheDir // tests replace it

// lockWorkDir returns an empty directory for the build of an image; release removes it. One
// process of a user has the directory at a time. If that process is killed, the next build of
// the image removes its files.
func lockWorkDir(ctx context.Context, name string, say func(string)) (dir string, release func(), err error) {
	cache, err := cacheDir()
	dir = filepath.Join(cache, "torture", "images", strings.NewReplacer(":", "-", "/", "-").Replace(name))
	if err != nil || os.MkdirAll(filepath.Dir(dir), 0o700) != nil {
		// Without a lock, two processes may both build. Each gets a complete image.
		dir, err = os.MkdirTemp("", "torture-image-")
		return dir, func() { os.RemoveAll(dir) }, err
	}
	unlock, err := lock(ctx, dir+".lock", func() { say("waiting for another build of image " + name) })
	if err != nil {
		return "", nil, err
	}
	if err := errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o700)); err != nil {
		unlock()
		return "", nil, err
	}
	return dir, func() {
		os.RemoveAll(dir)
		unlock()
	}, nil
}

// lock locks a file, unless ctx ends first. It calls waiting if that takes a second.
func lock(ctx context.Context, file string, waiting func()) (unlock func(), err error) {
	type result struct {
		unlock func()
		err    error
	}
	locked := make(chan result)
	go func() {
		unlock, err := lockedfile.MutexAt(file).Lock()
		select {
		case locked <- result{unlock, err}:
		case <-ctx.Done():
			if err == nil {
				unlock()
			}
		}
	}()
	for slow := time.After(time.Second); ; {
		select {
		case r := <-locked:
			return r.unlock, r.err
		case <-slow:
			waiting()
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}
