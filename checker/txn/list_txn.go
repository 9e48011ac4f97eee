package txn

import (
	"slices"

	"github.com/torture-harness/torture/checker/internal/twice"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/histories/catchup"
)

// checkListTxn checks the micro-operations of one transaction on a list against each other.
func (k *keyScan) checkListTxn(run []int32) {
	if k.outcome(run[0]) == histories.Fail {
		return
	}
	appends := k.list.own[:0]
	for _, m := range run {
		if k.mops[m].is(isWrite) {
			appends = append(appends, m)
		}
	}
	k.list.own = appends
	k.checkAppendOrder(appends)
	if !k.about[k.mops[run[0]].txn].answered {
		return
	}
	last, done, since := int32(none), 0, 0 // the last read; appends so far, and before that read
	for _, m := range run {
		if k.mops[m].is(isWrite) {
			done++
			continue
		}
		k.linkListRead(m)
		if i := slices.IndexFunc(appends[done:], func(w int32) bool { return k.shows(m, w) }); i >= 0 {
			write := appends[done+i]
			k.found("future-read", func(p *proof) {
				p.sayf("%s read %s, which it appended only afterwards", p.op(m), p.value(write))
			}, m)
		} else {
			k.checkInternal(last, appends[since:done], m, len(appends) > 0)
		}
		last, since = m, done
	}
	if read := run[0]; len(appends) > 0 && k.mops[read].is(isVersioned) {
		k.checkUpdate(k.mops[read].pos, read, appends[0])
		k.checkCursor(k.oldestRead(run[:k.firstWrite(run)]), appends[0])
	}
}

// oldestRead returns the earliest of the reads that returned the shortest version. The first read
// must have a version. Without repeatable reads, a later read may return an older one.
func (k *keyScan) oldestRead(reads []int32) int32 {
	oldest := reads[0]
	for _, r := range reads[1:] {
		if k.mops[r].is(isVersioned) && k.mops[r].pos < k.mops[oldest].pos {
			oldest = r
		}
	}
	return oldest
}

// linkListRead finds the version that a read returned: its elements without those that its own
// transaction appended at the end.
func (k *keyScan) linkListRead(read int32) {
	r := &k.mops[read]
	elements, stray := k.elements(read)
	n := len(elements)
	for n > 0 && elements[n-1] >= 0 && k.mops[elements[n-1]].txn == r.txn {
		n--
	}
	switch {
	case !stray:
		if r.link = k.list.before[n]; n == len(elements) {
			r.next, r.flags = k.list.after[n], r.flags|isVersioned
		}
	case n > 0 && elements[n-1] >= 0:
		r.link = elements[n-1]
	}
	if w := r.link; w >= 0 && !k.mops[w].is(isLast) && k.mops[w].txn != r.txn && k.outcome(w) != histories.Fail {
		if last := k.lastWrite(k.mops[w].txn, r.key); !k.shows(read, last) {
			k.found("G1b", func(p *proof) {
				p.sayf("%s read %s, but not %s, which %s appended later in the same transaction", p.op(read), p.value(w), p.value(last), p.op(w))
			}, read, w)
		}
	}
}

// checkInternal checks that a read returns the transaction's last read, if there is one, and
// then its appends since. writes means that the transaction appends to the list at all.
func (k *keyScan) checkInternal(last int32, since []int32, read int32, writes bool) {
	elements, stray := k.elements(read)
	n := len(elements) - len(since)
	same := n >= 0 && slices.Equal(elements[n:], since)
	if same && last != none {
		known, strayed := k.elements(last)
		same = len(known) == n && (!stray && !strayed || slices.Equal(known, elements[:n]))
	}
	if same {
		return
	}
	since = slices.Clone(since)
	differing := k.differing(last, read)
	tell := func(p *proof) {
		switch {
		case last == none:
			p.sayf("%s read %s, which does not end with its own earlier appends %s", p.op(read), p.value(read), p.list(since))
		case len(since) == 0:
			p.sayf("%s read %s and then %s", p.op(last), p.value(last), p.value(read))
		default:
			p.sayf("%s read %s and appended %s, but then it read %s", p.op(last), p.value(last), p.list(since), p.value(read))
		}
		for _, i := range differing {
			p.element(i[0], int(i[1]))
		}
	}
	if k.found("internal", tell, read); !writes {
		k.found("non-repeatable-read", tell, read)
	}
}

// differing returns the places, a read and an index, that keep two reads different if most
// elements are left out: the first at which they differ, and the last element of another
// transaction. last may be none.
func (k *keyScan) differing(last, read int32) (places [][2]int32) {
	elements, _ := k.elements(read)
	for i, e := range slices.Backward(elements) {
		if e < 0 || k.mops[e].txn != k.mops[read].txn {
			places = append(places, [2]int32{read, int32(i)})
			break
		}
	}
	if last == none {
		return places
	}
	known, _ := k.elements(last)
	i := 0
	for i < len(known) && i < len(elements) && known[i] == elements[i] {
		i++
	}
	for _, r := range []int32{last, read} {
		if i < int(k.mops[r].pos) {
			places = append(places, [2]int32{r, int32(i)})
		}
	}
	return places
}

// checkAppendOrder checks that the list has a transaction's appends in their order.
func (k *keyScan) checkAppendOrder(appends []int32) {
	for i := 1; i < len(appends); i++ {
		a, b := appends[i-1], appends[i]
		if k.mops[a].pos <= k.mops[b].pos {
			continue
		}
		if k.mops[a].pos == unobserved {
			read := k.list.first[k.mops[b].pos]
			k.found("G1b", func(p *proof) {
				p.sayf("%s read %s, but not %s, which %s appended earlier in the same transaction", p.op(read), p.value(b), p.value(a), p.op(a))
			}, a, read)
			return
		}
		read := k.list.first[k.mops[a].pos]
		k.found("internal", func(p *proof) {
			p.sayf("%s appended %s and then %s, but %s read them in the opposite order", p.op(a), p.value(a), p.value(b), p.op(read))
		}, a, read)
		return
	}
}

// checkCursor reports another transaction's element between a read and the first append of
// the same transaction.
func (k *keyScan) checkCursor(read, write int32) {
	other := k.mops[read].next
	if other == none || k.mops[other].txn == k.mops[read].txn || k.mops[write].pos < k.mops[other].pos {
		return
	}
	k.found("G-cursor", func(p *proof) {
		p.sayf("%s read %s and appended %s, but %s appended %s in between, as %s shows",
			p.op(read), p.value(read), p.value(write), p.op(other), p.value(other), p.op(p.witness(other, write)))
	}, read, other)
}

// checkFinalReads reports successful appends that no read of the final phase shows, although
// one began after them. Reads that follow their transaction's own append do not count.
func (k *keyScan) checkFinalReads() {
	var finals []int32
	longest, shown := int32(0), map[int32]bool(nil)
	for _, r := range k.reads {
		if t := k.txnOf(r); !t.OK || !t.Timed || !catchup.AtRest(k.h, int(t.Begin)) {
			continue
		}
		run := k.mopsOf(k.mops[r].txn, k.mops[r].key)
		if w := k.firstWrite(run); w >= 0 && run[w] < r {
			continue
		}
		finals = append(finals, r)
		elements, stray := k.elements(r)
		if !stray {
			longest = max(longest, k.mops[r].pos)
			continue
		}
		if shown == nil {
			shown = map[int32]bool{}
		}
		for _, e := range elements {
			shown[e] = true
		}
	}
	if len(finals) == 0 {
		return
	}
	for _, w := range k.writes {
		t := k.txnOf(w)
		if !t.OK || !t.Timed || k.mops[w].pos <= longest || shown[w] {
			continue
		}
		i, _ := slices.BinarySearchFunc(finals, t.End+1, func(r, op int32) int { return int(k.txnOf(r).Begin - op) })
		if i < len(finals) {
			read := finals[i]
			k.found("lost-append", func(p *proof) {
				p.facts.Add(fact.Missing.Is(p.appended(w)))
				p.sayf("%s appended %s, but no later final read shows it, for example %s", p.op(w), p.value(w), p.op(read))
			}, w, read)
		}
	}
}

// checkAppliedTwice reports elements that the list itself has twice, not only a read of it.
func (k *keyScan) checkAppliedTwice() {
	var all []twice.Read
	var doubled []int32
	for _, w := range k.writes {
		if k.list.doubled[w] {
			doubled = append(doubled, w)
		}
	}
	readsAt := map[int][]int32{} // by the end of their transaction
	for _, r := range k.reads {
		t := k.txnOf(r)
		if !t.OK {
			continue
		}
		read := twice.Read{Begin: int(t.Begin), End: int(t.End)}
		elements, _ := k.elements(r)
		for _, e := range elements {
			if id, ok := slices.BinarySearch(doubled, e); ok {
				read.IDs = append(read.IDs, int32(id))
			}
		}
		all, readsAt[read.End] = append(all, read), append(readsAt[read.End], r)
	}
	for _, d := range twice.Elements(all, len(doubled)) {
		w, reads := doubled[d.ID], readsAt[d.By]
		if int(k.txnOf(w).Begin) > d.By {
			continue // G1c-realtime reports it
		}
		k.found("applied-twice", func(p *proof) {
			p.sayf("%s appended %s once, but %s read it twice", p.op(w), p.value(w), p.op(reads[0]))
			p.needs(reads...)
		}, w, reads[0])
	}
}
