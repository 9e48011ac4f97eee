package volatile

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/system"
)

// A scenario makes random calls in a directory, after which ext4 has only one possible state at a power loss.
// So it writes whole pages, and overwrites only a file that nothing flushes.
type scenario struct {
	*rig
	dir   string
	draw  *rand.Rand
	await func(paths ...string) // returns when the file system has done the work that a call has begun
	trace []string
}

const (
	volatileCalls = "create create append append append overwrite rewrite replace replace rename rename exchange link unlink symlink mkdir rmdir truncate allocate"
	syncingCalls  = " fsync fdatasync dsync syncdir"
)

func (s *scenario) name() string {
	return []string{"a", "b", "c", "d/a", "d/b", "e", "e/a"}[s.draw.IntN(7)]
}

// onFile opens a file, calls use, and closes the file.
func onFile(path string, flags int, use func(fd int) error) error {
	fd, err := unix.Open(path, unix.O_WRONLY|unix.O_NOFOLLOW|unix.O_CLOEXEC|flags, 0o644)
	if err != nil {
		return err
	}
	return errors.Join(use(fd), unix.Close(fd))
}

// call makes one call, which may fail.
func (s *scenario) call(op, name, other string) error {
	path, to, at := filepath.Join(s.dir, name), filepath.Join(s.dir, other), int64(s.draw.IntN(4)*pageSize)
	data := make([]byte, (1+s.draw.IntN(2))*pageSize)
	rand.NewChaCha8([32]byte{byte(len(s.trace))}).Read(data)
	write := func(fd int) error { _, err := unix.Write(fd, data); return err }
	defer s.await(path, to)
	switch op {
	case "create":
		return onFile(path, unix.O_CREAT|unix.O_EXCL, write)
	case "append":
		return onFile(path, unix.O_APPEND, write)
	case "overwrite":
		return onFile(filepath.Join(s.dir, "table"), 0, func(fd int) error { _, err := unix.Pwrite(fd, data, at); return err })
	case "rewrite":
		return onFile(path, unix.O_CREAT|unix.O_TRUNC, write)
	case "replace":
		temporary := filepath.Join(s.dir, fmt.Sprint("tmp", len(s.trace)))
		return errors.Join(onFile(temporary, unix.O_CREAT, write), unix.Rename(temporary, path))
	case "rename":
		return unix.Rename(path, to)
	case "exchange":
		return unix.Renameat2(unix.AT_FDCWD, path, unix.AT_FDCWD, to, unix.RENAME_EXCHANGE)
	case "link":
		return unix.Link(path, to)
	case "unlink":
		return unix.Unlink(path)
	case "symlink":
		return unix.Symlink("nowhere", path)
	case "mkdir":
		return unix.Mkdir(path, 0o755)
	case "rmdir":
		return unix.Rmdir(path)
	case "truncate":
		return onFile(path, 0, func(fd int) error { return unix.Ftruncate(fd, at) })
	case "allocate": // at the end; within lost appends, ext4 would leave zeros where the disk leaves a shorter file
		return onFile(path, 0, func(fd int) error {
			size, err := unix.Seek(fd, 0, io.SeekEnd)
			return errors.Join(err, unix.Fallocate(fd, 0, size, int64(len(data))))
		})
	// These three follow an append. ext4 commits nothing for a file whose metadata is durable, see doc.go.
	case "fsync":
		return onFile(path, unix.O_CREAT|unix.O_APPEND, func(fd int) error { return errors.Join(write(fd), unix.Fsync(fd)) })
	case "fdatasync":
		return onFile(path, unix.O_CREAT|unix.O_APPEND, func(fd int) error { return errors.Join(write(fd), unix.Fdatasync(fd)) })
	case "dsync": // it covers only its own range, so its file has no other writes
		return onFile(filepath.Join(s.dir, "log"), unix.O_CREAT|unix.O_APPEND|unix.O_DSYNC, write)
	case "syncdir":
		return fsync(s.dir)
	case "syncfs":
		return onFile(filepath.Join(s.dir, "table"), 0, s.syncfs)
	}
	panic(op)
}

// play makes up to that many calls of some kinds.
func (s *scenario) play(calls string, most int) {
	ops := strings.Fields(calls)
	for range s.draw.IntN(most + 1) {
		op, name, other := ops[s.draw.IntN(len(ops))], s.name(), s.name()
		s.trace = append(s.trace, fmt.Sprintf("%s %s %s: %v", op, name, other, s.call(op, name, other)))
	}
}

// state returns the kind of each path in the directory, as one word. A word for each page of a file follows, with
// the page's number, length and checksum.
func (s *scenario) state() map[string]string {
	all := map[string]string{}
	s.ok(filepath.WalkDir(s.dir, func(path string, e fs.DirEntry, err error) error {
		if name := strings.TrimPrefix(path, s.dir); err == nil && e.Type().IsRegular() {
			var content []byte
			content, err = os.ReadFile(path)
			var pages []string
			for page := range slices.Chunk(content, pageSize) {
				pages = append(pages, fmt.Sprintf("%d:%d:%08x", len(pages), len(page), crc32.ChecksumIEEE(page)))
			}
			all[name] = "file " + strings.Join(pages, " ")
		} else if err == nil {
			all[name] = e.Type().String()
		}
		return err
	}))
	return all
}

// An outcome is what a power loss has done to the directory of a scenario.
type outcome struct {
	trace         string
	before, after map[string]string
}

// playScenarios plays some seeds below root, and crashes. The last sync on the disk is a call of the kind last.
// All scenarios have unsynced changes before that call, and after it.
func playScenarios(r *rig, root, last string, firstSeed uint64, await func(...string), crash func()) (all []outcome) {
	var scenarios []*scenario
	for seed := firstSeed; seed < firstSeed+scenariosPerCrash; seed++ {
		s := &scenario{rig: r, dir: filepath.Join(root, fmt.Sprint(seed)), draw: rand.New(rand.NewPCG(seed, 0)), await: await}
		r.ok(errors.Join(os.MkdirAll(s.dir+"/d", 0o755), os.WriteFile(s.dir+"/table", make([]byte, 5*pageSize), 0o644), fsync(s.dir+"/table")))
		s.play(volatileCalls+syncingCalls, 40)
		scenarios = append(scenarios, s)
	}
	for _, s := range scenarios {
		s.trace = append(s.trace, "the last syncs of other scenarios")
		s.play(volatileCalls, 10)
		s.trace = append(s.trace, last+" elsewhere")
	}
	r.ok(scenarios[0].call(last, "unrelated", "unrelated"))
	for _, s := range scenarios {
		s.play(volatileCalls, 10)
		all = append(all, outcome{trace: strings.Join(s.trace, "\n"), before: s.state()})
	}
	crash()
	for i, s := range scenarios {
		all[i].after = s.state()
	}
	return all
}

func removeScenarios(r *rig, root string, firstSeed uint64) {
	for i := range uint64(scenariosPerCrash) {
		r.ok(os.RemoveAll(filepath.Join(root, fmt.Sprint(firstSeed+i))))
	}
}

// scenariosPerCrash is so small that ext4 never commits for lack of space in its journal.
const scenariosPerCrash = 20

// awaitWriteback waits for the writes that a flush has begun, and begins none. Without it, a commit may overtake them.
func awaitWriteback(paths ...string) {
	for _, path := range paths {
		_ = onFile(path, 0, func(fd int) error { return unix.SyncFileRange(fd, 0, 0, unix.SYNC_FILE_RANGE_WAIT_BEFORE) }) // it may be no file
	}
}

// After a power loss, the default model must have exactly the names and contents of ext4. The models that
// keep some unsynced writes must keep each path that ext4 leaves unchanged, and each current page that ext4 keeps.
func TestJournalAgainstExt4(t *testing.T) {
	short.Skip(t, "random sequences on ext4")
	rigs := []*rig{newRig(t, system.WritebackNone, 1), newRig(t, system.WritebackOrdered, 1), newRig(t, system.WritebackPages, 1)}
	reference := newExt4(rigs[0])
	var seed uint64
	var kept, lost int
	for _, last := range strings.Fields(syncingCalls + " syncfs") {
		for range (*ext4Seeds + scenariosPerCrash - 1) / scenariosPerCrash {
			var want []outcome
			for try, disturbed := 0, true; disturbed; try++ { // a sync by another process makes ext4 keep more
				if try == 20 {
					t.Fatalf("seed %d: some process has called sync during each of %d tries", seed, try)
				}
				before := ignoredSyncs.Load()
				removeScenarios(rigs[0], reference.dir, seed)
				want = playScenarios(rigs[0], reference.dir, last, seed, awaitWriteback, reference.crash)
				rigs[1].awaitSyncs()
				disturbed = ignoredSyncs.Load() != before
			}
			for _, r := range rigs {
				for i, got := range playScenarios(r, r.at, last, seed, func(...string) { r.awaitCloses(0) }, func() { r.powerLoss() }) {
					if difference := got.differs(want[i], r.model == system.WritebackNone); difference != "" {
						t.Fatalf("%s, seed %d: %s, after\n%s", r.model, seed+uint64(i), difference, got.trace)
					}
				}
			}
			for _, o := range want {
				for path, content := range o.before {
					if o.after[path] == content {
						kept++
					} else {
						lost++
					}
				}
			}
			for _, root := range []string{reference.dir, rigs[0].at, rigs[1].at, rigs[2].at} {
				removeScenarios(rigs[0], root, seed)
			}
			seed += scenariosPerCrash
		}
	}
	if t.Logf("in %d scenarios, ext4 kept %d paths and lost %d", seed, kept, lost); min(kept, lost) < int(seed)/2 {
		t.Error("the power losses have tested too little")
	}
}

// differs describes a difference from the outcome on ext4, or returns "". Unless exact is true, a path that the
// power loss of ext4 has changed may differ. Its durable pages must still survive, under the old name or the new one.
func (o outcome) differs(ext4 outcome, exact bool) string {
	if o.trace != ext4.trace || !maps.Equal(o.before, ext4.before) {
		return fmt.Sprintf("before the power loss, the disk has %v, and ext4 has %v by the calls\n%s\n", o.before, ext4.before, ext4.trace)
	}
	for _, path := range slices.Concat(slices.Sorted(maps.Keys(o.after)), slices.Sorted(maps.Keys(ext4.after))) {
		if got, want := o.after[path], ext4.after[path]; got != want && (exact || want == ext4.before[path]) {
			return fmt.Sprintf("%s had %q, and has %q, but %q on ext4", path, o.before[path], got, want)
		}
	}
	current, survived := pagesOf(o.before), pagesOf(o.after)
	for _, path := range slices.Sorted(maps.Keys(ext4.after)) {
		for _, page := range strings.Fields(ext4.after[path])[1:] {
			if current[page] && !survived[page] {
				return fmt.Sprintf("the page %s is lost, but %s has it on ext4", page, path)
			}
		}
	}
	return ""
}

// pagesOf returns the pages of all files in a state. Each call writes other data, so a page stands for its write.
func pagesOf(state map[string]string) map[string]bool {
	pages := map[string]bool{}
	for _, content := range state {
		for _, page := range strings.Fields(content)[1:] {
			pages[page] = true
		}
	}
	return pages
}
