package node

// reloader is an argument of Env.Read that reads all keys with a prefix, and keeps their decoded
// values from one start of a node to the next. Only package internal/targets/reload has one.
type reloader interface {
	// ReloadFrom gets the results of decodingDisk.Decoded.
	ReloadFrom(keys []string, kept *any, unchanged int)
}

// decodingDisk is a Disk with room for decoded values, such as that of the simulator.
type decodingDisk interface {
	Decoded(prefix string) (keys []string, kept *any, unchanged int)
}

// reload serves r, and reports whether that was possible. It is not after a write in this step,
// which the disk does not have yet.
func (e *Env) reload(prefix string, r reloader) bool {
	disk, keeps := e.host.Disk.(decodingDisk)
	if !keeps || e.disk {
		return false
	}
	r.ReloadFrom(disk.Decoded(prefix))
	return true
}
