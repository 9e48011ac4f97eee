package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"
)

const (
	snapshotFile = "snapshot"
	headFile     = "head"
)

// segmentFile returns the name of the segment that begins with the record seq.
func segmentFile(seq uint64) string { return fmt.Sprintf("%08d.log", seq) }

// A journal stores a snapshot, and the records after it in segments. Snapshots and records share
// one sequence of numbers.
//
// A log alone cannot tell a torn tail from the loss of its end. So the file head has the number of
// the last synced frame, and a journal that ends before it is damaged. The head is overwritten in
// place, which relies on atomic writes of a sector. Only a rollback of both the head and the log
// goes unnoticed.
//
// After an error, the journal must not be used again.
type journal struct {
	dir string

	mu       sync.Mutex
	seq      uint64 // of the last frame
	snapshot uint64 // number of the snapshot
	head     *os.File
	segment  *os.File
	size     int64 // of the segment
	failed   bool  // an append or a save has returned an error
}

// readJournal returns the snapshot and the records in dir, or an error if synced data is missing.
// The snapshot of a new journal is nil.
//
// The caller must save a snapshot before it appends a record. After a crash or a failed sync, the
// data that was read may be in the page cache only, and no further sync is certain to write it.
func readJournal(dir string) (j *journal, snapshot []byte, records [][]byte, err error) {
	j = &journal{dir: dir}
	synced, _, headErr := j.readFrame(headFile)
	j.seq, snapshot, err = j.readFrame(snapshotFile)
	if isNew := errors.Is(headErr, fs.ErrNotExist) && errors.Is(err, fs.ErrNotExist); isNew {
		return j, nil, nil, replaceFile(j.path(headFile), frame(headFile, 0, nil))
	}
	if headErr == nil && synced == 0 && errors.Is(err, fs.ErrNotExist) {
		return j, nil, nil, nil // the first start crashed before its snapshot
	}
	if err := errors.Join(headErr, err); err != nil {
		return nil, nil, nil, err
	}
	for {
		more, err := j.readSegment(j.seq + 1)
		if err != nil {
			return nil, nil, nil, err
		}
		if len(more) == 0 {
			break
		}
		records = append(records, more...)
		j.seq += uint64(len(more))
	}
	if j.seq < synced {
		return nil, nil, nil, fmt.Errorf("%s is damaged: the log ends at record %d, but was synced up to %d", dir, j.seq, synced)
	}
	return j, snapshot, records, nil
}

func (j *journal) path(file string) string { return filepath.Join(j.dir, file) }

// readFrame returns the content of a file that has one frame.
func (j *journal) readFrame(file string) (seq uint64, payload []byte, err error) {
	b, err := os.ReadFile(j.path(file))
	if err != nil {
		return 0, nil, err
	}
	seq, payload, intact := unframe(file, b)
	if !intact {
		return 0, nil, fmt.Errorf("%s is damaged", j.path(file))
	}
	return seq, payload, nil
}

// readSegment returns the records of a segment, up to the first one that is damaged or out of
// sequence. A missing segment has none.
func (j *journal) readSegment(first uint64) (records [][]byte, err error) {
	file := segmentFile(first)
	b, err := os.ReadFile(j.path(file))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for next := first; ; next++ {
		seq, payload, intact := unframe(file, b)
		if !intact || seq != next {
			return records, nil
		}
		records, b = append(records, payload), b[headerSize+len(payload):]
	}
}

// append adds a record, and returns once it is durable.
func (j *journal) append(record []byte) (err error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	defer func() { j.failed = j.failed || err != nil }()
	if j.size >= int64(*segmentSize) {
		if err := j.beginSegment(); err != nil {
			return err
		}
	}
	j.seq++
	b := frame(filepath.Base(j.segment.Name()), j.seq, record)
	if err := writeAt(j.segment, b, j.size); err != nil {
		return err
	}
	j.size += int64(len(b))
	if *defect == answerBeforeSync {
		time.AfterFunc(time.Millisecond, j.flushLate)
		return nil
	}
	return j.flush()
}

// flushLate is the background sync of the defect answer-before-sync. It does nothing after an error,
// since the head would then name a frame that was never written.
func (j *journal) flushLate() {
	j.mu.Lock()
	defer j.mu.Unlock()
	if !j.failed {
		check(j.flush())
	}
}

// flush syncs the segment, and then advances the head.
func (j *journal) flush() error {
	if err := syncFile(j.segment); err != nil {
		return err
	}
	return j.advanceHead()
}

func (j *journal) advanceHead() (err error) {
	if j.head == nil {
		if j.head, err = os.OpenFile(j.path(headFile), os.O_WRONLY, 0); err != nil {
			return err
		}
	}
	if err := writeAt(j.head, frame(headFile, j.seq, nil), 0); err != nil {
		return err
	}
	return syncFile(j.head)
}

// beginSegment closes the current segment, and creates the next one.
func (j *journal) beginSegment() (err error) {
	if j.segment != nil {
		if err := errors.Join(syncFile(j.segment), j.segment.Close()); err != nil {
			return err
		}
	}
	if j.segment, err = os.Create(j.path(segmentFile(j.seq + 1))); err != nil {
		return err
	}
	j.size = 0
	return syncDirectory(j.dir)
}

// snapshotIsDue reports whether enough records have been appended since the last snapshot.
func (j *journal) snapshotIsDue() bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.seq-j.snapshot >= *snapshotEvery
}

// save replaces the snapshot and all records, and returns once the new snapshot is durable.
func (j *journal) save(snapshot []byte) (err error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	defer func() { j.failed = j.failed || err != nil }()
	j.seq++
	j.snapshot = j.seq
	write := func() error { return replaceFile(j.path(snapshotFile), frame(snapshotFile, j.seq, snapshot)) }
	steps := []func() error{write, j.removeSegments, j.beginSegment, j.advanceHead}
	if *defect == unlinkBeforeSnapshot {
		steps = []func() error{j.removeSegments, write, j.beginSegment, j.advanceHead}
	}
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

func (j *journal) removeSegments() error {
	if j.segment != nil {
		if err := j.segment.Close(); err != nil {
			return err
		}
		j.segment = nil
	}
	files, err := os.ReadDir(j.dir)
	for _, f := range files {
		if filepath.Ext(f.Name()) == ".log" {
			err = errors.Join(err, os.Remove(j.path(f.Name())))
		}
	}
	return err
}
