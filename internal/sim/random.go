package sim

import (
	"hash/fnv"
	"math"
	"math/rand/v2"
	"time"

	"github.com/torture-harness/torture/histories"
)

// Random numbers depend on the name of a decision, on the virtual time, and on the
// number of draws for that name in the same tick. They do not depend on other names or
// earlier ticks. If an operation is removed from a run, later decisions therefore
// change as little as possible. Shrinking relies on that.

// tick is a period of virtual time. A random number does not depend on how many were
// drawn in earlier ticks.
const tick = time.Millisecond

// A stream provides the random numbers for one kind of decision, such as the delays of
// one link.
type stream struct {
	seed  uint64
	ticks uint64 // number of the tick in which draw was called last
	count uint64 // number of calls of draw in that tick
}

// named returns the random numbers for the decision with the given name. Other names
// and seeds give other numbers.
func named(seed uint64, name string) *stream {
	h := fnv.New64a()
	h.Write([]byte(name))
	return &stream{seed: mix(seed, h.Sum64())}
}

// draw returns a generator with the random numbers for one decision, at virtual time
// now.
func (s *stream) draw(now histories.Time) dice {
	if ticks := uint64(now) / uint64(tick); ticks != s.ticks {
		s.ticks, s.count = ticks, 0
	}
	s.count++
	return dice{mix(mix(s.seed, s.ticks), s.count)}
}

// skip changes the stream as if draw had been called draws times.
func (s *stream) skip(now histories.Time, draws int) {
	if draws > 0 {
		s.draw(now)
		s.count += uint64(draws) - 1
	}
}

// mix returns a hash of a and b, by the last step of SplitMix64 (Steele, Lea and Flood,
// OOPSLA 2014).
func mix(a, b uint64) uint64 {
	x := a ^ (b+0x9e3779b97f4a7c15)*0xbf58476d1ce4e5b9
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// dice is the random number generator SplitMix64. It has little state, so that each
// decision can have its own.
type dice struct{ state uint64 }

// Uint64 returns the next random number.

func (d *dice) Uint64() uint64 {
	d.state += 0x9e3779b97f4a7c15
	x := d.state
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// float returns a uniformly distributed number in [0, 1).
func (d *dice) float() float64 { return float64(d.Uint64()>>11) / (1 << 53) }

// chance returns true with probability p. It always uses one random number, even if p
// is 0.
func (d *dice) chance(p float64) bool { return d.float() < p }

// intn returns a uniformly distributed integer in [0, n). n must be positive.
func (d *dice) intn(n int) int { return int(d.float() * float64(n)) }

// between returns a uniformly distributed number in [lo, hi).
func (d *dice) between(lo, hi float64) float64 { return lo + d.float()*(hi-lo) }

// magnitude returns a log-uniformly distributed number in [lo, hi): each order of
// magnitude is equally likely.
func (d *dice) magnitude(lo, hi float64) float64 { return lo * math.Pow(hi/lo, d.float()) }

// exponential returns an exponentially distributed number with mean 1.
func (d *dice) exponential() float64 { return -math.Log(1 - d.float()) }

// A lender provides random number generators for nodes. All are the same generator with
// different seeds.
type lender struct {
	pcg  *rand.PCG
	rand *rand.Rand
}

// newLender returns a lender that is ready for use.
func newLender() lender {
	pcg := rand.NewPCG(0, 0)
	return lender{pcg, rand.New(pcg)}
}

// lend returns a generator that is seeded from d. The next call invalidates it.
func (l lender) lend(d dice) *rand.Rand {
	l.pcg.Seed(d.Uint64(), d.Uint64())
	return l.rand
}
