package crdt

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/causal"
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// A register has the parts that lwwRegister and mvRegister share.
type register struct {
	values       number.Dictionary // numbers the values that were written or read
	begun        []int             // by value: the invocation of its first write, or histories.Never
	writes       []*update
	unreplayable map[int32]bool // values of writes with unknown fields: a read may return them at any time
}

func (*register) supports(f string) bool { return f == "write" }

// number returns the number by which the checker refers to a value. A new value gets the
// next number.
func (c *register) number(value []byte) int32 {
	return numberOf(&c.values, &c.begun, value, histories.Never)
}

func (c *register) update(u *update, value json.RawMessage) error {
	if jsontext.Null(value) {
		return errors.New("want a value: null stands for a register without a write")
	}
	u.element = c.number(value)
	c.begun[u.element] = min(c.begun[u.element], u.begin)
	c.writes = append(c.writes, u)
	return nil
}

func (c *register) prepare([]log) {
	c.unreplayable = map[int32]bool{}
	for _, w := range c.writes {
		if !w.replayable {
			c.unreplayable[w.element] = true
		}
	}
}

// checkWritten reports the anomaly unexpected for each read of a value that no client had
// written.
func (c *register) checkWritten(f *checker.Findings, x *object) {
	for _, r := range x.reads {
		for _, value := range r.ids {
			if c.begun[value] > r.end {
				f.Addf("unexpected", []int{r.end}, "%s read %s in op %d, but no client had written it", r.node, c.values.Texts[value], r.end)
			}
		}
	}
}

// An lwwRegister is a last-write-wins register. It has the value of the write with the greatest
// timestamp.
type lwwRegister struct {
	register
	newestByReplica
	lostToSeen []*update         // writes whose writers had seen a write with a greater timestamp
	reported   map[*update]bool  // those that were reported
	readsOf    map[int32][]*read // by value: the reads that returned it
	writesOf   map[int32]*update // by value: its write, or nil if it was written several times
}

func (c *lwwRegister) read(r *read) error {
	if !jsontext.Null(r.raw) {
		r.ids = []int32{c.number(r.raw)}
		if c.readsOf == nil {
			c.readsOf = map[int32][]*read{}
		}
		c.readsOf[r.ids[0]] = append(c.readsOf[r.ids[0]], r)
	}
	return nil
}

func (c *lwwRegister) prepare(logs []log) {
	c.register.prepare(logs)
	c.reported, c.writesOf = map[*update]bool{}, map[int32]*update{}
	for _, w := range c.writes {
		if _, again := c.writesOf[w.element]; again || !w.replayable {
			c.writesOf[w.element] = nil
		} else {
			c.writesOf[w.element] = w
		}
	}
	updates := newUpdateLogs(logs)
	for _, w := range slices.Concat(logs...) {
		if seen, _ := updates.newestIn(w.ctx); seen != nil && seen.ts.Compare(w.ts) > 0 {
			c.lostToSeen = append(c.lostToSeen, w)
		}
	}
}

func (c *lwwRegister) compare(f *checker.Findings, r *read, incomplete bool) {
	last := c.newest()
	switch {
	case last == nil && len(r.ids) == 0:
	case last != nil && len(r.ids) == 1 && r.ids[0] == last.element:
		c.reportLostToSeen(f, r, last)
	case incomplete && len(r.ids) == 1 && c.unreplayable[r.ids[0]]:
	case last == nil:
		f.Addf("wrong-value", []int{r.end}, "%s read %.80s in op %d, but it had received no write", r.node, r.raw, r.end)
	default:
		f.Addf("wrong-value", []int{last.end, r.end}, "%s read %.80s in op %d, but the newest write that it had received is %s (op %d)",
			r.node, r.raw, r.end, c.values.Texts[last.element], last.end)
		c.checkWinner(f, r, last)
	}
}

// checkWinner reports the anomaly strong-convergence if two replicas choose differently between
// the same two writes. The read r returned the older one, although it also includes last. The
// checker looks for a read that returned last, and that includes the older one. If both reads
// include the same updates, checkConvergence reports them.
func (c *lwwRegister) checkWinner(f *checker.Findings, r *read, last *update) {
	if len(r.ids) == 0 {
		return
	}
	w := c.writesOf[r.ids[0]]
	if w == nil || c.writesOf[last.element] != last || !r.includes(w) {
		return
	}
	others := c.readsOf[last.element]
	if i := slices.IndexFunc(others, func(s *read) bool { return s.includes(w) && s.includes(last) }); i >= 0 && !slices.Equal(r.vv, others[i].vv) {
		s := others[i]
		old, newer := c.values.Texts[w.element], c.values.Texts[last.element]
		f.Addf("strong-convergence", []int{w.end, last.end, r.end, s.end}, "%s read %s in op %d, and %s read %s in op %d, although both had the writes of %[2]s (op %[7]d) and %[5]s (op %d)",
			r.node, old, r.end, s.node, newer, s.end, w.end, last.end)
	}
}

// judgeUpdates reports writes whose timestamps are too low, unless lost-to-seen says so.
func (c *lwwRegister) judgeUpdates(f *checker.Findings, logs []log) {
	checkClocks(f, logs, c.reported)
}

// reportLostToSeen reports lost writes. The replica that answered r had received such a
// write, and yet returned the value of the write last, which the lost write's own writer
// had seen before. Logical and hybrid clocks prevent that: a node that sees a timestamp
// moves its clock past it.
func (c *lwwRegister) reportLostToSeen(f *checker.Findings, r *read, last *update) {
	for _, w := range c.lostToSeen {
		if r.shows(int(w.dot.Replica)) >= w.dot.N && w != last && w.saw(last) && !c.reported[w] {
			c.reported[w] = true
			f.Addf("lost-to-seen", []int{last.end, w.end, r.end}, "%s dropped %s (op %d) in favour of %s (op %d), which its writer had seen but which has a greater timestamp; that showed in op %d",
				r.node, c.values.Texts[w.element], w.end, c.values.Texts[last.element], last.end, r.end)
		}
	}
}

// judge reports final reads that do not return the acknowledged write with the greatest
// timestamp. A read may instead return a write of unknown outcome or unknown timestamp.
// It may also return a write with a greater timestamp that was acknowledged only after
// the first final read had begun.
func (c *lwwRegister) judge(f *checker.Findings, x *object) {
	x.checkTimestamps(f)
	c.checkWritten(f, x)
	var last, acked *update // acknowledged before the final phase: the one with the greatest timestamp, and any
	for _, w := range c.writes {
		if w.ok && w.end < x.end.From {
			if acked = w; w.ts.Node != "" && (last == nil || w.ts.Compare(last.ts) > 0) {
				last = w
			}
		}
	}
	if acked == nil {
		return
	}
	possible := map[int32]bool{}
	for _, w := range c.writes {
		if w == last || !w.ok || w.ts.Node == "" || w.end >= x.end.From && (last == nil || w.ts.Compare(last.ts) > 0) {
			possible[w.element] = true
		}
	}
	for _, r := range x.reads {
		switch {
		case !r.final || len(r.ids) == 1 && possible[r.ids[0]]:
		case last != nil:
			f.With(fact.AtEnd.Holds()).
				Addf("lost-write", []int{last.end, r.end}, "%s read %.80s at the end (op %d), but op %d wrote %s with the greatest timestamp",
					r.node, r.raw, r.end, last.end, c.values.Texts[last.element])
		default:
			f.With(fact.AtEnd.Holds()).Addf("lost-write", []int{acked.end, r.end}, "%s read %.80s at the end (op %d), but op %d had written %s",
				r.node, r.raw, r.end, acked.end, c.values.Texts[acked.element])
		}
	}
}

// An mvRegister is a multi-value register. It has the values of all writes that no other write
// had seen.
type mvRegister struct {
	register
	logs        [][]*update         // replayed writes, by replica
	overwritten map[*update][]int64 // by write: how many updates of each replica were seen by it, or by a write before it in its log
}

func (c *mvRegister) update(u *update, value json.RawMessage) error {
	u.replayable = u.replayable && u.ctx != nil
	return c.register.update(u, value)
}

func (c *mvRegister) read(r *read) error { return r.sortedList(c.number) }

func (c *mvRegister) include(u *update) {
	c.logs = causal.Extend(c.logs, int(u.dot.Replica))
	log := c.logs[u.dot.Replica]
	if c.overwritten[u] == nil {
		seen := append([]int64{}, u.ctx...)
		if int(u.dot.Replica) < len(seen) {
			seen[u.dot.Replica] = min(seen[u.dot.Replica], u.dot.N-1) // a write does not replace itself
		}
		if len(log) > 0 {
			seen = causal.Union(seen, c.overwritten[log[len(log)-1]])
		}
		c.overwritten[u] = seen
	}
	c.logs[u.dot.Replica] = append(log, u)
}

func (c *mvRegister) exclude(u *update) {
	log := &c.logs[u.dot.Replica]
	*log = (*log)[:len(*log)-1]
}

func (c *mvRegister) compare(f *checker.Findings, r *read, incomplete bool) {
	var seen []int64
	for _, log := range c.logs {
		if len(log) > 0 {
			seen = causal.Union(seen, c.overwritten[log[len(log)-1]])
		}
	}
	var want []int32
	for replica, log := range c.logs {
		for i := len(log) - 1; i >= 0 && log[i].dot.N > causal.Entry(seen, replica); i-- {
			want = append(want, log[i].element)
		}
	}
	slices.Sort(want)
	want = slices.Compact(want)
	wrong := !incomplete && !slices.Equal(r.ids, want)
	for _, value := range r.ids {
		_, is := slices.BinarySearch(want, value)
		wrong = wrong || !is && !c.unreplayable[value]
	}
	if wrong {
		texts := make([]string, len(want))
		for i, value := range want {
			texts[i] = c.values.Texts[value]
		}
		f.Addf("wrong-value", []int{r.end}, "%s read %.80s in op %d, but the writes that it had received leave [%.80s]", r.node, r.raw, r.end, strings.Join(texts, ","))
	}
}

func (c *mvRegister) judgeUpdates(*checker.Findings, []log) {}

// judge reports final reads that lack the last write. It only does so if the last write
// began after all others had been acknowledged. None of them can then have replaced it.
func (c *mvRegister) judge(f *checker.Findings, x *object) {
	c.checkWritten(f, x)
	var last *update // the write that began last
	othersDone := -1 // op by which all writes before last were acknowledged
	for _, w := range c.writes {
		if last != nil {
			othersDone = max(othersDone, last.doneAt())
		}
		last = w
	}
	if last == nil || !last.ok || last.begin < othersDone || last.end >= x.end.From {
		return
	}
	for _, r := range x.reads {
		if _, has := slices.BinarySearch(r.ids, last.element); r.final && !has {
			f.With(fact.AtEnd.Holds()).
				Addf("lost-write", []int{last.end, r.end}, "%s read %.80s at the end (op %d) without %s, which op %d wrote after all other writes",
					r.node, r.raw, r.end, c.values.Texts[last.element], last.end)
		}
	}
}
