package synth

// replicas is the number of replicas of a causal database.
const replicas = 3

// A database is a multi-version store of lists or registers. The versions of a key are in
// the order of their commits at every level.
//
// A list reveals all its earlier versions, and all reads of it must be prefixes of one
// order. Two rules ensure this at weak levels. A view that has a commit has all earlier
// commits to the same lists. A transaction that has read its own append aborts if another
// append gets ahead of it.
type database struct {
	*driver
	level
	lists bool

	active  []*record // keys that new transactions use; nil until the first use
	created int       // number of keys so far
	commits int
	pasts   [window]view // for each recent commit, the least view that has it
	replica [replicas]view
}

// A record is the state of one key.
type record struct {
	id       int
	issued   int    // last value that a client chose for a write; values count from 1
	text     []byte // elements of a list, with commas
	versions []version
	locked   bool
}

// A version is a committed state of a key.
type version struct {
	commit int
	value  int // value of a register, or length of a list's text; 0 in the initial state
}

// A mop is a micro-operation.
type mop struct {
	*record
	write int  // the value to write; 0 for a read
	saw   view // the view of a read
}

// A transaction is the state of a call of a database.
type transaction struct {
	db       *database
	session  *session
	mops     []mop
	done     int // number of executed mops
	started  bool
	replica  int
	snapshot view
}

func newDatabase(d *driver, lists bool) *database {
	l, _ := levelOf(d.Model)
	return &database{driver: d, level: l, lists: lists, active: make([]*record, d.Keys)}
}

func (db *database) newRecord() *record {
	db.created++
	return &record{id: db.created - 1}
}

func (db *database) next(cl *client) *call {
	t := &transaction{db: db, session: cl.session, mops: make([]mop, 1+db.rand.IntN(db.Mops))}
	arg := make([]byte, 0, 24*len(t.mops))
	for i := range t.mops {
		slot := &db.active[db.rand.IntN(len(db.active))]
		if *slot == nil {
			*slot = db.newRecord()
		}
		m := &t.mops[i]
		m.record = *slot
		if db.rand.IntN(2) == 0 {
			arg = append(openMop(arg, "r", m.id), "null]"...)
			continue
		}
		m.issued++
		m.write = m.issued
		arg = db.appendWrite(arg, m.id, m.write)
		if m.issued == db.WritesPerKey {
			*slot = nil
		}
	}
	return &call{f: "txn", arg: append(arg, ']'), step: t.step}
}

// openMop appends a micro-operation up to its value to the text of a transaction.
func openMop(txn []byte, kind string, key int) []byte {
	if len(txn) == 0 {
		txn = append(txn, '[')
	} else {
		txn = append(txn, ',')
	}
	txn = append(append(append(txn, `["`...), kind...), `",`...)
	return append(appendInt(txn, key), ',')
}

func (db *database) appendWrite(txn []byte, key, value int) []byte {
	kind := "w"
	if db.lists {
		kind = "append"
	}
	return append(appendInt(openMop(txn, kind, key), value), ']')
}

// step begins the transaction, executes one micro-operation, or commits.
func (t *transaction) step(c *call) bool {
	switch {
	case t.db.reads == serial:
		for range t.mops {
			t.execute(c)
		}
	case !t.started:
		t.started = t.begin()
		return false
	case t.done < len(t.mops):
		t.execute(c)
		return false
	case t.db.reads == dirty:
		t.lock(false)
	case t.conflicts():
		c.refusal = "conflict"
	default:
		t.commit()
	}
	c.result = append(c.result, ']')
	return true
}

// begin takes the snapshot or the locks. It reports false if the transaction must wait.
func (t *transaction) begin() bool {
	db := t.db
	switch db.reads {
	case dirty:
		// All locks are taken at once, so no deadlock forces a rollback of visible writes.
		for _, m := range t.mops {
			if m.write != 0 && m.locked {
				return false
			}
		}
		t.lock(true)
	case anySubset:
		t.snapshot = db.receive(view{}, 3)
	case replicated:
		if t.replica = int(t.session.process) % replicas; !db.session {
			t.replica = db.rand.IntN(replicas)
		}
		t.snapshot = db.receive(db.replica[t.replica], 64)
		db.replica[t.replica] = t.snapshot
	case stale:
		if t.snapshot = db.prefix(); db.session {
			t.snapshot.n = max(t.snapshot.n, t.session.seen)
		}
	case latest:
		t.snapshot = view{n: db.commits}
	}
	return true
}

func (t *transaction) lock(locked bool) {
	for _, m := range t.mops {
		if m.write != 0 {
			m.locked = locked
		}
	}
}

// prefix returns all commits but a random number of the latest.
func (db *database) prefix() view {
	return view{n: max(0, db.commits-db.rand.IntN(16))}
}

// receive returns v with further commits and their dependencies. Each missing commit
// arrives with a chance of one in odds.
func (db *database) receive(v view, odds int) view {
	v = v.upTo(db.commits)
	for commit := max(0, db.commits-window); commit < db.commits; commit++ {
		if !v.has(commit) && db.rand.IntN(odds) == 0 {
			v = v.union(db.pasts[commit%window])
		}
	}
	return v
}

// execute executes the next micro-operation, and appends it to the result.
func (t *transaction) execute(c *call) {
	db, m := t.db, &t.mops[t.done]
	inPlace := db.reads == serial || db.reads == dirty
	var own []mop // may have buffered writes
	if !inPlace {
		own = t.mops[:t.done]
	}
	t.done++
	if m.write != 0 {
		if inPlace {
			m.versions = m.versions[:0]
			db.install(m.record, m.write, 0)
		}
		c.result = db.appendWrite(c.result, m.id, m.write)
		return
	}
	switch {
	case inPlace:
		m.saw = view{n: 1}
	case db.reads == perRead:
		m.saw = db.prefix()
	default:
		m.saw = t.snapshot
	}
	c.result = append(db.appendRead(openMop(c.result, "r", m.id), m, own), ']')
}

// appendRead appends the value that m reads: the last version in its view, changed by the
// writes among own.
func (db *database) appendRead(dst []byte, m *mop, own []mop) []byte {
	value := 0
	for i := len(m.versions) - 1; i >= 0 && value == 0; i-- {
		if m.saw.has(m.versions[i].commit) {
			value = m.versions[i].value
		}
	}
	var appended []byte
	for _, w := range own {
		switch {
		case w.record != m.record || w.write == 0:
		case db.lists:
			appended = appendInt(append(appended, ','), w.write)
		default:
			value = w.write
		}
	}
	switch {
	case value == 0 && appended == nil:
		return append(dst, "null"...)
	case !db.lists:
		return appendInt(dst, value)
	case value == 0:
		appended = appended[1:]
	}
	return append(append(append(append(dst, '['), m.text[:value]...), appended...), ']')
}

func (db *database) install(r *record, value, commit int) {
	if db.lists {
		r.text = appendElement(r.text, value)
		value = len(r.text)
	}
	r.versions = append(r.versions, version{commit, value})
}

// changed reports whether the key has a version that v lacks.
func (r *record) changed(v view) bool {
	return len(r.versions) > 0 && !v.has(r.versions[len(r.versions)-1].commit)
}

// writes reports whether one of mops writes r, or any key if r is nil.
func writes(mops []mop, r *record) bool {
	for _, m := range mops {
		if m.write != 0 && (r == nil || m.record == r) {
			return true
		}
	}
	return false
}

// conflicts reports whether the transaction must abort.
func (t *transaction) conflicts() bool {
	db := t.db
	for i, m := range t.mops {
		if m.write != 0 {
			if db.validation == writtenKeys && m.changed(t.snapshot) {
				return true
			}
		} else if m.changed(m.saw) && (db.validation == readKeys && writes(t.mops, nil) || db.lists && writes(t.mops[:i], m.record)) {
			return true
		}
	}
	return false
}

func (t *transaction) commit() {
	db := t.db
	if !writes(t.mops, nil) {
		t.session.seen = t.snapshot.n
		return
	}
	commit := db.commits
	past := view{commit + 1, ^uint64(1)}
	if db.reads == replicated {
		past = past.union(t.snapshot)
	}
	for _, m := range t.mops {
		if m.write == 0 {
			continue
		}
		if n := len(m.versions); n > 0 && db.lists {
			if last := m.versions[n-1].commit; last != commit && commit-last < window {
				past = past.union(db.pasts[last%window])
			}
		}
		db.install(m.record, m.write, commit)
	}
	db.pasts[commit%window] = past
	db.replica[t.replica] = db.replica[t.replica].union(past)
	db.commits++
	t.session.seen = db.commits
}
