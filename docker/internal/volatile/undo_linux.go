package volatile

import (
	"bytes"
	"errors"
	"io"
	"maps"
	"math/rand/v2"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/torture-harness/torture/system"
)

const (
	pageSize  = 4096
	punchHole = unix.FALLOC_FL_PUNCH_HOLE | unix.FALLOC_FL_KEEP_SIZE

	// recordsMax bounds the log of a file that is never synced. Older changes become durable,
	// which the ordered model permits.
	recordsMax = 1 << 14
)

// file is a backing file with its undo log.
type file struct {
	fd     int
	model  system.Writeback
	log    []*record // oldest first: one a change in the ordered model, else at most a flushed one and a later one
	failed *record   // restores the state before the syncs that failed; nil: the disk has all clean pages

	journaled bool // see fileSystem.journaled
	flushed   int  // number of the first records of the log that the next commit makes durable

	renamed bool // the file has replaced another one with unsynced changes, and was not synced since
	spared  bool // the log has a write that was accepted while writes failed, or without space for it
	// postponed means that a rename has not synced the log, because syncs were failing. Unless a sync
	// fails first, the log becomes durable before the next change, eviction or power loss.
	postponed bool
}

// record restores an earlier state of a file.
type record struct {
	size     int64           // of the file in that state
	pages    map[int64]*page // changed since, by offset
	bytes    int64           // written or cut since
	shortest int64           // the least size that the file has had since
	resized  bool            // a truncation or an allocation since then awaits a commit
	newSize  int64           // the size that the latest of them has set
}

// page is the part of a record for one page.
type page struct {
	old   []byte // the earlier content, without trailing zeros
	bytes int64  // written since
	end   int64  // the size of the file that these writes need
}

func (f *file) sync() { f.syncFirst(len(f.log)) }

// syncFirst makes the first count records of the log durable.
func (f *file) syncFirst(count int) {
	f.rewriteFailed(count)
	f.log, f.flushed, f.renamed = slices.Delete(f.log, 0, count), 0, false
	if len(f.log) == 0 {
		f.log, f.spared, f.postponed = nil, false, false
	}
}

func (f *file) unsynced() (bytes int64) {
	for _, r := range f.log {
		bytes += r.bytes
	}
	if f.failed != nil {
		bytes += f.failed.bytes
	}
	return bytes
}

func (f *file) size() (int64, error) { return unix.Seek(f.fd, 0, io.SeekEnd) }

// begin returns the record for the next change, and the current size.
func (f *file) begin() (*record, int64, error) {
	f.syncPostponed()
	size, err := f.size()
	if err != nil {
		return nil, 0, err
	}
	if len(f.log) == recordsMax {
		f.log[0], f.log, f.flushed = nil, f.log[1:], max(f.flushed-1, 0)
	}
	if len(f.log) == f.flushed || f.model == system.WritebackOrdered {
		f.log = append(f.log, &record{size: size, shortest: size, pages: map[int64]*page{}})
	}
	return f.log[len(f.log)-1], size, nil
}

// save adds the pages of a range to r, unless r has them.
func (f *file) save(r *record, from, to int64) error {
	var buf, zeros [pageSize]byte
	for at := from - from%pageSize; at < to; at += pageSize {
		if r.pages[at] != nil {
			continue
		}
		p := &page{}
		if at < r.size {
			n, err := unix.Pread(f.fd, buf[:], at)
			if err != nil {
				return err
			}
			if !bytes.Equal(buf[:n], zeros[:n]) {
				p.old = bytes.Clone(bytes.TrimRight(buf[:n], "\x00"))
			}
		}
		r.pages[at] = p
	}
	return nil
}

// saveTail saves the pages from an offset on. It skips holes, which may be terabytes long.
func (f *file) saveTail(r *record, from int64) error {
	return f.eachExtent(from, r.size, func(from, to int64) error { return f.save(r, from, to) })
}

// eachExtent visits the ranges between the holes that begin before the offset to.
func (f *file) eachExtent(from, to int64, visit func(from, to int64) error) error {
	for from < to {
		data, err := unix.Seek(f.fd, from, unix.SEEK_DATA)
		if errors.Is(err, unix.ENXIO) {
			break
		}
		if err != nil {
			return err
		}
		if from, err = unix.Seek(f.fd, data, unix.SEEK_HOLE); err != nil {
			return err
		}
		if err := visit(data, from); err != nil {
			return err
		}
	}
	return nil
}

// wrote counts a write to saved pages.
func (r *record) wrote(from, to int64) {
	r.bytes += to - from
	for from < to {
		at := from - from%pageSize
		p, end := r.pages[at], min(to, at+pageSize)
		p.bytes += end - from
		p.end = max(p.end, end)
		from = end
	}
}

// cut zeroes the earlier content from an offset on.
func (r *record) cut(from int64) {
	for at, p := range r.pages {
		p.old = p.old[:min(int64(len(p.old)), max(from-at, 0))]
	}
}

// noteSize notes a truncation or an allocation that a commit will make durable.
func (r *record) noteSize(size int64) {
	r.resized, r.newSize = true, size
	for _, p := range r.pages {
		p.end = 0
	}
}

// absorb makes r undo the changes of a later record too.
func (r *record) absorb(later *record) {
	for at, p := range later.pages {
		if earlier := r.pages[at]; earlier != nil {
			earlier.bytes, earlier.end = earlier.bytes+p.bytes, max(earlier.end, p.end)
		} else {
			r.pages[at] = p
		}
	}
	r.bytes += later.bytes
	r.shortest = min(r.shortest, later.shortest)
}

func (f *file) write(data []byte, at int64) (int64, error) {
	r, _, err := f.begin()
	if err != nil {
		return 0, err
	}
	if err := f.save(r, at, at+int64(len(data))); err != nil {
		return 0, err
	}
	n, err := f.pwrite(data, at)
	r.wrote(at, at+n)
	return n, err
}

// punch makes a hole, which the log takes for a write of zeros.
func (f *file) punch(from, to int64) error {
	r, size, err := f.begin()
	if err != nil {
		return err
	}
	end := max(from, min(to, size))
	if err := f.save(r, from, end); err != nil {
		return err
	}
	if err := f.fallocate(punchHole, from, to); err != nil {
		return err
	}
	r.wrote(from, end)
	return nil
}

func (f *file) truncate(to int64) error {
	r, size, err := f.begin()
	if err != nil {
		return err
	}
	if err := f.saveTail(r, to); err != nil {
		return err
	}
	if err := unix.Ftruncate(f.fd, to); err != nil {
		return err
	}
	r.bytes += max(size-to, 0)
	r.shortest = min(r.shortest, to)
	if f.journaled {
		r.noteSize(to)
	}
	return nil
}

func (f *file) allocate(from, to int64) error {
	if err := f.fallocate(unix.FALLOC_FL_KEEP_SIZE, from, to); err != nil {
		return err
	}
	if size, err := f.size(); err != nil || size >= to {
		return err
	}
	return f.truncate(to)
}

// writeBack chooses the unsynced changes that survive a power loss, by the file's model. It removes
// their records from the undo log, so that undo reverts only the other changes.
func (f *file) writeBack(rand *rand.Rand) {
	switch f.model {
	case system.WritebackOrdered:
		f.log = f.log[rand.IntN(len(f.log)+1):]
		if len(f.log) > 0 {
			f.log[0].tear(rand)
		}
	case system.WritebackPages:
		f.log[0] = f.log[0].half(rand)
	}
}

// undo applies the log. After an error, another call resumes.
func (f *file) undo() error {
	for i, r := range slices.Backward(f.log) {
		if err := f.restore(r); err != nil {
			return err
		}
		f.log = f.log[:i]
	}
	return nil
}

// tear lets some of the first pages of a write survive, but not all of them. r must be the record
// of a single change. That of a truncation stays as it is.
func (r *record) tear(rand *rand.Rand) {
	written := slices.DeleteFunc(slices.Sorted(maps.Keys(r.pages)), func(at int64) bool { return r.pages[at].bytes == 0 })
	if len(written) == 0 {
		return
	}
	for _, at := range written[:rand.IntN(len(written))] {
		p := r.pages[at]
		r.size, r.bytes = max(r.size, p.end), r.bytes-p.bytes
		delete(r.pages, at)
	}
}

// half returns a record that restores each page of r with probability ½.
func (r *record) half(rand *rand.Rand) *record {
	half := &record{size: r.size, pages: map[int64]*page{}}
	for _, at := range slices.Sorted(maps.Keys(r.pages)) {
		if p := r.pages[at]; rand.IntN(2) == 0 {
			half.pages[at] = p
			half.bytes += p.bytes
		} else {
			half.size = max(half.size, p.end)
		}
	}
	return half
}

func (f *file) restore(r *record) error {
	if err := unix.Ftruncate(f.fd, r.size); err != nil {
		return err
	}
	for at, p := range r.pages {
		if at >= r.size {
			continue
		}
		if err := f.fallocate(punchHole, at, at+pageSize); err != nil {
			return err
		}
		if _, err := f.pwrite(p.old, at); err != nil {
			return err
		}
	}
	return nil
}

// pwrite writes all of data, or returns the reason for a short write.
func (f *file) pwrite(data []byte, at int64) (done int64, err error) {
	for done < int64(len(data)) {
		n, err := unix.Pwrite(f.fd, data[done:], at+done)
		if err != nil {
			return done, err
		}
		done += int64(n)
	}
	return done, nil
}

// fallocate retries, because tmpfs may give up at any signal, and Go preempts by signals.
func (f *file) fallocate(mode uint32, from, to int64) error {
	for {
		if err := unix.Fallocate(f.fd, mode, from, to-from); !errors.Is(err, unix.EINTR) {
			return err
		}
	}
}
