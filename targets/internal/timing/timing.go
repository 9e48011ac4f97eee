// Package timing derives the time limits of checkers from the timers of a protocol.
package timing

import (
	"math"
	"time"
)

const (
	// answered is the least probability that a question and its answer both arrive. Without a
	// fault, a simulated link loses at most 5 % of its messages.
	answered = 0.95 * 0.95
	// chance is the probability with which a correct node may exceed a limit.
	chance = 1e-8
)

// Pull returns the time within which a node gets an answer from a certain peer, if it asks one
// of so many peers in each round, at random.
func Pull(round time.Duration, peers int) time.Duration {
	rounds := math.Log(chance) / math.Log(1-answered/float64(max(peers, 1)))
	return time.Duration(math.Ceil(rounds)+1) * round
}
