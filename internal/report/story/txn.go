package story

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
)

// microOp is a step of a transaction on lists: its function, key and value.
type microOp [3]json.RawMessage

// microOps returns the steps of op i, or nil if it is no transaction.
func (c *cluster) microOps(i int) []microOp {
	if c.h.F(i) != "txn" {
		return nil
	}
	return decode[[]microOp](c.h.Value(i))
}

// pairs reports whether write is an append, and read a read of the same list.
func pairs(write, read microOp) bool {
	return string(write[0]) == `"append"` && string(read[0]) == `"r"` && bytes.Equal(write[1], read[1])
}

// has reports whether a read returned the element of an append.
func (read microOp) has(write microOp) bool {
	return slices.ContainsFunc(parts(read[2]), func(e json.RawMessage) bool { return bytes.Equal(e, write[2]) })
}

// place returns the element of an append with its list, such as "7 in key 2".
func (write microOp) place() string {
	return value(write[2]) + " in key " + strings.Trim(value(write[1]), `"`)
}

// fractured tells which appends of one transaction another has read, and which it has missed.
func fractured(s *scene) []string {
	if !s.onlyClients() || len(s.ops) != 2 {
		return nil
	}
	for i, reader := range s.ops {
		writer, seen, missed := s.begin(s.ops[1-i]), "", ""
		reads := s.microOps(reader)
		for _, write := range s.microOps(writer) {
			for _, read := range reads {
				switch {
				case !pairs(write, read):
				case read.has(write):
					seen = write.place()
				default:
					missed = write.place()
				}
			}
		}
		if s.h.Type(reader) == histories.OK && seen != "" && missed != "" && seen != missed {
			return []string{
				capital(fmt.Sprintf("%s answered %s %s with only a part of another transaction: %s, but not %s", s.actor(reader), s.request(reader), s.at(reader), seen, missed)),
				fmt.Sprintf("That transaction, %s, was sent to %s %s", s.request(writer), s.actor(writer), s.at(writer)),
			}
		}
	}
	return nil
}

// ownAppend tells which of its own earlier appends a transaction has not read.
func ownAppend(s *scene) []string {
	if !s.onlyClients() || len(s.ops) != 1 || s.h.Type(s.last) != histories.OK {
		return nil
	}
	all := s.microOps(s.last)
	for i, read := range all {
		for _, write := range all[:i] {
			if pairs(write, read) && !read.has(write) {
				return []string{capital(fmt.Sprintf("%s answered %s %s without %s, which this transaction had appended itself", s.actor(s.last), s.request(s.last), s.at(s.last), write.place()))}
			}
		}
	}
	return nil
}
