package nemesis

import (
	"math"
	"math/rand/v2"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
)

// drawParams draws the severity of a fault of kind k, such as the probability of message
// loss. Kinds without different severities, such as kill, get no parameters.
func drawParams(r *rand.Rand, k Kind) Params {
	if draw := table[k].draw; draw != nil {
		return draw(r)
	}
	return Params{}
}

// drawClock draws a clock fault on Jepsen's scale (jepsen.nemesis.time). A clock jumps
// or strobes by 4 ms to 262 s. A strobing clock stays at either end for 1 ms to 1 s. A
// drifting clock is faster or slower by 0.1 % up to a factor of two.
func drawClock(r *rand.Rand) Params {
	sign := 1 - 2*r.IntN(2)
	offset := randomDuration(r, 4*time.Millisecond, 262*time.Second) * histories.Duration(sign)
	switch r.IntN(3) {
	case 0:
		return Params{Shape: "jump", Offset: offset}
	case 1:
		return Params{Shape: "strobe", Offset: offset, Period: randomDuration(r, time.Millisecond, time.Second)}
	}
	factor := logUniform(r, 0.001, 1)
	if sign < 0 {
		factor = round(-factor / (1 + factor)) // the inverse of the faster speed
	}
	return Params{Shape: "drift", Drift: factor}
}

// randomDuration draws a log-uniform duration between low and high, rounded to 0.1 ms.
func randomDuration(r *rand.Rand, low, high time.Duration) histories.Duration {
	return histories.Duration(time.Duration(logUniform(r, float64(low), float64(high))).Round(100 * time.Microsecond))
}

// logUniform draws a number between low and high, rounded to three significant digits.
// Each order of magnitude is equally likely.
func logUniform(r *rand.Rand, low, high float64) float64 {
	x := round(low * math.Exp(r.Float64()*math.Log(high/low)))
	return min(max(x, low), high)
}

// round rounds x to three significant digits.
func round(x float64) float64 {
	unit := math.Pow(10, math.Floor(math.Log10(math.Abs(x)))-2)
	if unit < 1 {
		inverse := math.Round(1 / unit) // exact, so that 0.25 stays 0.25
		return math.Round(x*inverse) / inverse
	}
	return math.Round(x/unit) * unit
}

// draws are the random numbers of one kind of fault in a schedule. They do not depend on the other kinds of the plan.
type draws struct {
	ctx gen.Context
	n   uint64 // number of the kind's faults that are over
}

// rand returns the random generator for one draw of the kind's n-th fault, such as drawShape.
func (d draws) rand(n, draw uint64) *rand.Rand { return d.ctx.At(n).At(draw).Rand() }
