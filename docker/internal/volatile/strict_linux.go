package volatile

import (
	"slices"

	"golang.org/x/sys/unix"
)

// entriesMax bounds the unsynced entries, and with them the descriptors of removed files. At this
// number all names become durable, as at a commit of a journal.
const entriesMax = 1 << 14

// A place is a name in a directory.
type place struct {
	dir  *inode
	name string
}

// content returns the number of the backing inode that is at p, or 0.
func (p place) content() uint64 {
	var st unix.Stat_t
	if unix.Fstatat(p.dir.fd, p.name, &st, unix.AT_SYMLINK_NOFOLLOW) != nil {
		return 0
	}
	return st.Ino
}

// An entry is a place whose content has changed since the last sync of its directory. A place that
// gets its durable content back has no entry, so temporary files leave nothing behind.
type entry struct {
	place
	durable *inode // what a power loss puts there; nil: nothing
	current uint64 // number of the backing inode that is there now; 0: none
}

// A set has the entries for each key.
type set[K comparable] map[K]map[*entry]bool

func (s set[K]) add(k K, e *entry) {
	if s[k] == nil {
		s[k] = map[*entry]bool{}
	}
	s[k][e] = true
}

func (s set[K]) remove(k K, e *entry) {
	if delete(s[k], e); len(s[k]) == 0 {
		delete(s, k)
	}
}

// unsyncedNames is the undo log of names. It stays empty in a model that is neither strict nor has a journal.
type unsyncedNames struct {
	at        map[place]*entry
	byDir     set[*inode]
	byDurable set[uint64] // by the number of the backing inode
	byCurrent set[uint64]
	// arrivals has, for a directory, the former places of the inodes that were renamed into it. They
	// count even if the inode has left the directory again.
	arrivals set[*inode]
	passed   map[*entry][]*inode // the inverse of arrivals
}

func newUnsyncedNames() unsyncedNames {
	return unsyncedNames{map[place]*entry{}, set[*inode]{}, set[uint64]{}, set[uint64]{}, set[*inode]{}, map[*entry][]*inode{}}
}

// need reports whether a power loss needs the descriptor of n.
func (u *unsyncedNames) need(n *inode) bool {
	return len(u.byDir[n])+len(u.byDurable[n.ino])+len(u.arrivals[n]) > 0
}

// changeNames runs change, which alters the content of some places, and logs the effect. For a rename,
// the places are its source and its destination.
func (fs *fileSystem) changeNames(change func() error, places ...place) error {
	if len(fs.names.at) >= entriesMax {
		fs.commit(0)
	}
	before := make([]*inode, len(places))
	for i, p := range places {
		n, err := fs.find(p.dir, p.name)
		if err != nil && err != unix.ENOENT {
			return err
		}
		if n != nil {
			before[i] = n
			fs.release(n)
		}
	}
	if err := change(); err != nil {
		return err
	}
	for i, p := range places {
		fs.note(p, before[i])
	}
	for i, n := range before {
		if n == nil {
			continue
		}
		if other := places[len(places)-1-i]; other.dir != places[i].dir && other.content() == n.ino {
			fs.names.arrive(n, other.dir)
		}
		fs.abandon(n)
	}
	return nil
}

// note brings the entry of p up to date after a change. before is the content that p had.
func (fs *fileSystem) note(p place, before *inode) {
	u := &fs.names
	e := u.at[p]
	if e == nil {
		e = &entry{place: p, durable: before}
		u.at[p] = e
		u.byDir.add(p.dir, e)
		if before != nil {
			u.byDurable.add(before.ino, e)
		}
	}
	u.byCurrent.remove(e.current, e)
	if e.current = p.content(); e.current != 0 {
		u.byCurrent.add(e.current, e)
	}
	if e.durable == nil && e.current == 0 || e.durable != nil && e.durable.ino == e.current {
		fs.drop(e)
	}
}

// arrive notes that n has been renamed into dir.
func (u *unsyncedNames) arrive(n, dir *inode) {
	for e := range u.byDurable[n.ino] {
		if !u.arrivals[dir][e] {
			u.arrivals.add(dir, e)
			u.passed[e] = append(u.passed[e], dir)
		}
	}
}

// drop forgets e, so that a power loss leaves its place alone.
func (fs *fileSystem) drop(e *entry) {
	u := &fs.names
	if u.at[e.place] != e {
		return
	}
	delete(u.at, e.place)
	u.byDir.remove(e.dir, e)
	u.byCurrent.remove(e.current, e)
	for _, dir := range u.passed[e] {
		u.arrivals.remove(dir, e)
		fs.release(dir)
	}
	delete(u.passed, e)
	if e.durable != nil {
		u.byDurable.remove(e.durable.ino, e)
		fs.abandon(e.durable)
		fs.release(e.durable)
	}
	fs.release(e.dir)
}

// abandon forgets the entries of n if it is a removed directory that no power loss brings back.
func (fs *fileSystem) abandon(n *inode) {
	u := &fs.names
	if !u.need(n) || len(u.byDurable[n.ino]) > 0 || !n.removed() {
		return
	}
	for e := range u.arrivals[n] {
		if u.passed[e] = slices.DeleteFunc(u.passed[e], func(dir *inode) bool { return dir == n }); len(u.passed[e]) == 0 {
			delete(u.passed, e)
		}
	}
	delete(u.arrivals, n)
	for e := range u.byDir[n] {
		fs.drop(e)
	}
}

// syncNames makes all names durable.
func (fs *fileSystem) syncNames() {
	for _, e := range fs.names.at {
		fs.drop(e)
	}
}

// syncDir makes the names in dir durable, and all others that the atomicity of renames demands.
func (fs *fileSystem) syncDir(dir *inode) {
	c := closure{fs, map[*entry]bool{}}
	c.addDir(dir)
	for e := range c.entries {
		fs.drop(e)
	}
}

// A closure is a set of entries that become durable together.
type closure struct {
	fs      *fileSystem
	entries map[*entry]bool
}

func (c closure) addDir(dir *inode) {
	c.add(c.fs.names.byDir[dir])
	c.add(c.fs.names.arrivals[dir])
}

// add adds entries, and those without which a power loss would lose or double an inode that was renamed.
func (c closure) add(entries map[*entry]bool) {
	u := &c.fs.names
	for e := range entries {
		if c.entries[e] {
			continue
		}
		c.entries[e] = true
		if n := e.durable; n != nil {
			c.add(u.byCurrent[n.ino])
			if n.removed() {
				c.addDir(n)
			}
		}
		c.add(u.byDurable[e.current])
		for source := range u.byDurable[e.current] {
			if source.dir != e.dir {
				c.addPath(e.dir)
				break
			}
		}
	}
}

// addPath adds the entries that lead from the root to dir.
func (c closure) addPath(dir *inode) {
	for up := "."; ; up += "/.." {
		var st unix.Stat_t
		if unix.Fstatat(dir.fd, up, &st, 0) != nil || st.Ino == c.fs.root.ino {
			return
		}
		c.add(c.fs.names.byCurrent[st.Ino])
	}
}
