package keyvalue

import (
	"slices"
	"strings"

	"github.com/torture-harness/torture/internal/base/plural"
)

// viewTeller writes the explanation of a violation.
type viewTeller struct {
	*proof
	found *violation
	// causal reports whether the model is causal memory. Otherwise each hop within a session names
	// the guarantee that it relies on.
	causal bool
}

func (t viewTeller) tell() {
	f := t.found
	wrong, missed := f.origin[f.wrong], f.origin[f.missed]
	t.casAsWrite = true
	t.needs(f.origin...)
	t.about(wrong)
	for _, path := range f.inferences {
		write, read := f.origin[path.write()], f.origin[path.read()]
		t.follow(path)
		t.stepf("so for %s, %s, which %s returned in its place", t.who(wrong), t.older(write, t.ops[read].source), t.op(read))
		t.draw(t.ops[read].source, read, "read by")
	}
	t.follow(f.path)
	read, source := f.origin[f.path[len(f.path)-1]], t.ops[wrong].source
	switch {
	case t.ops[wrong].write:
		t.stepf("so %s sees %s, but its session wrote that only later, and PRAM keeps the order of a session", t.op(read), t.written(wrong))
		t.draw(read, wrong, "session")
		t.sayOwnOrder(read, wrong)
	case source == fromInitial:
		t.stepf("so %s sees %s, and must not return %s", t.op(wrong), t.written(missed), t.valueName(wrong))
		t.sayf("%s, the initial value, although %s", t.event(wrong), t.knowledge("the write of"))
	default:
		t.stepf("so %s sees %s, which replaced %s, and must not return %s", t.op(wrong), t.written(missed), t.written(source), t.valueName(wrong))
		t.draw(source, wrong, "read by")
		t.sayf("%s, an overwritten value, although %s", t.event(wrong), t.knowledge("the newer"))
	}
	if names := f.rules.guarantees(); len(names) > 1 && !t.causal && !f.rules.has(ownReadsFirst) {
		t.stepf("%s cannot hold together: the system breaks at least one of them", plural.List(names, "and"))
	}
}

func (t viewTeller) older(first, second int32) string {
	return t.written(first) + " is older than " + t.written(second)
}

// sayOwnOrder sets the headline for a read that must see a later write of its session.
func (t viewTeller) sayOwnOrder(read, write int32) {
	if t.ops[read].source == write {
		t.sayf("%s, but wrote that value itself only later (%s)", t.event(read), t.op(write))
		return
	}
	t.sayf("%s and then %s, but its reads put that write first", t.event(read), t.did(write))
}

// knowledge returns why the session of the wrong read had to know of the missed write. If the session
// knew of it only indirectly, the words before introduce that write.
func (t viewTeller) knowledge(before string) string {
	f := t.found
	missed, seen := f.origin[f.missed], f.origin[f.path[len(f.path)-2]]
	switch {
	case seen == missed:
		return "it had itself written " + t.written(missed)
	case t.ops[seen].source == missed:
		return "it had already read " + t.written(seen)
	}
	did, follows := "read ", ", which follows "
	if t.ops[seen].write {
		did = "written "
	}
	if len(f.inferences) > 0 {
		follows = ", which its other reads put after "
	}
	return "it had already " + did + t.written(seen) + follows + before + " " + t.written(missed)
}

// follow adds a sentence for each hop of a path in the small table.
func (t viewTeller) follow(path []int32) {
	for n := 1; n < len(path); n++ {
		from, to := t.found.origin[path[n-1]], t.found.origin[path[n]]
		switch {
		case t.found.inferred[[2]int32{path[n-1], path[n]}]:
			if order := t.older(from, to); !strings.Contains(t.steps[len(t.steps)-1], order) {
				t.stepf("as shown above, %s", order)
			}
			t.draw(from, to, "older than")
		case t.namesGuarantee(from, to):
			t.stepf("%s; %s keeps this order", t.hopSentence(from, to), t.guaranteeBetween(from, to))
		default:
			t.hop(from, to)
		}
	}
}

// namesGuarantee reports whether a hop rests on one of the broken guarantees, which its sentence then names.
func (t viewTeller) namesGuarantee(from, to int32) bool {
	return !t.causal && t.ops[to].source != from && slices.Contains(t.found.rules.guarantees(), t.guaranteeBetween(from, to))
}

// guaranteeBetween returns the guarantee that keeps the order of two operations of a session.
func (t viewTeller) guaranteeBetween(first, second int32) string {
	switch a, b := t.ops[first].write, t.ops[second].write; {
	case a && b:
		return monotonicWrites
	case a:
		return readYourWrites
	case b:
		return writesFollowReads
	}
	return monotonicReads
}
