package shapes

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/all"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/histories/meaning"
)

// lockNames says under which names the calls on a lock have their tokens and owners.
type lockNames struct {
	token, owner string // "" if the calls have none
	// unowned are calls that may belong to another owner than their process.
	unowned []histories.Span
}

// adaptLock moves fencing tokens to where checkers read them, and gives all calls of an owner
// one process.
//
// Owners count for the checker lock, and for the models owner-mutex and reentrant-mutex.
func (a *adapted) adaptLock(w meaning.Set) error {
	var ownerNamed []string
	for _, call := range a.of("acquire").sample {
		has := a.fieldsOf(call)
		for _, name := range has.names() {
			// Hazelcast's suite records the fence 0 for a lock without tokens.
			if n := asNumber(has[name]); n != nil && string(n) != "0" && namesToken(name) && (a.token == "" || name == "token") {
				a.token = name
			}
			if among(ownerNames, name) {
				ownerNamed = append(ownerNamed, name)
			}
		}
	}
	var processes map[int]histories.Process
	if len(ownerNamed) > 0 && w.Is(meaning.Owned) {
		a.owner = slices.MinFunc(ownerNamed, func(x, y string) int {
			return slices.Index(ownerNames, normal(x)) - slices.Index(ownerNames, normal(y))
		})
		processes = a.processesOfOwners()
	}
	acquires := a.of("acquire")
	listed := a.token == "" && acquires.answered == list && acquires.asked&list == 0 && onlyNumber(a.h.Value(acquires.latest.End)) != nil
	if a.token == "" && processes == nil && !listed {
		return nil
	}
	h, _, err := rewrite(a.h, false, func(op *histories.Op) error {
		if !op.Process.Client() {
			return nil
		}
		if token := a.fieldsOf(invocationOf(op.Index))[a.token]; token != nil {
			if n := asNumber(token); n != nil {
				token = n
			}
			if op.Value = token; w.Is(meaning.Owned) || w.Ops == nil {
				op.Value = fmt.Appendf(nil, `{"token":%s}`, token)
			}
		}
		if listed && op.F == "acquire" && op.Type == histories.OK { // the number may be a token
			op.Value = onlyNumber(op.Value)
		}
		if processes != nil {
			moveTo(processes, op)
		}
		return nil
	})
	a.survey = a.ofEdited(h)
	return err
}

// asNumber returns the number that a value is, or nil. It may be text, as 64 bits often are. Text with
// an exponent is more likely a hexadecimal id.
func asNumber(value []byte) []byte {
	bare := bytes.Trim(value, `"`)
	if n, ok := jsontext.Integer(bare); ok {
		return histories.Encode(n)
	}
	if jsontext.IsNumber(bare) && (len(bare) == len(value) || !bytes.ContainsAny(bare, "eE")) {
		return bare
	}
	return nil
}

// onlyNumber returns the number in a list such as [true, 7], or nil if it has none or several.
func onlyNumber(value []byte) []byte {
	var numbers [][]byte
	jsontext.Elements(value, func(e []byte) {
		if kindOf(e) == number {
			numbers = append(numbers, e)
		}
	})
	if len(numbers) != 1 {
		return nil
	}
	return numbers[0]
}

// moveTo gives op the process that processesOfOwners chose for it. It hides the op of a call that failed.
func moveTo(processes map[int]histories.Process, op *histories.Op) {
	if p, ok := processes[op.Index]; ok {
		op.Process = p
	} else if op.Process.Client() {
		hide(op)
	}
}

// processesOfOwners returns a process for each op of the calls that did not fail: the first one
// of the call's owner. A call that names no owner has that of its process. The result is nil if
// no op needs another process, or if an owner has two calls at once.
func (a *adapted) processesOfOwners() map[int]histories.Process {
	h := a.h
	ownerOf, unused := map[histories.Process]string{}, histories.Process(0)
	for call := range h.Spans() {
		p := h.Process(call.Begin)
		if ownerOf[p] == "" {
			ownerOf[p] = string(a.fieldsOf(call)[a.owner])
		}
		if !p.HasName() {
			unused = max(unused, p+1)
		}
	}
	processes, standsFor := map[int]histories.Process{}, map[string]histories.Process{}
	busyUntil, differs := map[histories.Process]int{}, false
	for call := range h.Spans() {
		own := h.Process(call.Begin)
		if name := a.fieldsOf(call)[a.owner]; name != nil {
			ownerOf[own] = string(name)
		}
		if call.Outcome == histories.Fail {
			continue
		}
		p, known := standsFor[ownerOf[own]]
		_, taken := busyUntil[own]
		switch {
		case ownerOf[own] == "":
			p, a.unowned = own, append(a.unowned, call)
		case known && busyUntil[p] > call.Begin:
			a.unowned = a.foreignReleases()
			return nil
		case !known && taken:
			p, unused = unused, unused+1
		case !known:
			p = own
		}
		standsFor[ownerOf[own]], busyUntil[p], differs = p, call.End, differs || p != own
		processes[call.Begin], processes[call.End] = p, p
	}
	if !differs {
		return nil
	}
	return processes
}

// foreignReleases returns the releases that did not fail, of processes that had not tried to acquire.
func (s *survey) foreignReleases() (releases []histories.Span) {
	acquired := map[histories.Process]bool{}
	for call := range s.h.Spans() {
		switch p, f := s.h.Process(call.Begin), s.h.F(call.Begin); {
		case call.Outcome == histories.Fail:
		case f == "acquire":
			acquired[p] = true
		case f == "release" && !acquired[p]:
			releases = append(releases, call)
		}
	}
	return releases
}

func aboutTokens(a checker.Anomaly) bool { return strings.Contains(a.Kind, "token") }

// doubtOwners returns why the anomalies of a lock may be due to a wrong idea of its owners, or "".
func (j *judgement) doubtOwners() string {
	if !j.w.Is(meaning.Owned) || j.result.Verdict != checker.Invalid || slices.ContainsFunc(j.result.Anomalies, aboutTokens) {
		return ""
	}
	if j.owner == "" {
		return j.tryFields(j.ownerCandidates(), "owner")
	}
	var culprit int
	for _, a := range j.result.Anomalies {
		first, last := slices.Min(a.Ops), slices.Max(a.Ops)
		i := slices.IndexFunc(j.unowned, func(call histories.Span) bool {
			if j.h.F(call.Begin) == "release" {
				return call.Begin <= last && call.End >= first
			}
			return call.Begin < last && j.h.F(last) == "release"
		})
		if i < 0 {
			return ""
		}
		culprit = j.unowned[i].Begin
	}
	return fmt.Sprintf("op %d (%s) may belong to another owner than its process, and the field %s does not settle that; to take each process for an owner, add %s",
		culprit, j.h.F(culprit), j.owner, Renames{{Old: j.owner}})
}

// ownerCandidates returns the fields in which a release names the acquire of another process,
// and another acquire differs.
func (j *judgement) ownerCandidates() (names []string) {
	releases := j.foreignReleases()
	if len(releases) == 0 {
		return nil
	}
	released := j.fieldsAndValue(releases[0])
	for _, name := range released.names() {
		same, other := false, false
		for _, call := range j.of("acquire").sample {
			value := j.fieldsAndValue(call)[name]
			equal := bytes.Equal(value, released[name])
			same, other = same || equal, other || value != nil && !equal
		}
		if same && other && !namesToken(name) && !hasWord(name, "node", "server", "host") {
			names = append(names, name)
		}
	}
	return names
}

// fieldsAndValue returns the fields of a call, with its argument as value if that is a scalar.
func (s *survey) fieldsAndValue(call histories.Span) fields {
	all := s.fieldsOf(call)
	if argument := s.h.Value(call.Begin); kindOf(argument)&(number|text) != 0 {
		all["value"] = argument
	}
	return all
}

// doubtTokens returns how fencing tokens that the checker skipped break their rules, or "". The
// option fenced=false says that they need not keep them.
func (j *judgement) doubtTokens() string {
	_, chosen := OptionOf(j.Choice.Options, "fenced")
	if !j.w.Is(meaning.Locks) || chosen || j.Choice.Checker == "lock-holders" || j.result.Verdict == checker.Invalid {
		return ""
	}
	if why := j.incomparableToken(); why != "" {
		return why
	}
	fenced := all.Choice{Checker: "lock", Options: []string{"fenced=true"}}
	for _, o := range j.Choice.Options {
		if strings.Contains(o, "reentrant-mutex") {
			o = "reentrant=true"
		}
		if name, _, _ := strings.Cut(o, "="); j.Choice.Checker == "lock" || name == "permits" || name == "reentrant" {
			fenced.Options = append(fenced.Options, o)
		}
	}
	candidates := []string{j.token}
	if j.token == "" {
		candidates = j.numberCandidates(j.of("acquire"))
	}
	for _, name := range candidates {
		var rs Renames
		if name != j.token && name != "value" {
			rs = Renames{{name, "token"}}
		}
		r := j.try(fenced, rs)
		if i := slices.IndexFunc(r.Anomalies, aboutTokens); i >= 0 {
			return j.offer(fmt.Sprintf("the checker skips the field %s. As a fencing token it shows %s; to judge it, use %s",
				name, r.Anomalies[i].Kind, strings.TrimSpace(j.Flags(fenced)+" "+rs.String())), "if it is no token, add "+Renames{{Old: name}}.String())
		}
	}
	return ""
}

// incomparableToken returns why a successful call has a fencing token that is no number, or "". Text in
// a field such as token usually only identifies a hold, so it is merely listed as skipped.
func (j *judgement) incomparableToken() string {
	if !decides(j.result) {
		return ""
	}
	raw := &survey{h: j.original}
	for call := range raw.h.Spans() {
		if call.Outcome != histories.OK || raw.h.F(call.Begin) != "acquire" && j.token == "" {
			continue
		}
		has := raw.fieldsOf(call)
		for _, name := range has.names() {
			value := has[name]
			if !namesToken(name) || j.token != "" && name != j.token || asNumber(value) != nil || kindOf(value) == boolean {
				continue
			}
			if name == j.token || kindOf(value) != text || hasWord(name, "fence", "fencing") {
				return j.offer(fmt.Sprintf("op %d (%s) has %s in the field %.40s: want a number as the fencing token", call.End, raw.h.F(call.End), abridged(value), name),
					"if it is no fencing token, add "+Renames{{Old: name}}.String())
			}
			if skipped := fmt.Sprintf("the field %.40s, which is text and so no fencing token", name); !slices.Contains(j.result.Unchecked, skipped) {
				j.result.Unchecked = append(j.result.Unchecked, skipped)
			}
		}
	}
	return ""
}
