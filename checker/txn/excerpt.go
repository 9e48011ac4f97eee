package txn

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"slices"

	"github.com/torture-harness/torture/histories"
)

// excerpt returns a history with only the micro-operations of the proof, and those without
// which it would have other anomalies. Lists have only the elements that are appended there.
func (p *proof) excerpt() []histories.Op {
	kept := p.complete()
	mops := map[int32][]int32{} // by the last op of their call
	for _, op := range p.ops {
		mops[int32(op)] = nil
	}
	for _, m := range slices.Sorted(maps.Keys(kept)) {
		mops[p.txnOf(m).End] = append(mops[p.txnOf(m).End], m)
	}
	var ops []histories.Op
	for _, end := range slices.Sorted(maps.Keys(mops)) {
		slices.SortFunc(mops[end], func(a, b int32) int { return cmp.Compare(p.mops[a].at, p.mops[b].at) })
		for _, i := range []int{p.h.Pair(int(end)), int(end)} {
			if i >= 0 {
				ops = append(ops, p.cut(i, mops[end]))
			}
		}
	}
	slices.SortFunc(ops, func(a, b histories.Op) int { return cmp.Compare(a.Index, b.Index) })
	return ops
}

// complete returns the micro-operations of the excerpt. Each value read has its write there,
// and each transaction of unknown outcome a read which shows that it committed.
func (p *proof) complete() map[int32]bool {
	if p.texts == nil {
		p.texts = map[text]bool{}
	}
	todo := slices.Clone(p.used)
	if len(p.texts) > 0 {
		todo = append(todo, p.appendsOf(p.texts)...)
	}
	for _, e := range p.cycle { // a transaction without micro-operations would be ignored
		if !slices.ContainsFunc(todo, func(m int32) bool { return p.mops[m].txn == e.From }) {
			todo = append(todo, p.about[e.From].first)
		}
	}
	kept := map[int32]bool{}
	for i := 0; i < len(todo); i++ {
		m := todo[i]
		if kept[m] {
			continue
		}
		kept[m] = true
		switch r := &p.mops[m]; {
		case p.lists && r.is(isWrite):
			parsed := p.parsed(m)
			p.texts[text{r.key, string(valueOf(&parsed))}] = true
		case !p.lists && !r.is(isWrite) && r.link >= 0:
			todo = append(todo, r.link)
		}
		if t := p.txnOf(m); t.Committed && !t.OK {
			todo = append(todo, p.observation(p.mops[m].txn, todo)...)
		}
	}
	return kept
}

// appendsOf returns the appends of some elements.
func (p *proof) appendsOf(elements map[text]bool) (appends []int32) {
	keys := map[int32]bool{}
	for e := range elements {
		keys[e.key] = true
	}
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		for _, m := range p.onKey(key) {
			if !p.mops[m].is(isWrite) || p.mops[m].link == none {
				continue
			}
			if parsed := p.parsed(m); elements[text{key, string(valueOf(&parsed))}] {
				appends = append(appends, m)
			}
		}
	}
	return appends
}

// observation returns a write of a transaction and a read that shows it, or nothing if the
// micro-operations known have such a pair.
func (t *table) observation(txn int32, known []int32) []int32 {
	best := int32(none)
	for w, end := t.span(txn); w < end; w++ {
		write := &t.mops[w]
		if !write.is(isWrite) || write.link == none {
			continue
		}
		if slices.Contains(known, w) && slices.ContainsFunc(known, func(m int32) bool {
			r := &t.mops[m]
			return t.txnOf(m).OK && !r.is(isWrite) && (r.link == w || r.is(isOrdered) && r.key == write.key && r.pos >= write.pos)
		}) {
			return nil
		}
		if best == none || t.compareReads(write.link, t.mops[best].link) < 0 {
			best = w
		}
	}
	return []int32{best, t.mops[best].link}
}

// cut returns op i with only some of its micro-operations.
func (p *proof) cut(i int, mops []int32) histories.Op {
	op := p.h.At(i)
	var values [][]byte
	for _, m := range mops {
		parsed := p.parsed(m)
		name, value := [...]string{histories.ReadMop: `"r"`, histories.WriteMop: `"w"`, histories.AppendMop: `"append"`}[parsed.Kind], valueOf(&parsed)
		switch {
		case parsed.Kind != histories.ReadMop:
		case op.Type == histories.Invoke:
			value = null
		case p.lists:
			var elements [][]byte
			added, _ := p.afterInitial(p.mops[m].key, parsed.Value)
			eachElement(parsed.Value, func(element []byte, end int) {
				if isInitial := end <= len(parsed.Value)-len(added); isInitial || p.texts[text{p.mops[m].key, string(element)}] {
					elements = append(elements, element)
				}
			})
			value = array(elements...)
		}
		values = append(values, array([]byte(name), parsed.Key, value))
	}
	op.Value = array(values...)
	var versions []json.RawMessage
	if json.Unmarshal(op.Ext[versionField], &versions) == nil && versions != nil { // one for each micro-operation
		values = nil
		for _, m := range mops {
			if at := int(p.mops[m].at); at < len(versions) {
				values = append(values, versions[at])
			}
		}
		op.Ext[versionField] = array(values...)
	}
	return op
}

func array(elements ...[]byte) []byte {
	return slices.Concat([]byte("["), bytes.Join(elements, []byte(",")), []byte("]"))
}
