package histories

import "encoding/json"

// columns stores a history with one slice for each field of its ops. An op takes 33 bytes
// and its value, without any pointer. Fields that few ops have are in sparse columns,
// which take memory only where there are values.
//
// A History shares the columns of the Builder that made it. The Builder only appends, and
// the slices of the History do not grow, so later ops never appear in it. An existing op
// changes only when its call completes: Builder.push then stores the index of the
// completion in the slice pair. History.Pair ignores completions after the end of the
// history.
//
// A completion that repeats the value of its invocation shares its bytes. A key, node or error takes 4
// bytes in a sparse column, and each distinct string is stored once.
type columns struct {
	meta  []uint8 // type and flags, such as metaFinal
	f     []uint32
	proc  []Process
	time  []Time
	pair  []int32 // index of the call's other op, or -1
	value []piece

	node    sparse[uint32]
	key     sparse[uint32]
	err     sparse[uint32]
	lamport sparse[uint64]
	ext     sparse[piece] // additional fields: JSON members without braces, sorted by name

	sparse bool // some ops have no row of their own, see rowMap
	rows   rowMap

	completeness Completeness

	strings []string          // texts to which f, node and err refer by index; the first is ""
	keys    []json.RawMessage // distinct keys, to which key refers by index; the first is nil
	chunks  [][]byte          // memory of the arena, to which pieces refer
}

// grow makes room for the given total number of rows, to avoid copies later. A row holds
// the fields of an op. An estimate is enough.
func (c *columns) grow(rows int) {
	c.meta = withRoom(c.meta, rows)
	c.f = withRoom(c.f, rows)
	c.proc = withRoom(c.proc, rows)
	c.time = withRoom(c.time, rows)
	c.pair = withRoom(c.pair, rows)
	c.value = withRoom(c.value, rows)
}

// reset removes all rows. It keeps the strings, and the memory that a short history needs.
func (c *columns) reset() {
	rows := len(c.meta)
	*c = columns{
		meta: c.meta[:0], f: c.f[:0], proc: c.proc[:0], time: c.time[:0], pair: c.pair[:0], value: c.value[:0],
		node: c.node.emptied(rows), key: c.key.emptied(rows), err: c.err.emptied(rows), lamport: c.lamport.emptied(rows), ext: c.ext.emptied(rows),
		strings: c.strings, chunks: c.chunks[:min(1, len(c.chunks))],
	}
}

// withRoom returns s with a capacity of at least n. Unlike slices.Grow, it does not touch the
// new room, so that what stays unused takes no physical memory.
func withRoom[T any](s []T, n int) []T {
	if n <= cap(s) {
		return s
	}
	return append(make([]T, 0, n), s...)
}

const (
	metaType  = 7
	metaFinal = 8
	metaMops  = 16 // the value is a transaction in the form that storedTxn writes
	metaLists = 32 // the transaction has references to lists
)

// A piece is the position of some bytes in memory: the value of an op, or its additional
// fields. All of these are stored in a few large chunks. The zero piece is empty.
type piece struct{ chunk, from, len uint32 }

func (c *columns) bytes(p piece) []byte {
	if p.len == 0 {
		return nil
	}
	return c.chunks[p.chunk][p.from : p.from+p.len : p.from+p.len]
}

// The values of ops are stored in a few large chunks of memory. Their sizes double from
// chunkMin to chunkMax, so that short histories take little memory and long ones few
// allocations.
const (
	chunkMin = 1 << 10
	chunkMax = 1 << 20
)

// An arena stores the values and additional fields of ops in a few large chunks of
// memory. used is the number of bytes used in the last chunk. Bytes to which an op
// refers never change, so that a History can be read while the Builder adds ops.
type arena struct{ used int }

func (a *arena) put(c *columns, b []byte) piece {
	if len(b) == 0 {
		return piece{}
	}
	p := a.reserve(c, len(b))
	copy(c.chunks[p.chunk][p.from:], b)
	return p
}

// reserve returns size bytes of unused memory.
func (a *arena) reserve(c *columns, size int) piece {
	n := len(c.chunks)
	if n == 0 || a.used+size > len(c.chunks[n-1]) {
		usual := chunkMax
		if n < 10 {
			usual = chunkMin << n
		}
		c.chunks = append(c.chunks, make([]byte, max(usual, size)))
		a.used = 0
		n++
	}
	a.used += size
	return piece{uint32(n - 1), uint32(a.used - size), uint32(size)}
}

// page is the number of ops for which a sparse column allocates memory at once. A sparse
// column stores a field that few ops have.
const page = 512

// A sparse column stores a field that few ops have. It has one row for each op, but
// allocates memory only for pages of rows that hold a value. All other rows are zero.
// Rows must be put in ascending order.
type sparse[T comparable] struct{ pages [][]T }

func (s *sparse[T]) put(row int, v T) {
	var zero T
	if v == zero {
		return
	}
	k := row / page
	if k >= len(s.pages) {
		for k > len(s.pages) {
			s.pages = append(s.pages, nil)
		}
		s.pages = append(s.pages, make([]T, page))
	}
	s.pages[k][row%page] = v
}

func (s *sparse[T]) at(row int) (v T) {
	if k := row / page; k < len(s.pages) && s.pages[k] != nil {
		return s.pages[k][row%page]
	}
	return v
}

// emptied returns an empty column with the first page of s, which has this many rows.
func (s *sparse[T]) emptied(rows int) sparse[T] {
	if len(s.pages) == 0 || s.pages[0] == nil {
		return sparse[T]{}
	}
	clear(s.pages[0][:min(rows, page)])
	return sparse[T]{s.pages[:1]}
}
