package txn

import (
	"bytes"

	"github.com/torture-harness/torture/histories"
)

// analyseRegister links the reads of a register to their writes, and checks each transaction
// by itself.
func (k *keyScan) analyseRegister(all []int32) {
	for i := len(k.reads) - 1; i >= 0; i-- { // backwards, so that the chains of reads ascend
		k.linkRegisterRead(k.reads[i])
	}
	k.eachTxn(all, k.checkRegisterTxn)
}

func (k *keyScan) linkRegisterRead(read int32) {
	r := &k.mops[read]
	if bytes.Equal(k.values[read], null) {
		r.link, r.flags = initial, isVersioned
		return
	}
	write := k.index.find(k.values, k.values[read])
	if write == none {
		k.found("garbage-read", func(p *proof) { p.sayf("%s read %s, which nobody wrote", p.op(read), p.value(read)) }, read)
		return
	}
	r.link = write
	k.observe(write, read)
	switch w := &k.mops[write]; {
	case k.outcome(write) == histories.Fail:
		k.found("G1a", func(p *proof) {
			p.sayf("%s read %s, but its write failed (%s)", p.op(read), p.value(read), p.op(write))
		}, write, read)
	case w.txn == r.txn && write > read:
		k.found("future-read", func(p *proof) {
			p.sayf("%s read %s, which it wrote only afterwards", p.op(read), p.value(read))
		}, read)
	case w.txn == r.txn:
	case !w.is(isLast):
		k.found("G1b", func(p *proof) {
			p.sayf("%s read %s, which %s replaced by %s in the same transaction", p.op(read), p.value(read), p.op(write), p.value(p.lastWrite(w.txn, w.key)))
		}, write, read)
	default:
		r.flags, r.next, w.next = isVersioned, w.next, read
	}
}

// checkRegisterTxn checks that each read returns the transaction's last write of the register,
// or else its last read.
func (k *keyScan) checkRegisterTxn(run []int32) {
	if len(run) == 1 || !k.about[k.mops[run[0]].txn].answered {
		return
	}
	write := k.firstWrite(run)
	known := run[0]
	for _, read := range run[1:] {
		before := known
		wrote := k.mops[before].is(isWrite)
		if k.mops[read].is(isWrite) || !wrote {
			known = read
		}
		if k.mops[read].is(isWrite) || bytes.Equal(k.values[read], k.values[before]) {
			continue
		}
		verb, pattern := "read", nonRepeatableRead
		if wrote {
			verb, pattern = "wrote", notMyOwnWrite
			if w := k.mops[read].link; w >= 0 && k.mops[w].txn == k.mops[read].txn {
				pattern = notMyLastWrite
			}
		}
		tell := func(p *proof) {
			p.sayf("%s %s %s, and then read %s", p.op(before), verb, p.value(before), p.value(read))
		}
		k.found("internal", tell, read)
		k.found(pattern, tell, read)
		if write < 0 {
			k.found("non-repeatable-read", tell, read)
		}
	}
	if write > 0 && k.mops[run[0]].is(isVersioned) {
		k.checkUpdate(k.mops[run[0]].link, run[0], run[write])
	}
}
