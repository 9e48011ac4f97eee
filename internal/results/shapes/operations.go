package shapes

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/all"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/meaning"
)

// renamesMax is the number of operations up to which a reason has a flag for each.
const renamesMax = 5

// unknownOperations returns the operations that the workload lacks, and of which a call may have had an
// effect or has an answer.
func (j *judgement) unknownOperations() (all []*calls) {
	for _, c := range j.ops {
		own := (j.ofRun || j.w.Is(meaning.JudgesRecords)) && slices.Contains(checker.OwnOperations, c.name)
		matters := c.succeeded || c.first >= 0 && j.result.Verdict != checker.Valid
		if !j.w.Has(c.name) && !own && matters && !j.judgedAsWrite(c) {
			all = append(all, c)
		}
	}
	return all
}

// judgedAsWrite reports whether the checker takes the calls of another operation for writes, and
// may be right.
func (j *judgement) judgedAsWrite(c *calls) bool {
	mayRead := onlyReads(c.name) || c.succeeded && c.asked == 0 && j.result.Verdict == checker.Invalid && !among(overwriting, c.name)
	if mayRead && j.w.Is(meaning.OthersWrite) {
		return false
	}
	return !slices.ContainsFunc(c.sample, func(call histories.Span) bool {
		switch j.Choice.Checker {
		case "session":
			return j.h.Ext(call.End, "version") == nil && j.h.Ext(call.End, "idx") == nil
		case "lock":
			return j.w.Number == "" || j.fieldsOf(call)["token"] == nil || hasWord(c.name, "acquire", "release", "lock", "unlock")
		}
		return !j.w.Is(meaning.OthersWrite)
	}) && (c.succeeded || j.w.Is(meaning.OthersWrite))
}

// doubtOperations returns why operations that the workload lacks could change the verdict, or "".
func (j *judgement) doubtOperations() string {
	unknownOps := j.unknownOperations()
	if len(unknownOps) == 0 {
		return ""
	}
	var names []string
	var skipping Renames
	for _, c := range unknownOps[:min(len(unknownOps), renamesMax)] {
		names, skipping = append(names, fmt.Sprintf("%.40q", c.name)), append(skipping, Rename{Old: c.name})
	}
	why := fmt.Sprintf("the checker has the operations %s, but not %s (op %d)", j.w.Names(), strings.Join(names, ", "), unknownOps[0].first)
	skipsOwn := j.w.Number == "" && slices.ContainsFunc(unknownOps, func(c *calls) bool { return slices.Contains(checker.OwnOperations, c.name) })
	if j.w.Is(meaning.JudgesAnyName) && !skipsOwn {
		if advice := j.otherWorkload(); advice != "" && j.result.Verdict == checker.Invalid && j.w.Number == "" {
			return why + advice
		}
		return ""
	}
	including := j.likelyRenames(unknownOps[:len(names)])
	var included checker.Result
	if len(including) > 0 {
		included = j.try(j.Choice, including)
	}
	if included.Verdict != checker.Valid && j.keepUnexplained(unknownOps) {
		j.result.Unchecked = append(j.result.Unchecked, "operations that the checker lacks, and that cannot explain these anomalies: "+strings.Join(names, ", "))
		return ""
	}
	if len(unknownOps) > renamesMax {
		return fmt.Sprintf("%s and %d more; --rename gives each another name, or leaves it out", why, len(unknownOps)-renamesMax)
	}
	if advice := j.otherWorkload(); advice != "" {
		return why + advice
	}
	if decides(included) {
		j.offer(why, "to judge these calls too, add "+including.String())
	}
	if unknownOps[0].name == "" {
		return j.offer(why, "if another field names the operation, --rename can move it to f")
	}
	return j.offer(why, "if they neither read nor change the data, add "+skipping.String())
}

// doubtAdministration returns why an administrative call may explain the anomalies, or "". The call
// must lie between the ops of each: the first that prepares the data, a teardown, or one that
// closes a session.
func (j *judgement) doubtAdministration() string {
	if j.result.Verdict != checker.Invalid || len(j.hidden) == 0 {
		return ""
	}
	h, prepared := j.original, false
	for call := range h.Spans() {
		name := h.F(call.Begin)
		replacesData := !prepared && hasWord(name, preparing...) || hasWord(name, "teardown")
		closes := j.w.Is(meaning.Locks) && hasWord(name, closing...)
		if call.Outcome == histories.Fail || !replacesData && !closes || !slices.Contains(j.hidden, name) {
			continue
		}
		prepared = prepared || hasWord(name, preparing...)
		unexplained := func(a checker.Anomaly) bool {
			precedesCall := func(op int) bool { return op < call.End && (replacesData || h.Process(op) == h.Process(call.Begin)) }
			return !slices.ContainsFunc(a.Ops, precedesCall) || slices.Max(a.Ops) < call.Begin || aboutTokens(a) || j.causeOf(a) == kinds.NoUpdate
		}
		if !slices.ContainsFunc(j.result.Anomalies, unexplained) {
			return fmt.Sprintf("the checker skips op %d (%.40s), which may have changed the object; if it did not, add %s", call.Begin, name, Renames{{Old: name}})
		}
	}
	return ""
}

// likelyRenames returns a rename for each of the operations that resembles one of the workload.
func (j *judgement) likelyRenames(unknownOps []*calls) (rs Renames) {
	for _, c := range unknownOps {
		name := j.likelyName(c, j.w)
		if name == j.w.Reader() && j.w.Is(meaning.JudgesFinals) && j.followsUpdates(c, j.w) {
			name = "final-" + name
		}
		if name != "" && c.name != "" {
			rs = append(rs, Rename{c.name, name})
		}
	}
	return rs
}

// followsUpdates reports whether the calls c begin after all calls that change the object.
func (s *survey) followsUpdates(c *calls, w meaning.Set) bool {
	return !slices.ContainsFunc(w.Ops, func(o meaning.Operation) bool { return !o.Observes() && s.of(o.Name).last > c.first })
}

// likelyName returns the operation of a workload that the calls c resemble most, or "".
func (s *survey) likelyName(c *calls, w meaning.Set) string {
	if hasWord(c.name, unparalleled...) || hasWord(c.name, "append") && !w.Is(meaning.Collects) {
		return ""
	}
	returns := c.answered != 0 && (c.asked == 0 || onlyReads(c.name))
	removes := hasWord(c.name, "remove", "delete", "del", "clear", "reset", "dec", "decr", "decrement", "sub", "subtract")
	best, most := "", 0
	for _, o := range w.Ops {
		known, score := s.of(o.Name), 0
		switch o.Role {
		case meaning.ReturnsOne, meaning.ReturnsAny:
			score = oneIf(returns)
		case meaning.ReturnsAll:
			score = 2 * oneIf(returns && c.answered == list)
		case meaning.Writes:
			score = oneIf(c.asked != 0 && !returns && !removes)
		case meaning.Transacts:
			score = oneIf(c.answered == list && s.namesMops(c))
		case meaning.Plain:
			score = oneIf(len(w.Ops) == 1 || o.Reads && returns)
		}
		if alike := known.succeeded && known.asked == c.asked && known.answered == c.answered; alike && !removes && (score > 0 || !w.Is(meaning.Locks) && o.Role == meaning.Plain && c.answered != 0) {
			score += 2
		}
		if resembles := slices.Contains(meanings(c.name), o.Name) || hasWord(c.name, o.Name); resembles && (score > 0 || o.Role == meaning.Plain || o.Role == meaning.Swaps || c.answered == 0) {
			score += 4
		}
		if o.Name == "strong-read" && score > 0 && s.of("read").answered&list == 0 {
			score += 8
		}
		if score > most {
			best, most = o.Name, score
		}
	}
	return best
}

// namesMops reports whether the first successful call has a list of micro-operations.
func (s *survey) namesMops(c *calls) bool {
	part, _ := jsontext.Parts(s.h.Value(c.sample[0].End))
	return kindOf(part[0]) == list
}

func oneIf(b bool) int {
	if b {
		return 1
	}
	return 0
}

// RenamesToGuess returns renames with which Guess finds a workload for h, or nil if it finds none.
// Of several workloads it takes that which needs the fewest.
func RenamesToGuess(h histories.History) (best Renames) {
	a, err := adapt(h, meaning.Set{})
	if err != nil || len(a.ops) > renamesMax {
		return nil
	}
	for _, fit := range []string{"linearizable model=register", "set", "counter", "total-queue", "dirty-reads", "bank", "linearizable model=mutex", "list-append"} {
		words := strings.Fields(fit)
		w, _ := workloadOf(all.Choice{Checker: words[0], Options: words[1:]})
		j := judgement{w: w, adapted: a}
		unknownOps := slices.DeleteFunc(slices.Clone(a.ops), func(c *calls) bool { return j.w.Has(c.name) })
		rs := j.likelyRenames(unknownOps)
		byNameAlone := !slices.ContainsFunc(rs, func(r Rename) bool { return !slices.Contains(meanings(r.Old), r.New) })
		recognised := byNameAlone || len(unknownOps) == 1 && len(a.ops) > 1 && a.of(unknownOps[0].name).asked == 0
		if len(rs) == 0 || len(rs) < len(unknownOps) || !recognised || best != nil && len(rs) >= len(best) {
			continue
		}
		if rs.allowGuess(h) {
			best = rs
		}
	}
	if best != nil {
		return best
	}
	for _, rs := range append(a.memberRenames(), a.stepRenames()) {
		if rs != nil && rs.allowGuess(h) {
			return rs
		}
	}
	return nil
}

// allowGuess reports whether Guess finds a workload for h with the renames rs.
func (rs Renames) allowGuess(h histories.History) bool {
	renamed, _, err := rs.Apply(h, false)
	if err == nil {
		_, err = Guess(renamed)
	}
	return err == nil
}

// stepRenames returns the renames for micro-operations with names such as read and put, or nil if there are none.
func (s *survey) stepRenames() (rs Renames) {
	for _, call := range s.of("txn").sample {
		jsontext.Elements(s.h.Value(call.End), func(mop []byte) {
			part, _ := jsontext.Parts(mop)
			name := strings.Trim(string(part[0]), `":`)
			for _, step := range []string{"read", "write"} {
				if r := (Rename{name, step[:1]}); r.Old != r.New && slices.Contains(meanings(name), step) && !slices.Contains(rs, r) {
					rs = append(rs, r)
				}
			}
		})
	}
	return rs
}

// memberRenames returns one rename each for the first few members of arguments that checkers would spell
// otherwise, such as idempotency_key.
func (s *survey) memberRenames() (rs []Renames) {
	for _, c := range s.ops {
		if !c.succeeded {
			continue
		}
		for _, name := range slices.Sorted(maps.Keys(membersOf(s.h.Value(c.latest.Begin)))) {
			if normal(name) != name {
				rs = append(rs, Renames{{name, normal(name)}})
			}
		}
	}
	return rs[:min(len(rs), trialsMax)]
}

// OneSided returns why h shows nothing about any workload, or "": its clients only read, or only
// add. Administrative operations do not count.
func OneSided(h histories.History) string {
	a, err := adapt(h, meaning.Set{})
	only := func(f string) bool {
		return err == nil && len(a.ops) > 0 && !slices.ContainsFunc(a.ops, func(c *calls) bool { return !slices.Contains(meanings(c.name), f) })
	}
	switch {
	case only("read"):
		return "the clients only read, so no read can show the effect of a write"
	case only("add") && !slices.ContainsFunc(a.ops, func(c *calls) bool { return c.name == "insert" }): // the results of inserts may show an anomaly
		return "the clients only add, so no read can show the effect of an add"
	}
	return ""
}
