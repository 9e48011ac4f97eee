package primary

import (
	"slices"

	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/checker/internal/versions"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/histories/tally"
)

// answers judges clients' answers by the times of their requests:
//
//   - A node does not serve less than it served before.
//   - The versions of each key are linearizable, except for stale reads.
//   - Only the primary answers requests that replicas must refuse.
//   - A final read reflects the whole log.
//
// It also counts the stale reads, and measures by how much they were stale.
func (p *check) answers() error {
	type call struct{ key, log floor }
	var (
		seen  = newServed(p)
		acked = map[int][]records.Progress{} // for each key, the newest acknowledged version, after each op that raised it
		open  = map[int]call{}               // by invocation: what its node had served of the key and of the log
		calls []versions.Call
		stale []int64 // by how many log positions reads were behind
		since []int64 // for how long a newer version had been acknowledged, in ms
		total int
		final version // the last log position that an answer showed before the final phase
		plain = true  // the objects are registers
	)
	begin := func(i int) {
		at := replicaKey{p.h.Node(i), p.h.KeyID(i)}
		open[i] = call{seen.floor(at), seen.floor(replicaKey{at.node, wholeLog})}
	}
	end := func(i, invoked int) error {
		c := open[invoked]
		delete(open, invoked)
		if p.h.Type(i) != histories.OK {
			return nil
		}
		f, key := p.h.F(i), c.key.at.key
		p.notRefused(i, invoked, f)
		idx, ok := jsontext.Integer(p.h.Ext(i, "idx"))
		if raw := p.h.Ext(i, "idx"); !ok && raw != nil {
			return records.Missing(p.h.At(i), "want a whole number as idx, not "+string(raw))
		}
		whole, by, placed := p.position(i)
		if placed && int64(whole) > final.idx && i < p.end.From && p.prefixSurvives(i) {
			final = version{int64(whole), i}
		}
		if by == "at" {
			seen.answer(i, c.log, int64(whole), "its log")
			if !p.o.MayLose && p.prefixLost(i) {
				p.Addf("dirty-read", []int{i}, "op %d: %s served the log up to position %d. Later primaries do not have all of it", i, c.log.at.node, whole)
			}
			if p.end.Judged && p.h.Final(invoked) && f == "read" && int64(whole) < final.idx {
				p.Addf("no-convergence", []int{final.by, i}, "op %d: %s served its final read from the log up to position %d. The log goes up to %d at least (op %d)", i, c.log.at.node, whole, final.idx, final.by)
			}
		}
		if !ok {
			return nil
		}
		plain = plain && slices.Contains([]string{"read", "write", "cas"}, f)
		if f == "read" {
			total++
			seen.answer(i, c.key, idx, display.Name(string(p.h.Key(invoked))))
		}
		deposed := f == "read" && p.deposed(i, invoked)
		if !p.writeSurvives(i) || f == "read" && !deposed && p.prefixLost(i) { // a failover removed the version
			return nil
		}
		if f != "txn" && !deposed { // a transaction is about several keys
			calls = append(calls, versions.Call{Key: key, Begin: invoked, End: i, Write: f != "read", Version: idx, Value: p.valueAfter(i, invoked)})
		}
		if f != "read" {
			acked[key] = records.Further(acked[key], i, uint64(idx))
		} else if newer := int64(records.Before(acked[key], invoked)); idx < newer {
			stale = append(stale, newer-idx)
			by := records.Passed(acked[key], uint64(idx))
			since = append(since, (p.h.Time(invoked) - p.h.Time(by)).Duration().Milliseconds())
			if deposed {
				p.Addf("stale-at-failover", []int{by, i}, "op %d: %s served version %d from the log of an old term. Op %d had acknowledged a newer version before the read began",
					i, p.h.Node(invoked), idx, by)
			}
		}
		return nil
	}
	for i := range p.h.Len() {
		var err error
		switch pair := p.h.Pair(i); {
		case !p.h.Process(i).Client():
			seen.recorded(i)
		case p.h.Type(i) == histories.Invoke:
			begin(i)
		case pair < 0:
			begin(i)
			err = end(i, i)
		default:
			err = end(i, pair)
		}
		if err != nil {
			return err
		}
	}
	p.Stats["reads"], p.Stats["stale-reads"] = total, len(stale)
	p.quantiles("staleness", stale)
	p.quantiles("staleness-ms", since)
	p.quantiles("lag", p.lags)
	for i := range calls {
		if !plain { // a read of a set does not return what one add wrote
			calls[i].Value = ""
		}
	}
	if p.primaries > 1 && len(p.terms.all) < 2 && p.o.Reads != "primary" {
		p.Skipped("whether later writes of a key get higher version numbers: there were several primaries, but no terms are recorded, so version numbers may repeat")
		return nil
	}
	p.Looked("whether later writes of a key get higher version numbers")
	versions.Check(p.Findings, p.h, calls)
	return nil
}

// quantiles adds the median, the 99th percentile and the maximum of some measurements to
// the statistics, under the given name. It sorts the measurements. If there are none, it
// adds nothing.
func (p *check) quantiles(name string, all []int64) {
	if len(all) > 0 {
		slices.Sort(all)
		p.Stats[name] = map[string]int64{"0.5": tally.Quantile(all, 0.5), "0.99": tally.Quantile(all, 0.99), "1": tally.Quantile(all, 1)}
	}
}

// notRefused reports a node that answered a request that only the primary may answer, if
// it was not the primary at any time from the request to the answer. i and invoked are the indices of the answer and the
// request. f is the requested operation, such as "write".
func (p *check) notRefused(i, invoked int, f string) {
	node := p.h.Node(invoked)
	only := p.o.Reads == "primary" && f == "read" || slices.Contains([]string{"write", "cas", "add", "txn"}, f)
	if !only || i < p.first.Op {
		return
	}
	if n := p.nodes.Named(node); n != number.NotNode && !p.copies[n].leads(invoked, i) {
		p.Addf("not-refused", []int{i}, "op %d: %s answered a %s, but is not the primary", i, node, f)
	}
}

// deposed reports whether read i seems to come from a former primary that does not know
// of its successor, although only the current one may serve reads. The answer then names
// an older term than the latest that a primary had announced. invoked is the index of the
// request. A node that had announced a later term itself before that has no such excuse.
func (p *check) deposed(i, invoked int) bool {
	term, ok := records.Optional(p.Findings, i, "term", p.h.Ext(i, "term"))
	if p.o.Reads != "primary" || !ok || uint64(term) >= records.Before(p.announced, i) {
		return false
	}
	n := p.nodes.Named(p.h.Node(invoked))
	return n == number.NotNode || p.copies[n].roleAt(invoked).term <= uint64(term)
}

// valueAfter returns the value that a key had after an operation, as JSON: the value that
// was read or written. i and invoked are the indices of the answer and the request.
func (p *check) valueAfter(i, invoked int) string {
	switch p.h.F(i) {
	case "read":
		return jsontext.Text(p.h.Value(i))
	case "cas":
		var new string
		jsontext.Elements(p.h.Value(invoked), func(e []byte) { new = jsontext.Text(e) })
		return new
	}
	return jsontext.Text(p.h.Value(invoked))
}
