package timing

import (
	"testing"
	"time"
)

func TestPull(t *testing.T) {
	// 0.0975⁸, 0.54875³¹ and 0.774375⁷³ are the first powers below 10⁻⁸. One more round may have just begun.
	for peers, rounds := range map[int]time.Duration{0: 9, 1: 9, 2: 32, 4: 74} {
		if got := Pull(time.Second, peers); got != rounds*time.Second {
			t.Errorf("%d peers: got %v, want %d rounds of a second", peers, got, rounds)
		}
	}
}
