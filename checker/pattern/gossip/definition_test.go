package gossip

import (
	"fmt"
	"slices"

	"github.com/torture-harness/torture/histories"
	_ "github.com/torture-harness/torture/internal/testaid/testgc"
)

// This file defines the anomalies of the checker gossip a second time, as simply as possible
// and without regard to speed. TestAgreesWithDefinition compares the two. The history is parsed
// in history_test.go.

// definition returns the kinds of anomaly in a history.
func definition(o Options, h histories.History) map[string]bool {
	p := readPlain(o, h)
	same := map[string]string{}
	for i, v := range p.views {
		p.value(v)
		bare := v.read && v.Live == nil
		before := []*plainView{v}
		for _, w := range p.views[:i] {
			if !v.read && w.who == v.who && w.Key == v.Key {
				before = append(before, w)
			}
		}
		if v.read {
			before = append(before, p.session(v)...)
		}
		known := p.of(v.Key, v)
		for _, u := range p.of(v.Key, before[1:]...) {
			if !v.read && !slices.Contains(known, u) && !p.collected(v, *u.Dot) {
				p.is["non-monotonic-visibility"] = true
			}
		}
		p.replaced(v, p.of(v.Key, before...))
		p.revived(v, before[1:])
		if !v.hasContext || bare {
			continue
		}
		names, vague := p.incomplete(v)
		if !vague {
			p.complete(v)
		}
		if !names {
			what := v.Key
			for _, u := range known {
				what += fmt.Sprint(*u.Dot)
			}
			if was, is := same[what]; is && was != p.shown(v) {
				p.is["strong-convergence"] = true
			}
			same[what] = p.shown(v)
		}
	}
	p.withoutDots()
	p.coordinators()
	p.stale()
	p.repeated()
	p.requestNames()
	p.acceptedTwice()
	p.follows()
	p.end()
	p.delivery()
	return p.is
}

// revived reports versions that are back, after a tombstone named them and a state no longer
// had them.
func (p *plainGossip) revived(v *plainView, before []*plainView) {
	for _, d := range v.Live {
		for _, n := range p.tombstones {
			if v.read || n.who != v.who || n.Key != v.Key || n.op > v.op || !slices.Contains(n.Dots, d) || p.collected(v, d) ||
				slices.ContainsFunc(p.updates, func(u *plainUpdate) bool { return *u.Dot == d && u.deletes() }) {
				continue
			}
			at := slices.IndexFunc(before, func(w *plainView) bool { return w.op > n.op }) // the first state after it
			if at > 0 && slices.Contains(before[at-1].Live, d) && slices.ContainsFunc(before[at:], func(w *plainView) bool { return !slices.Contains(w.Live, d) }) {
				p.is["resurrected-delete"] = true
			}
		}
	}
}

// value reports reads that did not return the values of their dots, or values that nobody had
// written.
func (p *plainGossip) value(v *plainView) {
	if !v.read {
		return
	}
	var want []string
	certain := v.Live != nil
	for _, d := range v.Live {
		i := slices.IndexFunc(p.updates, func(u *plainUpdate) bool { return *u.Dot == d })
		if i < 0 || p.updates[i].dotReused {
			certain = false
		} else if u := p.updates[i]; !u.deletes() {
			want = append(want, string(u.Value))
		}
	}
	slices.Sort(want)
	if certain {
		p.is["wrong-value"] = p.is["wrong-value"] || !slices.Equal(slices.Compact(want), v.values)
		if !slices.ContainsFunc(p.calls, func(u *plainUpdate) bool { return !u.deletes() }) {
			return
		}
	}
	for _, value := range v.values {
		if !slices.ContainsFunc(p.calls, func(u *plainUpdate) bool { return u.Key == v.Key && string(u.Value) == value && u.begin < v.op }) {
			p.is["wrong-value"] = true
		}
	}
}

// session returns what the replica of read v had shown before, and reports updates among that
// which v has forgotten.
func (p *plainGossip) session(v *plainView) (before []*plainView) {
	own := &plainView{who: v.who, Key: v.Key}
	for _, u := range p.updates {
		if u.Key == v.Key && u.Dot.who == v.who && u.at == v.who && u.acked >= 0 && u.acked < v.begin && !u.dotReused {
			own.vector[v.who] = max(own.vector[v.who], u.Dot.n)
		}
	}
	for _, r := range p.views {
		if r.read && r.hasContext && r.who == v.who && r.Key == v.Key && r.life == v.life && v.life >= 0 && r.op < v.begin {
			before = append(before, r)
		}
	}
	forgets := func(views ...*plainView) bool {
		return v.hasContext && slices.ContainsFunc(p.of(v.Key, views...), func(u *plainUpdate) bool { return !v.knows(*u.Dot) && !p.collected(v, *u.Dot) })
	}
	p.is["read-your-writes"] = p.is["read-your-writes"] || forgets(own)
	p.is["monotonic-reads"] = p.is["monotonic-reads"] || forgets(before...)
	var recorded []*plainView
	for _, w := range p.views {
		if !w.read && w.who == v.who && w.Key == v.Key && w.op < v.begin {
			recorded = append(recorded, w)
		}
	}
	p.is["non-monotonic-visibility"] = p.is["non-monotonic-visibility"] || forgets(recorded...)
	return append(before, own)
}

// withoutDots reports values that came back after they had been deleted, for reads without
// dots.
func (p *plainGossip) withoutDots() {
	for _, r := range p.views {
		if !r.read || r.Live != nil {
			continue
		}
		for _, value := range r.values {
			var writes []*plainUpdate
			certain := !slices.ContainsFunc(p.updates, func(u *plainUpdate) bool { return u.Key == r.Key && u.by >= p.from })
			for _, u := range p.calls {
				if u.Key == r.Key {
					certain = certain && u.acked >= 0 && u.acked < p.from
					if string(u.Value) == value {
						writes = append(writes, u)
					}
				}
			}
			if len(writes) != 1 {
				continue
			}
			w := writes[0]
			for _, e := range p.views { // empty reads
				if !e.read || e.Live != nil || len(e.values) > 0 || e.Key != r.Key || e.op > r.begin {
					continue
				}
				if w.acked >= 0 && w.at == e.who && w.acked < e.begin && certain && r.final {
					p.is["resurrected-delete"] = true
				}
				if e.who != r.who || e.life != r.life || r.life < 0 {
					continue
				}
				if life, _ := slices.BinarySearch(p.forgets[r.who], w.begin); w.acked >= 0 && w.at == r.who && w.acked < e.begin && life == r.life {
					p.is["resurrected-delete"] = true
				}
				for _, b := range p.views {
					if b.read && b.Key == r.Key && b.who == r.who && b.life == r.life && b.op < e.begin && slices.Contains(b.values, value) {
						p.is["resurrected-delete"] = true
					}
				}
			}
		}
	}
}

// coordinators reports versions that the coordinator c replaced without having read or written
// them.
func (p *plainGossip) coordinators() {
	const c = 3
	for _, w := range p.calls {
		for _, u := range p.updates {
			if p.lww || w.coordinator != c || w.acked < 0 || w.Dot == nil || u.Key != w.Key || u.acked < 0 || u.dotReused {
				continue
			}
			i := slices.IndexFunc(p.updates, func(o *plainUpdate) bool { return *o.Dot == *w.Dot })
			begun := func(r *plainView) bool { return r.read && r.coordinator == c && r.Key == w.Key && r.begin < w.acked }
			if o := p.updates[i]; !o.dotReused && o.replaces(*u.Dot) && !slices.ContainsFunc(p.unknownReads, begun) &&
				!slices.ContainsFunc(p.views, func(r *plainView) bool { return begun(r) && r.knows(*u.Dot) }) &&
				!slices.ContainsFunc(p.calls, func(o *plainUpdate) bool { return o.coordinator == c && o.Dot != nil && *o.Dot == *u.Dot }) {
				p.is["lost-to-concurrent"] = true
			}
		}
	}
}

// stale reports reads that would have differed if the replica had known all acknowledged
// updates.
func (p *plainGossip) stale() {
	for _, v := range p.views {
		all := p.of(v.Key, v)
		_, vague := p.incomplete(v)
		for _, u := range p.updates {
			if u.Key == v.Key && u.acked >= 0 && u.acked < v.begin && !u.dotReused {
				all = append(all, u)
				vague = vague || u.Ctx == nil || p.lww && u.TS == nil
			}
		}
		for _, u := range all {
			replaced := slices.ContainsFunc(all, func(o *plainUpdate) bool { return p.lww && o.later(u) || !p.lww && o.replaces(*u.Dot) })
			replaces := slices.ContainsFunc(v.Live, func(d plainDot) bool { return p.lww || u.replaces(d) })
			if v.read && v.hasContext && !v.final && !vague && !v.knows(*u.Dot) && u.Dot.who != v.who && !replaced && (replaces || !u.deletes()) {
				p.is["stale-read"] = true
			}
		}
	}
}

// repeated reports forwarded requests that a replica applied again, although it must still have
// known them.
func (p *plainGossip) repeated() {
	type held struct {
		u     *plainUpdate
		in    *plainView
		known plainVector // newest versions that the replica knew before
	}
	var all []held // each version that a replica had, with the first state that shows it
	for i, v := range p.views {
		if v.read || v.hidesDeletes {
			continue
		}
		var known plainVector
		for _, w := range p.views[:i] {
			for _, d := range w.Live {
				if w.who == v.who && !w.hidesDeletes {
					known[d.who] = max(known[d.who], d.n)
				}
			}
		}
		for _, d := range v.Live {
			at := slices.IndexFunc(p.updates, func(u *plainUpdate) bool { return *u.Dot == d })
			if at < 0 || p.updates[at].Op == "" || p.updates[at].dotReused || slices.ContainsFunc(all, func(h held) bool { return h.in.who == v.who && *h.u.Dot == d }) {
				continue
			}
			u := p.updates[at]
			for j := len(all) - 1; j >= 0; j-- {
				h := all[j]
				if h.in.who != v.who || h.u.Op != u.Op {
					continue
				}
				learnt := 0
				for who, n := range v.vector {
					learnt += max(0, n-h.known[who])
				}
				crashed := slices.ContainsFunc(p.crashes[v.who], func(at int) bool { return h.in.op < at && at < v.op })
				if d.who == v.who && !crashed && v.Covered[0] == '{' && learnt < p.o.Remembers {
					p.is["applied-twice"] = true
				}
				break
			}
			all = append(all, held{u, v, known})
		}
	}
}

// requestNames reports writes that were applied under two names.
func (p *plainGossip) requestNames() {
	for _, u := range p.updates {
		for _, o := range p.updates {
			same := u.Key == o.Key && !u.deletes() && !o.deletes() && string(u.Value) == string(o.Value) && !u.dotReused && !o.dotReused
			if !same || u.Op == "" || o.Op == "" || u.Op == o.Op {
				continue
			}
			wrote := 0
			for _, c := range p.calls {
				if !c.deletes() && c.Key == u.Key && string(c.Value) == string(u.Value) {
					wrote++
				}
			}
			p.is["applied-twice"] = p.is["applied-twice"] || wrote == 1
		}
	}
}

// acceptedTwice reports writes of which the node that a client had asked made two versions.
func (p *plainGossip) acceptedTwice() {
	for _, u := range p.updates {
		for _, o := range p.updates {
			var wrote []*plainUpdate
			for _, c := range p.calls {
				if !c.deletes() && c.Key == u.Key && string(c.Value) == string(u.Value) {
					wrote = append(wrote, c)
				}
			}
			if o != u && o.Key == u.Key && !u.deletes() && !o.deletes() && string(u.Value) == string(o.Value) && !u.dotReused && !o.dotReused && u.Op == "" && o.Op == "" &&
				len(wrote) == 1 && wrote[0].coordinator == u.Dot.who && u.Dot.who == o.Dot.who {
				p.is["applied-twice"] = true
			}
		}
	}
}

// follows reports writes that do not replace what their client had read just before at the same
// node.
func (p *plainGossip) follows() {
	for _, w := range p.calls {
		if w.acked < 0 || w.Dot == nil {
			continue
		}
		u := p.updates[slices.IndexFunc(p.updates, func(u *plainUpdate) bool { return *u.Dot == *w.Dot })]
		var last *plainView
		for _, r := range p.views {
			if r.read && r.process == w.process && r.coordinator == w.coordinator && r.Key == w.Key && r.op < w.begin && (last == nil || last.op < r.op) {
				last = r
			}
		}
		if last == nil || u.Ctx == nil || u.dotReused || u.Key != w.Key ||
			slices.ContainsFunc(p.crashes[w.coordinator], func(at int) bool { return last.begin < at && at < w.acked }) {
			continue
		}
		for _, d := range last.Live {
			p.is["writes-follow-reads"] = p.is["writes-follow-reads"] || !u.replaces(d) && d != *u.Dot
		}
	}
}

// end reports differences between replicas at the end, and acknowledged updates that are
// missing there.
func (p *plainGossip) end() {
	if p.from == p.h.Len() {
		return
	}
	for _, key := range keys {
		var ends []*plainView
		for who := range 4 {
			var held *plainView
			for _, v := range p.views {
				if !v.read && v.hidesDeletes && v.who == who && v.Key == key {
					held = v
				}
			}
			if held == nil && p.final[who] != nil {
				v := *p.final[who]
				v.Key, held = key, &v
			}
			if held != nil {
				ends = append(ends, held)
			}
		}
		for _, v := range p.views {
			if v.Key == key && v.final {
				ends = append(ends, v)
			}
		}
		late := slices.ContainsFunc(p.calls, func(u *plainUpdate) bool { return u.Key == key && u.acked >= p.from }) || p.updated[key] >= p.from
		var collected []*plainUpdate
		for _, u := range p.updates {
			if u.Key == key && len(p.collect[keyedDot{u.Key, *u.Dot}]) > 0 {
				collected = append(collected, u)
			}
		}
		for _, v := range ends {
			for _, u := range p.updates {
				if _, forgot := p.collect[keyedDot{u.Key, *u.Dot}][v.who]; v.hasContext && u.Key == key && u.acked >= 0 && u.acked < p.from && !u.dotReused && !v.knows(*u.Dot) && !forgot {
					p.is["lost-acknowledged-write"] = true
				}
			}
			p.replaced(v, collected)
			for _, w := range ends {
				if bare := v.read && v.Live == nil; !late && bare == (w.read && w.Live == nil) && p.shown(v) != p.shown(w) {
					p.is["divergence"] = true
				}
			}
		}
	}
}

// delivery reports updates that took longer than Bound to reach a replica.
func (p *plainGossip) delivery() {
	for _, u := range p.updates {
		for who := range 4 {
			if p.o.Bound == 0 || !slices.ContainsFunc(p.views, func(v *plainView) bool { return !v.read && v.who == who }) {
				continue
			}
			at, idle := p.h.Len()-1, p.final[who] != nil && p.final[who].knows(*u.Dot)
			var before []*plainView
			for _, v := range p.views {
				if v.read || v.who != who || v.Key != u.Key {
					continue
				}
				if v.knows(*u.Dot) {
					at, idle = v.op, false
					break
				}
				before = append(before, v)
			}
			if latest := p.latest(p.of(u.Key, before...)); p.lww && latest != nil {
				idle = idle || latest.later(u) // it was replaced before it arrived
			}
			if since := max(p.h.Time(u.by), p.healed); !idle && p.h.Time(at)-since > histories.Time(p.o.Bound) {
				p.is["undelivered"] = true
			}
		}
	}
}
