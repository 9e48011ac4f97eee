// Package catchup has the fields with which a run marks its test requests, and its final reads while the system may
// lag. They are in the history, so that a file of it gets the verdict of the run. A final read without them has the
// meaning that its checker gives to any final read.
package catchup

import (
	"encoding/json"
	"maps"
	"strconv"

	"github.com/torture-harness/torture/histories"
)

const (
	// Overdue is the field of an invocation that is true once the time to catch up is over. If it is false, the
	// read is provisional: what it lacks may still arrive.
	Overdue = "overdue"
	// Arriving is the field of a provisional read near the time limit.
	Arriving = "arriving"
	// Test is the field of a test request: a final operation that changes something, and need not succeed. Its value
	// numbers the attempts.
	Test = "test-request"
	// Canary is the field of a test request that belongs to the recovery check. It is an operation of the ordinary load,
	// so it may also be a read, and no read of the run follows it on purpose.
	Canary = "canary"
	// Reconnect is the field of a request that a new client performs, although its process stays the same.
	Reconnect = "reconnect"
)

// Advice returns the end of the reason of the verdict Unknown if the last read that lacks something is provisional.
// flag is the one that extends the time limit: --recovery, or --timeout where --recovery would set a deadline.
func Advice(flag string) string {
	return "; the reads ended before it was overdue. If the system was still catching up, raise " + flag + " or lower --rate. " +
		"If the last reads failed, see their errors in the history"
}

// Confirms is the field of a final read that only repeats a complete one. Such a read is no work of the load.
const Confirms = "confirms"

// With returns op with a value for the field Overdue, Arriving, Reconnect or Confirms.
func With(op histories.Op, field string, value bool) histories.Op {
	return with(op, field, strconv.AppendBool(nil, value))
}

// AsTest returns op as the attempt of a test request with the number n.
func AsTest(op histories.Op, n int) histories.Op { return with(op, Test, histories.Encode(n)) }

// AsCanary returns the invocation op as a test request of the recovery check.
func AsCanary(op histories.Op) histories.Op {
	return with(AsTest(op, 0), Canary, json.RawMessage("true"))
}

// IsCanary reports whether op i of h invokes or completes a test request of the recovery check. Only the workload's
// checker should count these, since the probe has records of its own.
func IsCanary(h histories.History, i int) bool {
	if !h.Final(i) {
		return false
	}
	if begin := h.Pair(i); begin >= 0 && begin < i {
		i = begin
	}
	return h.Ext(i, Canary) != nil
}

// AtRest reports whether op i of h is a final operation that precedes the recovery check, whose load never comes to rest.
func AtRest(h histories.History, i int) bool { return h.Final(i) && !IsCanary(h, i) }

// TestNumber returns the number that AsTest has given to an invocation. ok is false for any other invocation.
func TestNumber(op histories.Op) (n int, ok bool) {
	if op.Ext[Test] == nil {
		return 0, false
	}
	n, err := strconv.Atoi(string(op.Ext[Test]))
	return n, err == nil
}

// IsTest reports whether op i of h invokes a test request.
func IsTest(h histories.History, i int) bool { return h.Ext(i, Test) != nil }

func with(op histories.Op, field string, value json.RawMessage) histories.Op {
	ext := map[string]json.RawMessage{}
	maps.Copy(ext, op.Ext)
	ext[field] = value
	op.Ext = ext
	return op
}

// Late reports whether op is a read that is overdue, or that began near the time limit.
func Late(op histories.Op) bool { return string(op.Ext[Overdue]) == "true" || op.Ext[Arriving] != nil }

// Marked reports whether op i of h invokes a read that is provisional or overdue.
func Marked(h histories.History, i int) bool { return Provisional(h, i) || IsOverdue(h, i) }

// Provisional reports whether op i of h invokes a provisional read.
func Provisional(h histories.History, i int) bool { return string(h.Ext(i, Overdue)) == "false" }

// IsOverdue reports whether op i of h invokes a read whose time to catch up is over.
func IsOverdue(h histories.History, i int) bool { return string(h.Ext(i, Overdue)) == "true" }
