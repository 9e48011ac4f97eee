package realsystem

import "math/rand/v2"

// NewFirstKey returns a random first key for a run at a system that has the data of earlier runs.
// It is a multiple of a million with 14 digits, so every language can print a key exactly.
func NewFirstKey() int { return (1e7 + rand.IntN(89e6)) * 1e6 }
