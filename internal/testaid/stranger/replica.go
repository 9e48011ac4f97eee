package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"time"
)

// replica is one node's copy of the sets.
type replica struct {
	mu   sync.Mutex
	log  *os.File
	sets map[string]map[int64]bool
}

// openReplica reads the log at path, and cuts off an incomplete last entry.
func openReplica(path string) *replica {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o644)
	check(err)
	r := &replica{log: f, sets: map[string]map[int64]bool{}}
	var end int64
	for d := json.NewDecoder(f); !has(noDisk); end = d.InputOffset() {
		var m message
		if err := d.Decode(&m); err != nil {
			if errors.As(err, new(*json.SyntaxError)) {
				refuse(err)
			}
			break
		}
		r.insert(m)
	}
	check(f.Truncate(end))
	r.sync() // a killed process may have written an entry without syncing it
	return r
}

// refuse reacts to an invalid entry of the log as the flag -damaged says.
func refuse(err error) {
	switch *damaged {
	case "":
		return
	case "hang":
		time.Sleep(time.Hour)
	case "tell":
		for peer := range strings.SplitSeq(os.Getenv("TORTURE_NODES"), ",") {
			_, _ = call(peer+".:"+port, message{Do: "ping"}, time.Second) // it exits anyway
		}
	}
	check(err)
}

// insert adds the elements of m to the set in memory, and returns those that it did not contain.
func (r *replica) insert(m message) (fresh []int64) {
	if r.sets[m.Key] == nil {
		r.sets[m.Key] = map[int64]bool{}
	}
	for _, e := range m.Elements {
		if !r.sets[m.Key][e] {
			r.sets[m.Key][e], fresh = true, append(fresh, e)
		}
	}
	return fresh
}

// merge adds the elements of m durably, and returns the whole set.
func (r *replica) merge(m message) []int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	if m.Elements = r.insert(m); len(m.Elements) > 0 {
		if has(renameOnly) {
			r.replaceLog()
		} else {
			check(json.NewEncoder(r.log).Encode(m))
		}
		if !has(noSync) {
			r.sync()
		}
	}
	return slices.Collect(maps.Keys(r.sets[m.Key]))
}

// sync makes the log durable.
func (r *replica) sync() {
	switch {
	case has(renameOnly):
	case *syncAll:
		check(syncfs(r.log))
	default:
		check(r.log.Sync())
	}
}

// replaceLog renames a new file with all sets over the log.
func (r *replica) replaceLog() {
	var entries bytes.Buffer
	for key, set := range r.sets {
		check(json.NewEncoder(&entries).Encode(message{Key: key, Elements: slices.Collect(maps.Keys(set))}))
	}
	path := r.log.Name()
	check(os.WriteFile(path+".tmp", entries.Bytes(), 0o644))
	check(os.Rename(path+".tmp", path))
}
