package histories

import (
	"bytes"
	"encoding/json"
	"fmt"

	"github.com/torture-harness/torture/internal/base/jsontext"
)

// A transaction is an operation with f txn, whose value is a list of micro-operations:
//
//	[["append", k, element], ["r", k, list or null], ["w", k, value], …]
//
// Elle's histories differ, and are converted to this form. Their f may be missing, or be
// read, write or append if all micro-operations are of that kind. A read without a result
// may be ["r", k].

// transaction converts a client's transaction from the forms in Elle's histories to that
// of torture (see the top of this file). It sets f to txn, and replaces each read ["r",
// k] by ["r", k, null].
func (r *record) transaction() {
	switch string(r.f) {
	case "txn":
		if r.typ != OK { // an ok has the results of all reads
			r.completeReads()
		}
	case "", "read", "write", "append":
		if r.renamed = r.mops != nil || isTransaction(r.value); r.renamed {
			r.f = txnName
			r.completeReads()
		}
	}
}

var txnName = []byte("txn")

// followRenaming sets f to txn in the op that was read last, if it has no value and completes
// a transaction that had another f.
func (r *Reader) followRenaming() {
	p := r.p.record
	if r.txns = r.txns || p.renamed; !r.txns || p.value != nil || p.typ == Invoke {
		return
	}
	switch string(p.f) {
	case "read", "write", "append":
		if open := r.b.open.get(p.process); open.open && (History{&r.b.c}).F(int(open.op)) == "txn" {
			p.f = txnName
		}
	}
}

// isTransaction reports whether value is a list of at least one micro-operation.
func isTransaction(value []byte) bool {
	if len(value) < len(`[["r",0]]`) || value[0] != '[' || value[jsontext.SkipSpace(value, 1)] != '[' {
		return false
	}
	all := true
	jsontext.Elements(value, func(mop []byte) {
		name, _, _, n := microOp(mop)
		all = all && (n == 2 || n == 3) && (string(name) == `"r"` || string(name) == `"w"` || string(name) == `"append"`)
	})
	return all
}

// completeReads replaces each ["r", k] in the value by ["r", k, null].
func (r *record) completeReads() {
	if r.mops != nil {
		return
	}
	short := false
	jsontext.Elements(r.value, func(mop []byte) {
		name, _, _, n := microOp(mop)
		short = short || n == 2 && string(name) == `"r"`
	})
	if !short {
		return
	}
	out := []byte{'['}
	jsontext.Elements(r.value, func(mop []byte) {
		if len(out) > 1 {
			out = append(out, ',')
		}
		out = append(out, mop...)
		if name, _, _, n := microOp(mop); n == 2 && string(name) == `"r"` {
			out = append(out[:len(out)-1], ",null]"...)
		}
	})
	r.value = append(out, ']')
}

// AnswersAnother returns why value cannot be the answer to the operation with the
// invocation invoked, or "" if it can. It only checks transactions. Their answer must
// repeat the micro-operations of the request, and add the results of reads.
func AnswersAnother(invoked Op, value json.RawMessage) string {
	if invoked.F != "txn" {
		return ""
	}
	asked, err := jsontext.Canon(invoked.Value) // in the form in which the node received it
	if err != nil || !isTransaction(asked) {
		return ""
	}
	answer, err := jsontext.Canon(value)
	if err != nil || !isTransaction(answer) {
		return fmt.Sprintf("%.200s, which is no transaction", value)
	}
	return contradicts(asked, answer)
}

// contradicts returns how the value of a transaction's completion contradicts that of its
// invocation, or "". Both must have the same micro-operations, with the same keys and
// written values. Only the results of reads may differ.
func contradicts(invoked, completed []byte) string {
	if !isTransaction(invoked) || !isTransaction(completed) {
		return ""
	}
	var asked [][]byte
	jsontext.Elements(invoked, func(mop []byte) { asked = append(asked, mop) })
	why, i := "", 0
	jsontext.Elements(completed, func(mop []byte) {
		if i < len(asked) && why == "" {
			name, key, value, n := microOp(mop)
			wantName, wantKey, wantValue, wantN := microOp(asked[i])
			write := string(wantName) != `"r"`
			if !bytes.Equal(name, wantName) || !bytes.Equal(key, wantKey) || write && (n != wantN || !bytes.Equal(value, wantValue)) {
				why = string(mop) + " where it invoked " + string(asked[i])
			}
		}
		i++
	})
	if why == "" && i != len(asked) {
		why = "another number of operations than it invoked"
	}
	return why
}

// microOp returns the first three elements of the micro-operation mop, and the number n
// of all its elements.
func microOp(mop []byte) (name, key, value []byte, n int) {
	part, n := jsontext.Parts(mop)
	return part[0], part[1], part[2], n
}
