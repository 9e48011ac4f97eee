package volatile

// MountPoint returns the directory at which Mount has shown the disk.
func (d *Disk) MountPoint() string { return d.at }

// Reopen mounts a closed disk again, and keeps its counters. The content of its backing directory
// counts as synced.
func (d *Disk) Reopen() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.server != nil {
		return nil
	}
	d.gate.Thaw() // since Close, the gate fails each call that it would hold
	return d.mount()
}
