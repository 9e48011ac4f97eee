package volatile

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/torture-harness/torture/system"
)

// modelFile is the stupid model: the synced content and a redo log.
type modelFile struct {
	fd      int
	synced  []byte
	changes []change
	flushed int  // number of the changes that a commit makes durable
	emptied bool // truncated to zero, and not closed since
}

// change is a write within one page or, without data, a truncation.
type change struct {
	at   int
	data []byte
}

func (m *modelFile) write(data []byte, at int) {
	for len(data) > 0 {
		n := min(len(data), pageSize-at%pageSize)
		m.changes = append(m.changes, change{at, data[:n]})
		data, at = data[n:], at+n
	}
}

// redo returns the content if only some changes survive.
func (m *modelFile) redo(survives func(int, change) bool) []byte {
	content := bytes.Clone(m.synced)
	for i, c := range m.changes {
		if !survives(i, c) {
			continue
		}
		content = append(content, make([]byte, max(0, c.at+len(c.data)-len(content)))...)
		if copy(content[c.at:], c.data) == 0 {
			content = content[:c.at]
		}
	}
	return content
}

func (m *modelFile) current() []byte { return m.redo(func(int, change) bool { return true }) }
func (m *modelFile) sync()           { m.syncFirst(len(m.changes)) }

func (m *modelFile) syncFirst(count int) {
	m.synced, m.changes, m.flushed = m.redo(func(i int, _ change) bool { return i < count }), m.changes[count:], 0
}

func (m *modelFile) commit(model system.Writeback) {
	m.syncFirst(m.flushed)
	if model != system.WritebackOrdered {
		m.synced = m.redo(func(_ int, c change) bool { return c.data == nil })
		return
	}
	for i, c := range slices.Backward(m.changes) {
		if c.data == nil {
			m.syncFirst(i + 1)
			return
		}
	}
}

// permits tries every outcome of a power loss.
func (m *modelFile) permits(model system.Writeback, got []byte) bool {
	outcomes := 1
	for _, c := range m.changes {
		switch model {
		case system.WritebackOrdered:
			outcomes++
		case system.WritebackPages:
			outcomes = max(outcomes, 2<<(c.at/pageSize))
		}
	}
	for outcome := range outcomes {
		if bytes.Equal(got, m.redo(func(i int, c change) bool {
			if model == system.WritebackPages {
				return c.data == nil || outcome>>(c.at/pageSize)&1 == 1
			}
			return i < outcome
		})) {
			return true
		}
	}
	return false
}

// sequence does random operations in one directory, and in the model.
type sequence struct {
	*rig
	dir   string
	draw  *rand.Rand
	names map[string]*modelFile
	files []*modelFile // open, with or without a name
	trace []string
}

// sync syncs m, which commits all files if the disk has a journal. m may be nil.
func (s *sequence) sync(m *modelFile) {
	if m != nil {
		m.sync()
	}
	for _, m := range s.files {
		if s.fs.journaled {
			m.commit(s.model)
		}
	}
}

func (s *sequence) truncate(m *modelFile, size int) {
	m.changes = append(m.changes, change{at: size})
	m.emptied = m.emptied || size == 0 && s.fs.journaled
}

// closed follows the close of a descriptor of m, after which that many are open.
func (s *sequence) closed(m *modelFile, open int) {
	if m.emptied {
		m.emptied, m.flushed = false, len(m.changes)
		s.awaitCloses(open)
	}
}

func (s *sequence) name() string { return fmt.Sprintf("%s/%d", s.dir, s.draw.IntN(3)) }

// offset returns a number up to a few pages, often at or beside the border of one.
func (s *sequence) offset(pages int) int {
	if s.draw.IntN(2) == 0 {
		return s.draw.IntN(pages * pageSize)
	}
	return max(0, s.draw.IntN(pages+1)*pageSize+s.draw.IntN(3)-1)
}

func (s *sequence) pick(ops string, args ...any) string {
	all := strings.Fields(ops)
	op := all[s.draw.IntN(len(all))]
	s.trace = append(s.trace, fmt.Sprint(op, args))
	return op
}

func (s *sequence) step() {
	data := make([]byte, 1+s.offset(2))
	rand.NewChaCha8([32]byte{byte(len(s.trace))}).Read(data)
	if len(s.files) > 0 && s.draw.IntN(3) > 0 {
		s.byDescriptor(s.files[s.draw.IntN(len(s.files))], data, s.offset(3))
		return
	}
	name := s.name()
	if s.names[name] == nil {
		s.names[name] = &modelFile{fd: s.open(name, unix.O_EXCL)}
		s.files = append(s.files, s.names[name])
	}
	s.byName(name, s.name(), data)
}

func (s *sequence) byName(name, other string, data []byte) {
	m := s.names[name]
	switch op := s.pick("append append replace dsync fsync link rename unlink", m.fd, name, other, len(data)); op {
	case "append", "replace", "dsync":
		fd := s.open(name, unix.O_APPEND|map[string]int{"replace": unix.O_TRUNC, "dsync": unix.O_DSYNC}[op])
		s.write(fd, data, 0)
		s.ok(unix.Close(fd))
		if op == "replace" {
			s.truncate(m, 0)
		}
		if m.write(data, len(m.current())); op == "dsync" {
			s.sync(m)
		}
		s.closed(m, len(s.files))
	case "fsync":
		s.ok(fsync(s.path(name)))
		s.sync(m)
		s.closed(m, len(s.files))
	case "link":
		if s.names[other] == nil {
			s.ok(unix.Link(s.path(name), s.path(other)))
			s.names[other] = m
		}
	case "rename":
		s.ok(unix.Rename(s.path(name), s.path(other)))
		if s.names[other] != m {
			if s.names[other] != nil && s.fs.journaled {
				m.flushed = len(m.changes)
			}
			s.names[other] = m
			delete(s.names, name)
		}
	case "unlink":
		s.ok(unix.Unlink(s.path(name)))
		delete(s.names, name)
	}
}

func (s *sequence) byDescriptor(m *modelFile, data []byte, at int) {
	size := len(m.current())
	inside := max(0, min(len(data), size-at))
	switch s.pick("write write write truncate allocate punch copy msync fdatasync read", m.fd, at, len(data)) {
	case "write":
		s.write(m.fd, data, at)
		m.write(data, at)
	case "truncate":
		s.ok(unix.Ftruncate(m.fd, int64(at)))
		s.truncate(m, at)
	case "allocate":
		s.ok(unix.Fallocate(m.fd, 0, int64(at), int64(len(data))))
		if at+len(data) > size {
			s.truncate(m, at+len(data))
		}
	case "punch":
		s.ok(unix.Fallocate(m.fd, punchHole, int64(at), int64(len(data))))
		m.write(make([]byte, inside), at)
	case "copy":
		if from := s.files[0]; from != m {
			n, err := unix.CopyFileRange(from.fd, new(int64), m.fd, new(int64(at-at%pageSize)), len(data), 0)
			s.ok(err)
			m.write(from.current()[:n], at-at%pageSize)
		}
	case "msync":
		if inside > 0 {
			s.store(m.fd, data[:inside], at, unix.MS_SYNC)
			m.write(data[:inside], at)
			s.sync(m)
		}
	case "fdatasync":
		s.ok(unix.Fdatasync(m.fd))
		s.sync(m)
	case "read":
		got := make([]byte, size+1)
		if n, err := unix.Pread(m.fd, got, 0); err != nil || !bytes.Equal(got[:n], m.current()) {
			s.Fatalf("%s: read %d bytes, %v, want %d others, after %v", s.dir, n, err, size, s.trace)
		}
	}
}

func fsync(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	return f.Sync()
}

// live opens the files, works on them and closes them, as a process does until it is killed.
func (s *sequence) live() {
	s.files = nil
	for _, name := range slices.Sorted(maps.Keys(s.names)) {
		if m := s.names[name]; !slices.Contains(s.files, m) {
			m.fd = s.open(name, 0)
			s.files = append(s.files, m)
		}
	}
	for range 1 + s.draw.IntN(16) {
		s.step()
	}
	for i, m := range s.files {
		s.ok(unix.Close(m.fd))
		s.closed(m, len(s.files)-i-1)
	}
	for name, m := range s.names {
		if !bytes.Equal(s.read(name), m.current()) {
			s.Fatalf("%s differs without a power loss, after %v", name, s.trace)
		}
	}
}

// check compares with the model after a power loss, and counts how much of the changes survived.
func (s *sequence) check(survived map[string]int) {
	if entries, err := os.ReadDir(s.path(s.dir)); err != nil || len(entries) != len(s.names) {
		s.Fatalf("%s has %v, %v, want %d files, after %v", s.dir, entries, err, len(s.names), s.trace)
	}
	for name, m := range s.names {
		got := s.read(name)
		switch none, all := bytes.Equal(got, m.synced), bytes.Equal(got, m.current()); {
		case !m.permits(s.model, got):
			s.Fatalf("%s has %d bytes that the model forbids, after %v", name, len(got), s.trace)
		case none && !all:
			survived["none"]++
		case all && !none:
			survived["all"]++
		case !all:
			survived["some"]++
		}
		m.synced, m.changes = got, nil
	}
	s.trace = append(s.trace, "power loss")
}

func TestAgainstModel(t *testing.T) {
	const lives = 4
	dirs := 500
	if testing.Short() {
		dirs = 10
	}
	for i, model := range system.Writebacks {
		t.Run(string(model), func(t *testing.T) {
			r, dirs := newRig(t, model, 1), dirs
			if !r.fs.journaled {
				dirs = 40 // such a disk uses a part of the same code
			}
			var all []*sequence
			for seed := range uint64(dirs) {
				s := &sequence{rig: r, dir: fmt.Sprint(seed), draw: rand.New(rand.NewPCG(seed, uint64(i))), names: map[string]*modelFile{}}
				r.ok(os.Mkdir(r.path(s.dir), 0o755))
				all = append(all, s)
			}
			r.Sync()
			survived := map[string]int{}
			for range lives {
				for _, s := range all {
					s.live()
					r.ok(fsync(r.path(s.dir))) // TestStrictAgainstModel has unsynced names
					s.sync(nil)
				}
				r.powerLoss()
				for _, s := range all {
					s.check(survived)
				}
			}
			t.Log(survived)
			if survived["none"] < dirs/4 || (model == system.WritebackOrdered || model == system.WritebackPages) && min(survived["some"], survived["all"]) < dirs/4 {
				t.Errorf("files by surviving changes: %v, want %d of each possible kind", survived, dirs/4)
			}
		})
	}
}
