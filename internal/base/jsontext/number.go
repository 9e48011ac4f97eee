package jsontext

import (
	"bytes"
	"fmt"
	"math/big"
	"slices"
	"strconv"
)

const (
	zerosMax    = 20   // maximum number of zeros at either end of a number without an exponent
	exponentMax = 1000 // maximum number of digits of an exponent, which limits the work for one number
)

// Natural parses the digits at b[i] as a number. end is the index after them. It is i if
// there is no digit, a zero before other digits, or more than 19 digits.
func Natural(b []byte, i int) (n uint64, end int) {
	for end = i; end < len(b) && b[end]-'0' <= 9; end++ {
		n = 10*n + uint64(b[end]-'0')
	}
	if end-i > 19 || end-i > 1 && b[i] == '0' {
		return 0, i
	}
	return n, end
}

// PlainInteger parses raw as a number of 64 bits without fraction and exponent.
func PlainInteger(raw []byte) (n int64, ok bool) {
	from := 0
	if len(raw) > 0 && raw[0] == '-' {
		from = 1
	}
	u, end := Natural(raw, from)
	switch {
	case end == from || end < len(raw) || u >= 1<<63+uint64(from):
		return 0, false
	case from > 0:
		return -int64(u), true
	}
	return int64(u), true
}

// Integer parses raw as a whole number of 64 bits. 1.0 is whole, too.
func Integer(raw []byte) (n int64, ok bool) {
	if n, ok := PlainInteger(raw); ok {
		return n, true
	}
	n, err := strconv.ParseInt(Text(raw), 10, 64)
	return n, err == nil
}

// appendCanonicalNumber appends the canonical text of a valid number to dst.
func appendCanonicalNumber(dst, number []byte) ([]byte, error) {
	number, minus := bytes.CutPrefix(number, []byte("-"))
	point := new(big.Int) // the number is 0.digits × 10^point
	if e := bytes.IndexAny(number, "eE"); e >= 0 {
		exponent := bytes.TrimLeft(number[e+1:], "+-0")
		if len(exponent) > exponentMax {
			return dst, fmt.Errorf("number %.40s…: want an exponent of at most %d digits", number, exponentMax)
		}
		if point.SetString("0"+string(exponent), 10); number[e+1] == '-' {
			point.Neg(point)
		}
		number = number[:e]
	}
	whole, fraction, _ := bytes.Cut(number, []byte("."))
	digits := bytes.TrimLeft(slices.Concat(whole, fraction), "0")
	point.Add(point, big.NewInt(int64(len(digits)-len(fraction))))
	if digits = bytes.TrimRight(digits, "0"); len(digits) == 0 {
		return append(dst, '0'), nil
	}
	if minus {
		dst = append(dst, '-')
	}
	return appendDecimal(dst, digits, point), nil
}

// appendDecimal appends the number 0.digits × 10^point to dst.
func appendDecimal(dst, digits []byte, point *big.Int) []byte {
	n := len(digits)
	if !point.IsInt64() || point.Int64() > int64(n+zerosMax) || point.Int64() < -zerosMax {
		dst = append(dst, digits[0])
		if n > 1 {
			dst = append(append(dst, '.'), digits[1:]...)
		}
		return new(big.Int).Sub(point, big.NewInt(1)).Append(append(dst, 'e'), 10)
	}
	switch p := int(point.Int64()); {
	case p <= 0:
		dst = append(dst, "0."...)
		return append(append(dst, bytes.Repeat([]byte("0"), -p)...), digits...)
	case p < n:
		dst = append(append(dst, digits[:p]...), '.')
		return append(dst, digits[p:]...)
	default:
		return append(append(dst, digits...), bytes.Repeat([]byte("0"), p-n)...)
	}
}
