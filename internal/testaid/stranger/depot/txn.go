package main

import (
	"encoding/json"
	"slices"
)

// The defects of transactions.
const (
	// A transaction reads the state that its process left, and the first committer wins. This is
	// snapshot isolation, which allows write skew and stale reads.
	oldSnapshot = "old-snapshot"
	// Like oldSnapshot, but conflicts between writers go unnoticed.
	noConflicts = "no-conflicts"
	// Even and odd processes learn late of each other's commits.
	twoFeeds = "two-feeds"
)

// feedLag is the number of commits for which twoFeeds hides a commit.
const feedLag = 4

func init() {
	defects := []string{oldSnapshot, noConflicts, twoFeeds}
	start := func() machine { return (&database{versions: map[int][]version{}, left: map[int]int{}}).transact }
	for _, workload := range []string{"append", "list-append", "rw-register", "long-fork", "bank"} {
		services[workload] = service{start, defects}
	}
}

// A database keeps all versions of its keys. A register or an account is a list of one number.
type database struct {
	commits  int
	versions map[int][]version // by key, the oldest first
	left     map[int]int       // by process: commits after its last transaction
}

type version struct {
	commit, process int
	value           []int
}

// A transaction reads a snapshot, and keeps its writes to itself until it commits.
type transaction struct {
	db                *database
	process, snapshot int
	writes            map[int][]int
}

func (db *database) transact(r request) answer {
	t := transaction{db, r.Process, db.commits, map[int][]int{}}
	if left, ok := db.left[r.Process]; ok && !r.Final && (*defect == oldSnapshot || *defect == noConflicts) {
		t.snapshot = left
	}
	defer func() { db.left[r.Process] = db.commits }()
	var result any
	switch r.F {
	case "txn":
		result = t.steps(r.Value, r.Workload == "append" || r.Workload == "list-append")
	case "transfer":
		var v struct{ From, To, Amount int }
		check(json.Unmarshal(r.Value, &v))
		t.deposit(v.From, -v.Amount)
		t.deposit(v.To, v.Amount)
	case "read":
		result = t.balances(r.Value)
	default:
		return fail("unknown request")
	}
	if !t.commit() {
		return fail("conflict")
	}
	return ok(result)
}

// steps performs micro-operations on lists or registers, and returns them with their results.
func (t transaction) steps(text json.RawMessage, lists bool) (steps [][3]any) {
	check(json.Unmarshal(text, &steps))
	for i, s := range steps {
		key := int(s[1].(float64))
		switch value := t.get(key); {
		case s[0] == "append":
			t.writes[key] = append(slices.Clip(value), int(s[2].(float64)))
		case s[0] == "w":
			t.writes[key] = []int{int(s[2].(float64))}
		case lists:
			steps[i][2] = value
		case value != nil:
			steps[i][2] = value[0]
		}
	}
	return steps
}

func (t transaction) deposit(account, amount int) {
	if balance := t.get(account); balance != nil {
		amount += balance[0]
	}
	t.writes[account] = []int{amount}
}

func (t transaction) balances(text json.RawMessage) map[int]int {
	var accounts []int
	check(json.Unmarshal(text, &accounts))
	all := map[int]int{}
	for _, account := range accounts {
		if balance := t.get(account); balance != nil {
			all[account] = balance[0]
		}
	}
	return all
}

// get returns the value of a key as t sees it, or nil.
func (t transaction) get(key int) []int {
	if value, ok := t.writes[key]; ok {
		return value
	}
	for _, v := range slices.Backward(t.db.versions[key]) {
		hidden := *defect == twoFeeds && v.process%2 != t.process%2 && v.commit > t.snapshot-feedLag
		if v.commit <= t.snapshot && !hidden {
			return v.value
		}
	}
	return nil
}

// commit installs the writes of t, and reports whether it could.
func (t transaction) commit() bool {
	for key := range t.writes {
		if all := t.db.versions[key]; len(all) > 0 && all[len(all)-1].commit > t.snapshot && *defect != noConflicts {
			return false
		}
	}
	if len(t.writes) > 0 {
		t.db.commits++
	}
	for key, value := range t.writes {
		t.db.versions[key] = append(t.db.versions[key], version{t.db.commits, t.process, value})
	}
	return true
}
