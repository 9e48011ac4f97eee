package partition

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"slices"

	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// finalKeys are all keys of a shard at the end of the history.
type finalKeys struct {
	ownership // from is the index of the final-keys record
	keys      []int32
}

// onFinalKeys processes record i, by which a node lists all keys of a shard at the end.
// The list replaces an earlier one of the same node and shard.
func (p *check) onFinalKeys(i int, r ownerID, keys []json.RawMessage) {
	d := finalKeys{ownership: p.newOwnership(i, r)}
	for _, key := range keys {
		d.keys = append(d.keys, p.keys.of([]byte(jsontext.Text(key))))
	}
	p.finals = slices.DeleteFunc(p.finals, func(o finalKeys) bool { return o.node == r.node && o.shard == r.shard })
	p.finals = append(p.finals, d)
}

// dropFinalKeys drops the lists of final keys of all shards that overlap c, an ownership
// that begins or ends. Keys that move to another shard afterwards would otherwise count
// as duplicated.
func (p *check) dropFinalKeys(c ownership) {
	p.finals = slices.DeleteFunc(p.finals, func(d finalKeys) bool { return d.overlaps(c) })
}

// checkScans compares the keys that clients inserted and deleted with the results of
// scans. It also compares them with the keys that nodes listed at the end.
func (p *check) checkScans(ctx context.Context) error {
	var scans []histories.Span
	for c := range p.h.Spans() {
		key, deleted := p.h.Value(c.Begin), false
		switch p.h.F(c.Begin) {
		case "insert":
		case "delete":
			deleted = true
		case "write", "cas":
			key = p.h.Key(c.Begin)
		case "scan":
			if c.Outcome == histories.OK {
				scans = append(scans, c)
			}
			continue
		default:
			continue
		}
		if c.Outcome != histories.Fail && !jsontext.Null(key) {
			p.keys.change(p.keys.of(key), deleted, c)
		}
	}
	p.scans = len(scans)
	p.Stats["scans"], p.Stats["keys"] = len(scans), len(p.keys.lives)
	if len(scans) == 0 && len(p.finals) == 0 {
		p.Skipped("lost, revived and duplicated keys: there are no scans or final keys")
		return nil
	}
	p.Looked("lost, revived and duplicated keys")
	p.keys.sort()
	slices.SortFunc(scans, func(a, b histories.Span) int { return cmp.Compare(a.End, b.End) })
	for _, c := range scans {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err := p.checkScan(c); err != nil {
			return err
		}
	}
	p.checkFinalKeys()
	return nil
}

// checkScan judges the keys that scan c returned.
func (p *check) checkScan(c histories.Span) error {
	bound, n := jsontext.Parts(jsontext.Field(p.h.Value(c.Begin), "range"))
	if n != 2 {
		return fmt.Errorf("op %d (scan): value %.80s: want an object with range, [from, to]", c.Begin, p.h.Value(c.Begin))
	}
	p.shown = p.shown[:0]
	if !jsontext.Elements(jsontext.Field(p.h.Value(c.End), "keys"), func(e []byte) { p.shown = append(p.shown, p.keys.of(e)) }) {
		return fmt.Errorf("op %d (scan): value %.80s: want an object with keys, a list", c.End, p.h.Value(c.End))
	}
	lost, revived := "scan-missing", "scan-unexpected"
	if p.h.Final(c.End) {
		lost, revived = "lost-key", "revived-key"
	}
	r := rangeOf(bound[0], bound[1])
	p.marks.Empty(len(p.keys.lives))
	for _, k := range p.shown {
		if p.marks.Has(k) {
			p.Addf("scan-duplicate", []int{c.End}, "op %d: the scan returned key %s more than once", c.End, p.keys.Name(k))
			continue
		}
		p.marks.Set(k)
		if !r.has(p.keys.names[k]) {
			p.Addf("scan-out-of-range", []int{c.End}, "op %d: the scan returned key %s, which is not in [%s, %s)", c.End, p.keys.Name(k), bound[0], bound[1])
			continue
		}
		if !p.unexpected(k, c.Begin, c.End, revived, "the scan") {
			p.keys.lives[k].seen(c)
		}
	}
	for i := 1; p.Ordered && i < len(p.shown); i++ {
		if before, k := p.shown[i-1], p.shown[i]; p.keys.names[before].compare(p.keys.names[k]) > 0 {
			p.Addf("scan-unordered", []int{c.End}, "op %d: the scan returned key %s after key %s", c.End, p.keys.Name(k), p.keys.Name(before))
			break
		}
	}
	for _, k := range p.keys.within(r) {
		if l := &p.keys.lives[k]; !p.marks.Has(k) && l.alwaysThere(c.Begin, c.End) {
			since := l.since(c.End)
			p.Addf(lost, []int{since, c.End}, "op %d: the scan lacks key %s, which existed since op %d", c.End, p.keys.Name(k), since)
			if p.h.Final(c.End) {
				p.lostByMove(k, l.inserted.lastBefore(c.Begin).End, c.End)
			}
		}
	}
	p.notAtomic(c, r)
	return nil
}

// notAtomic reports scan c if its keys never existed together. For example, it has key 2 but
// lacks key 1, which existed before the insertion of 2 began.
func (p *check) notAtomic(c histories.Span, r keyRange) {
	var lacks, has int32
	since, later := histories.Never, -1
	for _, k := range p.keys.within(r) {
		if op := p.keys.lives[k].since(c.End); !p.marks.Has(k) && c.Begin <= op && op < since {
			lacks, since = k, op
		}
	}
	for _, k := range p.shown {
		if op := p.keys.lives[k].first(); later < op && op < c.End {
			has, later = k, op
		}
	}
	if since < later {
		p.Addf("scan-not-atomic", []int{since, later, c.End}, "op %d: the scan lacks key %s, which existed since op %d. It has key %s, whose insertion began later, in op %d",
			c.End, p.keys.Name(lacks), since, p.keys.Name(has), later)
	}
}

// unexpected reports key k if a scan or a shard had it between ops begin and end,
// although it cannot have existed then. The parameter found names the scan or shard in
// the message. The parameter revived is the kind of anomaly for a key that had been
// deleted. The result is true if k was reported.
func (p *check) unexpected(k int32, begin, end int, revived, found string) bool {
	l := &p.keys.lives[k]
	if l.maybeThere(begin, end) {
		return false
	}
	if p.h.F(end) == "final-keys" {
		p.With(fact.AtEnd.Holds())
	}
	switch {
	case l.inserted.lastUntil(end) == never:
		p.Addf("scan-unexpected", []int{end}, "op %d: %s has key %s, which no client had inserted", end, found, p.keys.Name(k))
	default:
		deleted := l.deleted.lastBefore(begin).End
		p.Addf(revived, []int{deleted, end}, "op %d: %s has key %s, which was deleted in op %d", end, found, p.keys.Name(k), deleted)
		if revived == "revived-key" {
			p.lostByMove(k, deleted, end)
		}
	}
	return true
}

// checkFinalKeys judges the keys that nodes listed for each shard at the end. Each key
// must be in one shard only. If there is a list for every shard, no key may be missing.
func (p *check) checkFinalKeys() {
	if len(p.finals) == 0 {
		return
	}
	first := map[int32]int{} // the op by which a key was in a shard
	for _, d := range p.finals {
		for _, k := range d.keys {
			if op, twice := first[k]; twice {
				p.Addf("duplicated-key", records.Compact([]int{op, d.from}), "op %d: the final keys of shard %s have key %s, which is in a shard already (op %d)", d.from, p.shards.Name(d.shard), p.keys.Name(k), op)
				continue
			}
			first[k] = d.from
			p.unexpected(k, d.from, d.from, "revived-key", "at the end, shard "+p.shards.Name(d.shard))
		}
	}
	if missing := p.missingFinalKeys(); missing != "" {
		p.Skipped("keys that no shard has at the end: " + missing)
		return
	}
	from, to := p.finals[0].from, p.finals[len(p.finals)-1].from
	for k := range p.keys.lives {
		l := &p.keys.lives[k]
		if _, there := first[int32(k)]; !there && l.alwaysThere(from, to) {
			since := l.inserted.lastBefore(from).End
			p.With(fact.AtEnd.Holds()).
				Addf("lost-key", []int{since, to}, "op %d: no shard has key %s at the end. It existed since op %d", to, p.keys.Name(int32(k)), since)
			p.lostByMove(int32(k), since, to)
		}
	}
}

// missingFinalKeys returns the reason if nodes did not list the keys of all shards at the
// end. Either no shard map was recorded, or the owner of a shard in the latest map gave
// no list. It returns "" if the lists are complete.
func (p *check) missingFinalKeys() string {
	m := p.latest()
	if m == nil {
		return "no node recorded a map"
	}
	recorded := map[ownerID]bool{}
	for _, d := range p.finals {
		recorded[d.ownerID] = true
	}
	for shard := range p.shards.Texts {
		owner, ok := m.owner[int32(shard)]
		if !ok {
			continue
		}
		whole := ownership{ownerID: ownerID{shard: int32(shard)}, extent: m.extent[int32(shard)]}
		p.regions(whole, func(at region) bool {
			all := p.newest[at]
			if ok = len(all) > 0; ok {
				c := p.ownerships[all[len(all)-1]]
				ok = c.node == owner && c.to == math.MaxInt && recorded[c.ownerID]
			}
			return ok
		})
		if !ok {
			return fmt.Sprintf("%s did not record the final keys of shard %s", p.nodes.Names[owner], p.shards.Name(int32(shard)))
		}
	}
	return ""
}
