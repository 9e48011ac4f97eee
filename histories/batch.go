package histories

// Batch holds ops of a file that are parsed, but not yet added to the history. Several
// goroutines can each fill a Batch while the Reader adds earlier ops.
type Batch struct {
	reader  *Reader
	p       parser
	o       ReadOptions
	records []record
}

// NewBatch returns an empty Batch for ops of r's file.
func (r *Reader) NewBatch() *Batch {
	return &Batch{reader: r, o: r.o, p: parser{fields: r.o.Fields, knownNames: true, txn: txnParser{lists: r.p.txn.lists}}}
}

// Reset empties b.
func (b *Batch) Reset() {
	b.records = b.records[:0]
	b.p.reset()
}

// Parse appends the op in line, which must not change until Commit. n counts the lines of the
// batch from 0. If Parse returns false, b is unchanged, and the op is one for Reader.Op: it is
// invalid, or needs to know the ops before it.
func (b *Batch) Parse(n int, line []byte) bool {
	k := len(b.records)
	if k == cap(b.records) {
		b.records = append(b.records, record{})
	}
	b.records = b.records[:k+1]
	p := &b.p
	if p.parse(&b.records[k], line) != nil || p.require() != nil || p.process.Client() && p.prepare(b.o.Independent) != nil {
		b.records = b.records[:k]
		return false
	}
	p.line = n
	return true
}

// Commit adds the ops of b to the history, as Reader.Op would. first is the line of the file
// at which the batch begins. If Commit fails, line is that of the op that caused the error.
func (b *Batch) Commit(first int) (line int, err error) {
	r := b.reader
	for i := range b.records {
		r.p.record = &b.records[i]
		line = first + r.p.line
		if err := r.accept(line); err != nil {
			return line, err
		}
	}
	return 0, nil
}
