package spread

import "github.com/torture-harness/torture/internal/histories/catchup"

// A Finding is a reason why a history without anomalies is not valid. The zero value means that there is none.
type Finding struct {
	Why   string
	cause cause
}

// Causes are in the order of their gravity.
type cause uint8

const (
	tooLittle  cause = iota // the test did too little
	undecided               // the system was still catching up, or has invented a value
	standstill              // the system stands still, or lacks acknowledged data
)

// TooLittle returns the Finding of a test that did too little for a verdict. An empty reason gives the zero value.
func TooLittle(why string) Finding { return Finding{why, tooLittle} }

// Standstill returns the Finding of a system that stands still, or lacks acknowledged data, at a time without faults.
// A system that was still catching up at the end gets no such blame. An empty reason gives the zero value.
func (t Timeline) Standstill(why string) Finding {
	switch {
	case why == "":
		return Finding{}
	case catchup.EndsArriving(t.h):
		return Finding{catchup.StillArriving, undecided}
	}
	return Finding{why, standstill}
}

// AtEnd is Standstill for the evidence of final operations. If a fault was still in force, the test has done too little.
func (t Timeline) AtEnd(why string) Finding {
	if !t.healed {
		return TooLittle(why)
	}
	return t.Standstill(why)
}

// CatchingUp is AtEnd for a system that lacks data, but still made progress when the final operations ended.
func (t Timeline) CatchingUp(why string) Finding {
	if !t.healed {
		return TooLittle(why)
	}
	return Finding{why, undecided}
}

// Findings is checker.Findings, or a type that embeds it.
type Findings interface {
	Vacuous(why string)
	Stalled(why string)
	Undecided(why string)
}

// Report adds the Finding to f. The verdict is then at best Vacuous if the test did too little, and else at best Unknown.
func (x Finding) Report(f Findings) {
	switch x.cause {
	case tooLittle:
		f.Vacuous(x.Why)
	case standstill:
		f.Stalled(x.Why)
	case undecided:
		f.Undecided(x.Why)
	}
}

// Gravest returns the first of the findings with the gravest cause.
func Gravest(findings ...Finding) (gravest Finding) {
	for _, x := range findings {
		if gravest.Why == "" || x.cause > gravest.cause {
			gravest = x
		}
	}
	return gravest
}
