package primary

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/histories/recordreader"
)

// replicaLog is the log of one node and the node's state, as its records show them.
type replicaLog struct {
	primary   bool
	ledSince  int                // the record by which it first became the primary; -1: it never did
	roles     []role             // the roles that it announced, in order
	current   uint64             // the term that it announced since its last crash; 0: none
	term      uint64             // the latest term in which it recorded a part of its log
	termBy    int                // the record that reported term
	down      bool               // it crashed and has not restarted
	unsynced  bool               // it crashed as the primary: its next records may show writes of that time
	otherRole bool               // neither primary nor replica: it may have no log
	last      uint64             // its last position
	durable   uint64             // the position up to which it last recorded the log to be on disk
	durableBy int                // the record that reported durable
	uncertain bool               // a power loss may have removed entries: the node's next record shows how many are left
	entries   number.Table[slot] // the log's content, by position
	held      number.Table[int]  // for each write, 1 + the record that last put it into the log; 0: none did
	removed   number.Table[int]  // for each write, 1 + the record that cut it from the log; 0: none did
	longest   uint64             // the last position that the log ever had
	found     uint64             // the log had entries up to here before the first one that the history has
	cutBy     int                // the last record that shortened the log
	final     *finalLog
}

// truncate removes the entries after position idx, and notes that record i removed their
// writes. A failover makes a node cut entries of earlier terms only. If the node is still in
// the term of one of them, truncate notes that none explains the cut.
func (p *check) truncate(i int, log *replicaLog, idx uint64) {
	term := log.roleAt(i).term
	for e := range log.entries.After(idx) {
		if e.by == 0 {
			continue
		}
		log.removed.Put(uint64(e.op), i+1)
		if r := p.terms.byOp.Get(uint64(e.op)); r != nil && term > 0 && r.term >= term {
			p.ownCuts[i] = true
		}
	}
	log.cut(i, idx)
}

// cut ends the log at position idx, as record i shows. Unlike truncate, it does not note
// writes as removed: a crash may have taken them.
func (log *replicaLog) cut(i int, idx uint64) {
	log.cutBy = i
	if idx < log.last {
		log.entries.Cut(idx)
		log.last = idx
	}
	log.durable, log.found = min(log.durable, idx), min(log.found, idx)
}

// recorded returns the last position at which the log has an entry. A held record does not
// count beyond it, unless the node records no entries at all.
func (log *replicaLog) recorded() uint64 {
	if log.longest == 0 {
		return log.durable
	}
	return max(log.last, log.found)
}

// slot is the content of one position of a log. The zero slot is an empty position.
type slot struct {
	op int32
	by int // 1 + the index of the record that put op there
}

// finalLog is a node's log at the end of the history.
type finalLog struct {
	by   int    // index of the final-log record
	from uint64 // position of the first of ops; entries before it are not recorded
	ops  []int32
	hash []byte // hash of the log, if it was recorded without ops
}

// appendRecord keeps the effects as text. The checker parses them itself, so that it does not rely
// on the nodes' idea of an effect.
type appendRecord struct {
	record.PrimaryAppend
	Does json.RawMessage `json:"does" want:"optional"`
}

// rtruncateRecord is a truncate record under its other name.
type rtruncateRecord record.PrimaryTruncate

func (rtruncateRecord) Name() string { return "rtruncate" }

// read processes the records by which nodes report changes of their logs. It judges each
// answer to a client by the records before it.
func (p *check) read(ctx context.Context) error {
	for i := range p.h.Len() {
		if i%4096 == 0 && ctx.Err() != nil {
			return ctx.Err()
		}
		if p.h.Process(i).Client() {
			p.onAnswer(i)
			continue
		}
		n := p.nodes.Of(p.h.Process(i))
		if n == number.NotNode {
			continue
		}
		for int(n) >= len(p.copies) {
			p.copies = append(p.copies, &replicaLog{ledSince: -1})
		}
		log := p.copies[n]
		switch p.h.F(i) {
		case histories.CrashRecord:
			log.down = true
			log.unsynced, log.current = log.unsynced || log.primary, 0
			if p.losesServed(i) {
				log.term = 0
			}
			log.uncertain = log.uncertain || p.losesServed(i)
		case histories.RestartRecord:
			log.down = false
		case "promote", histories.RoleRecord:
			if log.primary = p.promotes(i); log.primary {
				p.becomesPrimary(i, n, log, p.term(i))
			}
			log.roles = append(log.roles, role{i, log.primary, p.term(i)})
			p.backToTerm(i, n, log)
			log.otherRole = !slices.Contains([]string{"", "primary", "replica"}, p.role(i))
		}
		v, err := p.reader.Read(i)
		if err != nil {
			return err
		}
		switch v := v.(type) {
		case *appendRecord:
			err = p.onEntry(i, n, log, uint64(v.Idx), v.Op, v)
		case *record.PrimaryApply:
			err = p.onEntry(i, n, log, uint64(v.Idx), v.Op, nil)
		case *record.PrimaryTruncate:
			p.truncate(i, log, uint64(v.Idx))
		case *rtruncateRecord:
			p.truncate(i, log, uint64(v.Idx))
		case *record.PrimaryHeld:
			log.actsInTerm(i)
			p.onHeld(i, n, log, uint64(v.Idx))
		case *record.PrimaryFinalLog:
			err = p.onFinalLog(i, n, log, v)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// onEntry processes record i, an append or apply record: node n puts a write into its
// log. For an apply record, appended is nil.
func (p *check) onEntry(i int, n int32, log *replicaLog, idx uint64, name string, appended *appendRecord) error {
	log.actsInTerm(i)
	p.records++
	op, who, appends := p.ops.Of([]byte(name)), p.nodes.Names[n], appended != nil
	if log.uncertain {
		log.cut(i, idx-1)
		log.uncertain = false
	}
	if had := log.entries.Get(idx); had.by > 0 && had.op == op {
		p.Addf("applied-twice", []int{had.by - 1, i}, "op %d: %s put entry %s at log position %d again. It had done so in op %d", i, who, p.ops.Name(op), idx, had.by-1)
		return nil
	}
	if !appends {
		p.sequence(i, n, log, idx, op)
	} else if p.unannounced(appended.Term) {
		p.becomesPrimary(i, n, log, appended.Term)
		log.roles = append(log.roles, role{i, true, appended.Term})
	}
	if by := log.held.Get(uint64(op)); by > 0 {
		if was := recordreader.Again[record.PrimaryApply](p.reader, by-1).Idx; log.entries.Get(uint64(was)).by == by {
			p.Addf("applied-twice", []int{by - 1, i}, "op %d: %s put entry %s at log position %d. Its log has it at position %d already (op %d)", i, who, p.ops.Name(op), idx, was, by-1)
		}
	}
	known := p.orders.Get(idx)
	if had := log.entries.Get(idx); appends && had.by > 0 && had.op != op {
		p.Addf("durability-lost", []int{had.by - 1, i}, "op %d: %s put entry %s at log position %d. It had put entry %s there in op %d", i, who, p.ops.Name(op), idx, p.ops.Name(had.op), had.by-1)
	}
	switch {
	case appends && p.wroteAsPrimary(appended.Term, n, log):
		if !p.addToTerm(i, n, appended, op, log) {
			return records.Missing(p.h.At(i), `want does to be a list of ["w", key, value] and ["append", key, value]`)
		}
		p.reusedName(i, n, op)
		p.recorded = records.Further(p.recorded, i, idx)
		if before := log.entries.Get(idx - 1); before.by > 0 {
			p.follows.Put(uint64(op), before.op+1)
		}
		if !slices.Contains(known, op) {
			p.orders.Put(idx, append(known, op))
		}
		p.positions.Put(uint64(op), idx+1)
	case appends:
		p.Addf("replica-wrote", []int{i}, "op %d: %s appended entry %s at log position %d, but is not the primary", i, who, p.ops.Name(op), idx)
		if len(known) > 0 && !slices.Contains(known, op) {
			p.With(fact.IDs.Are(p.ops.Name(known[len(known)-1]))).
				Addf("divergence", []int{i}, "op %d: %s has entry %s at log position %d. The primary has entry %s there", i, who, p.ops.Name(op), idx, p.ops.Name(known[len(known)-1]))
		}
	case len(known) == 0:
		p.Addf("applied-unknown", []int{i}, "op %d: %s applied entry %s at log position %d. No primary had appended an entry there", i, who, p.ops.Name(op), idx)
	case !slices.Contains(known, op):
		p.With(fact.IDs.Are(p.ops.Name(known[len(known)-1]))).
			Addf("divergence", []int{i}, "op %d: %s applied entry %s at log position %d. The primary has entry %s there", i, who, p.ops.Name(op), idx, p.ops.Name(known[len(known)-1]))
	}
	if !appends {
		p.predecessor(i, n, log, idx, op)
	}
	if log.longest == 0 {
		log.found = log.durable
	}
	log.entries.Put(idx, slot{op, i + 1})
	log.held.Put(uint64(op), i+1)
	log.removed.Put(uint64(op), 0)
	log.last, log.longest = max(log.last, idx), max(log.longest, idx)
	if !appends && p.primary != number.NotNode {
		p.lags = append(p.lags, int64(max(idx, p.copies[p.primary].last)-idx))
	}
	return nil
}

// predecessor reports replica n if it applied a write after another one than the primary
// did. Its log is then a prefix of no primary's log, though each entry is one's. By record
// i, it applied the write with number op at log position idx.
func (p *check) predecessor(i int, n int32, log *replicaLog, idx uint64, op int32) {
	had, want := log.entries.Get(idx-1), p.follows.Get(uint64(op))
	if had.by > 0 && want > 0 && had.op != want-1 && p.positions.Get(uint64(op)) == idx+1 {
		fork := fact.Entries{Replica: p.ops.Name(had.op), Primary: p.ops.Name(want - 1)}
		p.With(fact.IDs.Are(fork.Primary)).With(fact.Fork.Is(fork)).
			Addf("divergence", []int{had.by - 1, i}, "op %d: %s applied entry %s at log position %d. The previous entry in its log is %s, but in the primary's log it is %s",
				i, p.nodes.Names[n], p.ops.Name(op), idx, fork.Replica, fork.Primary)
	}
}

// sequence reports replica n if it skips log positions, or applies them out of order. By
// record i, it applied the write with number op at log position idx.
func (p *check) sequence(i int, n int32, log *replicaLog, idx uint64, op int32) {
	who, name := p.nodes.Names[n], p.ops.Name(op)
	before := log.entries.Get(log.last).by - 1 // the record of the last entry, or -1
	switch {
	case idx == log.last+1:
	case idx > log.last && before < 0:
		if idx > 1 {
			p.Addf("replica-gap", []int{i}, "op %d: %s applied entry %s at log position %d, but no entry before it", i, who, name, idx)
		}
	case idx > log.last:
		p.Addf("replica-gap", []int{before, i}, "op %d: %s applied entry %s at log position %d directly after position %d (op %d)", i, who, name, idx, log.last, before)
	case before < 0:
		p.Addf("replica-reorder", []int{i}, "op %d: %s applied entry %s at log position %d. It had already applied position %d", i, who, name, idx, log.last)
	default:
		p.Addf("replica-reorder", []int{before, i}, "op %d: %s applied entry %s at log position %d. It had already applied position %d (op %d)", i, who, name, idx, log.last, before)
	}
}

// onFinalLog processes record i, by which a node lists its log at the end.
func (p *check) onFinalLog(i int, n int32, log *replicaLog, v *record.PrimaryFinalLog) error {
	f := &finalLog{by: i, from: uint64(max(1, v.From))}
	for _, op := range v.Ops {
		f.ops = append(f.ops, p.ops.Of([]byte(op)))
	}
	if v.Ops == nil {
		if f.hash = []byte(v.Hash); !p.reader.Has("hash") || v.Hash == `""` {
			return records.Missing(p.h.At(i), "want an object with ops, a list, or hash")
		}
	}
	if v.Ops != nil && f.from+uint64(len(f.ops)) <= log.durable && !log.uncertain {
		p.With(fact.AtEnd.Holds()).
			Addf("durability-lost", []int{log.durableBy, i}, "op %d: the final log of %s ends at position %d. In op %[5]d, the node had it on disk up to position %[4]d",
				i, p.nodes.Names[n], f.from+uint64(len(f.ops))-1, log.durable, log.durableBy)
	}
	log.final = f
	return nil
}
