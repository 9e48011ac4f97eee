package report

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"math"
)

// An event is a call, a record of a node, an op of a nemesis or a line of a log, as the explorer shows it.
type event struct {
	time, took int64 // µs
	op, end    int   // indices of its first and its last op; -1 for a line of a log
	kind       int
	final      bool

	process, node, f, err string
	key, value, result    json.RawMessage
	keys                  string // see transactionKeys
}

// The kinds of events. ui/data.js has their names in this order.
const (
	eventOK = iota
	eventFail
	eventInfo
	eventOpen // a call that never completed
	eventRecord
	eventNemesis
	eventLog

	eventFinal = 8 // added to the kind of a call of the final phase
)

// columns holds events in the form that ui/data.js decodes. Each field is a column of variable-length
// integers, since similar numbers in a row compress well.
type columns struct {
	count                      int
	before                     event
	time, took, op, end, kind  []byte
	process, node, f, key, err textColumn
	keys, value, result        textColumn
	keysCut                    int // number of events whose keys have exceeded keysSize
}

// keysSize limits the keys of all transactions in a page, in bytes.
const keysSize = 20_000_000

// A textColumn refers to the texts of a dictionary.
type textColumn struct {
	codes []byte
	*dictionary
}

// The codes of a textColumn. Any other code is codeOld plus the text's distance from the newest one,
// since a read tends to return a recent write.
const (
	codeNone = iota
	codeNew
	codeArgument // a result that repeats its argument
	codeOld
)

// A dictionary has the texts of some columns, in the order of their first use. Unless it forgets, it has each once.
type dictionary struct {
	numbers map[string]int
	count   int // of lines
	lines   []byte
	size    int  // of a text at most, in bytes
	forgets bool // numbers is emptied at rememberedMax texts
}

// rememberedMax limits the memory for the values of a long history. Few of them recur much later.
const rememberedMax = 1 << 16

// newColumns returns columns that shorten values to size bytes.
func newColumns(size int) *columns {
	column := func(size int) textColumn {
		return textColumn{dictionary: &dictionary{numbers: map[string]int{}, size: size}}
	}
	c := &columns{process: column(60), node: column(60), f: column(60), key: column(size), err: column(size), value: column(size)}
	c.keys = column(math.MaxInt)
	c.keys.forgets, c.value.forgets = true, true
	c.result.dictionary = c.value.dictionary
	return c
}

// add adds a text. show returns the form for display, which must have no line break.
func (c *textColumn) add(text string, show func(string, int) string) {
	if text == "" {
		c.codes = append(c.codes, codeNone)
		return
	}
	if len(text) > c.size { // a long text is keyed by its shortened form, so that the dictionary stays small
		text, show = show(text, c.size), func(shown string, _ int) string { return shown }
	}
	if n, ok := c.numbers[text]; ok {
		c.codes = binary.AppendUvarint(c.codes, uint64(codeOld+c.count-1-n))
		return
	}
	if c.forgets && len(c.numbers) == rememberedMax {
		clear(c.numbers)
	}
	c.numbers[text] = c.count
	c.count++
	c.codes, c.lines = append(c.codes, codeNew), append(append(c.lines, show(text, c.size)...), '\n')
}

// add adds an event, which must not precede the previous one.
func (c *columns) add(e event) {
	c.time, c.took = binary.AppendUvarint(c.time, uint64(e.time-c.before.time)), binary.AppendUvarint(c.took, uint64(e.took))
	c.op, c.end = binary.AppendVarint(c.op, int64(e.op-c.before.op)), binary.AppendUvarint(c.end, uint64(e.end-e.op))
	if c.count, c.before = c.count+1, e; e.final {
		e.kind += eventFinal
	}
	c.kind = append(c.kind, byte(e.kind))
	showJSON := func(raw string, size int) string { return value([]byte(raw), size) }
	c.process.add(e.process, Plain)
	c.node.add(e.node, Plain)
	c.f.add(e.f, Plain)
	c.err.add(e.err, Plain)
	c.key.add(string(e.key), showJSON)
	if e.keys != "" && len(c.keys.lines) > keysSize {
		e.keys = ""
		c.keysCut++
	}
	c.keys.add(e.keys, func(escaped string, _ int) string { return escaped })
	if e.op < 0 { // a line of a log is no JSON
		showJSON = Plain
	}
	c.value.add(string(e.value), showJSON)
	if len(e.result) > 0 && bytes.Equal(e.result, e.value) {
		c.result.codes = append(c.result.codes, codeArgument)
	} else {
		c.result.add(string(e.result), showJSON)
	}
}

// packed returns all columns and dictionaries, each after its size, compressed and in base64.
func (c *columns) packed() string {
	var out bytes.Buffer
	zip, _ := gzip.NewWriterLevel(&out, 4) // higher levels take twice as long, and save a hundredth
	for _, part := range [][]byte{
		c.time, c.took, c.op, c.end, c.kind,
		c.process.lines, c.process.codes, c.node.lines, c.node.codes, c.f.lines, c.f.codes, c.key.lines, c.key.codes, c.err.lines, c.err.codes,
		c.keys.lines, c.keys.codes, c.value.lines, c.value.codes, c.result.codes,
	} {
		// A write to memory cannot fail. After a flush, the next part gets Huffman codes of its own.
		_, _ = zip.Write(binary.AppendUvarint(nil, uint64(len(part))))
		_, _ = zip.Write(part)
		_ = zip.Flush()
	}
	_ = zip.Close()
	return base64.StdEncoding.EncodeToString(out.Bytes())
}
