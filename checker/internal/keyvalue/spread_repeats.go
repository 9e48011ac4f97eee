package keyvalue

import "slices"

// likelySources returns a source for each read of a value that has several writes, or nil if there is
// no such read. The sources measure how writes spread, and never show an anomaly.
//
// If a node has held the value before or has just written it, the read shows no arrival of a write. Its
// source is then that earlier one if the read is certainly stale or no later write has the value, and
// else none. Any other read gets the latest write of its value.
func (t *table) likelySources() []int32 {
	if t.ambiguous == none {
		return nil
	}
	writers := make([][]int32, len(t.values))
	for i := range t.len() {
		if o := &t.ops[i]; o.write {
			writers[o.value] = append(writers[o.value], i)
		}
	}
	type place struct {
		node string
		key  int32
	}
	sources, lastWrite := filled(len(t.ops), none), filled(len(t.keys), none)
	held := map[place]int32{} // the source of the last read
	written := map[place]int32{}
	for i := range t.len() {
		o := &t.ops[i]
		at := place{t.h.Node(int(o.begin)), o.key}
		if o.unsure {
			continue
		}
		if o.write {
			written[at], lastWrite[o.key] = i, i
			continue
		}
		if t.h.Final(int(o.begin)) && slices.ContainsFunc(writers[o.value], func(w int32) bool { return t.ops[w].unsure }) {
			continue // a write of unknown outcome may have taken effect last
		}
		latest := t.latestOf(writers[o.value], o.end)
		before, hasRead := held[at]
		if !hasRead {
			before = fromInitial
		}
		own, hasWritten := written[at]
		switch {
		case t.gives(before, o.value):
			held[at] = before
		case hasWritten && t.gives(own, o.value):
			held[at] = own
		default:
			held[at], sources[i] = latest, latest
			continue
		}
		if last := lastWrite[o.key]; last != none && t.overwrites(last, latest) && t.ops[last].end < o.begin {
			sources[i] = held[at]
		} else if held[at] == latest {
			sources[i] = latest
		}
	}
	return sources
}

// latestOf returns the last of some writes that began before an index of the history, or fromInitial.
func (t *table) latestOf(writes []int32, index int32) int32 {
	n, _ := slices.BinarySearchFunc(writes, index, func(w, index int32) int { return int(t.ops[w].begin - index) })
	if n == 0 {
		return fromInitial
	}
	return writes[n-1]
}

// gives reports whether a write, or fromInitial, has a value.
func (t *table) gives(source, value int32) bool {
	if source == fromInitial {
		return t.values[value].initial
	}
	return t.ops[source].value == value
}

// overwrites reports whether a write began after another, or fromInitial, had certainly taken effect.
func (t *table) overwrites(write, source int32) bool {
	return source == fromInitial || !t.ops[source].unsure && t.ops[source].end < t.ops[write].begin
}
