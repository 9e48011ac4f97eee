package explore

import (
	"math/rand/v2"
	"slices"
)

const (
	faces    = 8 // values that the search tries for each random draw
	drawsMax = 3 // draws of one step whose values the search combines
)

// entropyDraw stands for crypto/rand in targets.Exploration.FixedDraws.
const entropyDraw = "entropy"

// luck decides the random draws of one step.
type luck struct {
	draws []int  // the face of each draw; missing ones are 0
	seed  uint64 // if it is not 0, it decides instead
}

// after returns the luck that follows l in the order of an odometer, for a step that has
// made n draws. ok is false if l was the last.
func (l luck) after(n int) (next luck, ok bool) {
	draws := make([]int, min(n, drawsMax))
	copy(draws, l.draws)
	for i, face := range slices.Backward(draws) {
		if face+1 < faces {
			draws[i]++
			return luck{draws: draws[:i+1]}, true
		}
	}
	return luck{}, false
}

// word returns the random bits of a face. Package rand takes the high bits, the low bits or
// the lower 53 bits of a word. The faces spread evenly over each of these ranges. So they
// cover all results of IntN(n) for n up to faces, and both ends of Float64.
func word(face int) uint64 {
	const high, middle = 1<<11 - 1, 1<<33 - 2
	f := uint64(face)
	return f*high/(faces-1)<<53 | (1+f*middle/(faces-1))<<20 | f
}

// dice supply the random numbers of one step, and note what the node has used.
type dice struct {
	luck
	fixed   []string // names of the draws that always show face 0
	stream  rand.PCG // for everything that the search does not enumerate
	used    int      // number of draws, except fixed ones
	pinned  bool     // the node has made a fixed draw
	entropy bool     // the node has read the stream as crypto/rand
}

// rand implements node.Host.Rand.
func (d *dice) rand(name string) *rand.Rand {
	if d.seed != 0 {
		return rand.New(&d.stream)
	}
	if slices.Contains(d.fixed, name) {
		d.pinned = true
		return rand.New(loaded{})
	}
	return rand.New(d)
}

// Uint64 implements rand.Source.
func (d *dice) Uint64() uint64 {
	switch d.used++; {
	case d.used > drawsMax:
		return d.stream.Uint64()
	case d.used > len(d.draws):
		return word(0)
	}
	return word(d.draws[d.used-1])
}

// Read replaces crypto/rand.Reader.
func (d *dice) Read(p []byte) (int, error) {
	if d.seed == 0 && slices.Contains(d.fixed, entropyDraw) {
		d.pinned = true
		clear(p)
		return len(p), nil
	}
	d.entropy = true
	for i := range p {
		p[i] = byte(d.stream.Uint64())
	}
	return len(p), nil
}

// loaded is a source that always shows face 0.
type loaded struct{}

func (loaded) Uint64() uint64 { return word(0) }
