package host

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"go.uber.org/zap"

	"github.com/torture-harness/torture/node"
)

// bloated reports whether the log should be compacted because less than a third of it is
// live data. Compaction syncs the new file, so it normally waits until the node syncs
// anyway. If a node never syncs, its log is compacted at a much larger size: a kernel,
// too, writes dirty pages back at some time.
func (d *disk) bloated() bool {
	limit := max(d.min, 3*d.live)
	if d.unsynced > 0 {
		limit *= 8
	}
	return d.size > limit
}

// compact replaces the log by one with only the live data. Notes are dropped, since each
// is either in the records file or lost. A crash leaves the old file or the new one.
func (d *disk) compact() error {
	before := d.size
	if err := d.rewrite(); err != nil {
		return fmt.Errorf("compact disk file %s: %w", d.path, err)
	}
	d.stats.compactions.Add(1)
	d.count()
	d.log.Debug("compacted the disk's file", zap.Int64("before", before), zap.Int64("after", d.size))
	return nil
}

func (d *disk) rewrite() error {
	if err := d.flush(); err != nil {
		return err
	}
	f, err := os.OpenFile(d.path+".new", os.O_WRONLY|os.O_CREATE|os.O_TRUNC|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	next := &disk{path: d.path, fsync: d.fsync, file: f, buf: []byte(logHeader), size: int64(len(logHeader))}
	if err := next.fill(d.data); err != nil {
		return next.close(err)
	}
	if err := os.Rename(d.path+".new", d.path); err != nil {
		return next.close(err)
	}
	old := d.file
	d.file, d.size, d.unsynced = next.file, next.size, 0
	return errors.Join(old.Close(), syncDir(filepath.Dir(d.path), d.fsync))
}

// fill writes data and a mark to an empty log, and syncs it.
func (d *disk) fill(data map[string][]byte) error {
	var batch []node.Change
	bytes := 0
	put := func() error {
		n := len(d.buf)
		d.buf = appendBatch(d.buf, d.size, batch)
		d.size += int64(len(d.buf) - n)
		batch, bytes = batch[:0], 0
		return d.flush()
	}
	for _, key := range slices.Sorted(maps.Keys(data)) {
		batch = append(batch, node.Change{Key: key, Value: data[key]})
		if bytes += len(key) + len(data[key]); bytes > 1<<16 {
			if err := put(); err != nil {
				return err
			}
		}
	}
	if err := put(); err != nil {
		return err
	}
	n := len(d.buf)
	d.buf = appendMark(d.buf, d.size, 0)
	d.size += int64(len(d.buf) - n)
	return errors.Join(d.flush(), d.syncFile())
}
