//go:build linux

package agent

import (
	"errors"
	"os"
	"sync"
	"time"

	"github.com/torture-harness/torture/docker/internal/control"
	"github.com/torture-harness/torture/docker/internal/volatile"
)

// disks are the file systems of a foreign node that lose unsynced writes.
type disks struct {
	mu  sync.Mutex
	all []*volatile.Disk

	gate     volatile.Gate // before all of them
	troubler volatile.Troubler
}

func (d *disks) mount(m Mount) error {
	if known, err := d.remount(m); known {
		return err
	}
	if err := os.MkdirAll(m.At, 0o755); err != nil {
		return err
	}
	d.gate.SetSyncTime(m.SyncTime)
	disk, err := d.gate.Mount(m.Backing, m.At, m.Writeback, m.Seed)
	if err != nil {
		return err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	disk.Attach(&d.troubler)
	d.all = append(d.all, disk)
	return nil
}

func (d *disks) sync() {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, disk := range d.all {
		disk.Sync()
	}
}

// losePower returns how many unsynced bytes it has discarded, and the lost names and files of each disk.
func (d *disks) losePower() (lost int64, result control.Response, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, disk := range d.all {
		loss, failed := disk.PowerLoss()
		lost, err = lost+loss.Lost, errors.Join(err, failed)
		result.WholeSyncs += loss.WholeSyncs
		result.Names = append(result.Names, summarize(loss.Names))
		result.Files = append(result.Files, summarizeFiles(loss.Files))
	}
	return lost, result, err
}

func (d *disks) state() *Disk {
	d.mu.Lock()
	defer d.mu.Unlock()
	s := Disk{Time: time.Now()}
	for _, disk := range d.all {
		s.Unsynced += int(disk.Unsynced())
		s.Written += disk.Written()
	}
	return &s
}

func (d *disks) close() {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, disk := range d.all {
		_ = disk.Close() // the engine detaches the rest with the volume
	}
}
