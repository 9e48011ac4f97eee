package volatile

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"github.com/torture-harness/torture/system"
)

// An object is a file, symbolic link or directory of the stupid model, which keeps each state twice.
type object struct {
	kind             byte // f, l or d
	content, synced  string
	names, durable   map[string]*object
	parent           *object // of a directory
	removed, visited bool
	renamed          bool // the file has replaced another one since its first unsynced write
	arrivals         []spot
}

type spot struct {
	dir  *object
	name string
}

func (s spot) now() *object  { return s.dir.names[s.name] }
func (s spot) then() *object { return s.dir.durable[s.name] }

func put(names map[string]*object, name string, o *object) {
	if delete(names, name); o != nil {
		names[name] = o
	}
}

// A tree does random operations on names below one directory, and in the model.
type tree struct {
	*rig
	top   string
	root  *object
	dirs  []*object // all that a power loss could show
	draw  *rand.Rand
	trace []string
}

func (t *tree) newDir() *object {
	o := &object{kind: 'd', names: map[string]*object{}, durable: map[string]*object{}}
	t.dirs = append(t.dirs, o)
	return o
}

// dirty returns the spots that differ from their durable state, and satisfy f.
func (t *tree) dirty(f func(spot) bool) (all []spot) {
	for _, dir := range t.dirs {
		for _, name := range []string{"a", "b", "c"} {
			if s := (spot{dir, name}); s.now() != s.then() && f(s) {
				all = append(all, s)
			}
		}
	}
	return all
}

// of reports whether a sync of dir covers s.
func of(dir *object, s spot) bool { return s.dir == dir || slices.Contains(dir.arrivals, s) }

// commit makes the spots durable that satisfy f. It adds those that these rules require, until none is missing:
//
//   - A rename between two directories is atomic. A sync of the destination makes it durable. So does
//     one of the source, if the old name was durable.
//   - A rename never loses a durable file. When it becomes durable, so do all directories in the new path.
//   - When the removal of a directory becomes durable, so do the renames that moved files out of it.
func (t *tree) commit(f func(spot) bool) {
	above := func(o, dir *object) bool {
		for ; dir != nil && dir != o; dir = dir.parent {
		}
		return dir != nil
	}
	chosen := t.dirty(f)
	for i := 0; i < len(chosen); i++ {
		c := chosen[i]
		moved := c.now() != nil && len(t.dirty(func(s spot) bool { return s.then() == c.now() && s.dir != c.dir })) > 0
		chosen = append(chosen, t.dirty(func(s spot) bool {
			return !slices.Contains(chosen, s) && (c.then() != nil && (s.now() == c.then() || c.then().removed && of(c.then(), s)) ||
				c.now() != nil && s.then() == c.now() || moved && above(s.now(), c.dir))
		})...)
	}
	for _, s := range chosen {
		put(s.dir.durable, s.name, s.now())
	}
}

// tidy forgets the arrivals that are durable, and the removed directories that cannot come back.
func (t *tree) tidy() {
	for before := -1; before != len(t.dirs); {
		before = len(t.dirs)
		t.dirs = slices.DeleteFunc(slices.Clone(t.dirs), func(d *object) bool {
			return d.removed && len(t.dirty(func(s spot) bool { return s.then() == d })) == 0
		})
	}
	for _, d := range t.dirs {
		d.arrivals = slices.DeleteFunc(d.arrivals, func(s spot) bool { return s.now() == s.then() })
	}
}

// pick returns a random spot and its path.
func (t *tree) pick() (spot, string) {
	dir, path := t.root, t.top
	for {
		s := spot{dir, string(rune('a' + t.draw.IntN(3)))}
		if path += "/" + s.name; s.now() == nil || s.now().kind != 'd' || t.draw.IntN(4) == 0 {
			return s, path
		}
		dir = s.now()
	}
}

func (t *tree) set(s spot, o *object) {
	if put(s.dir.names, s.name, o); o != nil && o.kind == 'd' {
		o.parent, o.removed = s.dir, false
	}
}

func (t *tree) clear(s spot) {
	if o := s.now(); o != nil && o.kind == 'd' {
		o.removed = true
	}
	delete(s.dir.names, s.name)
}

func (t *tree) move(o *object, from, to spot) {
	if t.set(to, o); from.dir != to.dir {
		t.arrive(o, to.dir)
	}
}

func (t *tree) arrive(o, dir *object) {
	for _, d := range t.dirs {
		for name, durable := range d.durable {
			if durable == o {
				dir.arrivals = append(dir.arrivals, spot{d, name})
			}
		}
	}
}

// step leaves it to the kernel to refuse an operation, such as the removal of a directory with content.
func (t *tree) step() {
	s, name := t.pick()
	to, other := t.pick()
	o, path, text := s.now(), t.path(name), fmt.Sprint(len(t.trace), " ")
	ops := strings.Fields("write write fsync mkdir mkdir symlink link rename rename rename exchange remove remove syncdir syncdir")
	op := ops[t.draw.IntN(len(ops))]
	switch {
	case (op == "write" || op == "fsync") && (o == nil || o.kind == 'f'):
		if o == nil {
			o = &object{kind: 'f'}
			t.set(s, o)
		}
		fd := t.open(name, unix.O_APPEND)
		t.write(fd, []byte(text), 0)
		if o.content += text; op == "fsync" {
			t.ok(unix.Fsync(fd))
			o.synced, o.renamed = o.content, false
		}
		t.ok(unix.Close(fd))
	case op == "mkdir" && os.Mkdir(path, 0o750) == nil:
		t.set(s, t.newDir())
	case op == "symlink" && os.Symlink(text, path) == nil:
		t.set(s, &object{kind: 'l', content: text, synced: text})
	case op == "link" && os.Link(path, t.path(other)) == nil:
		t.set(to, o)
	case op == "rename" && o != to.now() && unix.Rename(path, t.path(other)) == nil:
		o.renamed = o.renamed || to.now() != nil && o.content != o.synced
		t.clear(s)
		t.clear(to)
		t.move(o, s, to)
	case op == "exchange" && o != to.now() && unix.Renameat2(unix.AT_FDCWD, path, unix.AT_FDCWD, t.path(other), unix.RENAME_EXCHANGE) == nil:
		t.move(to.now(), to, s)
		t.move(o, s, to)
	case op == "remove" && os.Remove(path) == nil:
		t.clear(s)
	case op == "syncdir":
		t.ok(fsync(filepath.Dir(path)))
		t.commit(func(other spot) bool { return of(s.dir, other) })
	default:
		return
	}
	t.tidy()
	t.trace = append(t.trace, fmt.Sprint(op, " ", name, " ", other, ";"))
}

// losePower resets the model, and returns a line for each path below dir.
func (t *tree) losePower(dir *object, path string) (lines []string) {
	if dir.visited {
		t.Fatalf("the directory %s has two names, after %v", path, t.trace)
	}
	dir.visited, dir.removed, dir.arrivals, dir.names = true, false, nil, maps.Clone(dir.durable)
	t.dirs = append(t.dirs, dir)
	for _, name := range slices.Sorted(maps.Keys(dir.names)) {
		o := dir.names[name]
		o.content, o.parent, o.renamed = o.synced, dir, false
		if lines = append(lines, fmt.Sprintf("%s/%s %c %s", path, name, o.kind, o.content)); o.kind == 'd' {
			lines = append(lines, t.losePower(o, path+"/"+name)...)
		}
	}
	return lines
}

// listing returns a line for each path below the directory top of the disk.
func (r *rig) listing(top string) (lines []string) {
	r.ok(filepath.WalkDir(r.path(top), func(path string, e fs.DirEntry, err error) error {
		name, kind, content := strings.TrimPrefix(path, r.at+"/"), 'd', ""
		switch {
		case err != nil || path == r.path(top):
			return err
		case e.Type() == fs.ModeSymlink:
			kind = 'l'
			content, err = os.Readlink(path)
		case !e.IsDir():
			kind, content = 'f', string(r.read(name))
		}
		lines = append(lines, fmt.Sprintf("%s %c %s", name, kind, content))
		return err
	}))
	return lines
}

func TestStrictAgainstModel(t *testing.T) {
	const lives = 4
	count := 500
	if testing.Short() {
		count = 40
	}
	r := newRig(t, system.WritebackStrict, 1)
	var all []*tree
	for seed := range uint64(count) {
		tr := &tree{rig: r, top: fmt.Sprint(seed), draw: rand.New(rand.NewPCG(seed, 0))}
		tr.root = tr.newDir()
		r.ok(os.Mkdir(r.path(tr.top), 0o755))
		all = append(all, tr)
	}
	r.Sync()
	effects := map[[3]bool]int{}
	for range lives {
		for _, tr := range all {
			for range 1 + tr.draw.IntN(40) {
				tr.step()
			}
		}
		for _, n := range r.powerLoss().Names {
			effects[[3]bool{n.Gone, n.Back, n.Dir}]++
		}
		for _, tr := range all {
			tr.commit(func(s spot) bool { return s.now() != nil && s.now().renamed })
			tr.dirs = nil
			if got, want := r.listing(tr.top), tr.losePower(tr.root, tr.top); !slices.Equal(got, want) {
				t.Fatalf("got %q, want %q, after %v", got, want, tr.trace)
			}
			for _, d := range tr.dirs {
				d.visited = false
			}
			tr.trace = append(tr.trace, "power loss;")
		}
	}
	if entries, err := os.ReadDir(r.backing); err != nil || len(entries) != count {
		t.Errorf("the backing directory has %d entries, %v, want %d", len(entries), err, count)
	}
	if t.Log(effects); len(effects) != 6 {
		t.Errorf("lost names by gone, back and directory: %v, want all 6 kinds", effects)
	}
}

// The model above follows the same rules as the disk. These cases state what programs rely on.
func TestStrictProtocols(t *testing.T) {
	r := newRig(t, system.WritebackStrict, 1)
	tests := []struct{ script, want string }{
		{"write d/new; sync d/new", "d d/f=old e"},
		{"write d/new; sync d", "d d/f=old d/new= e"},
		{"write d/new; sync d/new; sync d", "d d/f=old d/new=new e"},
		{"write d/tmp; sync d/tmp; mv d/tmp d/f", "d d/f=old e"},
		{"write d/tmp; mv d/tmp d/f", "d d/f= e"},
		{"write d/tmp; mv d/tmp d/f; sync d/f", "d d/f=old e"},
		{"write d/tmp; mv d/tmp d/f; sync d", "d d/f= e"},
		{"write d/tmp; sync d/tmp; mv d/tmp d/f; sync d", "d d/f=new e"},
		{"write e/tmp; sync e/tmp; mv e/tmp d/f; sync d", "d d/f=new e"},
		{"write e/tmp; sync e/tmp; mv e/tmp d/f; sync e", "d d/f=old e"},
		{"write d/f; rm d/f; rm d", "d d/f=old e"},
		{"write d/f; sync d/f; rm d/f", "d d/f=new e"},
		{"rm d/f; rm d; sync .", "e"},
		{"mv d/f e/g; sync .", "d d/f=old e"},
		{"mv d/f e/g; sync d", "d e e/g=old"},
		{"mv d/f e/g; sync e", "d e e/g=old"},
		{"mv d/f e/g; rm e/g; sync e", "d e"},
		{"mv d/f e/g; rm d; sync .", "e e/g=old"},
		{"mkdir n; write n/g; sync n/g; sync n", "d d/f=old e"},
		{"mkdir n; write n/g; sync n/g; sync .", "d d/f=old e n"},
		{"mkdir n; mv d/f n/g; sync d", "d e n n/g=old"},
		{"mv e d/e; sync d; mv d/e e; mv d e/d; sync e", "e e/d e/d/f=old"},
	}
	for i := range tests {
		r.ok(errors.Join(os.MkdirAll(r.path(fmt.Sprint(i, "/d")), 0o755), os.Mkdir(r.path(fmt.Sprint(i, "/e")), 0o755), os.WriteFile(r.path(fmt.Sprint(i, "/d/f")), []byte("old"), 0o644)))
	}
	r.Sync()
	for i, test := range tests {
		for command := range strings.SplitSeq(test.script, ";") {
			words := strings.Fields(command)
			first, last := r.path(fmt.Sprint(i, "/", words[1])), r.path(fmt.Sprint(i, "/", words[len(words)-1]))
			r.ok(map[string]func() error{
				"write": func() error { return os.WriteFile(first, []byte("new"), 0o644) },
				"sync":  func() error { return fsync(first) },
				"mv":    func() error { return os.Rename(first, last) },
				"rm":    func() error { return os.Remove(first) },
				"mkdir": func() error { return os.Mkdir(first, 0o755) },
			}[words[0]]())
		}
	}
	r.powerLoss()
	for i, test := range tests {
		var got []string
		for _, line := range r.listing(fmt.Sprint(i)) {
			_, line, _ = strings.Cut(line, "/")
			got = append(got, strings.Replace(strings.TrimSuffix(line, " d "), " f ", "=", 1))
		}
		if got := strings.Join(got, " "); got != test.want {
			t.Errorf("%s: got %s, want %s", test.script, got, test.want)
		}
	}
}

func TestStrictRestoresAttributes(t *testing.T) {
	r := newRig(t, system.WritebackStrict, 1)
	r.ok(os.Mkdir(r.path("d"), 0o750))
	fd := r.synced("d/f", "old")
	r.ok(errors.Join(unix.Ftruncate(fd, 1<<40), os.Link(r.path("d/f"), r.path("g")), unix.Mkfifo(r.path("p"), 0o640)))
	r.ok(errors.Join(os.Chown(r.path("d"), 5, 6), os.Chown(r.path("g"), 7, 8), unix.Chmod(r.path("g"), 0o4711)))
	r.Sync()
	attributes := func() (all []any) {
		for _, name := range []string{"d", "d/f", "g", "p"} {
			var st unix.Stat_t
			r.ok(unix.Lstat(r.path(name), &st))
			all = append(all, st.Mode, st.Uid, st.Gid, st.Nlink, st.Size, st.Blocks)
		}
		return all
	}
	before := attributes()
	r.ok(errors.Join(os.RemoveAll(r.path("d")), os.Remove(r.path("g")), os.Rename(r.path("p"), r.path("q"))))
	r.ok(errors.Join(os.Remove(r.path("q")), os.WriteFile(r.path("g"), []byte("new"), 0o644)))
	got := r.powerLoss().Names
	got[0].Size = 0
	want := []LostName{{Path: "d", Back: true, Dir: true}, {Path: "d/f", Back: true, Size: 1 << 40}, {Path: "g", Gone: true, Back: true, Size: 3}, {Path: "p", Back: true}}
	if !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if after := attributes(); !reflect.DeepEqual(after, before) {
		t.Errorf("got %v, want %v", after, before)
	}
}

// The test calls the handlers itself, since the kernel forgets inodes only at its leisure.
func TestStrictIsBounded(t *testing.T) {
	r := newRig(t, system.WritebackStrict, 1)
	root := fuse.InHeader{NodeId: fuse.FUSE_ROOT_ID}
	create := func(dir fuse.InHeader, name string) {
		var e fuse.EntryOut
		r.fs.Mknod(nil, &fuse.MknodIn{InHeader: dir, Mode: unix.S_IFREG | 0o644}, name, &e)
		r.fs.Forget(e.NodeId, 1)
	}
	create(root, "state")
	r.Sync()
	for i := range 100 {
		var e fuse.EntryOut
		r.fs.Mkdir(nil, &fuse.MkdirIn{InHeader: root, Mode: 0o755}, fmt.Sprint(i), &e)
		dir := fuse.InHeader{NodeId: e.NodeId}
		create(dir, "tmp")
		r.fs.FsyncDir(nil, &fuse.FsyncIn{InHeader: dir})
		r.fs.Rename(nil, &fuse.RenameIn{InHeader: dir, Newdir: root.NodeId}, "tmp", "state")
		r.fs.Rmdir(nil, &root, fmt.Sprint(i))
		r.fs.Forget(e.NodeId, 1)
	}
	if entries, inodes := len(r.fs.names.at), len(r.fs.byID); entries != 1 || inodes != 2 {
		t.Errorf("%d entries and %d descriptors after replacements of one file, want 1 and 2", entries, inodes)
	}
	for i := range entriesMax + 9 {
		create(root, fmt.Sprint(i))
	}
	if inodes, lost := len(r.fs.byID), len(r.powerLoss().Names); inodes != 1 || lost != 10 {
		t.Errorf("%d descriptors and %d lost names, want 1 and 10", inodes, lost)
	}
}
