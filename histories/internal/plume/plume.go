// Package plume reads the text format of the checkers PolySI and Plume. Each line is a read
// r(key,value,session,txn) or a write w(key,value,session,txn) of a transaction on registers.
//
// The format has no times. So each transaction becomes a completion without an invocation, which
// has a place in its session, but none in real time.
package plume

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/internal/scan"
)

var beginning = regexp.MustCompile(`^\s*[rw]\(`)

// Begins reports whether head is the beginning of a text in this format.
func Begins(head []byte) bool { return beginning.Match(head) }

// aborted is the number of all transactions that did not commit.
const aborted = -1

// ReadInto passes the transactions of r to reader, in the order of their first lines. The reader
// must have the option Compact. file is the name of r for errors, and max the limit on the length
// of a line.
//
// An incomplete last line is an error, unlike in the other formats. The lines need not be in the
// order of time, so an earlier read may have returned a write that was cut off.
func ReadInto(r io.Reader, file string, max int, reader *histories.Reader) error {
	t := transactions{byID: map[id]int{}, written: map[version]bool{}, changed: map[int64]bool{}, working: map[int64]bool{}, loaders: map[id]bool{}}
	cut, err := scan.EachLine(r, file, max, nil, t.add)
	if err != nil {
		return err
	}
	if cut != 0 {
		return scan.AtLine(file, cut, errors.New("the line ends in a NUL byte: the file is damaged"))
	}
	var op []byte
	for _, txn := range t.all {
		outcome := "ok"
		if txn.aborted {
			// A client may repeat an aborted write with the same value. Reads refer to the
			// write that committed.
			if t.written[txn.write] {
				continue
			}
			outcome, t.written[txn.write] = "fail", true
		}
		op = fmt.Appendf(op[:0], `{"process":%d,"type":%q,"f":"txn","value":[%s]}`, txn.session, outcome, txn.mops[1:])
		if err := reader.Op(txn.line, op); err != nil {
			return scan.AtLine(file, txn.line, err)
		}
	}
	return nil
}

// id identifies a transaction. Sessions may number theirs independently.
type id struct{ session, txn int64 }

type version struct{ key, value int64 }

// event is a line of the file.
type event struct {
	isWrite bool
	version
	id
}

type transaction struct {
	line    int // its first
	session int64
	mops    []byte // as JSON, each after a comma
	aborted bool
	write   version // the only micro-operation of an aborted transaction
}

// transactions collects the lines of each transaction, which need not be adjacent.
type transactions struct {
	all     []transaction
	byID    map[id]int // index in all
	written map[version]bool

	first   *id            // the first committed transaction of the file
	changed map[int64]bool // keys that have had another value than 0
	working map[int64]bool // sessions that have done more than to write 0
	loaders map[id]bool    // transactions that have written 0
}

// setsInitial reports whether e, a write of 0, only sets the initial value of its key. Some recorders
// begin with such writes: in their first transaction, or before all other work of a session.
//
// No earlier line may have another value for the key. Only the file's first transaction may mix such
// writes with other reads and writes.
func (t *transactions) setsInitial(e event) bool {
	return !t.changed[e.key] && (e.id == *t.first || !t.working[e.session])
}

// add adds line n of the file. Aborted transactions share one number, so each of their writes
// becomes a transaction of its own. Their reads prove nothing, and are left out.
func (t *transactions) add(n int, line []byte) error {
	e, err := parse(line)
	switch {
	case err != nil:
		return err
	case e.txn == aborted:
		if e.isWrite && e.value != 0 {
			t.all = append(t.all, transaction{line: n, session: e.session, mops: e.appendTo(nil), aborted: true, write: e.version})
		}
		return nil
	case t.first == nil:
		t.first = &id{e.session, e.txn}
	}
	switch {
	case e.isWrite && e.value == 0 && t.setsInitial(e):
		t.loaders[e.id] = true
		return nil
	case e.isWrite && e.value == 0:
		return fmt.Errorf("it writes 0 to key %d, but 0 is the initial value of every key: values must be unique. Remove the line if it only sets that value", e.key)
	case t.loaders[e.id] && e.id != *t.first:
		return fmt.Errorf("transaction %d has written 0, the initial value of every key, and does other work too: values must be unique. Remove that write if it only sets the initial value", e.txn)
	case e.isWrite && t.written[e.version]:
		return fmt.Errorf("it writes %d to key %d again: values must be unique", e.value, e.key)
	case e.isWrite:
		t.written[e.version] = true
	}
	t.working[e.session] = true
	if e.value != 0 {
		t.changed[e.key] = true
	}
	i, known := t.byID[e.id]
	if !known {
		i, t.byID[e.id] = len(t.all), len(t.all)
		t.all = append(t.all, transaction{line: n, session: e.session})
	}
	t.all[i].mops = e.appendTo(t.all[i].mops)
	return nil
}

// appendTo appends a comma and the event as a micro-operation. The initial value 0 becomes null.
func (e event) appendTo(mops []byte) []byte {
	switch {
	case e.isWrite:
		return fmt.Appendf(mops, `,["w",%d,%d]`, e.key, e.value)
	case e.value == 0:
		return fmt.Appendf(mops, `,["r",%d,null]`, e.key)
	}
	return fmt.Appendf(mops, `,["r",%d,%d]`, e.key, e.value)
}

func parse(line []byte) (e event, err error) {
	line = bytes.TrimSpace(line)
	kind, rest, _ := bytes.Cut(line, []byte("("))
	rest, closed := bytes.CutSuffix(rest, []byte(")"))
	fields := bytes.SplitN(rest, []byte(","), 5)
	e.isWrite = string(kind) == "w"
	if known := e.isWrite || string(kind) == "r"; !known || !closed || len(fields) != 4 {
		return e, fmt.Errorf("got %.80q, want r(key,value,session,txn) or w(key,value,session,txn)", line)
	}
	names := [...]string{"key", "value", "session", "txn"}
	for i, number := range [...]*int64{&e.key, &e.value, &e.session, &e.txn} {
		if *number, err = strconv.ParseInt(string(bytes.TrimSpace(fields[i])), 10, 64); err != nil {
			return e, scan.BadField(names[i], "got %.80q, want a whole number of 64 bits", fields[i])
		}
	}
	return e, nil
}
