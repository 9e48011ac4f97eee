package hunts

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// ShardsMax is the largest number of shards of a hunt. It is also the limit of an indexed Job in Kubernetes.
const ShardsMax = 100_000

// A Shard is one part of a hunt. It has every Of-th seed, so that simulated shards that end at a
// time limit have still tried the lowest seeds between them. The zero Shard is a whole hunt.
// A *Shard is the value of a flag.
type Shard struct {
	Index int `json:"index"` // from 1
	Of    int `json:"of"`
}

// Set parses a value such as "2/8".
func (s *Shard) Set(text string) error {
	before, after, _ := strings.Cut(text, "/")
	index, err1 := strconv.Atoi(strings.TrimSpace(before))
	of, err2 := strconv.Atoi(strings.TrimSpace(after))
	if errors.Join(err1, err2) != nil || !(Shard{index, of}).valid() {
		return fmt.Errorf("want I/N, such as 2/8, with I from 1 to N, and N at most %d", ShardsMax)
	}
	*s = Shard{index, of}
	return nil
}

func (s Shard) valid() bool { return 1 <= s.Index && s.Index <= s.Of && s.Of <= ShardsMax }

// String returns the form that Set takes, or "" for the zero Shard.
func (s Shard) String() string {
	if s.Of == 0 {
		return ""
	}
	return fmt.Sprintf("%d/%d", s.Index, s.Of)
}

// Type returns the name of the flag's type.
func (Shard) Type() string { return "shard" }

// Share is an arithmetic sequence of seeds.
type Share struct {
	First, Stride uint64
	Seeds         int
}

// Share returns the seeds of s in a hunt with these settings.
func (s Shard) Share(of Settings) Share {
	index, shards := max(s.Index, 1), max(s.Of, 1)
	seeds := of.Seeds / shards
	if index <= of.Seeds%shards {
		seeds++
	}
	return Share{of.First + uint64(index-1), uint64(shards), seeds}
}

// Seed returns the seed at a position, which counts from 0.
func (s Share) Seed(position int) uint64 { return s.First + uint64(position)*s.Stride }

func (s Share) position(seed uint64) int { return int((seed - s.First) / s.Stride) }
