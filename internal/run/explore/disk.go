package explore

import (
	"maps"
	"slices"
	"strings"

	"github.com/torture-harness/torture/node"
)

// A disk is a journal of atomic batches of changes. It behaves like the simulator's disk.
// An assignment copies it, since no method overwrites an element of its slices.
type disk struct {
	batches [][]node.Change
	durable int           // number of batches that a power loss cannot undo
	saved   []node.Change // notes that became durable in a power loss; the next start records them
}

func (d *disk) write(changes []node.Change) { d.batches = append(slices.Clip(d.batches), changes) }

// unsynced returns the batches that a power loss can undo, the oldest first.
func (d *disk) unsynced() [][]node.Change { return d.batches[d.durable:] }

// sync makes all batches durable, and returns the notes that were not durable before.
func (d *disk) sync() (notes []node.Change) {
	for _, batch := range d.unsynced() {
		for _, c := range batch {
			if c.Kind == node.NoteChange {
				notes = append(notes, c)
			}
		}
	}
	d.durable = len(d.batches)
	return notes
}

// lose undoes the latest n batches, which must be unsynced. The others become durable.
func (d *disk) lose(n int) {
	d.batches = d.batches[:len(d.batches)-n]
	d.saved = slices.Concat(d.saved, d.sync())
}

// Read implements node.Disk.
func (d *disk) Read(key string) ([]byte, bool) {
	for _, batch := range slices.Backward(d.batches) {
		for _, c := range slices.Backward(batch) {
			if c.Key == key && c.Kind != node.NoteChange {
				return c.Value, c.Kind == node.PutChange
			}
		}
	}
	return nil, false
}

// Keys implements node.Disk.
func (d *disk) Keys(prefix string) []string {
	return slices.Sorted(maps.Keys(contents(d.batches, prefix)))
}

// contents returns the values that the batches leave under keys with the prefix.
func contents(batches [][]node.Change, prefix string) map[string][]byte {
	values := map[string][]byte{}
	for _, batch := range batches {
		for _, c := range batch {
			switch {
			case !strings.HasPrefix(c.Key, prefix):
			case c.Kind == node.PutChange:
				values[c.Key] = c.Value
			case c.Kind == node.DeleteChange:
				delete(values, c.Key)
			}
		}
	}
	return values
}
