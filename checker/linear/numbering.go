package linear

// numbering gives texts the numbers 0, 1, 2, … in the order of their first appearance.
//
// It is a hash table in which texts that differ only in their last two bytes are neighbours.
// Workloads count up their values, so it seldom misses the processor's cache, unlike a map.
type numbering struct {
	first []int32 // for each bucket: 1 + the number of its last text
	texts []numbered
}

type numbered struct {
	text  string
	hash  uint32
	other int32 // 1 + the number of the previous text of the bucket
}

// newNumbering returns a numbering with room for n texts. It grows beyond that.
func newNumbering(n int) numbering {
	size := 2
	for size < n {
		size *= 2
	}
	return numbering{first: make([]int32, size), texts: make([]numbered, 0, n)}
}

// number returns the number of a text, and adds the text if it is new.
func (t *numbering) number(text string) int32 {
	stem, h, low := max(0, len(text)-2), uint64(0), uint32(0)
	for i := range stem {
		h = (h ^ uint64(text[i])) * 0x100000001b3
	}
	for i := stem; i < len(text); i++ {
		low = 10*low + uint32(text[i])
	}
	hash := uint32(mix(h)) + low
	for i := *t.bucket(hash); i > 0; i = t.texts[i-1].other {
		if o := &t.texts[i-1]; o.hash == hash && o.text == text {
			return i - 1
		}
	}
	if len(t.texts) > 2*len(t.first) {
		t.first = make([]int32, 4*len(t.first))
		for i := range t.texts {
			first := t.bucket(t.texts[i].hash)
			t.texts[i].other, *first = *first, int32(i+1)
		}
	}
	first := t.bucket(hash)
	t.texts = append(t.texts, numbered{text, hash, *first})
	*first = int32(len(t.texts))
	return *first - 1
}

func (t *numbering) bucket(hash uint32) *int32 { return &t.first[hash&uint32(len(t.first)-1)] }
