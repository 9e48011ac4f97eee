package shapes

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/base/shell"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/meaning"
	runs "github.com/torture-harness/torture/internal/targets/registers"
)

// InitOption returns the option init with the value that the registers of h evidently begin with,
// such as init=0. It returns "" if they begin as null, or if h does not show it. A value that
// clients write is never evident, since its early read may be an anomaly.
func InitOption(h histories.History) string {
	a, err := adapt(h, kinds.CheckerNamed("key-value").Operations)
	if err != nil {
		return ""
	}
	a.adaptPairs(false)
	if op := initialRead(a.h); op >= 0 && !a.triesToWrite(a.h.Value(op)) {
		return "init=" + string(a.h.Value(op))
	}
	return ""
}

// triesToWrite reports whether a write or cas of any outcome has this new value.
func (s *survey) triesToWrite(value []byte) bool {
	for call := range s.h.Spans() {
		if bytes.Equal(newValue(s.h, call.Begin), value) {
			return true
		}
	}
	return false
}

// newValue returns the value that a write or cas stores. It returns nil for another op.
func newValue(h histories.History, op int) []byte {
	switch h.F(op) {
	case "write":
		return h.Value(op)
	case "cas":
		part, _ := jsontext.Parts(h.Value(op))
		return part[1]
	}
	return nil
}

// adaptSiblings reduces the history of a run to single values, as the run itself does for a model of
// key-value. A leaderless target has deletes, and its reads return lists of concurrent values.
//
// If all reads return lists, the deletes and the reads of several values are left out.
func (a *adapted) adaptSiblings() {
	if a.of("delete").first < 0 && a.of("read").answered&list == 0 {
		return
	}
	plain, leftOut := runs.Plain(a.h)
	a.survey = a.ofEdited(plain)
	if leftOut > 0 {
		a.leftOut = runs.LeftOut
	}
}

// adaptPairs gives keys to calls that have none, if the values of their writes are pairs. A pair is
// [key value], unless areValues is set: then all calls get one key, so that the checker does not
// split them either. If another value is no pair, the history stays as it is.
func (a *adapted) adaptPairs(areValues bool) {
	writes := a.of("write")
	isNoPair := func(call histories.Span) bool {
		_, n := jsontext.Parts(a.h.Value(call.Begin))
		return n != 2
	}
	if writes.keyed || writes.asked&list == 0 || !areValues && slices.ContainsFunc(writes.sample, isNoPair) {
		return
	}
	h, _, err := rewrite(a.h, !areValues, func(op *histories.Op) error {
		switch end := a.h.Pair(op.Index); {
		case !op.Process.Client() || op.Key != nil:
		case areValues:
			op.Key = histories.Encode("register")
		case op.Value == nil && end > op.Index: // only the answer names the key
			pair, _ := jsontext.Parts(a.h.Value(end))
			op.Key = pair[0]
		}
		return nil
	})
	if err == nil {
		a.survey, a.split = a.ofEdited(h), !areValues
	}
}

// doubtPairs returns why pairs that were split may be the values of one register, or "". A client
// must name the key that it reads, so only reads without an argument raise that doubt. The verdict
// stands if both readings agree, and each read has a key.
func (j *judgement) doubtPairs() string {
	reads := j.of("read")
	if !j.split || !reads.succeeded || j.original.Value(reads.latest.Begin) != nil {
		return ""
	}
	g := j.Guard
	g.NoTuples = true
	r := g.judge(j.ctx, j.original).result
	if !decides(r) || r.Verdict == j.result.Verdict && reads.keyless < 0 {
		return ""
	}
	return j.offer(fmt.Sprintf("the values are pairs, but the invocation of op %d (read) names no key; if they are the values of one register, the history is %s: then add --independent=false",
		reads.latest.End, r.Verdict), "if they are [key value], add --independent")
}

// initialRead returns a read that shows another initial value than null, or -1. Such a read returns
// a placeholder such as 0 before any write of that value to its key has begun. If any read returns
// null, the registers begin as null, and the placeholder may be corrupt data.
func initialRead(h histories.History) int {
	type write struct {
		key   int
		value string
	}
	first, written := -1, map[write]bool{}
	for i := range h.Len() {
		if !h.Process(i).Client() {
			continue
		}
		switch f, value := h.F(i), h.Value(i); {
		case first < 0 && isPlaceholder(newValue(h, i)):
			written[write{h.KeyID(i), string(newValue(h, i))}] = true
		case f != "read" && f != "read-init" || h.Type(i) != histories.OK:
		case value == nil:
			return -1
		case first < 0 && isPlaceholder(value) && !written[write{h.KeyID(i), string(value)}]:
			first = i
		}
	}
	return first
}

// isPlaceholder reports whether value is one that clients commonly record for an unwritten key.
func isPlaceholder(value []byte) bool {
	if kindOf(value) == text {
		return len(value) <= len(`":not-found"`) && among(placeholders, strings.Trim(string(value), `":`))
	}
	return string(value) == "0"
}

// doubtInit returns why the anomalies may rest on a wrong initial value, or "". The minimal history
// of a value that nobody wrote has no write, and keeps its verdict.
func (j *judgement) doubtInit() string {
	_, given := OptionOf(j.Choice.Options, "init")
	if given || !j.w.Is(meaning.JoinsKeys) || j.result.Verdict != checker.Invalid || j.of("write").first < 0 {
		return ""
	}
	op := initialRead(j.h)
	if op < 0 {
		return ""
	}
	return j.offer(j.show(op)+" precedes every write of that value, and no read returns null",
		"if the keys begin with it, add --option "+shell.Word("init="+string(j.h.Value(op))), "otherwise add --option init=null")
}

// doubtSessions returns how the verdict changes if the sessions are others than the checker has
// assumed, or "". Another field may name them, or the field session may be on some calls only.
func (j *judgement) doubtSessions() string {
	reads := j.of("read")
	if !j.w.Is(meaning.JoinsKeys) || j.ofRun || !decides(j.result) || !reads.succeeded {
		return ""
	}
	calls := slices.Concat(j.of("write").sample, reads.sample)
	if !slices.ContainsFunc(calls, j.namesSession) {
		has := j.additional(reads.latest.End)
		maps.Copy(has, j.additional(reads.latest.Begin))
		return j.tryFields(slices.DeleteFunc(has.names(), func(name string) bool { return !among(sessionNames, name) }), "session")
	}
	bare := j.lacksItsSession(calls)
	if bare < 0 {
		return ""
	}
	rs := Renames{{Old: "session"}}
	if r := j.try(j.Choice, rs); decides(r) && r.Verdict != j.result.Verdict {
		return fmt.Sprintf("%s lacks the field session, which other calls of its process have: want it in all of them; if each process is a session, the history is %s: then add %s", j.show(bare), r.Verdict, rs)
	}
	return ""
}

func (s *survey) namesSession(call histories.Span) bool {
	return !jsontext.Null(s.h.Ext(call.Begin, "session")) || !jsontext.Null(s.h.Ext(call.End, "session"))
}

// lacksItsSession returns one of the calls that names no session, although another call of its
// process does. It returns -1 if there is none.
func (s *survey) lacksItsSession(calls []histories.Span) int {
	named := map[histories.Process]bool{}
	for _, call := range calls {
		if s.namesSession(call) {
			named[s.h.Process(call.Begin)] = true
		}
	}
	for _, call := range calls {
		if named[s.h.Process(call.Begin)] && !s.namesSession(call) {
			return call.End
		}
	}
	return -1
}
