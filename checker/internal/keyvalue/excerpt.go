package keyvalue

import (
	"slices"

	"github.com/torture-harness/torture/checker/internal/witness"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// selection collects the operations of an excerpt. Beside those of the proof, it takes those
// without which they would mean something else. A read needs the write of its value. A write of
// unknown outcome needs a read which shows that it took effect.
type selection struct {
	*proof
	chosen   []int32
	has      map[int32]bool
	observed map[int32]bool // values that a selected read returned
}

// excerpt returns the calls that show the proof's anomaly by themselves.
func (p *proof) excerpt() []histories.Op {
	s := selection{proof: p, has: map[int32]bool{}, observed: map[int32]bool{}}
	for _, i := range p.used {
		s.add(i)
	}
	for n := 0; n < len(s.chosen); n++ {
		if o := &p.ops[s.chosen[n]]; o.write && o.unsure && !s.observed[o.value] {
			s.add(p.values[o.value].reader)
		}
	}
	indices := slices.Clone(p.named)
	for _, i := range s.chosen {
		o := &p.ops[i]
		indices = append(indices, int(o.end))
		if o.source == fromFailed {
			indices = append(indices, int(p.values[o.value].failed))
		}
	}
	calls := witness.Calls(p.h, indices)
	s.weakenCas(calls)
	return calls
}

// add selects an operation, its source, and the other half of a cas. It ignores negative numbers.
func (s *selection) add(first int32) {
	for todo := []int32{first}; len(todo) > 0; todo = todo[1:] {
		i := todo[0]
		if i < 0 || s.has[i] {
			continue
		}
		o := &s.ops[i]
		s.chosen, s.has[i] = append(s.chosen, i), true
		todo = append(todo, o.source)
		s.observed[o.value] = s.observed[o.value] || !o.write
		switch {
		case o.cas && !o.write:
			todo = append(todo, i+1)
		case o.cas && !s.casAsWrite:
			todo = append(todo, i-1)
		}
	}
}

// weakenCas turns a cas into a write if its read is not selected, and needs a source. The
// excerpt would otherwise need every earlier cas of the key, back to the last plain write.
func (s *selection) weakenCas(calls []histories.Op) {
	weakened := map[int]bool{} // by index in the history
	for _, i := range s.chosen {
		if o := &s.ops[i]; o.cas && o.write && !s.has[i-1] && s.ops[i-1].source != fromInitial {
			weakened[int(o.begin)], weakened[int(o.end)] = true, true
		}
	}
	for i := range calls {
		if call := &calls[i]; weakened[call.Index] {
			call.F, call.Value = "write", s.writeOf(call)
		}
	}
}

// writeOf returns the value of a write that stores the new value of a cas.
func (s *selection) writeOf(cas *histories.Op) []byte {
	part, n := jsontext.Parts(cas.Value)
	if n != 2 {
		return nil
	}
	if cas.Key != nil || !s.paired {
		return part[1]
	}
	change, n := jsontext.Parts(part[1])
	if n != 2 {
		return nil
	}
	return slices.Concat([]byte("["), part[0], []byte(","), change[1], []byte("]"))
}
