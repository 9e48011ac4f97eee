package run

import "slices"

// A keySet is an immutable set of keys, as a generator's state must be. The zero value is empty.
//
// A set shares its memory with the one that it was made from, so adding a key takes constant time.
// Only a second addition to the same set makes a copy.
type keySet struct {
	keys     []string       // in the order of their addition
	position map[string]int // of each key; it also has the keys that were added to this set since
}

// with returns the set of key and the keys of s.
func (s keySet) with(key string) keySet {
	if i, ok := s.position[key]; ok && i < len(s.keys) {
		return s
	}
	if s.position == nil || len(s.position) > len(s.keys) {
		s = keySet{slices.Clone(s.keys), make(map[string]int, len(s.keys))}
		for i, k := range s.keys {
			s.position[k] = i
		}
	}
	s.position[key] = len(s.keys)
	return keySet{append(s.keys, key), s.position}
}
