package jsontext

import "bytes"

// SkipCanonical returns the index after the JSON value that begins at b[i], if the text of
// this value is already canonical. Otherwise it returns -1. It may also return -1 for
// canonical numbers that are not integers, and for strings with escapes. The depth is the
// number of arrays and objects around the value.
//
// If SkipCanonical(b, 0, 0) is len(b), all of b is canonical and needs no conversion.
func SkipCanonical(b []byte, i, depth int) int {
	if i >= len(b) || depth >= DepthMax && (b[i] == '[' || b[i] == '{') {
		return -1
	}
	switch b[i] {
	case '"':
		return plainString(b, i)
	case '[':
		if i++; i < len(b) && b[i] == ']' {
			return i + 1
		}
		for {
			if i = SkipCanonical(b, i, depth+1); i < 0 || i >= len(b) {
				return -1
			}
			switch b[i] {
			case ']':
				return i + 1
			case ',':
				i++
			default:
				return -1
			}
		}
	case '{':
		return plainObject(b, i, depth)
	case 't', 'f', 'n':
		if end, err := SkipValue(b, i, depth); err == nil {
			return end
		}
		return -1
	}
	return plainWhole(b, i)
}

func plainString(b []byte, i int) int {
	for i++; i < len(b) && !special[b[i]]; {
		i++
	}
	if i < len(b) && b[i] == '"' {
		return i + 1
	}
	return -1
}

func plainObject(b []byte, i, depth int) int {
	if i++; i < len(b) && b[i] == '}' {
		return i + 1
	}
	var last []byte
	for {
		if i >= len(b) || b[i] != '"' {
			return -1
		}
		from := i
		if i = plainString(b, i); i < 0 || i >= len(b) || b[i] != ':' {
			return -1
		}
		name := b[from:i]
		if last != nil && compareNames(last, name) >= 0 {
			return -1
		}
		last = name
		if i = SkipCanonical(b, i+1, depth+1); i < 0 || i >= len(b) {
			return -1
		}
		switch b[i] {
		case '}':
			return i + 1
		case ',':
			i++
		default:
			return -1
		}
	}
}

// compareNames orders the names of two members of a JSON object. Both names include their
// quotes.
func compareNames(a, b []byte) int { return bytes.Compare(a[:len(a)-1], b[:len(b)-1]) }

func plainWhole(b []byte, i int) int {
	minus := b[i] == '-'
	if minus {
		i++
	}
	from := i
	switch i = SkipDigits(b, i); {
	case i == from || i-from > zerosMax && len(bytes.TrimRight(b[from:i], "0")) < i-from-zerosMax:
		return -1
	case b[from] == '0' && (i > from+1 || minus):
		return -1
	case i < len(b) && (b[i] == '.' || b[i] == 'e' || b[i] == 'E'):
		return -1
	}
	return i
}
