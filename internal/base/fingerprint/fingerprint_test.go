package fingerprint

import (
	"strings"
	"testing"
)

// The tests of nodetest.Fingerprint cover a Hasher without Strict.

type state struct {
	a, b []int
	p    *int
	f    func() int
}

func one() int { return 1 }
func two() int { return 2 }

func TestStrict(t *testing.T) {
	states := map[string]func() *state{
		"apart":            func() *state { return &state{a: []int{1, 1}, b: []int{1}, p: new(1), f: one} },
		"another function": func() *state { return &state{a: []int{1, 1}, b: []int{1}, p: new(1), f: two} },
		"same start":       func() *state { a := []int{1, 1}; return &state{a, a[:1], new(1), one} },
		"less capacity":    func() *state { a := []int{1, 1}; return &state{a, a[:1:1], new(1), one} },
		"another start":    func() *state { a := []int{1, 1}; return &state{a, a[1:], new(1), one} },
		"pointer into it":  func() *state { a := []int{1, 1}; return &state{a, []int{1}, &a[1], one} },
	}
	opaque := map[string]string{"func() int": "it captures nothing"}
	strict, lax := &Hasher{Opaque: opaque, Strict: true}, &Hasher{Opaque: opaque}
	sum := func(h *Hasher, s *state) [32]byte {
		got, err := h.Sum(s)
		if err != nil {
			t.Fatal(err)
		}
		return got
	}
	for x, first := range states {
		for y, second := range states {
			if same := sum(strict, first()) == sum(strict, second()); same != (x == y) {
				t.Errorf("%s and %s: the strict fingerprints are equal: %v", x, y, same)
			}
			if sum(lax, first()) != sum(lax, second()) {
				t.Errorf("%s and %s: the lax fingerprints differ", x, y)
			}
		}
	}
	roomy := states["apart"]()
	if roomy.b = append(make([]int, 0, 9), 1); sum(strict, roomy) != sum(strict, states["apart"]()) {
		t.Error("the capacity of a slice counts, although it shares no memory")
	}
}

func TestNotPlain(t *testing.T) {
	for want, v := range map[string]any{
		"field f of fingerprint.state is a func() int": &state{f: one},
		"is a chan int":      struct{ c chan int }{},
		"is a map[*int]bool": map[*int]bool{new(1): true},
	} {
		if _, err := new(Hasher).Sum(v); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
