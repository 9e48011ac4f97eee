package host

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"github.com/torture-harness/torture/node"
)

// The disk's file is a header, followed by records:
//
//	length   4 bytes, little endian, of the body
//	checksum 4 bytes: CRC-32C of the record's offset in the file (8 bytes) and
//	         the body. The offset invalidates a copy of a record elsewhere, such
//	         as inside a value.
//	body     one byte for the kind. A batch has the number of changes and each
//	         change: 0 (put), 1 (delete) or 2 (note), key, and value unless
//	         deleted. A mark has the Lamport time at which its notes are recorded.
//	         Numbers and lengths are unsigned varints.
//
// A batch is one record, so that it is written completely or not at all. A mark says
// that all batches before it were synced, or have survived a power loss. It is
// written just before the fsync, because the node is told of the sync only after the
// fsync has succeeded. So the file alone shows what a power loss may lose: the
// batches after the last mark.
const (
	logHeader  = "tortlog1"
	recordHead = 8
	recordMax  = 1 << 30

	batchRecord = 1
	markRecord  = 2
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// appendRecord appends a record to dst. off is the record's offset in the file, and body
// appends its body.
func appendRecord(dst []byte, off int64, body func([]byte) []byte) []byte {
	head := len(dst)
	dst = body(append(dst, make([]byte, recordHead)...))
	b := dst[head+recordHead:]
	binary.LittleEndian.PutUint32(dst[head:], uint32(len(b)))
	binary.LittleEndian.PutUint32(dst[head+4:], checksum(off, b))
	return dst
}

func checksum(off int64, body []byte) uint32 {
	var o [8]byte
	binary.LittleEndian.PutUint64(o[:], uint64(off))
	return crc32.Update(crc32.Checksum(o[:], castagnoli), castagnoli, body)
}

// appendMark appends a mark. lamport is the time at which the notes before it are
// recorded; 0: there are none.
func appendMark(dst []byte, off int64, lamport uint64) []byte {
	return appendRecord(dst, off, func(b []byte) []byte {
		if b = append(b, markRecord); lamport > 0 {
			b = binary.AppendUvarint(b, lamport)
		}
		return b
	})
}

// parseMark is the inverse of appendMark.
func parseMark(body []byte) (lamport uint64, ok bool) {
	if len(body) == 1 {
		return 0, true
	}
	lamport, n := binary.Uvarint(body[1:])
	return lamport, n == len(body)-1
}

func appendBatch(dst []byte, off int64, changes []node.Change) []byte {
	return appendRecord(dst, off, func(b []byte) []byte {
		b = append(b, batchRecord)
		b = binary.AppendUvarint(b, uint64(len(changes)))
		for _, c := range changes {
			if b = appendBytes(append(b, byte(c.Kind)), c.Key); c.Kind != node.DeleteChange {
				b = appendBytes(b, c.Value)
			}
		}
		return b
	})
}

func appendBytes[T string | []byte](b []byte, s T) []byte {
	return append(binary.AppendUvarint(b, uint64(len(s))), s...)
}

// parseRecord returns the body of the record at data[off:], or false if the record is
// torn or damaged.
func parseRecord(data []byte, off int) (body []byte, ok bool) {
	b := data[off:]
	if len(b) <= recordHead {
		return nil, false
	}
	n := binary.LittleEndian.Uint32(b)
	if n == 0 || n > recordMax || int(n) > len(b)-recordHead {
		return nil, false
	}
	body = b[recordHead : recordHead+int(n)]
	return body, binary.LittleEndian.Uint32(b[4:]) == checksum(int64(off), body)
}

var errBatch = errors.New("its checksum holds, but it is no batch of changes")

// parseBatch is the inverse of appendBatch. Values are parts of body.
func parseBatch(body []byte) ([]node.Change, error) {
	b := body[1:]
	ok := true
	number := func() uint64 {
		n, k := binary.Uvarint(b)
		if k <= 0 || n > uint64(len(b)) {
			ok = false
			return 0
		}
		b = b[k:]
		return n
	}
	cut := func() []byte {
		n := number()
		if n > uint64(len(b)) {
			ok = false
			return nil
		}
		var s []byte
		s, b = b[:n:n], b[n:]
		return s
	}
	changes := make([]node.Change, number())
	for i := range changes {
		if len(b) == 0 || b[0] > byte(node.NoteChange) {
			return nil, errBatch
		}
		kind := node.ChangeKind(b[0])
		b = b[1:]
		changes[i] = node.Change{Kind: kind, Key: string(cut())}
		if kind != node.DeleteChange {
			changes[i].Value = cut()
		}
	}
	if !ok || len(b) > 0 {
		return nil, errBatch
	}
	return changes, nil
}

// logScan is the result of reading a log file.
type logScan struct {
	end    int64   // end of the last complete record; a torn one may follow
	synced int64   // end of the last mark
	tail   []int64 // ends of the batches after the last mark

	pending []node.Change // notes of the batches after the last mark
	due     []due         // notes of the last two marks that have any
}

// due holds the notes of durable batches, and the Lamport time of their records. After a
// crash, the records may be in the records file already; then no other record has that
// time. Notes of earlier marks are always recorded, because records are flushed before a
// batch is written.
type due struct {
	lamport uint64
	notes   []node.Change
}

// scanLog reads a log file and passes each batch to apply. A damaged record at the end
// was torn by a crash and is ignored. A damaged record with intact ones after it is an
// error, since a crash cannot cause it.
func scanLog(data []byte, apply func([]node.Change)) (logScan, error) {
	if len(data) < len(logHeader) && bytes.HasPrefix([]byte(logHeader), data) {
		return logScan{}, nil // killed while it was made
	}
	if !bytes.HasPrefix(data, []byte(logHeader)) {
		return logScan{}, fmt.Errorf("it does not begin with %q: it is not the log of a disk, or of another version", logHeader)
	}
	off := len(logHeader)
	s := logScan{end: int64(off), synced: int64(off)}
	for off < len(data) {
		body, ok := parseRecord(data, off)
		if !ok {
			if next := nextRecord(data, off+1); next >= 0 {
				return s, fmt.Errorf("the record at offset %d is corrupt, and an intact one follows at offset %d", off, next)
			}
			return s, nil
		}
		start := off
		off += recordHead + len(body)
		s.end = int64(off)
		switch body[0] {
		case markRecord:
			lamport, ok := parseMark(body)
			if !ok {
				return s, fmt.Errorf("the record at offset %d: its checksum holds, but it is no mark", start)
			}
			if len(s.pending) > 0 {
				s.due = append(s.due[max(0, len(s.due)-1):], due{lamport, s.pending})
			}
			s.synced, s.tail, s.pending = s.end, nil, nil
		case batchRecord:
			changes, err := parseBatch(body)
			if err != nil {
				return s, fmt.Errorf("the record at offset %d: %w", start, err)
			}
			s.tail = append(s.tail, s.end)
			for _, c := range changes {
				if c.Kind == node.NoteChange {
					s.pending = append(s.pending, c)
				}
			}
			apply(changes)
		default:
			return s, fmt.Errorf("the record at offset %d is of the unknown kind %d", start, body[0])
		}
	}
	return s, nil
}

// nextRecord returns the offset of the first intact record at or after off, or
// -1.
func nextRecord(data []byte, off int) int {
	for ; off < len(data); off++ {
		if body, ok := parseRecord(data, off); ok && (body[0] == batchRecord || body[0] == markRecord) {
			return off
		}
	}
	return -1
}
