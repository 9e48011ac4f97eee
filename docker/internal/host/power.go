package host

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"

	"github.com/torture-harness/torture/docker/internal/host/wire"
	"github.com/torture-harness/torture/node"
)

// loss describes the unsynced batches after a power loss.
type loss struct {
	Kept int  `json:"kept"`
	Lost int  `json:"lost"`
	Torn bool `json:"torn"` // half of the first lost batch was written
}

// Unsynced returns the number of unsynced batches in a node's folder dir, which a power
// loss can take. doomed reports that the next boot will simulate a power loss. If the
// node is running, the result is a snapshot.
func Unsynced(dir string) (batches int, doomed bool, err error) {
	_, err = os.Stat(filepath.Join(dir, wire.PowerFile))
	if doomed = err == nil; err != nil && !errors.Is(err, os.ErrNotExist) {
		return 0, false, err
	}
	path := filepath.Join(dir, "disk.log")
	data, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return 0, doomed, err
	}
	scan, err := scanLog(data, func([]node.Change) {})
	if err != nil {
		return 0, doomed, fmt.Errorf("disk file %s: %w", path, err)
	}
	return len(scan.tail), doomed, nil
}

// losePower simulates a power loss on the log file at path, which must be closed. Of the
// batches after the last mark, a random number survives, from the first on, as on a disk
// that writes in order. The next batch may be torn: its rest is missing or zero. A mark
// then protects the surviving batches from later power losses, and their notes get the
// given Lamport time.
func losePower(path string, fsync bool, lamport uint64) (loss, error) {
	data, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return loss{}, err
	}
	scan, err := scanLog(data, func([]node.Change) {})
	if err != nil {
		return loss{}, fmt.Errorf("disk file %s: %w", path, err)
	}
	if scan.end == 0 { // not made yet, or killed while it was
		return loss{}, nil
	}
	keep := rand.IntN(len(scan.tail) + 1)
	l := loss{Kept: keep, Lost: len(scan.tail) - keep}
	cut := scan.synced
	if keep > 0 {
		cut = scan.tail[keep-1]
	}
	rest := appendMark(nil, cut, lamport)
	if l.Lost > 0 && rand.IntN(2) == 0 {
		l.Torn = true
		batch := data[cut:scan.tail[keep]] // behind the mark: no record, even if zeros make it whole
		part := 1 + rand.IntN(len(batch)-1)
		rest = append(rest, batch[:part]...)
		if rand.IntN(2) == 0 {
			rest = append(rest, make([]byte, len(batch)-part)...)
		}
	}
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return l, err
	}
	if err = f.Truncate(cut); err == nil {
		_, err = f.WriteAt(rest, cut)
	}
	if err == nil && fsync {
		err = f.Sync()
	}
	return l, errors.Join(err, f.Close())
}
