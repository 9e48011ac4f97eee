package object

import (
	"context"
	"math"
	"sort"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/twice"
	"github.com/torture-harness/torture/histories"
)

// sessions judges the answers to clients in the order in which they arrived.
type sessions struct {
	*checker.Findings
	h        histories.History
	inValues number.Dictionary // keys from values [key, value, version]; their numbers follow those of the history's keys
	promised [4]bool           // for each guarantee: it was promised
	tested   [4]bool           // for each guarantee: an answer could have broken it
	missed   [4]int            // for each guarantee: number of violations that checkKnown has found

	answers []answer             // answers sorted by their ends, then the writes of unknown outcome
	count   int                  // number of answers without the writes of unknown outcome
	writers map[keyVersion]int32 // for each version: index in answers of its write; the constant several if there are more
	values  twice.Answers        // values of the versions that reads and writes show
	unsure  map[keyValue]int32   // for each value: index in answers of its write of unknown outcome; several if there are more
	all     []session
	keys    [][2]lines // for each key: progress of all sessions, by their writes and by their reads

	now    int32   // index of the answer that is being judged
	next   []int32 // for each answer: the next write of its session; 0 if none is known
	pasts  []clock // for each write: everything that came before it
	clocks *clocks
}

// session is what one client knows: what it has written and read so far. This limits
// which versions its next answers may have.
type session struct {
	own   map[int][2]*line // for each key: the session's progress, by its writes and by its reads
	since []int32          // answers since the session's last write
	past  clock            // everything that comes before the session's next write
	shown clock            // everything that the session's next read must reflect
	steps []step           // past and shown after each earlier answer that changed them, for explanations
	ended int              // op of the session's last answer
}

// step records what a client's session knew after the client had received a certain
// answer. It serves to explain a later violation.
type step struct {
	after       int32
	past, shown clock
}

// judge checks every answer against what its session has written and read before, and
// then adds the answer to that.
func (s *sessions) judge(ctx context.Context) error {
	s.next, s.pasts = make([]int32, len(s.answers)), make([]clock, len(s.answers))
	lasts := make([]int32, len(s.all))
	for i, a := range s.answers[:s.count] {
		lasts[a.session] = int32(i)
	}
	s.clocks = newClocks(lasts)
	s.keys = make([][2]lines, 1+len(s.h.Keys())+len(s.inValues.Texts))
	for i := range int32(s.count) {
		if i%4096 == 0 && ctx.Err() != nil {
			return ctx.Err()
		}
		s.now = i
		s.checkAnswer(i)
		s.learn(i)
	}
	return nil
}

// checkAnswer reports answer i if its version is older than the earlier writes and reads
// of its session allow.
func (s *sessions) checkAnswer(i int32) {
	a := s.answers[i]
	c := &s.all[a.session]
	known, first := c.shown, readYourWrites
	if a.write {
		known, first = s.past(i), monotonicWrites
	}
	least := a.version
	for which, own := range c.own[a.key] {
		least = max(least, s.checkOwn(first+guarantee(which), own, i))
	}
	for which := range s.keys[a.key] {
		s.checkKnown(which, known, least, i)
	}
}

// checkOwn reports answer i if its version is older than the newest one in own. The
// parameter own has either the writes or the reads of the same key that the session did
// before. checkOwn returns the oldest version that guarantee g allows for the answer. If
// g was not promised or own is nil, that is the constant nothing, which is less than all
// versions.
func (s *sessions) checkOwn(g guarantee, own *line, i int32) int64 {
	if own == nil {
		return nothing
	}
	s.tested[g] = true
	if a, b := s.answers[i], s.answers[own.last()]; a.version < b.version {
		s.Key = s.name(a.key)
		s.Addf(guarantees[g], []int{b.end, a.end}, "op %d %s, but then op %d of the same client %s", b.end, b, a.end, a)
	}
	if !s.promised[g] {
		return nothing
	}
	return own.newest
}

// checkKnown reports answer i if it misses an earlier version because of a write by
// another session. For example, its client read a write of another client, but now misses
// what that client wrote before.
//
// The parameter which selects the writes (0) or the reads (1) of the key by all sessions. The
// parameter known is everything that the answer must reflect. Only versions newer than
// least are reported: the others were compared already.
//
// It looks at the lines from the newest on, and reports the first that was missed. If that takes
// long, it turns to the sessions in known from time to time, which may be far fewer.
func (s *sessions) checkKnown(which int, known clock, least int64, i int32) {
	g, others := monotonicWrites+guarantee(which), &s.keys[s.answers[i].key][which]
	if !s.promised[g] || known == 0 || !others.followed {
		return
	}
	seen, patience := 0, firstPatience
	for l := range others.backward {
		if l.newest <= least && s.tested[g] {
			return
		}
		by := s.missedIn(g, l, known, least, i)
		if seen++; by < 0 && seen == patience {
			var all bool
			if by, all = s.missedAmong(which, known, least, i, patience/4); all {
				return
			}
			if patience *= 4; by >= 0 && s.missed[g] < 4*checker.CasesMax { // the Result may list it
				by, patience = -1, math.MaxInt
			}
		}
		if by >= 0 {
			s.missed[g]++
			s.report(g, by, i)
			return
		}
	}
}

// firstPatience is the number of lines after which checkKnown first turns to the sessions in a clock.
const firstPatience = 32

// missedIn returns the first answer of l that is newer than least, if known includes it, or else -1.
// It notes whether l tests the guarantee g for answer i.
func (s *sessions) missedIn(g guarantee, l *line, known clock, least int64, i int32) int32 {
	by, newer := l.answers[0], l.newest > least
	if newer {
		by = s.firstAbove(l, least)
	}
	next, session := s.next[by], s.answers[by].session
	if next == 0 || !s.clocks.has(known, int32(session), next) {
		return -1
	}
	if s.tested[g] = s.tested[g] || newer || session != s.answers[i].session; !newer {
		return -1
	}
	return by
}

// missedAmong calls missedIn for the lines of at most n sessions in known, until it returns an answer.
// all reports whether there is surely none.
func (s *sessions) missedAmong(which int, known clock, least int64, i int32, n int) (by int32, all bool) {
	g, key, since := monotonicWrites+guarantee(which), s.answers[i].key, int32(0)
	if record := &s.keys[key][which].record; s.tested[g] && record.newest > least {
		since = s.firstAbove(record, least)
	}
	by = -1
	all = s.clocks.each(known, since, func(session int32) bool {
		if l := s.all[session].own[key][which]; l != nil {
			by = s.missedIn(g, l, known, least, i)
		}
		n--
		return by < 0 && n > 0
	})
	return by, all
}

// firstAbove returns the first answer of l with a version above least. There must be one.
func (s *sessions) firstAbove(l *line, least int64) int32 {
	return l.answers[sort.Search(len(l.answers), func(n int) bool { return s.answers[l.answers[n]].version > least })]
}

// report reports that answer i has an older version than its client had to see. For
// example, client 1 writes x and then y. Client 2 reads this y, and then an older x. The
// last read is answer i, and the write of x is the answer with the index missed.
func (s *sessions) report(g guarantee, missed, i int32) {
	a, b, next := s.answers[i], s.answers[missed], s.answers[s.next[missed]]
	steps := s.all[a.session].steps
	shows := s.answers[steps[sort.Search(len(steps), func(n int) bool {
		known := steps[n].shown
		if a.write {
			known = steps[n].past
		}
		return s.clocks.has(known, int32(b.session), s.next[missed])
	})].after]
	s.Key = s.name(a.key)
	if shows == next {
		s.Addf(guarantees[g], []int{b.end, next.end, a.end}, "op %d %s before op %d of the same client, but after that op %d %s", b.end, b, next.end, a.end, a)
		return
	}
	s.Addf(guarantees[g], []int{b.end, next.end, shows.end, a.end}, "op %d %s before op %d of the same client, whose effect op %d shows, but then op %d %s",
		b.end, b, next.end, shows.end, a.end, a)
}

// learn adds answer i to what its session has written and read, and updates what the
// session's next answers must reflect.
func (s *sessions) learn(i int32) {
	a := s.answers[i]
	c := &s.all[a.session]
	past, shown := c.past, c.shown
	if a.write {
		if s.promised[readYourWrites] {
			c.shown = s.clocks.and(c.shown, s.past(i))
		}
	} else if w, ok := s.writer(i); ok {
		before, by := s.past(w), int32(s.answers[w].session)
		if s.promised[monotonicReads] && !s.clocks.has(c.shown, by, w) {
			c.shown = s.clocks.and(c.shown, before)
		}
		if s.promised[writesFollowReads] && !s.clocks.has(c.past, by, w) {
			c.past = s.clocks.and(c.past, before)
		}
	}
	if c.past != past || c.shown != shown {
		c.steps = append(c.steps, step{i, c.past, c.shown})
	}
	if a.version == nothing {
		return
	}
	c.since = append(c.since, i)
	if c.own == nil {
		c.own = map[int][2]*line{}
	}
	own, which := c.own[a.key], a.which()
	if own[which] == nil {
		own[which] = &line{newest: nothing}
		c.own[a.key] = own
	}
	s.keys[a.key][which].extend(own[which], i, a.version)
}

// past returns everything that came before write i, according to the promised guarantees.
// If another client reads the value before the write is answered, past is called early.
// It then assumes that the write is the next one of its session.
func (s *sessions) past(i int32) clock {
	if i < s.now {
		return s.pasts[i]
	}
	c := &s.all[s.answers[i].session]
	if len(c.since) > 0 {
		for _, by := range c.since {
			b := s.answers[by]
			s.next[by] = i
			s.keys[b.key][b.which()].followed = true
		}
		c.since = c.since[:0]
		if s.promised[monotonicWrites] || s.promised[writesFollowReads] {
			c.past = s.clocks.with(c.past, int32(s.answers[i].session), i)
		}
	}
	s.pasts[i] = c.past
	return c.past
}

// writer returns the write that created the version which read i returned. ok is false
// if no write or more than one is known.
func (s *sessions) writer(i int32) (w int32, ok bool) {
	a := s.answers[i]
	if a.version == nothing {
		return 0, false
	}
	w, answered := s.writers[keyVersion{a.key, a.version}]
	if !answered {
		if w, ok = s.unsure[keyValue{a.key, string(s.h.Value(a.end))}]; !ok {
			return 0, false
		}
	}
	if w == several {
		return 0, false
	}
	b := s.answers[w]
	if b.begin > a.end && answered {
		s.Key = s.name(a.key)
		s.Addf("version-conflict", []int{a.end, b.end}, "op %d %s before op %d, which wrote it, began", a.end, a, b.end)
	}
	return w, b.begin <= a.end
}
