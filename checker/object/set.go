package object

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/initial"
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/checker/internal/witness"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/catchup"
)

// Set returns a checker of sets, one for each key, with the operations add(v) and read()
// → all elements. It judges the last successful read and all reads of the final phase:
// each must return every element whose add succeeded before it. It reports
//
//	lost        an element is missing, although its add succeeded
//	revived     an element is there, although all its adds failed
//	unexpected  an element is there that no client added
//	applied-twice
//	            an element is there twice, although one call added it
//	duplicated  a read returns an element twice, and that is not applied-twice
//	never-read  no read succeeded: the verdict is Vacuous
//
// An element whose add has an unknown outcome may be there or not. If it is,
// Result.Stats counts it as recovered. An element may be added more than once. Other
// operations are ignored.
//
// This is Jepsen's checker set with three differences. Jepsen's accepts revived elements
// and duplicates, and judges only the last read.
func Set() checker.Checker { return setFrom(initial.Option{}) }

// setFrom returns the checker Set for sets with initial elements.
func setFrom(o initial.Option) checker.Checker {
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		f := witness.Find(ctx, declareSet(), h)
		sets, err := readSets(ctx, f, h, "add", o.Init)
		if err != nil {
			return f.Unknown(err)
		}
		behind := ""
		unjudged := false // of some set only one of several reads is judged
		attempts, acknowledged, recovered, read := 0, 0, 0, 0
		for _, s := range sets {
			f.Key = s.key
			attempts += len(s.order)
			for id := range s.failed {
				if s.adds[id].outcome == 0 {
					attempts++
				}
			}
			if len(s.reads) == 0 {
				f.Emptyf("never-read", "no read succeeded, so the final elements are unknown")
				continue
			}
			reads := s.finalReads()
			unjudged = unjudged || len(reads) == 1 && len(s.reads) > 1
			read += len(reads[0].ids)
			known, more, twice := s.judge(f, reads)
			if twice {
				s.checkDuplicates(f, reads, s.checkTwice(f, reads, 1))
			}
			acknowledged, recovered = acknowledged+known, recovered+more
			if len(reads) == 1 {
				behind = cmp.Or(behind, s.incompleteRead())
			}
		}
		if behind != "" {
			f.Skipped(behind)
		}
		f.Stats["attempts"], f.Stats["acknowledged"], f.Stats["recovered"], f.Stats["read"] = attempts, acknowledged, recovered, read
		f.Vacuous(spread.Reads("read").Unserved(h))
		if unjudged {
			spread.Collections(h, "add", "read").From(o.Init).Stalled(h).Report(f)
		}
		if attempts == 0 {
			f.Vacuous("nothing was added")
		}
		return f.Result()
	})
}

// finalReads returns the reads to judge: the last one, and then the others of the final phase.
func (s *setHistory) finalReads() []setRead {
	last := len(s.reads) - 1
	reads := []setRead{s.reads[last]}
	for _, r := range s.reads[:last] {
		if r.final {
			reads = append(reads, r)
		}
	}
	return reads
}

// judge reports missing and unexpected elements in reads, each missing element only once.
// acknowledged is the number of elements whose add succeeded. recovered is the number of
// elements in the last read, reads[0], whose adds have an unknown outcome. twice reports
// whether a read returned an element more than once.
func (s *setHistory) judge(f *witness.Findings, reads []setRead) (acknowledged, recovered int, twice bool) {
	var seen, reported number.Marks
	reported.Empty(len(s.ids.Texts))
	for i, r := range reads {
		seen.Empty(len(s.ids.Texts))
		for _, id := range r.ids {
			a := s.adds[id]
			switch {
			case a.outcome == 0 || a.begin > r.end:
				s.notAdded(f, id, r)
			case i == 0 && a.outcome == histories.Info && !seen.Has(id):
				recovered++
			}
			twice = twice || seen.Has(id)
			seen.Set(id)
		}
		for _, id := range s.order {
			a := s.adds[id]
			if a.outcome != histories.OK {
				continue
			}
			if i == 0 {
				acknowledged++
			}
			if seen.Has(id) || a.end > r.begin || reported.Has(id) {
				continue
			}
			reported.Set(id)
			if s.unfinished {
				f.Undecided(s.possiblyLost(id, r.end))
				continue
			}
			which := "the last"
			if i > 0 {
				which = "a final"
			}
			f.Reportf("lost", []int{a.end, r.end}, f.Only(s.ids.Texts[id]).With(fact.Missing.Is(fact.Text(s.ids.Texts[id]))),
				"%s, but op %d, %s read, did not return it", s.origin(id), r.end, which)
		}
	}
	return acknowledged, recovered, twice
}

// possiblyLost returns the reason why an element that a read of an unfinished set lacked gives no verdict.
func (s *setHistory) possiblyLost(id int32, read int) string {
	return fmt.Sprintf("%sop %d lacked %s, but its node may only lag: no final read succeeded", display.Object(s.key), read, s.ids.Texts[id])
}

// origin says how an element whose add succeeded came into the set.
func (s *setHistory) origin(id int32) string {
	if end := s.adds[id].end; end != initial.Op {
		return fmt.Sprintf("op %d added %s", end, s.ids.Texts[id])
	}
	return s.ids.Texts[id] + " is an initial element"
}

// incompleteRead describes a read that lacked an element although all adds had ended, or returns
// "". That is no anomaly before the final phase, because replicas may need time.
func (s *setHistory) incompleteRead() string {
	added := -1
	for _, id := range s.order {
		a := s.adds[id]
		added = max(added, a.begin)
		if a.outcome == histories.OK {
			added = max(added, a.end)
		}
	}
	var seen number.Marks
	for i := len(s.reads) - 2; i >= 0; i-- {
		r := s.reads[i]
		if r.begin < added {
			continue
		}
		seen.Empty(len(s.ids.Texts))
		for _, id := range r.ids {
			seen.Set(id)
		}
		for _, id := range s.order {
			if a := s.adds[id]; a.outcome == histories.OK && a.end != initial.Op && !seen.Has(id) {
				return fmt.Sprintf("reads before the last: op %d lacked %s, which op %d had added (--checker set-full judges every read)", r.end, s.ids.Texts[id], a.end)
			}
		}
	}
	return ""
}

func declareSet() checker.Declaration {
	return checker.Declaration{
		Name:    "set",
		Doc:     "the last read and every final read return all elements added: add v, read → [v, …]; one set for each key",
		Kinds:   kinds.Names("set"),
		Looks:   "whether the last read and the final reads of each set agree with the adds",
		New:     checker.Bind(setFrom),
		Options: map[string]string{"init": initialElements},
		Example: "--option init=[1,2]",
	}
}

const initialElements = "the initial elements: a list, or an object with a list for each key"

// setHistory has the operations on one set.
type setHistory struct {
	key    string           // key of the set, without quotes
	ids    number.Values    // gives each element a number, its id
	order  []int32          // ids of the elements with an add that did not fail, sorted by its begin
	adds   []setAdd         // adds that did not fail, by element; the outcome is 0 if there is none
	failed map[int32]setAdd // for each element, its first add that failed
	reads  []setRead        // successful reads, sorted by their ends
	calls  []addCall        // all adds
	// unfinished means that final reads are missing: all of them were unanswered, or the history was cut
	// short before them. The last read then proves no loss.
	unfinished bool
	// resigned has the nodes whose last final read was left to another node. No further read asks them for missing elements.
	resigned map[string]bool
}

// addCall is one call of add: its element, and the op that names it.
type addCall struct {
	id int32
	op int
}

// setAdd combines all adds of one element that did not fail. The field begin is the begin
// of the first add. The field end is the end of the add that succeeded first.
type setAdd struct {
	begin, end int
	outcome    histories.Type
}

type setRead struct {
	begin, end int
	final      bool // the read belongs to the final phase, and is not provisional
	ids        []int32
}

// tried reports whether a client had tried in vain to add the element: an add of it
// failed that had begun before the read r ended. id is the element's number.
func (s *setHistory) tried(id int32, r setRead) bool {
	a, failed := s.failed[id]
	return failed && a.begin < r.end
}

// notAdded reports an element in r that was never added: as revived if an add of it
// failed, and else as unexpected.
func (s *setHistory) notAdded(f *witness.Findings, id int32, r setRead) {
	if a := s.failed[id]; s.tried(id, r) {
		f.Reportf("revived", []int{a.end, r.end}, f.Only(s.ids.Texts[id]).With(fact.Revived.Is(fact.Text(s.ids.Texts[id]))),
			"op %d read %s, but its add failed (op %d)", r.end, s.ids.Texts[id], a.end)
		return
	}
	f.Reportf("unexpected", []int{r.end}, f.Only(s.ids.Texts[id]), "op %d read %s, which nobody had added", r.end, s.ids.Texts[id])
}

// id returns the number of an element.
func (s *setHistory) id(element []byte) int32 {
	id := s.ids.Of(element)
	if int(id) == len(s.adds) {
		s.adds = append(s.adds, setAdd{})
	}
	return id
}

// add records one call of add for an element.
func (s *setHistory) add(id int32, a setAdd) {
	if a.outcome == histories.Fail {
		if _, before := s.failed[id]; !before {
			s.failed[id] = a
		}
		return
	}
	before := s.adds[id]
	switch {
	case before.outcome == 0:
		s.order = append(s.order, id)
	case before.outcome != histories.OK:
		a.begin = before.begin
	case a.outcome == histories.OK && a.end < before.end:
		a.begin = before.begin
	default:
		return
	}
	s.adds[id] = a
}

// readSets collects the operations on each set. The sets are sorted by their first
// operation. There is at least one, even if the history has none. add is the operation that adds an element.
func readSets(ctx context.Context, f *witness.Findings, h histories.History, add string, init initial.Values) ([]*setHistory, error) {
	byKey := map[int]*setHistory{}
	var sets []*setHistory
	others := map[string]bool{}
	var err error
	calls := 0
	for c := range h.Spans() {
		if calls++; calls%1024 == 1 && ctx.Err() != nil {
			return nil, ctx.Err()
		}
		begin, end := c.Begin, c.End
		name := h.F(begin)
		if name != add && name != "read" {
			others[name] = true
		}
		if err != nil || name != add && name != "read" {
			continue
		}
		s := byKey[h.KeyID(begin)]
		if s == nil {
			s = &setHistory{key: display.Name(string(h.Key(begin))), failed: map[int32]setAdd{}, resigned: map[string]bool{}}
			byKey[h.KeyID(begin)] = s
			sets = append(sets, s)
			for _, e := range init.Elements(h.Key(begin)) {
				s.add(s.id(e), setAdd{initial.Op, initial.Op, histories.OK})
			}
		}
		if name == "read" && h.Final(begin) {
			s.unfinished, s.resigned[h.Node(begin)] = true, c.Outcome == histories.Fail && h.Error(end) == records.NotLeader
		}
		switch {
		case name == add:
			value := h.Value(begin)
			if value == nil {
				value = []byte("null")
			}
			id := s.id(value)
			s.add(id, setAdd{begin, end, c.Outcome})
			s.calls = append(s.calls, addCall{id, witness.Op(c)})
		case c.Outcome == histories.OK:
			r := setRead{begin: begin, end: end, final: h.Final(begin) && !catchup.Provisional(h, begin)}
			if raw := h.Value(end); !jsontext.Null(raw) && !jsontext.Elements(raw, func(e []byte) { r.ids = append(r.ids, s.id(e)) }) {
				err = fmt.Errorf("op %d (read): value %.80s: want a list of elements", end, raw)
			}
			s.reads = append(s.reads, r)
		}
	}
	if len(sets) == 0 {
		sets = append(sets, &setHistory{})
	}
	for _, s := range sets {
		answered := slices.ContainsFunc(s.reads, func(r setRead) bool { return r.final })
		s.unfinished = (s.unfinished || h.Completeness().Incomplete()) && !answered
		slices.SortFunc(s.reads, func(a, b setRead) int { return cmp.Compare(a.end, b.end) })
	}
	if len(others) > 0 {
		f.Skipped("operations other than " + add + " and read: " + strings.Join(slices.Sorted(maps.Keys(others)), ", "))
	}
	return sets, err
}
