package programs

import (
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/torture-harness/torture/internal/base/proc"
)

// homes are the working directories of the nodes of one run. A node finds its files again after a kill.
type homes struct {
	root string

	guard *exec.Cmd // removes root if torture is killed; nil: there is no shell
}

// newHomes creates a temporary folder. Its name has the same length in each run, since a shell puts it into the environment.
func newHomes() (*homes, error) {
	unique := sha256.Sum256(fmt.Append(nil, os.Getpid(), time.Now())) // the simulator replaces crypto/rand
	h := &homes{root: filepath.Join(os.TempDir(), fmt.Sprintf("torture-nodes-%x", unique[:8]))}
	guard := exec.Command("/bin/sh", "-c", `trap "" HUP INT TERM; read line || { sleep 1; rm -rf -- "$0"; }`, h.root)
	proc.OwnGroup(guard)
	if _, err := guard.StdinPipe(); err == nil && guard.Start() == nil {
		h.guard = guard // the pipe stays open until Wait, or until torture dies
	}
	err := os.Mkdir(h.root, 0o700) // only now, since torture may be killed while the guard starts
	if err != nil {
		h.dismissGuard()
		return nil, fmt.Errorf("create the directories of the nodes: %w", err)
	}
	return h, nil
}

// of returns the directory of a node, which it creates if necessary.
func (h *homes) of(node string) (string, error) {
	dir := filepath.Join(h.root, node)
	return dir, os.MkdirAll(dir, 0o700)
}

// remove deletes all directories. The processes must have ended.
func (h *homes) remove() error {
	err := os.RemoveAll(h.root)
	h.dismissGuard()
	return err
}

// dismissGuard ends the guard, which then removes nothing.
func (h *homes) dismissGuard() {
	if h.guard != nil {
		_ = h.guard.Process.Kill()
		_ = h.guard.Wait()
	}
}
