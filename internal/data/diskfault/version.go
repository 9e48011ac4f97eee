package diskfault

import "strings"

// The versions of the disk's rules, as in store.Manifest.DiskVersion. In version 0, a rename syncs no file.
// The strict model then undoes every unsynced rename, and the ordered one tears no page-aligned write of up to 128
// KiB. Failed writes and crashes before a write discard overwrites too. A failed sync returns its error to only
// one descriptor. A full disk refuses any growth of a file, and accepts writes to holes.
const (
	// SyncingRenames is the version in which a rename over a file is durable at once, with its data.
	SyncingRenames = 1
	// Journal is the first version in which names wait for a commit, and in which sync and syncfs count.
	// Before it, names are durable at once, except in the strict model. A truncation then needs a sync of its own
	// file, but is durable at once in the model pages.
	Journal = 2
	// Version is the version of a new run.
	Version = Journal
)

// prefixes has the prefix of a model's name for each earlier version.
var prefixes = [Version]string{"former-", "v1-"}

// Versioned returns the name by which an agent knows a model of power losses in a version of the
// disk. A plain name stands for the current version.
func Versioned(model string, version int) string {
	if model == "" || version < 0 || version >= Version {
		return model
	}
	return prefixes[version] + model
}

// Unversioned returns the model and the version in a result of Versioned.
func Unversioned[S ~string](name S) (model S, version int) {
	for version, prefix := range prefixes {
		if plain, ok := strings.CutPrefix(string(name), prefix); ok {
			return S(plain), version
		}
	}
	return name, Version
}
