package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// files is the content of a directory, by name.
type files map[string][]byte

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func readFiles(t *testing.T, dir string) files {
	t.Helper()
	entries, err := os.ReadDir(dir)
	must(t, err)
	all := files{}
	for _, e := range entries {
		all[e.Name()], err = os.ReadFile(filepath.Join(dir, e.Name()))
		must(t, err)
	}
	return all
}

func (f files) write(t *testing.T, dir string) {
	t.Helper()
	for name, content := range f {
		must(t, os.WriteFile(filepath.Join(dir, name), content, 0o644))
	}
}

// contents returns the snapshot of the journal in dir, followed by its records.
func contents(dir string) ([]string, error) {
	_, snapshot, records, err := readJournal(dir)
	all := []string{string(snapshot)}
	for _, r := range records {
		all = append(all, string(r))
	}
	return all, err
}

// A sample is a journal with its second snapshot, and three segments.
type sample struct {
	dir      string
	journal  *journal
	want     []string // its contents
	versions []files  // the directory after each step
}

func newSample(t *testing.T) *sample {
	s := &sample{dir: t.TempDir()}
	var err error
	s.journal, _, _, err = readJournal(s.dir)
	must(t, err)
	for step := range 12 {
		content := fmt.Sprint(step, strings.Repeat(".", *segmentSize/3))
		if step == 0 || step == 3 {
			must(t, s.journal.save([]byte(content)))
			s.want = nil
		} else {
			must(t, s.journal.append([]byte(content)))
		}
		s.want, s.versions = append(s.want, content), append(s.versions, readFiles(t, s.dir))
	}
	t.Cleanup(func() {
		s.journal.head.Close()
		s.journal.segment.Close()
	})
	return s
}

func TestJournalKeepsOnlyRecordsAfterTheSnapshot(t *testing.T) {
	s := newSample(t)
	if got, err := contents(s.dir); err != nil || !slices.Equal(got, s.want) {
		t.Errorf("read %d frames of %d: %v", len(got), len(s.want), err)
	}
	if segments, _ := filepath.Glob(filepath.Join(s.dir, "*.log")); len(segments) != 3 {
		t.Errorf("segments: %q", segments)
	}
}

func TestJournalToleratesTornTail(t *testing.T) {
	s := newSample(t)
	name := filepath.Base(s.journal.segment.Name())
	synced, tail := readFiles(t, s.dir)[name], frame(name, s.journal.seq+1, []byte("unsynced"))
	for kept := range len(tail) {
		for _, rest := range [][]byte{nil, make([]byte, len(tail)-kept)} {
			files{name: slices.Concat(synced, tail[:kept], rest)}.write(t, s.dir)
			if got, err := contents(s.dir); err != nil || !slices.Equal(got, s.want) {
				t.Fatalf("%d bytes of the tail and %d zeros: read %d frames of %d: %v", kept, len(rest), len(got), len(s.want), err)
			}
		}
	}
}

// misread damages one file of a sample after the other. It returns the damage after which the
// journal was read without an error, but with other contents.
func misread(t *testing.T) (damage []string) {
	s := newSample(t)
	intact := readFiles(t, s.dir)
	for name, content := range intact {
		try := func(what string, damaged []byte) {
			if damaged == nil {
				must(t, os.Remove(filepath.Join(s.dir, name)))
			} else {
				files{name: damaged}.write(t, s.dir)
			}
			if got, err := contents(s.dir); err == nil && !slices.Equal(got, s.want) {
				damage = append(damage, name+": "+what)
			}
		}
		try("removed", nil)
		for start := 0; start < len(content); {
			_, payload, _ := unframe(name, content[start:])
			end := start + headerSize + len(payload)
			for at := start; at < min(end, start+headerSize+2); at++ {
				flipped := slices.Clone(content)
				flipped[at] ^= 1 << (at % 8)
				try(fmt.Sprint("flipped at ", at), flipped)
				try(fmt.Sprint("truncated at ", at), content[:at])
			}
			try(fmt.Sprint("repeated at ", end), slices.Concat(content[:end], content[start:]))
			start = end
		}
		for step, version := range s.versions {
			for other, block := range version {
				overlaid := slices.Clone(content)
				copy(overlaid, block)
				try(fmt.Sprintf("begins with %s of step %d", other, step), overlaid)
				try(fmt.Sprintf("replaced by %s of step %d", other, step), block)
			}
		}
		files{name: content}.write(t, s.dir)
	}
	return damage
}

func TestJournalIsNeverMisread(t *testing.T) {
	if damage := misread(t); damage != nil {
		t.Errorf("unnoticed: %q", damage)
	}
	*defect = noChecksum
	defer func() { *defect = "" }()
	if misread(t) == nil {
		t.Error("no damage needs a checksum to be noticed")
	}
}

func TestLateSyncAfterAFailedWriteKeepsTheJournalReadable(t *testing.T) {
	dir := t.TempDir()
	j := recoverState(dir, []string{"n1"}).journal
	defer j.head.Close()
	defer j.segment.Close()
	j.size = -1 // a write at this offset fails, while a sync still succeeds
	if j.append([]byte("{}")) == nil {
		t.Fatal("the write has succeeded")
	}
	j.flushLate()
	if _, _, _, err := readJournal(dir); err != nil {
		t.Error(err)
	}
}

func TestStateSurvivesRestarts(t *testing.T) {
	dir, members := t.TempDir(), []string{"n1", "n2"}
	restart := func(s *state) *state {
		s.journal.head.Close()
		s.journal.segment.Close()
		return recoverState(dir, members)
	}
	s := recoverState(dir, members)
	s.setTerm(1, "n2")
	s.write(0, entry{Term: 1, F: "add", Value: 7}, entry{Term: 1, Members: []string{"n2"}}, entry{Term: 1, F: "add", Value: 8})
	s.machine.apply(s.after(0)[0])
	s.compact()
	s.setTerm(2, "n1")
	s.write(2, entry{Term: 2, F: "add", Value: 9})
	for range 2 {
		s = restart(s)
		names, committed := s.members()
		got := fmt.Sprintf("%d %s %v %v %v %v", s.term, s.vote, s.machine.Sets[""], names, committed, s.after(1))
		if want := "2 n1 [7] [n2] false [{1   0 0 [n2]} {2 add  0 9 []}]"; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	s.journal.head.Close()
	s.journal.segment.Close()
}
