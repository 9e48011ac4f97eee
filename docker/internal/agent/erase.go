//go:build linux

package agent

import (
	"os"
	"path/filepath"
)

// erase unmounts all disks, and empties each directory in parent. A Mount brings each disk back.
func (d *disks) erase(parent string) error {
	d.close()
	volumes, err := os.ReadDir(parent)
	if err != nil {
		return err
	}
	for _, v := range volumes {
		dir := filepath.Join(parent, v.Name())
		entries, err := os.ReadDir(dir)
		if err != nil {
			return err
		}
		for _, e := range entries {
			if err := os.RemoveAll(filepath.Join(dir, e.Name())); err != nil {
				return err
			}
		}
	}
	return nil
}

// remount mounts the disk at m.At again after erase. known is false if there has never been one.
func (d *disks) remount(m Mount) (known bool, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, disk := range d.all {
		if disk.MountPoint() == m.At {
			return true, disk.Reopen()
		}
	}
	return false, nil
}
