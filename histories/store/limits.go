package store

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/zstd"

	"github.com/torture-harness/torture/histories/internal/scan"
)

// Limits protect against files from untrusted sources that would fill the memory. A limit
// of 0 stands for its default.
type Limits struct {
	// Record is the maximum size in bytes of a line, an op or a JSON document. The
	// default is RecordDefault, and the highest value is RecordMax. For run.json, the
	// limit is a quarter of Record, because the decoded file takes several times as much
	// memory.
	Record int
	// Ratio is the maximum ratio between the size of an unpacked file and its compressed
	// size. The default is RatioDefault. Up to an unpacked size of 1 GB, any ratio is
	// allowed.
	Ratio uint32
}

const (
	// RecordMax is the highest value of Limits.Record. A history stores lengths in 32
	// bits.
	RecordMax = 1 << 30

	RecordDefault = 64 << 20
	RatioDefault  = 1000

	zstdWindow = 128 << 20 // largest supported window of a file in zstd, as in the program zstd by default
)

// unpackAlways is the unpacked size up to which Limits.Ratio does not apply. Tests reduce it.
var unpackAlways int64 = 1 << 30

// LimitError reports that a file exceeds one of the Limits.
type LimitError = scan.LimitError

func (l Limits) record() int { return cmp.Or(min(l.Record, RecordMax), RecordDefault) }

// readDocument reads the file called name, if it has at most limit bytes. It refuses a longer file without reading it.
func (d Dir) readDocument(name string, limit int) ([]byte, error) {
	f, err := d.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	if info.Size() <= int64(limit) {
		b := bytes.NewBuffer(make([]byte, 0, info.Size()+bytes.MinRead))
		if _, err := b.ReadFrom(io.LimitReader(f, int64(limit)+1)); err != nil || b.Len() <= limit { // the file may have grown
			return b.Bytes(), err
		}
	}
	if limit == RecordMax { // no flag raises it
		return nil, fmt.Errorf("%s: it is longer than %s, which is the most that torture reads", d.Path(name), scan.Megabytes(limit))
	}
	return nil, fmt.Errorf("%s: %w", d.Path(name), scan.TooLong("it", limit))
}

// counter counts the bytes that are read through it.
type counter struct {
	r io.Reader
	n int64
}

func (c *counter) Read(b []byte) (int, error) {
	n, err := c.r.Read(b)
	c.n += int64(n)
	return n, err
}

// unpackedReader reads an unpacked file. It returns an error once the file exceeds the allowed
// ratio to its compressed size.
type unpackedReader struct {
	counter          // bytes unpacked
	packed  *counter // compressed bytes read, including some that are not unpacked yet
	ratio   uint32
}

func (f *unpackedReader) Read(b []byte) (int, error) {
	n, err := f.counter.Read(b)
	if errors.Is(err, zstd.ErrWindowSizeExceeded) {
		err = fmt.Errorf("%w: the zstd window is larger than %s. Compress the file again, without --long", err, scan.Megabytes(zstdWindow))
	}
	if f.n > unpackAlways && f.n/int64(f.ratio) > f.packed.n {
		return 0, &LimitError{What: fmt.Sprintf("it unpacks to more than %d times its size", f.ratio), Flag: "--max-ratio"}
	}
	return n, err
}
