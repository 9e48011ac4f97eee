package commit

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
)

// definition defines the anomalies of the checker atomic-commit a second time, as simply as
// possible. It reads the history from its beginning for every question.
type definition struct {
	Options
	ops []event
}

// event is an op with the fields of its value.
type event struct {
	histories.Op
	fields
	listed []string // answer to the operation final
}

type fields struct {
	Tx, Vote, Decision, For    string
	Participants, Keys, Shared []string
}

func define(ops []histories.Op, o Options) definition {
	d := definition{Options: o}
	for _, op := range ops {
		e := event{Op: op}
		if op.F == "final" {
			_ = json.Unmarshal(op.Value, &e.listed)
		} else if !op.Process.Nemesis() {
			_ = json.Unmarshal(op.Value, &e.fields)
		}
		_ = json.Unmarshal(op.Ext["tx"], &e.Tx)
		d.ops = append(d.ops, e)
	}
	return d
}

// first returns the first record f of a node about tx, or -1.
func (d definition) first(f, node, tx string) int {
	return slices.IndexFunc(d.ops, func(e event) bool { return e.F == f && e.Process.String() == node && e.Tx == tx })
}

// decided returns the first op by which any node made the decision, or -1.
func (d definition) decided(tx, decision string) int {
	return slices.IndexFunc(d.ops, func(e event) bool { return e.F == "decide" && e.Tx == tx && e.Decision == decision })
}

// began returns the first begin record of tx, or -1.
func (d definition) began(tx string) int {
	return slices.IndexFunc(d.ops, func(e event) bool { return e.F == "begin" && e.Tx == tx })
}

// vote returns the first vote of a node on tx.
func (d definition) vote(node, tx string) string {
	if i := d.first("vote", node, tx); i >= 0 {
		return d.ops[i].Vote
	}
	return ""
}

// locks returns the locks that a node had given to tx before an op. The value is true for
// exclusive ones.
func (d definition) locks(node, tx string, before int) map[string]bool {
	all := map[string]bool{}
	for _, e := range d.ops[:before] {
		if e.F != "locked" || e.Process.String() != node || e.Tx != tx {
			continue
		}
		for _, k := range e.Keys {
			all[k] = true
		}
		for _, k := range e.Shared {
			all[k] = all[k] || false
		}
	}
	return all
}

var nodes = []string{"c", "p1", "p2", "p3"}

func (d definition) participants(tx string) (all []string) {
	for _, n := range nodes {
		begin := d.began(tx)
		if begin >= 0 && slices.Contains(d.ops[begin].Participants, n) || d.first("locked", n, tx) >= 0 || d.first("vote", n, tx) >= 0 {
			all = append(all, n)
		}
	}
	return all
}

// failed reports whether a node was down, or a fault in force, at any time from one op to
// another.
func (d definition) failed(from, to int) bool {
	down, faults := map[histories.Process]bool{}, 0
	for i, e := range d.ops[:to+1] {
		begins := false
		switch {
		case e.F == histories.CrashRecord:
			down[e.Process], begins = true, true
		case e.F == histories.RestartRecord:
			if i >= from && down[e.Process] {
				return true
			}
			delete(down, e.Process)
		case e.F == histories.Inject && e.Type == histories.Invoke:
			faults++
			begins = true
		case e.F == histories.Cure && e.Type == histories.OK:
			if i >= from {
				return true
			}
			faults--
		}
		if begins && i >= from {
			return true
		}
	}
	return len(down) > 0 || faults > 0
}

// settled reports whether nothing failed for the time Bound after an op, until the end.
func (d definition) settled(since, end int) bool {
	for i := range d.ops {
		if f := d.ops[i].F; (f == histories.RestartRecord || f == histories.Cure && d.ops[i].Type == histories.OK) && i > since {
			since = i
		}
	}
	return (d.ops[end].Time - d.ops[since].Time).Duration() >= d.Bound
}

// open reports whether a fault is in force at the end.
func (d definition) open() bool {
	faults := 0
	for _, e := range d.ops {
		if e.F == histories.Inject && e.Type == histories.Invoke {
			faults++
		}
		if e.F == histories.Cure && e.Type == histories.OK {
			faults--
		}
	}
	return faults > 0
}

// down reports whether a node is down at the end.
func (d definition) down(node string) bool {
	down := false
	for _, e := range d.ops {
		if e.Process.String() == node && (e.F == histories.CrashRecord || e.F == histories.RestartRecord) {
			down = e.F == histories.CrashRecord
		}
	}
	return down
}

// kinds returns the kinds of anomalies in the history.
func (d definition) kinds() map[string]bool {
	found := map[string]bool{}
	var txns []string
	decisions := 0
	for _, e := range d.ops {
		if e.Tx != "" && !slices.Contains(txns, e.Tx) {
			txns = append(txns, e.Tx)
		}
		if e.F == "decide" {
			decisions++
		}
		if e.For != "" && !slices.Contains(txns, e.For) {
			txns = append(txns, e.For)
		}
	}
	for i := range d.ops {
		found["deadlock"] = found["deadlock"] || d.PreventsDeadlocks && d.deadlock(i)
	}
	for _, tx := range txns {
		d.contradictions(tx, found)
		if decisions > 0 {
			d.decisions(tx, found)
			d.effects(tx, found)
			d.answers(tx, found)
		}
	}
	for i, e := range d.ops {
		if e.F == "final" && decisions > 0 && !d.open() {
			for _, tx := range e.listed {
				if begin := d.began(tx); begin >= 0 && begin < i && d.settled(begin, i) {
					found["AC5-undecided"] = true
				}
			}
		}
	}
	return found
}

// contradictions finds nodes that contradict themselves, and locks on the objects of prepared
// transactions.
func (d definition) contradictions(tx string, found map[string]bool) {
	begins, told := 0, 0
	for i, e := range d.ops {
		if e.F == "locked" && e.Tx != tx {
			d.release(tx, i, found)
		}
		if e.Tx != tx {
			continue
		}
		node := e.Process.String()
		switch {
		case e.Process.Client():
			told++
		case e.F == "begin":
			begins++
		case e.F == "vote" && d.vote(node, tx) != e.Vote:
			found["vote-reversed"] = true
		case e.F == "decide" && d.ops[d.first("decide", node, tx)].Decision != e.Decision:
			found["AC2-reversed"] = true
		}
	}
	if begins > 1 || told > 1 {
		found["id-reused"] = true
	}
}

// release finds out whether op i locked an object of tx, which was prepared.
func (d definition) release(tx string, i int, found map[string]bool) {
	node := d.ops[i].Process.String()
	voted, decided := d.first("vote", node, tx), d.first("decide", node, tx)
	if voted < 0 || voted > i || d.vote(node, tx) != "yes" || decided >= 0 && decided < i {
		return
	}
	had := d.locks(node, tx, i)
	for key, exclusive := range d.locks(node, d.ops[i].Tx, i+1) {
		if also, locked := had[key]; locked && (exclusive || also) {
			found["early-release"] = true
		}
	}
}

// waitsFor returns the transactions for whose locks tx waits right after op i.
func (d definition) waitsFor(tx string, i int) (all []string) {
	for _, n := range nodes {
		waits := ""
		for k, e := range d.ops[:i+1] {
			switch {
			case e.F == "decide" && e.Tx == tx:
				return nil
			case e.Process.String() != n:
			case e.F == histories.CrashRecord || e.F == histories.RestartRecord || e.F == "locked" && e.Tx == tx:
				waits = ""
			case e.F == "wait" && e.Tx == tx && len(d.locks(n, tx, k)) == 0:
				waits = e.For
			}
		}
		if waits != "" {
			all = append(all, waits)
		}
	}
	return all
}

// deadlock reports whether op i closes a circle of transactions that wait for each other.
func (d definition) deadlock(i int) bool {
	e := d.ops[i]
	if e.F != "wait" || len(d.locks(e.Process.String(), e.Tx, i)) > 0 || len(d.waitsFor(e.Tx, i)) == 0 {
		return false
	}
	reached := []string{e.For}
	for k := 0; k < len(reached); k++ {
		if reached[k] == e.Tx {
			return true
		}
		for _, next := range d.waitsFor(reached[k], i) {
			if !slices.Contains(reached, next) {
				reached = append(reached, next)
			}
		}
	}
	return false
}

// decisions finds violations of AC1, AC3, AC4 and AC5.
func (d definition) decisions(tx string, found map[string]bool) {
	commit, abort, begin := d.decided(tx, "commit"), d.decided(tx, "abort"), d.began(tx)
	firsts := map[string]bool{}
	for _, n := range nodes {
		if i := d.first("decide", n, tx); i >= 0 {
			firsts[d.ops[i].Decision] = true
		}
	}
	found["AC1-disagreement"] = found["AC1-disagreement"] || len(firsts) > 1
	if begin >= 0 {
		logged := d.first("decide", d.ops[begin].Process.String(), tx)
		if logged >= 0 && d.ops[logged].Decision == "commit" && commit < logged {
			found["commit-before-decision"] = true
		}
	}
	needless := abort >= 0 && begin >= 0 && begin <= abort && !d.failed(begin, abort) && (d.Patience == 0 || (d.ops[abort].Time-d.ops[begin].Time).Duration() < d.Patience)
	for _, n := range d.participants(tx) {
		vote, voted := d.vote(n, tx), d.first("vote", n, tx)
		if knows := d.first("decide", n, tx); vote == "yes" && knows > voted && d.ops[knows].Time-d.ops[voted].Time >= second {
			found["blocked"] = true
		}
		if commit >= 0 && vote != "read-only" && (vote != "yes" || voted > commit) {
			found["AC3-commit-without-unanimity"] = true
		}
		needless = needless && vote == "yes" && voted < abort
		if vote == "yes" && d.first("decide", n, tx) < 0 && !d.open() && !d.down(n) && (begin < 0 || !d.down(d.ops[begin].Process.String())) && d.settled(voted, len(d.ops)-1) {
			found["AC5-undecided"] = true
		}
	}
	found["AC4-needless-abort"] = found["AC4-needless-abort"] || needless
}

// effects finds changes that were made too early, in part or never.
func (d definition) effects(tx string, found map[string]bool) {
	commit := d.decided(tx, "commit")
	records := slices.ContainsFunc(d.ops, func(e event) bool { return e.F == "apply" })
	for _, n := range nodes {
		applied, decided := d.first("apply", n, tx), d.first("decide", n, tx)
		switch {
		case applied >= 0 && (commit < 0 || commit > applied):
			found["applied-uncommitted"] = true
		case applied >= 0:
			for key, exclusive := range d.locks(n, tx, applied) {
				if exclusive && d.ops[applied].Keys != nil && !slices.Contains(d.ops[applied].Keys, key) {
					found["partial-commit"] = true
				}
			}
		case records && d.vote(n, tx) == "yes" && decided >= 0 && d.ops[decided].Decision == "commit" && !d.open() && d.settled(decided, len(d.ops)-1):
			found["partial-commit"] = true
		}
	}
}

// answers finds answers to clients that contradict the decision or precede it.
func (d definition) answers(tx string, found map[string]bool) {
	told := slices.IndexFunc(d.ops, func(e event) bool { return e.Process.Client() && e.Tx == tx })
	if told < 0 {
		return
	}
	right, wrong := d.decided(tx, "commit"), d.decided(tx, "abort")
	if d.ops[told].Type == histories.Fail {
		right, wrong = wrong, right
	} else if all := d.participants(tx); len(all) > 0 && !slices.ContainsFunc(all, func(n string) bool { return d.vote(n, tx) != "read-only" }) {
		return
	}
	if right < 0 && wrong >= 0 {
		found["client-disagrees"] = true
	} else if right < 0 || right > told {
		found["answer-before-decision"] = true
	}
}

// second is the time between two ops of random histories.
const second = histories.Time(time.Second)
