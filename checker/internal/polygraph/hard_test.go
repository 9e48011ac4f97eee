package polygraph

import (
	"context"
	"errors"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker/internal/checkertest"
)

// formula is in conjunctive normal form. Its literals are those of the search.
type formula struct {
	variables int
	clauses   []clause
}

func randomFormula(r *rand.Rand, variables, clauses int) formula {
	f := formula{variables: variables}
	for range clauses {
		var c clause
		for _, v := range r.Perm(variables)[:3] {
			c = append(c, literal(2*v+r.IntN(2)))
		}
		f.clauses = append(f.clauses, c)
	}
	return f
}

// pigeons says that each pigeon has a hole of its own.
func pigeons(n, holes int) formula {
	f := formula{variables: n * holes}
	for p := range n {
		var somewhere clause
		for h := range holes {
			sits := literal(2 * (p*holes + h))
			somewhere = append(somewhere, sits)
			for other := range p {
				f.clauses = append(f.clauses, clause{sits.not(), literal(2 * (other*holes + h)).not()})
			}
		}
		f.clauses = append(f.clauses, somewhere)
	}
	return f
}

func (f formula) satisfiable() bool {
	for values := range literal(1) << f.variables {
		holds := func(l literal) bool { return values>>(l>>1)&1 != l&1 }
		if !slices.ContainsFunc(f.clauses, func(c clause) bool { return !slices.ContainsFunc(c, holds) }) {
			return true
		}
	}
	return false
}

// problem returns a history that satisfies a level exactly if the formula is satisfiable.
//
// A key with two writers, each with a reader, is a choice between two gates. A gate is the
// dependency from one reader to the other writer. Each variable has a choice, whose gates say
// which literal is false. So has each place in a clause: its gates say that the clause relies on
// it, or not. Reads join the gates that must not all be open to a cycle.
func (f formula) problem(level Level) Problem {
	type gate struct{ in, out int32 }
	p, keys := Problem{Level: level}, int32(0)
	choice := func() []gate {
		t := int32(p.Txns)
		p.Writes, p.Reads = append(p.Writes, Write{t, keys}, Write{t + 1, keys}), append(p.Reads, Read{t + 2, keys, t}, Read{t + 3, keys, t + 1})
		p.Txns, keys = p.Txns+4, keys+1
		return []gate{{t + 2, t + 1}, {t + 3, t}}
	}
	forbid := func(gates ...gate) {
		for i, g := range gates {
			p.Writes, p.Reads = append(p.Writes, Write{g.out, keys}), append(p.Reads, Read{gates[(i+1)%len(gates)].in, keys, g.out})
			keys++
		}
	}
	var isFalse []gate // by literal
	for range f.variables {
		isFalse = append(isFalse, choice()...)
	}
	for _, c := range f.clauses {
		var unused []gate
		for _, l := range c {
			place := choice()
			forbid(place[0], isFalse[l])
			unused = append(unused, place[1])
		}
		forbid(unused...)
	}
	return p
}

// verdictOf returns the verdict of the search alone, and verifies an order.
func verdictOf(t testing.TB, p Problem) Verdict {
	t.Helper()
	h, err := index(p)
	if err != nil {
		t.Fatal(err)
	}
	found := search(h, &budget{ctx: t.Context(), limit: baseBudget})
	if found.verdict == Satisfied && !h.allows(found.order) {
		t.Fatalf("the order %v is wrong", found.order)
	}
	if found.verdict == Refuted && search(h.restrict(found.suspects), &budget{ctx: t.Context(), limit: baseBudget}).verdict != Refuted {
		t.Fatalf("the suspects %v are not refuted by themselves", found.suspects)
	}
	return found.verdict
}

func TestDecidesFormulas(t *testing.T) {
	verdicts := map[Verdict]int{}
	checkertest.Sample(t, 1000, func(t *testing.T, r *rand.Rand) {
		n := 4 + r.IntN(9)
		f := randomFormula(r, n, 5*n)
		got := verdictOf(t, withoutHint(f.problem(Level(r.IntN(3))), r))
		if verdicts[got]++; got == Undecided || f.satisfiable() != (got == Satisfied) {
			t.Fatalf("the verdict on %v is %d", f, got)
		}
	})
	if min(verdicts[Satisfied], verdicts[Refuted]) < checkertest.Due(200) {
		t.Errorf("the verdicts are %v", verdicts)
	}
}

func TestRefutesPigeons(t *testing.T) {
	for level := range Level(3) {
		if got := verdictOf(t, pigeons(6, 6).problem(level)); got != Satisfied {
			t.Errorf("%s: the verdict on six pigeons in six holes is %d", levelNames[level], got)
		}
		if got := verdictOf(t, pigeons(6, 5).problem(level)); got != Refuted {
			t.Errorf("%s: the verdict on six pigeons in five holes is %d", levelNames[level], got)
		}
		// The formula needs each clause, so the core needs each transaction.
		p := pigeons(3, 2).problem(level)
		r := decide(t, p)
		if len(r.Core) != p.Txns || !r.Minimal || r.Proof == nil {
			t.Fatalf("%s: three pigeons in two holes give %+v", levelNames[level], r)
		}
		plain{Problem: p}.checkProof(t, r.Proof, r.Core, nil)
	}
}

func TestBudgetEnds(t *testing.T) {
	p := pigeons(12, 11).problem(Serializable)
	p.Budget = 1_000_000
	r := decide(t, p)
	if r.Verdict != Undecided || r.Steps <= p.Budget || r.Steps > p.Budget+p.Budget/10 {
		t.Errorf("the verdict is %d after %d steps", r.Verdict, r.Steps)
	}
	if again := decide(t, p); !reflect.DeepEqual(r, again) {
		t.Errorf("the result is first %+v, and then %+v", r, again)
	}
}

func TestRefutationOutlivesItsBudget(t *testing.T) {
	p := pigeons(4, 3).problem(Serializable)
	p.Budget = decide(t, p).Steps
	r := decide(t, p)
	h, _ := index(p)
	if r.Verdict != Refuted || r.Minimal || search(h.restrict(r.Core), &budget{ctx: t.Context(), limit: baseBudget}).verdict != Refuted {
		t.Errorf("the result is %+v", r)
	}
}

// Each transaction of this core is needed, and to show that takes a search for each. A larger
// budget for the verdict does not go into that.
func TestExplanationHasItsOwnBound(t *testing.T) {
	p := pigeons(5, 4).problem(Serializable)
	p.Budget = 1 << 60
	if r := decide(t, p); r.Verdict != Refuted || r.Minimal {
		t.Errorf("the verdict is %d, and minimal is %v", r.Verdict, r.Minimal)
	}
}

// lateContext ends after some questions.
type lateContext struct {
	context.Context
	questions int
}

func (c *lateContext) Err() error {
	if c.questions--; c.questions < 0 {
		return context.Canceled
	}
	return nil
}

func TestStopsWithContext(t *testing.T) {
	p := pigeons(14, 13).problem(Serializable)
	p.Budget = 1 << 60
	if _, err := Decide(&lateContext{t.Context(), 5}, p); !errors.Is(err, context.Canceled) {
		t.Errorf("the error is %v", err)
	}
}
