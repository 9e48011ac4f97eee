package number

// Values is a Dictionary for values in canonical JSON. It is several times as fast if
// most of them are the numbers from 0 on, as the values of Jepsen's workloads are.
type Values struct {
	Texts []string // each value, by its number
	small []int32  // for the value i: its number plus 1, or 0 if it has none or is in other
	other map[string]int32
}

// Of returns the number of a value. A new value gets the next number.
func (v *Values) Of(text []byte) int32 {
	i, isSmall := smallNumber(text, 4*len(v.Texts)+16)
	if isSmall && i < len(v.small) && v.small[i] > 0 {
		return v.small[i] - 1
	}
	id, known := v.other[string(text)] // it may have come before there was room for it in small
	if !known {
		id = int32(len(v.Texts))
		v.Texts = append(v.Texts, string(text))
	}
	switch {
	case isSmall:
		v.small = append(v.small, make([]int32, max(0, i+1-len(v.small)))...)
		v.small[i] = id + 1
	case !known:
		if v.other == nil {
			v.other = map[string]int32{}
		}
		v.other[v.Texts[id]] = id
	}
	return id
}

// smallNumber returns the number that text has in its shortest form, if it is below limit
// and not negative.
func smallNumber(text []byte, limit int) (n int, ok bool) {
	if len(text) == 0 || len(text) > 1 && text[0] == '0' {
		return 0, false
	}
	for _, c := range text {
		if n = 10*n + int(c-'0'); c < '0' || c > '9' || n >= limit {
			return 0, false
		}
	}
	return n, true
}
