package targets

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/checker/reason"
	"github.com/torture-harness/torture/internal/histories/catchup"
)

// This file decides which reads the last writes need, and whether these reads show them.

// A batch has the acknowledged writes of consecutive test requests, and the final operations around them.
type batch struct {
	writes        []testCall
	before, after []gen.Op // events of other final operations
}

// lastBatch returns the last batch among the events of final operations. No other operation overlaps a batch.
func lastBatch(finals []gen.Op) (b batch) {
	isTest := func(ev gen.Op) bool {
		_, marked := catchup.TestNumber(ev)
		return marked && ev.Type == histories.Invoke
	}
	isOther := func(ev gen.Op) bool { return ev.Type == histories.Invoke && !isTest(ev) }
	end := len(finals)
	for end > 0 && !isTest(finals[end-1]) {
		end--
	}
	begin := end
	for begin > 0 && !isOther(finals[begin-1]) {
		begin--
	}
	for begin < end && !isTest(finals[begin]) {
		begin++
	}
	b.writes = slices.DeleteFunc(testCalls(finals[begin:]), func(c testCall) bool { return c.done.Type != histories.OK })
	_, b.before = splitTests(finals[:begin])
	_, b.after = splitTests(finals[begin:])
	return b
}

// dueReads returns the reads that the batch still needs, and reports whether they include a repeated one.
//
// Each node reads each write, unless it leaves the key to another node. If the guarantee allows lag, it does so until
// the write has arrived. With rereads, it otherwise tries a few times. A node that keeps failing is left to the recovery check, unless its last result lacks something.
func (b batch) dueReads(p Params, rereads bool) (reads []gen.Op, repeats bool) {
	const attemptsMax = 8
	lacking := map[requestAt]bool{}
	if p.CatchUpLimit > 0 || rereads {
		for _, m := range b.misses() {
			lacking[requestOf(b.readOf(m.write.asked), m.read.Node)] = true
		}
	}
	attempts, served, refuses := map[requestAt]int{}, map[requestAt]bool{}, map[requestAt]bool{}
	asked := map[histories.Process]gen.Op{}
	for i, ev := range slices.Concat(b.before, b.after) {
		if ev.Type == histories.Invoke {
			asked[ev.Process] = ev
			continue
		}
		refuses[requestAt{key: string(ev.Key), node: ev.Node}] = refused(ev)
		if at := requestOf(asked[ev.Process], ev.Node); i >= len(b.before) {
			attempts[at], served[at] = attempts[at]+1, served[at] || ev.Type == histories.OK
		}
	}
	nodes, planned := answeringNodes(p, b.before), map[requestAt]bool{}
	for _, write := range b.writes {
		read := b.readOf(write.asked)
		declines := func(node string) bool { return refuses[requestAt{key: string(read.Key), node: node}] }
		// If all nodes refuse the key, an election is under way.
		hasReader := slices.ContainsFunc(nodes, func(node string) bool {
			at := requestOf(read, node)
			return !declines(node) || served[at] && !lacking[at]
		})
		for _, node := range nodes {
			at := requestOf(read, node)
			due := lacking[at] && p.CatchUpLimit > 0 || (lacking[at] || !served[at]) && attempts[at] < attemptsMax
			if due && !planned[at] && !(declines(node) && hasReader) {
				read.Node, planned[at] = node, true
				reads, repeats = append(reads, read), repeats || attempts[at] > 0
			}
		}
	}
	return reads, repeats
}

// A requestAt identifies the attempts of a read at a node.
type requestAt struct{ f, key, value, node string }

func requestOf(read gen.Op, node string) requestAt {
	return requestAt{read.F, string(read.Key), string(read.Value), node}
}

// readOf returns the read that shows a write of the batch.
func (b batch) readOf(write gen.Op) gen.Op {
	switch write.F {
	case "txn":
		return gen.Op{F: "txn", Value: readsOf(stepsOf(write)[0].key, 1)}
	case "transfer": // every final read names all accounts
		if len(b.before) > 0 {
			return gen.Op{F: "read", Value: b.before[0].Value}
		}
	}
	for _, ev := range b.before {
		if kinds.Reads(ev.F) {
			return gen.Op{F: ev.F, Key: write.Key}
		}
	}
	return gen.Op{F: "read", Key: write.Key}
}

// A miss is a node's last successful read of an object, if it lacks a write.
type miss struct {
	write testCall
	read  gen.Op // the completion
}

// misses returns the misses of the batch's writes.
//
// A register or a balance lacks a write if it still has a value that a read returned before the batch. It need not have the
// write's own value, since an earlier write of unknown outcome may take effect later. A collection lacks a write without
// its element. A set also lacks it without all elements of the earlier reads, since its checker judges only the last read.
func (b batch) misses() (all []miss) {
	old := map[keyValue]bool{}
	for _, read := range finalReadsIn(b.before) {
		for _, done := range read.answers {
			eachState(done, func(v keyValue) { old[v] = true })
		}
	}
	for _, read := range finalReadsIn(slices.DeleteFunc(slices.Clone(b.after), refused)) {
		for _, done := range read.answers {
			has := map[keyValue]bool{}
			eachState(done, func(v keyValue) { has[v] = true })
			for _, write := range b.writes {
				if requestOf(b.readOf(write.asked), "") == requestOf(read.asked, "") && lacks(write.asked, has, old) {
					all = append(all, miss{write, done})
				}
			}
		}
	}
	return all
}

// lacks reports whether a read with the values has lacks a write. old has the values of the reads before its batch.
func lacks(write gen.Op, has, old map[keyValue]bool) (lacking bool) {
	unchanged := func(key string) bool {
		changed := false
		for v := range has { // the order makes no difference
			changed = changed || v.key == key && !old[v] && v.value != "null"
		}
		return !changed
	}
	eachAccess(write, func(f, key string, value []byte) {
		switch {
		case f == "write", f == "w", f == "cas":
			lacking = unchanged(key)
		case f == "delete":
			lacking = unchanged(key) && !has[keyValue{key, "null"}]
		case f == "transfer":
			lacking = unchanged(jsontext.Text(jsontext.Field(value, "to")))
		case f == "append":
			lacking = !has[keyValue{key, jsontext.Text(value)}]
		case kinds.Inserts(f):
			lacking = !has[keyValue{key, jsontext.Text(value)}]
			for v := range old { // the order makes no difference
				lacking = lacking || v.key == key && v.value != "null" && !has[v]
			}
		}
	})
	return lacking
}

// eachState is eachValue, but calls yield for each balance if the operation has read accounts. It ignores a failed read.
func eachState(done gen.Op, yield func(keyValue)) {
	var balances map[string]json.RawMessage
	switch {
	case done.Type != histories.OK:
	case bytes.HasPrefix(done.Value, []byte("{")) && json.Unmarshal(done.Value, &balances) == nil:
		for account, balance := range balances { // the order makes no difference
			yield(keyValue{account, jsontext.Text(balance)})
		}
	default:
		eachValue(done, yield)
	}
}

// unlessLacking returns c, but without a verdict if the last reads of some node lack an acknowledged last write. It is for
// checkers whose model allows any lag. A system that drops all writes after its last fault would satisfy them.
func unlessLacking(c checker.Checker) checker.Checker {
	return amend(c, func(r *checker.Result, h histories.History) {
		misses := slices.DeleteFunc(lastBatch(finalsOf(h)).misses(), func(m miss) bool { return !catchup.Marked(h, h.Pair(m.read.Index)) })
		if len(misses) == 0 || r.Verdict == checker.Unknown {
			return
		}
		m := misses[0]
		here := slices.DeleteFunc(misses, func(other miss) bool { return other.read.Node != m.read.Node })
		why := reason.Reason{Why: fmt.Sprintf("the last reads at %s lack %s after the recovery: op %d misses that of op %d at %s",
			m.read.Node, plural.Count(len(here), "acknowledged write"), m.read.Index, m.write.done.Index, m.write.done.Node)}
		if catchup.IsOverdue(h, h.Pair(m.read.Index)) {
			waited := (m.read.Time - m.write.done.Time).Duration().Round(time.Second / 10)
			why.Code, why.Why = reason.Standstill, fmt.Sprintf("%s, %v later. A store that drops writes or stops replicating satisfies this model too", why.Why, waited)
		} else {
			why.Why += catchup.Advice("--recovery")
		}
		withhold(r, why)
	})
}

// finalsOf returns the events of the final operations before the recovery check.
func finalsOf(h histories.History) (finals []gen.Op) {
	for i := checker.EndingOf(h).From; i < h.Len() && !catchup.IsCanary(h, i); i++ {
		if h.Process(i).Client() {
			finals = append(finals, h.At(i))
		}
	}
	return finals
}
