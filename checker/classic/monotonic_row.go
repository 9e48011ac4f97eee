package classic

import (
	"bytes"
	"cmp"

	"github.com/torture-harness/torture/internal/base/jsontext"
)

// A scope is a set of rows that have something in common.
const (
	global = iota
	perNode
	perProcess
	perTable
)

var scopes = [...]string{global: "global", perNode: "node", perProcess: "process", perTable: "table"}

// row is a row of the workload monotonic.
type row struct {
	value int64
	time  []byte              // a number
	in    [len(scopes)][]byte // names the row's scopes; nil for global, and where the row does not say
	at    int                 // position in a read
}

const rowForm = `[value, timestamp, node, process] or {"val", "sts", "node", "process", "tb"}, with a whole number as value and a number as timestamp`

func parseRow(text []byte, at int) (r row, ok bool) {
	var field [2 + perTable][]byte // value, timestamp, and the scopes but global
	n := 0
	isList := jsontext.Elements(text, func(e []byte) {
		if n < len(field) {
			field[n] = e
		}
		n++
	})
	if !isList {
		jsontext.Members(text, func(name, value []byte) bool {
			switch string(name) {
			case "val":
				field[0] = value
			case "sts":
				field[1] = value
			case "node":
				field[1+perNode] = value
			case "process", "proc":
				field[1+perProcess] = value
			case "tb":
				field[1+perTable] = value
			}
			return true
		})
	}
	if field[0] == nil {
		return r, false
	}
	r.at, r.time = at, bytes.Trim(field[1], `"`)
	copy(r.in[1:], field[2:])
	r.value, ok = jsontext.Integer(field[0])
	return r, ok && jsontext.IsNumber(r.time)
}

func byValue(a, b row) int { return cmp.Or(cmp.Compare(a.value, b.value), cmp.Compare(a.at, b.at)) }

// take removes the first elements of a list as far as they fit, and returns them.
func take[T any](list *[]T, fits func(T) bool) (taken []T) {
	n := 0
	for n < len(*list) && fits((*list)[n]) {
		n++
	}
	taken, *list = (*list)[:n], (*list)[n:]
	return taken
}
