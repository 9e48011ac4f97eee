// Package totals reads the numbers with which the adds of a counter complete. A history does not say what they are: an
// echo of the amount, the total after the add, the total before it, or something else. The package infers that, so
// that all checkers of counters agree.
package totals

import (
	"fmt"
	"math"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// A Meaning is the set of the totals that the result of an add may be.
type Meaning uint8

const (
	After  Meaning          = 1 << iota // the total with the add, as in add-and-get
	Before                              // the total without it, as in get-and-add
	Either = After | Before             // each add has one of both, as after two operations were renamed to add
)

// Allows reports whether an add of amount may return number if the counter had the value found.
func (m Meaning) Allows(found, amount, number int64) bool {
	return m&After != 0 && found+amount == number || m&Before != 0 && found == number
}

// Number returns the number in the result of an add of amount. The result is that number, or the pair [amount, number].
// ok is false for any other result, and for the amount alone, which may be an echo.
func Number(amount int64, result []byte) (number int64, ok bool) {
	if part, n := jsontext.Parts(result); n == 2 {
		echo, whole := jsontext.Integer(part[0])
		number, ok = jsontext.Integer(part[1])
		return number, ok && whole && echo == amount
	}
	number, ok = jsontext.Integer(result)
	return number, ok && number != amount
}

// An Add is a successful add that has returned a number.
type Add struct {
	End            int // index of its completion
	Amount, Number int64
	Least, Most    int64 // bounds of the counter without this add, while it was open
}

// Fits reports whether the number of a is within its bounds under the meaning m.
func (a Add) Fits(m Meaning) bool {
	within := func(shift int64) bool { return a.Least+shift <= a.Number && a.Number <= a.Most+shift }
	return m&After != 0 && within(a.Amount) || m&Before != 0 && within(0)
}

// shows reports whether a is evidence that adds return totals. Other numbers fit wide bounds too, as a revision does
// after many adds of unknown outcome.
func (a Add) shows() bool {
	return a.Fits(Either) && uint64(a.Most-a.Least) <= max(magnitude(a.Number)/sharpness, sharpness*magnitude(a.Amount))
}

// Results are the results of all adds of a history.
type Results struct {
	Adds []Add // in the order of their completions
	// Meaning is the meaning under which a wrong number is a violation. It is 0 if the numbers are not to be judged.
	Meaning Meaning

	echoes  bool   // some add has returned only its amount, which need not be the total
	foreign bool   // some add has returned a value that is not known to be a total
	doubt   string // the reason why numbers that are not judged leave the history without a verdict
}

const (
	// sumMax limits the absolute values of the initial value and all amounts together, so that no bound overflows.
	sumMax = math.MaxInt64 / 2
	// majority is the factor by which the adds that fit only one meaning must outnumber the opposite ones, to rule out a mixture.
	majority = 20
	// foreignOdds is the factor by which impossible totals must outnumber the evident ones, to show that adds return something else.
	foreignOdds = 4
	// sharpness is the factor by which a number must exceed the width of its bounds, so that it hardly fits them by chance.
	sharpness = 4
)

// Read returns the results of the adds in h. init returns the initial value of the counter of an op.
// The bounds assume that each add sees all those that succeeded before it began.
func Read(h histories.History, init func(op int) int64) (r Results) {
	type sums struct {
		begun, acked [2]int64 // of the negative and of the positive amounts
		size         uint64
	}
	byKey, ackedAt := map[int]*sums{}, map[int][2]int64{}
	answers := map[int64]bool{} // the first two distinct numbers that adds have returned without a pair
	var bare []Add
	for i := range h.Len() {
		if !h.Process(i).Client() || h.F(i) != "add" {
			continue
		}
		begin, end := i, h.Pair(i)
		if h.Type(i) != histories.Invoke && end >= 0 {
			begin, end = end, i
		}
		amount, ok := jsontext.Integer(h.Value(begin))
		if !ok || h.Type(max(i, end)) == histories.Fail {
			continue
		}
		s := byKey[h.KeyID(begin)]
		if s == nil {
			s = &sums{size: magnitude(init(begin))}
			byKey[h.KeyID(begin)] = s
		}
		down, up := min(amount, 0), max(amount, 0)
		if i == begin {
			s.begun, s.size = [2]int64{s.begun[0] + down, s.begun[1] + up}, min(s.size, sumMax+1)+magnitude(amount)
			if end >= 0 && h.Type(end) == histories.OK {
				ackedAt[begin] = s.acked
			}
		}
		if h.Type(i) != histories.OK {
			continue
		}
		acked, result := ackedAt[begin], h.Value(i)
		delete(ackedAt, begin)
		s.acked = [2]int64{s.acked[0] + down, s.acked[1] + up}
		plain, isBare := jsontext.Integer(result)
		if isBare && len(answers) < 2 {
			answers[plain] = true
		}
		number, ok := Number(amount, result)
		switch a := (Add{i, amount, number, init(begin) + acked[1] + s.begun[0] - down, init(begin) + acked[0] + s.begun[1] - up}); {
		case ok && s.size <= sumMax:
			if r.Adds = append(r.Adds, a); isBare {
				bare = append(bare, a)
			}
		case isBare && !ok:
			r.echoes = r.echoes || a.Least != 0 || a.Most != 0
		case !jsontext.Null(result):
			r.foreign = true
		}
	}
	r.infer(bare, len(answers) == 1)
	return r
}

func magnitude(n int64) uint64 { return uint64(max(n, 0)) - uint64(min(n, 0)) }

// infer sets Meaning. bare are the Adds whose number came without the amount, and so may be no total. constant
// means that all such results are equal, as a status is.
func (r *Results) infer(bare []Add, constant bool) {
	misfits, first := misfitsOf(bare, Either)
	evidence := 0
	for _, a := range bare {
		if a.shows() {
			evidence++
		}
	}
	switch {
	case len(r.Adds) == 0:
	case misfits > 0 && constant, misfits >= majority+foreignOdds*evidence:
		r.foreign = true
	case misfits > evidence:
		r.foreign = true
		r.doubt = fmt.Sprintf("op %d (add %d) returned %d, which is neither the total before that add nor the total after it. %d of %d such results are no possible totals. "+
			"If they are meant as totals, they are wrong, or the option init is. Otherwise let each add complete with its amount", first.End, first.Amount, first.Number, misfits, len(bare))
	default:
		neither, _ := misfitsOf(r.Adds, Either)
		notAfter, _ := misfitsOf(r.Adds, After)
		notBefore, _ := misfitsOf(r.Adds, Before)
		switch onlyAfter, onlyBefore := notBefore-neither, notAfter-neither; {
		case onlyAfter >= majority*max(onlyBefore, 1):
			r.Meaning = After
		case onlyBefore >= majority*max(onlyAfter, 1):
			r.Meaning = Before
		default:
			r.Meaning = Either
		}
	}
}

// misfitsOf returns the number of the adds that do not fit m, and the first of them.
func misfitsOf(adds []Add, m Meaning) (n int, first Add) {
	for _, a := range adds {
		if a.Fits(m) {
			continue
		}
		if n++; n == 1 {
			first = a
		}
	}
	return n, first
}

// AllFit reports whether all Adds fit the meaning m.
func (r Results) AllFit(m Meaning) bool {
	n, _ := misfitsOf(r.Adds, m)
	return n == 0
}

// Exist reports whether some add has returned anything but its amount or null.
func (r Results) Exist() bool { return len(r.Adds) > 0 || r.foreign }

// Note tells f which results a checker judges. mixed means that they are right only under the meaning Either.
// The verdict is then unknown, since a wrong total looks the same.
func (r Results) Note(f *checker.Findings, mixed bool) {
	if r.Meaning != 0 {
		f.Looked("the totals that adds return")
	}
	if r.Meaning != 0 && r.echoes {
		f.Skipped("results of adds that equal their amounts, and so may be mere echoes")
	}
	if r.foreign {
		f.Skipped("results of adds that are not recognized as totals")
	}
	if f.Undecided(r.doubt); !mixed {
		return
	}
	which := "the adds return neither always the total after them, nor always the total before them"
	_, notAfter := misfitsOf(r.Adds, After)
	if _, notBefore := misfitsOf(r.Adds, Before); notAfter.End > 0 && notBefore.End > 0 {
		which = fmt.Sprintf("op %d returned %d, which can only be the total before its add, but op %d returned %d, which can only be the total after its add",
			notAfter.End, notAfter.Number, notBefore.End, notBefore.Number)
	}
	f.Undecided(which + ". That is a violation, unless the history mixes get-and-add with add-and-get. If it does, record the total after each add")
}
