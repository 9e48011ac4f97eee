package hunts

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/torture-harness/torture/histories/store"
)

// findRecords returns the paths of the records in the folders, each file once. stores has the folders
// themselves, and those below them that hold a run or a whole hunt.
func findRecords(folders []string) (paths, stores []string, err error) {
	seen := map[string]bool{}
	for queue := slices.Clone(folders); len(queue) > 0; queue = queue[1:] {
		folder := queue[0]
		if info, err := os.Stat(folder); err != nil {
			return nil, nil, err
		} else if info.IsDir() {
			stores = append(stores, folder)
			folder += string(filepath.Separator) // the walk then follows a link to a folder
		}
		err := filepath.WalkDir(folder, func(path string, e fs.DirEntry, err error) error {
			if err != nil {
				return err
			}
			if e.IsDir() {
				_, noRun := os.Lstat(store.Dir(path).Path(store.ManifestName))
				wholeHunts := e.Name() == store.HuntsName // each of its folders is a hunt of its own
				if path != folder && (noRun == nil || wholeHunts) {
					stores = append(stores, filepath.Dir(path))
					return fs.SkipDir
				}
				return nil
			}
			if linksToStore(path, e) && !seen[identity(path)] {
				seen[identity(path)], queue = true, append(queue, path)
			}
			if !IsRecord(e.Name()) {
				return nil
			}
			if file := identity(path); !seen[file] {
				seen[file], paths = true, append(paths, path)
			}
			return nil
		})
		if err != nil {
			return nil, nil, err
		}
	}
	return paths, slices.Compact(stores), nil
}

// linksToStore reports whether the entry at path is a link to a folder with a shard or with whole hunts.
func linksToStore(path string, e fs.DirEntry) bool {
	if e.Type()&fs.ModeSymlink == 0 {
		return false
	}
	entries, _ := os.ReadDir(path) // a link to a file has none
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return IsRecord(e.Name()) || e.Name() == store.HuntsName })
}

// huntsBeside returns the folders of the whole hunts that share a store with one of the records at paths.
func huntsBeside(paths []string) (folders []string) {
	for _, path := range paths {
		folder := filepath.Join(filepath.Dir(path), store.HuntsName)
		if _, err := os.Stat(folder); err == nil {
			folders = append(folders, folder)
		}
	}
	return slices.Compact(folders)
}

// identity returns the same text for all paths of a file, as far as they can be resolved.
func identity(path string) string {
	if absolute, err := filepath.Abs(path); err == nil {
		path = absolute
	}
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		return resolved
	}
	return path
}

// shardless returns a problem for each of the stores that has none of the records at paths, in it or below it.
func shardless(stores, paths []string) (problems []string) {
	ofShard, covered := map[string]bool{}, map[string]bool{}
	for _, path := range paths {
		folders := upwards(filepath.Dir(path))
		ofShard[folders[0]] = true
		for _, folder := range folders {
			covered[folder] = true
		}
	}
	for _, dir := range stores {
		folders := upwards(dir)
		_, noHunts := os.Stat(filepath.Join(dir, store.HuntsName))
		switch {
		case covered[folders[0]]:
		case noHunts == nil:
			problems = append(problems, fmt.Sprintf("the store %s has only hunts without --shard. Merge each folder in %s by itself, and name only the stores of shards here",
				dir, filepath.Join(dir, store.HuntsName)))
		case slices.ContainsFunc(folders, func(folder string) bool { return ofShard[folder] }): // a part of a shard's store, such as a run
		default:
			problems = append(problems, fmt.Sprintf("the store %s has no record of a shard", dir))
		}
		covered[folders[0]] = true
	}
	return problems
}

// upwards returns the identity of dir, and then each folder that contains it.
func upwards(dir string) (folders []string) {
	for dir = identity(dir); !slices.Contains(folders, dir); dir = filepath.Dir(dir) {
		folders = append(folders, dir)
	}
	return folders
}

// CheckWritable fails if no run could be written to the store dir. It leaves no
// files behind.
func CheckWritable(dir string) error {
	if _, err := os.Stat(dir); err != nil {
		defer os.Remove(dir) // fails if another process has put files there
	}
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return fmt.Errorf("--store %s: %w", dir, err)
	}
	f, err := os.CreateTemp(dir, ".try-*")
	if err != nil {
		return fmt.Errorf("--store %s: %w", dir, err)
	}
	defer os.Remove(f.Name())
	return f.Close()
}
