package sim

import (
	"slices"

	"github.com/torture-harness/torture/node"
)

// A disk is a key-value store with a page cache. A crash of the process loses nothing.
// A loss of power loses some of the latest unsynced writes: a random number of batches.
// A batch is never lost in part, because its checksum would be wrong.
//
// Nodes write often, and read only when they start. Therefore a disk is a journal of
// changes, which are applied when a node reads.
type disk struct {
	journal []change // all writes in order, or after compact, one write for each key
	durable int      // number of changes in journal that a loss of power cannot remove
	batches int      // number of batches of writes since the last sync
	notes   []change // notes since the last sync: records that appear in the history once their batch is durable
	saved   []change // notes that became durable in a loss of power; they appear in the history at the next start
	limit   int      // length at which the journal is compacted

	content               // the disk after the first changes in journal; read is their number
	read    int           // number of changes that content contains
	undo    []node.Change // for each unsynced change in content: the change that reverts it
}

// A change is a write, or a note: a record that appears in the history once its batch
// is durable. batch is the number of the batch, from 0 after each sync.
type change struct {
	node.Change
	batch int
}

// write adds a batch of changes. They become durable, or are lost, together.
func (d *disk) write(changes []node.Change) {
	for _, c := range changes {
		if c.Kind == node.NoteChange {
			d.notes = append(d.notes, change{c, d.batches})
		} else {
			d.journal = append(d.journal, change{c, d.batches})
		}
	}
	d.batches++
}

// sync makes all writes durable. It returns the notes that belong to them; the slice is
// valid until the next write.
func (d *disk) sync() (due []change) {
	if len(d.journal) > max(d.limit, 10_000) {
		d.compact()
	}
	due, d.undo = d.notes, d.undo[:0]
	d.durable, d.batches, d.notes = len(d.journal), 0, d.notes[:0]
	return due
}

// written reports whether the node has stored anything.
func (d *disk) written() bool { return len(d.journal) > 0 }

// compact shortens the journal to one change for each key.
func (d *disk) compact() {
	keys := d.Keys("")
	d.journal = d.journal[:0]
	for _, key := range keys {
		d.journal = append(d.journal, change{Change: node.Change{Key: key, Value: d.data[key]}})
	}
	d.read, d.limit = len(keys), 2*len(keys)
}

// lose simulates a loss of power: a random number of the latest unsynced batches is
// lost, and the others become durable. It returns the number of lost batches, and the
// number of batches that were unsynced.
func (d *disk) lose(r dice) (lost, of int) {
	of = d.batches
	keep := r.intn(of + 1)
	torn := func(c change) bool { return c.batch >= keep }
	d.takeBack(torn)
	d.saved = append(d.saved, slices.DeleteFunc(d.sync(), torn)...)
	return of - keep, of
}

// takeBack removes unsynced changes: those for which match reports true.
func (d *disk) takeBack(match func(change) bool) {
	kept := slices.DeleteFunc(d.journal[d.durable:], match)
	d.journal = d.journal[:d.durable+len(kept)]
	for _, c := range slices.Backward(d.undo) {
		d.apply(c)
	}
	d.read, d.undo = min(d.read, d.durable), d.undo[:0]
}

// marker is the key of an unsynced write that the simulator leaves on the disk of a
// victim. If it is gone later, the victim has lost power.
const marker = "\x00unsynced"

// mark writes the marker. A loss of power always removes it, even if it loses no batch
// of the node.
func (d *disk) mark() {
	batches := d.batches
	d.write([]node.Change{{Key: marker}})
	d.batches = batches
}

// unmark removes the marker, if the disk has one. So nodes never see it.
func (d *disk) unmark() {
	d.takeBack(func(c change) bool { return c.Key == marker })
}

// look applies to the content the changes in the journal that it lacks.
func (d *disk) look() {
	for ; d.read < len(d.journal); d.read++ {
		if undo := d.apply(d.journal[d.read].Change); d.read >= d.durable {
			d.undo = append(d.undo, undo)
		}
	}
}

// Read implements node.Disk.
func (d *disk) Read(key string) ([]byte, bool) {
	d.look()
	v, ok := d.data[key]
	return v, ok
}

// Keys implements node.Disk.
func (d *disk) Keys(prefix string) []string {
	d.look()
	return slices.Clone(d.keys(prefix))
}

// Decoded serves package internal/targets/reload. It returns the keys that begin with prefix, and a place that keeps
// their decoded values until the next call. The first keys, as many as unchanged, have not been
// written since the last call. The caller must not change or keep keys.
func (d *disk) Decoded(prefix string) (keys []string, values *any, unchanged int) {
	d.look()
	return d.decoded(prefix)
}
