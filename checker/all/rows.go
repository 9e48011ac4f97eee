package all

import (
	"maps"
	"slices"

	"github.com/torture-harness/torture/internal/base/jsontext"
)

// rowsMin is the number of different answers from which their common length is no coincidence.
const rowsMin = 3

// readsRows reports whether each read returns one written value in a row, such as [id, value]. A read
// of all written values returns a list too, but those lists grow, and have nothing else.
func (s sample) readsRows() bool {
	write := s.of("write")
	rows := s.of("read").rows()
	if len(rows) == 0 || !write.asked.is(scalar) {
		return false
	}
	written := map[string]bool{"null": true}
	for _, c := range write.sampled {
		written[string(c.argument)] = true
	}
	hasValue, hasLabel := false, false
	for column := range rows[0] {
		var forms shape
		allWritten, constant := true, true
		for _, row := range rows {
			forms |= shapeOf([]byte(row[column]))
			allWritten, constant = allWritten && written[row[column]], constant && row[column] == rows[0][column]
		}
		hasValue = hasValue || allWritten
		hasLabel = hasLabel || forms&write.asked == 0 || !allWritten && len(rows) > 1 || constant && len(rows) >= rowsMin
	}
	if len(rows[0]) == 1 { // in a run, these are the siblings of a register
		return hasValue && len(rows) >= rowsMin && !hasRecords(s.h) && !s.readsFailed()
	}
	// A read of a table whose rows are all written together repeats one value.
	uniform := slices.DeleteFunc(slices.Clone(rows), func(row []string) bool { return len(slices.Compact(slices.Clone(row))) > 1 })
	return hasValue && hasLabel && 2*len(uniform) < len(rows)
}

// rows returns the elements of the different lists that the operation returned, without the empty
// list. It returns nil unless all answers are lists of scalars, and have one length.
func (o *operation) rows() (rows [][]string) {
	if !o.answered.is(lists) || !o.elements().is(scalar) {
		return nil
	}
	answers := map[string]bool{}
	for _, c := range o.sampled {
		if shapeOf(c.answer) != 0 {
			answers[string(c.answer)] = true
		}
	}
	for _, answer := range slices.Sorted(maps.Keys(answers)) {
		var row []string
		jsontext.Elements([]byte(answer), func(e []byte) { row = append(row, string(e)) })
		switch {
		case len(row) == 0:
		case len(rows) > 0 && len(row) != len(rows[0]):
			return nil
		default:
			rows = append(rows, row)
		}
	}
	return rows
}
