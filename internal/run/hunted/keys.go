package hunted

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"sync/atomic"
)

// firstKeyVariable has the first key of a round in the environment of its process.
const firstKeyVariable = "TORTURE_FIRST_KEY"

// The first key of a round is keyBase plus one of keySlots multiples of keyUnit, so it has 14 digits like that of a
// single run. keyStep and keySlots are consecutive Fibonacci numbers, so the steps fill the range evenly.
const (
	keyBase, keyUnit  = 10_000_000_000_000, 1000
	keyStep, keySlots = 53_316_291_173, 86_267_571_272
)

// Keys hands out the first keys for the rounds of a soak. Those of a million rounds are at least 30 million apart.
// Independent random keys would not do: two of a night's rounds would share theirs once in a hundred nights.
// Its methods may be called concurrently.
type Keys struct {
	start  int64
	rounds atomic.Int64
}

// NewKeys returns Keys with a random start, so that other soaks of the same system have other keys.
func NewKeys() *Keys { return &Keys{start: rand.Int64N(keySlots)} }

func (k *Keys) next() int64 { return k.of(k.rounds.Add(1)) }

func (k *Keys) of(round int64) int64 { return keyBase + (k.start+round*keyStep)%keySlots*keyUnit }

// Gave reports whether k has handed out a first key.
func (k *Keys) Gave(key int) bool {
	for round := k.rounds.Load(); round > 0; round-- {
		if k.of(round) == int64(key) {
			return true
		}
	}
	return false
}

// Env returns the entry of the environment that gives the process of a round the next first key.
func (k *Keys) Env() string { return fmt.Sprint(firstKeyVariable, "=", k.next()) }

// FirstKey returns the first key that a soak has given to this process, or 0.
func FirstKey() int {
	key, _ := strconv.Atoi(os.Getenv(firstKeyVariable)) // 0 without the variable
	return key
}
