package node

import "slices"

// decodingDisk is a Disk that keeps decoded values from one start of a node to the next, as that
// of the simulator does. The first keys, as many as unchanged, have not been written since the
// last call.
type decodingDisk interface {
	Decoded(prefix string) (keys []string, values *any, unchanged int)
}

// ReadAll returns the values of all keys on the node's disk that begin with prefix, in the order
// of the keys. It suits a long log: the simulator decodes each entry once, not at each restart.
//
// The slice belongs to the caller. Slices, maps and pointers within its elements are shared with
// the results of later calls, even after a restart. Do not change their content.
func ReadAll[T any](e *Env, prefix string) []T {
	read := func(all []T, keys []string) []T {
		for _, key := range keys {
			all = append(all, *new(T))
			e.Read(key, &all[len(all)-1])
		}
		return all
	}
	disk, keeps := e.host.Disk.(decodingDisk)
	if !keeps || e.disk { // the disk does not have the writes of this step yet
		return read(nil, e.Keys(prefix))
	}
	keys, values, unchanged := disk.Decoded(prefix)
	all, _ := (*values).([]T)
	*values = nil // in case that a value cannot be decoded
	unchanged = min(unchanged, len(all))
	all = read(all[:unchanged], keys[unchanged:])
	if *values = all; len(all) == 0 {
		return nil
	}
	return append(slices.Grow([]T(nil), len(all)+len(all)/16), all...) // with room for the next entries
}
