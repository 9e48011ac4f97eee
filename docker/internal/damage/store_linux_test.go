package damage

import (
	"bytes"
	"encoding/hex"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/docker/internal/filename"
	"github.com/torture-harness/torture/internal/histories/corruption"
)

var shapes = []string{corruption.Flip, corruption.Truncate, corruption.Older, corruption.Misplace}

// A disk is a data directory that a node knows as /data.
type disk struct {
	t   *testing.T
	dir string
}

func (d disk) must(err error) {
	d.t.Helper()
	if err != nil {
		d.t.Fatal(err)
	}
}

func (d disk) path(name string) string {
	return filepath.Join(d.dir, strings.TrimPrefix(name, "/data"))
}

func (d disk) write(name string, at int64, content []byte) {
	d.t.Helper()
	d.must(os.MkdirAll(filepath.Dir(d.path(name)), 0o755))
	f, err := os.OpenFile(d.path(name), os.O_WRONLY|os.O_CREATE, 0o600)
	d.must(err)
	defer f.Close()
	_, err = f.WriteAt(content, at)
	d.must(err)
}

func (d disk) read(name string) []byte {
	d.t.Helper()
	b, err := os.ReadFile(d.path(name))
	d.must(err)
	return b
}

func (d disk) open() *Store {
	d.t.Helper()
	s, err := Open([]Dir{{Path: d.dir, Name: "/data"}})
	d.must(err)
	return s
}

func (d disk) damage(s *Store, o Order) corruption.Damage {
	d.t.Helper()
	done, err := s.Damage(o)
	d.must(err)
	return done
}

// state describes every file, with its mode and its time of modification.
func (d disk) state() map[string]string {
	all := map[string]string{}
	d.must(filepath.Walk(d.dir, func(name string, info fs.FileInfo, err error) error {
		d.must(err)
		all[name], _ = os.Readlink(name)
		if all[name] += info.Mode().String(); info.Mode().IsRegular() {
			b, _ := os.ReadFile(name)
			all[name] += info.ModTime().String() + string(b)
		}
		return nil
	}))
	return all
}

// noise returns n bytes, none of which is zero.
func noise(seed uint64, n int) []byte {
	r, b := rand.New(rand.NewPCG(seed, 0)), make([]byte, n)
	for i := range b {
		b[i] = byte(1 + r.IntN(255))
	}
	return b
}

// Each shape does what its record says, and only to bytes that were written under load.
func TestShapes(t *testing.T) {
	const header, written, preallocated = 3 * pageSize, 5*pageSize + 100, 64 * pageSize
	for seed := range uint64(40) {
		d, shape := disk{t, t.TempDir()}, shapes[seed%4]
		d.write("config", 0, noise(1, 9000))
		d.write("wal/1.log", 0, append(noise(2, header), make([]byte, preallocated-header)...))
		older := d.read("wal/1.log")
		s := d.open()
		d.write("wal/1.log", header, noise(3, written))
		d.write("wal/2.tmp", 0, make([]byte, preallocated))
		for _, lock := range []string{"server.pid", "LOCK", "wal/db.lock"} {
			d.write(lock, 0, noise(4, 2*written))
		}
		d.must(os.Chtimes(d.path("wal/1.log"), time.Time{}, time.Unix(1e9, 0)))
		before := d.read("wal/1.log")
		done := d.damage(s, Order{Shape: shape, Seed: seed})
		if done.File != "/data/wal/1.log" || done.Byte < header || done.Byte >= header+written || done.Size != preallocated {
			t.Fatalf("%+v is not where the data is", done)
		}
		want, block := bytes.Clone(before), done.Byte-done.Byte%pageSize
		switch shape {
		case corruption.Flip:
			want[done.Byte] ^= 1 << done.Bit
		case corruption.Truncate:
			want = want[:done.Byte]
		case corruption.Older:
			copy(want[block:][:done.Length], older[block:])
		case corruption.Misplace:
			copy(want[block:][:done.Length], before[done.Source:])
		}
		if got := d.read("wal/1.log"); !bytes.Equal(got, want) || bytes.Equal(got, before) {
			t.Fatalf("the file is not as %+v says", done)
		}
		sample, err := s.Sample(done)
		if err != nil || sample != (Sample{int64(len(want)), done.After}) || done.Before != hex.EncodeToString(before[done.Byte:][:sampleSize]) {
			t.Fatalf("%+v, %v after %+v", sample, err, done)
		}
		if info, _ := os.Stat(d.path("wal/1.log")); info.ModTime().Unix() != 1e9 {
			t.Fatalf("%s has changed the time of modification", shape)
		}
	}
}

func TestOlderIsTheVersionAtTheLastDamage(t *testing.T) {
	d := disk{t, t.TempDir()}
	d.write("db", 0, noise(1, 100))
	s := d.open()
	d.write("db", 0, noise(2, 100))
	d.write("log", 0, noise(3, 100))
	d.damage(s, Order{Shape: corruption.Flip, File: "log"})
	d.write("db", 0, noise(4, 100))
	d.damage(s, Order{Shape: corruption.Older, File: "db"})
	if !bytes.Equal(d.read("db"), noise(2, 100)) {
		t.Error("db does not have its second version")
	}
}

func TestKindsOfFilesTakeTurns(t *testing.T) {
	d := disk{t, t.TempDir()}
	s := d.open()
	for i, name := range []string{"wal/1.log", "wal/2.log", "wal/3.log", "snap/7.db"} {
		d.write(name, 0, noise(uint64(i), 3*pageSize))
	}
	var got []string
	for i := range 8 {
		got = append(got, filename.KindOf(d.damage(s, Order{Shape: shapes[i%4], Seed: uint64(i)}).File))
		d.must(s.Restore())
	}
	wal, snap := "/data/wal/*.log", "/data/snap/*.db"
	if want := []string{wal, snap, wal, snap, snap, wal, snap, wal}; !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}

func TestShortRunsReachEveryKindOfFile(t *testing.T) {
	third := map[string]int{}
	for seed := range uint64(60) {
		d := disk{t, t.TempDir()}
		s := d.open()
		for name, pages := range map[string]int{"log": 32, "table": 24, "index": 16, "vote": 1} {
			d.write(name, 0, noise(1, pages*pageSize))
		}
		flip := func() string { return d.damage(s, Order{Shape: corruption.Flip, Seed: seed}).File }
		if first, second := flip(), flip(); first != "/data/log" || second != "/data/table" {
			t.Fatalf("seed %d begins with %s and %s: want the largest files", seed, first, second)
		}
		third[flip()]++
	}
	if len(third) != 2 || third["/data/vote"] == 0 || third["/data/vote"] >= third["/data/index"] {
		t.Errorf("third corruptions: %v; want most in the index, and the others in the vote", third)
	}
}

// An order that names a damage does it again, as far as the files allow.
func TestReplay(t *testing.T) {
	for _, shape := range shapes {
		run := func(name string, size int, o Order) corruption.Damage {
			d := disk{t, t.TempDir()}
			s := d.open()
			d.write(name, 0, noise(1, size))
			d.write("other", 0, noise(2, 9*pageSize))
			return d.damage(s, o)
		}
		first := run("wal/1.log", 8*pageSize, Order{Shape: shape, Seed: 1, File: "wal/*", Byte: new(int64(5000))})
		o := Order{Shape: shape, Seed: 2, File: first.File, Byte: &first.Byte, Bit: &first.Bit, Source: &first.Source, Length: first.Length}
		if again := run("wal/1.log", 8*pageSize, o); again != first {
			t.Errorf("%+v, want %+v", again, first)
		}
		if other := run("wal/2.log", 8*pageSize, o); other.File != "/data/wal/2.log" || other.Byte != first.Byte {
			t.Errorf("%+v, want a file of the same kind", other)
		}
		if o.Length = 0; run("wal/1.log", 2000, o).Byte >= 2000 {
			t.Errorf("%s beyond the end of a shorter file", shape)
		}
	}
}

func TestImpossibleOrders(t *testing.T) {
	d := disk{t, t.TempDir()}
	d.write("etc/config", 0, noise(1, 100))
	s := d.open()
	d.write("node.pid", 0, []byte("7"))
	before := d.state()
	for want, o := range map[string]Order{
		"written no file": {Shape: corruption.Flip},
		`"*.wal". The data directories have [/data/etc/config]`: {Shape: corruption.Flip, File: "*.wal"},
		"older version":        {Shape: corruption.Older, File: "config"},
		"two different blocks": {Shape: corruption.Misplace, File: "/data/*/config"},
	} {
		if _, err := s.Damage(o); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: %v, want %q", o, err, want)
		}
	}
	if !maps.Equal(d.state(), before) {
		t.Error("a file has changed")
	}
	d.damage(s, Order{Shape: corruption.Flip, File: "config"}) // a pattern reaches a file from before the load
}

func TestRestore(t *testing.T) {
	d := disk{t, t.TempDir()}
	s := d.open()
	for i, name := range []string{"log", "gone", "replaced", "dir/file", "not\xffutf8"} {
		d.write(name, int64(i)*3*pageSize, noise(uint64(i), 5000))
	}
	d.must(os.Link(d.path("log"), d.path("hard")))
	d.must(os.Symlink("log", d.path("soft")))
	d.must(os.Chmod(d.path("dir"), 0o750))
	before := d.state()
	d.damage(s, Order{Shape: corruption.Truncate, File: "log"})

	for _, name := range []string{"gone", "replaced", "dir", "soft"} {
		d.must(os.RemoveAll(d.path(name)))
	}
	d.write("replaced/file", 0, noise(7, 10))
	d.write("new/dir/file", 0, noise(8, 10))
	d.write("not\xffutf8", 0, noise(9, 20*pageSize))
	d.must(os.Symlink("hard", d.path("soft")))
	d.must(s.Restore())
	if after := d.state(); !maps.Equal(after, before) {
		t.Errorf("the files %q differ from %q", slices.Sorted(maps.Keys(after)), slices.Sorted(maps.Keys(before)))
	}
	a, _ := os.Stat(d.path("log"))
	if b, _ := os.Stat(d.path("hard")); !os.SameFile(a, b) {
		t.Error("the hard link is broken")
	}
}

func TestSymbolicLinksAreNotFollowed(t *testing.T) {
	d, outside := disk{t, t.TempDir()}, disk{t, t.TempDir()}
	s := d.open()
	outside.write("file", 0, noise(1, 5000))
	before := outside.state()
	d.must(os.Symlink(outside.path("file"), d.path("link")))
	d.must(os.Symlink(outside.dir, d.path("dir")))
	for _, pattern := range []string{"", "link", "dir/file", "/data/dir/file", "../*/file"} {
		if done, err := s.Damage(Order{Shape: corruption.Flip, File: pattern}); err == nil {
			t.Errorf("%q: %v", pattern, done)
		}
	}
	// Between damage and restore, the node replaces its file and its directory by links.
	d.write("own", 0, noise(2, 10))
	d.write("sub/file", 0, noise(3, 10))
	d.damage(s, Order{Shape: corruption.Flip})
	for name, target := range map[string]string{"own": outside.path("file"), "sub": outside.dir} {
		d.must(os.RemoveAll(d.path(name)))
		d.must(os.Symlink(target, d.path(name)))
	}
	d.must(s.Restore())
	if !maps.Equal(outside.state(), before) || !bytes.Equal(d.read("own"), noise(2, 10)) {
		t.Error("a link was followed")
	}
}
